"""The process tests of earlier releases that expected a wrong result."""

# For each case, as MODULE.CLASS.METHOD, the wrong result. A listed case must
# fail, and today's version of its file tests the right result.
_OF_3_1 = {
    "prod.e2e.cluster_network.compose_test.ComposeTest."
    "test_no_service_starts_to_fill_an_unmounted_volume":
        "An image's VOLUME failed the deployment, or lost its data.",
    "prod.e2e.marathon.backups_test.ErrorsTest."
    "test_a_wrong_password_or_a_damaged_backup_changes_nothing":
        "A backup stopped its app for as long as the upload took.",
    "prod.e2e.images.gpus_test.Gpus."
    "test_missing_devices_and_bad_files_are_named":
        "Without CDI files, a task with GPUs and an image failed. 3.0 ran it.",
    "prod.e2e.marathon.named_volumes_test.NamedVolumesTest."
    "test_a_volume_begins_as_the_image_and_outlives_its_users":
        "`mesos volume delete` destroyed the data at once, without a question.",
    "prod.e2e.marathon.volumes_test.VolumesTest."
    "test_no_single_command_loses_the_data":
        "A file with the literal `id: /` was refused. 3.0 deployed it.",
    "prod.e2e.security.secrets_test.SecretsTest.test_secrets":
        "A secret in use could not be revoked. 3.0 deleted it.",
    "prod.e2e.security.secrets_test.SecretsTest."
    "test_compose_stores_a_secret_once":
        "A secret in use could not be revoked. 3.0 deleted it.",
    "prod.e2e.web.web_test.WebTest."
    "test_an_app_has_a_timeline_searchable_logs_and_past_usage":
        "The UI counted an app that crashes in a loop as deployed.",
    "prod.e2e.web.web_test.WebTest.test_each_ui_links_to_the_other_two":
        "The UI had three names and three menus.",
    "prod.e2e.web.secure_test.SecureTest."
    "test_pages_work_only_with_the_right_password":
        "The browser asked for a password on each port, without a logout.",
}
_OF_3_2 = {
    "prod.e2e.packages.settings_test.SettingsTest.test_the_manual":
        "An administrator's file was refused if it published port 8080.",
    "prod.e2e.marathon.snapshots_test.RetentionTest."
    "test_no_lesser_backup_replaces_the_last_whole_one":
        "A backup by hand removed the scheduled ones.",
    "prod.e2e.web.project_test.ProjectTest."
    "test_each_action_has_its_effect_on_requests":
        "The UI called a service without a check healthy, showed its versions "
        "as JSON, and listed Mesos' pages in the main menu.",
    "prod.e2e.cluster_network.restart_test.RestartTest."
    "test_the_process_has_dockers_variables_and_groups":
        "A deployment succeeded although nothing listened on its ports.",
}
_OF_BOTH = {
    "prod.e2e.cluster_network.compose_test.ComposeTest."
    "test_a_stack_serves_what_its_file_says":
        "A file was refused if the agents did not offer one of its ports.",
    "prod.e2e.marathon.commands_test.CommandsTest."
    "test_deploy_waits_and_is_idempotent":
        "A deployment printed the values of variables, such as passwords.",
}
_OF_3_3 = {
    "prod.e2e.packages.builds_test.BuildsTest.test_builds":
        "A team could build only with a privilege that equals root.",
}
_SINCE_3_2 = {
    "prod.e2e.packages.founding_test.FoundingTest."
    "test_a_backup_is_restored_onto_new_hosts":
        "Repeated backups of one day displaced those of earlier days.",
}
_OF_3_4 = {
    "prod.e2e.packages.disaster_test.SharedLocationTest."
    "test_the_lost_cluster_keeps_its_backups_and_continues_them":
        "A restored cluster's first backup removed those of its original, "
        "which might still run.",
}
_OF_3_5 = {
    "prod.e2e.cluster_network.compose_test.ComposeTest."
    "test_a_tag_is_resolved_once_and_pulled_on_request":
        "A dry run passed although no host could reach the registry.",
    "prod.e2e.manual.dry_run_test.DryRunTest.test_definitions_are_accepted":
        "A dry run passed although no host could reach the registry.",
    "prod.e2e.packages.builds_test.BuildsTest.test_builds":
        "A dry run assumed that the sources of a build were unchanged.",
    "prod.e2e.packages.remedies_test.RemediesTest."
    "test_each_works_in_the_state_that_advises_it":
        "An upgrade dropped what a container had written to a mounted file.",
    "prod.e2e.marathon_haproxy.acme_test.AcmeTest."
    "test_one_certificate_reaches_all_balancers_and_lasts":
        "A site that redirects to HTTPS was at first served in plain HTTP.",
    "prod.e2e.marathon_haproxy.protocols_test.ProtocolsTest."
    "test_an_upgraded_balancer_passes_headers_until_it_has_the_flag":
        "A load balancer from 3.1 believed any client's forwarding headers.",
}
WRONG_RESULTS = {"3.1": _OF_3_1 | _OF_BOTH,
                 "3.2": _OF_3_2 | _OF_BOTH | _SINCE_3_2,
                 "3.3": _OF_3_3 | _SINCE_3_2,
                 "3.4": _OF_3_4,
                 "3.5": _OF_3_5}

# These compare the programs with the release's own reference pages, so every
# new flag, metric or route fails them. //third_party:released_sources_test
# checks instead that today's pages still have all of the release's names.
OWN_PAGES: tuple[str, ...] = (
    "prod.e2e.monitoring.monitoring_test.MonitoringTest."
    "test_the_reference_is_current",
    # It has an expectation for each route that /help lists, and so none for
    # those of built images and hooks.
    "prod.e2e.security.routes_test.RoutesTest.test_routes_of_the_master",
)

# These fail at random.
UNRELIABLE: dict[str, tuple[str, ...]] = {
    "3.1": (
        # It takes a row whose random id begins with "b" for an unescaped
        # newline.
        "prod.e2e.security.agents_test.AgentsTest."
        "test_outputs_stay_valid_whatever_bytes_a_name_holds",
    ),
    "3.2": (),
    "3.3": (),
    "3.4": (),
    "3.5": (),
}

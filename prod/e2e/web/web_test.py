"""The web UI in Chromium. walks.js holds the steps in the browser."""

import json
import signal
import subprocess
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.web import fixture
from prod.local import cluster as local
from prod.local import http_client

MARKUP = "<img src=x onerror=alert(1)>"


class WebTest(fixture.BrowserTest):

    def test_the_tutorial_runs_an_app_and_reads_its_output(self):
        self.walk("tutorial", marathon=self.marathon)

    def test_the_log_viewer_reads_across_a_rotation(self):
        self.walk("rotatedLog", marathon=self.marathon)

    def test_an_app_is_corrected_scaled_and_rolled_back(self):
        self.walk("scaleAndRollBack", marathon=self.marathon)

    def test_each_failed_change_is_rolled_back_and_shown(self):
        self.walk("typoIsRolledBack", marathon=self.marathon,
                  fault=str(self.folder / "fault"))

    @rights.needs("mounts")
    def test_a_swapped_volume_is_refused_and_a_removed_one_confirmed(self):
        self.walk("guardedVolume", marathon=self.marathon)

    def test_editing_an_app_keeps_the_settings_that_the_form_hides(self):
        self.walk("editKeepsHiddenSettings", marathon=self.marathon)

    def test_the_form_sets_ports_host_names_volumes_and_secrets(self):
        self.walk("wholeForm", marathon=self.marathon)

    def test_an_edit_changes_only_what_was_edited(self):
        self.walk("editChangesNothingElse", marathon=self.marathon)

    def test_an_app_has_a_timeline_searchable_logs_and_past_usage(self):
        self.walk("lastNight", marathon=self.marathon, markup=MARKUP)

    def test_the_search_covers_the_logs_of_all_instances(self):
        self.walk("manyLogs", marathon=self.marathon)

    def test_a_volume_is_listed_and_wiped(self):
        self.walk("residentApp", marathon=self.marathon)

    @rights.needs("mounts")
    def test_volumes_are_listed_with_usage_moves_and_backups(self):
        self.walk("volumes", marathon=self.marathon, markup=MARKUP)

    def test_an_app_shows_its_logs_and_usage_and_promotes_a_canary(self):
        self.walk("logsUsageAndCanary", master=self.follower())

    def test_each_port_has_the_one_menu(self):
        self.walk("oneMenu", master=self.follower(), marathon=self.marathon,
                  chronos=self.chronos)

    def test_projects_are_paged_with_those_in_trouble_first(self):
        self.walk("pagedProjects", master=self.follower())

    def test_a_cluster_without_frameworks_opens_on_its_overview(self):
        layout = local.Layout(masters=1, agents=1, base_port=free_base_port(2))
        bare = local.LocalCluster(self.folder / "bare", RUNFILES / "prod",
                                  layout, with_frameworks=())
        self.addCleanup(bare.down)
        bare.up()
        self.walk("withoutFrameworks",
                  master=bare.access.url(layout.base_port) + "/")

    def test_a_master_without_logins_need_not_open_marathon(self):
        base = free_base_port(3)
        layout = local.Layout(
            masters=1, agents=1, base_port=base, marathon_port=base + 2,
            master_flags=("--no-relay_without_logins",))
        closed = local.LocalCluster(self.folder / "closed", RUNFILES / "prod",
                                    layout, with_frameworks=("marathon",))
        self.addCleanup(closed.down)
        closed.up()

        def ask():
            return http_client.request((HOST, base), "GET",
                                       "/ui/marathon/v2/apps")

        # Marathon serves its API before it has registered with the master.
        await_true("Marathon to register",
                   lambda: "is registered" not in ask().text)
        answer = ask()
        self.assertEqual(answer.status, 501)
        self.assertIn("--relay_without_logins", answer.text)

    def test_names_and_reasons_fit_a_window_of_1200_pixels(self):
        self.walk("textFits", marathon=self.marathon, master=self.follower())

    def test_editing_a_job_keeps_its_name_trigger_and_state(self):
        self.walk("editJob", chronos=self.chronos)

    def test_a_waiting_app_names_its_constraint_and_resource(self):
        self.walk("waitingApp", marathon=self.marathon)

    def test_an_app_that_is_not_served_as_written_has_a_warning(self):
        self.walk("warnedApp", marathon=self.marathon, markup=MARKUP)

    def test_a_job_is_previewed_run_and_followed_by_its_child(self):
        self.walk("jobs", chronos=self.chronos)

    def test_markup_stays_text_and_output_is_followed(self):
        source = self.folder / "lines"
        source.write_text(MARKUP + "\n")
        task = {
            "name": MARKUP,
            "task_id": {"value": "markup"},
            "labels": {"labels": [{"key": "note", "value": MARKUP}]},
            "command": {"value": "mkdir '<b>dir'; exec tail -f '%s'" % source},
            "resources": [
                {"name": name, "type": "SCALAR", "scalar": {"value": value}}
                for name, value in (("cpus", 0.1), ("mem", 32))],
        }
        execute = subprocess.Popen(
            [self.cluster.bin / "mesos-execute", "--master=" + self.layout.url,
             "--task=" + json.dumps(task)])
        self.addCleanup(execute.wait)
        self.addCleanup(execute.terminate)
        self.walk("markupIsText", master=self.follower(), markup=MARKUP)
        with source.open("ab") as lines:
            lines.write("größer ".encode() + b"\xff end\n")
        self.walk("outputFollows", line="größer ? end")

    def test_offers_quota_maintenance_and_drain_through_a_follower(self):
        self.walk("masterPages", master=self.follower())

    def test_pages_fit_a_narrow_screen(self):
        self.walk("narrowScreen", urls=[
            self.follower() + "#/agents", self.follower() + "#/masters",
            self.marathon + "ui/#/new", self.chronos + "#/new"])

    def test_the_page_survives_a_failover(self):
        leader = self.cluster.await_leader()
        address = "%s:%d" % (HOST, self.layout.master_port(leader))
        self.walk("watchMasters", master=self.follower(), leader=address)
        self.addCleanup(self.cluster.up)
        # Without the third master, the outage lasts until it has been seen.
        third = self.cluster.masters[(leader + 2) % 3]
        third.signal(signal.SIGSTOP)
        try:
            self.cluster.masters[leader].signal(signal.SIGKILL)
            self.walk("seeOutage")
            self.walk("marathonWithoutMaster", marathon=self.marathon)
        finally:
            third.signal(signal.SIGCONT)
        self.walk("seeRecovery", former=address)


if __name__ == "__main__":
    unittest.main()

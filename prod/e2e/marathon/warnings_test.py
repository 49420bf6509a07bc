"""A definition that is not served as written is told so wherever it shows."""
import json
import os
import unittest
from unittest import mock

from prod.e2e.harness import rights
from prod.e2e.harness.harness import await_true, new_folder
from prod.e2e.marathon.fixture import ERROR, FAILED, MarathonTest, sleeper

ACLS = {"register_frameworks": [
    {"principals": {"type": "NONE"}, "roles": {"values": ["team"]}}]}


def exposed(app_id, **labels):
    return sleeper(app_id, instances=0, labels={
        "HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": "shop.test", **labels})


def spoilt(value):
    """Yields copies of `value` in which one part has an extreme value."""
    if isinstance(value, dict):
        for key in value:
            yield from ({**value, key: each} for each in spoilt(value[key]))
    elif isinstance(value, list):
        yield from ([], value * 2)
        for i, item in enumerate(value):
            for each in spoilt(item):
                yield value[:i] + [each] + value[i + 1:]
    elif isinstance(value, str):
        yield from ("", "/", "../..", "a/" * 5000)
    else:
        yield from (-1, 2**31 - 1)


class WarningsTest(MarathonTest):
    MASTER_FLAGS = ("--acls=" + json.dumps(ACLS),)

    @classmethod
    def setUpClass(cls):
        cls.audit = new_folder() / "audit.log"
        with mock.patch.dict(os.environ, MARATHON_AUDIT_LOG=str(cls.audit)):
            super().setUpClass()

    def warning(self, method, target, body):
        headers = self.call(method, target, body).headers
        return "\n".join(headers.get_all("Warning", []))

    def test_a_newcomer_is_told_that_a_host_is_taken_until_it_is_free(self):
        self.assertNotIn("warning", self.deploy_file(exposed("/shop")))
        new = exposed("/new")
        taken = "shop.test/ .* already belongs to port 0 of /shop"
        line = "warning: /new: .*" + taken
        self.assertRegex(self.deploy_file(new, "--dry-run"), line)
        self.assertRegex(self.warning("POST", "/v2/apps", new),
                         '^299 - "/new: .*%s.*"$' % taken)
        self.await_deployments()
        self.assertRegex(self.warning("PUT", "/v2/apps/new", new), taken)
        self.assertRegex(self.deploy_file(new), line)
        self.assertRegex(self.deploy_file(new, "--dry-run"), line)
        self.assertNotIn("warning", self.deploy_file(
            exposed("/new", HAPROXY_0_VHOST="new.test"), "--dry-run"))

        self.assertNotIn("warning", self.deploy_file(exposed("/shop", a="b")))
        self.call("DELETE", "/v2/leader", status=200)
        await_true("Marathon leads again",
                   lambda: self.call("GET", "/v2/leader").status == 200)
        apps = self.mesos("apps")
        self.assertRegex(apps, "/new +app .* 1 warning below")
        self.assertRegex(apps, line)
        self.assertNotIn("warning: /shop", apps)
        self.deploy("DELETE", "/v2/apps/shop")
        self.assertNotIn("warning", self.mesos("apps"))

    def test_labels_stay_text_in_headers_and_on_the_terminal(self):
        text = '\r\nSet-Cookie: a="b\\" \x1b[2J é'
        apps = [exposed("a%d" % i, **{"HAPROXY_0_" + text: text})
                for i in range(200)]
        for app in apps:
            app["uris"] = ["hdfs://namenode/" + text[2:]]
        answer = self.call("POST", "/v2/groups", {"id": "g", "apps": apps}, 201)
        self.assertNotIn("Set-Cookie", answer.headers)
        values = answer.headers.get_all("Warning")
        for value in values:
            self.assertRegex(value, r'^299 - "([ !#-\[\]-~]|\\["\\])*"$')
        self.assertIn("more not shown", values[-1])
        self.assertLess(len(str(answer.headers)), 4096)
        self.assertNotRegex(self.mesos("apps"), "\x1b|\nSet-Cookie")

    def test_what_no_agent_can_honour_fails_a_deployment_at_once(self):
        app = sleeper("a", uris=["hdfs://namenode/a.tgz"])
        cause = "the scheme 'hdfs' is not supported"
        self.assertIn(cause, self.deploy_file(app, "--dry-run"))
        self.assertRegex(self.deploy_file(app, status=FAILED),
                         "is stored, but cannot run: /a: .*" + cause)
        self.assertRegex(self.mesos("apps"), "(?s)/a +app +Unsupported")
        linked = sleeper("b", instances=0, container={"docker": {
            "image": "127.0.0.1:1/unused",
            "parameters": [{"key": "link", "value": "db:db"}]}})
        self.assertRegex(self.warning("POST", "/v2/apps", linked),
                         "/b is stored but cannot run: .*link")

    def test_a_discarded_value_is_named_even_if_nothing_changes(self):
        app = sleeper("a", instances=0, container={
            "type": "MESOS", "portMappings": [{"containerPort": 8099}]})
        text = "/a: 'container.portMappings' is ignored"
        self.assertIn(text, self.deploy_file(app, "--strict", status=ERROR))
        self.call("GET", "/v2/apps/a", status=404)
        self.assertEqual(self.deploy_file(app).count(text), 1)
        self.assertIn(text, self.deploy_file(app))

    def test_a_port_that_no_agent_offers_is_named(self):
        app = sleeper("db", requirePorts=True, portDefinitions=[{"port": 5432}])
        text = "no agent offers the host port 5432; add 5432 to"
        await_true("Marathon knows the agents",
                   lambda: text in self.deploy_file(app, "--dry-run"))
        self.assertIn(text, self.deploy_file(app, "--detach"))
        self.assertIn(text, self.mesos("apps"))
        self.assertIn(text, self.mesos("why", "/db"))
        self.assertIn("use --force", self.deploy_file(
            sleeper("db"), "--dry-run", status=ERROR))
        self.deploy_file(sleeper("db"), "--dry-run", "--force")

    def test_a_dry_run_refuses_files_that_nobody_can_upload(self):
        app = sleeper("a", container={"type": "MESOS", "volumes": [{
            "containerPath": "conf", "mode": "RO",
            "external": {"provider": "files", "name": "sha256:" + "0" * 64}}]})
        for flags in ["--dry-run"], []:
            self.assertIn("does not have the files for 'conf'",
                          self.deploy_file(app, *flags, status=ERROR))

    def test_a_project_keeps_its_host_paths_and_uploads(self):
        def deploy(data, *flags, **options):
            (folder / "compose.yaml").write_text(
                "name: wiki\nservices:\n  db: {image: 127.0.0.1:1/unused,"
                " scale: 0, network_mode: host,"
                f" volumes: ['{data}:/data', './conf:/conf:ro']}}\n")
            return self.mesos("deploy", str(folder), *flags, **options)

        folder = self.audit.parent / "wiki"
        (folder / "conf").mkdir(parents=True)
        (folder / "conf/a").write_text("a")
        deploy("/srv/rows")
        (folder / "conf/a").unlink()
        for flags in ["--dry-run"], []:
            self.assertRegex(
                deploy("/srv/row", *flags, status=ERROR),
                "keeps /data in /srv/rows.*\n.*/conf was uploaded before")
        deploy("/srv/row", "--replace-volumes")

    @rights.needs("mounts")
    def test_no_client_replaces_a_volume_by_mistake(self):
        def service(volume):
            return sleeper(
                "/shop/db", labels={"QUORATE_COMPOSE_SERVICE": "db"},
                container={"type": "MESOS", "volumes": [{
                    "containerPath": "data", "mode": "RW",
                    "external": {"name": volume}}]})

        self.deploy_file(service("rows"))
        self.assertIn("new, empty volume",
                      self.deploy_file(service("row"), status=ERROR))
        for query in "dryRun=true", "force=false":
            self.call("PUT", "/v2/apps/shop/db?verify=true&" + query,
                      service("row"), 409, Accept="application/json")
            request = ("PUT", "/v2/apps/shop/db?partialUpdate=false&" + query,
                       service("row"))
            self.call(*request, 409, Accept="application/json",
                      User_Agent="curl")
            self.call(*request, 409, Accept="application/json")

    def test_the_checks_cope_with_definitions_that_are_not_valid(self):
        app = exposed("a", QUORATE_COMPOSE_SERVICE="a", HAPROXY_0_PORT="81")
        app.update(
            networks=[{"mode": "container/bridge"}], dependencies=["/b"],
            container={"type": "MESOS", "portMappings": [
                {"containerPort": 1, "hostPort": 2, "servicePort": 3}
            ], "volumes": [
                {"containerPath": "a", "mode": "RW", "hostPath": "/srv"},
                {"containerPath": "b", "mode": "RW",
                 "external": {"name": "b", "provider": "local"}}]})
        pod = {"id": "p", "scaling": {"instances": 0}, "containers": [{
            "name": "c", "resources": {"cpus": 1, "mem": 32},
            "exec": {"command": {"shell": "true"}},
            "endpoints": [{"name": "e", "hostPort": 1}]}]}
        group = {"dependencies": ["/c"], "apps": [app], "pods": [pod]}
        self.deploy("PUT", "/v2/groups/g", group)
        target = "/v2/groups/g?force=true&strict=true"
        for body in spoilt(group):
            dry = self.call("PUT", target + "&dryRun=true", body)
            if dry.status != 200:
                self.assertEqual(self.call("PUT", target, body, 422).text,
                                 dry.text)

    def test_a_refused_role_is_named(self):
        cause = "the master refuses Marathon the role 'team'"
        self.assertIn(cause, self.deploy_file(
            sleeper("/team/a", role="team"), status=FAILED))
        self.assertRegex(self.mesos("apps"), "/team/a +app +Waiting .*" + cause)
        second = sleeper("/team/b", role="team")
        self.assertIn(cause, self.deploy_file(second, "--dry-run"))
        self.assertIn(cause, self.warning("POST", "/v2/apps", second))

    def test_a_load_balancers_report_is_shown_and_not_audited(self):
        target = "/v2/quorate/balancers/edge-1"
        self.deploy_file(exposed("/shop"))
        self.call("PUT", target, {"problems": [
            {"id": "/shop", "message": "Port 10000 is in use."},
            {"id": "/deleted", "message": "Stale."}]}, 204)
        self.call("PUT", target, {"problems": [{"id": "/shop"}]}, 422)
        self.assertTrue(self.mesos("apps").endswith(
            "\nwarning: /shop: Port 10000 is in use. (Reported by edge-1.)\n"))
        self.call("PUT", target, {"problems": []}, 204)
        self.assertNotIn("warning", self.mesos("apps"))
        self.deploy("DELETE", "/v2/apps/shop")
        await_true("the deletion is audited",
                   lambda: "/v2/apps/shop" in self.audit.read_text())
        self.assertNotIn("balancers", self.audit.read_text())


class AgentsWithoutImagesTest(MarathonTest):
    def test_the_warning_gives_the_agents_reason(self):
        # With this program, agents that run as root could run images.
        (self.cluster.bin / "mesos-unpack").unlink()
        project = new_folder()
        (project / "compose.yaml").write_text(
            "name: shop\nservices:\n"
            "  web: {image: '127.0.0.1:1/web', network_mode: host}\n")
        printed = self.mesos("deploy --dry-run", project)
        self.assertRegex(printed, "is not resolved.*cannot run images: ")
        self.assertNotIn("release after", printed)


if __name__ == "__main__":
    unittest.main()

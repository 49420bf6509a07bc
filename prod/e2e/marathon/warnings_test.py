"""A definition that is not served as written is told so wherever it shows."""
import json
import os
import pathlib
import tempfile
import unittest
from unittest import mock

from prod.e2e.harness.harness import await_true
from prod.e2e.marathon.fixture import FAILED, MarathonTest, sleeper

ACLS = {"register_frameworks": [
    {"principals": {"type": "NONE"}, "roles": {"values": ["team"]}}]}


def exposed(app_id, **labels):
    return sleeper(app_id, instances=0, labels={
        "HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": "shop.test", **labels})


class WarningsTest(MarathonTest):
    MASTER_FLAGS = ("--acls=" + json.dumps(ACLS),)

    @classmethod
    def setUpClass(cls):
        cls.audit = pathlib.Path(
            tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR"))) / "audit.log"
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


if __name__ == "__main__":
    unittest.main()

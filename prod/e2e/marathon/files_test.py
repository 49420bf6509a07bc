"""Uploaded files and the image's HEALTHCHECK, in images on real agents."""

import base64
import json
import os
import pathlib
import signal
import tempfile
import unittest

from prod.e2e.harness.harness import HOST, await_true, new_folder
from prod.e2e.images.registry import PASSWORD, USER, Registry, busybox_layer
from prod.e2e.images.single_agent import isolate_or_skip
from prod.e2e.marathon.fixture import ERROR, FAILED, MarathonTest, sleeper
from prod.local.cluster import get_json

SECRETS = new_folder()


def setUpModule():
    isolate_or_skip()


class FilesTest(MarathonTest):
    AGENT_FLAGS = ("--containerizers=docker,mesos",
                   "--secrets_dir=%s" % SECRETS)

    @classmethod
    def setUpClass(cls):
        os.environ["MARATHON_ENABLE_FEATURES"] = "secrets"
        super().setUpClass()
        registry = Registry(cls.cluster.folder / "registry")
        cls.addClassCleanup(registry.stop)
        # Only Docker's format has a HEALTHCHECK.
        cls.image = registry.push(
            "web", [busybox_layer()], "--format=v2s2", User="app",
            Healthcheck={"Test": ["CMD", "grep", "good", "/etc/web.conf"],
                         "Interval": 200_000_000, "Retries": 2})
        cls.master = "--master=%s:%d" % (
            HOST, cls.cluster.layout.master_port(0))

    def setUp(self):
        self.project = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.folder))

    def write(self, name, text, mode=0o644):
        path = self.project / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        path.chmod(mode)

    def define(self, *files, **fields):
        self.write("web.json", json.dumps(sleeper("web", **{
            "files": files, "mem": 64, "taskKillGracePeriodSeconds": 0,
            "labels": {"QUORATE_DEPLOY_MIN_UPTIME_SECONDS": "0"},
            "container": {"docker": {"image": self.image}}, **fields})))

    def deploy_project(self, *flags, **options):
        return self.mesos(
            "deploy", str(self.project), "--strict", *flags, **options)

    def inside(self, script):
        return self.mesos("exec", self.master, "web", "--", "sh", "-c", script)

    def test_an_edit_is_a_verified_upgrade_and_a_rollback_restores_it(self):
        self.define({"containerPath": "/etc/web.conf", "source": "web.conf"},
                    healthChecks=[{"protocol": "IMAGE"}])
        for text in "good 1", "good 2":
            self.write("web.conf", text)
            self.assertIn("upload /etc/web.conf", self.deploy_project())
        self.assertIn("good 2", self.inside("cat /etc/web.conf"))
        tasks = self.task_ids("web")
        self.write("web.conf", "good 2", 0o664)
        self.assertEqual(self.deploy_project(), "nothing to change\n")
        self.write("web.conf", "bad")
        self.assertRegex(self.deploy_project(status=FAILED),
                         "health check failed.*the rollback succeeded")
        self.assertEqual(self.task_ids("web"), tasks)
        self.mesos("rollback", "web")
        self.assertIn("good 1", self.inside("cat /etc/web.conf"))
        self.write("web.conf", "good 2")
        self.assertNotIn("upload", self.deploy_project("--dry-run"))

    def test_modes_owners_and_links_arrive(self):
        (SECRETS / "key").write_text("sesame\n")
        self.write("site/run", "#!/bin/sh\necho ran", 0o755)
        self.write("site/größe 1.yaml", "not: [an app\n")
        self.write("site/large", "x" * 3_000_000)
        self.write("site/.git/HEAD", "")
        self.write("site/.env", "A=1")
        (self.project / "site").chmod(0o755)
        (self.project / "site/link").symlink_to("/etc/group")
        self.define(
            {"containerPath": "/site", "source": "./site/", "uid": 1234},
            {"containerPath": "/notes", "content": "a\n", "uid": 1234,
             "writable": True},
            {"containerPath": "/run/secrets/key", "secret": "key",
             "mode": "0400", "uid": 1234, "gid": 50},
            {"containerPath": "/site/.env", "source": "site/.env"},
            secrets={"key": {"source": "key"}},
            healthChecks=[{"protocol": "COMMAND", "delaySeconds": 0,
                           "intervalSeconds": 1,
                           "command": {"argv": ["/site/run"]}}])
        self.assertIn("site/.env is uploaded unencrypted",
                      self.deploy_project())
        self.assertEqual(self.inside(
            "cd /site; ./run; cat größe*; wc -c <large; readlink link; "
            "test -e .git || touch new 2>&1; echo b >>/notes; cat /notes; "
            "cd /run/secrets; stat -c '%a %u %g' key; cat key").splitlines(),
            ["ran", "not: [an app", "3000000", "/etc/group",
             "touch: new: Read-only file system", "a", "b", "400 1234 50",
             "sesame"])
        (copy,) = self.cluster.folder.glob("agent*/work/provisioner/files/*/1")
        self.assertEqual(copy.parent.parent.stat().st_mode & 0o777, 0o700)
        self.mesos("delete", "web")
        await_true("the agent removes them", lambda: not copy.parent.exists())

    def test_an_export_carries_the_files_of_an_app_without_an_image(self):
        self.define({"containerPath": "conf/a", "content": "exported"},
                    container=None)
        self.deploy_project()
        path = self.project / "export"
        self.mesos("export", str(path), self.master)
        # It becomes the export of another cluster, with another app.
        text = path.read_text().replace('"/web"', '"/copy"').replace(
            self.get("/v2/info")["frameworkId"], "other")
        path.write_text(text[:text.rindex('{"end"')] + '{"end":{}}\n')
        self.mesos("delete", "web")
        self.mesos("migrate", "import", str(path), self.master)
        self.mesos("scale", "copy", "1")
        self.assertIn("exported", self.mesos(
            "exec", self.master, "copy", "--", "cat", "conf/a"))

    def test_a_mistyped_tag_stops_no_instance(self):
        stops_first = {"minimumHealthCapacity": 0, "maximumOverCapacity": 0}
        self.define(upgradeStrategy=stops_first)
        self.deploy_project()
        tasks = self.task_ids("web")
        self.define(upgradeStrategy=stops_first,
                    container={"docker": {"image": self.image + ":typo"}})
        self.assertIn("has no such image", self.deploy_project(status=FAILED))
        self.assertEqual(self.task_ids("web"), tasks)

    def restart_agents(self):
        for index, agent in enumerate(self.cluster.agents):
            agent.signal(signal.SIGKILL)
            await_true("the agent ends", lambda: not agent.running())
            self.cluster.start_agent(index)
        await_true("the agents are back", lambda: all(
            each["active"] and "reregistered_time" in each
            for each in get_json(self.cluster.layout.master_port(0),
                                 "/slaves")["slaves"]))

    def test_a_failed_pull_from_a_private_registry_stops_no_instance(self):
        registry = Registry(self.cluster.folder / "private", private=True)
        self.addCleanup(registry.stop)
        image = registry.push("db", [busybox_layer()])
        login = base64.b64encode((USER + ":" + PASSWORD).encode()).decode()
        (SECRETS / "login").write_text(
            json.dumps({"auths": {registry.address: {"auth": login}}}))

        def release(name, **options):
            self.define(
                upgradeStrategy={"minimumHealthCapacity": 0,
                                 "maximumOverCapacity": 0},
                secrets={"login": {"source": "login"}},
                container={"type": "MESOS", "docker": {
                    "image": name, "pullConfig": {"secret": "login"}}})
            return self.deploy_project(**options)

        def assert_harmless(error):
            tasks = self.task_ids("web")
            self.assertIn(error, release(image + ":typo", status=FAILED))
            self.assertEqual(self.task_ids("web"), tasks)
        release(image)
        assert_harmless("has no such image")
        self.restart_agents()
        with self.subTest("after a restart of the agent"):
            assert_harmless("has no such image")
        release(registry.push("db:2", [busybox_layer()]))
        registry.stop()
        assert_harmless("cannot reach the registry")

    def test_what_cannot_be_uploaded_is_refused(self):
        self.write("large", "x" * (8 * 2**20 + 1))
        os.mkfifo(self.project / "pipe")
        for source, error in (("missing", "No such file"), ("large", "8 MiB"),
                              ("pipe", "only files, directories and links")):
            self.define({"containerPath": "/a", "source": source})
            self.assertIn(error, self.deploy_project(status=ERROR))
        self.assertIn("mesos deploy", self.call(
            "POST", "/v2/apps", (self.project / "web.json").read_bytes(), 422,
            Content_Type="application/json").text)
        self.call("POST", "/v2/quorate/files/web", [{"path": "../a"}], 400)
        self.assertEqual(self.get("/v2/apps")["apps"], [])


if __name__ == "__main__":
    unittest.main()

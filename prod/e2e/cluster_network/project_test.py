"""Compose projects as a whole."""

import os
import subprocess
import tempfile
import unittest

from prod.e2e.cluster_network import network_test
from prod.e2e.cluster_network.fixture import NetworkCluster
from prod.e2e.harness import cluster_on_hosts
from prod.e2e.harness.harness import await_true
from prod.e2e.images.registry import Registry, busybox_layer

setUpModule = network_test.setUpModule

# The registry is on the loopback interface of one agent.
FILE = """x-common: &common
  image: $IMAGE
  command: sleep 600
  init: true
  deploy:
    placement: {constraints: [node.hostname == $AGENT]}
    labels: {QUORATE_DEPLOY_MIN_UPTIME_SECONDS: 1, QUORATE_DRAIN_SECONDS: 0}
volumes: {rows: {}, other: {}}
secrets: {key: {environment: RELEASE}}
services:
  db: {<<: *common, volumes: ["${ROWS:-rows}:/data"]}
  migrate:
    <<: *common
    command: sh -c '${FIRST:-true} && echo $RELEASE >> /data/schema'
    volumes: ["rows:/data"]
    depends_on: [db]
  web:
    <<: *common
    volumes: ["./page:/page:ro"]
    secrets: [key]
    depends_on: {migrate: {condition: service_completed_successfully}}
"""


JOB = """  report:
    <<: *common
    command: sh -c 'cat /page /run/secrets/key; echo " $$V $$(id -u)"; ls /data'
    user: "7"
    environment: {V: $RELEASE}
    volumes: ["./page:/page:ro", "rows:/data"]
    secrets: [key]
    x-schedule: {cron: "${CRON:-0 3 29 2 *}", timezone: "${ZONE:-Asia/Tokyo}"}
"""


class ProjectCase(unittest.TestCase):
    """A cluster and a registry, to which FILE can be deployed."""

    def setUp(self):
        os.environ["MESOS_CONTAINERIZERS"] = "mesos,docker"
        key = self.enterContext(tempfile.NamedTemporaryFile("w"))
        print("5e" * 32, file=key, flush=True)
        self.net = net = NetworkCluster(self.addCleanup, secrets_key=key.name)
        with network_test.inside(net.agents[0].host):
            registry = Registry(net.folder / "registry")
            self.addCleanup(registry.stop)
            self.image = registry.push("busybox", [busybox_layer()])
        self.folder = net.folder / "shop"
        self.folder.mkdir()

    @property
    def mesos(self):
        return self.net.mesos.but(cwd=self.folder, IMAGE=self.image)

    def deploy(self, release, flags="", status=0, more="", **variables):
        (self.folder / "compose.yaml").write_text(FILE + more)
        (self.folder / "page").write_text(release + " ")
        return self.mesos("deploy . " + flags, status=status, RELEASE=release,
                          **variables)

    def assert_serves(self, release, schema):
        self.assertEqual(self.mesos("exec web cat /page /run/secrets/key"),
                         f"{release} {release}")
        self.assertEqual(self.mesos("exec db cat /data/schema").split(),
                         schema.split())

    def tasks(self):
        return {task["appId"]: task["id"]
                for task in self.net.call("GET", "/v2/tasks")["tasks"]}

    def restart_marathon(self):
        self.net.marathon.stop(5)
        self.net.marathon = self.net.start_framework("marathon", 8080,
                                                     "/v2/apps")


class ProjectTest(ProjectCase):
    def test_it_is_deployed_rolled_back_and_stopped_as_a_whole(self):
        self.deploy("one")
        database = self.tasks()["/shop/db"]
        self.deploy("two", more="  tool: *common\n")
        self.assertRegex(self.deploy("bad", status=3, FIRST="false"),
                         "(?s)--remove-orphans.*the rollback succeeded")
        self.assertRegex(self.mesos("history shop"), r"SAGE\n +2 .* current "
                         r".*/shop/migrate, /shop/tool, /shop/web  .*\n +1 ")
        self.assertIn("delete /shop/tool",
                      self.mesos("rollback shop --dry-run"))
        self.mesos("rollback shop --detach")
        self.restart_marathon()
        self.mesos("operations follow rollback-1")
        self.assert_serves("one", "one two")
        self.assertEqual(self.tasks()["/shop/db"], database)
        self.assertRegex(self.mesos("projects"), r"/shop +Running +1 +3 +2/2")
        self.assertIn("no earlier", self.mesos("rollback shop", status=1))
        self.assertIn("version 2 of the project", self.mesos("events /shop"))

        self.deploy("slow", "--detach", FIRST="sleep 600")
        self.assertIn("undo deployment", self.mesos("rollback shop"))
        self.mesos("stop shop")
        self.assertEqual(self.tasks(), {})
        self.mesos("start shop")
        self.assert_serves("one", "one two")

    def assert_reports(self, release):
        self.mesos("run report")
        self.assertRegex(self.mesos("logs report"),
                         f"{release} {release} {release} 7\\n.*schema\\s*$")

    def test_a_job_has_the_verified_version_and_goes_with_it(self):
        self.net.start_framework("chronos", 4400, "/v1/scheduler/jobs")
        for bad, key in ({"CRON": "0 25 * * *"}, "cron"), (
                {"ZONE": "Mars/Base"}, "timezone"):
            self.assertIn("report.x-schedule." + key,
                          self.deploy("one", status=1, more=JOB, **bad))
        self.assertIn("job report@shop runs at", self.deploy("one", more=JOB))
        self.assertRegex(self.mesos("apps"), "/shop/report +app +Scheduled")
        self.assert_reports("one")
        self.deploy("two", "--commit=5d1f0c9", more=JOB + "# Two.\n")
        self.deploy("bad", status=3, more=JOB, FIRST="false")
        self.restart_marathon()
        self.assert_reports("two")
        self.assertRegex(self.mesos("history shop"), "5d1f0c9 +current")
        self.assertEqual(self.mesos("files"), FILE + JOB + "# Two.\n")
        self.assertEqual(self.mesos("files shop 1"), FILE + JOB)
        self.assertIn("nothing to change", self.deploy(
            "two", "--commit=77e2", more=JOB + "# Same.\n"))
        self.assertRegex(self.mesos("history shop"), " 2 .* 77e2 +current")
        self.assertEqual(self.mesos("files"), FILE + JOB + "# Same.\n")
        self.assertIn("no version 9", self.mesos("files shop 9", status=1))
        self.mesos("rollback shop")
        self.assert_reports("one")
        self.assertIn("is the service /shop/report",
                      self.mesos("delete report@shop", status=1))
        self.mesos("down")
        await_true("the job is gone",
                   lambda: "report" not in self.mesos("jobs"))

    def test_a_job_file_is_checked(self):
        self.net.start_framework("chronos", 4400, "/v1/scheduler/jobs")
        for keys, message in (
                (f"container: {{image: '{self.image}-typo'}}", "their image"),
                ("environmentVariables: [{name: A, value: '${B}'}]", ".env"),
                ("timezone: UTC", "scheduleTimeZone")):
            (self.folder / "job.yaml").write_text(
                f"{{name: shop-a, cron: '@daily', command: date, {keys}}}")
            self.assertIn(message, self.mesos(
                "deploy job.yaml --dry-run --strict", status=1))
        (self.folder / "job.yaml").write_text(
            "{name: a, schedule: 0 3 * * *, command: date}")
        self.assertIn("'cron'", self.mesos("deploy job.yaml", status=1))

    def test_a_restored_marathon_rolls_back_to_old_files_and_secrets(self):
        self.deploy("one")
        self.deploy("two")
        self.deploy("three", "--replace-volumes", ROWS="other")
        work = self.net.marathon.folder / "work"

        def marathon(verb):
            subprocess.run(self.net.agents[0].host.argv([
                cluster_on_hosts.BINARIES / "marathon", verb,
                self.net.folder / "backup", "--config_dir=",
                f"--work_dir={work}"]), check=True, timeout=60)

        marathon("backup")
        self.net.marathon.stop(5)
        work.rename(work.with_name("lost"))
        marathon("restore")
        self.restart_marathon()
        self.assertRegex(self.mesos("rollback shop 1", status=1),
                         "/shop/other.*--replace-volumes")
        self.mesos("rollback shop 1 --replace-volumes")
        self.assert_serves("one", "one two three")


if __name__ == "__main__":
    unittest.main()

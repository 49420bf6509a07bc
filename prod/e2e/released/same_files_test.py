"""The commands of several releases deploy the same files in turn."""

import shutil
import unittest

from prod.e2e.formats import released
from prod.e2e.harness.harness import RUNFILES, await_true, new_folder
from prod.e2e.images.registry import Registry, busybox_layer
from prod.e2e.images.single_agent import isolate_or_skip
from prod.e2e.marathon.fixture import ERROR, MarathonTest

TODAY = None
COMPOSE = """
name: shop
x-common: &common
  image: %s
  network_mode: host
  stop_grace_period: 0s
  environment: [EDIT=%d]
  volumes: ["./init.sql:/init.sql"]
services:
  seed: {<<: *common, command: cat /init.sql}
  db:
    <<: *common
    command: sleep 600
    stdin_open: true
    healthcheck: {test: "true", interval: 1s}
    pre_start: [{command: "true"}]
    depends_on: {seed: {condition: service_completed_successfully}}
"""
JOB = '  bill: {<<: *common, command: "true", x-schedule: "0 3 1 * *"}'


def setUpModule():
    isolate_or_skip()


def program(release, name):
    return (released.programs(release) if release else RUNFILES / "prod") / name


class Since35Test(MarathonTest):
    AGENT_FLAGS = ("--containerizers=docker,mesos",)
    RELEASES = [released.VERSION_3_5, TODAY]

    def setUp(self):
        self.project = new_folder()
        registry = Registry(self.project / "registry")
        self.addCleanup(registry.stop)
        self.image = registry.push("app", [busybox_layer()])
        (self.project / "init.sql").write_text("create")
        shutil.chown(self.project / "init.sql", 70)

    def run_marathon_of(self, release):
        wanted = program(release, "marathon")
        marathon = self.cluster.frameworks[0]
        marathon.stop(10)
        (self.cluster.bin / "marathon").unlink()
        shutil.copy(wanted, self.cluster.bin)
        marathon.launch(self.cluster.bin, self.cluster.layout.url)
        await_true("Marathon serves", marathon.serves)

    def deploy_with(self, release, edit, *flags, more="", **expected):
        (self.project / "compose.yaml").write_text(
            COMPOSE % (self.image, edit) + more)
        return self.mesos.but(program=program(release, "mesos"))(
            "deploy", str(self.project), *flags, **expected)

    def containers(self):
        """A step runs again only if its configuration gets a new time."""
        return self.task_ids("shop/db"), {
            app["id"]: app["versionInfo"]["lastConfigChangeAt"]
            for app in self.get("/v2/apps")["apps"]}

    def test_only_an_edit_replaces_a_service_or_repeats_a_step(self):
        self.run_marathon_of(self.RELEASES[0])
        self.deploy_with(self.RELEASES[0], 0)
        before = self.containers()
        self.run_marathon_of(TODAY)
        for edit in 0, 1:
            for release in self.RELEASES * 2:
                self.deploy_with(release, edit)
                self.assertEqual(self.containers(), before, release)
            self.deploy_with(TODAY, edit + 1)
            self.assertNotEqual(self.containers(), before)
            before = self.containers()


class Since34Test(Since35Test):
    RELEASES = [released.VERSION_3_4, *Since35Test.RELEASES]


class Since33Test(Since34Test):
    RELEASES = [released.VERSION_3_3, *Since34Test.RELEASES]


class Since32Test(Since33Test):
    def test_the_command_without_schedules_is_refused(self):
        self.deploy_with(TODAY, 0, "--detach", more=JOB)
        self.await_deployments()
        self.assertIn("/shop/bill uses x-schedule", self.deploy_with(
            released.VERSION_3_2, 0, more=JOB, status=ERROR))
        self.deploy_with(released.VERSION_3_2, 1, "--service=db", more=JOB)


if __name__ == "__main__":
    unittest.main()

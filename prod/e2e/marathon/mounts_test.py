"""The local files that a Compose project mounts, on real agents."""

import json
import unittest

from prod.e2e.harness.harness import HOST, new_folder
from prod.e2e.images.registry import Registry, busybox_layer
from prod.e2e.images.single_agent import isolate_or_skip
from prod.e2e.marathon.fixture import ERROR, MarathonTest


def setUpModule():
    isolate_or_skip()


class MountsTest(MarathonTest):
    AGENT_FLAGS = ("--containerizers=docker,mesos",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        registry = Registry(cls.cluster.folder / "registry")
        cls.addClassCleanup(registry.stop)
        cls.image = registry.push("web", [busybox_layer()])

    def setUp(self):
        self.project = new_folder()
        self.command = self.mesos.but(
            cwd=self.project,
            MESOS_MASTER=f"{HOST}:{self.cluster.layout.master_port(0)}")

    def deploy_web(self, *flags, status=0, **keys):
        (self.project / "compose.yaml").write_text(json.dumps({
            "name": "shop", "volumes": {"web": {}}, "services": {"web": {
                "image": self.image, "command": "sleep 600",
                "network_mode": "host", "stop_grace_period": "0s", **keys}}}))
        return self.command("deploy . --no-verify", *flags, status=status)

    def test_an_upgrade_keeps_what_a_container_has_written(self):
        def deploy(release, **options):
            return self.deploy_web(volumes=["./app.db:/app.db"],
                                   environment={"R": release}, **options)

        (self.project / "app.db").write_text("first\n")
        deploy("1")
        self.command("exec web sh -c", "echo row >>/app.db")
        deploy("2")
        self.assertEqual(self.command("exec web cat /app.db"), "first\nrow\n")
        (self.project / "app.db").write_text("edited\n")
        self.assertIn("--import", deploy("3", status=ERROR))

    def test_a_dry_run_names_a_new_volume_with_its_services_name(self):
        self.assertIn("The volume /shop/web is new",
                      self.deploy_web("--dry-run", volumes=["web:/data"]))

    def test_a_dry_run_needs_the_registry(self):
        self.assertIn("cannot reach the registry", self.deploy_web(
            "--dry-run", image=HOST + ":1/web", status=ERROR))


if __name__ == "__main__":
    unittest.main()

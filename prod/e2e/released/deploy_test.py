"""An earlier `mesos deploy` against today's Marathon, and the reverse."""

import os
import pathlib
import shutil
import tempfile
import unittest

from prod.e2e.formats import released
from prod.e2e.harness.harness import await_true
from prod.e2e.marathon.fixture import ERROR, OK, MarathonTest

RELEASE = os.environ["QUORATE_RELEASE"]
COMMIT = released.TESTED[RELEASE]
SERVICE = "{image: 127.0.0.1:1/unused, scale: 0, network_mode: host%s}"


class EarlierCommandTest(MarathonTest):
    def deploy_as_before(self, volume, others, *flags, status=OK):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        pathlib.Path(folder, "compose.yaml").write_text(
            f"volumes: {{{volume}: {{}}}}\nservices:\n  db: "
            + SERVICE % f", volumes: ['{volume}:/data']"
            + "".join(f"\n  {name}: " + SERVICE % "" for name in others))
        older = self.mesos.but(program=released.programs(COMMIT) / "mesos")
        older("deploy", folder, "--project=shop", *flags, status=status)
        self.await_deployments()

    def test_it_replaces_a_volume_only_on_request(self):
        self.deploy_file({"id": "/first", "cmd": "sleep 600", "cpus": 0.01,
                          "container": {"type": "MESOS", "volumes": [{
                              "containerPath": "data", "mode": "RO",
                              "external": {"name": "/shop/rows"}}]}})
        await_true("the volume exists",
                   lambda: self.get("/v2/quorate/volumes")["volumes"])
        # The command sends one app, a list of apps, or a group.
        for others, selection in (([], []), (["web"], []),
                                  ([], ["--remove-orphans"])):
            for flags in [], ["--no-verify"], ["--force", "--keep-instances"]:
                self.deploy_as_before("rows", ["web"], "--replace-volumes")
                request = "row", others, *selection, *flags
                self.deploy_as_before(*request, status=ERROR)
                self.deploy_as_before(*request, "--replace-volumes")
                app = self.get("/v2/apps/shop/db")["app"]
                self.assertEqual(
                    app["container"]["volumes"][0]["external"]["name"],
                    "/shop/row")


class EarlierMarathonTest(MarathonTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        marathon = cls.cluster.frameworks[0]
        marathon.stop(10)
        (cls.cluster.bin / "marathon").unlink()
        shutil.copy(released.programs(COMMIT) / "marathon", cls.cluster.bin)
        marathon.launch(cls.cluster.bin, cls.cluster.layout.url)
        await_true("Marathon serves", marathon.serves)

    def test_volumes_are_guarded(self):
        def deploy(mount, *flags, **expected):
            pathlib.Path(folder, "compose.yaml").write_text(
                "name: shop\nvolumes: {rows: {}, row: {}}\nservices:\n  db: "
                + SERVICE % f", volumes: [{mount}]")
            return self.mesos("deploy", folder, "--strict", *flags, **expected)

        folder = self.enterContext(tempfile.TemporaryDirectory())
        deploy("'rows:/data'")
        for mount in "'row:/data'", "":
            self.assertIn("--replace-volumes", deploy(mount, status=ERROR))
        deploy("'row:/data'", "--replace-volumes")
        deploy("'row:/data:ro'")

    if RELEASE == "3.1":
        def test_a_udp_port_that_would_stay_closed_is_refused(self):
            folder = self.enterContext(tempfile.TemporaryDirectory())
            pathlib.Path(folder, "compose.yaml").write_text(
                "name: tftp\nservices:\n  server: {image: 127.0.0.1:1/unused, "
                "scale: 0, ports: ['6969:69/udp']}")
            self.assertIn("upgrade the cluster first", self.mesos.run(
                "deploy --dry-run", folder, status=None).stderr)


if __name__ == "__main__":
    unittest.main()

"""The `mesos deploy` of 3.1 against today's Marathon, and the reverse."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from prod.e2e.formats import released
from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.marathon.fixture import ERROR, OK, MarathonTest

SERVICE = "{image: 127.0.0.1:1/unused, scale: 0, network_mode: host%s}"


class DeployTest(MarathonTest):
    def deploy_as_3_1(self, volume, others, *flags, status=OK):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        pathlib.Path(folder, "compose.yaml").write_text(
            f"volumes: {{{volume}: {{}}}}\nservices:\n  db: "
            + SERVICE % f", volumes: ['{volume}:/data']"
            + "".join(f"\n  {name}: " + SERVICE % "" for name in others))
        done = subprocess.run(
            [released.programs(released.VERSION_3_1) / "mesos", "deploy",
             folder, "--project=shop", *flags],
            capture_output=True, text=True, timeout=90,
            env={**os.environ, "MARATHON_URL": f"http://{HOST}:{self.port}/"})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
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
                self.deploy_as_3_1("rows", ["web"], "--replace-volumes")
                request = "row", others, *selection, *flags
                self.deploy_as_3_1(*request, status=ERROR)
                self.deploy_as_3_1(*request, "--replace-volumes")
                app = self.get("/v2/apps/shop/db")["app"]
                self.assertEqual(
                    app["container"]["volumes"][0]["external"]["name"],
                    "/shop/row")


class OlderMarathonTest(MarathonTest):
    def test_the_command_guards_volumes_by_itself(self):
        def deploy(mount, *flags, **expected):
            pathlib.Path(folder, "compose.yaml").write_text(
                "name: shop\nvolumes: {rows: {}, row: {}}\nservices:\n  db: "
                + SERVICE % f", volumes: [{mount}]")
            return self.mesos("deploy", folder, "--strict", *flags, **expected)

        folder = self.enterContext(tempfile.TemporaryDirectory())
        marathon = self.cluster.frameworks[0]
        marathon.stop(10)
        (self.cluster.bin / "marathon").unlink()
        shutil.copy(released.programs(released.VERSION_3_1) / "marathon",
                    self.cluster.bin)
        marathon.launch(self.cluster.bin, self.cluster.layout.url)
        await_true("Marathon serves", marathon.serves)
        deploy("'rows:/data'")
        for mount in "'row:/data'", "":
            self.assertIn("--replace-volumes", deploy(mount, status=ERROR))
        deploy("'row:/data'", "--replace-volumes")
        deploy("'row:/data:ro'")
        # That Marathon would accept a port for every host, and leave it closed.
        pathlib.Path(folder, "compose.yaml").write_text(
            "name: tftp\nservices:\n  server: {image: 127.0.0.1:1/unused, "
            "scale: 0, ports: ['6969:69/udp']}")
        self.assertIn("upgrade the cluster first", subprocess.run(
            [RUNFILES / "prod/mesos", "deploy", "--dry-run", folder,
             f"--marathon={HOST}:{self.port}"],
            capture_output=True, text=True, timeout=90).stderr)


if __name__ == "__main__":
    unittest.main()

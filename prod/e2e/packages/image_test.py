"""Runs the manual's web.json from the container image, with runc."""

import json
import subprocess
import unittest

from prod.packaging.deb import testing
from prod.e2e.harness import hosts
from prod.e2e.packages import debian_trees, machine, support, tutorial


class ImageTest(unittest.TestCase):
    def test_its_default_command_serves_the_tutorial(self):
        support.require_root()
        directory = self.enterContext(debian_trees.scratch_directory())
        hosts.require()
        # skopeo verifies the digests, in both formats of the archive.
        for transport in "docker-archive", "oci-archive":
            copy = directory / transport
            subprocess.run(
                ["skopeo", "copy", "--quiet",
                 "%s:%s" % (transport, support.image()), "dir:%s" % copy],
                check=True)
        manifest = json.loads((copy / "manifest.json").read_text())

        def blob(descriptor):
            return copy / descriptor["digest"].removeprefix("sha256:")

        tree = directory / "tree"
        tree.mkdir()
        for layer in manifest["layers"]:
            subprocess.run(["tar", "-C", tree, "-xf", blob(layer)], check=True)
        config = json.loads(blob(manifest["config"]).read_text())["config"]

        network = hosts.Network()
        self.addCleanup(network.close)
        container = machine.Machine("container", [tree], directory)
        self.addCleanup(container.close)
        (container.root / "root/web.json").write_text(
            tutorial.file_content("web.json"))
        container.start_image(config["Cmd"], config["Env"],
                              network.host("container").path)
        support.eventually(lambda: container.run("mesos apps; mesos jobs"))
        container.run("mesos deploy web.json")
        support.eventually(lambda: self.assertEqual(3, len(set(container.run(
            "for i in $(seq 9); do wget -qO- 127.0.0.1:10000; done"
        ).splitlines()))))
        self.assertEqual(container.run("mesos version --daemons").count(
            " %s " % testing.release()), 5)
        container.run("unbound -V; test -s /usr/lib/ssl/cert.pem; "
                      "/usr/local/libexec/quorate/mesos-fetcher --version; "
                      "test -s /usr/share/zoneinfo/Europe/Berlin")

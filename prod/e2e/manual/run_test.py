"""Runs the manual's examples, each page on a new cluster of `./dev up`."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from prod.e2e.harness.harness import RUNFILES
from prod.e2e.images.registry import Entry, Registry, busybox_layer, tar
from prod.e2e.images.single_agent import isolate
from prod.e2e.manual import examples


def setUpModule():
    if not isolate():
        raise unittest.SkipTest("images need root")


class RunTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.registry = Registry(pathlib.Path(folder, "registry"))
        cls.addClassCleanup(cls.registry.stop)
        cls.registry.push("busybox:1.36", [busybox_layer()], Cmd=["sh"])
        # The examples need no more of nginx than a page on port 80.
        pages = "usr/share/nginx/html"
        cls.registry.push(
            "nginx:1.25",
            [busybox_layer(), tar(Entry(pages + "/index.html", b"hello\n"))],
            Cmd=["httpd", "-f", "-h", "/" + pages])

    def call(self, *command, **variables):
        done = subprocess.run(
            command, cwd=self.folder, text=True, timeout=240,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env={"PATH": f"{self.folder}/.local/bin:{os.environ['PATH']}",
                 **variables})
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def dev(self, *arguments):
        self.call(sys.executable, "-B", "-m", "prod.local.cluster",
                  "--folder=.local", f"--binaries={RUNFILES}/prod", *arguments,
                  PYTHONPATH=str(RUNFILES),
                  MESOS_DOCKER_REGISTRY="http://" + self.registry.address)

    def follow(self, blocks):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(dir="/tmp"))
        os.chmod(self.folder, 0o755)
        secure = "secure" in blocks[0].kind
        self.addCleanup(self.dev, "down", "--wipe")
        self.dev("up", "--dns-forwarders=none",
                 "--secure" if secure else "--no-secure")
        script = "".join(block.text for block in blocks)
        login = ". .local/security/admin/variables\n" if secure else ""
        print(self.call("bash", "-exc", login + script))


def add_test(page):
    if blocks := [b for b in examples.of_page(page) if "run" in b.kind]:
        setattr(RunTest, "test_" + re.sub(r"\W", "_", page.stem),
                lambda self: self.follow(blocks))


for each in examples.pages():
    add_test(each)

if __name__ == "__main__":
    unittest.main()

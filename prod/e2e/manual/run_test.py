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
from prod.e2e.images.single_agent import isolate_or_skip
from prod.e2e.manual import examples
from prod.e2e.packages import tutorial


def setUpModule():
    isolate_or_skip()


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

    def follow(self, script, secure=False):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(dir="/tmp"))
        os.chmod(self.folder, 0o755)
        self.addCleanup(self.dev, "down", "--wipe")
        self.dev("up", "--dns-forwarders=none",
                 "--secure" if secure else "--no-secure")
        login = ". .local/security/admin/variables\n" if secure else ""
        output = self.call("bash", "-exc", login + script)
        print(output)
        return output

    def test_tutorial(self):
        """The steps for its Compose file. founding_test has those for hosts."""
        output = self.follow("".join(
            block.script for block in tutorial.blocks()
            if block.heading.startswith(("3.", "6.", "7."))))
        self.assertEqual(output.count("version 1 on hello-web-"), 3)
        self.assertIn("version 2 on hello-web-", output)


def add_test(page):
    blocks = [b for b in examples.of_page(page) if "run" in b.kind]

    def test(self):
        self.follow("".join(block.text for block in blocks),
                    secure="secure" in blocks[0].kind)

    if blocks:
        name = f"test_{page.parent.name}_{page.stem}"
        setattr(RunTest, re.sub(r"\W", "_", name), test)


for each in examples.pages():
    add_test(each)

if __name__ == "__main__":
    unittest.main()

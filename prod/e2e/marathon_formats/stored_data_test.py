"""What Marathon and Chronos have stored opens whole in this release."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from prod.e2e.formats.answers import like
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.marathon_formats.write_fixture import (
    MASTERS_PATH, call, start, zookeeper_flags)
from prod.local import zookeeper


class Format1Test(unittest.TestCase):
    """A later format is a subclass with its own fixture."""

    FIXTURE = "format1.tar.xz"
    maxDiff = None

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        subprocess.run(
            ["tar", "-C", self.folder, "--no-same-owner", "-xf",
             RUNFILES / "prod/e2e/marathon_formats" / self.FIXTURE], check=True)
        self.stored = json.loads((self.folder / "contents.json").read_text())

    def start(self, name, store=(), master=None):
        framework = start(
            RUNFILES / "prod" / name, self.folder,
            "--master=" + (master or "%s:%d" % (HOST, free_base_port(1))),
            *(store or ["--work_dir=%s/%s/work" % (self.folder, name)]))
        self.addCleanup(framework.stop, 5)
        return framework

    def expect_contents(self, name, store=(), master=None):
        framework = self.start(name, store, master)
        await_true(name + " serves", framework.serves)
        for path, expected in self.stored[name].items():
            self.assertEqual(
                like(call(framework.port, "GET", path), expected), expected)

    def test_work_directories(self):
        for name in self.stored:
            self.expect_contents(name)

    def test_backups(self):
        for name in self.stored:
            work = self.folder / name / "work"
            shutil.rmtree(work)
            subprocess.run(
                [RUNFILES / "prod" / name, "restore", work.with_name("backup"),
                 "--config_dir=", "--work_dir=%s" % work], check=True)
            self.expect_contents(name)


class Format2Test(Format1Test):
    """Written by commit 04fff84."""

    FIXTURE = "format2.tar.xz"

    def start_zookeeper(self):
        server = zookeeper.Server("zookeeper", self.folder / "zookeeper",
                                  free_base_port(1))
        self.addCleanup(server.stop, 0)
        server.launch()
        await_true("ZooKeeper serves", server.serves)
        return server.port

    def test_zookeeper(self):
        port = self.start_zookeeper()
        for name in self.stored:
            self.expect_contents(name, zookeeper_flags(name, port))


class Format3Test(Format2Test):
    """Written by commit 6e3436c6, during an upgrade with a canary."""

    FIXTURE = "format3.tar.xz"


class Format4Test(Format3Test):
    """Written by release 3.2."""

    FIXTURE = "format4.tar.xz"


class Format5Test(Format4Test):
    """Written by release 3.3."""

    FIXTURE = "format5.tar.xz"


class Format6Test(Format5Test):
    """Written by release 3.4."""

    FIXTURE = "format6.tar.xz"


class Format7Test(Format6Test):
    """Written by release 3.5, with revisions and the stores' owners."""

    FIXTURE = "format7.tar.xz"

    def test_zookeeper(self):
        port = self.start_zookeeper()
        url = "zk://%s:%d" % (HOST, port)
        for name in self.stored:
            store = zookeeper_flags(name, port)
            other = self.start(name, store, url + "/other/mesos")
            await_true("another cluster's instance exits",
                       lambda: not other.running())
            self.assertIn("it belongs to the masters at " + MASTERS_PATH,
                          other.log.read_text())
            self.expect_contents(name, store, url + MASTERS_PATH)


if __name__ == "__main__":
    unittest.main()

"""A master whose disk is full refuses changes, and goes on leading."""

import errno
import os
import subprocess
import unittest

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.e2e.images.single_agent import isolate_or_skip
from prod.local import cluster as local


def setUpModule() -> None:
    isolate_or_skip()


class FullDiskTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = new_folder()
        self.disk = folder / "master1/work"
        self.disk.mkdir(parents=True)
        subprocess.run(["mount", "-n", "-t", "tmpfs", "-o", "size=400m", "none",
                        self.disk], check=True)
        self.addCleanup(
            subprocess.run, ["umount", "-nl", self.disk], check=True)
        layout = local.Layout(masters=1, agents=1, secrets=True,
                              base_port=free_base_port(2))
        self.cluster = local.LocalCluster(folder, RUNFILES / "prod", layout)
        self.addCleanup(self.cluster.down)
        self.cluster.up()
        self.address = f"{HOST}:{layout.master_port(0)}"
        self.mesos = Client().but(MESOS_MASTER=self.address)

    def fill_disk(self) -> None:
        with self.assertRaises(OSError) as raised, open(
                self.disk / "filler", "ab", buffering=0) as filler:
            while True:
                filler.write(bytes(1 << 16))
        self.assertEqual(raised.exception.errno, errno.ENOSPC)

    def store(self, name: str) -> "subprocess.CompletedProcess[str]":
        return self.mesos.run("secret set", "shop/" + name, status=None,
                              stdin=os.urandom(200_000).hex())

    def assert_leads_and_reads(self) -> None:
        self.assertIn(self.address + " leads", self.mesos("quorum", status=4))
        status = self.mesos("status", status=4)
        self.assertIn(self.address + " leads", status)
        self.assertIn("has no space left", status)
        self.assertRegex(status, r"(?m)^problems +(?!unknown| )")
        self.assertIn("before", self.mesos("secret list"))

    def test_changes_are_refused_until_there_is_space(self) -> None:
        self.assertEqual(self.store("before").returncode, 0)
        self.fill_disk()
        # The same few names stay within the limit on all secrets.
        for stored in range(400):
            refusal = self.store(f"s{stored % 2}")
            if refusal.returncode != 0:
                break
        self.assertGreater(stored, 10, refusal.stderr)
        self.assertIn(self.address + ": disk full", refusal.stderr)
        self.assertNotIn("may still take effect", refusal.stderr)
        self.assert_leads_and_reads()
        self.assertTrue(self.cluster.masters[0].running())
        (self.disk / "filler").unlink()
        await_true("it resumes", lambda: self.store("after").returncode == 0)
        self.mesos("quorum")


if __name__ == "__main__":
    unittest.main()

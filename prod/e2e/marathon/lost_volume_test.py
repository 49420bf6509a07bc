"""Restores a volume whose agent is lost for good."""

import os
import shutil
import signal
import unittest

from prod.e2e.harness.harness import await_true
from prod.e2e.marathon.transfer_fixture import NAMED, PERSISTENT, BackupTest
from prod.local import cluster as local

ROOT = os.geteuid() == 0


class LostAgentTest(BackupTest):
    SOURCE, NAME = PERSISTENT, "db/store"

    def tearDown(self):
        """The cluster ends with this test."""

    def test_a_backup_is_restored_on_another_agent(self):
        self.start(data=self.SOURCE)
        self.mesos("volume", "backup", self.NAME, "--live", *self.flags)
        source, agent = self.directory(), self.current()["agentId"]
        for process in self.cluster.agents:
            if process.folder in source.parents:
                process.signal(signal.SIGKILL)
        await_true("the master notices", lambda: not all(
            each["active"] for each in local.get_json(
                self.cluster.layout.master_port(0), "/slaves")["slaves"]))
        self.command("drain", agent, "--mark_gone", "--leave_volumes", "--now")
        shutil.rmtree(source)
        self.mesos("volume", "restore", self.NAME, "--backup=latest")
        self.assertNotEqual(self.current()["agentId"], agent)
        self.await_log("++")


@unittest.skipUnless(ROOT, "only root can mount a volume")
class LostAgentOfNamedVolumeTest(LostAgentTest):
    SOURCE, NAME = NAMED, "db/rows"


if __name__ == "__main__":
    unittest.main()

"""Restores a volume whose agent is lost for good."""

import shutil
import signal
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import await_true
from prod.e2e.marathon.transfer_fixture import NAMED, PERSISTENT, BackupTest
from prod.local import cluster as local


class LostAgentTest(BackupTest):
    SOURCE, NAME = PERSISTENT, "db/store"

    def tearDown(self):
        """The cluster ends with this test."""

    def test_a_backup_is_restored_after_the_loss_of_all_agents(self):
        self.start(data=self.SOURCE)
        self.mesos("volume", "backup", self.NAME, "--live", *self.flags)
        agent = self.current()["agentId"]
        # Only the state of the master and of Marathon is left.
        for process in self.cluster.processes():
            process.signal(signal.SIGKILL)
            await_true("it dies", lambda: not process.running())
        self.cluster.down()
        for process in self.cluster.agents:
            shutil.rmtree(process.folder / "work")
        self.cluster.up()
        self.mesos("volume", "restore", self.NAME, "--backup=latest")
        self.assertNotEqual(self.current()["agentId"], agent)
        self.await_log("++")

        # The master still knows an agent whose address nobody has taken.
        agent, source = self.current()["agentId"], self.directory()
        for process in self.cluster.agents:
            if process.folder in source.parents:
                process.signal(signal.SIGKILL)
        await_true("the master notices", lambda: not all(
            each["active"] for each in local.get_json(
                self.cluster.layout.master_port(0), "/slaves")["slaves"]))
        self.command("drain", agent, "--mark_gone", "--leave_volumes", "--now")
        self.mesos("volume", "restore", self.NAME, "--backup=latest")
        self.assertNotEqual(self.current()["agentId"], agent)
        self.await_log("++")
        # The copies on the lost disks are no reason for an alarm.
        self.command("status")


@rights.needs("mounts")
class LostAgentOfNamedVolumeTest(LostAgentTest):
    SOURCE, NAME = NAMED, "db/rows"


if __name__ == "__main__":
    unittest.main()

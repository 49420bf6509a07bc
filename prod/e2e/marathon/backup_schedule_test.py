"""Scheduled backups, their command and their retention."""

import unittest

from prod.e2e.harness.harness import await_true
from prod.e2e.marathon.fixture import FAILED
from prod.e2e.marathon.transfer_fixture import PERSISTENT, BackupTest


class ScheduleTest(BackupTest):
    def test_backups_repeat_until_their_command_fails(self):
        self.start(data=PERSISTENT)
        self.mesos("volume", "backup", "db/store", *self.flags, "--keep=1",
                   "--every=10secs", "--before=cp data/log data/dump")
        first = self.backups()["ids"]
        await_true("it repeats", lambda: self.backups()["ids"] != first)
        (self.directory() / "log").unlink()
        await_true("it is overdue", lambda: self.backups()["lastError"]
                   and self.backups()["overdue"])
        self.assertRegex(self.command("status", status=FAILED),
                         "backup of /db/store is overdue.*cannot stat")
        self.assertEqual(len(list(self.repository.glob("*/snapshots/*"))), 1)
        (marathon,) = self.cluster.frameworks
        marathon.stop(5)
        self.cluster.up()
        self.assertIn("every 10secs", self.mesos("volume", "backups"))
        self.mesos("volume", "unschedule", "db/store")
        self.mesos("volume", "restore", "db/store", "--backup=latest")
        self.assertEqual((self.directory() / "dump").read_text(), "+")
        self.assertNotIn("overdue", self.command("status"))


if __name__ == "__main__":
    unittest.main()

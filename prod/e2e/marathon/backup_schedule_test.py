"""Scheduled backups, their command and their retention."""

import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import await_true
from prod.e2e.marathon.fixture import FAILED
from prod.e2e.marathon.transfer_fixture import PERSISTENT, BackupTest


class ScheduleTest(BackupTest):
    def test_backups_repeat_until_their_command_fails(self):
        self.start(data=PERSISTENT)
        # The command does not copy the app's log, which changes with each
        # backup if the agent cannot pause the app and stops it instead.
        rows = self.directory() / "rows"
        rows.write_text("row")
        self.mesos("volume", "backup", "db/store", *self.flags, "--keep=1",
                   "--every=10secs", "--before=cp data/rows data/dump")
        first = self.backups()["ids"]
        await_true("it repeats", lambda: self.backups()["ids"] != first)
        rows.unlink()
        await_true("it is overdue", lambda: self.backups()["lastError"]
                   and self.backups()["overdue"])
        self.assertRegex(self.command("status", status=FAILED),
                         "backup of /db/store is overdue.*cannot stat")
        self.assertEqual(len(list(self.repository.glob("*/snapshots/*"))), 1)
        with self.subTest("the app was only paused"):
            rights.require("cgroups")
            self.assertEqual((self.directory() / "log").read_text(), "+")
        (marathon,) = self.cluster.frameworks
        marathon.stop(5)
        self.cluster.up()
        self.assertIn("every 10secs", self.mesos("volume", "backups"))
        self.mesos("volume", "unschedule", "db/store")
        self.mesos("volume", "restore", "db/store", "--backup=latest")
        self.assertEqual((self.directory() / "dump").read_text(), "row")
        self.assertNotIn("overdue", self.command("status"))


if __name__ == "__main__":
    unittest.main()

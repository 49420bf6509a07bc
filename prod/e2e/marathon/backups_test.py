"""Backs volumes up and restores them, with restic."""

import os
import pathlib
import shutil
import tempfile
import unittest

from prod.e2e.harness.harness import await_true
from prod.e2e.marathon.fixture import FAILED
from prod.e2e.marathon.transfer_fixture import NAMED, PERSISTENT, TransferTest

ROOT = os.geteuid() == 0


class BackupTest(TransferTest):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.folder))
        self.repository = self.folder / "repository"
        (self.folder / "right").write_text("right\n")
        (self.folder / "wrong").write_text("wrong\n")
        self.flags = (f"--repository={self.repository}",
                      f"--password_file={self.folder}/right")

    def backups(self):
        return self.get("/v2/quorate/transfers")["backups"][0]


class ErrorsTest(BackupTest):
    def test_a_wrong_password_or_a_damaged_backup_changes_nothing(self):
        self.start(data=PERSISTENT)
        source = self.directory()
        (source / "big").write_bytes(os.urandom(1 << 20))
        self.mesos("volume", "backup", "db/store", *self.flags)
        self.await_log("+-+")
        restore = "volume", "restore", "db/store", "--backup=latest"
        for command in restore, ("volume", "backup", "db/store"):
            self.assertIn("the password does not open", self.mesos(
                *command, f"--password_file={self.folder}/wrong",
                status=FAILED))
        pack = max(self.repository.glob("*/data/*/*"), key=os.path.getsize)
        whole = pack.read_bytes()
        pack.chmod(0o600)
        pack.write_bytes(whole[:9000] + b"damage" + whole[9006:])
        self.assertIn("the backup is damaged",
                      self.mesos(*restore, status=FAILED))
        self.assertEqual(self.directory(), source)
        self.await_log("+-+")

        pack.write_bytes(whole)
        self.assertIn(self.backups()["ids"][0], self.mesos(*restore))
        self.await_log("+-+")
        self.assertEqual((source / "log").read_text(), "+-+-")
        self.assertEqual((self.directory() / "big").read_bytes(),
                         (source / "big").read_bytes())

    @unittest.skipUnless(ROOT, "only root can mount a small disk")
    def test_a_full_repository_does_not_stop_the_app(self):
        self.start(data=PERSISTENT)
        (self.directory() / "big").write_bytes(os.urandom(3 << 20))
        with self.small_disk(self.repository, "1m"):
            self.assertIn("the target disk is full", self.mesos(
                "volume", "backup", "db/store", *self.flags, status=FAILED))
        self.await_log("+")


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


class LostAgentTest(BackupTest):
    SOURCE, NAME = PERSISTENT, "db/store"

    def tearDown(self):
        """The cluster ends with this test."""

    def test_a_backup_is_restored_on_another_agent(self):
        self.start(data=self.SOURCE)
        self.mesos("volume", "backup", self.NAME, "--live", *self.flags)
        source, agent = self.directory(), self.current()["agentId"]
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

"""Backs volumes up and restores them, with restic."""

import os
import shutil
import subprocess
import unittest

from prod.e2e.harness import rights
from prod.e2e.marathon.fixture import FAILED
from prod.e2e.marathon.transfer_fixture import (
    NAMED, PERSISTENT, BackupTest, writer)


class ErrorsTest(BackupTest):
    def test_a_wrong_password_or_a_damaged_backup_changes_nothing(self):
        self.start(data=PERSISTENT)
        source = self.directory()
        (source / "big").write_bytes(os.urandom(1 << 20))
        self.mesos("volume", "backup", "db/store", "--stop", *self.flags)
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

    @rights.needs("mounts")
    def test_a_full_repository_does_not_stop_the_app(self):
        self.start(data=PERSISTENT)
        (self.directory() / "big").write_bytes(os.urandom(3 << 20))
        with self.small_disk(self.repository, "1m"):
            self.assertIn("the target disk is full", self.mesos(
                "volume", "backup", "db/store", *self.flags, status=FAILED))
        self.await_log("+")


class ContentsTest(BackupTest):
    def test_each_replica_without_a_primary_gets_its_own_rows_back(self):
        self.deploy("PUT", "/v2/apps/db/store", {
            **writer(data={"external": {"name": "rows-{{.Task.Slot}}"}}),
            "instances": 2, "labels": {"QUORATE_INDEXED": "true"},
            "constraints": [["hostname", "MAX_PER", "2"]]})
        names = "/db/rows-1", "/db/rows-2"
        for name in names:
            (self.named(name) / "row").write_text(name)
        self.mesos("volume", "backup", "db", "--every=1d", *self.flags)
        for name in names:
            (self.named(name) / "row").unlink()
        self.mesos("volume", "restore", "db", "--backup=latest")
        self.assertEqual(
            {each["name"]: (self.directory(each) / "row").read_text()
             for each in self.get("/v2/quorate/volumes")["volumes"]
             if each["state"] == "in-use"}, {name: name for name in names})

    def test_a_backup_without_files_neither_removes_nor_hides_one(self):
        self.start(data=NAMED)
        backup = "volume", "backup", "db/rows", "--keep=1", *self.flags
        self.mesos(*backup)
        (self.directory() / "log").unlink()
        self.mesos(*backup)
        output = self.mesos("volume", "restore", "db/rows", "--backup=latest",
                            status=FAILED)
        self.assertEqual(output.count("--backup="), 2)


class NoPauseTest(BackupTest):
    AGENT_FLAGS = ("--launcher=posix",)

    def test_a_command_neither_tears_the_files_nor_hides_a_failure(self):
        """The app finds no bash."""
        if subprocess.run(["sh", "-c", "set -o pipefail"],
                          stderr=subprocess.DEVNULL).returncode == 0:
            self.skipTest("this sh has pipefail")
        (self.folder / "sleep").symlink_to(shutil.which("sleep"))
        self.deploy("PUT", "/v2/apps/db/store", {
            **writer(data=PERSISTENT), "env": {"PATH": str(self.folder)}})
        self.await_log("+")
        backup = "volume", "backup", "db/store", *self.flags
        self.assertIn("--before exited with 1", self.mesos(
            *backup, "--before=false | true", status=FAILED))
        output = self.mesos(*backup, "--before=true | true")
        self.assertIn("its users were stopped instead of a pause", output)
        self.await_log("+-+")


if __name__ == "__main__":
    unittest.main()

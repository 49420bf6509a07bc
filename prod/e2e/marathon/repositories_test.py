"""The restic of Debian 12 and 13, with directories, S3, REST and SFTP."""

import contextlib
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.e2e.marathon.fixture import FAILED
from prod.e2e.marathon.transfer_fixture import NAMED, ToolsTest, writer
from prod.e2e.outside.faults import FAULTS, SILENCE, Front
from prod.e2e.outside.rest_store import RestStore
from prod.e2e.packages import debian_trees

BACKUP = "volume", "backup", "db/rows"
RESTORE = "volume", "restore", "db/rows", "--backup=latest"
CHURN = """while sleep 0.05; do mkdir data/d; (cd data/d; touch $(seq 200))
    rm -r data/d; done"""


@rights.needs("containers")
class Debian12Test(ToolsTest):
    # Without keys, restic would ask a cloud's metadata service for some.
    VARIABLES = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "key"}

    @classmethod
    def prepare_mounts(cls):
        layers = debian_trees.tree("s3")
        cls.tree = cls.enterClassContext(tempfile.TemporaryDirectory())
        subprocess.run(["mount", "-toverlay", "debian", cls.tree, "-olowerdir="
                        + ":".join(map(str, reversed(layers)))], check=True)
        cls.addClassCleanup(subprocess.check_call, ["umount", "-l", cls.tree])

    def restic(self):
        return "/usr/bin/restic"

    def setUp(self):
        super().setUp()
        self.enterContext(self.tool("restic", f"""
            if [ -e {self.folder}/hold-$2 ]; then
                exec {self.restic()} "$@" --limit-upload=64
            fi
            exec {self.restic()} "$@" """))

    @contextlib.contextmanager
    def s3(self):
        port = free_base_port(1)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex((HOST, port)) == 0

        with subprocess.Popen(
                ["/usr/sbin/chroot", self.tree, "/usr/bin/python3", "-m",
                 "moto.server", "-H", HOST, "-p", str(port)], env={},
                stderr=subprocess.DEVNULL) as server:
            try:
                await_true("the S3 server listens", listens)
                yield server, f"--repository=s3:http://{HOST}:{port}/bucket"
            finally:
                server.kill()

    def test_the_app_never_waits_for_s3_and_a_lock_ends_no_backup(self):
        self.deploy("PUT", "/v2/apps/db/store", {**writer(data=NAMED), "cmd": (
            "while sleep 0.5; do mv data/ping data/pong; done")})
        server, repository = self.enterContext(self.s3())
        # A backup with data would not displace one of an empty volume.
        (self.directory() / "big").write_text("first")
        self.mesos(*BACKUP, *self.flags[1:], repository, "--keep=1",
                   "--before=")
        content = os.urandom(4 << 20)
        (self.directory() / "big").write_bytes(content)
        (self.folder / "hold-backup").touch()
        self.mesos(*BACKUP, "--detach")
        await_true("it uploads", lambda: self.get(
            "/v2/quorate/transfers")["transfers"][-1]["bytesDone"])
        server.send_signal(signal.SIGSTOP)
        (self.directory() / "ping").touch()
        await_true("the app runs", (self.directory() / "pong").exists)
        self.mesos("volume", "cancel", "db/rows")
        self.mesos("volume", "move", "db/rows")
        server.send_signal(signal.SIGCONT)
        (self.folder / "hold-backup").unlink()
        self.mesos(*BACKUP)
        self.assertEqual(len(self.backups()["ids"]), 1)
        self.mesos(*RESTORE)
        self.assertEqual((self.directory() / "big").read_bytes(), content)

    def test_errors_are_recognized_and_hide_passwords(self):
        self.start(data=NAMED)
        (self.directory() / "big").write_bytes(os.urandom(1 << 20))
        self.mesos(*BACKUP, *self.flags)
        self.assertIn("the password does not open", self.mesos(
            *BACKUP, f"--password_file={self.folder}/wrong", status=FAILED))
        self.assertNotRegex(self.mesos(
            *BACKUP, f"--repository=rest:http://bk:hush/more@{HOST}/b",
            status=FAILED), "hush|more")
        pack = max(self.repository.glob("*/data/*/*"), key=os.path.getsize)
        whole = pack.read_bytes()
        pack.write_bytes(whole[:9000] + b"damage" + whole[9006:])
        self.assertIn("is damaged", self.mesos(*BACKUP, status=FAILED))
        self.assertEqual(len(self.backups()["ids"]), 1)
        # A backup that does not share the damage counts, and removes nothing.
        (self.directory() / "big").write_text("new")
        self.assertIn("the new backup is whole",
                      self.mesos(*BACKUP, "--keep=1"))
        self.assertEqual(len(self.backups()["ids"]), 2)
        self.assertIn("may be damaged", self.backups()["lastError"])
        self.mesos(*RESTORE)
        self.assertEqual((self.directory() / "big").read_text(), "new")

    def test_the_faults_of_outside_services(self):
        self.start(data=NAMED)
        _, repository = self.enterContext(self.s3())
        front = Front(int(repository.rpartition(":")[2].split("/")[0]))
        self.addCleanup(front.stop)
        self.mesos(*BACKUP, *self.flags[1:],
                   f"--repository=s3:http://{front.address}/bucket")
        # The time limit for silence is too long for a test with real clocks.
        for fault in (each for each in FAULTS if each.status != SILENCE):
            with self.subTest(fault.name):
                if fault.passes:
                    front.inject(fault, times=2, path="/keys/")
                    self.mesos(*BACKUP)
                    self.assertEqual(front.injected, 2)
                else:
                    front.inject(fault)
                    self.assertRegex(self.mesos(*BACKUP, status=FAILED),
                                     fault.cause)

    def test_a_remote_store_gets_no_request_for_each_directory(self):
        self.start(data=NAMED)
        for number in range(500):
            (self.directory() / str(number)).mkdir()
            (self.directory() / f"{number}/file").write_text(str(number))
        store = self.enterContext(RestStore(HOST, delay_seconds=0.03))
        self.mesos(*BACKUP, *self.flags[1:], "--repository=" + store.location,
                   "--stop")
        for command in BACKUP, RESTORE:
            store.requests.clear()
            began = time.monotonic()
            self.mesos(*command)
            print(command[1], len(store.requests), "requests in",
                  round(time.monotonic() - began, 1), "s", file=sys.stderr)
            self.assertLess(len(store.requests), 200)
        self.assertEqual((self.directory() / "499/file").read_text(), "499")
        self.assertEqual(list(self.cluster.folder.rglob("work.*/cache")), [])

    def test_an_append_only_store_keeps_every_backup(self):
        self.start(data=NAMED, more={"external": {"name": "more"}})
        store = self.enterContext(RestStore(HOST))
        store.is_append_only = True
        for text in "first", "second":
            (self.directory() / "word").write_text(text)
            self.assertIn("refuses deletions", self.mesos(
                *BACKUP, *self.flags[1:], "--repository=" + store.location,
                "--keep=1"))
        self.assertEqual(store.names("locks"), [])
        first, _ = self.backups()["ids"]
        self.mesos(*RESTORE[:-1], "--backup=" + first)
        self.assertEqual((self.directory() / "word").read_text(), "first")
        store.is_append_only = False
        self.assertNotIn("refuses", self.mesos(*BACKUP))
        self.assertEqual(len(store.names("snapshots")), 2)

    def serve_sftp(self):
        """Returns the port. The server gives root another home directory."""
        home, port = self.folder / "home", free_base_port(1)
        subprocess.run(["sh", "-ec", f"""
            mkdir -p -m 700 {home} {home}/.ssh; cd {home}
            dropbearkey -t ed25519 -f host | grep ^ssh- >host.pub
            ssh-keygen -q -t ed25519 -N '' -f key
            cp key.pub .ssh/authorized_keys
            echo root:x:0:0::{home}:/bin/sh >passwd"""], check=True)
        server = self.enterContext(subprocess.Popen(
            ["unshare", "--mount", "sh", "-ec",
             "mount --bind passwd /etc/passwd; exec /usr/sbin/dropbear -FEs "
             f"-r $PWD/host -P pid -p {HOST}:{port}"],
            cwd=home, stderr=subprocess.PIPE))
        self.addCleanup(server.terminate)
        self.assertIn(b"Not backgrounding", server.stderr.readline())
        return port

    def test_sftp_needs_a_known_server_and_a_key(self):
        self.start(data=NAMED)
        (self.directory() / "word").write_text("kept")
        port, home = self.serve_sftp(), self.folder / "home"
        self.enterContext(self.tool("ssh", f"""exec /usr/bin/ssh -F none \
            -i {home}/given -o UserKnownHostsFile={home}/known "$@" """))
        backup = (*BACKUP, *self.flags[1:],
                  f"--repository=sftp://root@{HOST}:{port}/{self.repository}")
        self.assertIn("ssh_known_hosts", self.mesos(*backup, status=FAILED))
        (home / "known").write_text(
            f"[{HOST}]:{port} " + (home / "host.pub").read_text())
        self.assertIn("give root a key", self.mesos(*backup, status=FAILED))
        (home / "key").rename(home / "given")
        self.mesos(*backup)
        (self.directory() / "word").unlink()
        self.mesos(*RESTORE)
        self.assertEqual((self.directory() / "word").read_text(), "kept")

    def test_files_that_vanish_fail_nothing(self):
        self.deploy("PUT", "/v2/apps/db/store",
                    {**writer(data=NAMED), "cmd": CHURN, "cpus": 0.5})
        self.mesos(*BACKUP, *self.flags, "--live", "--keep=2")
        self.mesos(*BACKUP, "--no-live", "--before=true")
        self.assertIn("add --force", self.mesos(
            *RESTORE[:-1], "--backup=" + self.backups()["ids"][0],
            status=FAILED))

    def test_a_backup_in_the_format_of_3_1_is_restored(self):
        self.start(data=NAMED)
        (self.folder / "data").mkdir()
        (self.folder / "data/log").write_text("old")
        tags = ("series=/db/rows,backup=20250101T000000Z-1,volume=%2Fdb%2Frows,"
                "complete")
        for words in ["init"], ["backup", "--host=stopped", "--tag", tags,
                                "./data"]:
            subprocess.run(
                ["/usr/bin/restic", "--no-cache", "-q", "-p", "right", "-r",
                 "repository/db_rows", *words], cwd=self.folder, check=True)
        self.mesos(*RESTORE, *self.flags)
        self.await_log("old+")
        self.mesos(*BACKUP, *self.flags, "--keep=2")
        self.assertEqual(self.backups()["ids"][0], "20250101T000000Z-1")


class Debian13Test(Debian12Test):
    def restic(self):
        return self.tree + "/usr/bin/restic"


if __name__ == "__main__":
    unittest.main()

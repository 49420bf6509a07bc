"""Backups that pause their app, and moves and restores that go wrong."""

import contextlib
import ctypes
import fcntl
import mmap
import os
import pathlib
import platform
import re
import signal
import struct
import subprocess
import threading
import time
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import await_true
from prod.e2e.marathon.fixture import ERROR, FAILED
from prod.e2e.marathon.transfer_fixture import (NAMED, PERSISTENT, BackupTest,
                                                ToolsTest, writer)

WAL = {"external": {"name": "wal"}}
# It writes each row to two volumes, and finds out if they are torn.
COUNTER = """
    printf + >> data/log; touch wal/rows data/rows
    echo $(($(wc -c < wal/rows) - $(wc -c < data/rows))) > data/ahead
    while sleep 0.01; do printf x >> wal/rows; printf x >> data/rows; done"""
# It counts in two mapped pages, which changes the time of neither file.
MAPPER = """exec python3 -c '
import itertools, mmap, time
pages = []
for name in "wal/count", "data/count":
    with open(name, "a+b") as file:
        file.truncate(12)
        pages.append(mmap.mmap(file.fileno(), 12))
for count in itertools.count():
    for page in pages:
        page[:] = b"%12d" % count
    time.sleep(0.01)'"""
root_only = rights.needs("containers")


@root_only
class SnapshotsTest(ToolsTest):
    def start_counter(self, data, wal, **fields):
        self.deploy("PUT", "/v2/apps/db/store",
                    {**writer(data=data, wal=wal), "cmd": COUNTER, **fields})
        self.await_log("+")

    def await_rows(self):
        rows = self.directory() / "rows"
        size = rows.stat().st_size
        await_true("the app writes", lambda: rows.stat().st_size > size)

    def check_one_moment(self, name):
        self.assertIn("paused for",
                      self.mesos("volume", "backup", name, *self.flags))
        self.await_rows()
        self.await_log("+")
        output = self.mesos("volume", "restore", name, "--backup=latest")
        for command in [], re.search("'mesos (.*)'", output)[1].split():
            if command:
                self.mesos(*command)
            self.await_log("++")
            self.assertIn((self.directory() / "ahead").read_text(),
                          ("0\n", "1\n"))
        self.assertRegex(self.mesos("events", "/" + name),
                         "restore of the backup 20")
        self.await_no_local_copy()

    def await_no_local_copy(self):
        await_true("the local copy is deleted", lambda: not any(
            self.cluster.folder.glob("agent*/work/volumes/snapshots/*")))

    def test_named_volumes_are_of_one_moment(self):
        self.start_counter(NAMED, WAL)
        self.check_one_moment("db/rows")

    def test_persistent_volumes_are_of_one_moment(self):
        self.start_counter(PERSISTENT, PERSISTENT)
        self.check_one_moment("db/store")

    def test_a_pause_ends_whatever_happens_and_fails_no_check(self):
        self.start_counter(NAMED, WAL, healthChecks=[{
            "protocol": "COMMAND", "command": {"value": "true"},
            "intervalSeconds": 3, "timeoutSeconds": 2,
            "maxConsecutiveFailures": 1}])
        backup = "volume", "backup", "db/rows", *self.flags
        task = self.folder / "task"
        # The script runs tar while the app is frozen.
        with self.tool("tar", f"cat /proc/self/cgroup > {task}; sleep 600"):
            self.assertRegex(
                self.mesos(*backup, "--max_pause=6secs", status=FAILED),
                "longer than --max_pause.*--stop")
            self.await_rows()
            # That of uutils kills only its child, and exits with 124.
            with self.tool("timeout", """limit=$3; shift 3
                    "$@" & sleep $limit; kill -KILL $!; exit 124"""):
                self.assertIn("longer than --max_pause", self.mesos(
                    *backup, "--max_pause=2secs", status=FAILED))
            self.await_rows()
            for agent_dies in False, True:
                task.write_text("")
                self.mesos(*backup, "--max_pause=10mins", "--detach")
                await_true("the app is frozen", task.read_text)
                if agent_dies:
                    self.agent().signal(signal.SIGKILL)
                kill_members(task.read_text())
                self.cluster.up()
                self.await_rows()
                self.assertEqual(self.await_transfer()["state"], "failed")
                self.await_no_local_copy()
        self.await_log("+")


@root_only
class LateUserTest(ToolsTest):
    def test_a_user_that_starts_before_the_pause_is_frozen_too(self):
        app = {**writer(data=NAMED, wal=WAL), "cpus": 0.5, "mem": 64}
        self.deploy("PUT", "/v2/apps/db/store", app)
        self.await_log("+")
        # Only the task that pauses runs sync after the volumes were copied.
        calls, go = self.folder / "calls", self.folder / "go"
        calls.touch()
        self.enterContext(self.tool("sync", f"""printf x >> {calls}
            while grep -q xxx {calls} && ! test -e {go}; do sleep 0.1; done
            exec /usr/bin/sync "$@" """))
        self.enterContext(self.tool("tar", 'sleep 0.3; exec /usr/bin/tar "$@"'))
        self.mesos("volume", "backup", "db/rows", *self.flags, "--detach")
        await_true("that task runs", lambda: calls.read_text() == "xxx")
        self.deploy("PUT", "/v2/apps/db/store", {**app, "cmd": MAPPER})
        await_true("it counts", (self.directory() / "count").exists)
        go.touch()
        self.assertEqual(self.await_transfer()["error"], "")
        self.mesos("volume", "restore", "db/rows", "--backup=latest", "--as=t")
        wal, rows = (int((self.named(name) / "count").read_text())
                     for name in ("/t/wal", "/t/rows"))
        self.assertIn(wal - rows, (0, 1))


@contextlib.contextmanager
def stalled_write(path):
    """Zeroes a page of a file, in one write() that lasts until the exit."""
    libc, size = ctypes.CDLL(None), mmap.PAGESIZE
    userfaultfd = {"x86_64": 323, "aarch64": 282}[platform.machine()]
    uffdio_api, uffdio_register = 0xC018AA3F, 0xC020AA00
    faults = libc.syscall(userfaultfd, os.O_CLOEXEC)
    if faults < 0:
        raise unittest.SkipTest("this kernel has no userfaultfd")
    page = mmap.mmap(-1, size, mmap.MAP_PRIVATE)
    address = ctypes.addressof(ctypes.c_char.from_buffer(page))
    fcntl.ioctl(faults, uffdio_api, struct.pack("3Q", 0xAA, 0, 0))
    fcntl.ioctl(faults, uffdio_register, struct.pack("4Q", address, size, 1, 0))
    with open(path, "r+b", buffering=0) as file:
        thread = threading.Thread(target=file.write, args=[page])
        thread.start()
        try:
            yield
        finally:
            os.close(faults)
            thread.join()


@root_only
class UnnoticedWritesTest(ToolsTest):
    def test_a_long_write_is_not_copied_before_its_end(self):
        self.start(data=NAMED)
        slow = self.directory() / "slow"
        slow.write_bytes(b"x" * mmap.PAGESIZE)
        self.enterContext(self.tool("sync", "true"))
        with stalled_write(slow):
            time.sleep(2)  # A younger file is left for the pause.
            self.mesos("volume", "backup", "db/rows", *self.flags, "--detach")
            await_true("the copy begins", lambda: any(self.cluster.folder.glob(
                "agent*/work/volumes/snapshots/*/wanted")))
            time.sleep(1)
        self.assertEqual(self.await_transfer()["error"], "")
        self.mesos("volume", "restore", "db/rows", "--backup=latest", "--as=t")
        self.assertEqual(set((self.named("/t") / "slow").read_bytes()), {0})

    def test_a_user_that_comes_and_goes_repeats_the_pause(self):
        self.start(data=NAMED)
        pauses, go = self.folder / "pauses", self.folder / "go"
        self.enterContext(self.tool("tar", f"""
            case "$*" in -x*) printf x >> {pauses} ;; esac
            until test ! -e {pauses} -o -e {go}; do sleep 0.1; done
            exec /usr/bin/tar "$@" """))
        self.mesos("volume", "backup", "db/rows", *self.flags, "--detach")
        await_true("the first pause has been", pauses.exists)
        shared = {"external": {"name": "rows", "shared": True}}
        self.deploy("PUT", "/v2/apps/db/visitor",
                    {**writer(data=shared), "id": "/db/visitor"})
        self.deploy("DELETE", "/v2/apps/db/visitor")
        go.touch()
        self.assertEqual(self.await_transfer()["error"], "")
        self.assertEqual(pauses.read_text(), "xx")


@root_only
class RetentionTest(BackupTest):
    def test_no_lesser_backup_replaces_the_last_whole_one(self):
        self.deploy("PUT", "/v2/apps/db/store",
                    {**writer(data=NAMED, wal=WAL), "cmd": COUNTER})
        self.await_log("+")
        backup = "volume", "backup", "db/rows"
        self.mesos(*backup, *self.flags, "--every=1days", "--keep=1")
        (whole,) = self.backups()["ids"]
        self.mesos(*backup, "--live", "--only")
        self.assertIn(whole, self.backups()["ids"])
        self.assertIn("may be corrupt", self.mesos(
            "volume", "restore", "db/rows", "--backup=latest"))
        self.deploy("DELETE", "/v2/apps/db/store")
        self.assertIn("(with /db/wal)", self.mesos(*backup, "--keep=1"))
        self.assertEqual(self.backups()["ids"][:-1], [whole])


@root_only
class TornBackupTest(BackupTest):
    def test_a_new_cluster_starts_no_app_on_torn_files_of_3_1(self):
        self.start(data=NAMED)
        (self.folder / "data").mkdir()
        (self.folder / "data/log").write_text("torn")
        tags = ("--tag=series=/db/rows,backup=20250101T000000Z-1,"
                "volume=%2Fdb%2Frows,complete")
        for words in ["init"], ["backup", "--host=live", tags, "./data"]:
            subprocess.run(
                ["restic", "--no-cache", "-q", "-p", "right", "-r",
                 "repository/db_rows", *words], cwd=self.folder, check=True)
        restore = "volume", "restore", "db/rows", "--backup=latest", *self.flags
        self.assertIn("add --force", self.mesos(*restore, status=FAILED))
        self.await_log("+")
        self.mesos(*restore, "--force")
        self.await_log("torn+")


def kill_members(cgroups):
    """Kills the processes of one task, so that none of them can clean up."""
    assert cgroups != pathlib.Path("/proc/self/cgroup").read_text()
    assert "/c-" in cgroups, cgroups
    for sent in signal.SIGSTOP, signal.SIGKILL:
        for file in pathlib.Path("/proc").glob("[0-9]*/cgroup"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                if file.read_text() == cgroups:
                    os.kill(int(file.parent.name), sent)


class CgroupV1Test(SnapshotsTest):
    @classmethod
    def prepare_mounts(cls):
        if not os.path.exists("/sys/fs/cgroup/freezer/tasks"):
            raise unittest.SkipTest("this host has only cgroup v2")
        # This hides cgroup v2 from the agents, in the test's own namespace.
        if os.path.ismount("/sys/fs/cgroup/unified"):
            cls.enterClassContext(
                cls.small_disk(pathlib.Path("/sys/fs/cgroup/unified"), "4k"))

    test_named_volumes_are_of_one_moment = None

    def test_a_pause_begins_although_a_process_was_in_vfork(self):
        self.start_counter(
            NAMED, WAL, cmd="while /bin/true; do :; done & " * 4 + COUNTER)
        # The script runs timeout after it has asked for the freeze. This asks
        # anew until the freezer misses a process.
        with self.tool("timeout", """state=$VOLUME_FREEZERS/freezer.state
                case $* in *copy_frozen*) for try in $(seq 100); do
                  sleep 0.1; grep -q FREEZING $state && break
                  echo THAWED > $state; sleep 0.1; echo FROZEN > $state
                done; esac
                exec /usr/bin/timeout "$@" """):
            self.assertIn("paused for", self.mesos(
                "volume", "backup", "db/rows", "--max_pause=5secs",
                *self.flags))
        self.await_rows()


@root_only
class FilesTest(BackupTest):
    def test_odd_files_survive_a_trial_and_a_move(self):
        self.start(data=PERSISTENT)
        source = self.directory()
        subprocess.run(r"""set -e
            truncate -s 8M sparse; fallocate -l 1M allocated; mkfifo pipe
            mkdir -m 2751 -- '-a b' empty; echo text > '-a b/c
            d'; ln ./-a*/c* hard; ln -s "$(printf '/\377')" link
            chown 12:34 empty hard""", shell=True, check=True, cwd=source)
        os.setxattr(source / "empty", "user.a", b"b")
        copy = self.current()["instanceId"]
        self.mesos("volume", "backup", "db/store", *self.flags)
        restore = "volume", "restore", "db/store"
        self.mesos(*restore, "--backup=latest", "--as=db/trial")
        self.await_log("+")
        self.assertIn("exists", self.mesos(
            *restore, "--backup=latest", "--as=db/trial", status=ERROR))
        self.mesos("volume", "move", "db/store")
        for each in self.named("/db/trial"), self.directory():
            self.assertEqual((each / "sparse").stat().st_blocks, 0)
            self.assertGreaterEqual((each / "allocated").stat().st_blocks, 2048)
            self.assertEqual(os.readlink(bytes(each / "link")), b"/\xff")
            self.assertEqual(os.getxattr(each / "empty", "user.a"), b"b")
            for name in "empty", "hard", "pipe", "sparse", "-a b":
                for field in "st_uid", "st_mode", "st_mtime_ns", "st_nlink":
                    self.assertEqual(getattr((each / name).stat(), field),
                                     getattr((source / name).stat(), field))
        self.mesos(*restore, "--copy=" + copy, "--as=db/former")
        self.assertEqual((self.named("/db/former") / "log").read_text(), "+-")

    def test_links_and_holes_survive_every_kind_of_backup(self):
        self.start(data=PERSISTENT)
        below = self.directory() / "below"
        below.mkdir()
        targets = {"latin": b"/caf\xe9", "utf8": "\ufffd".encode(), "a": b".."}
        for name, target in targets.items():
            os.symlink(target, bytes(below / name))
        os.lchown(below / "latin", 12, 34)
        with open(below.parent / "sparse", "wb") as sparse:
            sparse.truncate(8 << 20)
        # Marathon remembers the flags, so the default comes last.
        for mode, flags in (("stop", ["--stop"]),
                            ("live", ["--no-stop", "--live"]),
                            ("default", ["--no-live"])):
            self.mesos("volume", "backup", "db/store", *self.flags, *flags)
            self.mesos("volume", "restore", "db/store", "--backup=latest",
                       "--as=db/" + mode)
            copy = self.named("/db/" + mode) / "below"
            self.assertEqual(sorted(os.listdir(copy.parent)),
                             sorted(os.listdir(below.parent)))
            self.assertEqual({each.name: os.readlink(bytes(each))
                              for each in copy.iterdir()}, targets)
            self.assertEqual((copy / "latin").lstat().st_uid, 12)
            self.assertEqual((copy.parent / "sparse").stat().st_blocks, 0)
            self.assertEqual(copy.stat().st_mtime_ns, below.stat().st_mtime_ns)

    def test_a_single_backup_leaves_the_schedule_alone(self):
        self.start(data=NAMED)
        backup = "volume", "backup", "db/rows"
        self.mesos(*backup, *self.flags, "--every=1days")
        before = self.backups()
        self.mesos(*backup, f"--repository={self.folder}/once", "--live",
                   "--keep=1")
        self.assertEqual(self.backups(), before)
        self.assertIn("on its own disk", self.command("status", status=FAILED))
        for name in "age", "period":
            self.assertIn(
                'marathon_volume_backup_%s_seconds{volume="/db/rows"}' % name,
                self.call("GET", "/metrics/prometheus").text)
        self.assertIn("no_dump: command not found", self.mesos(
            *backup, "--before=no_dump 'a' | gzip > data/dump", status=FAILED))
        self.assertIn("No agent has", self.mesos(
            "volume", "move", "db/rows", "--to=nohost", status=ERROR))


@root_only
class FailuresTest(BackupTest):
    def test_an_app_that_fails_on_the_target_returns_with_its_writes(self):
        app = writer(data=NAMED)
        self.deploy("PUT", "/v2/apps/db/store", {**app, "cmd": (
            "here=${PWD%%/work/slaves*}; test -e data/home || echo $here > "
            "data/home; grep -qx $here data/home || { touch data/away; exit 1; "
            "}; " + app["cmd"])})
        self.await_log("+")
        agent = self.current()["agentId"]
        self.assertRegex(self.mesos("volume", "move", "db/rows", status=FAILED),
                         "keeps failing(.|\n)*going back")
        self.assertEqual(self.current()["agentId"], agent)
        self.await_log("+-+")
        self.assertTrue((self.directory() / "away").exists())

    def test_a_restore_asks_before_it_leaves_a_silent_host(self):
        self.start(data=NAMED)
        self.mesos("volume", "backup", "db/rows", *self.flags)
        agent, source = self.agent(), self.directory()
        agent.signal(signal.SIGSTOP)
        try:
            restore = "volume", "restore", "db/rows", "--backup=latest"
            self.assertRegex(self.mesos(*restore, status=FAILED),
                             r"is \d+ seconds old.*--host_is_off")
            self.assertEqual(self.directory(), source)
            self.mesos(*restore, "--host_is_off")
            self.await_log("++")
        finally:
            agent.signal(signal.SIGCONT)
        await_true("the old task ends",
                   lambda: (source / "log").read_text() == "+-")
        await_true("it is back",
                   lambda: "hostSilent" not in self.copies("replaced")[0])
        self.assertNotIn("expiresAt", self.copies("replaced")[0])
        self.assertIn("may have writes", self.command("status", status=FAILED))

    def test_a_volume_leaves_a_drained_host(self):
        self.start(data=PERSISTENT)
        agent = self.current()["agentId"]
        self.command("drain", agent, "--now")
        self.addCleanup(self.command, "drain", agent, "--reactivate")
        self.mesos("volume", "move", "db/store")
        self.await_log("+-+")


@root_only
class FullDiskTest(BackupTest):
    def tearDown(self):
        """The cluster ends with this test."""

    def test_a_volume_is_read_off_a_full_disk(self):
        self.cluster.down()
        first, second = self.cluster.agents
        self.enterContext(self.small_disk(first.folder / "work", "64m"))
        self.addCleanup(self.cluster.down)
        self.cluster.up()
        self.start(data=NAMED)
        if self.agent() is second:
            self.mesos("volume", "move", "db/rows")
        await_true("there is ballast",
                   (first.folder / "work/meta/ballast").exists)
        big = self.directory() / "big"
        big.write_bytes(b"x" * (58 << 20))
        await_true("it is named", lambda: "fillsDiskPercent" in self.current())
        self.assertIn("/db/rows has 58 MiB",
                      self.command("status", status=FAILED))
        backup = "volume", "backup", "db/rows", *self.flags
        self.assertRegex(self.mesos(*backup, status=FAILED), "no room.*--stop")
        with self.assertRaises(OSError), open(big, "ab") as file:
            file.write(b"x" * (8 << 20))
        await_true("it is full", lambda: "MB free" in self.command(
            "status", status=FAILED))
        await_true("Marathon knows",
                   lambda: self.current().get("fillsDiskPercent") == 100)
        self.assertIn("could not start again",
                      self.mesos("restart", "/db/store", status=ERROR))
        self.mesos(*backup, "--live")
        self.mesos("volume", "move", "db/rows")
        self.assertEqual((self.directory() / "big").read_bytes(),
                         big.read_bytes())

        self.mesos("delete", "/db/store")
        await_true("it is idle", lambda: self.current()["state"] == "idle")
        self.mesos("volume", "delete", "db/rows")
        status = self.command("status", status=FAILED)
        self.assertIn("the deleted volume /db/rows", status)
        advice = status.partition("'mesos volume delete")[2].partition("'")[0]
        self.mesos("volume", "delete", *advice.split())
        await_true("the space is free", lambda: not big.exists())


if __name__ == "__main__":
    unittest.main()

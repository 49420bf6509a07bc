"""The output of containers: pipes, rotation and Docker's log drivers."""
import base64
import ctypes
import fcntl
import os
import pathlib
import pwd
import re
import signal
import socket
import struct
import subprocess
import unittest
import urllib.parse

from prod.e2e.harness.framework import get_json
from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.images.registry import busybox_layer
from prod.e2e.images.single_agent import (
    SingleAgent, agent_and_registry, docker, mesos)

AWAIT_GO = "until [ -e $MESOS_SANDBOX/go ]; do sleep 0.02; done; "
TO_SYSLOG = ("log-driver=syslog",
             "log-opt=syslog-address=unixgram:///nonexistent/syslog")
REOPEN = ("echo one; echo two > /dev/stdout; echo three | tee /dev/stderr; "
          "echo four > /dev/stderr")


def numbers(first, last):
    return "".join("%d\n" % n for n in range(first, last + 1))


def setUpModule():
    global AGENT, ROOT, APP
    AGENT, registry = agent_and_registry()
    layer = busybox_layer()
    ROOT = registry.push("root", [layer])
    APP = registry.push("app", [layer], User="app")
    AGENT.start("--containerizers=docker,mesos")


def logs(*arguments):
    return [str(RUNFILES / "prod/mesos"), "logs",
            "--master=%s:%d" % AGENT.master, *arguments]


def relays_of(task):
    pids = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if ((process / "cwd").samefile(AGENT.sandbox(task))
                    and b"\0relay\0" in (process / "cmdline").read_bytes()):
                pids.append(int(process.name))
        except OSError:
            pass  # It has ended.
    return pids


def as_nobody(script):
    return {"value": script, "user": "nobody"}


class Streams(unittest.TestCase):
    def check_reopening(self, agent, **fields):
        result = agent.run(REOPEN, **fields)
        self.assertEqual(result.state, "TASK_FINISHED", result.read("stderr"))
        self.assertEqual(result.read("stdout"), "one\ntwo\nthree\n")
        self.assertRegex(result.read("stderr"), "(?ms)^three$.*^four$")

    def test_opening_dev_stdout_keeps_the_log(self):
        self.check_reopening(AGENT)
        for container in docker(ROOT), docker(APP), mesos(APP):
            self.check_reopening(AGENT, container=container)

    def test_rotation_can_be_turned_off(self):
        agent = SingleAgent()
        self.addCleanup(agent.stop)
        agent.start("--containerizers=docker,mesos",
                    "--container_log_max_size=0B")
        self.check_reopening(agent, container=docker(APP))
        for fields in {}, {"container": docker(APP)}:
            result = agent.run("head -c 11000000 /dev/zero", **fields)
            self.assertEqual((result.sandbox / "stdout").stat().st_size,
                             11000000)

    def test_logs_are_rotated_by_default_and_complete_at_the_end(self):
        result = AGENT.run("head -c 11000000 /dev/zero")
        self.assertEqual([(result.sandbox / name).stat().st_size
                          for name in ("stdout.1", "stdout")],
                         [10 << 20, 11000000 - (10 << 20)])

    def test_only_a_log_daemon_needs_a_relay(self):
        for fields, relays in (({}, 0), ({"container": docker(APP)}, 0),
                               ({"container": docker(APP, *TO_SYSLOG)}, 1)):
            task = AGENT.launch("sleep 1000", **fields)
            AGENT.await_running(task)
            self.addCleanup(AGENT.kill, task)
            self.assertEqual(len(relays_of(task)), relays)

    def test_the_agent_logs_the_death_of_a_relay(self):
        for restart in False, True:
            task = AGENT.launch(AWAIT_GO + "echo late",
                                container=docker(APP, *TO_SYSLOG))
            AGENT.await_running(task)
            if restart:
                AGENT.kill_agent()
                AGENT.start_agent()
            [relay] = relays_of(task)
            os.kill(relay, signal.SIGKILL)
            line = (r"log relay of container %s\S* was killed by signal 9"
                    % AGENT.sandbox(task).resolve().name)
            await_true("the warning",
                       lambda: re.search(line, AGENT.agent.log.read_text()))
            (AGENT.sandbox(task) / "go").touch()
            self.assertEqual(AGENT.await_end(task).state, "TASK_FAILED")


class ChangedFiles(unittest.TestCase):
    def start(self, script, *options):
        """The task prints a line, and runs `script` when `finish` is called."""
        task = AGENT.launch("echo first; " + AWAIT_GO + script,
                            container=docker(APP, *options))
        AGENT.await_running(task)
        await_true("the line", (AGENT.sandbox(task) / "stdout").read_text)
        return task, AGENT.sandbox(task)

    def finish(self, task):
        (AGENT.sandbox(task) / "go").touch()
        result = AGENT.await_end(task)
        self.assertEqual(result.state, "TASK_FINISHED")
        return result

    def test_a_fifo_is_not_opened(self):
        libc = ctypes.CDLL(None)
        in_close = 0x18  # Older kernels report O_PATH as an open.
        for name in "stdout", ".stdout.index":
            task, sandbox = self.start("seq 1000", "log-opt=max-size=1k")
            fifo = sandbox / name
            fifo.unlink(missing_ok=True)
            os.mkfifo(fifo)
            self.addCleanup(os.close, os.open(fifo, os.O_RDWR))
            events = libc.inotify_init1(os.O_NONBLOCK)
            self.addCleanup(os.close, events)
            self.assertGreater(
                libc.inotify_add_watch(events, bytes(fifo), in_close), 0)
            self.finish(task)
            with self.assertRaises(BlockingIOError, msg=name):
                os.read(events, 4096)

    def test_a_link_to_another_file_is_not_written_to(self):
        other = AGENT.folder / "other"
        other.write_text("kept")
        for link in os.symlink, os.link:
            task, sandbox = self.start("echo second")
            (sandbox / "stdout").unlink()
            link(other, sandbox / "stdout")
            self.finish(task)
            self.assertEqual(other.read_text(), "kept")

    def test_a_lock_does_not_block_the_task(self):
        task, sandbox = self.start("seq 100000", "log-opt=max-size=1k")
        with open(sandbox / "stdout") as log:
            fcntl.flock(log, fcntl.LOCK_SH)
            self.assertEqual(self.finish(task).read("stdout"),
                             "first\n" + numbers(1, 100000))

    def test_a_hard_link_loses_no_output(self):
        task, sandbox = self.start("echo second")
        os.link(sandbox / "stdout", sandbox / "copy")
        self.assertEqual(self.finish(task).read("copy"), "first\n")
        self.assertEqual(subprocess.run(logs(task), capture_output=True).stdout,
                         b"first\nsecond\n")
        self.assertEqual(
            AGENT.output(as_nobody("ln stdout copy && echo linked")), "linked")


class Rotation(unittest.TestCase):
    def test_a_follower_reports_a_log_that_vanishes(self):
        task = AGENT.launch("echo first; " + AWAIT_GO)
        AGENT.await_running(task)
        sandbox = AGENT.sandbox(task)
        with subprocess.Popen(logs("-f", task), stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE) as follower:
            self.assertEqual(follower.stdout.readline(), b"first\n")
            (sandbox / "stdout").unlink()
            (sandbox / "go").touch()
            self.assertIn(b"may be missing", follower.stderr.read())
        self.assertEqual(follower.returncode, 1)

    def test_readers_follow_many_rotations_and_an_agent_restart(self):
        task = AGENT.launch(
            "seq 3000; " + AWAIT_GO + "seq 3001 20000; printf '\\377\\n'",
            container=docker(APP, "log-opt=max-size=4k", "log-opt=max-file=99"))
        AGENT.await_running(task)
        sandbox = AGENT.sandbox(task)
        expected = numbers(1, 20000).encode() + b"\xff\n"
        with subprocess.Popen(logs("-f", task), stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL) as follower:
            seen = follower.stdout.read(len(numbers(1, 3000)))
            AGENT.kill_agent()
            (sandbox / "go").touch()
            await_true("the output", (sandbox / "stdout.27").exists)
            AGENT.start_agent()
            seen += follower.stdout.read()
        self.assertEqual((follower.returncode, seen), (0, expected))
        self.assertEqual(subprocess.run(logs(task), capture_output=True).stdout,
                         expected)
        self.assertEqual(
            subprocess.run(logs("--tail=5001", task),
                           capture_output=True).stdout,
            numbers(15001, 20000).encode() + b"\xff\n")

    def test_the_options_bound_the_logs(self):
        text = numbers(1, 5000)
        for driver, options, files in (
            ("json-file", ["log-opt=max-file=3"], 3),
            ("json-file", [], 1),
            ("local", [], 5),
        ):
            result = AGENT.run("seq 5000", container=docker(
                APP, "log-driver=" + driver, "log-opt=max-size=2k", *options))
            paths = sorted(result.sandbox.glob("stdout*"), reverse=True)
            self.assertEqual(len(paths), files)
            kept = "".join(path.read_text() for path in paths)
            self.assertTrue(text.endswith("\n" + kept))
            for path in paths[:-1]:
                self.assertIn(path.stat().st_size, range(1750, 2001))
            query = urllib.parse.urlencode({
                "path": result.sandbox.resolve() / "stdout", "offset": 0,
                "rotated": "true", "base64": "true"})
            reply = get_json(AGENT.address, "/files/read?" + query)
            self.assertEqual(base64.b64decode(reply["base64"]).decode(), kept)
            self.assertEqual((reply["offset"], reply["end"]),
                             (len(text) - len(kept), len(text)))

    def test_a_tiny_size_is_refused(self):
        self.assertIn("at least 1k", AGENT.refusal(
            "true", container=docker(APP, "log-opt=max-size=10")))


class Drivers(unittest.TestCase):
    def bind(self, family, kind, address):
        server = socket.socket(family, kind)
        self.addCleanup(server.close)
        server.settimeout(30)
        server.bind(address)
        if kind == socket.SOCK_STREAM:
            server.listen()
        return server

    def syslog(self, address, *options):
        return docker(APP, "log-driver=syslog",
                      "log-opt=syslog-address=" + address, *options)

    def test_none_keeps_nothing(self):
        result = AGENT.run(REOPEN, container=docker(APP, "log-driver=none"))
        self.assertEqual(result.state, "TASK_FINISHED")
        self.assertEqual(result.read("stdout"), "")
        self.assertNotIn("four", result.read("stderr"))

    def test_syslog_over_each_transport(self):
        for scheme, family, kind in (
            ("unixgram", socket.AF_UNIX, socket.SOCK_DGRAM),
            ("unix", socket.AF_UNIX, socket.SOCK_STREAM),
            ("udp", socket.AF_INET, socket.SOCK_DGRAM),
            ("tcp", socket.AF_INET, socket.SOCK_STREAM),
        ):
            local = family == socket.AF_UNIX
            server = self.bind(family, kind, str(AGENT.folder / scheme)
                               if local else (HOST, 0))
            name = server.getsockname()
            result = AGENT.run(
                "echo out; printf err >&2", container=self.syslog(
                    scheme + "://" + (name if local else "%s:%d" % name),
                    "log-opt=tag=web", "log-opt=syslog-facility=local0"))
            if kind == socket.SOCK_STREAM:
                with server.accept()[0] as peer, peer.makefile("rb") as stream:
                    received = stream.read()
            else:
                received = server.recv(999) + server.recv(999)
            origin = (r"\w{3} [ \d]\d [\d:]{8}" if local
                      else r"[\d-]{10}T[\d:]{8}[+-]\d\d:\d\d \S+")
            self.assertRegex(received.decode(), (
                r"^<134>{0} web\[\d+\]: out\n<131>{0} web\[\d+\]: err\n$"
            ).format(origin))
            self.assertEqual(result.read("stdout"), "out\n")

    def test_a_long_line_is_split_below_the_limit_of_rsyslog(self):
        server = self.bind(socket.AF_INET, socket.SOCK_STREAM, (HOST, 0))
        AGENT.run("printf %09000d 0", container=self.syslog(
            "tcp://%s:%d" % server.getsockname()))
        with server.accept()[0] as peer, peer.makefile("rb") as stream:
            self.assertEqual([len(line.split()[-1]) for line in stream],
                             [7000, 2000])

    def test_a_named_socket_is_reached_as_the_tasks_user(self):
        nobody = pwd.getpwnam("nobody")
        path = AGENT.folder / "guarded"
        server = self.bind(socket.AF_UNIX, socket.SOCK_STREAM, str(path))
        server.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
        container = self.syslog("unix://%s" % path)
        path.chmod(0o660)
        result = AGENT.run(as_nobody("echo refused"), container=container)
        self.assertRegex(result.read("stderr"),
                         "not sent to syslog: .*Permission denied")
        path.chmod(0o666)
        AGENT.output(as_nobody("echo sent"), container=container)
        with server.accept()[0] as peer:
            line, [(_, _, sender)], _, _ = peer.recvmsg(999, 99)
            client = peer.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12)
        self.assertRegex(line, b": sent\n$")
        for credentials in sender, client:
            self.assertEqual(struct.unpack("3i", credentials)[1:],
                             (nobody.pw_uid, nobody.pw_gid))

    def test_journald(self):
        # This /run is private to the test.
        path = pathlib.Path("/run/systemd/journal/socket")
        path.parent.mkdir(parents=True)
        server = self.bind(socket.AF_UNIX, socket.SOCK_DGRAM, str(path))
        AGENT.output("echo a=b >&2", container=docker(
            APP, "log-driver=journald", "name=shop", "log-opt=tag={{.Name}}"))
        entry = dict(line.split("=", 1)
                     for line in server.recv(9999).decode().splitlines())
        self.assertEqual(
            [entry[key] for key in ("MESSAGE", "PRIORITY", "SYSLOG_IDENTIFIER",
                                    "CONTAINER_NAME", "IMAGE_NAME")],
            ["a=b", "3", "shop", "shop", APP])

    def test_a_dead_or_stuck_daemon_does_not_block_the_task(self):
        self.bind(socket.AF_UNIX, socket.SOCK_DGRAM,
                  str(AGENT.folder / "stuck"))
        tasks = {
            AGENT.launch("seq 200000", container=self.syslog(
                "unixgram://%s/%s" % (AGENT.folder, name))): cause
            for name, cause in (("stuck", "does not keep up"),
                                ("dead", "No such file"))}
        for task, cause in tasks.items():
            result = AGENT.await_end(task)
            self.assertEqual(result.state, "TASK_FINISHED")
            self.assertEqual(result.read("stdout"), numbers(1, 200000))
            reports = re.findall(r"\[(\d+) lines were not sent to syslog: (.*)",
                                 result.read("stderr"))
            self.assertGreater(sum(int(n) for n, _ in reports), 199000)
            self.assertIn(cause, reports[-1][1])

    def test_lines_wait_for_a_daemon_that_starts_late(self):
        path = str(AGENT.folder / "late")
        task = AGENT.launch("echo early; sleep 1000",
                            container=self.syslog("unixgram://" + path))
        AGENT.await_running(task)
        self.addCleanup(AGENT.kill, task)
        await_true("the line", (AGENT.sandbox(task) / "stdout").read_text)
        server = self.bind(socket.AF_UNIX, socket.SOCK_DGRAM, path)
        self.assertRegex(server.recv(999), b"^<30>.*: early\n$")


if __name__ == "__main__":
    unittest.main()

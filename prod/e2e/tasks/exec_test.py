"""`mesos exec`, `mesos logs` and the attach calls on real processes."""
import base64
import fcntl
import json
import os
import random
import select
import signal
import struct
import subprocess
import termios
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.framework import get_json, read_record
from prod.e2e.harness.harness import await_true
from prod.e2e.tasks.task_cluster import TaskTest, task
from prod.local import http_client

CANNOT_RUN = 125


def record(call):
    data = json.dumps(call).encode()
    return b"%d\n%s" % (len(data), data)


def input_call(**fields):
    return record({"type": "ATTACH_CONTAINER_INPUT",
                   "attach_container_input": fields})


def stdin(data):
    return input_call(type="PROCESS_IO", process_io={
        "type": "DATA",
        "data": {"type": "STDIN", "data": base64.b64encode(data).decode()}})


class CommandTest(TaskTest):
    def test_streams_status_and_environment(self):
        user = "nobody" if rights.has("tracing") else None
        self.start(task("web.1", "echo out; echo err >&2; touch up; sleep 100",
                        [{"name": "COLOR", "value": "blue"}]),
                   flags=("--user=" + user,) if user else ())
        await_true("the output", (self.sandbox("web.1") / "up").exists)
        done = self.mesos.run("exec web sh -c",
                              "cat; echo $COLOR; ls up; id -un >&2; exit 4",
                              status=4)
        self.assertEqual(done.stdout, b"blue\nup\n")
        if user:
            self.assertEqual(done.stderr, b"nobody\n")
        self.mesos.run("exec web sh -c", "kill -9 $$", status=137)
        self.assertIn(b"nonesuch", self.mesos.run("exec web nonesuch",
                                                  status=CANNOT_RUN).stderr)
        data = random.randbytes(8 << 20)
        self.assertTrue(
            self.mesos.run("exec -i web cat", stdin=data).stdout == data)
        self.mesos.run("exec -i web true", stdin=data)
        for flags, output in (("--interactive", b"a"), ("--no-tty -i", b"a"),
                              ("--interactive=false", b""), ("-T", b"a"),
                              ("--no-interactive", b""), ("", b"a")):
            self.assertEqual(self.mesos.run(f"exec {flags} web cat",
                                            stdin=b"a").stdout, output)
        for flags in ("--tty", "--tty=true", "-ti", "-t -i"):
            self.mesos.run("exec", *flags.split(), "web", "test", "-t", "1")
        # The end of the input also reaches a command with a terminal.
        self.mesos.run("exec -it web cat", stdin=b"line\n")
        self.mesos.run("exec -it web cat", stdin=b"no line end")
        self.assertEqual(
            self.mesos.run("exec", "-t", "web", "sh", "-c",
                           "echo text > /dev/stdout").stdout, b"text\r\n")
        # None of this reached the task's own files.
        logs = self.mesos.run("logs web")
        self.assertEqual(logs.stdout, b"out\n")
        self.assertTrue(logs.stderr.endswith(b" is TASK_RUNNING\nerr\n"),
                        logs.stderr)

    def test_a_redirected_file_goes_to_the_command_unless_a_loop_reads_it(self):
        self.start(task("rows.1", "touch up; sleep 100"))
        await_true("the task runs", (self.sandbox("rows.1") / "up").exists)
        rows = self.sandbox("rows.1") / "rows"
        rows.write_text("one\ntwo\n")
        for script, output in (
                ('"$@" < "$0"', b"one\ntwo\n"),
                ('while read row; do echo "<$row>"; "$@"; done < "$0"',
                 b"<one>\n<two>\n")):
            self.assertEqual(subprocess.run(
                ["sh", "-c", script, rows, *self.mesos.argv("exec rows cat")],
                check=True, stdout=subprocess.PIPE, timeout=60).stdout, output)

    def test_an_open_pipe_does_not_outlast_the_command(self):
        self.start(task("idle.1", "touch up; sleep 100"))
        await_true("the task runs", (self.sandbox("idle.1") / "up").exists)
        with subprocess.Popen(self.mesos.argv("exec idle true"),
                              stdin=subprocess.PIPE) as command:
            self.assertEqual(command.wait(timeout=60), 0)

    def test_choosing_the_task(self):
        run = self.start(task("job1", "seq 3"), task("job2", "true"))
        self.assertEqual(run.wait(), 0)
        self.assertIn(b"2 tasks match",
                      self.mesos.run("logs", "job", status=1).stderr)
        self.assertIn(b"no task id", self.mesos.run("logs x", status=1).stderr)
        self.assertEqual(self.mesos.run("logs job1 --tail=2 -f").stdout,
                         b"2\n3\n")
        self.assertIn(b"TASK_FINISHED", self.mesos.run(
            "exec job1 true", status=CANNOT_RUN).stderr)
        self.mesos.run("exec job1", status=2)
        self.mesos.run("exec job1 -it sh", status=2)

    def test_the_command_dies_with_its_client(self):
        self.start(task("idle", "sleep 100"))
        with subprocess.Popen(
                self.mesos.argv("exec idle sh -c", "echo $$; exec sleep 100"),
                stdout=subprocess.PIPE) as client:
            path = "/proc/%d" % int(client.stdout.readline())
            self.assertTrue(os.path.exists(path))
            client.kill()
        await_true("the command ends", lambda: not os.path.exists(path))

    def test_a_terminal(self):
        self.start(task("shell", "sleep 100"))
        ours, theirs = os.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        before = termios.tcgetattr(theirs)

        def resize(rows, columns):
            fcntl.ioctl(ours, termios.TIOCSWINSZ,
                        struct.pack("4H", rows, columns, 0, 0))

        def expect(text):
            seen = b""
            while text not in seen:
                self.assertTrue(select.select([ours], [], [], 60)[0], seen)
                seen += os.read(ours, 4096)
        resize(30, 100)
        client = subprocess.Popen(
            self.mesos.argv(
                "exec -it shell sh -c",
                "trap 'stty size' WINCH; trap 'exit 5' INT; stty size; read a; "
                "echo got $a; while :; do sleep 0.05; done"),
            stdin=theirs, stdout=theirs)
        self.addCleanup(client.kill)
        expect(b"30 100\r\n")
        os.write(ours, b"x\r")
        expect(b"got x\r\n")
        resize(40, 120)
        client.send_signal(signal.SIGWINCH)
        expect(b"40 120\r\n")
        os.write(ours, b"\x03")
        self.assertEqual(client.wait(timeout=60), 5)
        self.assertEqual(termios.tcgetattr(theirs), before)

    # The rest speaks JSON, in the way of the Mesos and DC/OS CLIs.

    def post(self, body, headers):
        connection = http_client.connect(self.agent)
        self.addCleanup(connection.close)
        return http_client.send(connection, "POST", "/api/v1", body, headers)

    def call(self, kind, accept="application/json", **fields):
        return self.post({"type": kind, kind.lower(): fields}, {
            "Content-Type": "application/json", "Accept": accept,
            "Message-Accept": "application/json"})

    def send_input(self, container, *records):
        first = input_call(type="CONTAINER_ID", container_id=container)
        return self.post(iter([first, *records]), {
            "Content-Type": "application/recordio", "Connection": "close",
            "Message-Content-Type": "application/json"}).status

    def output(self, response):
        self.assertEqual(response.status, 200)
        self.assertEqual(response.getheader("Content-Type"),
                         "application/recordio")
        self.assertEqual(response.getheader("Message-Content-Type"),
                         "application/json")
        return b"".join(base64.b64decode(io["data"]["data"])
                        for io in iter(lambda: read_record(response), None)
                        if io.get("data", {}).get("type") == "STDOUT")

    def container_of(self, name):
        master = (self.agent[0], self.cluster.layout.master_port(0))
        [found] = get_json(master, "/tasks?task_id=" + name)["tasks"]
        return found["statuses"][0]["container_status"]["container_id"]

    def test_a_session_whose_input_is_attached_twice(self):
        self.start(task("session", "sleep 100"))
        child = {"value": "cli", "parent": self.container_of("session")}
        self.assertEqual(self.send_input(child), 404)
        session = self.call(
            "LAUNCH_NESTED_CONTAINER_SESSION", "application/recordio",
            container_id=child, command={"value": "tr a-z A-Z; exit 2"})
        watcher = self.call("ATTACH_CONTAINER_OUTPUT", "application/recordio",
                            container_id=child)
        self.assertEqual(self.send_input(child), 200)
        self.assertEqual(self.send_input(child, b"x\n"), 400)
        self.assertEqual(self.send_input(child, stdin(b"abc"), stdin(b"")), 200)
        self.assertEqual(self.output(session), b"ABC")
        self.assertEqual(self.output(watcher), b"ABC")
        wait = json.load(self.call("WAIT_CONTAINER", container_id=child))
        self.assertEqual(wait["wait_container"]["exit_status"], 2 << 8)
        self.assertEqual(self.send_input(child["parent"]), 500)

    def test_attaching_to_a_task_with_a_terminal(self):
        run = self.start(task("tty", "test -t 0 && read a && echo got $a",
                              container={"type": "MESOS", "tty_info": {}}))
        container = self.container_of("tty")
        output = self.call("ATTACH_CONTAINER_OUTPUT", "application/recordio",
                           container_id=container)
        # Clients send an empty record when they detach.
        self.assertEqual(self.send_input(container, stdin(b"")), 200)
        self.assertEqual(self.send_input(container, stdin(b"x\n")), 200)
        self.assertEqual(self.output(output), b"x\r\ngot x\r\n")
        self.assertEqual(run.wait(), 0, run.text)


if __name__ == "__main__":
    unittest.main()

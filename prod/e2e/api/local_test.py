"""mesos-local: a cluster of processes that ends when it ends."""
import os
import pathlib
import re
import signal
import socket
import subprocess
import tempfile
import unittest

from prod.e2e.harness.framework import get_json
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.local import http_client


def command_lines():
    """Of all processes: pid and command line."""
    for entry in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        try:
            line = entry.read_bytes().replace(b"\0", b" ")
        except OSError:
            continue  # It has ended meanwhile.
        yield int(entry.parent.name), line.decode(errors="replace")


def running(*words):
    """The pids of processes whose command line has all of the words."""
    return [pid for pid, line in command_lines()
            if all(word in line for word in words)]


def fetch(url, posted=None):
    """The body of the answer; empty if the request fails."""
    try:
        return http_client.fetch(url, posted).text
    except OSError:
        return ""


class LocalTest(unittest.TestCase):
    def test_runs_restarts_and_ends_its_processes(self):
        folder = tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR"))
        port = free_base_port(3)
        local = subprocess.Popen(
            [RUNFILES / "prod/mesos-local", "--work_dir=" + folder,
             "--port=%d" % port, "--num_agents=2", "--quiet",
             "--marathon_port=0", "--chronos_port=0"],
            stdout=subprocess.DEVNULL)
        self.addCleanup(local.kill)

        def active_agents():
            try:
                agents = get_json((HOST, port), "/slaves")["slaves"]
            except (OSError, AssertionError):
                return None
            return sum(a["active"] for a in agents)

        await_true("two agents are registered", lambda: active_agents() == 2)
        execute = [RUNFILES / "prod/mesos-execute",
                   "--master=%s:%d" % (HOST, port)]
        subprocess.run([*execute, "--name=short", "--command=true"],
                       check=True, stdout=subprocess.DEVNULL, timeout=60)

        (agent,) = running("mesos-agent", "--port=%d" % (port + 1))
        os.kill(agent, signal.SIGKILL)
        await_true("the agent is missed", lambda: active_agents() == 1)
        await_true("the agent is back", lambda: active_agents() == 2)

        waiting = subprocess.Popen(
            [*execute, "--name=long", "--checkpoint",
             "--command=sleep 987654"],
            stdout=subprocess.DEVNULL)
        self.addCleanup(waiting.kill)
        await_true("the task runs", lambda: running("/bin/sh", "sleep 987654")
                   or running("sh -c", "sleep 987654"))
        local.send_signal(signal.SIGTERM)
        self.assertEqual(local.wait(30), 0)
        waiting.kill()
        waiting.wait()
        await_true("nothing is left", lambda: not running(folder)
                   and not running("sleep 987654"))

        again = subprocess.Popen(local.args, stdout=subprocess.DEVNULL)
        self.addCleanup(again.wait, 30)
        self.addCleanup(again.terminate)
        await_true("a second run works", lambda: active_agents() == 2)

    def test_runs_marathon_and_chronos(self):
        folder = tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR"))
        port = free_base_port(5)
        local = subprocess.Popen(
            [RUNFILES / "prod/mesos-local", "--work_dir=" + folder, "--quiet",
             "--port=%d" % port, "--marathon_port=%d" % (port + 2),
             "--chronos_port=%d" % (port + 3)],
            stdout=subprocess.PIPE, text=True)
        self.addCleanup(local.stdout.close)
        self.addCleanup(local.wait, 30)
        self.addCleanup(local.terminate)
        urls = [re.search(r"http://\S+", local.stdout.readline())[0]]
        for line in iter(local.stdout.readline, ""):
            if line.startswith("Logs"):
                break
            urls += re.findall(r"http://\S+", line)
        self.assertEqual(len(urls), 3)
        for url in urls:
            await_true(url + " has a page", lambda: "<html" in fetch(url))

        marathon, chronos = ("http://%s:%d" % (HOST, port + i) for i in (2, 3))
        await_true("Marathon takes an app", lambda: fetch(
            marathon + "/v2/apps", {
                "id": "a", "cmd": "sleep 987655", "cpus": 0.1, "mem": 32}))
        await_true("Chronos leads",
                   lambda: fetch(chronos + "/v1/scheduler/jobs"))
        fetch(chronos + "/v1/scheduler/iso8601", {
            "name": "j", "schedule": "R1//PT1H",
            "command": "touch %s/ran" % folder})
        await_true("the app runs", lambda: running("sleep 987655"))
        await_true("the job ran", pathlib.Path(folder, "ran").exists)
        local.terminate()
        self.assertEqual(local.wait(30), 0)
        await_true("nothing is left", lambda: not running(folder)
                   and not running("sleep 987655"))

    def test_refuses_what_cannot_work(self):
        server = self.enterContext(socket.create_server((HOST, 0)))
        taken, free = server.getsockname()[1], "--port=%d" % free_base_port(2)
        for flags, text in [
                (["--work_dir=/dev/null/x", free], "work_dir"),
                (["--port=%d" % taken], "choose another with --port"),
                (["--chronos_port=%d" % taken, free], "--chronos_port"),
                (["--work_dir=/tmp/x", "--zk=localhost"], "zk://"),
                (["--work_dir=/tmp/x", "--num_masters=0"], "at least 1")]:
            done = subprocess.run([RUNFILES / "prod/mesos-local", *flags],
                                  stderr=subprocess.PIPE, text=True, timeout=10)
            self.assertEqual(done.returncode, 1)
            self.assertIn(text, done.stderr)

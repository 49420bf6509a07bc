"""Command tasks while their agent, or its stand-in, is dead."""
import http.server
import json
import os
import pathlib
import re
import signal
import time
import unittest
import urllib.request

from prod.e2e.harness import rights
from prod.e2e.harness.harness import await_true, free_base_port
from prod.e2e.tasks.task_cluster import AWAIT_GO, TaskTest, health_check, task

# Also records who runs the check, and where. The last check of a killed agent
# may overlap the first of its stand-in, so each writes a file of its own.
CHECK = "(id -u; cat /proc/self/cgroup) > $$ && mv $$ check; test ! -e sick"
SERVE = "(id -u; cat /proc/self/cgroup) > task; echo $$ > pid; " + AWAIT_GO


def is_alive(pid):
    try:
        return ") Z " not in pathlib.Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return False


class StandIn(TaskTest):
    def executor_processes(self):
        """For each mesos-executor of this agent, whether it is a stand-in."""
        found = {}
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                words = (process / "cmdline").read_bytes().split(b"\0")
                if (any(word.endswith(b"mesos-executor") for word in words)
                        and bytes(self.folder)
                        in (process / "environ").read_bytes()):
                    found[int(process.name)] = b"stand-in" in words
            except OSError:
                pass  # It has ended.
        return found

    def await_stand_in(self, other_than=None):
        found = {}

        def is_alone():
            found.clear()
            found.update(self.executor_processes())
            return list(found.values()) == [True] and other_than not in found
        await_true("one new stand-in", is_alone)
        [pid] = found
        return pid

    def start_checked(self, name, script):
        checked = task(name, SERVE + script, health_check=health_check(
            type="COMMAND", command={"value": CHECK}))
        if rights.has("tracing"):
            checked["command"]["user"] = "nobody"
        run = self.start(checked)
        self.await_check(name)
        return run

    def await_check(self, name):
        """A new check runs as the task's user, in or below its cgroups."""
        sandbox = self.sandbox(name)
        await_true("the task", (sandbox / "pid").exists)
        (sandbox / "check").unlink(missing_ok=True)
        await_true("a check", (sandbox / "check").exists)
        user, *cgroups = (sandbox / "task").read_text().split()
        check_user, *check_cgroups = (sandbox / "check").read_text().split()
        self.assertEqual(check_user, user)
        for outer, inner in zip(cgroups, check_cgroups, strict=True):
            self.assertTrue(inner.startswith(outer.removesuffix("/leaf")),
                            (outer, inner))

    def await_end(self, name):
        pid = int((self.sandbox(name) / "pid").read_text())
        await_true("the end of " + name, lambda: not is_alive(pid))

    def test_checks_logs_and_exit_statuses_outlive_both(self):
        sick = self.start_checked("sick", "true")
        failing = self.start_checked("failing", "echo last words; exit 7")
        lasting = self.start_checked("lasting", "true")
        first = self.await_stand_in()
        os.kill(first, signal.SIGKILL)
        second = self.await_stand_in(other_than=first)

        self.kill_agent()
        self.await_check("sick")
        self.await_check("lasting")
        (self.sandbox("sick") / "sick").touch()
        self.await_end("sick")

        os.kill(second, signal.SIGKILL)
        (self.sandbox("failing") / "go").touch()
        self.await_end("failing")
        log = self.sandbox("failing") / "stdout"
        await_true("the output", lambda: log.read_text() == "last words\n")
        self.assertEqual(log.stat().st_uid,
                         (self.sandbox("failing") / "pid").stat().st_uid)

        self.cluster.start_agent(0)
        sick.await_text("TASK_KILLED")
        sick.await_text("consecutive failures: 2")
        failing.await_text("Command exited with status 7")
        self.await_check("lasting")
        self.await_stand_in(other_than=second)
        (self.sandbox("lasting") / "go").touch()
        lasting.await_text("TASK_FINISHED")
        await_true("the end of the stand-in",
                   lambda: not self.executor_processes())

    def test_the_variables_of_a_task_do_not_reach_curl(self):
        port = free_base_port(1)
        run = self.start(task(
            "https",
            "PATH=/usr/bin:/bin; touch libcurl.so.4; openssl req -x509 -newkey "
            "ed25519 -nodes -subj /CN=x -keyout k -out c && openssl s_server "
            "-state -www -key k -cert c -accept 127.0.0.1:%d 2> log" % port,
            [{"name": "PATH", "value": "/nowhere"},
             {"name": "LD_LIBRARY_PATH", "value": "."}],
            health_check=health_check(http={"port": port, "scheme": "https"})))
        run.await_text("healthy?: 1")
        self.await_stand_in()
        self.kill_agent()

        def probes():
            log = (self.sandbox("https") / "log").read_text()
            return log.count("read client hello")
        before = probes()
        await_true("the stand-in's probes", lambda: probes() >= before + 3)


class Restarts(TaskTest):
    def restart_agent(self):
        self.kill_agent()
        self.cluster.start_agent(0)
        await_true("the agent is back",
                   lambda: b" active " in self.mesos.run("agents").stdout)

    def test_a_launch_continues_after_a_restart_during_its_fetch(self):
        actions = [self.restart_agent]

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                if actions:
                    return actions.pop()()
                self.send_response(200)
                self.end_headers()
                self.wfile.write(b"fetched")
        with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
            server.timeout = 30
            slow = task("slow", "grep fetched file")
            slow["command"]["uris"] = [
                {"value": "http://127.0.0.1:%d/file" % server.server_port}]
            run = self.execute("--task=" + json.dumps(slow))
            server.handle_request()
            server.handle_request()
        self.assertEqual(run.wait(), 0, run.text)

    def test_a_task_that_ends_in_time_during_a_stall_has_finished(self):
        run = self.start(task("stalled", "sleep 1", max_completion_time={
            "nanoseconds": 2_000_000_000}))
        agent = self.cluster.agents[0]
        agent.signal(signal.SIGSTOP)
        time.sleep(2.5)  # The length of the stall.
        agent.signal(signal.SIGCONT)
        self.assertEqual(run.wait(), 0, run.text)

    def test_logs_outlast_a_restart_and_cpu_time_begins_at_zero(self):
        def cpu_seconds():
            opener = urllib.request.build_opener(
                urllib.request.ProxyHandler({}))
            with opener.open("http://%s:%d/metrics" % self.agent) as page:
                return sum(map(float, re.findall(
                    rb"\nmesos_tasks_cpu_seconds_total{.*} (.*)", page.read())))
        self.assertEqual(self.start(task("job", "echo why; exit 1")).wait(), 1)
        self.start(task("busy", "while :; do :; done"))
        await_true("some CPU time", lambda: cpu_seconds() > 0.05)
        self.restart_agent()
        self.assertEqual(cpu_seconds(), 0)
        await_true("more CPU time", lambda: cpu_seconds() > 0)
        self.assertEqual(self.mesos.run("logs job").stdout, b"why\n")


if __name__ == "__main__":
    unittest.main()

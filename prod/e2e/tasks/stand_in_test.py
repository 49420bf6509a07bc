"""Command tasks while their agent, or its stand-in, is dead."""
import os
import pathlib
import signal
import unittest

from prod.e2e.harness.harness import await_true, free_base_port
from prod.e2e.tasks.task_cluster import AWAIT_GO, TaskTest, health_check, task

# Also records who runs the check, and where.
CHECK = "(id -u; cat /proc/self/cgroup) > new; mv new check; test ! -e sick"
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
        if os.geteuid() == 0:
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


if __name__ == "__main__":
    unittest.main()

"""A scheduler and an executor on mesos-go, with ZooKeeper and CRAM-MD5."""

import json
import signal
import subprocess
import time
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.e2e.v0 import go_client
from prod.local import cluster as local

CREDENTIALS = {"credentials": [{"principal": "spark", "secret": "s3 cret"},
                               {"principal": "master", "secret": "replica"}]}
ACLS = {"register_frameworks": [
    {"principals": {"type": "ANY"}, "roles": {"values": ["*"]}},
    {"principals": {"type": "NONE"}, "roles": {"type": "ANY"}}]}


class MesosGoTest(unittest.TestCase):
    def start_cluster(self, *master_flags, agents=1):
        self.directory = go_client.make_directory(self)
        base = free_base_port(7)
        self.layout = local.Layout(
            masters=3, agents=agents, zookeeper=True, base_port=base,
            zk_port=base + 6,
            master_flags=(
                "--v0_drivers", "--allocation_interval=100ms",
                "--authenticate_frameworks", "--no-authenticate_replicas",
                "--credentials=" + json.dumps(CREDENTIALS),
                "--acls=" + json.dumps(ACLS), *master_flags),
            agent_flags=(
                "--v0_drivers", "--authenticate_http_executors",
                "--registration_backoff_factor=100ms",
                "--executor_reregistration_timeout=15secs"))
        self.cluster = local.LocalCluster(
            self.directory / "cluster", "prod", self.layout, lambda _: None)
        self.addCleanup(self.cluster.down)
        self.cluster.up()

    def start(self, *flags):
        scheduler = go_client.Scheduler(self.directory / "client",
                                        "-master=" + self.layout.url, *flags)
        self.addCleanup(scheduler.stop)
        return scheduler

    def log_in(self, *flags):
        return self.start("-principal=spark", "-secret=s3 cret", *flags)

    def leader_port(self):
        return self.layout.master_port(self.cluster.await_leader())

    def check_refusals(self):
        anonymous = self.start()
        denied = self.log_in("-role=finance")
        wrong = self.start("-principal=spark", "-secret=wrong")
        self.assertIn("is not authenticated", anonymous.expect("error"))
        self.assertIn("register_frameworks", denied.expect("error"))
        log = self.cluster.masters[self.cluster.await_leader()].log
        await_true("the refusal", lambda: "the principal or the secret is wrong"
                   in log.read_text())
        self.assertFalse(wrong.has_printed("registered"))

    def check_service(self, scheduler):
        """The tasks still run, and the executor can be reached."""
        scheduler.forget_lines()
        for task in ("sleeper", "service"):
            scheduler.expect(f"update {task} TASK_RUNNING SOURCE_MASTER",
                             lambda: scheduler.send("reconcile"))
        self.pings += 1
        scheduler.expect(f"message echo ping {self.pings}",
                         lambda: scheduler.send(f"message ping {self.pings}"))

    @rights.needs("networks")
    def test_a_flag_lets_the_driver_go_on_over_a_new_connection(self):
        # mesos-go gives up if a request is cut, so it gets no offers to answer.
        self.start_cluster("--v0_allow_reconnect", agents=0)
        scheduler, port = self.log_in(), self.leader_port()
        scheduler.expect(f"registered {port}")
        time.sleep(1)
        sockets = ["ss", "-Hntp", "state", "established", f"dst {HOST}:{port}"]
        listed = subprocess.check_output(sockets, text=True).splitlines()
        sources = [line.split()[2] for line in listed if '"client"' in line]
        self.assertTrue(sources, listed)
        for source in sources:
            if not subprocess.check_output([*sockets, "-K", "src", source]):
                self.skipTest("this kernel cannot abort sockets")
        time.sleep(1)
        scheduler.send("reconcile unknown")
        scheduler.expect("update unknown TASK_LOST SOURCE_MASTER")
        self.assertFalse(scheduler.has_printed("error"))

    def test_keeps_its_tasks_through_failovers_and_a_restart(self):
        self.start_cluster()
        self.pings = 0
        self.check_refusals()
        first = self.log_in()
        framework = first.expect(f"registered {self.leader_port()}")
        signal_file = self.directory / "finish"
        first.send("command short true")
        first.send("command sleeper sleep 600")
        first.send("custom service")
        first.send(f"custom batch until={signal_file}")
        first.expect("update short TASK_FINISHED")
        for task in ("sleeper", "service", "batch"):
            first.expect(f"update {task} TASK_RUNNING SOURCE_EXECUTOR")
        self.check_service(first)
        first.send("reconcile unknown")
        first.expect("update unknown TASK_LOST SOURCE_MASTER")

        # The master fails over.
        self.cluster.masters[self.cluster.await_leader()].stop(local.GRACE)
        self.assertEqual(first.expect(f"registered {self.leader_port()}"),
                         framework)
        self.check_service(first)

        # The scheduler fails over.
        second = self.log_in("-id=" + framework)
        self.assertEqual(second.expect("registered").split()[1], framework)
        self.assertEqual(first.expect("error"), "Framework failed over")
        second.expect("offer")
        self.check_service(second)

        # A task finishes while the agent is down.
        agent = self.cluster.agents[0]
        agent.signal(signal.SIGKILL)
        await_true("the agent's end", lambda: not agent.running())
        signal_file.touch()
        await_true("the update", lambda: not signal_file.exists())
        self.cluster.start_agent(0)
        second.expect("update batch TASK_FINISHED SOURCE_EXECUTOR")
        self.check_service(second)

        for task in ("sleeper", "service"):
            second.send("kill " + task)
            second.expect(f"update {task} TASK_KILLED SOURCE_EXECUTOR")
        second.send("teardown")
        stored = agent.folder / "work/meta/v0_executors"
        await_true("the executor's end", lambda: not any(stored.iterdir()))
        state = local.get_json(self.leader_port(), "/state")
        self.assertEqual(state["frameworks"], [])
        self.assertEqual(
            [(f["id"], f["principal"]) for f in state["completed_frameworks"]],
            [(framework, "spark")])


if __name__ == "__main__":
    unittest.main()

"""`mesos drain`, `mesos why` and the master's offer flags, on three masters."""
import http.server
import json
import socket
import subprocess
import threading
import unittest

from prod.e2e.harness.client import PROGRAMS, Client
from prod.e2e.harness.framework import Framework
from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.scale.large_cluster import LargeCluster

DOMAIN = '{"fault_domain":{"region":{"name":"eu"},"zone":{"name":"eu-1"}}}'
# The scripted agents have only disk free, and ignore kills.
AGENT = "192.0.2.1:1024"


class FakeMaster(http.server.BaseHTTPRequestHandler):
    """Replies with the status and JSON that `server.reply(path)` returns."""

    def do_GET(self):
        status, body = self.server.reply(self.path)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()


class Commands(unittest.TestCase):
    def start(self, *flags):
        self.cluster = self.enterContext(
            LargeCluster(RUNFILES / "prod", agents=2, tasks=1, backoff="10ms",
                         master_flags=flags))
        self.cluster.start()

    def find_leader(self):
        for master in self.cluster.masters:
            if master.metrics().get("master/slaves_connected") == 2:
                self.cluster.leader = master
                return True
        return False

    @property
    def mesos(self):
        # Only the leader is named: the command learns the others from it.
        return Client(flags=[f"--master={HOST}:{self.cluster.leader.port}"],
                      seconds=60)

    def test_a_drain_is_followed_across_a_failover(self):
        self.start()
        self.cluster.fail_over()  # The agents now report their tasks.
        self.assertIn("All agents are active", self.mesos("drain"))
        self.assertIn("No agent has", self.mesos("drain nowhere", status=1))
        drain = self.enterContext(subprocess.Popen(
            self.mesos.argv("drain", AGENT), stdout=subprocess.PIPE, text=True))
        self.addCleanup(drain.kill)
        self.assertRegex(drain.stdout.readline(),
                         "is draining: waiting for 1 task .*TASK_RUNNING")

        self.cluster.leader.kill()
        await_true("the agents register with another master", self.find_leader)
        self.assertIn("still in the DRAINING state",
                      self.mesos("drain", AGENT, "--reactivate", status=1))
        [agent] = json.loads(self.mesos("drain", "--json"))["agents"]
        self.assertEqual("DRAINING", agent["state"])
        self.assertIsNone(drain.poll())

        status, _ = self.cluster.leader.request("/api/v1", {
            "type": "TEARDOWN",
            "teardown": {"framework_id": {"value": "agents"}}})
        self.assertEqual(200, status)
        self.assertRegex(drain.communicate(timeout=60)[0], "is drained\n$")
        self.assertEqual(0, drain.returncode)
        self.assertIn("is active", self.mesos("drain", AGENT, "--reactivate"))

    def test_an_agent_is_retired_while_marathon_is_down(self):
        self.start()
        closed = self.enterContext(socket.socket())
        closed.bind((HOST, 0))
        self.assertIn("Marathon does not list the agent's volumes", self.mesos(
            "drain", AGENT, "--mark_gone", "--now", "--detach",
            "--marathon=http://%s:%d" % closed.getsockname()))

    def test_a_master_that_answered_late_is_asked_after_a_failover(self):
        first, second = servers = [
            self.enterContext(
                http.server.ThreadingHTTPServer((HOST, 0), FakeMaster))
            for _ in range(2)]
        addresses = ["%s:%d" % server.server_address for server in servers]
        leading = {"phase": "leading", "status": "healthy", "problems": [],
                   "masters": [{"address": each, "state": "ok"}
                               for each in addresses]}
        agent = {"agent_id": "S1", "state": "ACTIVE", "connected": True,
                 "task_count": 0, "tasks": []}
        failed = threading.Event()

        def lead_and_fail(path):
            if path == "/maintenance/drains":
                return 501, "the command runs the steps"
            if path == "/api/v1":
                failed.set()
            if failed.is_set():
                return 503, "stopping"
            return 200, leading if path == "/quorum" else {
                "agents": [agent], "operations": []}

        def take_over(path):
            failed.wait(60)
            return (200, leading) if path == "/quorum" else (409, "reached")

        first.reply, second.reply = lead_and_fail, take_over
        for server in servers:
            threading.Thread(target=server.serve_forever).start()
            self.addCleanup(server.shutdown)
        done = Client(seconds=60).run(
            "drain", AGENT, "--master=" + addresses[0], status=None)
        self.assertIn("reached", done.stderr)

    def test_why_follows_the_flags_and_a_deactivation(self):
        self.start("--min_allocatable_resources=disk:1|cpus:1000",
                   "--domain=" + DOMAIN)
        leader = self.cluster.leader
        master = json.loads(
            leader.request("/api/v1", {"type": "GET_MASTER"})[1])
        self.assertEqual(json.loads(DOMAIN),
                         master["get_master"]["master_info"]["domain"])
        self.assertIn("is deactivated",
                      self.mesos("drain", AGENT, "--deactivate"))
        frameworks = [Framework([(HOST, leader.port)], name)
                      for name in ("holder", "starved")]
        for framework in frameworks:
            framework.subscribe()
            self.addCleanup(framework.close)
            await_true("an offer", lambda: frameworks[0].offers)
        report = self.mesos("why", "starved")
        self.assertIn("deactivated: 1 agent (%s)" % AGENT, report)
        self.assertIn("held by holder (%s) on 1 agent" % frameworks[0].id,
                      report)
        self.assertIn("No registered framework", self.mesos("why x", status=1))

    def test_contradictory_flags_are_refused(self):
        for flag, text in (
                ("--require_agent_domain", "needs --domain"),
                ("--min_allocatable_resources=ports:[1-2]", "scalars"),
                ("--domain={}", "--domain")):
            done = Client(PROGRAMS / "mesos-master", seconds=60).run(
                "--registry=in_memory --check_config", "--ip=" + HOST, flag,
                status=1)
            self.assertIn(text, done.stderr)
        Client(seconds=60)("drain a --reactivate --detach", status=2)


if __name__ == "__main__":
    unittest.main()

"""What existing clients of Mesos rely on in the HTTP server."""
import socket

from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness.framework import Framework
from prod.e2e.harness.harness import HOST
from prod.local import http_client


class ClientsTest(DaemonTest):
    def connect(self, daemon):
        connection = http_client.connect((HOST, daemon.port))
        self.addCleanup(connection.close)
        return connection

    def get(self, connection, target):
        return http_client.exchange(connection, "GET", target).text

    def test_idle_connections_are_shed_when_descriptors_run_out(self):
        master = self.master(wrapper=["prlimit", "--nofile=256:256"])
        master.await_log("leading, in epoch")
        connections = [self.connect(master) for _ in range(300)]
        for connection in connections:
            self.assertIn("version", self.get(connection, "/version"))
        self.assertEqual(connections[0].sock.recv(1), b"")
        connections[-1].sock.setblocking(False)
        with self.assertRaises(BlockingIOError):
            connections[-1].sock.recv(1, socket.MSG_PEEK)

    def test_jsonp_on_master_agent_and_files(self):
        master = self.master("--log_dir=master_logs")
        agent = self.agent(f"--master={master.address}", "--log_dir=agent_logs")
        agent.await_log("registered as")
        for daemon, log in ((master, "/master/log"), (agent, "/slave/log")):
            for target in ("/state?", "/metrics/snapshot?",
                           f"/files/read?path={log}&offset=0&"):
                self.assertRegex(
                    self.get(self.connect(daemon), target + "jsonp=cb"),
                    r"(?s)^cb\(\{.*\}\)$")

    def test_a_name_cannot_forge_a_log_line(self):
        master = self.master("--log_dir=logs")
        framework = Framework([(HOST, master.port)], "a\nE0101 forged\x1b[2J")
        framework.subscribe()
        self.addCleanup(framework.close)
        master.await_log("forged")
        for log in (master.log(),
                    (self.directory / "logs/mesos-master.INFO").read_text()):
            self.assertIn(r"a\nE0101 forged", log)
            self.assertNotIn("\x1b", log)

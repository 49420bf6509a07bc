"""Daemons cope with few file descriptors and with a busy systemd."""
import os
import resource
import socket

from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness.harness import HOST, await_true


def limited(soft, hard):
    return ("prlimit", f"--nofile={soft}:{hard}")


class DescriptorsTest(DaemonTest):
    def connect(self, daemon, count):
        """Opens connections that are in the middle of a request."""
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        connections = []
        for _ in range(count):
            connections.append(self.enterContext(
                socket.create_connection((HOST, daemon.port), timeout=30)))
            connections[-1].sendall(b"GET /health HTTP/1.1\r\n")
        return connections

    def test_the_soft_limit_is_raised_for_the_agent_only(self):
        master = self.master()
        agent = self.agent(f"--master={master.address}",
                           wrapper=limited(1024, 4096))
        agent.await_log("registered as")
        self.connect(agent, 1100)
        self.assert_finishes(self.execute(master, "test $(ulimit -Sn) = 1024"))

    def test_connections_leave_descriptors_for_checkpoints(self):
        master = self.master()
        agent = self.agent(f"--master={master.address}",
                           wrapper=limited(256, 256))
        agent.await_log("registered as")
        connections = self.connect(agent, 300)
        agent.await_log("out of file descriptors (its limit is 256)")
        task = self.execute(master, "true", "--checkpoint")
        await_true("the agent has checkpointed the task and made its sandbox",
                   lambda: any(self.directory.glob("agent*/slaves/**/stdout")))
        for connection in connections:
            connection.close()
        self.assert_finishes(task)

    def test_the_agent_names_a_shortage_and_outlasts_it(self):
        master = self.master()
        agent = self.agent(f"--master={master.address}")
        agent.await_log("registered as")
        descriptors = agent.process.pid, resource.RLIMIT_NOFILE
        soft, hard = resource.prlimit(*descriptors)
        resource.prlimit(*descriptors, (3, hard))
        self.execute(master, "true", "--checkpoint")
        agent.await_log("out of file descriptors")
        resource.prlimit(*descriptors, (soft, hard))
        self.assert_finishes(self.execute(master, "true", "--checkpoint"))


class SystemdTest(DaemonTest):
    def test_ready_is_repeated_while_the_socket_is_full(self):
        name = f"quorate-test-full-{os.getpid()}"
        systemd = self.enterContext(
            socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        systemd.bind("\0" + name)
        systemd.settimeout(30)
        # A sender's own buffer may fill first, so use new ones until none can
        # add a message.
        sent = True
        while sent:
            sender = self.enterContext(
                socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
            sender.setblocking(False)
            sent = False
            try:
                while sender.sendto(b"filler", "\0" + name):
                    sent = True
            except BlockingIOError:
                pass
        master = self.master(variables={"NOTIFY_SOCKET": "@" + name})
        master.await_log("READY=1 is delayed")
        while (message := systemd.recv(100)) == b"filler":
            pass
        self.assertEqual(message, b"READY=1")

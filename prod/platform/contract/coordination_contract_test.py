"""The contract of io/coordination.h, against three real ZooKeeper servers."""

import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

from prod.e2e.harness.harness import await_true, free_base_port
from prod.local import processes, zookeeper

SERVERS = 3


def fail(*_):
    """On SIGTERM, so that a test that takes too long cleans up as well."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    sys.exit("terminated")


class CoordinationContractTest(unittest.TestCase):
    def setUp(self):
        signal.signal(signal.SIGTERM, fail)
        folder = tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR"))
        self.addCleanup(shutil.rmtree, folder)
        self.servers = zookeeper.ensemble(
            folder, free_base_port(3 * SERVERS), SERVERS)
        self.addCleanup(processes.stop, self.servers, 0)
        for server in self.servers:
            server.launch()

    def obey(self, requests):
        """Stops and starts servers as the program asks, until it ends."""
        for line in requests.makefile():
            verb, number = line.split()
            server = self.servers[int(number)]
            answer = 0
            if verb == "start":
                server.rejoin()
            elif verb == "pause":
                server.signal(signal.SIGSTOP)
            elif verb == "reinstall":
                server.reinstall()
            elif verb == "follower":
                await_true("all serve", lambda: all(
                    each.serves() for each in self.servers))
                answer = self.servers.index(zookeeper.follower(self.servers))
            else:
                with server.handle() as handle:
                    handle.signal(signal.SIGKILL)
                    handle.wait(60)
            requests.sendall(bytes([answer]))

    def test_contract(self):
        await_true("ZooKeeper serves",
                   lambda: all(server.serves() for server in self.servers))
        requests, theirs = socket.socketpair()
        with requests:
            with theirs:
                program = subprocess.Popen(
                    [pathlib.Path.cwd() /
                     "prod/platform/contract/coordination_contract"],
                    env=dict(
                        os.environ,
                        QUORATE_TEST_ZOOKEEPER=",".join(
                            "%s:%d" % (zookeeper.HOST, server.port)
                            for server in self.servers),
                        QUORATE_TEST_ZOOKEEPER_REQUESTS=str(theirs.fileno()),
                    ),
                    pass_fds=[theirs.fileno()],
                )
            self.addCleanup(program.wait)
            self.addCleanup(program.kill)
            self.obey(requests)
            self.assertEqual(program.wait(), 0)

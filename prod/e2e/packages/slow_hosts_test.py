"""On hosts with a twenty-fifth of a core each, everything only takes longer."""

import contextlib
import re
import socket
import ssl
import subprocess
import time
import unittest

from prod.e2e.packages import founded
from prod.e2e.packages.support import eventually
from prod.local import http_client

CORES = 1 / 25
STEP_SECONDS = 900
COMPOSE = f"""
services:
  web:
    image: {founded.BUSYBOX}
    command: sh -c 'echo ready | tee /index.html; exec httpd -f -p 8000 -h /'
    ports: ["8001:8000"]
    deploy: {{replicas: 3}}
"""


def run(host, script):
    return host.run("exec 2>&1\n" + script, STEP_SECONDS)


def client_hello():
    sent = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(
            ssl.MemoryBIO(), sent, server_hostname="host1").do_handshake()
    return sent.read()


class SlowHostsTest(unittest.TestCase):
    def setUp(self):
        self.site = self.enterContext(founded.Site())
        self.hosts = [self.site.boot(number) for number in (1, 2, 3)]
        self.addCleanup(self.limit, None)
        self.serving = None

    def test_slowness_only_delays(self):
        first, *others = self.hosts
        founded.write(first, {"shop/compose.yaml": COMPOSE})
        self.limit(CORES)
        with self.step("init"):
            join = re.findall(r"mesos join \S+", run(first, "mesos init"))[0]
        for host in others:
            with self.step(f"join of {host}"):
                run(host, join)
        with self.step("deployment"):
            run(first, "mesos deploy shop")
            self.assertTrue(any(map(self.answers, self.hosts)),
                            "it has succeeded, but no host serves the port")
            self.serving = self.servers()
            self.assertEqual(len(self.serving), 3, "the number of containers")
        # The later steps do not depend on these.
        with self.subTest("logs"), self.step("logs"):
            logs = run(first, "mesos logs shop --since=2h")
            self.assertGreaterEqual(logs.split().count("ready"), 3, logs)
        with self.subTest("backup"), self.step("backup"):
            run(first, "mesos backup /root/backup; test -s /root/backup")
        with self.subTest("failover"), self.step("failover"):
            self.fail_over("mesos-master", 5050, "/state")
            self.fail_over("marathon", 8080, "/v2/leader")
        self.limit(None)
        with self.step("recovery within a minute"):
            eventually(self.assert_healthy, 60)
        with self.step("abandoned connections"):
            self.assert_no_handshake_for_abandoned_connections(first)

    def limit(self, cores):
        for host in self.hosts:
            host.limit_cpu(cores)

    @contextlib.contextmanager
    def step(self, name):
        began = time.monotonic()
        outcome = "FAILED"
        try:
            yield
            if self.serving:
                self.assertEqual(self.serving - self.servers(), set(),
                                 "these serving containers were stopped")
            outcome = "passed"
        except subprocess.TimeoutExpired as error:
            self.fail(f"{name} does not end; its output is {error.output}")
        finally:
            print(f"{name}: {outcome} after {time.monotonic() - began:.0f} s",
                  flush=True)

    def servers(self):
        """Leaves out the children that answer single requests."""
        found = set()
        for host in self.hosts:
            parents = dict(re.findall(r"(\d+) +(\d+) httpd -f",
                                      run(host, "ps -eo pid,ppid,args")))
            found |= {(host.name, pid) for pid, parent in parents.items()
                      if parent not in parents}
        return found

    def answers(self, host):
        try:
            http_client.request((self.site.ip(host), 8001), "GET", "/", None,
                                {}, 60).check()
        except (AssertionError, OSError) as error:
            print(f"{host} does not serve the port: {error}", flush=True)
            return False
        return True

    def fail_over(self, unit, port, path):
        def leader_among(hosts):
            time.sleep(5)  # Asking costs the hosts CPU too.
            leader = founded.ask(hosts[0], port, path)["leader"]
            found = [host for host in hosts if self.site.ip(host) in leader]
            self.assertTrue(found, f"the leader of {unit} is still {leader}")
            return found[0]

        old = eventually(lambda: leader_among(self.hosts), 300)
        rest = [host for host in self.hosts if host is not old]
        run(old, f"systemctl kill --signal=KILL {unit}; systemctl stop {unit}")
        try:
            eventually(lambda: leader_among(rest), 300)
        finally:
            run(old, f"systemctl start {unit}")

    def assert_healthy(self):
        self.assertIn("problems   none", run(self.hosts[0], "mesos status"))
        self.assertTrue(all(map(self.answers, self.hosts)))

    def assert_no_handshake_for_abandoned_connections(self, host):
        hello = client_hello()
        run(host, "systemctl kill --signal=STOP marathon")
        clients = [self.enterContext(socket.create_connection(
            (self.site.ip(host), 8080), 30)) for _ in range(600)]
        for client in clients:
            client.sendall(hello)
        for client in clients[:-1]:
            client.shutdown(socket.SHUT_WR)
        run(host, "systemctl kill --signal=CONT marathon")
        self.assertTrue(clients.pop().recv(1), "the live client got no answer")
        self.assertEqual(sum(len(client.recv(1)) for client in clients), 0)


if __name__ == "__main__":
    unittest.main()

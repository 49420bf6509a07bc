"""Many sites, large uploads, slow instances and idle visitors."""

import collections
import contextlib
import select
import socket
import ssl
import struct
import subprocess
import sys
import time
import unittest
import uuid

from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.marathon_haproxy.bridge import fetch
from prod.e2e.marathon_haproxy.fixture import BridgeTest
from prod.local import http_client

REPLICA = (RUNFILES / "prod/e2e/marathon_haproxy/replica.py").resolve()
LIMIT = 20


class CapacityTest(BridgeTest):
    def command(self, revision):
        return f"exec {sys.executable} {REPLICA} {self.folder}"

    def start_work(self, port):
        """Returns the connection, and the port of the instance that got it."""
        name = uuid.uuid4().hex
        client = self.enterContext(socket.create_connection((HOST, port)))
        client.sendall(f"GET /work/{name} HTTP/1.0\r\n\r\n".encode())
        return client, self.await_arrival(name)

    def start_work_over_http2(self, port):
        """Returns the port of the instance that got the request."""
        name = uuid.uuid4().hex
        client = self.enterContext(subprocess.Popen(
            ["curl", "-s", "-o/dev/null", "--noproxy", "*",
             "--http2-prior-knowledge", f"http://{HOST}:{port}/work/{name}"]))
        self.addCleanup(client.kill)
        return self.await_arrival(name)

    def await_arrival(self, name):
        await_true("the request arrives",
                   lambda: any(self.folder.glob(name + ".*")))
        return int(next(self.folder.glob(name + ".*")).suffix[1:])

    def test_an_upload_over_http2_gets_a_wide_window(self):
        context = ssl.create_default_context(cafile=self.certificate)
        context.set_alpn_protocols(["h2"])
        with context.wrap_socket(
                socket.create_connection((HOST, self.bridge.https_port), 30),
                server_hostname=HOST) as client, client.makefile("rb") as read:
            empty_settings = b"\0\0\0\4\0\0\0\0\0"
            client.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + empty_settings)
            length = int.from_bytes(read.read(9)[:3], "big")
            settings = dict(struct.iter_unpack(">HI", read.read(length)))
        initial_window_size = 4
        self.assertEqual(settings.get(initial_window_size), 1 << 20)

    def test_a_slow_instance_gets_few_requests(self):
        def count_stuck(port, slow):
            stuck = 0
            for _ in range(15):
                client, instance = self.start_work(port)
                stuck += instance == slow
                while instance != slow and client.recv(4096):
                    pass
                if instance != slow:
                    client.close()
            return stuck

        for port, mode in zip(self.ports, ("http", "tcp")):
            self.put(mode, port, instances=3, MODE=mode)
            slow = min(self.await_service(port, 3))
            (self.folder / f"hang.{slow}").touch()
            await_true("it is spared", lambda: count_stuck(port, slow) == 0)
            (self.folder / f"hang.{slow}").unlink()
            await_true("they take turns again", lambda: len(
                {fetch(port).json["port"] for _ in range(3)}) == 3)

    def test_an_instance_that_fails_at_once_does_not_attract_requests(self):
        for port, mode in zip(self.ports, ("http", "tcp")):
            self.put(mode, port, instances=3, MODE=mode)
            self.check_failing_instance(port)

    def check_failing_instance(self, service):
        failing, *busy = self.await_service(service, 3)
        (self.folder / f"fail.{failing}").touch()

        def burst_is_shared():
            for port in busy:
                (self.folder / f"hang.{port}").touch()
            work = [self.start_work(service) for _ in range(12)]
            for port in busy:
                (self.folder / f"hang.{port}").unlink()
            for client, port in work:
                self.assertIn(b" 500 " if port == failing else b" 200 ",
                              client.recv(4096))
                client.close()
            return collections.Counter(port for _, port in work)[failing] <= 6

        await_true("the busy instances get their share", burst_is_shared)

    def test_an_instance_that_drops_its_requests_is_paused(self):
        service = self.ports[0]
        self.put("web", service, instances=3, MODE="http")
        dropping, *busy = self.await_service(service, 3)
        (self.folder / f"drop.{dropping}").touch()
        for port in busy:
            (self.folder / f"hang.{port}").touch()
        # HAProxy counts no error for a dropped request of HTTP/2.
        await_true("the busy instances get the requests", lambda: all(
            self.start_work_over_http2(service) != dropping for _ in range(6)))
        for port in busy:
            (self.folder / f"hang.{port}").unlink()
        await_true("it is tried again",
                   lambda: fetch(service).json["port"] == dropping)

    def test_idle_visitors_make_room(self):
        self.relaunch(f"--max_connections={LIMIT}")
        self.put("web", self.ports[0], VHOST="a.test")
        self.await_service(self.ports[0])
        visitors = []
        for _ in range(LIMIT + 5):
            visitor = self.enterContext(contextlib.closing(
                http_client.connect((HOST, self.bridge.http_port), 30)))
            reply = http_client.exchange(visitor, "GET", "/", None,
                                         {"Host": "a.test"})
            self.assertEqual(reply.status, 200)
            visitors.append(visitor.sock)
        await_true("the last visitor's idle connection is closed",
                   lambda: select.select(visitors[-1:], [], [], 0)[0])

    def test_the_sum_of_two_ports_does_not_count_as_one_full_port(self):
        self.relaunch(f"--max_connections={LIMIT}")
        for name, port in zip("ab", self.ports):
            self.put(name, port, MODE="tcp")
            self.await_service(port)
        warnings = self.bridge.count_in_log("--max_connections,")

        def connect(count):
            for port in self.ports[:2] * (count // 2):
                self.enterContext(socket.create_connection((HOST, port)))

        connect(LIMIT + 4)
        time.sleep(3)  # Several polls.
        self.assertEqual(
            self.bridge.count_in_log("--max_connections,"), warnings)
        connect(12)  # This reaches the limit on the sum.
        await_true("HAProxy is crowded", lambda: self.bridge.count_in_log(
            "--max_connections,") > warnings)

    def test_a_full_load_balancer_answers_probes_and_is_reported(self):
        self.relaunch(f"--max_connections={LIMIT}")
        self.put("web", self.ports[0], MODE="tcp", VHOST="a.test")
        self.await_service(self.ports[0])
        status = self.mesos.but(MESOS_MASTER=self.cluster.layout.url)
        for _ in range(3 * LIMIT // 2):
            self.enterContext(socket.create_connection((HOST, self.ports[0])))
        await_true("the problem is listed", lambda: (
            "haproxy.max_connections" in status("status", status=None)))
        self.assertTrue(self.bridge.serves())
        self.assertEqual(
            fetch(self.bridge.http_port, Host="a.test").status, 200)
        await_true("it is fit", lambda: b"ok" == subprocess.check_output(
            ["curl", "-sS", "--noproxy", "*", "-m", "30", "--unix-socket",
             "health.sock", f"http://{HOST}/_quorate/health"],
            cwd=self.bridge.work))

    def test_the_map_routes_by_the_whole_host_and_the_longest_prefix(self):
        routes = {"root": ("a.test", ""), "api": ("a.test,b.test", "/api"),
                  "v2": ("a.test", "/api/v2"), "org": ("a.test.org", "")}
        names = {}
        for (name, (hosts, path)), port in zip(routes.items(), self.ports):
            self.put(name, port, VHOST=hosts, PATH=path)
            names[self.await_service(port).pop()] = name

        def check():
            for host, path, name in (
                    ("a.test", "/ap", "root"), ("A.test.:80", "/apis", "api"),
                    ("a.test", "/api/v1", "api"), ("a.test", "/api/v2/", "v2"),
                    ("a.test", "//api//v2", "v2"), ("b.test", "/api/v2", "api"),
                    ("a.test.org", "/api", "org"), ("b.test", "/", None),
                    ("a.tes", "/", None), ("a.test/api", "/", None),
                    ("a.test:ROUTE/api]", "/", None)):
                reply = fetch(self.bridge.http_port, path, Host=host)
                self.assertEqual(
                    names[reply.json["port"]] if reply.status == 200 else None,
                    name, host + path)

        check()
        with self.subTest("a start without Marathon copies the map again"):
            await_true("all servers are saved", lambda: all(
                f":{port} " in (self.bridge.work / "haproxy.cfg").read_text()
                for port in names))
            (self.bridge.work / "routes.map").unlink()
            self.relaunch(f"--marathon={HOST}:{self.bridge.stats_port + 1}")
            check()


if __name__ == "__main__":
    unittest.main()

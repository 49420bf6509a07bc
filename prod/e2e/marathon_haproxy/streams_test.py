"""WebSockets, gRPC and the health URL, through reloads and restarts."""

import asyncio
import concurrent.futures
import queue
import signal
import ssl
import sys
import time
import unittest

import grpc
import websockets.client

from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.marathon_haproxy.bridge import fetch
from prod.e2e.marathon_haproxy.fixture import BridgeTest

STREAMS = (RUNFILES / "prod/e2e/marathon_haproxy/streams.py").resolve()


class StreamsTest(BridgeTest):
    def serve(self, kind, **labels):
        self.deploy("PUT", "/v2/apps/" + kind, {
            "cmd": f"exec {sys.executable} {STREAMS} {kind}", "cpus": 0.1,
            "mem": 128, "portDefinitions": [{"port": self.ports[0]}],
            "healthChecks": [{"protocol": "TCP"}],
            "labels": {"HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": HOST,
                       **labels}})
        await_true("the route exists",
                   lambda: fetch(self.bridge.http_port).status != 503)

    def reload_and_restart(self):
        for n in range(6):
            count = self.bridge.count_in_log("reloaded HAProxy")
            self.put("other", self.ports[1], instances=0, VHOST=f"h{n}")
            self.bridge.await_log("reloaded HAProxy", count + 1)
        self.bridge.signal(signal.SIGUSR2)
        await_true("the bridge has ended", lambda: not self.bridge.running())
        self.bridge.launch()
        self.bridge.await_log("adopting the running HAProxy")

    def test_a_websocket_stays_open(self):
        async def talk():
            async with websockets.client.connect(
                    f"wss://{HOST}:{self.bridge.https_port}/",
                    ssl=ssl.create_default_context(cafile=self.certificate)
            ) as socket:
                await asyncio.to_thread(self.reload_and_restart)
                for message in "text", bytes(range(256)) * 2000:
                    await socket.send(message)
                    self.assertEqual(await socket.recv(), message)

        self.serve("websocket")
        asyncio.run(talk())

    def test_grpc_loses_no_call_stream_or_status(self):
        self.serve("grpc", HAPROXY_0_BACKEND_PROTOCOL="h2c")
        channel = self.enterContext(grpc.secure_channel(
            f"ipv4:{HOST}:{self.bridge.https_port}",
            grpc.ssl_channel_credentials(self.certificate.read_bytes()),
            [("grpc.enable_http_proxy", 0)]))
        call = channel.unary_unary("/test/Echo")
        messages = queue.Queue()
        self.addCleanup(messages.put, None)
        stream = channel.stream_stream("/test/Echo")(iter(messages.get, None))
        messages.put(b"before")
        self.assertEqual(next(stream), b"before")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            changes = pool.submit(self.reload_and_restart)
            while not changes.done():
                self.assertEqual(call(b"x", timeout=30), b"x")
        changes.result()
        messages.put(b"after")
        self.assertEqual(next(stream), b"after")
        self.assertEqual(call.future(b"fail").code(), grpc.StatusCode.NOT_FOUND)

    def test_the_health_url_fails_without_servers_and_before_a_stop(self):
        def await_health(status):
            await_true(f"the health is {status}", lambda: status == fetch(
                self.bridge.http_port, "/_quorate/health").status)

        self.deploy("PUT", "/v2/apps/deaf", {
            "cmd": "sleep 1000", "cpus": 0.01, "mem": 32,
            "portDefinitions": [{"port": self.ports[1]}],
            "labels": {"HAPROXY_GROUP": "external"}})
        await_health(503)
        self.bridge.signal(signal.SIGTERM)
        await_true("the bridge has ended", lambda: not self.bridge.running())
        self.bridge.launch()
        seen, end = set(), time.monotonic() + 3
        while time.monotonic() < end or 503 not in seen:
            seen.add(fetch(self.bridge.http_port, "/_quorate/health").status)
            self.assertNotIn(200, seen)
        self.put("web", self.ports[0])
        self.await_service(self.ports[0])
        await_health(200)
        self.bridge.signal(signal.SIGTERM)
        await_health(503)
        self.assertEqual(fetch(self.ports[0]).status, 200)
        await_health(0)


if __name__ == "__main__":
    unittest.main()

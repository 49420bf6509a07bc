"""Measures the time from a task turning healthy to HAProxy sending it traffic.

The master, Marathon, marathon-haproxy and HAProxy are real. The agents are
scripted, and this program answers on the ports of all their tasks. The clock
runs from the answer to a task's first health check until a request to its
service port succeeds.
"""

import argparse
import asyncio
import concurrent.futures
import contextlib
import random
import socket
import statistics
import threading
import time
from pathlib import Path

from bench.marathon.marathon_bench import (
    HOST, TASKS_PER_AGENT, Cluster, cpu_seconds, free_port, request, wait_until)


def bind_range(count: int) -> list[socket.socket]:
    """Listens on `count` consecutive ports."""
    for base in range(random.randrange(11000, 15000), 20000, count):
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            sockets = [stack.enter_context(socket.create_server((HOST, port)))
                       for port in range(base, base + count)]
            stack.pop_all()
            return sockets
    raise OSError(f"there are no {count} free ports in a row")


class Tasks:
    """Answers 200 on every port, and notes the first health check."""

    def __init__(self) -> None:
        self.healthy_at = 0.0
        sockets = bind_range(TASKS_PER_AGENT)
        self.ports = "%d-%d" % (sockets[0].getsockname()[1],
                                sockets[-1].getsockname()[1])
        loop = asyncio.new_event_loop()
        for listener in sockets:
            loop.run_until_complete(
                asyncio.start_server(self.serve, sock=listener))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def serve(self, reader: asyncio.StreamReader,
                    writer: asyncio.StreamWriter) -> None:
        # HAProxy's own checks connect and send nothing.
        with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
            head = await reader.readuntil(b"\r\n\r\n")
            if head.startswith(b"GET /health") and not self.healthy_at:
                self.healthy_at = time.monotonic()
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n"
                         b"Connection: close\r\n\r\n{}")


class Bench:
    def __init__(self, stack: contextlib.ExitStack, apps: int) -> None:
        self.tasks = Tasks()
        cluster = Cluster(stack, apps + 1, "--ports=" + self.tasks.ports)
        reserved = bind_range(apps + 2)
        self.first_port = reserved[0].getsockname()[1]
        for listener in reserved:
            listener.close()
        self.port = free_port()
        cluster.start("prod/marathon", cluster.master, "--config_dir=",
                      f"--http_address={HOST}", f"--http_port={self.port}",
                      f"--work_dir={cluster.directory}/marathon",
                      f"--max_running_deployments={apps + 2}")
        wait_until(lambda: request(self.port, "GET", "/v2/info"), 30)
        self.put(0, 0)
        with concurrent.futures.ThreadPoolExecutor(8) as clients:
            list(clients.map(self.put, range(2, apps + 1), [1] * apps))
        wait_until(lambda: not request(self.port, "GET", "/v2/deployments"))
        self.bridge = cluster.start(
            "prod/marathon-haproxy", f"--marathon={HOST}:{self.port}",
            f"--work_dir={Path(cluster.directory, 'haproxy')}", "--config_dir=",
            f"--bind_address={HOST}", f"--http_port={free_port()}",
            "--stats_port=0")
        # Only SIGTERM also stops HAProxy.
        stack.callback(self.bridge.wait)
        stack.callback(self.bridge.terminate)
        wait_until(lambda: self.serves(apps), 60)

    def put(self, number: int, instances: int, host: str = "") -> None:
        """App 0 is the one that is measured, and has a health check."""
        request(self.port, "PUT", f"/v2/apps/app{number}?force=true", {
            "cmd": "sleep 1000", "cpus": 0.1, "mem": 32, "instances": instances,
            "portDefinitions": [{"port": self.first_port + number}],
            "healthChecks": [] if number else [{"path": "/health"}],
            "labels": {"HAPROXY_GROUP": "external",
                       "HAPROXY_0_VHOST": host or f"app{number}.test",
                       "QUORATE_DRAIN_SECONDS": "0"}})

    def serves(self, number: int) -> bool:
        try:
            return request(self.first_port + number, "GET", "/") is not None
        except OSError:
            return False

    def measure(self, during_reload: bool) -> float:
        self.tasks.healthy_at = 0
        if during_reload:
            self.put(1, 0, f"host{random.getrandbits(32)}.test")
        self.put(0, 1)
        while not self.serves(0):
            time.sleep(0.002)
        seconds = time.monotonic() - self.tasks.healthy_at
        self.put(0, 0)
        wait_until(lambda: not self.serves(0), 60)
        time.sleep(1)
        return seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--apps", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=15)
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        bench = Bench(stack, options.apps)
        for name, reloading in ("alone", False), ("during a reload", True):
            before = cpu_seconds(bench.bridge)
            times = [bench.measure(reloading) for _ in range(options.rounds)]
            cpu = (cpu_seconds(bench.bridge) - before) / options.rounds
            print("%d apps, %s: median %.0f ms, maximum %.0f ms; "
                  "%.0f ms of the bridge's CPU for each round" % (
                      options.apps, name, 1000 * statistics.median(times),
                      1000 * max(times), 1000 * cpu), flush=True)


if __name__ == "__main__":
    main()

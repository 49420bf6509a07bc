"""Measures how punctually Chronos launches many jobs, and its idle CPU time.

It runs one master, one Chronos on the replicated log, and scripted agents that
accept tasks without running them. A task counts as launched when the master
has it, so the delay includes the offer, the commit and the ACCEPT call.
"""

import argparse
import concurrent.futures
import contextlib
import datetime
import pathlib
import socket
import tempfile
import time
from collections.abc import Callable
from typing import Any

from prod.local import http_client, processes

HOST = "127.0.0.1"
CLIENTS = 16
POLL_SECONDS = 0.02


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind((HOST, 0))
        return int(probe.getsockname()[1])


def wait_for(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError, KeyError, ValueError):
            if condition():
                return
        time.sleep(0.1)
    raise TimeoutError("timed out waiting for " + what)


def cpu_seconds(pid: int) -> float:
    return sum(int(path.read_text().split()[0]) for path in
               pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def get(port: int, path: str) -> Any:
    return http_client.call((HOST, port), "GET", path)


def post_jobs(port: int, due: list[float]) -> None:
    def post_share(first: int) -> None:
        client = http_client.connect((HOST, port))
        for index in range(first, len(due), CLIENTS):
            start = datetime.datetime.fromtimestamp(
                due[index], datetime.timezone.utc).isoformat()
            job = {"name": f"job{index}", "command": "true",
                   "schedule": f"R/{start}/P1D"}
            http_client.exchange(
                client, "POST", "/v1/scheduler/iso8601", job).check()

    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(post_share, range(CLIENTS)))


def launch_delays(master: int, due: list[float]) -> list[float]:
    """Pairs the nth launch with the nth due time, as Chronos orders them."""
    delays: list[float] = []
    while len(delays) < len(due):
        time.sleep(POLL_SECONDS)
        staging = get(master, "/metrics/snapshot")["master/tasks_staging"]
        now = time.time()
        delays += [now - one for one in due[len(delays):int(staging)]]
        if now > due[-1] + 60:
            raise TimeoutError(f"only {len(delays)} jobs were launched")
    return sorted(delays)


def measure(arguments: argparse.Namespace, master: int, chronos: int,
            pid: int) -> None:
    first = time.time() + arguments.lead_seconds
    due = [first + arguments.spread_seconds * index / arguments.jobs
           for index in range(arguments.jobs)]
    post_jobs(chronos, due)
    time.sleep(1)
    idle_seconds = first - time.time() - 1
    if idle_seconds < 1:
        raise TimeoutError("posting took too long; raise --lead_seconds")
    before = cpu_seconds(pid)
    time.sleep(idle_seconds)
    idle = cpu_seconds(pid) - before
    print(f"idle: {idle * 1000:.1f} ms of CPU in {idle_seconds:.0f} s "
          f"({idle / idle_seconds:.3%})")
    delays = launch_delays(master, due)
    print(f"launch delay: median {delays[len(delays) // 2]:.3f} s, "
          f"99th percentile {delays[len(delays) * 99 // 100]:.3f} s, "
          f"maximum {delays[-1]:.3f} s")
    busy = cpu_seconds(pid) - before - idle
    print(f"CPU time of Chronos: {busy / len(due) * 1000:.3f} ms per launch")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=pathlib.Path, default="bazel-bin")
    parser.add_argument("--jobs", type=int, default=10000)
    parser.add_argument("--agents", type=int, default=100)
    parser.add_argument("--spread_seconds", type=float, default=60,
                        help="from the first due time to the last")
    parser.add_argument("--lead_seconds", type=float, default=25,
                        help="from the first POST to the first due time")
    arguments = parser.parse_args()
    programs = arguments.binaries.resolve() / "prod"
    master, chronos = free_port(), free_port()
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())

        def start(program: str, *flags: str) -> int:
            process = processes.Process(program, f"{folder}/{program}")
            process.start([programs / program, *flags])
            stack.callback(process.stop, 5)
            return int(process.pid())

        start("mesos-master", f"--ip={HOST}", f"--port={master}", "--quorum=1",
              f"--masters={HOST}:{master}", f"--work_dir={folder}/registry")
        location = f"--master={HOST}:{master}"
        start("e2e/agents", location, f"--count={arguments.agents}",
              "--resources=cpus:16;mem:32768;disk:65536")
        pid = start("chronos", location, f"--http_address={HOST}",
                    f"--hostname={HOST}", f"--http_port={chronos}",
                    f"--work_dir={folder}/state")
        wait_for("the agents", lambda: arguments.agents == get(
            master, "/metrics/snapshot")["master/slaves_active"])
        wait_for("Chronos", lambda: get(
            chronos, "/metrics")["gauges"]["chronos/subscribed"]["value"])
        measure(arguments, master, chronos, pid)


if __name__ == "__main__":
    main()

"""Measures Marathon against a real master and scripted agents.

Each run has a fresh master, agents and Marathon on the loopback interface.
Marathon uses the replicated log with one instance.
"""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import os
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from prod.local import http_client

HOST = "127.0.0.1"
TASKS_PER_AGENT = 100
BINARIES = Path(__file__).absolute().parents[2]


@dataclasses.dataclass
class Cost:
    """Wall time, and CPU time of the framework and of all processes."""

    seconds: float
    own_cpu: float
    all_cpu: float
    peak_mib: float

    def __str__(self) -> str:
        return "%6.2f s, CPU %6.2f s (all processes %6.2f s), %4.0f MiB" % (
            dataclasses.astuple(self))


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind((HOST, 0))
        return int(probe.getsockname()[1])


def cpu_seconds(process: subprocess.Popen[str]) -> float:
    return sum(int(thread.joinpath("schedstat").read_text().split()[0])
               for thread in Path(f"/proc/{process.pid}/task").iterdir()) / 1e9


def peak_mib(process: subprocess.Popen[str]) -> float:
    status = Path(f"/proc/{process.pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


def request(port: int, method: str, target: str, body: Any = None) -> Any:
    """Returns the JSON body, or None for a 404."""
    response = http_client.request((HOST, port), method, target, body,
                                   timeout=120)
    return None if response.status == 404 else response.check().json


def wait_until(condition: Callable[[], Any], seconds: float = 600) -> None:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if condition():
                return
        time.sleep(0.02)
    raise TimeoutError(f"nothing happened within {seconds} s")


def read_line(process: subprocess.Popen[str]) -> str:
    assert process.stdout
    line: str = process.stdout.readline()
    if not line:
        raise RuntimeError(f"{process.args!r} has ended")
    return line


class Cluster:
    def __init__(self, stack: contextlib.ExitStack, tasks: int,
                 *agent_flags: str) -> None:
        self.stack = stack
        self.directory = stack.enter_context(tempfile.TemporaryDirectory())
        self.processes: list[subprocess.Popen[str]] = []
        port = free_port()
        self.master = f"--master={HOST}:{port}"
        self.start("prod/mesos-master", f"--ip={HOST}", f"--port={port}",
                   f"--work_dir={self.directory}/master", "--quiet",
                   "--allocation_interval=50ms")
        wait_until(lambda: request(port, "GET", "/metrics/snapshot")
                   ["master/elected"], 30)
        agents = -(-tasks // TASKS_PER_AGENT)
        read_line(self.start("bench/marathon/load", self.master,
                             f"--agents={agents}", *agent_flags))

    def start(self, program: str, *flags: str) -> subprocess.Popen[str]:
        process = self.stack.enter_context(subprocess.Popen(
            [BINARIES / program, *flags], text=True, stdout=subprocess.PIPE,
            stderr=None if os.environ.get("VERBOSE") else subprocess.DEVNULL))
        self.stack.callback(process.kill)
        self.processes.append(process)
        return process

    def cpu(self) -> float:
        return sum(map(cpu_seconds, self.processes))


@contextlib.contextmanager
def new_cluster(tasks: int) -> Iterator[Cluster]:
    with contextlib.ExitStack() as stack:
        yield Cluster(stack, tasks)


def run_bare(tasks: int) -> Cost:
    with new_cluster(tasks) as cluster:
        before = cluster.cpu()
        bare = cluster.start("bench/marathon/load", cluster.master,
                             f"--launch={tasks}")
        seconds = float(read_line(bare))
        return Cost(seconds, cpu_seconds(bare), cluster.cpu() - before,
                    peak_mib(bare))


def run_marathon(apps: int, instances: int, ports: int) -> Cost:
    """Posts the apps one by one, and waits until all deployments have ended."""
    with new_cluster(apps * instances) as cluster:
        port = free_port()
        marathon = cluster.start(
            "prod/marathon", cluster.master, f"--http_address={HOST}",
            f"--http_port={port}", f"--work_dir={cluster.directory}/marathon",
            f"--max_running_deployments={apps}")
        wait_until(
            lambda: "frameworkId" in request(port, "GET", "/v2/info"), 30)

        def post(number: int) -> str:
            app = request(port, "POST", "/v2/apps", {
                "id": f"/team{number % 50}/app{number}", "cmd": "sleep 1000",
                "cpus": 0.1, "mem": 32, "instances": instances,
                "ports": [0] * ports})
            return str(app["deployments"][0]["id"])

        own, before = cpu_seconds(marathon), cluster.cpu()
        start = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(8) as clients:
            deployments = list(clients.map(post, range(apps)))
        # Polling the list of all deployments would cost quadratic time.
        for deployment in deployments:
            target = f"/v2/deployments/{deployment}"
            wait_until(lambda: request(port, "GET", target) is None)
        cost = Cost(time.monotonic() - start, cpu_seconds(marathon) - own,
                    cluster.cpu() - before, peak_mib(marathon))
        gauges = request(port, "GET", "/metrics")["gauges"]
        running = gauges["marathon.instances.running.gauge"]["value"]
        if running != apps * instances:
            raise RuntimeError(f"only {running} instances are running")
        return cost


def compare(names: tuple[str, str], base: Cost, cost: Cost) -> None:
    print(f"{names[0]:32}{base}\n{names[1]:32}{cost}")
    print("%-32s%6.1f x,     %6.1f x                %6.1f x,  %4.1f x\n" % (
        "ratio", *(b / a for a, b in zip(dataclasses.astuple(base),
                                         dataclasses.astuple(cost)))),
          flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--instances", type=int, default=10_000,
                        help="of the single app")
    parser.add_argument("--apps", type=int, default=5_000,
                        help="with ten instances each")
    options = parser.parse_args()
    count, apps = options.instances, options.apps
    compare((f"bare framework, {count} tasks", f"one app, {count} instances"),
            run_bare(count), run_marathon(1, count, ports=0))
    compare((f"{apps // 10} apps, {apps} tasks",
             f"{apps} apps, {apps * 10} tasks"),
            run_marathon(apps // 10, 10, ports=1),
            run_marathon(apps, 10, ports=1))


if __name__ == "__main__":
    main()

"""Measures what the times of lines cost, and how `mesos logs` scales.

With --baseline, the programs of a release without times relay the same output.
"""

import argparse
import datetime
import os
import pathlib
import subprocess
import tempfile
import time

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.local import cluster as local
from prod.local import http_client

LINE = "x" * 79
ROUNDS = 5


def relay(programs: pathlib.Path, writes: int, lines: int,
          pause: float) -> tuple[float, float]:
    """Returns the relay's CPU seconds, and the times' share of the disk."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        process = subprocess.Popen(
            [programs / "mesos-executor", "relay", "1", str(10 << 20), "5",
             folder], cwd=folder, stdin=subprocess.PIPE, bufsize=0)
        assert process.stdin
        text = f"{LINE}\n".encode() * lines
        for _ in range(writes):
            process.stdin.write(text)
            time.sleep(pause)
        process.stdin.close()
        _, process.returncode, usage = os.wait4(process.pid, 0)
        times, log = (
            sum(each.stat().st_size for each in pathlib.Path(folder).glob(name))
            for name in (".*.times", "stdout*"))
        return usage.ru_utime + usage.ru_stime, times / log


def measure_relay(programs: pathlib.Path, baseline: pathlib.Path) -> None:
    for name, load in (("a line each millisecond", (3000, 1, 0.001)),
                       ("200 MB at once", (3200, 800, 0))):
        rounds = [(relay(programs, *load), relay(baseline, *load))
                  for _ in range(ROUNDS)]
        new = min(each[0] for each in rounds)
        old = min(each[1] for each in rounds)
        print(f"{name}: {new[0] * 1e3:.0f} ms of CPU against "
              f"{old[0] * 1e3:.0f} ms ({new[0] / old[0]:.2f} times); the "
              f"times add {new[1]:.1%} to the disk")


def fastest(mesos: Client, command: str, lines: int) -> float:
    await_true(command, lambda: lines == len(
        mesos.run(command, status=None).stdout.splitlines()), seconds=300)
    times = []
    for _ in range(ROUNDS):
        began = time.monotonic()
        mesos(command)
        times.append(time.monotonic() - began)
    return min(times)


def start(port: int, project: str, count: int, command: str) -> None:
    answer = http_client.request((HOST, port), "PUT", "/v2/apps", [
        {"id": f"/{project}/s{i}", "cmd": command + "; exec sleep 9999",
         "cpus": 0.01, "mem": 8, "labels": {"QUORATE_COMPOSE_SERVICE": f"s{i}"}}
        for i in range(count)])
    assert answer.status < 300, answer.text


def measure_command(mesos: Client, port: int, folder: pathlib.Path) -> None:
    for size in (5, 50):
        start(port, f"mb{size}", 1,
              f"yes {LINE} | head -c {size * 10**6}; sleep 3; "
              f"date +%s >{folder}/{size}; echo last")
        stamp = folder / str(size)
        await_true("the output", lambda: stamp.exists() and stamp.read_text())
        since = datetime.datetime.fromtimestamp(int(stamp.read_text()) - 1)
        took = fastest(mesos, f"logs mb{size} --since={since.isoformat()}", 1)
        print(f"--since on {size} MB: {took * 1e3:.0f} ms")
    for count in (15, 150):
        start(port, f"of{count}", count, "echo one line")
        for order, command in ("by time", "logs -t"), ("by service", "logs"):
            took = fastest(mesos, f"{command} of{count}", count)
            print(f"{count} services, {order}: {took * 1e3:.0f} ms")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path)
    parser.add_argument("--baseline", type=pathlib.Path)
    options = parser.parse_args()
    programs = options.programs.absolute()
    if options.baseline:
        measure_relay(programs, options.baseline.absolute())
    base = free_base_port(8)
    layout = local.Layout(masters=1, base_port=base, marathon_port=base + 7,
                          master_flags=("--allocation_interval=50ms",))
    with tempfile.TemporaryDirectory() as folder:
        cluster = local.LocalCluster(folder, programs, layout,
                                     with_frameworks=("marathon",))
        try:
            cluster.up()
            measure_command(
                Client(programs / "mesos", flags=["--master=" + layout.url]),
                base + 7, pathlib.Path(folder))
        finally:
            cluster.down()


if __name__ == "__main__":
    main()

"""Runs the benchmarks by turns, and gives their samples one form."""

import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from bench.failover import failover_bench
from bench.figures import by_turns
from bench.headline.report import FLOOR, OURS
from bench.log import log_bench, results
from prod.e2e.formats import released

Samples = Iterator[tuple[str, str, list[float]]]  # With the work and system.


class Parts:
    def __init__(self, binaries: pathlib.Path, previous: str,
                 scratch: pathlib.Path, timeout: float) -> None:
        self._previous = previous
        self._scratch = scratch
        self._timeout = timeout
        self._syncs: list[float] = []
        self.restless_steps = 0
        # Both releases get today's scripted agents.
        self._binaries = {OURS: binaries, previous: scratch}
        (scratch / "prod").mkdir()
        for file in (binaries / "prod/e2e",
                     *released.programs().iterdir()):
            (scratch / "prod" / file.name).symlink_to(file)

    def _is_calm(self) -> bool:
        """Whether the CPUs are idle, and syncs are about as fast as usual."""
        with tempfile.TemporaryFile(dir=self._scratch) as file:
            began = time.monotonic()
            for _ in range(100):
                os.write(file.fileno(), bytes(4096))
                os.fdatasync(file)
            self._syncs.append(time.monotonic() - began)
        return (log_bench.busy_cpus() < log_bench.QUIET_LOAD
                and self._syncs[-1] < 1.5 * statistics.median(self._syncs))

    def settle(self, probes: int) -> None:
        """Waits for so many calm probes in a row, each of half a second."""
        os.sync()
        deadline = time.monotonic() + probes * self._timeout
        while not all(self._is_calm() for _ in range(probes)):
            if time.monotonic() > deadline:
                self.restless_steps += 1
                return

    def _run(self, name: str, *flags: str, cwd: str = ".") -> Any:
        self.settle(1)
        # The work directories need a disk, which /tmp may not be.
        output = subprocess.check_output(
            [sys.executable, "-B", "-m", f"bench.{name}.{name}_bench", "--json",
             *flags], cwd=cwd, text=True,
            env={"TMPDIR": "/var/tmp", **os.environ})
        # The tools that build packages may print before the JSON begins.
        return json.loads(output[output.rfind("\n{") + 1:])

    def log(self, rounds: int = 5) -> Samples:
        for name in by_turns([self._previous, *results.SYSTEMS], rounds):
            is_old = name == self._previous
            for cell in self._run(
                    "log", "--quick", "--rounds=1", "--seconds=2",
                    f"--binaries={self._binaries[name if is_old else OURS]}",
                    f"--systems={results.OURS if is_old else name}",
                    f"--patience={self._timeout}")["cells"]:
                work = f"appends with {cell['outstanding']} in flight"
                title, [result] = results.TITLES.get(name, name), cell["rounds"]
                yield f"{work}, 1/s", title, [result["appends_per_s"]]
                yield f"p99 of {work}, ms", title, [result["p99_us"] / 1000]

    def failover(self, rounds: int = 5) -> Samples:
        own, zk = "failover, ms", "failover with `--zk`, ms"
        for name in by_turns([self._previous, OURS], rounds):
            events = self._run(
                "failover", f"--binaries={self._binaries[name]}", "--rounds=1",
                "--agents=2", "--peers" if name == OURS else "--no-peers",
                f"--patience={self._timeout}")["events"]
            gaps = events[failover_bench.FIRST_WRITE]
            yield own, name, gaps["Quorate, 2 agents"]
            if name == OURS:
                yield zk, name, gaps["Quorate --zk, 2 agents"]
                for work in own, zk:
                    yield work, "etcd", gaps["etcd"]
                    yield work, "ZooKeeper", gaps["zookeeper"]
                    yield work, FLOOR, events[failover_bench.FLOOR][FLOOR]

    def nomad(self, rounds: int = 5) -> Samples:
        rows = "post scale replace task-memory idle-memory start rate".split()
        for name in by_turns([self._previous, OURS], rounds):
            for work, row in self._run(
                    "nomad", f"--programs={self._binaries[name]}/prod",
                    "--rounds=1", *(f"--row={each}" for each in rows),
                    *([] if name == OURS else ["--only-quorate"])).items():
                for system, samples in row.items():
                    yield work, name if system == OURS else system, samples

    def docker(self, rounds: int = 3) -> Samples:
        cwd = f"{self._binaries[OURS]}/bench/docker/docker.runfiles/quorate"
        flags = "docker", f"--rounds={rounds}", "--only", "idle"
        pair = self._run(*flags, "--seconds=1", cwd=cwd)
        rows = self._run(*flags, "deploy", "pull", "port", "host_port", "scale",
                         "checks", "route", "sites", "--seconds=10", "--also",
                         self._previous, cwd=cwd)
        # Two of our hosts share pages, which lowers the PSS of each. Docker is
        # therefore compared with one alone.
        memory = "memory of an empty host, MiB"
        del rows[memory]["Docker"]
        rows["memory of each of two empty hosts, MiB"] = rows[memory]
        rows[memory] = pair[memory]
        for work, row in rows.items():
            yield from ((work, name, row[name]) for name in row)

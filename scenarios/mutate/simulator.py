"""Runs seeds in the fork servers of a mutated program; see fork_server.h."""

import concurrent.futures
import dataclasses
import math
import pathlib
import queue
import subprocess
from typing import Callable, Iterable, Iterator, TypeVar

from scenarios.mutate.mutant import Error, Mutant

_Item = TypeVar("_Item")
_Result = TypeVar("_Result")


@dataclasses.dataclass(frozen=True)
class Run:
    swarm: str
    seed: int
    cpu_seconds: float
    ending: str  # "passed", "violation", "stuck", "crash", "hang", ...
    trace_hash: int
    # For each switch that the run reached: how often its mutant would have
    # decided otherwise than the original.
    switches: dict[int, int]
    agreed: list[int]  # The switches whose mutant has ever decided the same.
    cause: str

    @property
    def passed(self) -> bool:
        return self.ending == "passed"


class Simulator:
    """A pool of `jobs` servers. Use it in a `with` statement.

    Its runs report only the switches in `watched`.
    """

    def __init__(self, program: pathlib.Path, jobs: int,
                 watched: Iterable[Mutant] = ()) -> None:
        self.jobs = jobs
        self._watched = {str(each.number) for each in watched}
        self._servers = [
            subprocess.Popen([program, "--serve"], stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE, encoding="utf-8",
                             errors="replace") for _ in range(jobs)]
        self._idle: queue.Queue[subprocess.Popen[str]] = queue.Queue()
        for server in self._servers:
            self._idle.put(server)
        self._threads = concurrent.futures.ThreadPoolExecutor(jobs)

    def __enter__(self) -> "Simulator":
        return self

    def __exit__(self, *_: object) -> None:
        for server in self._servers:
            server.kill()
        self._threads.shutdown(cancel_futures=True)
        for server in self._servers:
            server.communicate()

    def map(self, work: Callable[[_Item], _Result],
            items: Iterable[_Item]) -> Iterator[_Result]:
        """Calls `work` in as many threads as there are servers."""
        return self._threads.map(work, items)

    def run(self, swarm: str, seed: int, mutant: int, limit: float) -> Run:
        """Runs one seed for at most `limit` CPU seconds. Mutant 0 is none."""
        server = self._idle.get()
        assert server.stdin and server.stdout
        try:
            print(swarm, seed, mutant, math.ceil(limit), file=server.stdin,
                  flush=True)
            answer = server.stdout.readline()
        finally:
            self._idle.put(server)
        if not answer:
            raise Error(f"the simulator ended during {swarm}, seed {seed}")
        cpu, ending, trace, reached, cause = answer.rstrip("\n").split("\t")
        uses = [list(map(int, word.split(":"))) for word in reached.split()
                if word.partition(":")[0] in self._watched]
        return Run(swarm, seed, max(float(cpu), 0.001), ending, int(trace),
                   {number: count for number, count, _ in uses},
                   [number for number, _, agreed in uses if agreed], cause)

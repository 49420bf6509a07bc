"""The pass without mutants, which records the switches that each seed reaches.

Its CPU time is divided among the swarms by votes. Each mutant has one, and
gives it to the swarms that meet it most often and most cheaply. Mutants of the
log therefore get many seeds of the log's swarm, and an expensive swarm gets
time for the code that only it runs.
"""

import collections
import dataclasses
import math
import threading

from scenarios.mutate.simulator import Run, Simulator

# Every swarm runs this many seeds, whatever they cost.
_FIRST_SEEDS = 3
# A run without a mutant that takes more CPU seconds is a hang.
RUN_LIMIT = 120
# The votes that each swarm has in any case, as a share of all.
_BASE_VOTE = 0.02


@dataclasses.dataclass
class _Swarm:
    name: str
    begun: int = 0
    finished: int = 0
    cpu_seconds: float = 0
    # For each mutant, the runs in which it would have decided otherwise.
    decisive: collections.Counter[int] = dataclasses.field(
        default_factory=collections.Counter)

    def appeal(self, mutant: int) -> float:
        if not self.decisive[mutant]:
            return 0
        cost = self.cpu_seconds / self.finished
        return self.decisive[mutant] / self.finished / math.sqrt(cost)


class _Survey:
    def __init__(self, swarms: list[str], mutants: list[int],
                 cpu_seconds: float) -> None:
        self.runs: list[Run] = []
        self._swarms = [_Swarm(name) for name in swarms]
        self._mutants = mutants
        self._cpu_seconds = cpu_seconds
        self._lock = threading.Lock()

    def _votes(self) -> list[float]:
        votes = [_BASE_VOTE * len(self._mutants)] * len(self._swarms)
        for mutant in self._mutants:
            appeals = [swarm.appeal(mutant) for swarm in self._swarms]
            if total := sum(appeals):
                votes = [v + a / total for v, a in zip(votes, appeals)]
        return votes

    def _next(self) -> _Swarm | None:
        for swarm in self._swarms:
            if swarm.begun < _FIRST_SEEDS:
                return swarm
        if sum(each.cpu_seconds for each in self._swarms) >= self._cpu_seconds:
            return None
        return min(zip(self._swarms, self._votes()),
                   key=lambda pair: pair[0].cpu_seconds / pair[1])[0]

    def work(self, simulator: Simulator, first_seed: int) -> None:
        while True:
            with self._lock:
                if not (swarm := self._next()):
                    return
                seed = first_seed + swarm.begun
                swarm.begun += 1
            run = simulator.run(swarm.name, seed, 0, RUN_LIMIT)
            with self._lock:
                self.runs.append(run)
                swarm.finished += 1
                swarm.cpu_seconds += run.cpu_seconds
                swarm.decisive.update(
                    number for number, count in run.switches.items() if count)


def survey(simulator: Simulator, swarms: list[str], mutants: list[int],
           first_seed: int, cpu_seconds: float) -> list[Run]:
    """Returns the runs, including those that failed. Needs a mutant."""
    state = _Survey(swarms, mutants, cpu_seconds)
    list(simulator.map(lambda _: state.work(simulator, first_seed),
                       range(simulator.jobs)))
    return state.runs

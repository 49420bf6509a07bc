"""Tries one mutant on the seeds that reach it, until one of them fails."""

import dataclasses
import enum
import math

from scenarios.mutate.simulator import Run, Simulator


class Fate(str, enum.Enum):
    NOT_REACHED = "not reached"
    NOT_NOTICED = "not noticed"
    CAUGHT = "caught"


@dataclasses.dataclass
class Verdict:
    fate: Fate
    runs: int = 0
    # The runs whose events differ from those without the mutant.
    runs_with_effect: int = 0
    cpu_seconds: float = 0
    # The failure that caught the mutant.
    swarm: str = ""
    seed: int = 0
    ending: str = ""
    cause: str = ""


class _Seeds:
    """The seeds of one swarm in which the mutant would decide otherwise."""

    def __init__(self, mutant: int, runs: list[Run]) -> None:
        def promise(run: Run) -> float:
            uses = 1 + math.log(run.switches[mutant])
            return uses / math.sqrt(run.cpu_seconds)

        self.left = sorted(runs, key=promise)  # The best is the last.
        self.charged = 0.0
        # A swarm that uses the code intensively tends to check it too.
        self._weight = math.sqrt(sum(run.switches[mutant] for run in runs) /
                                 sum(run.cpu_seconds for run in runs))

    def rank(self) -> float:
        return (self.charged + self.left[-1].cpu_seconds) / self._weight


def _hang_limit(original: Run) -> float:
    return 2 + 10 * original.cpu_seconds


def try_mutant(simulator: Simulator, mutant: int, surveyed: list[Run],
               budget: float) -> Verdict:
    """Begins no run after `budget` CPU seconds.

    Only seeds that passed without the mutant are used. A run that the mutant
    leaves unchanged is charged twice, because its like will hardly catch it.
    """
    reaching = [r for r in surveyed if r.passed and mutant in r.switches]
    verdict = Verdict(Fate.NOT_NOTICED if reaching else Fate.NOT_REACHED)
    decisive = [run for run in reaching if run.switches[mutant]]
    swarms = [_Seeds(mutant, [run for run in decisive if run.swarm == name])
              for name in sorted({run.swarm for run in decisive})]
    while (any(each.left for each in swarms) and
           sum(each.charged for each in swarms) < budget):
        seeds = min((each for each in swarms if each.left), key=_Seeds.rank)
        original = seeds.left.pop()
        run = simulator.run(original.swarm, original.seed, mutant,
                            _hang_limit(original))
        has_effect = not run.passed or run.trace_hash != original.trace_hash
        seeds.charged += run.cpu_seconds * (1 if has_effect else 2)
        verdict.runs += 1
        verdict.runs_with_effect += has_effect
        verdict.cpu_seconds += run.cpu_seconds
        if not run.passed:
            return dataclasses.replace(
                verdict, fate=Fate.CAUGHT, swarm=run.swarm, seed=run.seed,
                ending=run.ending, cause=run.cause)
    return verdict

"""Lists the conditions that decided nothing in the drawn runs of the model.

A condition has decided something if it was true once and false once. A
condition is an operand of `if`, `while`, `?:`, `&&` or `||` in a .cc file, and
moved code does not count as added. --reach and the mutants share one build if
they have the same --since.
"""

import itertools
import pathlib
from typing import NamedTuple

from scenarios.mutate.mutant import Error, Mutant, Operator, Site
from scenarios.mutate.simulator import Simulator
from scenarios.mutate.survey import RUN_LIMIT

SWARM = "Swarm.Stack"
WAIVERS = pathlib.Path("scenarios/mutate/unreached.txt")


class Reach(NamedTuple):
    # The switches whose mutant has ever differed from the original, and those
    # where it has ever agreed.
    differed: list[int]
    agreed: list[int]
    summary: str


class Waiver(NamedTuple):
    path: str
    function: str = ""
    condition: str = ""

    def covers(self, site: Site) -> bool:
        return (f"{site.file}/".startswith(self.path.rstrip("/") + "/") and
                self.function in ("", site.function.replace(" ", "")) and
                self.condition in ("", site.text))


def parse_waivers(text: str, directories: list[str]) -> list[Waiver]:
    """Returns the entries that concern the directories."""
    waivers, has_reason = [], False
    for number, line in enumerate(text.splitlines(), 1):
        if line.startswith("#"):
            continue
        if not line.strip() or not line[0].isspace():
            has_reason = bool(line.strip())
        elif has_reason:
            waivers.append(Waiver(*line.strip().split(maxsplit=2)))
        else:
            raise Error(f"{WAIVERS}:{number} has no reason; begin its "
                        "paragraph with one")
    return [each for each in waivers if any(
        pathlib.Path(each.path).is_relative_to(name) or
        pathlib.Path(name).is_relative_to(each.path) for name in directories)]


def measure(simulator: Simulator, swarm: str, first_seed: int,
            count: int) -> Reach:
    # Every eighth seed runs scripts instead of drawing steps.
    seeds = (seed for seed in itertools.count(first_seed) if seed % 8)
    differed: set[int] = set()
    agreed: set[int] = set()
    failures, cpu_seconds = [], 0.0
    for run in simulator.map(lambda s: simulator.run(swarm, s, 0, RUN_LIMIT),
                             itertools.islice(seeds, count)):
        differed.update(each for each, uses in run.switches.items() if uses)
        agreed.update(run.agreed)
        cpu_seconds += run.cpu_seconds
        if not run.passed:
            failures.append(f"Failed: --scenario={swarm} --seed={run.seed}, "
                            f"{run.ending}: {run.cause}\n")
    return Reach(sorted(differed), sorted(agreed),
                 f"{''.join(failures)}{count} runs in {cpu_seconds:.0f} CPU "
                 f"seconds, {len(failures)} failed")


def _gaps(conditions: list[Mutant], reach: Reach) -> dict[Site, str]:
    differed, agreed = set(reach.differed), set(reach.agreed)
    gaps = {}
    for each in conditions:
        was_true, was_false = each.number in differed, each.number in agreed
        if each.site.operator == Operator.AND:  # Only this mutant is `true`.
            was_true, was_false = was_false, was_true
        if not (was_true and was_false):
            gaps[each.site] = ("never false" if was_true else
                               "never true" if was_false else "never evaluated")
    return gaps


def describe(switches: list[Mutant], reach: Reach,
             waivers: list[Waiver]) -> str:
    conditions = [each for each in switches if each.site.is_condition]
    gaps = _gaps(conditions, reach)
    unlisted = [site for site in gaps
                if not any(each.covers(site) for each in waivers)]
    lines = []
    for place, sites in itertools.groupby(
            unlisted, lambda s: f"{s.file} {s.function.replace(' ', '')}"):
        lines += [place, *(f"{s.line:6} {gaps[s]}: {s.text}" for s in sites)]
    lines += [f"This entry matches nothing: {' '.join(each).strip()}"
              for each in waivers if not any(map(each.covers, gaps))]
    return "\n".join([
        *lines, reach.summary,
        f"{len(conditions)} conditions: {len(conditions) - len(gaps)} decided "
        f"something, {len(gaps) - len(unlisted)} listed in {WAIVERS.name}, "
        f"{len(unlisted)} unlisted"])

"""Runs each command and route at a usual size and at ten times that.

Prints the growth of each program's CPU time, the worst first, and exits with 1
if a step fails, a ratio is above 15, or an event loop has stalled for a second.
The limit is 2 for a job that does not grow, and 30 for one that is quadratic.
Needs root.
"""

import argparse
import dataclasses
import json
import pathlib
import re
import shutil
import sys
import tempfile

from bench.figures import layout, number_text
from bench.growth import coverage, suites
from bench.growth.rig import Rig, Sample, Usage
from bench.growth.steps import Step, Suite
from bench.nomad import sandbox

FACTOR = 10
MAX_RATIO = 15
MAX_CONSTANT_RATIO = 2
MAX_REWRITING_RATIO = 30
MAX_STALL_SECONDS = 1
# Smaller figures are noise, and count as these.
FLOOR_SECONDS = 0.02
FLOOR_REQUESTS = 5


@dataclasses.dataclass(frozen=True)
class Row:
    work: str
    size: int
    usual: Sample
    large: Sample
    is_constant: bool = False
    rewriters: tuple[str, ...] = ()

    def usages(self, program: str) -> tuple[Usage, Usage]:
        return self.usual.programs[program], self.large.programs[program]

    def cpu_ratio(self, program: str) -> float:
        usual, large = (max(each.cpu, FLOOR_SECONDS)
                        for each in self.usages(program))
        return large / usual

    def ratio(self, without: tuple[str, ...] = ()) -> float:
        usual, large = (max(each.registry_requests, FLOOR_REQUESTS)
                        for each in (self.usual, self.large))
        return max([large / usual, *map(
            self.cpu_ratio, self.usual.programs.keys() - set(without))])

    def grows_too_fast(self) -> bool:
        limit = MAX_CONSTANT_RATIO if self.is_constant else MAX_RATIO
        return (self.ratio(without=self.rewriters) > limit
                or self.ratio() > MAX_REWRITING_RATIO)

    def lines(self) -> list[list[str]]:
        """One for each program that is above the noise, the worst first."""
        programs = sorted(self.usual.programs, key=self.cpu_ratio, reverse=True)
        lines = [[name, f"{self.cpu_ratio(name):.1f}",
                  *(", ".join(form.format(each) for each in self.usages(name))
                    for form in ("{0.cpu:.3f}", "{0.peak_mib:.0f}")), ""]
                 for name in programs if self.cpu_ratio(name) > 1]
        if self.large.registry_requests:
            lines.append(["registry", "", "", "", "{}, {}".format(
                self.usual.registry_requests, self.large.registry_requests)])
        head = [self.work, f"{self.size}, {FACTOR * self.size}"]
        return [[*(["", ""] if index else head), *line]
                for index, line in enumerate(lines)]


def longest_stalls(rows: list[Row]) -> dict[str, tuple[float, str]]:
    """By daemon, with the work that caused it."""
    stalls: dict[str, tuple[float, str]] = {}
    for row in rows:
        for sample in row.usual, row.large:
            for name, usage in sample.programs.items():
                if usage.stall > stalls.get(name, (0, ""))[0]:
                    stalls[name] = usage.stall, row.work
    return stalls


def faults(rows: list[Row]) -> list[str]:
    return [f"{row.work} grows {row.ratio():.0f}-fold"
            for row in rows if row.grows_too_fast()] + [
        f"{name} stalls for {seconds:.1f} s in {work}"
        for name, (seconds, work) in longest_stalls(rows).items()
        if seconds >= MAX_STALL_SECONDS]


def report(rows: list[Row]) -> list[str]:
    table = [["work", "sizes", "program", "ratio", "CPU, s", "peak MiB",
              "requests"]]
    for row in sorted(rows, key=Row.ratio, reverse=True):
        table += row.lines()
    quiet = sum(not row.lines() for row in rows)
    return [*layout(table, ""),
            f"{quiet} further rows do not grow beyond the noise.", "",
            "The longest stalls, in seconds of CPU time:",
            *(f"  {name:17} {number_text(seconds):6} {work}"
              for name, (seconds, work) in longest_stalls(rows).items())]


@dataclasses.dataclass
class Outcome:
    """Of one suite at one size."""

    samples: dict[str, Sample] = dataclasses.field(default_factory=dict)
    failures: list[str] = dataclasses.field(default_factory=list)

    def fail(self, what: str, size: int, error: Exception) -> None:
        """A command's error is at the end of its output."""
        self.failures.append(f"{what} fails at the size {size}: "
                             f"{type(error).__name__}: {str(error)[-1000:]}")


def select(suite: Suite, only: re.Pattern[str]) -> list[Step]:
    """The selected steps under the names of their rows, and the changes that
    precede them as preparations."""
    steps: list[Step] = []
    for step in reversed(suite.steps):
        name = f"{suite.name}: {step.name}"
        if step.name and only.search(name):
            steps.append(dataclasses.replace(step, name=name))
        elif steps and step.changes:
            steps.append(dataclasses.replace(step, name=""))
    return steps[::-1]


def run_steps(rig: Rig, steps: list[Step]) -> Outcome:
    """Goes on after a failure, unless the later steps depend on that step."""
    outcome = Outcome()
    for step in steps:
        try:
            with rig.measure() as sample:
                step.run(rig)
                if step.changes and step.settles:
                    rig.settle()
        except Exception as error:
            outcome.fail(step.name or "a preparation", rig.size, error)
            if step.changes:
                break
        else:
            if step.name:
                outcome.samples[step.name] = sample
    return outcome


def run(suite: Suite, steps: list[Step], size: int,
        programs: pathlib.Path) -> Outcome:
    """Keeps the logs after a failure."""
    folder = pathlib.Path(tempfile.mkdtemp(dir=programs.parent))
    folder.chmod(0o755)
    print(f"{suite.name}, {size}: the logs are in {folder}", file=sys.stderr)
    outcome = Outcome()
    try:
        with Rig(folder, programs, size) as rig:
            rig.start(suite.agent_flags)
            outcome = run_steps(rig, steps)
    except Exception as error:
        outcome.fail("the cluster of " + suite.name, size, error)
    if not outcome.failures:
        shutil.rmtree(folder)
    return outcome


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser("./dev bench growth", description=__doc__)
    parser.add_argument("--binaries", type=pathlib.Path, required=True,
                        help=argparse.SUPPRESS)
    parser.add_argument("--only", default="", metavar="REGEX",
                        help="selects rows by their names, as in '^jobs'")
    parser.add_argument("--list", action="store_true",
                        help="only prints the rows, and what is left out")
    parser.add_argument("--json", action="store_true", help="print all samples")
    return parser.parse_args()


def main() -> None:
    flags = parse()
    operations = coverage.operations(flags.binaries)
    all_suites = suites.all_suites(operations)
    if gaps := coverage.gaps(operations, all_suites):
        sys.exit("\n".join(gaps))
    if flags.list:
        for suite in all_suites:
            for step in filter(lambda step: step.name, suite.steps):
                print(f"{suite.name}: {step.name}")
        for operation, reason in coverage.left_out().items():
            print(f"left out: {operation}: {reason}")
        return
    chosen = [(suite, steps) for suite in all_suites
              if (steps := select(suite, re.compile(flags.only)))]
    if not chosen:
        sys.exit("no row matches --only; see --list")
    sandbox.enter(cgroups=True)
    # A build must not replace the programs between two sizes.
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="growth-"))
    scratch.chmod(0o755)
    programs = scratch / "programs"
    programs.mkdir()
    for file in (flags.binaries / "prod").iterdir():
        if file.is_file() and re.fullmatch(r"(m|chronos)[a-z-]*", file.name):
            shutil.copy(file, programs)
    rows, failures = [], []
    for suite, steps in chosen:
        usual, large = (run(suite, steps, size, programs) for size in
                        (suite.usual_size, FACTOR * suite.usual_size))
        failures += usual.failures + large.failures
        rows += [Row(step.name, suite.usual_size, usual.samples[step.name],
                     large.samples[step.name], step.is_constant, step.rewriters)
                 for step in steps
                 if step.name in usual.samples.keys() & large.samples.keys()]
    shutil.rmtree(programs if failures else scratch)
    print(json.dumps(list(map(dataclasses.asdict, rows))) if flags.json
          else "\n".join(report(rows)))
    sys.exit("\n".join(failures + faults(rows)) or None)


if __name__ == "__main__":
    main()

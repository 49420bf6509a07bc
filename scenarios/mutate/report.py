"""The text of a report."""

import collections

from scenarios.mutate.mutant import Mutant
from scenarios.mutate.simulator import Run
from scenarios.mutate.trial import Fate, Verdict

Results = list[tuple[Mutant, Verdict]]

# This many of a swarm's seeds that fail without a mutant are named.
_LISTED_FAILURES = 3


def _detail(verdict: Verdict) -> str:
    if verdict.fate == Fate.NOT_REACHED:
        return "not reached"
    if verdict.fate == Fate.CAUGHT:
        return (f"caught in {verdict.cpu_seconds:.1f} s by --scenario="
                f"{verdict.swarm} --seed={verdict.seed}, {verdict.ending}: "
                f"{verdict.cause[:160]}")
    if not verdict.runs:
        return "not noticed: it would never have decided otherwise"
    return (f"not noticed: it changed the events of {verdict.runs_with_effect}"
            f" of {verdict.runs} runs, in {verdict.cpu_seconds:.1f} s")


def _heading(mutant: Mutant) -> str:
    site = mutant.site
    return (f"{mutant.number:4} {site.file}:{site.line} {site.function} "
            f"{site.change()}")


def describe(mutant: Mutant, verdict: Verdict) -> str:
    return f"{_heading(mutant)}\n     {_detail(verdict)}"


def describe_fuzzed(mutant: Mutant, verdict: Verdict) -> str:
    cause = f": {verdict.cause[:160]}" if verdict.cause else ""
    return (f"{_heading(mutant)}\n     {verdict.fate.value} in {verdict.runs} "
            f"inputs and {verdict.cpu_seconds:.1f} s{cause}")


def describe_survey(runs: list[Run]) -> str:
    lines = [f"{'without mutants':24}{'seeds':>8}{'failed':>8}"
             f"{'CPU seconds':>13}"]
    failures = []
    for swarm in sorted({run.swarm for run in runs}):
        own = [run for run in runs if run.swarm == swarm]
        failed = sorted((run for run in own if not run.passed),
                        key=lambda run: run.seed)
        lines.append(f"{swarm:24}{len(own):8}{len(failed):8}"
                     f"{sum(run.cpu_seconds for run in own):13.1f}")
        failures += failed[:_LISTED_FAILURES]
    lines += [f"Not used, because it fails without a mutant: --scenario="
              f"{run.swarm} --seed={run.seed}, {run.ending}: {run.cause}"
              for run in failures]
    return "\n".join(lines)


def _row_of(mutant: Mutant) -> str:
    """A draw from all of core is reported by its directories."""
    if mutant.directory != "core":
        return mutant.directory
    return "/".join(mutant.site.file.split("/")[:2])


def score_table(results: Results) -> str:
    rows: dict[str, list[Fate]] = collections.defaultdict(list)
    for mutant, verdict in results:
        rows[_row_of(mutant)].append(verdict.fate)
    rows["all"] = [verdict.fate for _, verdict in results]
    width = max(map(len, ["directory", *rows]))
    lines = [f"{'directory':{width}}{'mutants':>9}" +
             "".join(f"{fate.value:>13}" for fate in Fate)]
    for directory, fates in rows.items():
        lines.append(f"{directory:{width}}{len(fates):9}" +
                     "".join(f"{fates.count(fate):13}" for fate in Fate))
    endings = collections.Counter(
        verdict.ending for _, verdict in results if verdict.ending)
    if endings:
        lines.append("Catches: " + ", ".join(
            f"{ending} {count}" for ending, count in endings.most_common()))
    return "\n".join(lines)


def full_report(runs: list[Run], results: Results) -> str:
    sections = [describe_survey(runs)]
    for fate in reversed(Fate):
        entries = [describe(*each) for each in results if each[1].fate == fate]
        if entries:
            sections.append("\n".join([f"Mutants {fate.value}:", *entries]))
    return "\n\n".join([*sections, score_table(results)]) + "\n"

"""./dev mutate: measures which unnamed bugs the swarms find.

docs/internals/simulator.md describes the method.
"""

import argparse
import concurrent.futures
import fcntl
import hashlib
import json
import pathlib
import subprocess
import sys
import time

from scenarios.mutate import reach, report
from scenarios.mutate.added_lines import added_lines, commit_hash, is_on
from scenarios.mutate.draw import draw, draw_uniformly, number_all, relocate
from scenarios.mutate.fuzz_trial import corpus_reach, fuzz_mutant
from scenarios.mutate.mutant import Error, Mutant
from scenarios.mutate.options import parse_options
from scenarios.mutate.saved_draw import SavedDraw, read_draw, write_json
from scenarios.mutate.simulator import Simulator
from scenarios.mutate.sources import Sources
from scenarios.mutate.survey import survey
from scenarios.mutate.tree_copy import TreeCopy
from scenarios.mutate.trial import Fate, try_mutant

_WORK = pathlib.Path(".cache/mutate")
_PROGRAM = _WORK / "sim"
_FUZZER = _WORK / "fuzz_log"
# Each draw has a range of the swarms' seeds to itself.
_SEEDS_PER_DRAW = 1_000_000


def _say(text: str) -> None:
    print(time.strftime("%X"), text, flush=True)


def _draw_file(seed: int) -> pathlib.Path:
    return _WORK / f"draw-{seed}.json"


def _save(mutants: list[Mutant], caught: list[int],
          options: argparse.Namespace) -> None:
    SavedDraw(mutants, caught, options.since,
              options.directories).write(_draw_file(options.seed))


def _write_added(tree: TreeCopy, since: str, directories: list[str],
                 jobs: int) -> list[Mutant]:
    """Writes a switch for every site on the added lines, and returns them.

    The reach and all draws therefore share their objects in the cache.
    """
    added = added_lines(pathlib.Path.cwd(), tree.root, since)
    sources = Sources(tree, directories, jobs)
    files = {name: sources.under(name) for name in directories}
    paths = [path for each in files.values() for path in each if path in added]
    _say(f"Finding the sites of {len(paths)} files")
    switches = number_all(files, {
        path: [s for s in sites if is_on(s, sources.files[path], added[path])]
        for path, sites in sources.parse(paths).items()})
    if not switches:
        raise Error(f"{' '.join(directories)} has no new code to mutate; give "
                    "--since an earlier commit")
    _say(f"Writing {len(switches)} switches")
    sources.write_mutants(switches)
    return switches


def _write_all(tree: TreeCopy, directories: list[str],
               jobs: int) -> list[Mutant]:
    """Writes a switch for every site in the directories, and returns them."""
    sources = Sources(tree, directories, jobs)
    files = {name: sources.under(name) for name in directories}
    switches = number_all(files, sources.parse(
        [path for each in files.values() for path in each]))
    sources.write_mutants(switches)
    return switches


def _write_new_draw(tree: TreeCopy,
                    options: argparse.Namespace) -> list[Mutant]:
    """Writes a new draw into the tree, and returns it."""
    if options.since:
        mutants = _write_added(tree, options.since, options.directories,
                               options.jobs)
        if not options.reach:
            _say(f"Drawing up to {options.mutants} with --seed={options.seed}")
            mutants = draw_uniformly(mutants, options.mutants, options.seed)
            _save(mutants, [], options)
        return mutants
    if options.reach:
        return _write_all(tree, options.directories, options.jobs)
    sources = Sources(tree, options.directories, options.jobs)
    _say(f"Drawing {options.mutants} mutants with --seed={options.seed}")
    mutants = draw({name: sources.under(name) for name in options.directories},
                   options.mutants, options.seed, sources.parse)
    for name in options.directories[:options.mutants]:
        if not any(mutant.directory == name for mutant in mutants):
            raise Error(f"{name} has nothing to mutate; name .cc files of a "
                        "library that is not only for tests")
    _save(mutants, [], options)
    sources.write_mutants(mutants)
    return mutants


def _write_saved_draw(tree: TreeCopy,
                      options: argparse.Namespace) -> list[Mutant]:
    """Writes a saved draw into the tree, and returns the mutants to try.

    The others are written too, so that unchanged units come from the cache.
    """
    saved = read_draw(_draw_file(options.seed))
    numbers = {mutant.number for mutant in saved.mutants}
    wanted = set(options.only or numbers - set(saved.caught))
    if unknown := wanted - numbers:
        raise Error(f"the draw has no mutant {min(unknown)}; take a number "
                    "from its report")
    if saved.since:
        mutants = _write_added(tree, saved.since, saved.directories,
                               options.jobs)
    else:
        directories = sorted({mutant.directory for mutant in saved.mutants})
        sources = Sources(tree, directories, options.jobs)
        mutants = relocate(saved.mutants, sources.files, sources.parse)
        sources.write_mutants(mutants)
    for number in sorted(wanted - {mutant.number for mutant in mutants}):
        _say(f"The code of mutant {number} was removed or changed")
    return [mutant for mutant in mutants if mutant.number in wanted]


def _build(options: argparse.Namespace) -> list[Mutant]:
    with TreeCopy(_WORK.resolve() / "tree", options.jobs) as tree:
        _say(f"Copying the sources to {_WORK}/tree")
        tree.fill(pathlib.Path.cwd(), options.commit)
        write = _write_saved_draw if options.again else _write_new_draw
        mutants = write(tree, options)
        if not mutants:
            raise Error("the draw has no such mutant left; make a new draw")
        _say("Building the mutants")
        if options.fuzz:
            tree.build_fuzzer(_FUZZER)
        else:
            tree.build_simulator(_PROGRAM)
    return mutants


def _list_swarms(names: str) -> list[str]:
    listed = subprocess.run([_PROGRAM, "--list", f"--scenario={names}"],
                            capture_output=True, text=True, check=False)
    if listed.returncode:
        raise Error(listed.stderr.strip())
    return listed.stdout.split()


def _measure(mutants: list[Mutant], options: argparse.Namespace) -> bool:
    """Prints and stores the report, and returns whether all were caught."""
    results: report.Results = []
    with Simulator(_PROGRAM, options.jobs, mutants) as simulator:
        _say(f"Running seeds without mutants for {options.survey} CPU seconds")
        runs = survey(simulator, _list_swarms(options.scenario),
                      [mutant.number for mutant in mutants],
                      options.seed * _SEEDS_PER_DRAW, options.survey)
        print(report.describe_survey(runs))
        _say(f"Trying each mutant for up to {options.budget} CPU seconds")
        verdicts = simulator.map(
            lambda m: try_mutant(simulator, m.number, runs, options.budget),
            mutants)
        for result in zip(mutants, verdicts):
            results.append(result)
            print(report.describe(*result), flush=True)
    caught = [m.number for m, verdict in results if verdict.fate == Fate.CAUGHT]
    if not options.again:
        _save(mutants, caught, options)
    # The first report is the score, so a repetition does not replace it.
    path = _WORK / f"draw-{options.seed}{'-again' * options.again}.txt"
    path.write_text(report.full_report(runs, results), encoding="utf-8")
    print(f"\n{report.score_table(results)}\n\nThe report is in {path}.")
    print(f"To watch a mutant: {_PROGRAM} --mutant=N --scenario=X --seed=N")
    return len(caught) == len(mutants)


def _measure_fuzzer(mutants: list[Mutant], options: argparse.Namespace) -> bool:
    """Like _measure, for the log's fuzz target."""
    _say(f"Fuzzing each mutant for up to {options.budget} seconds")
    results: report.Results = []
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as threads:
        verdicts = threads.map(
            lambda number: fuzz_mutant(_FUZZER, number, options.seed,
                                       options.budget),
            [0, *(mutant.number for mutant in mutants)])
        if (plain := next(verdicts)).fate == Fate.CAUGHT:
            threads.shutdown(cancel_futures=True)
            raise Error(f"the fuzzer fails without a mutant ({plain.cause}); "
                        "run ./dev fuzz log")
        for result in zip(mutants, verdicts):
            results.append(result)
            print(report.describe_fuzzed(*result), flush=True)
    caught = [m.number for m, verdict in results if verdict.fate == Fate.CAUGHT]
    if not options.again:
        _save(mutants, caught, options)
    print(f"\n{report.score_table(results)}")
    print(f"To watch a mutant: QUORATE_MUTANT=N {_FUZZER} --report={_WORK}")
    return len(caught) == len(mutants)


def _report_reach(options: argparse.Namespace) -> None:
    waivers = reach.parse_waivers(reach.WAIVERS.read_text(encoding="utf-8"),
                                  options.directories)
    switches = _build(options)
    # Runs are deterministic, so an edit of the waivers need not repeat them.
    program = hashlib.sha256(_PROGRAM.read_bytes()).hexdigest()[:16]
    saved = _WORK / f"reach-{program}-{options.seed}-{options.runs}.json"
    if not saved.exists():
        _say(f"Running {options.runs} seeds of {reach.SWARM}")
        with Simulator(_PROGRAM, options.jobs, switches) as simulator:
            write_json(saved, reach.measure(
                simulator, reach.SWARM, options.seed * _SEEDS_PER_DRAW,
                options.runs))
    text = reach.describe(
        switches, reach.Reach(*json.loads(saved.read_bytes())), waivers)
    (_WORK / "reach.txt").write_text(text + "\n", encoding="utf-8")
    print(f"{text}\nThe report is in {_WORK}/reach.txt.")


def main(arguments: list[str]) -> int:
    options = parse_options(arguments)
    if options.since:
        options.since = commit_hash(pathlib.Path.cwd(), options.since)
    _WORK.mkdir(parents=True, exist_ok=True)
    with open(_WORK / "lock", "w", encoding="utf-8") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Error("it is already running in this checkout; wait for it "
                        "to end") from None
        if options.reach and options.fuzz:
            switches = _build(options)
            print(reach.describe(switches, corpus_reach(_FUZZER), []))
            return 0
        if options.reach:
            _report_reach(options)
            return 0
        measure = _measure_fuzzer if options.fuzz else _measure
        all_caught = measure(_build(options), options)
    return 1 if options.again and not all_caught else 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except Error as error:
        print(f"./dev mutate: {error}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)

"""The command line of `./dev mutate`."""

import argparse
import itertools
import os
import pathlib
import time

from scenarios.mutate.draw import MAX_MUTANTS

_DIRECTORIES = ["core"]
_FUZZED = ["core/log/node", "core/log/paxos", "core/log/storage"]
_DESCRIPTION = """\
Draws small bugs (mutants) from the source, builds them into a copy of the tree,
and reports which of them the swarms catch. Survivors of a new draw do not
change the exit status; with --only or --survivors it is 1 unless all are
caught."""


def _positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text} is not a positive integer")
    return int(text)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="./dev mutate",
                                     description=_DESCRIPTION)
    add = parser.add_argument
    add("directories", nargs="*", metavar="DIRECTORY",
        help="directories or .cc files, which get equal shares of the draw "
        f"(default: {' '.join(_DIRECTORIES)}; with --fuzz, the log)")
    add("--mutants", type=_positive, metavar="N",
        help="the size of the draw (default: 150)")
    add("--seed", type=_positive, metavar="N",
        help="fixes the draw and the swarms' seeds (default: a new one, or 1 "
        "with --reach)")
    add("--budget", type=_positive, default=60, metavar="SECONDS",
        help="CPU time for each mutant (default: 60)")
    add("--survey", type=_positive, default=600, metavar="SECONDS",
        help="CPU time for the pass without mutants (default: 600)")
    add("--scenario", default="Swarm.", metavar="NAMES",
        help="the swarms to run, as for ./dev sim (default: all)")
    add("--fuzz", action="store_true",
        help="runs the log's fuzz target instead of the swarms")
    add("--commit", help="copies this commit instead of the working tree")
    add("--since", metavar="COMMIT",
        help="draws uniformly from the lines added since this commit")
    add("--runs", type=_positive, metavar="N",
        help="the drawn runs of --reach (default: 300)")
    add("--jobs", type=_positive, default=os.cpu_count() or 1, metavar="N",
        help="the cores to use (default: all)")
    again = parser.add_mutually_exclusive_group().add_argument
    again("--only", type=lambda text: list(map(_positive, text.split(","))),
          metavar="N,N", help="tries these mutants of the draw --seed again")
    again("--survivors", action="store_true",
          help="tries those again that the draw --seed did not catch")
    again("--reach", action="store_true",
          help="draws no mutants, and lists the conditions added --since that "
          "were not both true and false in the drawn runs of Swarm.Stack, "
          "except those in scenarios/mutate/unreached.txt; with --fuzz, lists "
          "those that the log's corpus misses")
    return parser


def parse_options(arguments: list[str]) -> argparse.Namespace:
    parser = _parser()
    options = parser.parse_args(arguments)
    options.again = bool(options.only or options.survivors)
    if options.again and (not options.seed or options.directories or
                          options.mutants or options.since):
        parser.error("--only and --survivors repeat a draw: give its --seed, "
                     "and no directories, --mutants or --since")
    if options.reach and (options.mutants or
                          not (options.since or options.fuzz)):
        parser.error("--reach needs --since or --fuzz, and takes no --mutants")
    if options.runs and (options.fuzz or not options.reach):
        parser.error("--runs needs --reach, and takes no --fuzz")
    options.runs = options.runs or 300
    options.seed = options.seed or (1 if options.reach else int(time.time()))
    options.mutants = options.mutants or 150
    options.directories = [os.path.normpath(each)
                           for each in options.directories or (
                               _FUZZED if options.fuzz else _DIRECTORIES)]
    if options.mutants > MAX_MUTANTS or options.seed >= 10**12:
        parser.error(f"--mutants may be at most {MAX_MUTANTS}, and --seed may "
                     "have at most 12 digits")
    paths = list(map(pathlib.Path, options.directories))
    for path in paths:
        if path.is_absolute() or ".." in path.parts:
            parser.error(f"{path} is not a path from the root of the "
                         "repository, such as core/log")
    for inner, outer in itertools.permutations(paths, 2):
        if inner.is_relative_to(outer):
            parser.error(f"{inner} is part of {outer}; name only one of them")
    return options

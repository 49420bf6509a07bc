"""Asks Git which lines were added since a commit."""

import collections
import itertools
import pathlib
import re
import tempfile

from scenarios.mutate.mutant import Site
from scenarios.mutate.tree_copy import output_of

# Git reports moved lines only by their colour.
_DIFF = ["-c", "color.diff.new=green", "-c", "color.diff.newMoved=blue", "diff",
         "--color", "--color-moved=blocks", "--color-moved-ws=ignore-all-space",
         "--ignore-all-space", "--find-renames", "-l0", "--histogram",
         "--unified=0", "--inter-hunk-context=0", "--no-prefix",
         "--no-ext-diff"]
_ADDED, _MOVED = "\x1b[32m+", "\x1b[34m+"
_FILE = re.compile(r"(?:\x1b\[[\d;]*m)?\+\+\+ ([^\x1b]+)")
_HUNK = re.compile(r"(?:\x1b\[[\d;]*m)?@@ \S+ \+(\d+)")
# Fewer lines often equal deleted ones by chance, so they count as added.
_SHORTEST_MOVE = 3


def commit_hash(checkout: pathlib.Path, name: str) -> str:
    return output_of(["git", "rev-parse", name + "^{commit}", "--"],
                     checkout).decode().split()[0]


def added_lines(checkout: pathlib.Path, copy: pathlib.Path,
                since: str) -> dict[str, set[int]]:
    """Returns the numbers of the new lines in each C++ file of `copy`."""
    history = output_of(["git", "rev-parse", "--absolute-git-dir"], checkout)
    # A temporary index makes Git compare files that are not committed yet.
    with tempfile.TemporaryDirectory() as directory:
        git = ["env", f"GIT_INDEX_FILE={directory}/index", "git",
               f"--git-dir={history.decode().strip()}", "--work-tree=."]
        output_of([*git, "add", "--intent-to-add", "."], copy)
        diff = output_of([*git, *_DIFF, since, "--", "*.cc", "*.h"], copy)
    added = collections.defaultdict(set)
    path, number = "", 0
    for start, group in itertools.groupby(
            diff.decode(errors="replace").split("\n"),
            lambda line: line[:len(_ADDED)]):
        lines = list(group)
        for line in lines:
            if start in (_ADDED, _MOVED):
                if start == _ADDED or len(lines) < _SHORTEST_MOVE:
                    added[path].add(number)
                number += 1
            elif match := _FILE.match(line):
                path = match[1]
            elif match := _HUNK.match(line):
                number = int(match[1])
    return dict(added)


def is_on(site: Site, data: bytes, lines: set[int]) -> bool:
    """A new line in a lambda does not make the enclosing statement new."""
    head = data[site.begin:site.end].partition(b"{\n")[0]
    return not lines.isdisjoint(
        range(site.line, site.line + head.count(b"\n") + 1))

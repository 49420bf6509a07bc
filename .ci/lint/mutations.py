"""Refuses new calls of `Mutated`; `./dev mutate` needs none in the product."""

import collections
import pathlib
import re
from typing import Iterator, NamedTuple

_ALLOWED = pathlib.Path(__file__).parent / "mutations.txt"
_DEFINITIONS = ("core/base/mutation.", "core/base/enable_mutation.")
_CALL = re.compile(r"\b(?:Mutated|Planted)\s*\(")
_NAME = re.compile(r'\s*(?:Bug::|NamedBug\(\s*")?([\w.]*)')


class Call(NamedTuple):
    path: str
    line: int
    name: str


def calls_of(path: str, text: str, code: str) -> list[Call]:
    """`code` is `text` with its comments and literals blanked out."""
    if path.startswith(_DEFINITIONS) or "/testdata/" in path:
        return []
    calls = []
    for call in _CALL.finditer(code):
        name = _NAME.match(text, call.end())
        line = text.count("\n", 0, call.start()) + 1
        calls.append(Call(path, line, name[1] if name else ""))
    return calls


def read_allowed() -> dict[str, int]:
    """Returns how many calls each mutation may have."""
    lines = _ALLOWED.read_text(encoding="utf-8").splitlines()
    rows = (line.split() for line in lines if not line.startswith("#"))
    return {name: int(count) for name, count in rows}


def check_calls(calls: list[Call],
                allowed: dict[str, int]) -> Iterator[tuple[str, int, str, str]]:
    counts = collections.Counter(call.name for call in calls)
    for path, line, name in calls:
        if counts[name] > allowed.get(name, 0):
            yield path, line, "mutation", (
                f"{name} has a new call of Mutated: remove it, and let "
                "./dev mutate draw the mutants of this file")

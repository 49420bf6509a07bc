"""Lets only the owner of a part of Marathon's state assign to it.

The members are public, so the compiler cannot check this. A comment such as
"Owned by engine/volumes" or "Owned by A and B" covers the members up to the
next such comment, or to the end of the struct.
"""

import functools
import pathlib
import re
from collections.abc import Iterator

_MARATHON = "core/marathon/"
# These build the state when it is loaded.
_LOADERS = (_MARATHON + "state/", _MARATHON + "older_records/")
_STATE = pathlib.Path("core/marathon/state")
_OWNED = re.compile(
    r"Owned by ([\w/]+(?: and engine/\w+)?)(.*?)(?=Owned by |^\};)",
    re.M | re.S)
_MEMBER = re.compile(r"^  \w[^(=;\n]* (\w+)(?: = [^;]*)?;", re.M)
# The engine's names for a Workload or a State.
_OBJECT = (r"(?:\b(?:workload|state)_?(?:\(\))?|Workload(?:For|Of)?\([^;()]*\))"
           r"(?:\.|->)")
_PATH = r"(?P<member>\w+)(?:(?:\.|->)\w+|\[[^];]*\]|\.at\([^;()]*\))*"
_CHANGES = tuple(re.compile(pattern) for pattern in (
    _OBJECT + _PATH + r"\s*(?:[-+|&]?=(?!=)|\+\+|--)",
    _OBJECT + _PATH + r"(?:\.|->)(?:clear|reset|erase|extract|insert\w*"
    r"|\w*emplace\w*|push_back|pop_\w+)\(",
    r"(?:\+\+|--|std::exchange\()[\w.]*" + _OBJECT + _PATH,
    # A reference that is not const.
    r"(?m)^ +(?!const )[\w:<>]+& \w+ =\s+[\w.]*" + _OBJECT + _PATH,
))


@functools.cache
def _owners() -> dict[str, str]:
    return {member: owner
            for header in sorted(_STATE.glob("*.h"))
            for owner, body in _OWNED.findall(header.read_text("utf-8"))
            for member in _MEMBER.findall(body)}


def check_owners(path: str, text: str) -> Iterator[tuple[int, str, str]]:
    """Yields the line, the rule and a message for each foreign change."""
    if (not path.startswith(_MARATHON) or path.startswith(_LOADERS)
            or path.endswith("_test.cc")):
        return
    for pattern in _CHANGES:
        for match in pattern.finditer(text):
            owner = _owners().get(match["member"])
            if owner and not any(path.startswith(f"{_MARATHON}{directory}/")
                                 for directory in owner.split(" and ")):
                yield text.count("\n", 0, match.start()) + 1, "state-owner", (
                    f"only {owner} may change `{match['member']}`: "
                    "call a function of that directory")

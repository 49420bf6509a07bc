"""The order of core's directories."""

import re
from collections.abc import Iterator

# A directory of core may include only those on earlier lines. The layers are
# those of docs/internals/architecture.md.
CORE_ORDER = (
    # Foundations.
    "base budget build crypto text",
    "flags http json",
    "api client files metrics web",
    # Protocols.
    "discovery exec hosts launch_spec monitoring overlay resources "
    "volume_protocol wire",
    "problems",
    # Consensus, and other decisions.
    "allocator election haproxy log settings",
    "auth dns registry store",
    # Frameworks: what they and their executors are built from.
    "backup rights scheduler v0",
    "executor framework_host history",
    # Servers.
    "agent chronos marathon master",
    # Tools.
    "cli",
    "migration",
)
_RANKS = {name: rank for rank, line in enumerate(CORE_ORDER)
          for name in line.split()}
_PROJECT = ("bench", "core", "fuzz", "io", "prod", "scenarios", "sim",
            "third_party")
_IMPORT = re.compile(r'\s*(?:#\s*include|import)\s*"([^"]+)"')

Finding = tuple[int, str, str]  # The line, the rule and the message.


def _imports(text: str) -> Iterator[tuple[int, str]]:
    for number, line in enumerate(text.splitlines(), 1):
        if match := _IMPORT.match(line):
            yield number, match[1]


def _core_directory(path: str) -> str | None:
    match = re.match(r"core/(\w+)/", path)
    return match[1] if match else None


def check_core_order(path: str, text: str) -> Iterator[Finding]:
    """Nothing includes a test, so a test may include any directory."""
    own = _core_directory(path)
    if own is None or path.endswith("_test.cc"):
        return
    if own not in _RANKS:
        yield 1, "core-order", (
            f"add {own} to CORE_ORDER in .ci/lint/imports.py")
        return
    for number, name in _imports(text):
        other = _core_directory(name) or own
        if other != own and _RANKS.get(other, -1) >= _RANKS[own]:
            yield number, "core-order", (
                f"core/{own} must not see {name}: move the shared part to a "
                "directory that precedes both in .ci/lint/imports.py")


def is_outside(path: str) -> bool:
    return path.split("/")[0] not in _PROJECT

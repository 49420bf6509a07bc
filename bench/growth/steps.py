"""The kinds of step that a suite is made of."""

import dataclasses
import json
import re
from collections.abc import Callable, Sequence
from typing import Any

from bench.growth.rig import Rig

# A list is read so often, which lifts its cost above the noise.
READS = 10
_CHRONOS_PREFIX = "/v1/scheduler"


@dataclasses.dataclass(frozen=True)
class Step:
    name: str  # Empty for a preparation, which is not measured.
    run: Callable[[Rig], object]
    covers: tuple[str, ...] = ()  # Entries of coverage.operations().
    changes: bool = True  # If it does, the later steps depend on it.
    settles: bool = True  # False for a change whose deployment does not end.
    is_constant: bool = False  # The same work at each size, among more things.
    rewriters: tuple[str, ...] = ()  # See `rewriting`.


@dataclasses.dataclass(frozen=True)
class Suite:
    """Its steps run in order, on a new cluster for each size."""

    name: str
    usual_size: int
    steps: Sequence[Step]
    agent_flags: Sequence[str] = ("--containerizers=docker,mesos",)


def prepare(run: Callable[[Rig], object]) -> Step:
    return Step("", run)


def constant(*steps: Step) -> list[Step]:
    return [dataclasses.replace(step, is_constant=True) for step in steps]


def rewriting(programs: str, *steps: Step) -> list[Step]:
    """Series of changes, during which `programs` must again and again write one
    document that names all things. That job grows with their square."""
    return [dataclasses.replace(step, rewriters=tuple(programs.split()))
            for step in steps]


def covering(step: Step, *operations: str) -> Step:
    """A command that sends these requests."""
    return dataclasses.replace(step, covers=(*step.covers, *operations))


def remember(name: str, server: str, target: str, *path: str | int) -> Step:
    """Gives $NAME a value from the answer to a GET."""
    def run(rig: Rig) -> None:
        value = rig.ask(server, "GET", rig.expand(target)).json
        for key in path:
            value = value[key]
        rig.names[name] = value

    return prepare(run)


def command(line: str, note: str = "", stdin: str = "", status: int = 0,
            changes: bool = True) -> Step:
    return Step(f"mesos {line}" + (f" ({note})" if note else ""),
                lambda rig: rig.mesos(rig.expand(line), stdin, status),
                ("mesos " + line.split()[0],), changes)


def views(*lines: str) -> list[Step]:
    """Commands that change nothing."""
    return [command(line, changes=False) for line in lines]


def call(route: str, target: str = "", body: Any = None,
         note: str = "") -> Step:
    """Sends a request for each thing if it has $i, and otherwise one change or
    READS reads. `body` is text, JSON, or a function of the rig."""
    server, method, pattern = route.split()
    prefix = _CHRONOS_PREFIX if server == "chronos" else ""
    path = prefix + (target or pattern)
    is_each = re.search(r"\$i\b", f"{target} {body}") is not None

    def run(rig: Rig) -> None:
        content = body(rig) if callable(body) else body
        text = content if isinstance(content, str) else json.dumps(content)
        count = rig.size if is_each else READS if method == "GET" else 1
        for i in range(count):
            rig.ask(server, method, rig.expand(path, i),
                    None if body is None else rig.expand(text, i).encode())

    words = [server, method, target or pattern, "for each" if is_each else "",
             f"({note})" if note else ""]
    return Step(" ".join(filter(None, words)), run, (route,), method != "GET")


def operator_call(server: str, kind: str, fields: Any = None) -> Step:
    body = {"type": kind, **({} if fields is None else {kind.lower(): fields})}
    is_read = kind.startswith(("GET_", "LIST_", "READ_"))

    def run(rig: Rig) -> None:
        text = json.dumps(body)
        for i in range(rig.size if "$i" in text else READS if is_read else 1):
            rig.ask(server, "POST", "/api/v1", rig.expand(text, i).encode())

    return Step(f"{server} {kind}", run, (f"{server} {kind}",), not is_read)

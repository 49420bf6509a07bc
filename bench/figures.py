"""The statistics and tables that the benchmarks share."""

import dataclasses
import statistics
from collections.abc import Iterable, Iterator, Sequence
from typing import TypeVar

_T = TypeVar("_T")
Row = dict[str, list[float]]  # Each system has one sample for each round.
Rows = dict[str, Row]  # By the name of the work, which ends with ", UNIT".


@dataclasses.dataclass(frozen=True)
class Spread:
    median: float
    low: float
    high: float
    rounds: int


def spread(values: Iterable[float]) -> Spread:
    kept = list(values)
    return Spread(statistics.median(kept), min(kept), max(kept), len(kept))


def by_turns(systems: Sequence[_T], rounds: int) -> list[_T]:
    """Each round begins with another system, so that none is always first."""
    return [systems[(first + i) % len(systems)]
            for first in range(rounds) for i in range(len(systems))]


def number_text(value: float) -> str:
    """Rounds to about three significant digits, or to a whole number."""
    decimals = (0 < value < 0.1) + (value < 10) + (value < 100)
    return f"{value:,.{decimals}f}"


def markdown(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    first, *rest = ("| " + " | ".join(row) + " |" for row in (head, *rows))
    return "\n".join([first, "|---" * len(head) + "|", *rest])


def layout(rows: Sequence[Sequence[str]], indent: str = "  ") -> Iterator[str]:
    """Aligns the first column to the left, and the others to the right."""
    widths = [max(map(len, column)) for column in zip(*rows)]
    for row in rows:
        cells = [row[0].ljust(widths[0])]
        cells += [text.rjust(width) for text, width in zip(row[1:], widths[1:])]
        yield (indent + "  ".join(cells)).rstrip()


def spread_lines(name: str, row: Row) -> list[str]:
    rows = [["", "median", "lowest", "highest", "rounds"]]
    for system, values in row.items():
        *numbers, rounds = dataclasses.astuple(spread(values))
        rows.append([system, *map(number_text, numbers), str(rounds)])
    return [name, *layout(rows), ""]

"""Puts mutants into the text of a file, each behind its switch."""

from typing import NamedTuple

from scenarios.mutate.mutant import Mutant, Operator

# See switches.h. All lines keep their numbers.
_DECLARATION = b'extern "C" bool QuorateSwitch(int, bool, bool);\n#line 1\n'
_EXPRESSIONS = (Operator.AND, Operator.OR, Operator.BOUNDARY, Operator.PROBE)


class _Edit(NamedTuple):
    offset: int
    order: int  # This decides between edits at one offset.
    text: str
    removed: int = 0


def _edits(mutant: Mutant, depth: int, data: bytes) -> list[_Edit]:
    """`depth` is positive, and greater than that of each enclosing mutant."""
    site, switch = mutant.site, f"QuorateSwitch({mutant.number}"
    if site.operator not in _EXPRESSIONS:
        # With an `else` of its own, this cannot take that of an outer `if`.
        return [_Edit(site.begin, depth, f"if ({switch}, 1, 0)) {{}} else ")]
    if site.variable:
        return [_Edit(site.end, -depth,
                      f"; {switch}, 0, bool({site.variable}))")]
    if site.operator != Operator.BOUNDARY:
        # The operand is still evaluated, to learn whether it decides anything.
        neutral = int(site.operator == Operator.AND)
        return [_Edit(site.begin, depth, f"{switch}, {neutral}, bool("),
                _Edit(site.end, -depth, "))")]
    compare = site.comparison
    gap = data[site.gap_begin:site.gap_end]
    return [
        _Edit(site.begin, depth,
              f"([](auto l, auto r) {{ return {switch}, !(r {compare} l), "
              f"l {compare} r); }})("),
        _Edit(site.gap_begin, 0, "," + "\n" * gap.count(b"\n"), len(gap)),
        _Edit(site.end, -depth, ")"),
    ]


def _outermost_first(mutant: Mutant) -> tuple[int, bool, int, bool]:
    site = mutant.site
    return (site.begin, site.operator in _EXPRESSIONS, -site.end,
            site.operator == Operator.BOUNDARY)


def rewrite(data: bytes, mutants: list[Mutant]) -> bytes:
    """Returns the file `data` with the switches of its mutants."""
    edits = []
    for depth, mutant in enumerate(sorted(mutants, key=_outermost_first), 1):
        edits += _edits(mutant, depth, data)
    parts, copied = [_DECLARATION], 0
    for edit in sorted(edits):
        parts += [data[copied:edit.offset], edit.text.encode()]
        copied = edit.offset + edit.removed
    return b"".join([*parts, data[copied:]])

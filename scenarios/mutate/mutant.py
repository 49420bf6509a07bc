"""A mutant: one small change at one place of a source file."""

import dataclasses
import enum
from typing import Any


class Error(Exception):
    """A failure that the command reports without a traceback."""


class Operator(str, enum.Enum):
    # These drop a statement.
    CALL = "call"
    ASSIGNMENT = "assignment"
    FIELD = "field"  # It sets a field of a protobuf message.
    EXIT = "exit"  # It is an early return, break or continue.
    # These ignore one operand of && or of ||.
    AND = "and"
    OR = "or"
    # This swaps < and <=, or > and >=, between integers.
    BOUNDARY = "boundary"
    # This only observes a condition without && or ||, and is never drawn.
    PROBE = "probe"


@dataclasses.dataclass(frozen=True)
class Site:
    """A possible mutant. Offsets count the bytes of the file."""

    file: str
    line: int
    function: str
    operator: Operator
    text: str  # The statement or expression, on one line.
    begin: int
    end: int
    # The text between the operands of a BOUNDARY, and its comparison.
    gap_begin: int = 0
    gap_end: int = 0
    comparison: str = ""
    # How many earlier sites of the file have the same function, operator and
    # text.
    repeat: int = 0
    # Whether it is a PROBE, or an operand without further && or ||.
    is_condition: bool = False
    variable: str = ""  # What the condition of a PROBE declares, if anything.

    @staticmethod
    def from_json(fields: dict[str, Any]) -> "Site":
        site = Site(**fields)
        return dataclasses.replace(site, operator=Operator(site.operator))

    def identity(self) -> tuple[str, Operator, str, int]:
        """Returns what finds the site again after its file was edited."""
        return self.function, self.operator, self.text, self.repeat

    def change(self) -> str:
        text = self.text if len(self.text) <= 120 else self.text[:117] + "..."
        if self.operator == Operator.AND:
            return f"takes `{text}` as true"
        if self.operator == Operator.OR:
            return f"takes `{text}` as false"
        if self.operator == Operator.BOUNDARY:
            old = self.comparison
            new = old[0] if old.endswith("=") else old + "="
            return f"has {new} for {old} in `{text}`"
        return f"drops `{text}`"


@dataclasses.dataclass(frozen=True)
class Mutant:
    number: int  # The number of its switch, from 1.
    directory: str  # The directory or file that it was drawn from.
    site: Site
    digest: str  # The hash of the file that the site's offsets refer to.

"""The differences from Docker that the manual allows.

Each row of its table ends in a comment with patterns of CASE:FACT@PHASE. A
pattern without a case or a phase matches all of them.
"""

import fnmatch
import pathlib
import re

from prod.e2e.docker import cases

PAGE = pathlib.Path("docs/reference/docker-differences.md")


class Allowed:
    def __init__(self) -> None:
        self._patterns = " ".join(re.findall(
            r"^\|.*<!--(.*)-->", PAGE.read_text(), re.M)).split()
        self.unused = set(self._patterns)

    def covers(self, case: cases.Case, fact: str, phase: str) -> bool:
        matching = {
            pattern for pattern in self._patterns
            for name in case.names()
            if fnmatch.fnmatchcase(
                (name + ":") * (":" in pattern) + fact
                + ("@" + phase) * ("@" in pattern), pattern)}
        self.unused -= matching
        return bool(matching)

"""Keeps Mesos' terms and Marathon's syntax out of the pages for Docker's users.

usage: manual.py FILE...
"""

import pathlib
import re
import sys
from collections.abc import Iterator

_LINK_TARGET = re.compile(r"\]\([^)\s]+\)")
# Whole words only: the names of alerts and metrics are released.
_TERM = re.compile(
    r"\b(offer(s|ed|ing)?|frameworks?|principals?|portMappings|portDefinitions"
    r"|healthChecks|upgradeStrategy|minimumHealthCapacity"
    r"|maximumOverCapacity)\b", re.IGNORECASE)


def foreign_terms(text: str) -> Iterator[tuple[int, str]]:
    """Yields each such word that a reader sees, with its line's number."""
    for number, line in enumerate(text.splitlines(), 1):
        for match in _TERM.finditer(_LINK_TARGET.sub("]", line)):
            yield number, match[0]


def main(names: list[str]) -> int:
    messages = [
        f"{name}:{number}: a user of Compose does not know '{term}'; "
        "reword the sentence, or move it to docs/mesos"
        for name in names
        for number, term in foreign_terms(pathlib.Path(name).read_text("utf-8"))
    ]
    for message in messages:
        print(message)
    return 1 if messages else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

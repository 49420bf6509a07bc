"""Keeps the manual short, and Mesos' terms out of the pages for Docker's users.

usage: manual.py FILE...

Each FILE is such a page. The length is that of the whole manual below the
current directory.
"""

import pathlib
import re
import sys
from collections.abc import Iterator

_MAX_WORDS = 56_000
# The generated pages.
_UNCOUNTED = ("docs/reference/flags.md", "docs/reference/metrics.md",
              "docs/reference/routes.md")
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


def length_errors(root: pathlib.Path) -> Iterator[str]:
    """Yields a message if the manual has too many words, as `wc -w` counts."""
    pages = {root / "README.md", *root.glob("docs/**/*.md")}
    pages -= {root / name for name in _UNCOUNTED}
    words = sum(len(page.read_text("utf-8").split()) for page in pages)
    if words > _MAX_WORDS:
        yield (f"README.md and docs have {words:,} words, and the limit is "
               f"{_MAX_WORDS:,}; remove what another page, a command's help "
               "or a header already says")


def main(names: list[str]) -> int:
    messages = [
        f"{name}:{number}: a user of Compose does not know '{term}'; "
        "reword the sentence, or move it to docs/mesos"
        for name in names
        for number, term in foreign_terms(pathlib.Path(name).read_text("utf-8"))
    ]
    messages.extend(length_errors(pathlib.Path.cwd()))
    for message in messages:
        print(message)
    return 1 if messages else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Checks that relative links in Markdown files lead to files and headings.

usage: links.py FILE...
"""

import pathlib
import re
import sys
from collections.abc import Iterator

_CODE = re.compile(r"^```.*?^```|`[^`\n]*`", re.MULTILINE | re.DOTALL)
_LINK = re.compile(r"\]\(([^)\s]+)\)")
_HEADING = re.compile(r"^#+ +(.*)$", re.MULTILINE)
_SCHEME = re.compile(r"[a-z]+:")


def anchors(text: str) -> set[str]:
    """The anchors that GitHub gives the headings of a page."""
    return {re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")
            for heading in _HEADING.findall(text)}


def broken_links(page: pathlib.Path) -> Iterator[str]:
    """Yields a message for each broken link of the page."""
    for link in _LINK.findall(_CODE.sub("", page.read_text("utf-8"))):
        if _SCHEME.match(link):
            continue
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists():
            yield f"{page}: {link}: there is no such file"
        elif anchor and anchor not in anchors(target.read_text("utf-8")):
            yield f"{page}: {link}: there is no such heading"


def main(names: list[str]) -> int:
    messages = [message for name in names
                for message in broken_links(pathlib.Path(name))]
    for message in messages:
        print(message)
    return 1 if messages else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Keeps the manual short and complete, and Mesos' terms out of Docker's pages.

usage: manual.py FILE...

Each FILE is a page for Docker's users. The other checks concern the whole
manual below the current directory.
"""

import pathlib
import re
import sys
from collections.abc import Iterator

_MAX_WORDS = 56_000
# The generated pages.
_UNCOUNTED = ("docs/reference/flags.md", "docs/reference/metrics.md",
              "docs/reference/marathon-answers.md", "docs/reference/routes.md")
_INIT_PAGE = "docs/mesos/configuration.md"
# Each source, and the text at which the flags that are set today begin.
_INIT_SOURCES = {"core/hosts/settings.cc": "PolicyFlags(",
                 "core/cli/commands/hosts/services.cc": "FlagsBesideSecurity("}
# These name the host's own addresses and directories.
_HOST_FLAGS = {"--bind_address", "--http_address", "--ip", "--work_dir"}
_SWARM_PAGE = "docs/internals/simulator.md"
_SWARM = re.compile(r'\bRegistration \w+\(\s*\{(?:\.name = )?"Swarm\.(\w+)"')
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


def index_errors(root: pathlib.Path) -> Iterator[str]:
    """Yields a message for each page to which the index does not link."""
    index = root / "docs/README.md"
    text = index.read_text("utf-8")
    for page in sorted(set(root.glob("docs/**/*.md")) - {index}):
        name = page.relative_to(index.parent)
        if f"]({name})" not in text:
            yield f"docs/README.md: the index lacks {name}; add a link to it"


def init_flag_errors(root: pathlib.Path) -> Iterator[str]:
    """Yields a message for each flag of `mesos init` that its list omits."""
    page = (root / _INIT_PAGE).read_text("utf-8")
    listed = page.partition("## What `mesos init` sets")[2]
    for name, begin in _INIT_SOURCES.items():
        source = (root / name).read_text("utf-8")
        # One sentence of the page stands for all flags of logins.
        for flag in re.findall(r'"(--(?!authenticate_)\w+)',
                               source[source.index(begin):]):
            if flag not in _HOST_FLAGS and "`" + flag not in listed:
                yield (f"{_INIT_PAGE}: 'What mesos init sets' lacks {flag}, "
                       f"which {name} sets; add a row for it")


def swarm_errors(root: pathlib.Path) -> Iterator[str]:
    """Yields a message for each swarm that only the code or the table has."""
    page = (root / _SWARM_PAGE).read_text("utf-8")
    table = page.partition("| swarm | subject |")[2].partition("\n\n")[0]
    listed = {name for cell in re.findall(r"^\|([^|]*)", table, re.MULTILINE)
              for name in re.findall(r"`(\w+)`", cell)}
    defined = {name for source in root.glob("scenarios/**/*.cc")
               if not source.name.endswith("_test.cc")
               for name in _SWARM.findall(source.read_text("utf-8"))}
    for name in sorted(defined - listed):
        yield f"{_SWARM_PAGE}: the table of swarms lacks {name}; add it"
    for name in sorted(listed - defined):
        yield f"{_SWARM_PAGE}: no file registers Swarm.{name}; remove it"


def main(names: list[str]) -> int:
    messages = [
        f"{name}:{number}: a user of Compose does not know '{term}'; "
        "reword the sentence, or move it to docs/mesos"
        for name in names
        for number, term in foreign_terms(pathlib.Path(name).read_text("utf-8"))
    ]
    for check in length_errors, index_errors, init_flag_errors, swarm_errors:
        messages.extend(check(pathlib.Path.cwd()))
    for message in messages:
        print(message)
    return 1 if messages else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

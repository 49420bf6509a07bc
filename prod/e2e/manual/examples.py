"""The examples of the manual.

The words after an opening fence say how a block is tested. GitHub shows only
the first one.

  sh run [secure]     runs on the cluster of `./dev up [--secure]`
  sh, or indented     needs real hosts; its commands and flags must exist
  yaml, json          is a definition that passes `mesos deploy --dry-run`
  json PROGRAM FLAG   is a value of that flag, and passes `--check_config`
  json other          is only parsed
  text                is output
"""

import dataclasses
import pathlib
import re
import shlex
import textwrap
from collections.abc import Iterator

_BLOCK = re.compile(
    r"^```([^\n]*)\n(.*?)^```$|(?<=\n\n)((?:    [^\n]*\n)+)", re.M | re.S)
_FILE = re.compile(r"^cat > (\S+) <<'?EOF'?\n(.*?)^EOF\n", re.M | re.S)
_PROMPT = re.compile(r"^(?:\$|\w+#) (.*\n)", re.M)


@dataclasses.dataclass(frozen=True)
class Example:
    place: str  # FILE:LINE
    kind: list[str]
    text: str
    opens_page: bool

    def files(self) -> dict[str, str]:
        """The files that a shell example writes."""
        return dict(_FILE.findall(self.text))

    def script(self) -> str:
        """A shell example without its files, prompts and output."""
        text = _FILE.sub("", self.text).replace("\\\n", "")
        return "".join(_PROMPT.findall(text)) or text

    def commands(self) -> Iterator[list[str]]:
        """The words of each simple command of a shell example."""
        words = shlex.shlex(self.script().replace("\n", "\n;"), posix=True,
                            punctuation_chars=True)
        words.whitespace_split = True
        command: list[str] = []
        for word in words:
            if word.strip(";|&()") and word not in ("--", "until", "do"):
                command.append(word)
            elif command:
                yield command
                command = []


def pages() -> list[pathlib.Path]:
    return sorted(pathlib.Path("docs").rglob("*.md"))


def of_page(page: pathlib.Path) -> list[Example]:
    text = page.read_text()
    return [
        Example("%s:%d" % (page, text.count("\n", 0, match.start()) + 1),
                (match[1] or "sh").split(),
                match[2] or textwrap.dedent(match[3]),
                "\n## " not in text[:match.start()])
        for match in _BLOCK.finditer(text)]


def of_kinds(*kinds: str) -> list[Example]:
    return [example for page in pages() for example in of_page(page)
            if example.kind[0] in kinds]

"""The commands of the tutorial and of the set-up by hand, in their order."""

import dataclasses
import pathlib
import re

PAGE = pathlib.Path("docs/tutorial.md")
BY_HAND = pathlib.Path("docs/mesos/by-hand.md")
PLACES = ("each host", "each master", "each agent", "any master",
          "the first host", "the other hosts")


@dataclasses.dataclass(frozen=True)
class Block:
    heading: str
    place: str
    script: str


def blocks(page: pathlib.Path = PAGE) -> list[Block]:
    found = []
    heading = ""
    for match in re.finditer(r"^##+ ([^\n]+)|^```(\w*)\n(.*?)^```$",
                             page.read_text(), re.M | re.S):
        if match[1]:
            heading = match[1]
            continue
        if match[2] == "text":  # The output of the block before it.
            continue
        comment, _, script = match[3].partition("\n")
        place = comment.removeprefix("# On ")
        if match[2] != "sh" or place not in PLACES:
            raise ValueError(
                "%s, under '%s': a block must be `sh` and begin with '# On ' "
                "and one of %s" % (page, heading, PLACES))
        found.append(Block(heading, place, script))
    return found


def file_content(name: str) -> str:
    """What the set-up by hand writes to the file of that name."""
    pattern = r"cat > %s <<'EOF'\n(.*?)^EOF$" % re.escape(name)
    content: str = re.findall(pattern, BY_HAND.read_text(), re.M | re.S)[0]
    return content

"""Checks the `mesos` commands that messages name, with their verbs and flags.

A command that the program completes must come from
core/protocol/problems/remedies.h,
and through AdviceUnless if its precondition may fail.

usage: remedies.py FLAGS_PAGE SOURCE...

FLAGS_PAGE is docs/reference/flags.md, which holds the help of every command.
"""

import pathlib
import re
import sys
from collections.abc import Iterator

_SECTION = re.compile(r"^#+ (\S+) ?(\S*)", re.MULTILINE)
_COMMENT = re.compile(r"^\s*(//|/?\*).*", re.MULTILINE)
_BETWEEN_LITERALS = re.compile(r'"\s*"')
_MENTION = re.compile(r"(?:['`]|<code>)mesos ([^'`\"<]+)")
# The literal ends before the command's closing quote.
_UNFINISHED = re.compile(r"['`]mesos ([a-z][^'`\"\n]*)\"")
_WORD = re.compile(r"[a-z][a-z-]*")
_FLAG = re.compile(r"--(?:no-)?([a-z][a-z_-]*)")
_TABLE = pathlib.Path("core/protocol/problems/remedies.h")
_CONDITIONAL = re.compile(r"case (\w+):(?=(?:\s+case \w+:)*\s+return !)")
_UNCHECKED = re.compile(r"\bAdvice\(\s*(?:problems::)?Remedy::(\w+)")
_COMMON_FLAGS = ("help", "json", "master", "profile")
_ARGUMENTS = ("chronos", "marathon")


def _text_of(source: str) -> str:
    return _BETWEEN_LITERALS.sub("", _COMMENT.sub("", source))


def help_by_command(page: str) -> dict[str, str]:
    """Joins the help of each command with that of its verbs."""
    parts = _SECTION.split(page)
    texts: dict[str, str] = {}
    for program, command, text in zip(parts[1::3], parts[2::3], parts[3::3]):
        if program == "mesos" and command:
            texts[command] = texts.get(command, "") + text.replace("_", "-")
    return texts


def unknown_words(source: str,
                  helps: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Yields each word that the help lacks, after the command that has it."""
    for mention in _MENTION.findall(_text_of(source)):
        command, *words = mention.removeprefix("help ").split() or [""]
        if not _WORD.fullmatch(command):
            continue
        if command not in helps:
            yield mention, command
            continue
        for word in words:
            flag = _FLAG.match(word)
            if flag and flag[1] not in _COMMON_FLAGS:
                wanted = "--(no-)?" + flag[1].replace("_", "-")
            elif _WORD.fullmatch(word) and word not in _ARGUMENTS:
                wanted = r"\b" + word
            else:
                continue
            if not re.search(wanted + r"\b", helps[command]):
                yield mention, word


def built_commands(source: str) -> list[str]:
    """The beginnings of the commands that the source puts together itself."""
    return _UNFINISHED.findall(_text_of(source))


def unchecked_remedies(source: str, table: str) -> list[str]:
    """The remedies that the source advises without their preconditions."""
    return [name for name in _UNCHECKED.findall(_text_of(source))
            if name in _CONDITIONAL.findall(table)]


def main(page: str, *names: str) -> int:
    helps = help_by_command(pathlib.Path(page).read_text("utf-8"))
    table = _TABLE.read_text("utf-8")
    messages = [
        f"{name}: a message names 'mesos {mention.strip()}', but the help has "
        f"no '{word}'; correct the message, or run ./dev docs"
        for name in names
        for mention, word in unknown_words(
            pathlib.Path(name).read_text("utf-8"), helps)
    ] + [
        f"{name}: a message builds 'mesos {start}...' itself; use Advice() of "
        "core/protocol/problems/remedies.h, whose commands are tested"
        for name in names if not name.endswith(".tsx")
        for start in built_commands(pathlib.Path(name).read_text("utf-8"))
    ] + [
        f"{name}: {remedy} does not always work; use AdviceUnless()"
        for name in names
        for remedy in unchecked_remedies(
            pathlib.Path(name).read_text("utf-8"), table)
    ]
    for message in messages:
        print(message)
    return 1 if messages else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

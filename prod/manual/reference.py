"""Writes docs/reference/flags.md. This is `./dev docs`."""

import dataclasses
import pathlib
import re
import subprocess
import sys

from prod.manual import formats, help_text

PAGE = pathlib.Path("docs/reference/flags.md")
PROGRAMS = ("mesos-master", "mesos-agent", "marathon", "chronos",
            "marathon-haproxy", "marathon-dns", "mesos", "mesos-execute",
            "mesos-log", "mesos-local")
_INTRODUCTION = """\
# Flags

`./dev docs` generates this page from the programs' `--help`.
[Configuration](../mesos/configuration.md) explains how to give a flag as a
variable or a file, and what happens to Mesos flags that are not listed here."""


def _subcommands(page: help_text.Help) -> list[str]:
    """Those whose help the page refers to. A word like STEP means each row."""
    words = re.findall(r"'%s (\S+) --help'" % re.escape(page.name),
                       " ".join(page.text.split()))
    rows = re.findall(r"^  ([a-z][a-z-]*)  +\S", page.text, re.M)
    return [f"{page.name} {each}" for word in words
            for each in (rows if word.isupper() else [word])]


def _read(binaries: pathlib.Path, name: str) -> help_text.Help:
    def ask(command: str) -> help_text.Help:
        return help_text.parse(command, subprocess.check_output(
            [binaries / name, *command.split()[1:], "--help"], text=True,
            env={"LC_ALL": "C"}))

    page = help_text.read(binaries / name)
    return dataclasses.replace(page, commands=tuple(
        dataclasses.replace(each, commands=tuple(map(ask, _subcommands(each))))
        for each in page.commands))


def render(binaries: pathlib.Path) -> str:
    contents = ", ".join("[%s](#%s)" % (name, name) for name in PROGRAMS)
    sections = [formats.markdown_section(_read(binaries, name))
                for name in PROGRAMS]
    return "\n\n".join([_INTRODUCTION, contents, *sections]) + "\n"


if __name__ == "__main__":
    try:
        PAGE.write_text(render(pathlib.Path(sys.argv[1])))
    except help_text.HelpError as error:
        sys.exit("./dev: %s" % error)
    print("Wrote %s" % PAGE)

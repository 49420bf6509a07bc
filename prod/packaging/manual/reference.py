"""Writes docs/reference/flags.md. This is `./dev docs`."""

import pathlib
import sys

from prod.packaging.manual import formats, help_text

PAGE = pathlib.Path("docs/reference/flags.md")
PROGRAMS = ("mesos-master", "mesos-agent", "marathon", "chronos",
            "marathon-haproxy", "marathon-dns", "mesos", "mesos-execute",
            "mesos-log", "mesos-local")
_INTRODUCTION = """\
# Flags

`./dev docs` generates this page from the programs' `--help`.
[Configuration](../mesos/configuration.md) explains how to give a flag as a
variable or a file, and what happens to Mesos flags that are not listed here."""
# It ends the help of every command, and the page does not repeat it.
FOOTER = ("\n'mesos --help' lists the flags that every command takes, such as "
          "--json.")


def render(binaries: pathlib.Path) -> str:
    contents = ", ".join("[%s](#%s)" % (name, name) for name in PROGRAMS)
    sections = [formats.markdown_section(help_text.read(binaries / name))
                for name in PROGRAMS]
    text = "\n\n".join([_INTRODUCTION, contents, *sections]) + "\n"
    return text.replace("\n" + FOOTER, "").replace(FOOTER, "")


if __name__ == "__main__":
    try:
        PAGE.write_text(render(pathlib.Path(sys.argv[1])))
    except help_text.HelpError as error:
        sys.exit("./dev: %s" % error)
    print("Wrote %s" % PAGE)

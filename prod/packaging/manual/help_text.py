"""Reads what the programs say about themselves with --help."""

import dataclasses
import pathlib
import re
import subprocess

# The heading of a section, and the head of a flag's entry, in the layout of
# core/flags/help.cc.
_HEADING = re.compile(r"^([A-Z][A-Z ]+)\n", re.M)
_FLAG = re.compile(r"^    --(\[no-\])?([\w-]+)(?:=(.+))?\n", re.M)
# A row of the list of commands in the help of `mesos` or `mesos-log`.
_COMMAND = re.compile(r"^  ([a-z][a-z-]*)  +\S", re.M)
_TAKES_NAME = re.compile(r"usage: \S+ \S+ \[flags\] \[?(JOB|NAME|SERVICE)\b")


class HelpError(Exception):
    """A program's help cannot be obtained or understood."""


@dataclasses.dataclass(frozen=True)
class Flag:
    name: str
    value: str  # PATH in --work_dir=PATH; empty if the flag takes none.
    negatable: bool
    paragraphs: tuple[str, ...]

    @property
    def usage(self) -> str:
        return "--%s%s%s" % ("[no-]" if self.negatable else "", self.name,
                             "=" + self.value if self.value else "")


@dataclasses.dataclass(frozen=True)
class Help:
    """The help of a program or of one of its commands.

    Help that core/flags generates is split into its parts. Any other help has
    only `name` and `text`, and is shown as it is.
    """

    name: str
    text: str
    summary: str = ""
    synopsis: tuple[str, ...] = ()
    flags: tuple[Flag, ...] = ()
    # Heading to paragraphs, for the sections that are prose.
    sections: dict[str, tuple[str, ...]] = dataclasses.field(
        default_factory=dict)
    commands: tuple["Help", ...] = ()

    def options(self) -> list[str]:
        """Each spelling of each flag; one that needs a value ends in '='."""
        if not self.flags:
            rows = re.findall(r"^  (?:-\w, )?(--[\w-]+=?)", self.text, re.M)
            return sorted({*rows, "--help"})
        words = ["--" + f.name + ("=" if f.value else "") for f in self.flags]
        return words + ["--no-" + f.name for f in self.flags if f.negatable]

    def options_of(self, command: "Help") -> list[str]:
        """Those of a command and its verbs, and any that it refers to."""
        shares = "'%s --help' lists" % self.name in command.text
        own = [word for page in command.pages() for word in page.options()]
        return sorted({*own, *self.options() * shares})

    def pages(self) -> list["Help"]:
        """This help, and that of all commands and verbs below it."""
        return [self, *(page for command in self.distinct_commands()
                        for page in command.pages())]

    def commands_with_names(self) -> list[str]:
        """The commands whose first argument `PROGRAM names` can complete."""
        words = {c.name.split()[-1]: c.text for c in self.commands}
        return [word for word, text in words.items()
                if "names" in words and _TAKES_NAME.match(text)]

    def distinct_commands(self) -> list["Help"]:
        """The commands whose help adds to what comes before it."""
        first = {self.text: self}
        return [c for c in self.commands if first.setdefault(c.text, c) is c]


def _paragraphs(text: str) -> tuple[str, ...]:
    return tuple(" ".join(p.split()) for p in text.split("\n\n") if p.strip())


def _flags(section: str) -> tuple[Flag, ...]:
    parts = _FLAG.split(section)[1:]
    return tuple(
        Flag(name, value or "", bool(negatable), _paragraphs(text))
        for negatable, name, value, text in zip(*[iter(parts)] * 4))


def parse(name: str, text: str) -> Help:
    if not text.startswith("NAME\n"):
        return Help(name, text)
    parts = _HEADING.split(text)[1:]
    sections = dict(zip(parts[::2], parts[1::2]))
    summary = " ".join(sections.pop("NAME").split()).partition(" - ")[2]
    # A line that does not begin with the program's name is a continuation.
    synopsis = re.split(r"\n(?=    %s\b)" % re.escape(name.split()[0]),
                        sections.pop("SYNOPSIS", ""))
    flags = _flags(sections.pop("FLAGS", ""))
    if not flags:
        raise HelpError("the help of %s lists no flags" % name)
    return Help(name, text, summary,
                tuple(" ".join(line.split()) for line in synopsis), flags,
                {heading: _paragraphs(body)
                 for heading, body in sections.items() if body.strip()})


def _verbs(page: Help) -> list[str]:
    """Those whose help the page refers to. A word like VERB means each row."""
    words = re.findall(r"'%s (\S+) --help'" % re.escape(page.name),
                       " ".join(page.text.split()))
    rows = _COMMAND.findall(page.text)
    return [each for word in words
            for each in (rows if word.isupper() else [word])]


def _ask(emulator: tuple[str, ...], program: pathlib.Path,
         *command: str) -> Help:
    name = " ".join([program.name, *command])
    # An emulated program cannot execute the one that has this command.
    if emulator and name == "mesos simulate":
        program, command = program.with_name("mesos-simulate"), ()
    try:
        done = subprocess.run([*emulator, str(program), *command, "--help"],
                              text=True, env={"LC_ALL": "C"},
                              capture_output=True, timeout=60)
    except OSError as error:
        raise HelpError("cannot run %s: %s" % (program, error)) from error
    if done.returncode != 0 or not done.stdout:
        raise HelpError("%s --help failed: %s" % (name, done.stderr.strip()))
    page = parse(name, done.stdout)
    return dataclasses.replace(page, commands=tuple(
        _ask(emulator, program, *command, verb)
        for verb in _verbs(page) if command))


def read(program: pathlib.Path, emulator: tuple[str, ...] = ()) -> Help:
    """Runs the program, and each of its commands and verbs, with --help."""
    page = _ask(emulator, program)
    if page.flags:
        return page
    return dataclasses.replace(page, commands=tuple(
        _ask(emulator, program, command)
        for command in _COMMAND.findall(page.text)))

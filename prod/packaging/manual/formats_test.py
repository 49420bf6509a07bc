"""Help text survives each format, as read by the format's real reader."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from prod.packaging.manual import formats, help_text

GENERATED = r"""NAME
    demo - a program with
    awkward help

SYNOPSIS
    demo --zk=URL (--a |
    --b)
    demo backup FILE

DESCRIPTION
    .SH is no macro here, and \fB no font.

    'Quotes' stay.

FLAGS
    --help
        Prints this text and exits.

    --[no-]quiet
        Either a|b or *, as in `x|*` and <name>, not
        --loud. Default: false.

    --zk=URL
        First paragraph.

        Second paragraph.
"""
TOOL = """#!/bin/sh
case $1 in
  logs) printf 'usage: tool logs\\n\\n  -f, --follow  on\\n  --tail=N  n\\n' ;;
  *) printf 'usage\\n\\n  list  all\\n  logs  output\\n\\n  --json  j\\n' ;;
esac
"""
PAGE = help_text.parse("demo", GENERATED)


def complete(page, *words):
    """What bash offers for the last word."""
    script = formats.bash_completion(page) + """
        compopt() { :; }
        COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
        "_quorate_$1" "$1" "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
        echo "${COMPREPLY[@]}"
    """
    return subprocess.check_output(
        ["bash", "-c", script, "-", page.name, *words], text=True).split()


class FormatsTest(unittest.TestCase):
    def read_script(self, text):
        with tempfile.TemporaryDirectory() as directory:
            program = pathlib.Path(directory, "tool")
            program.write_text(text)
            program.chmod(0o755)
            return help_text.read(program)

    def test_wrapped_lines_are_joined(self):
        self.assertEqual(PAGE.summary, "a program with awkward help")
        self.assertEqual(PAGE.synopsis,
                         ("demo --zk=URL (--a | --b)", "demo backup FILE"))
        self.assertEqual([flag.usage for flag in PAGE.flags],
                         ["--help", "--[no-]quiet", "--zk=URL"])
        self.assertEqual(PAGE.flags[2].paragraphs,
                         ("First paragraph.", "Second paragraph."))

    def test_man_prints_the_text_unchanged(self):
        done = subprocess.run(
            ["man", "--warnings", "-l", "-"], capture_output=True, text=True,
            input=formats.manual_page(PAGE, "demo", 1, "1.0", "2026-01-01"),
            env={**os.environ, "MANWIDTH": "200", "LC_ALL": "C.UTF-8"})
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        for text in (r".SH is no macro here, and \fB no font.", "--[no-]quiet",
                     "'Quotes' stay.", "`x|*` and <name>, not --loud."):
            self.assertIn(text, done.stdout)

    def test_markdown_escapes_table_cells(self):
        self.assertIn(
            r"| `--[no-]quiet` | Either a\|b or \*, as in `x\|*` and \<name>,",
            formats.markdown_section(PAGE))

    def test_flags_complete(self):
        self.assertEqual(complete(PAGE, "--"),
                         ["--help", "--quiet", "--zk=", "--no-quiet"])
        self.assertEqual(complete(PAGE, "--quiet", "--z"), ["--zk="])
        self.assertEqual(complete(PAGE, "--zk", "=", "--"), [])

    def test_commands_complete_with_their_own_flags(self):
        tool = self.read_script(TOOL)
        self.assertEqual(complete(tool, "l"), ["list", "logs"])
        self.assertEqual(complete(tool, "list", "--"), ["--help", "--json"])
        self.assertEqual(complete(tool, "logs", "--"),
                         ["--follow", "--help", "--tail="])
        self.assertEqual([c.name for c in tool.distinct_commands()],
                         ["tool logs"])

    def test_failed_help_is_an_error(self):
        with self.assertRaisesRegex(help_text.HelpError, "tool.*broken"):
            self.read_script("#!/bin/sh\necho broken >&2; exit 1\n")

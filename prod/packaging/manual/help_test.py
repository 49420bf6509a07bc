"""Each command and verb of `mesos` has help with an example that parses."""

import pathlib
import re
import shlex
import subprocess
import tempfile
import unittest

from prod.packaging.manual import help_text

MESOS = pathlib.Path("prod/mesos").absolute()
HELP = help_text.read(MESOS)
DAEMONS_FLAGS = {"--secrets_key", "--certificates_key"}


def examples(page):
    """The arguments of each example that directly follows the synopsis."""
    found = re.match(r"usage: (?:.+\n)+\nexample: ((?:.+\n)+)", page.text)
    lines = found[1].replace("\\\n", "").splitlines() if found else []
    return [shlex.split(line.partition("mesos ")[2]) for line in lines]


def parse_error(words, *flags):
    """Makes the first step after parsing fail, so that nothing is done."""
    stop, message = ["--timeout=0secs"], "--timeout must be more than 0"
    if words[0] == "security" and words[1] != "token":
        stop, message = ["--days=0"], "--days must be between"
    if words[0] == "simulate":
        stop, message = [], "No such file"
    with tempfile.TemporaryDirectory() as empty:
        error = subprocess.run(
            [MESOS, words[0], *flags, *stop, *words[1:]], cwd=empty, input="",
            env={"MESOS_PROFILE": empty + "/none"}, capture_output=True,
            text=True, timeout=60).stderr
    return "" if message in error else error or "it has run"


class HelpTest(unittest.TestCase):
    def test_each_page_begins_with_examples_that_parse(self):
        self.assertEqual(list(HELP.commands), HELP.distinct_commands())
        self.assertGreater(len(HELP.pages()), 120)
        for page in HELP.pages():
            with self.subTest(page.name):
                self.assertTrue(examples(page), "it has no example")
                name = page.name.split()[1:]
                for words in examples(page):
                    self.assertEqual(words[:len(name)], name)
                    self.assertEqual(parse_error(words), "")

    def test_wrong_examples_do_not_parse(self):
        for line in ("scale", "ps --wide", "drain host2 --wait=soon",
                     "security init --wide", "simulate file --wide"):
            self.assertIn("--help", parse_error(line.split()))

    def test_each_verb_of_a_synopsis_has_a_page(self):
        for page in HELP.pages():
            found = re.match(rf"usage: {page.name} \[?([a-z|-]+)\]? \.\.\.",
                             page.text)
            if found:
                self.assertCountEqual(found[1].split("|"), [
                    verb.name.split()[-1] for verb in page.distinct_commands()])

    def test_flags_are_shown_with_hyphens_and_also_take_underscores(self):
        for page in HELP.pages()[1:]:
            self.assertLessEqual(set(re.findall(r"--[\w-]+_\w+", page.text)),
                                 DAEMONS_FLAGS, page.name)
            for flag in page.options():
                if "-" not in flag[2:]:
                    continue
                for each in {flag, re.sub(r"(?<=\w)(?<!--no)-", "_", flag)}:
                    self.assertFalse(all(
                        "unknown flag" in parse_error(words, each)
                        for words in examples(page)), (page.name, each))
        self.assertEqual(parse_error(["registry", "login", "--no-check"]), "")

    def test_everyday_commands_come_first_and_need_no_terms_of_mesos(self):
        everyday, _ = HELP.text.split("for operators of Mesos")
        self.assertEqual(HELP.commands[0].name, "mesos deploy")
        self.assertIn("\n  simulate ", everyday)
        for text in everyday.replace("\n  apps ", ""), *(
                page.text for page in HELP.pages()[1:]
                if f"\n  {page.name.split()[1]} " in everyday):
            text = text.split("For operators of Mesos")[0]
            self.assertNotRegex(text, "(?i)offer|framework|principal")
            # Commands, flags and arguments keep their released names.
            self.assertNotRegex(
                re.sub(r"mesos\s+\w+|token\s+agent|'agent'|--[\w-]+", "", text),
                r"(?i)\b(app|pod|task|agent)s?\b|upgradeStrategy")

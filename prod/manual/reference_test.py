"""The page of flags is what the programs say today."""

import pathlib
import re
import subprocess
import unittest

from prod.manual import reference


def help_of(*words):
    return subprocess.check_output(["prod/mesos", "help", *words], text=True)


class ReferenceTest(unittest.TestCase):
    maxDiff = 4000

    def test_the_page_is_current(self):
        self.assertEqual(reference.PAGE.read_text().splitlines(),
                         reference.render(pathlib.Path("prod")).splitlines(),
                         "%s is out of date; run ./dev docs" % reference.PAGE)

    def test_the_page_has_the_flags_of_subcommands(self):
        self.assertIn("--secret_env=", help_of("volume", "move"))
        page = reference.PAGE.read_text()
        for words in ("volume move", "volume import", "security token",
                      "migrate adopt-agent"):
            self.assertTrue(help_of(*words.split()).strip() in page, words)

    def test_everyday_commands_come_first_and_need_no_terms_of_mesos(self):
        everyday, _ = help_of().split("for operators of Mesos")
        commands = re.findall(r"(?m)^  ([a-z]+)  ", everyday)
        self.assertEqual(commands[0], "deploy")
        self.assertEqual(len(commands), len(set(commands)))
        for text in everyday, *map(help_of, commands):
            self.assertNotRegex(text.split("For operators of Mesos")[0],
                                "(?i)offer|framework|principal")

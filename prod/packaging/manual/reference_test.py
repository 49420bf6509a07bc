"""The page of flags is what the programs say today."""

import pathlib
import subprocess
import unittest

from prod.packaging.manual import reference


def help_of(*words):
    return subprocess.check_output(["prod/mesos", "help", *words], text=True)


class ReferenceTest(unittest.TestCase):
    maxDiff = 4000

    def test_the_page_is_current(self):
        self.assertEqual(reference.PAGE.read_text().splitlines(),
                         reference.render(pathlib.Path("prod")).splitlines(),
                         "%s is out of date; run ./dev docs" % reference.PAGE)

    def test_the_page_has_the_flags_of_subcommands(self):
        self.assertIn("--secret-env=", help_of("volume", "backup"))
        page = reference.PAGE.read_text()
        for words in ("volume move", "volume rm", "security token create",
                      "migrate adopt-agent"):
            text = help_of(*words.split()).replace(reference.FOOTER, "")
            self.assertIn("mesos " + words, text.split("\n\n")[0])
            self.assertTrue(text.strip() in page, words)

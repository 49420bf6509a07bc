"""The checks of the manual's terms and length."""

import pathlib
import tempfile
import unittest

import manual


class ManualTest(unittest.TestCase):
    def test_it_finds_each_form_with_its_line(self):
        text = "Frameworks wait.\nIt is offered `--principal`.\nportMappings:\n"
        self.assertEqual(list(manual.foreign_terms(text)), [
            (1, "Frameworks"), (2, "offered"), (2, "principal"),
            (3, "portMappings")])

    def test_it_passes_link_targets_and_longer_names(self):
        text = "[yours](writing-a-framework.md) `framework_down` healthcheck"
        self.assertEqual(list(manual.foreign_terms(text)), [])

    def test_it_limits_the_words_of_all_but_the_uncounted_pages(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "docs/reference").mkdir(parents=True)
        (root / "README.md").write_text("word\n" * 55_996)
        (root / "docs/reference/limits.md").write_text("| a-b  `c` |\n")
        for name in ("flags", "metrics", "routes"):
            (root / f"docs/reference/{name}.md").write_text("generated")
        self.assertEqual(list(manual.length_errors(root)), [])

        (root / "docs/tutorial.md").write_text("more")
        [message] = manual.length_errors(root)
        self.assertIn("56,001 words, and the limit is 56,000", message)

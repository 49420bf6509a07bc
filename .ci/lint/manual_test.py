"""The check of the manual's terms."""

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

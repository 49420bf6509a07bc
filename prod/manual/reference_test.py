"""The page of flags is what the programs say today."""

import pathlib
import unittest

from prod.manual import reference


class ReferenceTest(unittest.TestCase):
    maxDiff = 4000

    def test_the_page_is_current(self):
        self.assertEqual(reference.PAGE.read_text().splitlines(),
                         reference.render(pathlib.Path("prod")).splitlines(),
                         "%s is out of date; run ./dev docs" % reference.PAGE)

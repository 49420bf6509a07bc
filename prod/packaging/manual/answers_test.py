"""The UI's types and the page of answers are what the messages say today."""

import unittest

from prod.packaging.manual import answers


class AnswersTest(unittest.TestCase):
    maxDiff = 4000

    def test_the_generated_files_are_current(self):
        for path, content in answers.render().items():
            self.assertEqual(path.read_text("utf-8").splitlines(),
                             content.splitlines(),
                             f"{path} is out of date; run ./dev docs")

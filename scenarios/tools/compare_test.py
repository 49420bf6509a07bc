"""`./dev sim --compare`, where a planted bug stands for another build."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

GOOD = "scenarios/scenarios"
STORY = "Members.AQuarantinedCopyThatRestartsCostsNoVote"
BUG = "a quarantined copy counts its starts"


def compare(one, other, scenario=STORY):
    return subprocess.run(
        [sys.executable, "scenarios/tools/compare.py", "--seeds=2",
         "--scenario=" + scenario, "one=%s" % one, "other=%s" % other],
        check=False, text=True, capture_output=True)


class CompareTest(unittest.TestCase):

    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.bad = pathlib.Path(folder) / "bad"
        self.bad.write_text(
            '#!/bin/sh\nexec scenarios/mutations "--mutation=%s" "$@"\n' % BUG)
        self.bad.chmod(0o755)

    def test_a_build_agrees_with_itself(self):
        done = compare(GOOD, GOOD)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("other: 2 runs, 0 differ from one", done.stdout)

    def test_the_first_event_that_differs_is_shown(self):
        done = compare(GOOD, self.bad)
        self.assertEqual(done.returncode, 6)
        self.assertRegex(done.stdout, r"(?s)with seed 1 differs.*replica\d")

    def test_failing_alike_is_no_success(self):
        done = compare(self.bad, self.bad)
        self.assertIn("0 differ", done.stdout)
        self.assertIn("failed with seed 1", done.stderr)
        self.assertNotIn(done.returncode, (0, 6))

    def test_a_wrong_name_is_a_wrong_command_line(self):
        done = compare(GOOD, GOOD, "NoSuchStory")
        self.assertEqual(done.returncode, 2)
        self.assertNotIn("Traceback", done.stderr)


if __name__ == "__main__":
    unittest.main()

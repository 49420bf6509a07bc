"""The arithmetic of the report."""

import unittest

from prod.e2e.chaos import report


def samples(pattern):
    """Four requests a second; each x fails."""
    return [report.Sample(i / 4, "web", "host", letter.strip("."))
            for i, letter in enumerate(pattern)]


class ReportTest(unittest.TestCase):
    def test_an_outage_includes_short_gaps_only(self):
        for pattern, seconds in (("....", 0), (".x..", 0.25), ("x..x.", 1),
                                 ("x....x.", 0.5), ("....x", 9)):
            self.assertEqual(report.outage(samples(pattern), 10), seconds)

    def test_a_failure_belongs_to_the_event_in_which_it_began(self):
        lines = report.table(samples("xx......x..."), [
            report.Event("cut", 0, 1), report.Event("drain", 1, 2),
            report.Event("cut", 2, 3)]).splitlines()[1:]
        self.assertEqual([" ".join(line.split()) for line in lines], [
            "cut 2 8 3", "web 8 3 0.8 0.5", "drain 1 4 0 0 0"])

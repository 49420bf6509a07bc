import unittest
from xml.etree import ElementTree

from bench.headline import report


def part(commit: str) -> report.Part:
    """Docker wins the first row, and the previous release the second."""
    ours, better, worse = [4., 4, 4], [2., 2, 2], [8., 8, 8]
    return report.Part("Title", commit, "2030-01-01", 2, 0, {
        "a, s": {"Quorate": ours, "3.3": worse, "Docker": better},
        "b, s": {"Quorate": ours, "3.3": better, "Docker": worse}})


class ReportTest(unittest.TestCase):
    def test_a_loss_is_beyond_the_noise(self) -> None:
        for work, rival, samples, count in (
                ("a, s", "3.3", [50, 60, 99], 1),
                ("a, s", "3.3", [50, 60, 100], 0),  # The ranges touch.
                ("a, s", "3.3", [97, 98, 99], 0),  # Within the margin.
                ("a, s", "3.3", [50, 60], 0),  # Too few rounds.
                ("a, s", "floor, file", [1, 2, 3], 0),
                ("a, 1/s", "etcd", [1, 2, 3], 0),
                ("a, 1/s", "etcd", [103, 200, 300], 1)):
            row = {"Quorate": [100., 101, 102], rival: [*map(float, samples)]}
            self.assertEqual(len(report.winners(work, row)), count, row)

    def test_the_advantage_is_over_the_best_peer(self) -> None:
        rows = {"a < b, s": {"Quorate": [1., 2, 9], "3.3": [1.], "floor": [1.],
                             "etcd": [6.], "ZooKeeper": [8.]}}
        self.assertRegex(report.table(rows, "3.3"),
                         r"s \| 2.00 \(1.00–9.00\) .* \| 3.00 \|$")
        chart = ElementTree.fromstring(report.chart(rows, "3.3"))
        self.assertEqual(chart[-1].text, "3.00 × etcd")

    def test_only_the_terminal_has_the_previous_release(self) -> None:
        self.assertNotIn("3.3", report.for_page([part("abc")], "3.3"))
        printed = report.for_terminal([part("abc")], "3.3")
        self.assertIn("| work | Quorate | 3.3 | Docker |", printed)
        self.assertRegex(printed, r"ahead\n\n\* b, s: 3.3 is 2.00 [^\n]*$")

    def test_only_a_row_that_a_peer_wins_is_marked(self) -> None:
        lost, won = report.table(part("abc").rows, "3.3").splitlines()[2:]
        self.assertTrue(lost.endswith("| **0.50, behind** |"), lost)
        self.assertTrue(won.endswith("| 2.00 |"), won)

    def test_the_commit_stands_once_unless_the_parts_differ(self) -> None:
        page = report.for_page([part("abc"), part("abc")], "3.3")
        self.assertEqual(page.count("abc"), 1)
        page = report.for_page([part("abc"), part("def")], "3.3")
        self.assertRegex(page, r"(?s)^### Title\n\nCommit abc.*\nCommit def")

    def test_only_the_text_between_the_markers_changes(self) -> None:
        page = f"a\n{report.BEGIN}\n%s\n\n{report.END}b\n"
        self.assertEqual(report.splice(page % "old", "new"), page % "new")
        self.assertRaises(ValueError, report.splice, report.END, "new")


if __name__ == "__main__":
    unittest.main()

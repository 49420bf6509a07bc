import unittest
from xml.etree import ElementTree

from bench.headline import report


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
            self.assertEqual(len(report.losses({work: row})), count, row)

    def test_the_advantage_is_over_the_best_peer(self) -> None:
        rows = {"a < b, s": {"Quorate": [1., 2, 9], "3.3": [1.], "floor": [1.],
                             "etcd": [6.], "ZooKeeper": [8.]}}
        self.assertRegex(report.table(rows, "3.3"),
                         r"s \| 2.00 \(1.00–9.00\) .* \| 3.00 \|$")
        chart = ElementTree.fromstring(report.chart(rows, "3.3"))
        self.assertEqual(chart[-1].text, "3.00 × etcd")

    def test_only_the_text_between_the_markers_changes(self) -> None:
        page = f"a\n{report.BEGIN}\n%s\n\n{report.END}b\n"
        self.assertEqual(report.splice(page % "old", "new"), page % "new")
        self.assertRaises(ValueError, report.splice, report.END, "new")


if __name__ == "__main__":
    unittest.main()

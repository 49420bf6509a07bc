"""The benchmark leaves out no command or route, and judges its figures."""

import dataclasses
import pathlib
import re
import unittest
import unittest.mock

from bench.growth import coverage, growth_bench, suites
from bench.growth.rig import Rig, Sample, Usage
from bench.growth.steps import Step, Suite


def row(work: str, usual: float, large: float, stall: float = 0,
        requests: tuple[int, int] = (0, 0)) -> growth_bench.Row:
    return growth_bench.Row(
        work, 10, Sample({"master": Usage(usual)}, requests[0]),
        Sample({"master": Usage(large, stall=stall)}, requests[1]))


class CoverageTest(unittest.TestCase):
    def gaps(self, *added: str, removed: str = "") -> list[str]:
        existing = coverage.operations(pathlib.Path.cwd())
        existing = [each for each in (*existing, *added) if each != removed]
        return coverage.gaps(existing, suites.all_suites(existing))

    def test_each_command_and_route_has_a_row_or_a_reason(self) -> None:
        self.assertEqual(self.gaps(), [])

    def test_a_new_command_or_change_needs_one(self) -> None:
        for each in ("mesos frobnicate", "marathon POST /v2/quorate/new",
                     "marathon POST /v2/quorate/projects{id}::new"):
            [gap] = self.gaps(each)
            self.assertIn(each + " is not measured", gap)

    def test_a_new_list_is_measured_by_itself(self) -> None:
        self.assertEqual(self.gaps("chronos GET /new"), [])

    def test_a_removed_command_leaves_no_row_or_reason(self) -> None:
        for each in "mesos ps", "mesos init":
            [gap] = self.gaps(removed=each)
            self.assertIn(each + ", which does not exist", gap)

    def test_the_rows_of_a_suite_have_distinct_names(self) -> None:
        for suite in suites.all_suites(coverage.operations(pathlib.Path.cwd())):
            names = [step.name for step in suite.steps if step.name]
            self.assertCountEqual(names, set(names))


class StepsTest(unittest.TestCase):
    def outcome(self, only: str, *steps: Step) -> growth_bench.Outcome:
        return growth_bench.run_steps(
            unittest.mock.MagicMock(size=10),
            growth_bench.select(Suite("s", 1, steps), re.compile(only)))

    def test_only_a_failed_change_ends_its_suite(self) -> None:
        def fail(rig: Rig) -> None:
            raise KeyError("missing")

        outcome = self.outcome(
            "", Step("read", fail, changes=False), Step("next", id),
            Step("change", fail), Step("last", id))
        self.assertEqual(list(outcome.samples), ["s: next"])
        self.assertEqual(outcome.failures, [
            f"s: {name} fails at the size 10: KeyError: 'missing'"
            for name in ("read", "change")])

    def test_a_row_needs_only_the_changes_before_it(self) -> None:
        ran: list[str] = []

        def step(name: str, changes: bool) -> Step:
            return Step(name, lambda rig: ran.append(name), changes=changes)

        outcome = self.outcome("c", step("a", True), step("b", False),
                               step("c", False), step("d", True))
        self.assertEqual(ran, ["a", "c"])
        self.assertEqual(list(outcome.samples), ["s: c"])


class ReportTest(unittest.TestCase):
    def test_noise_has_a_floor(self) -> None:
        self.assertEqual(growth_bench.faults([row("a", 0.001, 0.1)]), [])

    def test_growth_requests_and_stalls_are_faults(self) -> None:
        self.assertEqual(
            growth_bench.faults([row("a", 0.1, 2), row("b", 1, 10, stall=1.5),
                                 row("c", 1, 1, requests=(10, 300))]),
            ["a grows 20-fold", "c grows 30-fold",
             "master stalls for 1.5 s in b"])

    def test_the_limit_follows_the_job(self) -> None:
        self.assertEqual(growth_bench.faults([
            dataclasses.replace(row("a", 1, 3), is_constant=True),
            dataclasses.replace(row("b", 1, 20), rewriters=("master",)),
            dataclasses.replace(row("c", 1, 20), rewriters=("chronos",)),
            dataclasses.replace(row("d", 1, 40), rewriters=("master",)),
        ]), ["a grows 3-fold", "c grows 20-fold", "d grows 40-fold"])

    def test_the_worst_row_is_first(self) -> None:
        lines = growth_bench.report([row("fine", 1, 9), row("bad", 1, 50)])
        self.assertEqual([line.split()[0] for line in lines[1:3]],
                         ["bad", "fine"])


if __name__ == "__main__":
    unittest.main()

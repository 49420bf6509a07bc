"""./dev sim builds the suites of the chosen scenarios, and no others."""

import os
import pathlib
import subprocess
import unittest

from scenarios.tools import suites

PROGRAM = pathlib.Path("scenarios/scenarios").resolve()


class SuitesTest(unittest.TestCase):
    def setUp(self):
        # In the runfiles, this file is a link into the checkout.
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(pathlib.Path(__file__).resolve().parents[2])

    def test_the_sources_name_every_scenario(self):
        listed = subprocess.check_output([PROGRAM, "--list"], text=True)
        names = {line.split()[0] for line in listed.splitlines()}
        self.assertGreater(len(names), 100)
        self.assertEqual(names - suites.suites_by_name().keys(), set())

    def test_one_suite_has_a_program_of_its_own(self):
        for flags in (["--scenario=Swarm.Store", "--seeds=2"],
                      ["--scenario", "Swarm.Sto", "--scenario=Swarm.Store"]):
            self.assertEqual(suites.program(flags), ["//scenarios/store:sim"])

    def test_several_suites_are_linked_together(self):
        self.assertEqual(
            suites.program(["--scenario=Swarm.Sto"]),
            ["//scenarios:chosen", "--define=scenarios/storage=chosen",
             "--define=scenarios/store=chosen"])

    def test_anything_else_needs_the_whole_program(self):
        for flag in "--scenario=all", "--scenario=Swarm.Log,typo", "--list":
            self.assertEqual(suites.program([flag]), ["//scenarios:scenarios"])


if __name__ == "__main__":
    unittest.main()

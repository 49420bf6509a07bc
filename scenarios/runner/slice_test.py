"""Successive commits run every seed or scenario of a sliced test."""

import pathlib
import subprocess
import tempfile
import unittest


class SliceTest(unittest.TestCase):
    def seeds(self, commits, total, **variables):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "commits").write_text("%d\n" % commits)
        flags = subprocess.check_output(
            ["scenarios/runner/slice.sh", "echo", folder / "commits", "7",
             str(total)], text=True,
            env={"PATH": "/usr/bin:/bin", **variables}).splitlines()[-1]
        first, count = (int(flag.split("=")[1]) for flag in flags.split())
        self.assertGreater(count, 0)
        return range(first, first + count)

    def test_twenty_commits_cover_all_seeds(self):
        for total in 5, 19, 37, 197:
            seen = {seed for commits in range(1013, 1033)
                    for seed in self.seeds(commits, total)}
            self.assertEqual(seen, set(range(7, 7 + total)))

    def test_one_commit_runs_a_twentieth(self):
        self.assertEqual(len(self.seeds(1013, 200)), 10)

    def test_one_slice_is_everything(self):
        self.assertEqual(self.seeds(1013, 37, QUORATE_SLICES="1"), range(7, 44))

    def test_twenty_commits_run_each_scenario_once(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        program = folder / "program"
        program.write_text('#!/bin/sh\n[ "$1" != --list ] || exec seq 100\n'
                           'echo "$1"\n')
        program.chmod(0o755)
        seen = []
        for commits in range(1013, 1033):
            (folder / "commits").write_text(f"{commits}\n")
            flag = subprocess.check_output(
                ["scenarios/runner/scenario_slice.sh", program,
                 folder / "commits"], text=True).splitlines()[-1]
            seen += filter(None, flag.removeprefix("--scenario=").split(","))
        self.assertEqual(sorted(map(int, seen)), list(range(1, 101)))


if __name__ == "__main__":
    unittest.main()

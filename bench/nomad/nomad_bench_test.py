"""The benchmark still drives Quorate, and reports what it has measured."""

import os
import subprocess
import sys
import tempfile
import unittest

from bench.nomad import nomad_bench
from prod.e2e.harness import rights


def run(*flags, **environment):
    return subprocess.run(
        [sys.executable, "-B", "-m", "bench.nomad.nomad_bench",
         "--programs=prod", *flags],
        env={**os.environ, **environment}, capture_output=True, text=True)


class NomadBenchTest(unittest.TestCase):
    def test_the_table_has_medians_and_their_ratio(self):
        rounds = {
            "Nomad": [{"post": 0.1}, {"post": 0.24}, {"post": 9}],
            "Quorate": [{"post": 0.008, "rate": 0.25}] * 3,
        }
        self.assertEqual(
            nomad_bench.table(rounds, ["post", "rate"], 1).splitlines()[2:],
            ["| post an app, until its process runs | 240 ms | 8.00 ms "
             "| 30.0 |",
             "| `true` tasks a second |  | 25.0 % of bare spawns |  |"])

    def test_says_how_to_get_nomad(self):
        result = run(PATH="/nonexistent")
        self.assertEqual(result.returncode, 1)
        self.assertIn("conda-forge", result.stderr)

    @rights.needs("user-namespaces")
    def test_the_sandbox_keeps_only_the_path_and_tmpdir(self):
        script = ("import os; from bench.nomad import sandbox; "
                  "sandbox.enter(); "
                  "print(os.getenv('TMPDIR'), os.getenv('NOMAD_ADDR'))")
        with tempfile.TemporaryDirectory() as folder:
            result = subprocess.run(
                [sys.executable, "-B", "-c", script], capture_output=True,
                env={**os.environ, "TMPDIR": folder, "NOMAD_ADDR": "x"},
                text=True)
        self.assertEqual(result.stdout, f"{folder} None\n", result.stderr)

    @rights.needs("user-namespaces")
    def test_measures_quorate(self):
        result = run("--only-quorate", "--rounds=1", "--row=start",
                     "--row=post", "--row=replace", "--row=replace-again")
        self.assertEqual(result.returncode, 0, result.stderr)
        for row in "process runs", "killed task", "first task runs", "each":
            self.assertRegex(result.stdout, row + r" \|  \| [\d.,]+ m?s \|")


if __name__ == "__main__":
    unittest.main()

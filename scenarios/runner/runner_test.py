"""What `./dev sim` prints and exits with, for runs that fail in every way."""
import json
import os
import pathlib
import pty
import re
import signal
import subprocess
import tempfile
import time
import unittest

PROGRAM = pathlib.Path.cwd() / "scenarios/runner/broken_stories"


def run(*arguments):
    return subprocess.run([PROGRAM, *arguments], text=True,
                          capture_output=True, check=False, timeout=60)


class RunnerTest(unittest.TestCase):
    def assert_failure(self, result, code, *texts):
        self.assertEqual(result.returncode, code, result.stderr)
        for text in texts:
            self.assertIn(text, result.stderr)

    def test_passes(self):
        result = run("--scenario=Broken.Passes", "--seeds=20")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("1 passed, 0 failed", result.stdout)
        self.assertIn("20 runs", result.stdout)

    def test_one_seed_prints_its_steps(self):
        waits = "--scenario=Broken.Waits"
        # The report of its failure has them too.
        self.assertEqual(run(waits, "--seed=7").stderr.count("s  > awaits "), 2)
        self.assertEqual(run(waits, "--seeds=1").stderr.count("s  > awaits "), 1)

    def test_the_list_has_descriptions_only_for_people(self):
        one = ("--list", "--scenario=Broken.PassesToo")
        self.assertEqual(run(*one).stdout, "Broken.PassesToo\n")
        self.assertEqual(
            run(*one, "--verbose").stdout,
            "Broken.PassesToo\n    Its name begins like another one.\n")

    def test_a_name_in_another_case_gets_a_suggestion(self):
        self.assert_failure(run("--scenario=broken"), 2, "try 'Broken'")

    def test_values_may_follow_their_flags(self):
        result = run("--scenario", "Broken.Passes", "--seed", "7")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("1 passed, 0 failed", result.stdout)

    def test_an_extra_fault_that_strikes_nobody(self):
        story = ("--scenario=Broken.HasAHost", "--seed=7")
        self.assertEqual(run(*story, "--extra_fault=1:sleep:node1").returncode,
                         0)
        # No such step, nobody of that name, no program that could be killed.
        for fault in ("99:sleep:node1", "1:sleep:nobody", "1:sleep:no body",
                      "1:kill:node1", "99:major"):
            with self.subTest(fault=fault):
                self.assert_failure(
                    run(*story, "--extra_fault=" + fault), 4,
                    "Broken.HasAHost failed with seed 7", "was not injected",
                    "--seed=7 --extra_fault='%s'" % fault)

    def test_one_more_fault_at_each_step(self):
        result = run("--scenario=Broken.HasAHost,Broken.Passes",
                     "--extra_fault=each", "--seeds=2", "--jobs=3", "--json")
        self.assertEqual(result.returncode, 0, result.stderr)
        summary = json.loads(result.stdout)
        # Two steps: the story, and two runs more for each.
        self.assertEqual(summary["scenarios"]["Broken.HasAHost"]["runs"], 10)
        self.assertEqual(summary["scenarios"]["Broken.Passes"]["runs"], 6)

    def test_the_steps_that_matter(self):
        """A crash is told with the fault that has led to it."""
        story = "--scenario=Broken.IsFragile"
        steps = set()
        for seed in (3, 4, 7):
            result = run(story, "--seed=%d" % seed, "--extra_fault=each",
                         "--keep_going", "--json")
            summary = json.loads(result.stdout)
            self.assertEqual(summary["runs"], 1 + 2 * 3)
            self.assertEqual(summary["result"], "crash")
            for failure in summary["failures"]:
                fault = re.search("--extra_fault='(.*)'$", failure["replay"])[1]
                step, kind, host = fault.split(":")
                self.assertEqual(host, "node1")
                heavy = kind in ("power-loss", "sleep")
                steps.add((int(step), heavy))
                self.assert_failure(
                    run(story, "--seed=%d" % seed, "--extra_fault=" + fault), 5,
                    "suffers extra fault " + fault,
                    "Broken.IsFragile %d/%s  # WHY" % (seed, fault))
        self.assertEqual(steps, {(0, False), (0, True), (1, False), (1, True)})

    def test_a_failed_step_is_the_last_unless_told(self):
        story = ("--scenario=Broken.IsFragile", "--seeds=1", "--jobs=1",
                 "--extra_fault=each", "--json")
        for more, runs in [((), 2), (("--extra_fault_steps=1",), 2),
                           (("--keep_going",), 7),
                           (("--keep_going", "--extra_fault_steps=1"), 3)]:
            with self.subTest(more):
                summary = json.loads(run(*story, *more).stdout)
                self.assertEqual(summary["runs"], runs)

    def test_kinds_of_failures(self):
        for story, code, text in [
                ("Violates", 1, "two\tleaders\nin one epoch"),
                ("Waits", 3, "not within 10s"),
                ("Expects", 4, "does not hold"),
                ("Checks", 5, "Check failed: 1 == 2 (1 vs. 2) as planned"),
                ("Dies", 5, "died of signal 9")]:
            for jobs in ("--jobs=3", "--jobs=1"):
                with self.subTest(story=story, jobs=jobs):
                    self.assert_failure(
                        run("--scenario=Broken." + story, "--seeds=5", jobs),
                        code, text, "failed with seed",
                        "./dev sim --scenario=Broken.%s --seed=" % story)

    def test_a_report_has_the_faults_and_leaders_but_no_packets(self):
        result = run("--scenario=Broken.Leads", "--seeds=2", "--jobs=1")
        self.assert_failure(
            result, 4, "does not hold throughout 10s: !leads",
            "1.000 s  node1 leads", "all faults: kill 1")
        self.assertNotIn("receives data", result.stderr)
        self.assertNotIn("too late", result.stderr)

    def test_a_shrunk_failure_is_reported_once(self):
        result = run("--scenario=Hunted.Swarm", "--seeds=1",
                     "--shrink_seconds=30")
        self.assert_failure(result, 1, "--set=kill=1,pause=0")
        self.assertEqual(result.stderr.count("Replay it with:"), 1)

    def test_a_check_tells_the_last_events(self):
        self.assert_failure(run("--scenario=Broken.Checks", "--seed=7"), 5,
                            "The last events:", "node1          beats",
                            "broken_scenarios.cc")

    def test_whoever_is_killed_leaves_the_last_events(self):
        self.assert_failure(run("--scenario=Broken.Dies", "--seed=7"), 5,
                            "The last events:", "2.000000  node1          kill",
                            "node1          beats")

    def test_a_run_without_an_end(self):
        self.assert_failure(
            run("--scenario=Broken.NeverEnds", "--seeds=2",
                "--run_timeout=500ms"), 3, "--run_timeout", "500ms",
            "node1          beats")

    def test_not_deterministic(self):
        result = run("--scenario=Broken.Differs", "--seeds=1",
                     "--check_determinism")
        self.assert_failure(result, 6, "not deterministic", "The runs part at",
                            "has run")
        self.assertEqual(run("--scenario=Broken.Passes", "--seeds=3",
                             "--check_determinism").returncode, 0)

    def test_also_failures_have_to_be_the_same(self):
        self.assert_failure(
            run("--scenario=Broken.FailsDifferently", "--seeds=1",
                "--check_determinism"), 6, "not deterministic",
            "and fails: failure 1", "and fails: failure 2")
        self.assert_failure(
            run("--scenario=Broken.Violates", "--seeds=1",
                "--check_determinism"), 1, "two\tleaders")

    def test_hashes_that_cannot_be_written(self):
        self.assertEqual(
            run("--scenario=Broken.Passes", "--seeds=1",
                "--hashes=/dev/full").returncode, 2)

    def test_the_most_serious_failure_counts(self):
        several = "Broken.Expects,Broken.Waits,Broken.Checks,Broken.Violates"
        self.assertEqual(
            run("--scenario=" + several, "--seeds=5").returncode, 1)

    def test_of_kept_seeds_too(self):
        with tempfile.TemporaryDirectory() as folder:
            kept = pathlib.Path(folder) / "seeds.txt"
            kept.write_text("Broken.Passes 1  # passes\n"
                            "Broken.Waits 2  # never comes\n"
                            "Broken.Expects 3  # three is too much\n",
                            encoding="utf-8")
            hashes = pathlib.Path(folder) / "hashes"
            result = run("--seeds_file=%s" % kept, "--hashes=%s" % hashes)
            self.assertRegex(hashes.read_text(encoding="utf-8"),
                             r"^Broken.Passes\t1\t\w{16}\t3\n.*\n.*\n$")
        self.assert_failure(result, 3, "not within 10s",
                            "It was kept because: three is too much")
        self.assertEqual(result.stdout, "1 passed, 2 failed\n")

    def test_a_failed_story_stops_unless_told(self):
        for more, failed in [((), 1), (("--keep_going",), 8)]:
            result = run("--scenario=Broken.Expects", "--seeds=10", "--jobs=1",
                         "--json", *more)
            summary = json.loads(result.stdout)
            self.assertEqual(summary["scenarios"]["Broken.Expects"]["failed"],
                             failed)
            self.assertEqual(summary["exit_code"], 4)

    def test_json(self):
        result = run("--scenario=Broken.Passes,Broken.Violates", "--seeds=4",
                     "--json", "--jobs=2")
        summary = json.loads(result.stdout)
        self.assertEqual(summary["result"], "violation")
        failure = summary["failures"][0]
        self.assertEqual(failure["scenario"], "Broken.Violates")
        self.assertEqual(failure["cause"], "two\tleaders\nin one epoch")
        self.assertGreaterEqual(summary["faults"]["kill"], 12)
        self.assertIn("node beats", summary["marks"])
        self.assertIn("event: beat", summary["marks"])

    def test_how_many_processes_makes_no_difference(self):
        with tempfile.TemporaryDirectory() as folder:
            texts = []
            for jobs in (0, 1, 4):
                path = pathlib.Path(folder) / str(jobs)
                run("--scenario=Broken.Passes", "--seeds=30",
                    "--jobs=%d" % jobs, "--hashes=%s" % path)
                texts.append(path.read_text())
        self.assertEqual(len(texts[0].splitlines()), 30)
        self.assertEqual(texts[0], texts[1])
        self.assertEqual(texts[0], texts[2])

    def test_a_crash_is_shown_as_well(self):
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder) / "run.html"
            run("--scenario=Broken.Checks", "--seeds=3", "--html=%s" % path)
            page = path.read_text()
        self.assertIn("as planned", page)
        self.assertIn('"verdict":"crash"', page)

    def test_no_page_is_left_where_nothing_fails(self):
        with tempfile.TemporaryDirectory() as folder:
            result = run("--scenario=Broken.Passes", "--seeds=3",
                         "--html=%s/run.html" % folder)
            self.assertEqual(result.returncode, 0, result.stderr)
            self.assertEqual(os.listdir(folder), [])

    def test_fresh_seeds_until_it_is_interrupted(self):
        leader, follower = pty.openpty()
        with subprocess.Popen(
                [PROGRAM, "--scenario=Broken.Passes", "--minutes=5",
                 "--jobs=2"], text=True, stdout=subprocess.PIPE,
                stderr=follower) as process:
            os.close(follower)
            shown = b""
            while b"marks" not in shown:
                shown += os.read(leader, 1000)
            process.send_signal(signal.SIGINT)
            begun = time.monotonic()
            output = process.stdout.read()
            self.assertEqual(process.wait(), 0)
        os.close(leader)
        self.assertLess(time.monotonic() - begun, 30)
        self.assertRegex(shown.decode(), r"the first seed is \d+")
        self.assertRegex(shown.decode(), r"\r\d+ runs, [\d.]+/s, ")
        self.assertIn("1 passed, 0 failed", output)

    def test_wrong_command_lines(self):
        for arguments, text in [
                (["--scenario=Nothing"], "no scenario is called"),
                (["--nonsense"], "--help"),
                (["--scenario=all", "--seed=1", "--html=/nowhere/x.html"],
                 "name one scenario"),
                (["--seed=1", "--scenario=Broken.Passes",
                  "--html=/nowhere/x.html"], "cannot write /nowhere/x.html")]:
            with self.subTest(arguments):
                self.assert_failure(run(*arguments), 2, text)


if __name__ == "__main__":
    unittest.main()

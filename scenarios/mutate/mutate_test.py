"""Draws mutants from a small C++ sample, compiles them, and scores them."""

import collections
import contextlib
import io
import pathlib
import subprocess
import tempfile
import unittest

from scenarios.mutate import reach, report
from scenarios.mutate.added_lines import added_lines, is_on
from scenarios.mutate.draw import draw, draw_uniformly, number_all, relocate
from scenarios.mutate.mutant import Error
from scenarios.mutate.options import parse_options
from scenarios.mutate.rewrite import rewrite
from scenarios.mutate.saved_draw import SavedDraw, read_draw
from scenarios.mutate.simulator import Simulator
from scenarios.mutate.sites import find_sites
from scenarios.mutate.sources import SiteCache, find_sites_in_unit
from scenarios.mutate.survey import survey
from scenarios.mutate.trial import Fate, try_mutant

HERE = "scenarios/mutate"
SAMPLE = f"{HERE}/testdata/account.cc"
FILES = {SAMPLE: pathlib.Path(SAMPLE).read_bytes()}
FLAGS = ["-std=c++20", "-I."]


def parser_of(files):
    return lambda paths: find_sites({p: files[p] for p in paths}, FLAGS)


def draw_sample(count, seed=1):
    return draw({"sample": FILES}, count, seed, parser_of(FILES))


def switches_of(files):
    return number_all({"sample": files}, find_sites(files, FLAGS))


class DrawTest(unittest.TestCase):
    def test_sites_leave_out_logging_metrics_checks_and_constants(self):
        self.assertEqual(
            [(m.site.line, m.site.operator.value, m.site.text)
             for m in draw_sample(1000) if m.site.operator != "boundary"],
            [(24, "or", "amount < 0"),
             (25, "or", "amount > balance_"),
             (26, "exit", "return false"),
             (32, "assignment", "balance_ -= amount"),
             (33, "field", "record_.set_balance(balance_)"),
             (38, "and", "fee != nullptr"),
             (38, "and", "*fee != 0"),
             (38, "call", "RETURN_IF_ERROR(Withdraw(*fee) ? 0 : 1)"),
             (39, "assignment", "--balance_"),
             (42, "assignment", "closed_ = true"),
             (44, "call", "Audit()"),
             (46, "call", "mark(true)"),
             (50, "assignment", "audits_ = 1")])

    def test_a_macro_of_several_statements_has_no_sites(self):
        files = {"a.cc": b"#include <glog/logging.h>\n"
                         b"void F(int& x) { LOG_EVERY_N(INFO, 9); x = 1; }\n"}
        self.assertEqual(
            [site.text for site in find_sites(files, FLAGS)["a.cc"]], ["x = 1"])

    def test_a_generic_lambda_has_its_sites_once(self):
        files = {"a.cc": b"int F(int x) { return [&](auto) { return x > 0; }"
                         b"(1); }\n"}
        self.assertEqual([s.site.function for s in switches_of(files)], ["F"])

    def test_the_seed_fixes_the_draw(self):
        self.assertEqual(draw_sample(4, seed=1), draw_sample(4, seed=1))
        self.assertNotEqual(draw_sample(4, seed=1), draw_sample(4, seed=2))

    def test_directories_share_a_draw_that_parses_only_what_it_needs(self):
        code = b"void F%d(int& x) { x = 1; x = 2; x = 3; }\n"
        files = {f"{d}/{i}.cc": code % i for d in "ab" for i in range(50)}
        parsed = []

        def parse(paths):
            parsed.extend(paths)
            return parser_of(files)(paths)

        mutants = draw({d: {p: files[p] for p in files if p[0] == d}
                        for d in "ab"}, 5, 1, parse)
        self.assertEqual(collections.Counter(m.directory for m in mutants),
                         {"a": 3, "b": 2})
        self.assertEqual(set(parsed), {m.site.file for m in mutants})

    def test_a_saved_draw_follows_an_edit(self):
        mutants = draw_sample(1000)
        with tempfile.TemporaryDirectory() as directory:
            path = pathlib.Path(directory, "draw.json")
            SavedDraw(mutants, [2]).write(path)
            self.assertEqual(read_draw(path), SavedDraw(mutants, [2]))
        edited = {SAMPLE: b"\n" + FILES[SAMPLE].replace(b"audits_ = 1;", b"")}
        self.assertEqual(
            [(m.number, m.site.begin - 1)
             for m in relocate(mutants, edited, parser_of(edited))],
            [(m.number, m.site.begin) for m in mutants[:-1]])

    def test_a_file_that_does_not_compile_is_an_error(self):
        with self.assertRaisesRegex(Error, "a.cc: .*undeclared"):
            find_sites({"a.cc": b"void F() { G(); }"}, FLAGS)

    def test_a_file_may_need_the_rest_of_its_unit(self):
        unit = {"a.cc": b"void G();\n", "b.cc": b"void F() { G(); }\n"}
        sites = find_sites_in_unit(unit, ["b.cc"], FLAGS)
        self.assertEqual({path: [site.text for site in sites[path]]
                          for path in sites}, {"b.cc": ["G()"]})

    def test_wrong_command_lines_are_refused(self):
        for line in ("--survivors", "--seed=1 --only=1 core/log", "--budget=0",
                     "core core/log", "../core", "--mutants=10001", "--reach",
                     "--runs=5", "--seed=1 --survivors --since=HEAD"):
            with self.subTest(line), self.assertRaises(SystemExit), \
                    contextlib.redirect_stderr(io.StringIO()):
                parse_options(line.split())


class SinceTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))

    def test_moved_and_renamed_code_is_not_added(self):
        lines = [f"int a_variable_with_the_number_{i};\n" for i in range(20)]
        (self.root / "old.cc").write_text("".join(lines))
        for command in ("init", "add .", "commit -m old"):
            subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@b",
                            *command.split()], cwd=self.root, check=True,
                           capture_output=True)
        (self.root / "old.cc").unlink()
        (self.root / "a.cc").write_text("".join(["int a;\n ", *lines[4:]]))
        (self.root / "b.cc").write_text(" ".join([*lines[:4], "int b;\n"]))
        self.assertEqual(added_lines(self.root, self.root, "HEAD"),
                         {"a.cc": {1}, "b.cc": {5}})

    def test_a_line_selects_its_sites(self):
        self.assertEqual({s.site.text for s in switches_of(FILES)
                          if is_on(s.site, FILES[SAMPLE], {25, 44})},
                         {"amount > balance_", "Audit()"})

    def test_numbers_do_not_depend_on_other_files(self):
        more = {"a.cc": b"void F(int& x) { x = 1; }\n"} | FILES
        self.assertEqual(switches_of(more)[1:], switches_of(FILES))

    def test_each_form_of_a_condition_counts_once_and_compiles(self):
        code = b"""int F(int* p, int a, int b) {
          if (int* q = a ? p : nullptr) return *q;
          if (int c = a; c < b) return 1;
          while (true) if (!(a == 1 && (b == 2 || b == 3))) return 2;
        }"""
        switches = switches_of({"a.cc": code})
        self.assertEqual([s.site.text for s in switches if s.site.is_condition],
                         ["int* q = a ? p : nullptr", "a", "c < b", "a == 1",
                          "b == 2", "b == 3"])
        find_sites({"a.cc": rewrite(code, switches)}, FLAGS)

    def test_sites_are_cached_until_their_file_changes(self):
        sites = find_sites(FILES, FLAGS)
        SiteCache(self.root).write(SAMPLE, FILES[SAMPLE], sites[SAMPLE])
        self.assertEqual(SiteCache(self.root).read(FILES), sites)
        self.assertEqual(SiteCache(self.root).read({SAMPLE: b""}), {})


class ScoreTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = pathlib.Path(
            cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.switches = switches_of(FILES)
        mutants = draw_uniformly(cls.switches, 1000, seed=1)
        (directory / "account.cc").write_bytes(
            rewrite(FILES[SAMPLE], cls.switches))
        subprocess.run(
            ["clang++-19", *FLAGS, "-w", "-o", directory / "sim",
             directory / "account.cc", f"{HERE}/testdata/account_main.cc",
             f"{HERE}/fork_server.cc", f"{HERE}/switches.cc"], check=True)
        with Simulator(directory / "sim", 2, cls.switches) as simulator:
            cls.reach = reach.measure(simulator, "Account", 0, 3)
            cls.broken = reach.measure(simulator, "Broken", 7, 2)
            cls.runs = survey(simulator, ["Account", "Broken"],
                              [m.number for m in mutants], 0, cpu_seconds=0.05)
            cls.results = [(m, try_mutant(simulator, m.number, cls.runs, 10))
                           for m in mutants]
            cls.hurried = try_mutant(
                simulator, cls.find("drops `closed_ = true`")[0].number,
                cls.runs, budget=0.001)

    @classmethod
    def find(cls, change):
        (result,) = [r for r in cls.results if r[0].site.change() == change]
        return result

    def test_the_reach_lists_conditions_that_lack_a_value(self):
        lines = reach.describe(self.switches, self.reach, []).splitlines()
        self.assertEqual(lines[:-2], [f"{SAMPLE} Withdraw",
                                      "    24 never true: amount < 0",
                                      f"{SAMPLE} Close",
                                      "    38 never true: fee != nullptr",
                                      "    38 never evaluated: *fee != 0",
                                      "    41 never false: closed"])

    def test_a_waiver_needs_a_reason_and_an_unreached_condition(self):
        entries = (f"  {SAMPLE} Close\n  {SAMPLE} Withdraw amount > balance_\n"
                   "  elsewhere\n")
        text = reach.describe(self.switches, self.reach,
                              reach.parse_waivers("Why.\n" + entries, [HERE]))
        self.assertRegex(text, r"< 0\n.*nothing: .* > balance_\n3 runs")
        self.assertRegex(text, "6 conditions: 2 .*, 3 listed .*, 1 unlisted")
        with self.assertRaisesRegex(Error, ":3 has no reason"):
            reach.parse_waivers("Why.\n\n" + entries, [HERE])

    def test_the_reach_names_failures_and_skips_scripted_seeds(self):
        self.assertRegex(self.broken.summary, "seed=7.*\n.*seed=9.*\n2 runs")

    def test_the_switches_alone_change_nothing(self):
        self.assertEqual({(run.swarm, run.passed) for run in self.runs},
                         {("Account", True), ("Broken", False)})

    def test_a_catch_is_named_and_ends_the_trial(self):
        for change, ending in {
            "drops `balance_ -= amount`": "violation",
            "drops `return false`": "violation",
            "takes `amount > balance_` as false": "violation",
            "has >= for > in `amount > balance_`": "violation",
            "takes `fee != nullptr` as true": "crash",
            "drops `--balance_`": "hang",
        }.items():
            with self.subTest(change):
                verdict = self.find(change)[1]
                self.assertEqual((verdict.fate, verdict.ending, verdict.runs),
                                 (Fate.CAUGHT, ending, 1))

    def test_a_survivor_says_whether_it_had_an_effect(self):
        stored = self.find("drops `record_.set_balance(balance_)`")[1]
        self.assertEqual(stored.fate, Fate.NOT_NOTICED)
        self.assertEqual(stored.runs_with_effect, stored.runs)
        closed = self.find("drops `closed_ = true`")[1]
        self.assertEqual(closed.runs_with_effect, 0)
        self.assertGreater(closed.runs, 1)

    def test_a_mutant_that_would_decide_nothing_is_not_run(self):
        verdict = self.find("takes `amount < 0` as false")[1]
        self.assertEqual((verdict.fate, verdict.runs), (Fate.NOT_NOTICED, 0))

    def test_the_budget_ends_a_trial(self):
        self.assertEqual(self.hurried.runs, 1)

    def test_a_seed_that_fails_without_the_mutant_catches_nothing(self):
        self.assertEqual(self.find("drops `audits_ = 1`")[1].fate,
                         Fate.NOT_REACHED)

    def test_the_report_has_the_score_and_the_survivors(self):
        text = report.full_report(self.runs, self.results)
        self.assertRegex(text, r"\nsample +15 +4 +5 +6\n")
        self.assertIn("Catches: violation 4, crash 1, hang 1", text)
        self.assertIn(f"{SAMPLE}:44 Close drops `Audit()`\n     not reached",
                      text)
        self.assertIn("Broken --seed=0, violation: it always fails\n", text)

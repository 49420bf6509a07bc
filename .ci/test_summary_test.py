"""CI trusts the count: nothing that did not pass may be missing from it."""

import contextlib
import io
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

import test_summary


def configured(label, size="SMALL"):
    return json.dumps({
        "id": {"targetConfigured": {"label": label}},
        "configured": {"testSize": size} if size else {},
    })


def summary(label, status):
    return json.dumps({
        "id": {"testSummary": {"label": label}},
        "testSummary": {"overallStatus": status},
    })


class OutcomesTest(unittest.TestCase):
    def test_counts_what_passed_and_what_did_not(self):
        events = [configured(label) for label in ("//a", "//b", "//c", "//d")]
        events += [summary("//a", "PASSED"), summary("//b", "FAILED"),
                   summary("//c", "TIMEOUT"), summary("//d", "FLAKY")]
        self.assertEqual(
            test_summary.outcomes(events),
            {"//a": True, "//b": False, "//c": False, "//d": True})

    def test_a_test_that_does_not_build_has_failed(self):
        self.assertEqual(
            test_summary.outcomes([configured("//a")]), {"//a": False})

    def test_an_excluded_test_is_not_counted(self):
        slow = json.loads(configured("//a"))
        slow["configured"]["tag"] = ["local", "slow"]
        events = [json.dumps(slow), configured("//b")]
        self.assertEqual(test_summary.outcomes(events, ["slow"]),
                         {"//b": False})

    def test_libraries_are_no_tests(self):
        self.assertEqual(
            test_summary.outcomes([configured("//a", size=None)]), {})

    def test_no_events_at_all(self):
        self.assertEqual(test_summary.read("/nonexistent"), [])
        self.assertEqual(test_summary.outcomes([]), {})


PYTHON_CASES = """
import unittest

class Some(unittest.TestCase):
    def test_runs(self):
        pass

    def test_mounts(self):
        self.skipTest("no\\nmounts")
"""
GTEST_LOG = """\
[ RUN      ] Modes/Limits.Memory/0
prod/containers/isolation_test.cc:68: Skipped
cgroups are read-only
[  SKIPPED ] Modes/Limits.Memory/0, where GetParam() = 1 (3 ms)
[ RUN      ] Limits.Files
[       OK ] Limits.Files (1 ms)
[  PASSED  ] 1 test.
[  SKIPPED ] 1 test, listed below:
[  SKIPPED ] Modes/Limits.Memory/0, where GetParam() = 1
"""


class SkipsTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))

    def python_log(self, source):
        (self.folder / "some_test.py").write_text(source)
        return subprocess.check_output(
            [pathlib.Path("third_party/python_test.sh").absolute(),
             "some_test.py"], cwd=self.folder, env={"PATH": os.defpath},
            stderr=subprocess.STDOUT, text=True)

    def summarize(self, *flags, **logs):
        """Bazel says that each test has passed. A log of None is missing."""
        events = []
        for name, text in logs.items():
            log = self.folder / (name + " test.log")
            if text is not None:
                log.write_text(text)
            events += [summary("//" + name, "PASSED"), json.dumps({
                "id": {"testResult": {"label": "//" + name}},
                "testResult": {"testActionOutput": [
                    {"name": "test.log", "uri": log.as_uri()}]}})]
        (self.folder / "events").write_text("\n".join(events))
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            status = test_summary.main([*flags, str(self.folder / "events")])
        return status, [line.strip() for line in printed.getvalue().splitlines()]

    def test_each_skip_is_named_with_its_cause(self):
        whole = "def setUpModule():\n    raise unittest.SkipTest('no root')\n"
        self.assertEqual(self.summarize(
            a=self.python_log(PYTHON_CASES), b=GTEST_LOG, c="OK\n",
            d=self.python_log(PYTHON_CASES + whole)), (0, [
                "SKIPPED //a: no mounts", "Some.test_mounts",
                "SKIPPED //b: cgroups are read-only", "Modes/Limits.Memory/0",
                "SKIPPED //d: no root", "setUpModule (some_test)",
                "1 passed, 0 failed, 3 skipped"]))

    def test_an_unlisted_skip_fails(self):
        listing = self.folder / "expected"
        listing.write_text("# Comment\n\n//a  cgroups are\n//b  no IPv6\n")
        flag = "--expected-skips=%s" % listing
        self.assertEqual(self.summarize(flag, a=GTEST_LOG)[0], 0)
        status, lines = self.summarize(flag, a=GTEST_LOG, b=GTEST_LOG,
                                       c=GTEST_LOG)
        self.assertEqual((status, lines[-1]),
                         (1, "0 passed, 2 failed, 1 skipped"))
        self.assertRegex(lines[-3], "^FAILED  //b: .* does not list its skip")

    def test_a_missing_log_proves_nothing(self):
        self.assertEqual(self.summarize(a=None)[1][-1],
                         "0 passed, 0 failed, 1 skipped")


if __name__ == "__main__":
    unittest.main()

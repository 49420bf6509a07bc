#!/usr/bin/env python3
"""Prints `N passed, N failed, N skipped` for a run of `bazel test`.

usage: test_summary.py [--expected-skips=FILE] BUILD_EVENTS_JSON [EXCLUDED_TAG]

Reads what --build_event_json_file wrote. A test that could not be built, or
did not run for another reason, has failed. One that has left out any case
counts as skipped, and is named with those cases and the cause. With FILE, a
skip that is not listed there fails. The exit status is 1 if a test has failed.
"""

import json
import re
import sys
import textwrap
import urllib.parse

PASSED = ("PASSED", "FLAKY")
# What third_party/python_test.sh and GoogleTest print for a skipped case.
SKIPS = (
    re.compile(r"^SKIPPED CASE (?P<case>.*?) BECAUSE ?(?P<cause>.*)", re.M),
    re.compile(r": Skipped\n(?P<cause>.*)\n(?:(?!\[ RUN ).*\n)*?"
               r"\[  SKIPPED \] (?P<case>[^\s,]+)"),
)


def outcomes(lines, excluded=()):
    """A dict from the label of each test to whether it passed.

    Tests with one of the `excluded` tags were not meant to run.
    """
    passed = {}
    for line in lines:
        event = json.loads(line)
        configured = event["id"].get("targetConfigured")
        target = event.get("configured", {})
        if (configured and target.get("testSize") and
                not set(target.get("tag", [])) & set(excluded)):
            passed.setdefault(configured["label"], False)
        summary = event["id"].get("testSummary")
        if summary:
            status = event.get("testSummary", {}).get("overallStatus")
            passed[summary["label"]] = status in PASSED
    return passed


def logs(lines):
    """(label, path of its log) of each test."""
    for line in lines:
        event = json.loads(line)
        result = event["id"].get("testResult")
        for output in event.get("testResult", {}).get("testActionOutput", []):
            if result and output["name"] == "test.log":
                path = urllib.parse.urlparse(output.get("uri", "")).path
                yield result["label"], urllib.parse.unquote(path)


def skipped(lines):
    """A dict from a test's label, and then a cause, to the skipped cases."""
    cases = {}
    for label, path in logs(lines):
        try:
            with open(path, encoding="utf-8", errors="replace") as log:
                text = log.read()
        except OSError as error:
            cases.setdefault(label, {})["its log is unreadable: %s" % error] = []
            continue
        for pattern in SKIPS:
            for skip in pattern.finditer(text):
                cases.setdefault(label, {}).setdefault(
                    skip["cause"] or "no cause is given", []
                ).append(skip["case"])
    return cases


def is_expected(label: str, cause: str, listing: str) -> bool:
    with open(listing, encoding="utf-8") as lines:
        entries = [line.strip().split(None, 1) for line in lines]
    return any(len(entry) == 2 and entry[0] == label
               and cause.startswith(entry[1]) for entry in entries)


def read(path):
    """The lines of what Bazel wrote, if it did."""
    try:
        with open(path, encoding="utf-8") as events:
            return events.readlines()
    except FileNotFoundError:
        return []


def main(argv):
    listing = None
    if argv[0].startswith("--expected-skips="):
        listing, argv = argv[0].partition("=")[2], argv[1:]
    events = read(argv[0])
    passed = outcomes(events, argv[1:])
    failed = {label: "" for label, ok in passed.items() if not ok}
    skips = {label: causes for label, causes in skipped(events).items()
             if label not in failed}
    for label, causes in sorted(skips.items()):
        for cause, cases in causes.items():
            print("SKIPPED %s: %s" % (label, cause))
            for line in textwrap.wrap(", ".join(cases), 72,
                                      break_long_words=False):
                print(" " * 8 + line)
            if listing and not is_expected(label, cause, listing):
                failed[label] = ": %s does not list its skip" % listing
    for label, note in sorted(failed.items()):
        print("FAILED  %s%s" % (label, note))
    print("%d passed, %d failed, %d skipped" % (
        len(passed.keys() - failed.keys() - skips.keys()), len(failed),
        len(skips.keys() - failed.keys())))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Runs the process tests of QUORATE_RELEASE against today's programs.

The tests, their harness and the manual's examples come from Git. Only the
lines in ADAPTATIONS change, which concern the set-up.
Each of the release's targets becomes a case here.
"""

import concurrent.futures
import fnmatch
import functools
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

from prod.e2e.formats import released
from prod.e2e.harness.harness import HOST, RUNFILES
from prod.e2e.released import corrected
from prod.local import cluster

RELEASE = os.environ["QUORATE_RELEASE"]
SLOW = os.environ.get("QUORATE_RELEASED_TIER") == "slow"
PART, PARTS = map(int, os.environ["QUORATE_RELEASED_PART"].split("/"))
# A round of release checks lists here what has passed, and at which commit.
PASSED = pathlib.Path(os.environ.get("QUORATE_PASSED", os.devnull))
COMMIT = subprocess.check_output(["git", "rev-parse", "--short=12", "HEAD"],
                                 cwd=released.CHECKOUT, text=True).strip()
FAILED_CASE = re.compile(r"^(?:FAIL|ERROR): \w+ \(([\w.]+)\)", re.M)
# For each file, a pattern and its replacement.
ADAPTATIONS = {
    # The packages install all helpers, but the harness copies them by name.
    "prod/local/cluster.py": (r"^AGENT_PROGRAMS = \([^)]*\)",
                              f"AGENT_PROGRAMS = {cluster.AGENT_PROGRAMS}"),
    # mesos-renew writes this file shortly after `mesos init` has returned.
    "prod/e2e/packages/founding_test.py": (
        r"(?=settings = first.run\(SETTINGS\))",
        "eventually(lambda: first.run("
        "'cat /etc/mesos-security/marathon-ports')); "),
    # The page before it, which has two filters, may still be shown.
    "prod/e2e/web/walks.js": (r'(?<=main.getByRole\("searchbox")(?=\).waitFor)',
                              ', { name: "Filter agents" }'),
}
_ADAPTATIONS_BEFORE_3_4 = {
    # An example with an absolute path would overwrite this machine's file.
    "prod/e2e/manual/dry_run_test.py": (r"\(folder / name\)",
                                        "(folder / name.lstrip('/'))"),
    # The guest runs today's isolation_test, which needs the probe.
    "prod/e2e/cgroup_v2/cgroup_v2_test.py": (
        r'(?=machine.install\("/usr/bin/du")',
        "machine.install('/bin/bash', '/usr/bin/bash'); machine.install("
        f"'{RUNFILES}/prod/local/probe.sh', '/test/prod/local/probe.sh'); "),
}
if RELEASE in ("3.1", "3.2", "3.3"):
    ADAPTATIONS |= _ADAPTATIONS_BEFORE_3_4


def path(label):
    return label.removeprefix("//").replace(":", "/")


def values(rule, name):
    return [e.get("value") for e in rule.findall(f"list[@name='{name}']/*")]


def read_build_files(source):
    """Returns the paths of the guides, and the rules of the process tests.
    Today's tests against earlier releases replace the release's."""
    rules = {rule.get("name"): rule for rule in ElementTree.fromstring(
        released.bazel(
            source, "query", "--noshow_progress", "--output=xml",
            "//docs:guides + "
            "kind(sh_test, //prod/e2e/... + //prod/examples/...)"))}
    guides = [path(page) for page in values(rules.pop("//docs:guides"), "srcs")]
    return guides, {label: rule for label, rule in rules.items()
                    if not label.startswith("//prod/e2e/released:")
                    and "release" not in values(rule, "tags")}


def command_of(source, rule):
    return [source / path(values(rule, "srcs")[0]),
            *(re.sub(r"\$\(location (.*)\)", lambda m: path(m[1]), word)
              for word in values(rule, "args"))]


def add_todays_outputs(source):
    """Makes the checkout look like runfiles, with today's built files."""
    for repository in RUNFILES.parent.iterdir():
        if repository.is_dir() and repository != RUNFILES:
            (source.parent / repository.name).symlink_to(repository)
    (source / "external").symlink_to(RUNFILES / "external")
    for file in RUNFILES.rglob("*"):
        name = file.relative_to(RUNFILES)
        if (file.is_file() and name.parts[0] != "external"
                and not (released.CHECKOUT / name).exists()):
            (source / name).parent.mkdir(parents=True, exist_ok=True)
            (source / name).symlink_to(file)


def adapt(source):
    for name, (pattern, replacement) in ADAPTATIONS.items():
        file = source / name
        text, count = re.subn(pattern, replacement, file.read_text(),
                              flags=re.M)
        assert count > 0, f"{file} lacks {pattern}"
        file.write_text(text)


def downloads_of(rule):
    """Since 3.4, a test may use only the downloads that its rule names."""
    return [tag.removeprefix("downloads:") for tag in values(rule, "tags")
            if tag.startswith("downloads:")]


def fetch_downloads(source, rules):
    """Since 3.3, the tests have no network, and rely on the cache."""
    if (source / "prod/e2e/packages/downloads.py").exists():
        names = {name for rule in rules for name in downloads_of(rule)}
        subprocess.run(
            [sys.executable, "-m", "prod.e2e.packages.downloads",
             *(sorted(names) or ["--all"] * SLOW)],
            cwd=source, check=True,
            env={**os.environ, "PYTHONPATH": ".", "TEST_TARGET": ""})


def with_only_the_guides(source, guides):
    """The tests of the manual take every page that they find for a guide."""
    tree = source.with_name("manual")
    for name in "prod", "third_party", *guides:
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).symlink_to(source / name)
    return tree


def run(source, command, downloads):
    scratch = tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR"))
    os.chmod(scratch, 0o755)
    # The manual names public images, which a dry run looks up.
    registry = ({"MESOS_DOCKER_REGISTRY": HOST + ":1"}
                if source.name == "manual" else {})
    # A pipe would stay open as long as a process that the test has left.
    with tempfile.TemporaryFile("w+", errors="replace") as output:
        status = subprocess.call(
            command, cwd=source, stdout=output, stderr=output, timeout=3600,
            env={**os.environ, "TEST_TMPDIR": scratch, "HOME": scratch,
                 "TEST_SRCDIR": str(source.parent),
                 "QUORATE_DOWNLOADS": ",".join(downloads), **registry})
        output.seek(0)
        return status, output.read()


class ReleasedTarget(unittest.TestCase):
    def __init__(self, label="", result=None):
        super().__init__("check")
        self.label, self.result = label, result

    def __str__(self):
        return self.label

    def check(self):
        if self.result is None:
            return
        status, output = self.result()
        if status == 0 and "NOTHING WAS TESTED" in output:
            self.skipTest(output)
        failed = set(FAILED_CASE.findall(output))
        self.assertEqual(bool(status), bool(failed), output)
        expected = {case for case in corrected.WRONG_RESULTS[RELEASE]
                    if f"({case})" in output}
        ignored = {*corrected.OWN_PAGES, *corrected.UNRELIABLE[RELEASE]}
        self.assertEqual(failed - ignored, expected, output)
        with PASSED.open("a") as passed:
            print(RELEASE + self.label, COMMIT, sep="\t", file=passed)


def load_tests(loader, *_):
    directory = pathlib.Path(
        unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    directory.chmod(0o755)
    source = released.check_out(released.TESTED[RELEASE],
                                directory / RUNFILES.name)
    guides, tests = read_build_files(source)
    # The slow test of the manual also runs the tutorial.
    manual = with_only_the_guides(source, guides + ["docs/tutorial.md"] * SLOW)
    add_todays_outputs(source)
    adapt(source)
    pool = unittest.enterModuleContext(concurrent.futures.ThreadPoolExecutor(
        os.cpu_count() * (1 if SLOW else 2)))
    tier = sorted(label for label, rule in tests.items()
                  if ("slow" in values(rule, "tags")) == SLOW)
    fetch_downloads(source, [tests[label] for label in tier])
    together, alone = [], []
    passed = PASSED.read_text().split() if PASSED.exists() else []
    for label in tier[PART - 1::PARTS]:
        if not any(fnmatch.fnmatch(label, pattern)
                   for pattern in loader.testNamePatterns or ["*"]):
            continue
        start = functools.partial(run,
                                  manual if "/manual:" in label else source,
                                  command_of(source, tests[label]),
                                  downloads_of(tests[label]))
        if RELEASE + label in passed:
            alone.append(ReleasedTarget(label + " (passed in this round)"))
        elif "exclusive" in values(tests[label], "tags"):
            alone.append(ReleasedTarget(label, start))
        else:
            together.append(ReleasedTarget(label, pool.submit(start).result))
    return unittest.TestSuite(together + alone)

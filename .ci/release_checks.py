"""Runs the checks of a release that have not passed yet, as root.

A pass holds for later commits of the same version, but the default tests must
pass at the last one. The hunt passes once each run that failed in it is in a
seeds.txt, as repaired, or in open_seeds.txt. The exit status is 0 if all chosen
checks have passed.
"""

import argparse
import contextlib
import fcntl
import os
import pathlib
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time

import test_summary

BAZEL = os.environ.get("QUORATE_BAZEL", "/usr/bin/bazel-4")
EVENTS = pathlib.Path(".cache/test-events.json")
# --config=fuzz has both ASan and UBSan, so one build serves several checks.
CHECKS = {
    "readme": "python3 -m prod.e2e.packages.fresh_machine readme",
    "all": "./dev test --all",
    "lint": "./dev lint",
    "release": "./dev test --release",
    "hunt": "./dev hunt --minutes=30 --hunt={hunt}",
    "deep-search": "{bazel} run //core/log/paxos:explore -- --deep",
    "chaos": "./dev chaos --minutes=15 --seed={seed}",
    "separate": "{bazel} build --config=O0 --config=separate -k //...",
    "sanitized-tests": "./dev test --config=fuzz",
    # Every eighth seed runs scripts, which leaves 50 drawn runs.
    "sanitized-runs": "{bazel} run --config=fuzz //scenarios/stack:sim -- "
                      "--scenario=Swarm.Stack --first_seed={seed} --seeds=57",
    "fuzz-log": "./dev fuzz log --seconds=3600",
    **{"fuzz-" + file.stem: f"./dev fuzz {file.stem} --seconds=300"
       for file in sorted(pathlib.Path("fuzz").glob("log_*.cc"))},
    "packages": "./dev release --key={key} --output={output}",
    "default": "./dev test --full --strict-skips",
}
# A hunt that has used its time exits with the status of its worst run.
HUNT_STATUSES = (0, 1, 3, 4, 5, 6)
_TAGGED = r"attr(tags, '[\[ ](%s)[,\]]', tests(//...))"
# These checks get the targets of their query that have not passed yet.
TARGETS = {
    "all": "tests(//...) except " + _TAGGED % "manual|release",
    "release": _TAGGED % "release" + " except " + _TAGGED % "manual",
    "sanitized-tests": "kind(cc_test, //...) except " + _TAGGED % "manual|slow",
}


def output(*command: str) -> str:
    return subprocess.check_output(command, text=True).strip()


def clean_commit() -> str | None:
    dirty = output("git", "--no-optional-locks", "status", "--porcelain")
    return None if dirty else output("git", "rev-parse", "--short=12", "HEAD")


class Round:
    """The journal's columns are check or test, commit, outcome and seconds."""

    def __init__(self, directory: pathlib.Path, only: re.Pattern[str]) -> None:
        self.directory = directory
        self.only = only
        self.commit = output("git", "rev-parse", "--short=12", "HEAD")
        self.interrupted = False
        directory.mkdir(parents=True, exist_ok=True)
        self.journal = directory / "journal.tsv"
        self.journal.touch()
        self.hunt = directory / "hunt.tsv"
        self.hunt.touch()
        # The seed stays, so that a failed run is repeated after its repair.
        self.seed = directory / "seed"
        if not self.seed.exists():
            self.seed.write_text(str(8 * random.randrange(2**40) + 1))
        self.rows = [line.split("\t")
                     for line in self.journal.read_text().splitlines()]

    def record(self, name: str, outcome: str, seconds: float = 0) -> None:
        self.rows.append([name, self.commit, outcome, str(round(seconds))])
        with self.journal.open("a") as journal:
            print(*self.rows[-1], sep="\t", file=journal)

    def hunted(self) -> list[list[str]]:
        """The columns are commit, swarm, seed, ending and cause."""
        # A killed hunt may leave an unfinished last line.
        return [line.split("\t")
                for line in self.hunt.read_text().split("\n")[:-1]]

    def unsettled(self) -> list[str]:
        """The failed runs of the hunt that no file of seeds lists."""
        listed = {" ".join(line.split()[:2])
                  for file in pathlib.Path("scenarios").rglob("*seeds.txt")
                  for line in file.read_text().splitlines()}
        return sorted({f"{swarm} {seed}"
                       for _, swarm, seed, ending, _ in self.hunted()
                       if ending != "passed"} - listed)

    def state(self, name: str) -> tuple[str, str]:
        commit, outcome = next((row[1:3] for row in reversed(self.rows)
                                if row[0] == name), ["-", "due"])
        if outcome == "hunted":
            verdict = "unsettled" if self.unsettled() else "passed"
            return commit, verdict if self.hunted() else "due"
        stale = name == "default" and commit != self.commit
        return commit, "due" if stale else outcome

    def show(self) -> None:
        for name in [*CHECKS, *(r[0] for r in self.rows if r[2] == "skipped")]:
            seconds = sum(int(row[3]) for row in self.rows if row[0] == name)
            print("%-18s %-12s %-12s %d s" % (name, *self.state(name), seconds))
        for run in self.unsettled():
            print(f"Settle {run}; see ./dev hunt --report {self.hunt}")

    def record_tests(self, name: str, due: set[str]) -> None:
        # Bazel may be in the middle of a line.
        events = [e for e in test_summary.read(EVENTS) if e.endswith("\n")]
        skipped = test_summary.skipped(events)
        for label, passed in test_summary.outcomes(events).items():
            if passed and label in due:
                due.remove(label)
                self.record(name + label,
                            "skipped" if label in skipped else "passed")

    def execute(self, name: str, key: str) -> str:
        command = [word.format(bazel=BAZEL, seed=self.seed.read_text(), key=key,
                               output=self.directory / "dist", hunt=self.hunt)
                   for word in CHECKS[name].split()]
        due: set[str] = set()
        success = "passed"
        earlier_runs = len(self.hunted())
        if name in TARGETS:
            due = {label
                   for label in output(BAZEL, "query", TARGETS[name]).split()
                   if self.state(name + label)[1] == "due"}
            if not all(map(self.only.search, due)):
                due, success = set(filter(self.only.search, due)), "due"
            if not due:
                return success
            EVENTS.unlink(missing_ok=True)
        with (self.directory / f"{name}.log").open("a") as log:
            print(f"Running {name}; see {log.name}", flush=True)
            print("===", self.commit, shlex.join(command), file=log, flush=True)
            child = subprocess.Popen(
                command + sorted(due), stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, start_new_session=True)
        while child.returncode is None:
            with contextlib.suppress(subprocess.TimeoutExpired):
                child.wait(20)
            changed = clean_commit() != self.commit
            if (changed or self.interrupted) and child.poll() is None:
                os.killpg(child.pid, signal.SIGINT)
                child.wait()
            if changed:
                return "tree changed"
            if due:
                self.record_tests(name, due)
        if self.interrupted:
            return "interrupted"
        if name == "hunt" and child.returncode in HUNT_STATUSES:
            # A failed build has the status 1 too.
            return "hunted" if len(self.hunted()) > earlier_runs else "failed"
        return "failed" if child.returncode or due else success

    def run(self, name: str, key: str) -> None:
        if clean_commit() != self.commit:
            sys.exit("./dev: the checks need an unchanged commit; commit or "
                     "remove what `git status` lists, and run them again")
        began = time.monotonic()
        self.record(name, "started")
        with contextlib.ExitStack() as stack:
            if name == "packages":
                from prod.packaging.deb import testing
                key = key or stack.enter_context(testing.signing_key())
                if (self.directory / "dist").exists():
                    shutil.rmtree(self.directory / "dist")
            self.record(name, self.execute(name, key), time.monotonic() - began)


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser("./dev release-checks", None, __doc__)
    parser.add_argument("check", nargs="*", help=", ".join(CHECKS))
    parser.add_argument("--list", action="store_true", help="run nothing")
    parser.add_argument("--only", default="", metavar="REGEX",
                        help="leave the other tests of a check for later")
    parser.add_argument("--key", default="", help="default: a throwaway key")
    options = parser.parse_args(argv)
    names = options.check or list(CHECKS)
    if set(names) - set(CHECKS):
        parser.error("choose checks from " + ", ".join(CHECKS))
    header = pathlib.Path("core/base/build/release.h").read_text()
    checks = Round(pathlib.Path(".cache/release-checks",
                                re.findall(r'"(\d+\.[^"]+)"', header)[0]),
                   re.compile(options.only))
    if not options.list:
        with checks.journal.open() as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                sys.exit("./dev: the checks already run; --list shows them")
            for stop in signal.SIGINT, signal.SIGTERM:
                signal.signal(
                    stop, lambda *_: setattr(checks, "interrupted", True))
            # An unrepaired failure comes last, so that the others advance.
            names.sort(
                key=lambda n: checks.state(n) == (checks.commit, "failed"))
            for name in names:
                # Another hunt would draw other seeds, and settle nothing.
                is_done = checks.state(name)[1] in ("passed", "unsettled")
                if not is_done and not checks.interrupted:
                    checks.run(name, options.key)
    checks.show()
    return int(any(checks.state(name)[1] != "passed" for name in names))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Compares Quorate with Nomad on the same work, as the tasks experience it.

The systems take turns, each round on fresh daemons, and the table has the
medians. A task runs when its process has written its pid to a FIFO. Memory is
the PSS of all processes except the tasks' own. The data is in TMPDIR, which
must be on a disk for syncs to count.
"""

import argparse
import contextlib
import json
import os
import pathlib
import select
import shlex
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Collection

from bench.figures import markdown, number_text
from bench.launch import rate_bench
from bench.nomad import sandbox
from bench.nomad.systems import Nomad, Quorate, System
from prod.e2e.harness.harness import await_true
from prod.local import processes

PATIENCE_SECONDS = 180
SAMPLES = 5  # Of each latency, in each round.
PAUSE_SECONDS = 0.5  # Before each sample that is not back to back.
BACK_TO_BACK_SAMPLES = 20
MAX_INSTANCES = 1000
RATE_TASKS = 200

# The label, the unit, and the units in a measured value of 1.
ROWS = {
    "post": ("post an app, until its process runs", "ms", 1e3),
    "post-again": ("post apps back to back, each", "ms", 1e3),
    "scale": ("scale from 0 to {instances}", "s", 1),
    "replace": ("replace a killed task", "ms", 1e3),
    "replace-again": ("replace killed tasks back to back, each", "ms", 1e3),
    "task-memory": ("memory beside each idle task", "MiB", 2**-20),
    "idle-memory": ("memory of the idle daemons", "MiB", 2**-20),
    "start": ("start of the daemons, until the first task runs", "s", 1),
    "rate": ("`true` tasks a second", "% of bare spawns", 100),
}
Figures = dict[str, float]


class Round:
    """Measures one system. `start` comes first."""

    def __init__(self, stack: contextlib.ExitStack, kind: type[System],
                 programs: pathlib.Path) -> None:
        folder = pathlib.Path(
            stack.enter_context(tempfile.TemporaryDirectory()))
        stack.callback(sandbox.unmount_below, folder)
        stack.callback(sandbox.end_processes)
        self._system = kind(programs, folder)
        path = folder / "started"
        os.mkfifo(path)
        # As a writer too, it sees no end of file between two tasks.
        self._fifo = stack.enter_context(open(path, "r+b", buffering=0))
        self._command = f"echo $$ >{shlex.quote(str(path))}; exec sleep 100000"

    def _check(self, deadline: float, problem: object) -> None:
        daemons = self._system.daemons
        if time.monotonic() > deadline or not all(d.running() for d in daemons):
            logs = "".join(f"\n{d.name}:\n{d.log_tail()}" for d in daemons)
            sys.exit(f"{self._system.name} has failed: {problem}{logs}")

    def _time(self, action: Callable[[], None],
              tasks: int = 1) -> tuple[float, list[int]]:
        """Returns the seconds until the new tasks run, and their pids."""
        start = time.monotonic()
        action()
        lines = b""
        while (running := lines.count(b"\n")) < tasks:
            if select.select([self._fifo], [], [], 1)[0]:
                lines += self._fifo.read(1 << 16)
            else:
                self._check(start + PATIENCE_SECONDS,
                            f"{running} of {tasks} tasks run")
        seconds = time.monotonic() - start
        if running > tasks:
            sys.exit(f"{self._system.name} has started too many tasks")
        return seconds, [int(line) for line in lines.split()]

    def _post(self, app: str) -> tuple[float, list[int]]:
        return self._time(lambda: self._system.post(app, self._command, 1))

    def _delete(self, app: str, pid: int) -> None:
        self._system.delete(app)
        await_true("the task ends", lambda: processes.start_time(pid) is None)

    def start(self) -> float:
        def start_and_post() -> None:
            deadline = time.monotonic() + PATIENCE_SECONDS
            self._system.start()
            while True:
                try:
                    return self._system.post("first", self._command, 1)
                except OSError as error:
                    self._check(deadline, error)
                time.sleep(0.005)

        seconds, [pid] = self._time(start_and_post)
        cgroups = {pathlib.Path(f"/proc/{each}/cgroup").read_text()
                   for each in (pid, "self")}
        if os.getuid() == 0 and len(cgroups) == 1:
            sys.exit(f"{self._system.name} has given its task no cgroup")
        self._delete("first", pid)
        return seconds

    def post(self) -> float:
        samples = []
        for number in range(SAMPLES):
            time.sleep(PAUSE_SECONDS)
            seconds, [pid] = self._post(f"app{number}")
            samples.append(seconds)
            self._delete(f"app{number}", pid)
        return statistics.median(samples)

    def post_again(self) -> float:
        apps = [f"again{number}" for number in range(BACK_TO_BACK_SAMPLES)]
        results = [self._post(app) for app in apps]
        for app, (_, [pid]) in zip(apps, results):
            self._delete(app, pid)
        return statistics.median(seconds for seconds, _ in results)

    def replace(self, app: str = "killed", count: int = SAMPLES,
                pause: float = PAUSE_SECONDS) -> float:
        _, [pid] = self._post(app)
        samples = []
        for _ in range(count):
            time.sleep(pause)
            seconds, [pid] = self._time(lambda: os.kill(pid, signal.SIGKILL))
            samples.append(seconds)
        self._delete(app, pid)
        return statistics.median(samples)

    def scale(self, instances: int) -> Figures:
        self._system.post("scaled", self._command, 0)
        sandbox.await_quiet()
        before = sandbox.memory_bytes()
        seconds, pids = self._time(
            lambda: self._system.scale("scaled", instances), instances)
        sandbox.await_quiet()
        added = sandbox.memory_bytes(excluded=pids) - before
        return {"scale": seconds, "task-memory": added / instances}


def measure(kind: type[System], programs: pathlib.Path, rows: Collection[str],
            instances: int) -> Figures:
    with contextlib.ExitStack() as stack:
        turn = Round(stack, kind, programs)
        figures = {"start": turn.start()}
        if "idle-memory" in rows:
            sandbox.await_quiet()
            figures["idle-memory"] = sandbox.memory_bytes()
        if "post" in rows:
            figures["post"] = turn.post()
        if "replace" in rows:
            figures["replace"] = turn.replace()
        if "post-again" in rows:
            figures["post-again"] = turn.post_again()
        if "replace-again" in rows:
            figures["replace-again"] = turn.replace(
                "killed-again", BACK_TO_BACK_SAMPLES, pause=0)
        if "scale" in rows or "task-memory" in rows:
            figures.update(turn.scale(instances))
    if "rate" in rows and kind is Quorate:
        rate = rate_bench.measure(programs, RATE_TASKS, rounds=1)
        figures["rate"] = rate["tasks_per_second"] / rate["spawns_per_second"]
    return figures


def table(rounds: dict[str, list[Figures]], rows: Collection[str],
          instances: int) -> str:
    """Formats the rounds of each system, by its name, as Markdown."""
    lines = []
    for row, (label, unit, factor) in ROWS.items():
        if row not in rows:
            continue
        nomad, quorate = (
            statistics.median([each[row] for each in rounds.get(name, [])
                               if row in each] or [0])
            for name in (Nomad.name, Quorate.name))
        cells = [f"{number_text(value * factor)} {unit}" if value else ""
                 for value in (nomad, quorate)]
        ratio = number_text(nomad / quorate) if nomad and quorate else ""
        lines.append([label.format(instances=instances), *cells, ratio])
    return markdown(["work", "Nomad", "Quorate", "ratio"], lines)


def parse_flags() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=pathlib.Path, required=True,
                        help="the directory of Quorate's programs")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--instances", type=int, default=100,
                        help="to scale to")
    parser.add_argument("--row", choices=ROWS, action="append",
                        help="measure only this row; may be repeated")
    parser.add_argument("--only-quorate", action="store_true")
    parser.add_argument("--json", action="store_true", help="print all samples")
    parser.add_argument("--cgroups", action="store_true",
                        help="run both systems as root, with cgroups")
    flags = parser.parse_args()
    if not 1 <= flags.instances <= MAX_INSTANCES or flags.rounds < 1:
        parser.error(f"--instances must be 1 to {MAX_INSTANCES}, and --rounds "
                     "at least 1")
    return flags


def main() -> None:
    flags = parse_flags()
    systems: dict[type[System], pathlib.Path] = {
        Quorate: flags.programs.absolute()}
    if not flags.only_quorate:
        nomad = shutil.which("nomad")
        if nomad is None:
            sys.exit("nomad is not on the PATH. Add --only-quorate, or get it "
                     "from conda-forge:\n"
                     "  micromamba create -p ~/nomad -c conda-forge nomad\n"
                     "  PATH=$PATH:~/nomad/bin ./dev bench nomad")
        systems[Nomad] = pathlib.Path(nomad).absolute().parent
    sandbox.enter(flags.cgroups)
    rows = set(flags.row or ROWS)
    if flags.cgroups:
        rows.discard("rate")  # Its agent never has cgroups.
    rounds: dict[str, list[Figures]] = {kind.name: [] for kind in systems}
    for number in range(1, flags.rounds + 1):
        for kind, programs in systems.items():
            print(f"round {number} of {flags.rounds}: {kind.name}",
                  file=sys.stderr)
            rounds[kind.name].append(
                measure(kind, programs, rows, flags.instances))
    if flags.json:
        print(json.dumps({
            f"{label.format(instances=flags.instances)}, {unit}": {
                name: [each[row] * factor for each in own]
                for name, own in rounds.items() if row in own[0]}
            for row, (label, unit, factor) in ROWS.items() if row in rows}))
        return
    print(table(rounds, rows, flags.instances), end="\n\n", flush=True)
    if Nomad in systems:
        version = subprocess.check_output([systems[Nomad] / "nomad", "version"],
                                          text=True)
        print(version.splitlines()[0], end="; ")
    print("with cgroups" if flags.cgroups else "without cgroups", end="; ")
    print(f"{len(os.sched_getaffinity(0))} cores; "
          f"load average {os.getloadavg()[0]:.1f}")


if __name__ == "__main__":
    main()

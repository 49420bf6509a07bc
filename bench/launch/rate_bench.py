"""`bazel run //bench/launch:rate`: real `true` tasks per second on one agent.

Each round launches a batch of command tasks with one ACCEPT and waits for their
TASK_FINISHED, then spawns `sh -c true` on all cores. The figures are medians of
the rounds. The master and the framework share the machine with the agent.
"""

import argparse
import contextlib
import json
import os
import pathlib
import resource
import statistics
import subprocess
import sys
import time

from prod.e2e.harness.framework import get_json
from prod.e2e.harness.harness import RUNFILES, await_true
from prod.e2e.images.single_agent import ENDED, SingleAgent

# utime, stime, cutime and cstime, after the name in /proc/PID/stat.
CPU_FIELDS = slice(11, 15)
PARENT_FIELD = 1
MAX_TASKS = 600  # The agent's resources hold no more.
SPAWNS = 2000


def agent_cpu_seconds(cluster: SingleAgent) -> float:
    """Of the agent and all its descendants, once those have ended."""
    await_true("the executors end", lambda: not get_json(
        cluster.address, "/metrics/snapshot")["slave/frameworks_active"])
    agent = cluster.agent.pid()
    ticks = 0
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            fields = path.read_text().rpartition(")")[2].split()
            # The fork server is a child that stays.
            if agent in (int(path.parent.name), int(fields[PARENT_FIELD])):
                ticks += sum(map(int, fields[CPU_FIELDS]))
    return ticks / os.sysconf("SC_CLK_TCK")


def run_batch(cluster: SingleAgent, count: int) -> float:
    """Returns the seconds from the ACCEPT until all tasks have finished."""
    tasks = [cluster.task("true") for _ in range(count)]
    start = cluster.accept(
        {"type": "LAUNCH", "launch": {"task_infos": tasks}}, tasks)
    pending = {task["name"] for task in tasks}
    while pending:
        event = cluster.framework.await_event(lambda each: "update" in each)
        status = event["update"]["status"]
        if status["state"] == "TASK_FINISHED":
            pending.discard(status["task_id"]["value"])
        elif status["state"] in ENDED:
            sys.exit("a task failed: %s" % status)
    return time.monotonic() - start


def run_tasks(cluster: SingleAgent, count: int) -> tuple[float, float]:
    """Returns tasks per second, and CPU milliseconds for each."""
    cpu = agent_cpu_seconds(cluster)
    rate = count / run_batch(cluster, count)
    return rate, 1000 * (agent_cpu_seconds(cluster) - cpu) / count


def run_spawns() -> tuple[float, float]:
    """Returns spawns per second, and CPU milliseconds for each."""
    def cpu_seconds() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    cores = str(len(os.sched_getaffinity(0)))
    cpu, start = cpu_seconds(), time.monotonic()
    subprocess.run(["xargs", "-P", cores, "-n", "1", "/bin/sh", "-c", "true"],
                   input=b"x\n" * SPAWNS, check=True)
    rate = SPAWNS / (time.monotonic() - start)
    return rate, 1000 * (cpu_seconds() - cpu) / SPAWNS


def measure(programs: pathlib.Path, tasks: int,
            rounds: int) -> dict[str, float]:
    cluster = SingleAgent(programs)
    try:
        with contextlib.redirect_stdout(sys.stderr):
            cluster.start("--launcher=posix")
        run_tasks(cluster, 5)  # Warms the caches.
        samples = [run_tasks(cluster, tasks) + run_spawns()
                   for _ in range(rounds)]
    finally:
        cluster.stop()
    names = ("tasks_per_second", "task_cpu_ms", "spawns_per_second",
             "spawn_cpu_ms")
    return {name: statistics.median(column)
            for name, column in zip(names, zip(*samples))}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tasks", type=int, default=200, help="in each round")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--programs", type=pathlib.Path,
                        default=RUNFILES / "prod")
    parser.add_argument("--json", action="store_true")
    flags = parser.parse_args()
    if not 1 <= flags.tasks <= MAX_TASKS or flags.rounds < 1:
        parser.error("--tasks must be 1 to %d, and --rounds at least 1"
                     % MAX_TASKS)
    result = measure(flags.programs, flags.tasks, flags.rounds)
    if flags.json:
        print(json.dumps(result))
        return
    print("%-18s %10s %12s" % ("", "per second", "CPU ms each"))
    for label, name in (("tasks", "task"), ("bare sh -c true", "spawn")):
        print("%-18s %10.0f %12.2f" % (label, result[name + "s_per_second"],
                                       result[name + "_cpu_ms"]))
    print("tasks reach %.1f %% of bare spawns; load average %.1f"
          % (100 * result["tasks_per_second"] / result["spawns_per_second"],
             os.getloadavg()[0]))


if __name__ == "__main__":
    main()

"""Measures how full a cluster is when Marathon first finds no room for a task.

Both arguments are absolute paths of CSV files with the columns cpu_milli and
memory_mib. Each node becomes a scripted agent, and each task an app that never
ends. The list of tasks repeats until one does not fit. The baseline is best
fit, computed with Nomad's scoring rule.
"""

import argparse
import contextlib
import csv
import itertools
import tempfile
import time

from bench.marathon.marathon_bench import (HOST, Cluster, free_port, request,
                                           wait_until)

Shape = tuple[int, int]  # Thousandths of a CPU, and MiB.

# Several times the longest pause between two of Marathon's REVIVE calls.
REFUSAL_SECONDS = 30


def read_shapes(path: str) -> list[Shape]:
    try:
        with open(path, newline="") as file:
            shapes = [(int(row["cpu_milli"]), int(row["memory_mib"]))
                      for row in csv.DictReader(file)]
    except (OSError, KeyError, ValueError) as error:
        raise argparse.ArgumentTypeError(f"cannot read {path}: {error!r}")
    if not any(cpu > 0 for cpu, _ in shapes):
        raise argparse.ArgumentTypeError(f"{path} has no row with CPUs")
    return shapes


def placed_by_best_fit(nodes: list[Shape], tasks: list[Shape]) -> int:
    free = list(nodes)
    placed = 0
    while True:
        cpu, mem = tasks[placed % len(tasks)]
        scores = [(10 ** ((c - cpu) / max(nodes[i][0], 1))
                   + 10 ** ((m - mem) / max(nodes[i][1], 1)), i)
                  for i, (c, m) in enumerate(free) if c >= cpu and m >= mem]
        if not scores:
            return placed
        _, best = min(scores)
        free[best] = (free[best][0] - cpu, free[best][1] - mem)
        placed += 1


def first_refused(port: int, deployment: str) -> int | None:
    """Returns None if the deployment ends."""
    deadline = time.monotonic() + REFUSAL_SECONDS
    while request(port, "GET", f"/v2/deployments/{deployment}") is not None:
        time.sleep(0.2)
        if time.monotonic() > deadline:
            queue = request(port, "GET", "/v2/queue")["queue"]
            if queue:
                return min(int(item["app"]["id"][1:]) for item in queue)
    return None


def placed_by_marathon(nodes: list[Shape], tasks: list[Shape],
                       batch: int) -> int:
    with contextlib.ExitStack() as stack:
        shapes = stack.enter_context(tempfile.NamedTemporaryFile("w"))
        shapes.writelines(f"cpus:{c / 1000};mem:{m}\n" for c, m in nodes)
        shapes.flush()
        cluster = Cluster(stack, 0, f"--shapes={shapes.name}")
        port = free_port()
        cluster.start(
            "prod/marathon", cluster.master, f"--http_address={HOST}",
            f"--http_port={port}", f"--work_dir={cluster.directory}/marathon")
        wait_until(
            lambda: "frameworkId" in request(port, "GET", "/v2/info"), 30)
        apps = ({"id": f"/{number:07}", "cmd": "sleep 1000", "ports": [],
                 "cpus": cpu / 1000, "mem": mem}
                for number, (cpu, mem) in enumerate(itertools.cycle(tasks)))
        refused = None
        while refused is None:
            answer = request(port, "PUT", "/v2/apps",
                             list(itertools.islice(apps, batch)))
            refused = first_refused(port, answer["deploymentId"])
    assert refused is not None
    return refused


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("nodes", type=read_shapes)
    parser.add_argument("tasks", type=read_shapes)
    parser.add_argument("--batch", type=int, default=200,
                        help="apps in each request")
    options = parser.parse_args()
    if options.batch < 1:
        parser.error("--batch must be at least 1")
    nodes, tasks = options.nodes, options.tasks

    def report(name: str, placed: int) -> None:
        used = sum(tasks[i % len(tasks)][0] for i in range(placed))
        print(f"{name}: {placed} tasks before the first refusal, with "
              f"{used / sum(cpu for cpu, _ in nodes):.1%} of the CPUs",
              flush=True)

    report("best fit", placed_by_best_fit(nodes, tasks))
    report("Marathon", placed_by_marathon(nodes, tasks, options.batch))


if __name__ == "__main__":
    main()

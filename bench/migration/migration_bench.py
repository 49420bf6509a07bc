"""Measures `mesos export`, `migrate check` and `migrate import` at two sizes.

The old cluster is a mock of Mesos 1.11 with two agents and two tasks for each
app, and a job for every tenth app. The new one has a real master, Marathon and
Chronos. The CPU time and the memory are those of the command; the row
"frameworks" has the CPU time of Marathon and Chronos during the import.
"""

import argparse
import dataclasses
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

from prod.e2e.export.old_cluster import HOST, OldCluster
from prod.e2e.harness.harness import free_base_port
from prod.local import cluster as local

# Runs in a small process, because a child inherits its parent's peak memory.
MEASURE = """
import os, sys
pid = os.posix_spawn(sys.argv[1], sys.argv[1:], os.environ)
_, status, used = os.wait4(pid, 0)
print(used.ru_utime + used.ru_stime, used.ru_maxrss)
sys.exit(status != 0)
"""


@dataclasses.dataclass
class Cost:
    seconds: float
    cpu_seconds: float
    megabytes: float


def old_cluster(apps: int) -> OldCluster:
    old = OldCluster("1.11")
    old.marathon.answers["/v2/info"]["marathon_config"]["mesos_role"] = "*"
    for i in range(apps):
        app = old.add_app(f"/team{i // 50}/app{i}", 10000 + i, role="*")
        for _ in range(2):
            old.add_task(app, old.add_agent())
        if i % 10 == 0:
            old.add_job(f"job{i}")
    for server in old.servers:
        server.answers = {path: json.dumps(answer).encode()
                          for path, answer in server.answers.items()}
    return old


def measure(command: list[str], folder: pathlib.Path) -> Cost:
    start = time.monotonic()
    report = subprocess.check_output(
        [sys.executable, "-S", "-c", MEASURE, *command],
        env={"HOME": str(folder)})
    cpu_seconds, kilobytes = map(float, report.splitlines()[-1].split())
    return Cost(time.monotonic() - start, cpu_seconds, kilobytes / 1024)


def framework_cost(cluster: local.LocalCluster) -> Cost:
    cost = Cost(0, 0, 0)
    for framework in cluster.frameworks:
        stat = pathlib.Path(f"/proc/{framework.pid()}/stat").read_text()
        fields = stat.rpartition(")")[2].split()
        cost.cpu_seconds += (
            (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"))
        cost.megabytes += int(fields[21]) * os.sysconf("SC_PAGESIZE") / 2**20
    return cost


def run(binaries: pathlib.Path, apps: int,
        folder: pathlib.Path) -> dict[str, Cost]:
    print(f"{apps} apps and {2 * apps} agents", file=sys.stderr)
    mesos, file = str(binaries / "mesos"), str(folder / "old.jsonl")
    old = old_cluster(apps)
    costs = {"export": measure(
        [mesos, "export", file, "--master=" + old.leader.address], folder)}
    old.close()
    costs["check"] = measure([mesos, "migrate", "check", file], folder)
    base = free_base_port(4)
    new = local.LocalCluster(
        folder / "new", binaries,
        local.Layout(masters=1, agents=0, base_port=base,
                     marathon_port=base + 2, chronos_port=base + 3),
        report=lambda _: None, with_frameworks=("marathon", "chronos"))
    try:
        new.up()
        costs["import"] = measure(
            [mesos, "migrate", "import", file, f"--master={HOST}:{base}",
             f"--marathon={HOST}:{base + 2}", f"--chronos={HOST}:{base + 3}"],
            folder)
        costs["frameworks"] = framework_cost(new)
        costs["frameworks"].seconds = costs["import"].seconds
    finally:
        new.down()
    return costs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=pathlib.Path, required=True)
    parser.add_argument("--apps", type=int, default=5000,
                        help="of the larger size (5000)")
    options = parser.parse_args()
    results = []
    for apps in options.apps // 10, options.apps:
        with tempfile.TemporaryDirectory() as folder:
            results.append(run(options.binaries, apps, pathlib.Path(folder)))
    print("a tenth, the whole, and their ratio")
    print("%-10s %22s %22s %22s" % ("", "seconds", "CPU seconds", "MiB"))
    for name in results[0]:
        pairs = zip(*(dataclasses.astuple(each[name]) for each in results))
        print("%-10s" % name, *(
            "%8.2f %7.2f %4.1fx" % (small, large, large / max(small, 0.01))
            for small, large in pairs))


if __name__ == "__main__":
    main()

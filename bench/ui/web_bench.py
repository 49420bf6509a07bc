"""`./dev bench web`: the master's web UI with a large cluster, in Chromium."""

import argparse
import concurrent.futures
import gzip
import json
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable

from bench.ui import first_page
from prod.e2e.scale.large_cluster import LargeCluster, Master

ROOT = pathlib.Path.cwd()
REPEATS = 10
QUERIES = {
    "first page": "/ui/tasks?sort=-started&facet=phase",
    "middle page by name": "/ui/tasks?sort=name&offset=50000",
    "search": "/ui/tasks?q=absent",
}


def read(master: Master, path: str) -> bytes:
    status, body = master.request(path)
    if status != 200:
        sys.exit("%s answered with status %d" % (path, status))
    return bytes(body)


def browse(master: Master) -> dict[str, float]:
    modules = ROOT / "external/playwright/node_modules"
    output = subprocess.run(
        ["node", str(ROOT / "bench/ui/measure.mjs"),
         "http://127.0.0.1:%d/" % master.port],
        env={**os.environ, "NODE_PATH": str(modules)}, check=True,
        stdout=subprocess.PIPE).stdout
    return dict(json.loads(output))


def longest_hold(master: Master, done: Callable[[], bool]) -> float:
    """The most CPU milliseconds that the leader used while /health waited."""
    longest = 0.0
    while not done():
        before = master.cpu_seconds()
        read(master, "/health")
        longest = max(longest, master.cpu_seconds() - before)
        time.sleep(0.005)
    return 1000 * longest


def measure(leader: Master) -> dict[str, float]:
    before = leader.cpu_seconds()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        browsing = pool.submit(browse, leader)
        hold = longest_hold(leader, browsing.done)
    figures = browsing.result()
    figures["leader's CPU time for all of this, ms"] = (
        1000 * (leader.cpu_seconds() - before))
    figures["leader's longest turn meanwhile, CPU ms"] = hold
    for name, path in QUERIES.items():
        before = leader.cpu_seconds()
        for _ in range(REPEATS):
            read(leader, path)
        figures["leader's CPU time per query, ms: " + name] = (
            1000 * (leader.cpu_seconds() - before) / REPEATS)
    files = ("/", "/static/ui.js", "/static/ui.css", "/static/icon.svg")
    figures["the bundle, gzipped KiB"] = sum(
        len(gzip.compress(read(leader, path))) for path in files) / 1024
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--agents", type=int, default=10000,
                        help="each has ten tasks (default: %(default)s)")
    parser.add_argument("--apps", type=int, nargs="+", metavar="N",
                        help="instead, time the first page with these numbers "
                             "of apps, such as 500 5000")
    arguments = parser.parse_args()
    if arguments.apps:
        return first_page.compare(sorted(arguments.apps))
    agents = arguments.agents
    print("Starting %d agents with %d tasks" % (agents, 10 * agents),
          flush=True)
    with LargeCluster(ROOT / "prod", agents, report_tasks=True) as cluster:
        cluster.start()
        for name, value in measure(cluster.leader).items():
            print("  %-58s %8.1f" % (name, value))


if __name__ == "__main__":
    main()

"""Times the start page of the web UI as the number of apps grows.

The apps are in projects of five. They have no instances, since one machine
cannot run thousands.
"""

import json
import os
import pathlib
import subprocess
import tempfile

from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.local import cluster as local
from prod.local import http_client

ROOT = pathlib.Path.cwd()
BATCH = 500


def add_apps(port: int, numbers: range) -> None:
    apps = [{"id": f"/project{n // 5}/service{n % 5}", "cmd": "sleep 600",
             "instances": 0, "portDefinitions": [],
             "labels": {"QUORATE_COMPOSE_SERVICE": f"service{n % 5}"}}
            for n in numbers]
    for first in range(0, len(apps), BATCH):
        http_client.request((HOST, port), "PUT", "/v2/apps",
                            apps[first:first + BATCH], timeout=120).check()
    await_true("the deployments end",
               lambda: not local.get_json(port, "/v2/deployments"))


def load_page(port: int) -> dict[str, float]:
    modules = ROOT / "external/playwright/node_modules"
    return dict(json.loads(subprocess.check_output(
        ["node", str(ROOT / "bench/ui/first_page.mjs"),
         f"http://{HOST}:{port}/"],
        env={**os.environ, "NODE_PATH": str(modules)})))


def compare(counts: list[int]) -> None:
    """Prints a line for each of the ascending numbers of apps."""
    base = free_base_port(3)
    layout = local.Layout(masters=1, agents=1, base_port=base,
                          marathon_port=base + 2)
    with tempfile.TemporaryDirectory() as folder:
        cluster = local.LocalCluster(pathlib.Path(folder), ROOT / "prod",
                                     layout, with_frameworks=("marathon",))
        try:
            cluster.up()
            loads = []
            for before, count in zip([0, *counts], counts):
                add_apps(layout.marathon_port, range(before, count))
                loads.append(load := load_page(base))
                print(f"{count:6} apps: {load['ms']:5.0f} ms, "
                      f"{load['bytes'] / 1024:4.0f} KiB of data, "
                      f"{load['ms'] / loads[0]['ms']:.2f} times the first",
                      flush=True)
        finally:
            cluster.down()

"""Restores many directories from a distant store, beside restic alone.

It needs root. The store delays each request, and restic starts with an empty
cache. The volume's service is stopped, so the time has no restart of it.
"""

import argparse
import pathlib
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import HOST, free_base_port
from prod.e2e.outside.rest_store import RestStore
from prod.local import cluster as local


def measure(folder: pathlib.Path, mesos: Client, store: RestStore,
            directories: int, rounds: int) -> None:
    mesos("deploy -", stdin={
        "id": "/db/store", "cpus": 0.1, "mem": 32, "cmd": "exec sleep 3600",
        "container": {"type": "MESOS", "volumes": [{
            "containerPath": "data", "mode": "RW",
            "external": {"name": "rows"}}]}})
    mesos("scale /db/store 0")
    (volume,) = folder.glob("agent*/work/volumes/named/*/data")
    for number in range(directories):
        (volume / str(number)).mkdir()
        (volume / f"{number}/file").write_text(str(number))
    (folder / "password").write_text("secret")
    mesos("volume backup /db/rows", "--repository=" + store.location,
          f"--password_file={folder}/password")
    (config,) = (name for name in store.files if name.endswith("/config"))

    def restic_alone() -> None:
        scratch = tempfile.mkdtemp(dir=folder)
        subprocess.run(
            ["restic", "--quiet", f"--cache-dir={scratch}/cache",
             f"--repo={store.location}{config.removesuffix('config')}",
             f"--password-file={folder}/password", "restore", "latest",
             f"--target={scratch}/data"], check=True, stdout=subprocess.DEVNULL)

    ways: dict[str, Callable[[], object]] = {
        "mesos volume restore":
            lambda: mesos("volume restore /db/rows --backup=latest"),
        "restic alone": restic_alone}
    seconds: dict[str, list[float]] = {name: [] for name in ways}
    requests = {}
    for _ in range(rounds):
        for name, restore in ways.items():
            store.requests.clear()
            began = time.monotonic()
            restore()
            seconds[name].append(time.monotonic() - began)
            requests[name] = len(store.requests)
    for name in ways:
        print(f"{name}: {statistics.median(seconds[name]):.2f} s, "
              f"{requests[name]} requests")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path)
    parser.add_argument("--directories", type=int, default=500)
    parser.add_argument("--delay-ms", type=int, default=30)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    base = free_base_port(8)
    with (tempfile.TemporaryDirectory(dir="/var/tmp") as name,
          RestStore(HOST, options.delay_ms / 1000) as store):
        cluster = local.LocalCluster(
            pathlib.Path(name), options.programs.absolute(),
            local.Layout(masters=1, base_port=base, marathon_port=base + 7),
            with_frameworks=("marathon",))
        try:
            cluster.up()
            mesos = Client(options.programs / "mesos", seconds=None,
                           flags=[f"--marathon={HOST}:{base + 7}"])
            measure(pathlib.Path(name), mesos, store, options.directories,
                    options.rounds)
        finally:
            cluster.down()


if __name__ == "__main__":
    main()

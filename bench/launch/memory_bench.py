"""Prints the agent's memory while it runs many `true` tasks, in batches."""

import argparse
import pathlib

from bench.launch import rate_bench
from prod.e2e.images.single_agent import SingleAgent

BATCH = 200
LINES = 10


def mebibytes(pid: int, key: str) -> float:
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(status.split(f"\n{key}:")[1].split()[0]) / 1024


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=pathlib.Path, required=True)
    parser.add_argument("--tasks", type=int, default=50000)
    flags = parser.parse_args()
    if flags.tasks < BATCH or flags.tasks % BATCH:
        parser.error(f"--tasks must be a positive multiple of {BATCH}")
    batches = flags.tasks // BATCH
    cluster = SingleAgent(flags.programs.absolute())
    try:
        cluster.start()
        # As on most agents, the framework never leaves.
        cluster.await_running(cluster.launch("sleep 100000"))
        pid = cluster.agent.pid()
        print("   tasks  resident MiB  anonymous MiB")
        for batch in range(1, batches + 1):
            rate_bench.run_batch(cluster, BATCH)
            cluster.framework.updates.clear()
            if (batches - batch) % max(batches // LINES, 1) == 0:
                print(f"{batch * BATCH:8} {mebibytes(pid, 'VmRSS'):13.1f} "
                      f"{mebibytes(pid, 'RssAnon'):14.1f}", flush=True)
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()

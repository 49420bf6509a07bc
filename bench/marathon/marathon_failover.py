"""`./dev bench marathon_failover`: how long Marathon's API is unavailable.

Three instances keep their state in the replicated log. The clock runs from the
signal to the leader until a standby answers `GET /v2/apps`. SIGSTOP stands for
a machine that falls silent, because it leaves the connections open.
"""

import contextlib
import pathlib
import signal
import statistics
import tempfile
import time

from prod.e2e.harness.harness import RUNFILES, await_true, free_base_port
from prod.e2e.marathon_ha.marathons import Marathons
from prod.local import cluster as local

ROUNDS = 5
SETTLE_SECONDS = 3


def fail_over(marathons: Marathons, fault: signal.Signals) -> float:
    time.sleep(SETTLE_SECONDS)
    leader = marathons.leader()
    start = time.monotonic()
    marathons.processes[leader].signal(fault)
    await_true("a standby answers",
               lambda: marathons.try_get((leader + 1) % 3, "/v2/apps"))
    seconds = time.monotonic() - start
    if fault == signal.SIGSTOP:
        marathons.processes[leader].signal(signal.SIGCONT)
    else:
        marathons.start_one(leader, marathons.ports)
    await_true("the old leader returns",
               lambda: marathons.try_get(leader, "/v2/apps"))
    return seconds


def main() -> None:
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(
            stack.enter_context(tempfile.TemporaryDirectory()))
        layout = local.Layout(masters=1, agents=1, base_port=free_base_port(2))
        cluster = local.LocalCluster(folder, RUNFILES / "prod", layout,
                                     report=lambda _: None)
        stack.callback(cluster.down)
        cluster.up()
        marathons = Marathons(folder, layout.url, 3)
        stack.callback(marathons.stop)
        marathons.start()
        for fault in signal.SIGKILL, signal.SIGSTOP:
            samples = [fail_over(marathons, fault) for _ in range(ROUNDS)]
            print(f"{fault.name}: median {statistics.median(samples):.2f} s, "
                  f"{min(samples):.2f} to {max(samples):.2f} s")


if __name__ == "__main__":
    main()

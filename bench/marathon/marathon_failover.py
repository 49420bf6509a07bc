"""`./dev bench marathon_failover`: how long Marathon's API is unavailable.

Three instances keep their state in the replicated log, and then in ZooKeeper.
The clock runs from the signal to the leader until a standby answers
`GET /v2/apps`. SIGSTOP stands for a machine that falls silent, because it
leaves the connections open.
"""

import contextlib
import pathlib
import signal
import statistics
import tempfile
import time

from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.marathon_ha.marathons import Marathons
from prod.local import cluster as local

ROUNDS = 5
# Longer than the session timeout of these instances, since a standby removes
# one znode in that time.
SETTLE_SECONDS = 5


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
        base = free_base_port(4)
        layout = local.Layout(masters=1, agents=1, base_port=base,
                              zookeeper=True, zk_port=base + 3)
        cluster = local.LocalCluster(folder, RUNFILES / "prod", layout,
                                     report=lambda _: None)
        stack.callback(cluster.down)
        cluster.up()
        for store, zk, faults in (
                ("log", "", (signal.SIGKILL, signal.SIGSTOP)),
                ("ZooKeeper", f"zk://{HOST}:{layout.zk_port}/marathon",
                 (signal.SIGKILL,))):
            marathons = Marathons(folder / store, layout.url, 3, zk)
            stack.callback(marathons.stop)
            marathons.start()
            for fault in faults:
                samples = [fail_over(marathons, fault) for _ in range(ROUNDS)]
                print(f"{store}, {fault.name}: median "
                      f"{statistics.median(samples):.2f} s, "
                      f"{min(samples):.2f} to {max(samples):.2f} s")
            marathons.stop()


if __name__ == "__main__":
    main()

"""`./dev bench scale`: the master and the agent at scale, beside their floors.

Each cluster has three masters on this machine and scripted agents with ten
tasks each. Sizes that need more descriptors than `ulimit -Hn` allows run
without sockets, on one master in one process.
"""

import argparse
import base64
import concurrent.futures
import dataclasses
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.scale import large_cluster
from prod.e2e.scale.large_cluster import LargeCluster, Master, Pollers
from prod.local import http_client

ROOT = pathlib.Path.cwd()
PARTS = ("launch", "state", "failover", "rekey", "allocation")
POLL_SECONDS = 4
FRAMEWORKS = 200


@dataclasses.dataclass
class Row:
    work: str
    value: float
    unit: str
    floor: float = 0
    floor_name: str = ""

    def __str__(self) -> str:
        text = "  %-46s %9.1f %-4s" % (self.work, self.value, self.unit)
        if not self.floor:
            return text
        return "%s %9.1f %7.2fx  %s" % (
            text, self.floor, self.value / self.floor, self.floor_name)


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE,
                          text=True).stdout


def launch_rows() -> Iterator[Row]:
    result = json.loads(output_of(
        sys.executable, "-B", "-m", "bench.launch.rate_bench", "--json"))
    yield Row("`true` tasks, launch to TASK_FINISHED",
              result["tasks_per_second"], "/s", result["spawns_per_second"],
              "bare `sh -c true` spawns")


def timed_read(master: Master) -> tuple[float, bytes]:
    """The leader's CPU milliseconds for one /state, and the answer."""
    before = master.cpu_seconds()
    status, body = master.request("/state")
    if status != 200:
        sys.exit("/state answered with status %d" % status)
    return 1000 * (master.cpu_seconds() - before), body


def json_floor(path: pathlib.Path) -> tuple[float, str]:
    """In milliseconds, and its name."""
    seconds = output_of(ROOT / "bench/master/json_floor", "--file=%s" % path)
    return (1000 * float(seconds), "RapidJSON writes the same %.1f MiB"
            % (path.stat().st_size / 2**20))


def longest_waits(master: Master, seconds: float) -> tuple[float, float]:
    """Of /health, in ms: by the clock, and in CPU time of the leader."""
    connection = master.connect()
    wall = cpu = 0.0
    deadline = time.monotonic() + seconds
    while (sent := time.monotonic()) < deadline:
        before = master.cpu_seconds()
        http_client.exchange(connection, "GET", "/health")
        cpu = max(cpu, master.cpu_seconds() - before)
        wall = max(wall, time.monotonic() - sent)
        time.sleep(0.002)
    connection.close()
    return 1000 * wall, 1000 * cpu


def state_rows(programs: pathlib.Path, agents: int) -> Iterator[Row]:
    with LargeCluster(programs, agents, report_tasks=True) as cluster:
        cluster.start()
        yield from read_rows(cluster)


def read_rows(cluster: LargeCluster) -> Iterator[Row]:
    leader = cluster.leader
    first, body = timed_read(leader)
    again, _ = timed_read(leader)
    path = cluster.directory / "state.json"
    path.write_bytes(body)
    floor, name = json_floor(path)
    yield Row("/state, first read: leader's CPU", first, "ms", floor, name)
    yield Row("/state, next read: leader's CPU", again, "ms", floor, name)
    idle, _ = longest_waits(leader, 1)
    # GET_STATE has no cache yet, so the wait includes its first snapshot.
    with Pollers(leader, ["/state"] * 9 + ["GET_STATE"]) as pollers:
        wall, cpu = longest_waits(leader, POLL_SECONDS)
    if pollers.failures:
        sys.exit("a read failed: " + pollers.failures[0])
    yield Row("longest /health while ten clients poll", wall, "ms", idle,
              "without them")
    yield Row("  leader's CPU time within it", cpu, "ms")


def memory_row(cluster: LargeCluster) -> Row:
    grown = cluster.leader.resident_bytes() - cluster.idle_bytes
    _, state = cluster.leader.request("/api/v1", {"type": "GET_STATE"},
                                      "application/x-protobuf")
    per_agent = 1024 * cluster.agents
    return Row("leader's memory per agent with 10 tasks", grown / per_agent,
               "KiB", len(state) / per_agent,
               "its part of GET_STATE in protobuf")


class Failovers:
    """Measures clusters in the order of their size; the first is the floor."""

    def __init__(self, programs: pathlib.Path) -> None:
        self._programs = programs
        self._smallest: dict[str, tuple[int, float]] = {}

    def _scaled(self, work: str, agents: int, seconds: float) -> Row:
        base, time_then = self._smallest.setdefault(work, (agents, seconds))
        if base == agents:
            return Row(work, 1000 * seconds, "ms")
        return Row(work, 1000 * seconds, "ms", 1000 * time_then,
                   "the same for %d agents" % base)

    def rows(self, agents: int) -> Iterator[Row]:
        with LargeCluster(self._programs, agents) as cluster:
            cluster.start()
            failover = cluster.fail_over()
            yield memory_row(cluster)
            parse = cluster.parse_seconds()
        yield self._scaled("first acknowledged write after a failover", agents,
                           failover.first_write)
        yield self._scaled("slowest write while the agents return", agents,
                           failover.slowest_write)
        yield self._scaled("all register with the new leader", agents,
                           failover.all_registered)
        yield Row("  leader's CPU time", 1000 * failover.leader_cpu, "ms",
                  1000 * parse, "a bare parse of their messages")
        with LargeCluster(self._programs, agents, backoff="1ms") as cluster:
            cluster.start()
            failover = cluster.fail_over()
        yield self._scaled("the same with a back-off of 1 ms", agents,
                           failover.all_registered)
        yield self._scaled("  leader's CPU time then", agents,
                           failover.leader_cpu)


def rekey_rows(programs: pathlib.Path) -> Iterator[Row]:
    login = {"Authorization": "Basic " + base64.b64encode(b"a:b").decode()}
    with tempfile.NamedTemporaryFile("w", buffering=1) as keys, LargeCluster(
            programs, 0, master_flags=[
                "--credentials=" + json.dumps(
                    {"credentials": [{"principal": "a", "secret": "b"}]}),
                "--secrets_key=" + keys.name]) as cluster:
        keys.write("11" * 32 + "\n")
        cluster.start()
        leader = cluster.leader
        address = (HOST, leader.port)
        epoch = leader.metrics()["log/epoch"]
        for i in range(28):
            http_client.request(address, "PUT", "/secrets/large/%d" % i,
                                bytes(512 << 10), login).check()
        keys.seek(0)
        keys.write("22" * 32 + "\n" + "11" * 32 + "\n")
        await_true("the new key is read",
                   lambda: "reloaded the keys" in leader.log.read_text())
        start, longest = time.monotonic(), 0.0
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answer = pool.submit(http_client.request, address, "POST",
                                 "/secrets", b"", login)
            while not answer.done():
                longest = max(longest, longest_waits(leader, 0.05)[1])
        answer.result().check()
        yield Row("rekey of 14 MiB", 1000 * (time.monotonic() - start), "ms")
        yield Row("  leader's CPU time within the longest /health", longest,
                  "ms")
        if leader.metrics().get("log/epoch") != epoch:
            sys.exit("the leader has changed:\n" + cluster.log_tails())


def in_process_rows(agents: int) -> Iterator[Row]:
    with tempfile.NamedTemporaryFile() as state:
        result = json.loads(output_of(
            ROOT / "bench/master/in_process", "--agents=%d" % agents,
            "--state=" + state.name))
        floor, name = json_floor(pathlib.Path(state.name))
    yield Row("/state, first read: CPU", result["state_ms"], "ms", floor, name)
    yield Row("  longest turn of the event loop", result["longest_turn_ms"],
              "ms")
    yield Row("memory per agent with 10 tasks", result["kib_per_agent"], "KiB")
    yield Row("all register with a new leader: CPU", result["register_ms"],
              "ms", result["register_1000_ms"], "the same for 1000 agents")


def allocation_rows(agents: int) -> Iterator[Row]:
    lines = output_of(ROOT / "bench/allocation_bench", "--agents=%d" % agents,
                      "--frameworks=%d" % FRAMEWORKS).splitlines()
    floor = float(lines[0].split()[2])
    granted = next(line for line in lines if line.startswith("granted"))
    yield Row("full allocation cycle, %d frameworks" % FRAMEWORKS,
              sum(map(float, granted.split()[1:3])), "ms", floor,
              "a bare loop of DRF")


def show(rows: Iterator[Row]) -> None:
    for row in rows:
        print(row, flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench scale",
                                     description=__doc__)
    parser.add_argument("--agents", type=int, nargs="+", metavar="N",
                        default=[1000, 10000, 50000])
    parser.add_argument("--only", nargs="+", choices=PARTS,
                        default=list(PARTS))
    parser.add_argument("--programs", type=pathlib.Path, default=ROOT / "prod",
                        help="the directory with mesos-master and e2e/agents")
    flags = parser.parse_args()
    if min(flags.agents) < 1:
        parser.error("--agents must be at least 1")
    print("  %-46s %9s %-4s %9s %8s" % ("", "measured", "", "floor", "ratio"))
    if "launch" in flags.only:
        print("one real agent", flush=True)
        show(launch_rows())
    if "rekey" in flags.only:
        print("stored secrets", flush=True)
        show(rekey_rows(flags.programs))
    failovers = Failovers(flags.programs) if "failover" in flags.only else None
    for agents in sorted(flags.agents):
        fits = large_cluster.fits(agents)
        print("%d agents%s" % (agents, "" if fits else ", without sockets"),
              flush=True)
        if fits and "state" in flags.only:
            show(state_rows(flags.programs, agents))
        if fits and failovers:
            show(failovers.rows(agents))
        if not fits and (failovers or "state" in flags.only):
            show(in_process_rows(agents))
        if "allocation" in flags.only:
            show(allocation_rows(agents))
    print("load average: %.1f" % os.getloadavg()[0])


if __name__ == "__main__":
    main()

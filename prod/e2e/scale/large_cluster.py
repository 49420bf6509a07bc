"""Three real masters with thousands of scripted agents, on loopback.

    with LargeCluster(programs, agents=10000) as cluster:
        cluster.start()
        failover = cluster.fail_over()  # The agents now report their tasks.
        with Pollers(cluster.leader, ["/state"] * 10):
            ...

The agents run in a few processes of prod/e2e/harness/agents.cc. They claim
their tasks when they register again: after a failover, or at once with
`report_tasks`.
"""

import dataclasses
import functools
import json
import os
import pathlib
import resource
import shutil
import signal
import subprocess
import time
from collections.abc import Sequence
from typing import Any

from prod.e2e.harness.background import Background
from prod.e2e.harness.harness import (
    HOST, await_true, free_base_port, new_folder)
from prod.local import http_client

MASTERS = 3
# A process with many more agents misses their handshake timeouts on a busy
# machine, and then spends its time connecting again.
AGENTS_PER_PROCESS = 1000
PATIENCE_SECONDS = 240
LOST_LEADERSHIP = 3  # The exit status of a master.


def now() -> float:
    """The clock of the agents' output."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def descriptors_needed(agents: int) -> int:
    """By the leader, which also serves the detectors of half the agents."""
    return agents * 3 // 2 + 1000


def fits(agents: int) -> bool:
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    return descriptors_needed(agents) <= limit


@dataclasses.dataclass
class Failover:
    """Seconds from the death of the leader."""

    first_write: float
    all_registered: float
    # CPU time that the new leader used until then.
    leader_cpu: float
    # The longest of the writes, ten a second, while the agents returned.
    slowest_write: float = 0


class Master:
    def __init__(self, command: list[str], port: int,
                 log: pathlib.Path) -> None:
        self.port = port
        self.log = log
        self._command = command
        self.start()

    def start(self) -> None:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                self._command, stdin=subprocess.DEVNULL, stdout=log,
                stderr=log)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def connect(self, timeout: float = 120) -> http_client.Connection:
        return http_client.connect((HOST, self.port), timeout)

    def request(self, path: str, call: Any = None,
                accept: str = "application/json") -> tuple[int, bytes]:
        """POSTs `call` if there is one. The status is 0 without an answer."""
        response = http_client.try_request(
            (HOST, self.port), "GET" if call is None else "POST", path, call,
            {"Accept": accept}, timeout=120)
        return response.status, response.body

    def write(self) -> bool:
        """Whether it acknowledges a write to the registry."""
        call = {"type": "UPDATE_WEIGHTS", "update_weights": {
            "weight_infos": [{"role": "probe", "weight": 1 + now()}]}}
        return self.request("/api/v1", call)[0] == 200

    def metrics(self) -> dict[str, float]:
        """Empty if the master does not answer."""
        status, body = self.request("/metrics/snapshot")
        return dict(json.loads(body)) if status == 200 else {}

    def cpu_seconds(self) -> float:
        """Of the thread that runs the event loop."""
        path = pathlib.Path("/proc/%d/schedstat" % self.process.pid)
        return int(path.read_text().split()[0]) / 1e9

    def resident_bytes(self) -> int:
        path = pathlib.Path("/proc/%d/statm" % self.process.pid)
        return int(path.read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def _new_events(offsets: dict[pathlib.Path, int],
                kind: str) -> dict[str, float]:
    """Reads on in the agents' output; returns the times by third column."""
    found = {}
    for path, offset in offsets.items():
        with path.open() as output:
            output.seek(offset)
            for line in output.read().split("\n")[:-1]:
                offsets[path] += len(line) + 1
                words = line.split()
                if words[1:2] == [kind]:
                    found[words[2]] = float(words[0])
    return found


class LargeCluster:
    """`programs` is the directory with mesos-master and e2e/agents."""

    def __init__(self, programs: pathlib.Path, agents: int, tasks: int = 10,
                 backoff: str = "1secs", report_tasks: bool = False,
                 master_flags: Sequence[str] = (),
                 agent_flags: Sequence[str] = ()) -> None:
        self.agents = agents
        self.tasks = agents * tasks
        self.masters: list[Master] = []
        self.directory = new_folder()
        self._report_tasks = report_tasks
        self._programs = programs
        self._agent_flags = ["--tasks=%d" % tasks, *agent_flags,
                             "--redial_pause=10secs",
                             "--registration_backoff_factor=" + backoff]
        if report_tasks:
            self._agent_flags.append("--report_tasks")
        self._master_flags = master_flags
        self._generators: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> "LargeCluster":
        return self

    def __exit__(self, *_: object) -> None:
        for generator in self._generators:
            generator.kill()
            generator.wait()
        for master in self.masters:
            master.kill()
        shutil.rmtree(self.directory)

    def start(self) -> None:
        """Returns when all agents are registered."""
        base = free_base_port(MASTERS)
        ports = range(base, base + MASTERS)
        url = ",".join("%s:%d" % (HOST, port) for port in ports)
        for port in ports:
            command = [
                str(self._programs / "mesos-master"), "--ip=" + HOST,
                "--port=%d" % port, "--hostname=" + HOST, "--masters=" + url,
                "--quorum=2", "--work_dir=%s/%d" % (self.directory, port),
                *self._master_flags]
            self.masters.append(
                Master(command, port, self.directory / ("%d.log" % port)))
        self.leader = self._await_election()
        self.idle_bytes = self.leader.resident_bytes()
        for first in range(0, self.agents, AGENTS_PER_PROCESS):
            count = min(AGENTS_PER_PROCESS, self.agents - first)
            with (self.directory / ("%d.agents" % first)).open("wb") as output:
                self._generators.append(subprocess.Popen(
                    [str(self._programs / "e2e/agents"), "--master=" + url,
                     "--first=%d" % first, "--count=%d" % count,
                     *self._agent_flags], stdout=output))
            self._await_registrations(first + count)
        if self._report_tasks:
            self._await_metric("master/tasks_running", self.tasks)

    def kill_first_agents(self) -> None:
        """Ends the first AGENTS_PER_PROCESS agents, without a notice."""
        generator = self._generators.pop(0)
        generator.kill()
        generator.wait()
        self.agents = max(0, self.agents - AGENTS_PER_PROCESS)

    def fail_over(self) -> Failover:
        """Kills the leader, waits for all agents, and restarts the master."""
        old = self.leader
        cpu = {master: master.cpu_seconds() for master in self.masters}
        offsets = {path: path.stat().st_size
                   for path in self.directory.glob("*.agents")}
        start = now()
        old.process.kill()  # The kernel takes long to close all its sockets.
        self.leader = self._await_write(old)
        first_write = now() - start
        # Polling the leader's metrics would add to its CPU time.
        returned: dict[str, float] = {}
        slowest = 0.0
        while len(returned) < self.agents:
            sent = now()
            if not self.leader.write() or sent > start + PATIENCE_SECONDS:
                raise AssertionError("%d agents have returned:\n%s"
                                     % (len(returned), self.log_tails()))
            slowest = max(slowest, now() - sent)
            time.sleep(0.1)
            returned.update(_new_events(offsets, "registered"))
        failover = Failover(
            first_write, max(returned.values()) - start,
            self.leader.cpu_seconds() - cpu.get(self.leader, 0), slowest)
        self._await_registrations(self.agents)
        old.process.wait()
        old.start()
        await_true("the old leader votes again",
                   lambda: old.metrics().get("log/voting"), PATIENCE_SECONDS)
        return failover

    def _await_election(self) -> Master:
        """On a slow disk, the first leader may be replaced, and then exits."""
        def all_vote() -> bool:
            self._await_write()
            return all(master.metrics().get("log/voting")
                       for master in self.masters)

        await_true("all masters vote", all_vote, PATIENCE_SECONDS)
        return self._await_write()

    def _await_write(self, dead: Master | None = None) -> Master:
        """The first master that acknowledges a write to the registry.

        Like systemd, it restarts a master that has lost its leadership.
        """
        deadline = now() + PATIENCE_SECONDS
        while now() < deadline:
            for master in self.masters:
                if master.process.poll() == LOST_LEADERSHIP:
                    master.start()
                if master is not dead and master.write():
                    return master
            time.sleep(0.005)
        raise AssertionError("no master leads:\n" + self.log_tails())

    def _await_registrations(self, agents: int) -> None:
        self._await_metric("master/slaves_active", agents)

    def _await_metric(self, name: str, value: int) -> None:
        deadline = now() + PATIENCE_SECONDS
        while self.leader.metrics().get(name) != value:
            if now() > deadline or self.leader.process.poll() is not None:
                raise AssertionError("%s has not reached %d:\n%s"
                                     % (name, value, self.log_tails()))
            time.sleep(0.25)

    def parse_seconds(self) -> float:
        """The CPU time of a bare parse of all agents' reregistrations."""
        offsets = dict.fromkeys(self.directory.glob("*.agents"), 0)
        total = 0.0
        for generator in self._generators:
            generator.send_signal(signal.SIGUSR1)
            parsed: list[str] = []

            def has_parsed() -> bool:
                parsed.extend(_new_events(offsets, "parsed"))
                return bool(parsed)
            await_true("the messages are parsed", has_parsed)
            total += float(parsed[0])
        return total

    def log_tails(self) -> str:
        return "\n".join(
            "%s:\n%s" % (master.log.name,
                         master.log.read_text(errors="replace")[-2000:])
            for master in self.masters)


class Pollers(Background):
    """Clients that repeat one read each until the block ends.

    A read is a path, or the type of an operator call. Each runs in curl, so
    that this process stays free to measure.
    """

    def __init__(self, master: Master, reads: Sequence[str]) -> None:
        self.completed = [0] * len(reads)
        self.failures: list[str] = []
        self._url = "http://%s:%d" % (HOST, master.port)
        super().__init__(functools.partial(self._poll, *read)
                         for read in enumerate(reads))

    def _poll(self, index: int, read: str) -> None:
        command = ["curl", "--silent", "--show-error", "--fail", "--noproxy",
                   "*", "--max-time", str(PATIENCE_SECONDS), "--output",
                   os.devnull, "--write-out", "%{http_code}"]
        if read.startswith("/"):
            command.append(self._url + read)
        else:
            command += ["--json", json.dumps({"type": read}),
                        self._url + "/api/v1"]
        while not self.ended.is_set():
            result = subprocess.run(command, capture_output=True, text=True)
            if result.returncode != 0 or result.stdout != "200":
                self.failures.append(
                    "%s: %s %s" % (read, result.stdout, result.stderr))
                return
            self.completed[index] += 1

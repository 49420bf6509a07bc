"""A secured cluster with a registry, and meters on all its programs."""

import contextlib
import dataclasses
import json
import os
import pathlib
import shlex
import ssl
import string
import subprocess
import sys
import threading
import time
from base64 import b64encode
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from bench.nomad import sandbox
from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import HOST
from prod.e2e.images import registry
from prod.local import cluster as local
from prod.local import frameworks, http_client, network

# The benchmark has a network namespace of its own.
PORTS = {"master": 5050, "agent": 5051, "marathon": 8080, "chronos": 4400}
SITES_PORT = 8000
REGISTRY_PORT = 5000
IMAGE = f"{HOST}:{REGISTRY_PORT}/busybox"
_PINGS = {"master": "/health", "agent": "/health", "marathon": "/ping",
          "chronos": "/ping"}
_PROBE_SECONDS = 0.1
_TIMEOUT_SECONDS = 600
# A direct child would report the benchmark's own memory as its peak.
_METER = """
import os, sys
pid = os.posix_spawnp(sys.argv[2], sys.argv[2:], os.environ)
_, status, used = os.wait4(pid, 0)
with open(sys.argv[1], "w") as file:
    print(used.ru_utime + used.ru_stime, used.ru_maxrss / 1024, file=file)
sys.exit(os.waitstatus_to_exitcode(status))
"""


@dataclasses.dataclass
class Usage:
    """What one program has used for one step."""

    cpu: float = 0
    peak_mib: float = 0
    stall: float = 0


@dataclasses.dataclass
class Sample:
    programs: dict[str, Usage]
    registry_requests: int = 0


def _cpu_seconds(pid: int) -> float:
    """Reads the process's clock, as clock_getcpuclockid() names it."""
    return time.clock_gettime(~pid << 3 | 2)


def _status_number(pid: int, key: str) -> int:
    text = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(text.split(f"\n{key}:")[1].split()[0])


def _newest_haproxy() -> int:
    return int(subprocess.check_output(["pgrep", "-nx", "haproxy"]))


class _Watch(threading.Thread):
    """Finds the most CPU time that a daemon's event loop uses in one stall.

    `await_turn` returns when the loop has shown that it is responsive.
    """

    def __init__(self, pid: int, await_turn: Callable[[], object]) -> None:
        super().__init__(daemon=True)
        self._times = pathlib.Path(f"/proc/{pid}/schedstat")
        self._await_turn = await_turn
        self.longest = 0.0
        self.error: OSError | None = None
        self.ended = threading.Event()

    def _used(self) -> float:
        return int(self._times.read_text().split()[0]) / 1e9

    def run(self) -> None:
        try:
            while not self.ended.wait(_PROBE_SECONDS):
                before = self._used()
                self._await_turn()
                self.longest = max(self.longest, self._used() - before)
        except OSError as error:
            self.error = error


def _await_sleep(pid: int) -> None:
    """For a daemon without a port: its loop is idle, or has been meanwhile."""
    key = "voluntary_ctxt_switches"
    stat, first = pathlib.Path(f"/proc/{pid}/stat"), _status_number(pid, key)
    while (stat.read_text().rpartition(") ")[2][0] != "S"
           and _status_number(pid, key) == first):
        time.sleep(0.01)


class Rig(contextlib.ExitStack):
    """One master, two agents, Marathon, Chronos, a load balancer and a name
    server. `size` is the number of things that a suite varies."""

    def __init__(self, folder: pathlib.Path, programs: pathlib.Path,
                 size: int) -> None:
        super().__init__()
        self.folder = folder
        self.size = size
        # The values of $NAME in the steps.
        self.names = {"n": str(size), "image": IMAGE, "folder": str(folder)}
        self._programs = programs
        self._others: dict[str, Usage] = {}  # Of the programs without a watch.
        self._watches: dict[str, _Watch] = {}
        self._pids: dict[str, int] = {}

    def start(self, agent_flags: Sequence[str]) -> None:
        self.callback(sandbox.end_processes)
        self._registry = registry.Registry(self.folder / "registry",
                                           port=REGISTRY_PORT)
        self._registry.push("busybox", [registry.busybox_layer()])
        layout = local.Layout(
            masters=1, secure=True, haproxy_port=SITES_PORT,
            dns_forwarders="none",
            master_flags=network.master_flags(self.folder),
            agent_resources="cpus:100;mem:100000;disk:100000",
            agent_flags=("--isolation=auto,posix/rlimits", *agent_flags,
                         "--insecure_registries=" + self._registry.address))
        cluster = local.LocalCluster(self.folder, self._programs, layout,
                                     lambda text: None, frameworks.ALL)
        self.callback(cluster.down)
        cluster.up()
        self._log_in(self.folder / "security/admin")
        for process in cluster.processes():
            name = process.name.removesuffix("1")
            self._pids[name] = pid = process.pid()
            self._watches[name] = _Watch(pid, self._probe(name, pid))
            self._watches[name].start()
            self.callback(self._watches[name].ended.set)
        self.names["agent"] = self.ask("agent", "GET", "/state").json["id"]
        self.names["framework"] = self.ask(
            "marathon", "GET", "/v2/info").json["frameworkId"]

    def stop_measuring_agents(self) -> None:
        """For the steps that end them."""
        for name in "agent", "agent2":
            self._watches.pop(name).ended.set()
            del self._pids[name]

    def _log_in(self, admin: pathlib.Path) -> None:
        self._tls = ssl.create_default_context(cafile=admin / "ca.pem")
        login = b64encode((admin / "login").read_bytes().strip()).decode()
        self._headers = {"Authorization": "Basic " + login,
                         "Accept": "application/json, */*"}
        self._connections = {name: self._connect(name) for name in PORTS}
        words = shlex.split((admin / "variables").read_text())
        self._mesos = Client(
            self.folder / "bin/mesos", cwd=self.folder, inherit=False,
            variables=dict(each.split("=", 1) for each in words if "=" in each),
            seconds=_TIMEOUT_SECONDS, via=self._metered,
        ).but(PATH=os.environ["PATH"], HOME=self.folder,
              MESOS_MASTER=f"{HOST}:{PORTS['master']}",
              MESOS_MARATHON=f"https://{HOST}:{PORTS['marathon']}",
              MESOS_CHRONOS=f"https://{HOST}:{PORTS['chronos']}")

    def _metered(self, argv: list[str]) -> list[str]:
        return [sys.executable, "-Sc", _METER, f"{self.folder}/usage", *argv]

    def _connect(self, server: str) -> http_client.Connection:
        connection = http_client.connect((HOST, PORTS[server]),
                                         _TIMEOUT_SECONDS, self._tls)
        self.callback(connection.close)
        return connection

    def _probe(self, name: str, pid: int) -> Callable[[], object]:
        if name not in _PINGS:
            return lambda: _await_sleep(pid)
        connection = self._connect(name)
        return lambda: http_client.exchange(connection, "GET", _PINGS[name],
                                            headers=self._headers).check()

    def expand(self, text: str, index: int = 0) -> str:
        """Replaces $NAME, and $i by `index`."""
        return string.Template(text).substitute(self.names, i=index)

    def write(self, name: str, content: Any) -> None:
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps(content))

    def ask(self, server: str, method: str, target: str,
            body: Any = None) -> http_client.Response:
        return http_client.exchange(self._connections[server], method, target,
                                    body, self._headers).check()

    def mesos(self, line: str, stdin: str = "", status: int = 0) -> None:
        self._mesos.run(*shlex.split(line), stdin=stdin, status=status)
        self._others["mesos"] = Usage(
            *map(float, (self.folder / "usage").read_text().split()))

    def await_true(self, what: str, condition: Callable[[], object]) -> None:
        """The pauses grow, so that the questions cost little."""
        began = time.monotonic()
        while not condition():
            if (waited := time.monotonic() - began) > _TIMEOUT_SECONDS:
                raise TimeoutError("still waiting until " + what)
            time.sleep(0.02 + waited / 3)

    def settle(self) -> None:
        """Waits for what a change has set off."""
        self.await_true("the deployments end", lambda: not self.ask(
            "marathon", "GET", "/v2/deployments").json)
        for _ in range(20):
            before = sum(map(_cpu_seconds, self._pids.values()))
            time.sleep(0.1)
            if sum(map(_cpu_seconds, self._pids.values())) - before < 0.01:
                return

    def _registry_requests(self) -> int:
        return int(self._registry.process.log.read_text().count(" HTTP/1.1"))

    def await_site(self, site: str) -> None:
        """Requests cannot tell, because an unknown site also gets 503."""
        def has_loaded() -> bool:
            first = _newest_haproxy()
            time.sleep(2)
            return site in routes.read_text() and _newest_haproxy() == first

        routes = self.folder / "haproxy/work/routes.map"
        self.await_true("HAProxy has " + site, has_loaded)

    def visit(self, site: str, count: int) -> None:
        """Sends requests to a site without instances. HAProxy is measured only
        here, because each change of its routes replaces the process."""
        pid = _newest_haproxy()
        before = _cpu_seconds(pid)
        with contextlib.closing(
                http_client.connect((HOST, SITES_PORT))) as connection:
            for _ in range(count):
                answer = http_client.exchange(connection, "GET", "/api",
                                              headers={"Host": site})
                if answer.status != 503:
                    raise OSError(f"{site} answers with {answer.status}")
        self._others["haproxy"] = Usage(_cpu_seconds(pid) - before,
                                        _status_number(pid, "VmHWM") / 1024)

    @contextlib.contextmanager
    def measure(self) -> Iterator[Sample]:
        """The sample is complete after the block."""
        for connection in self._connections.values():
            connection.close()  # The server may have ended an idle one.
        pids, requests = self._pids, self._registry_requests()
        for name, watch in self._watches.items():
            pathlib.Path(f"/proc/{pids[name]}/clear_refs").write_text("5")
            watch.longest = 0
        before = {name: _cpu_seconds(pids[name]) for name in self._pids}
        self._others = {}
        sample = Sample(self._others)
        yield sample
        for name, watch in self._watches.items():
            if watch.error:
                raise OSError(f"{name} does not answer: {watch.error}")
            sample.programs[name] = Usage(
                _cpu_seconds(pids[name]) - before[name],
                _status_number(pids[name], "VmHWM") / 1024, watch.longest)
        # One agent may get all tasks of the usual size.
        both = [sample.programs.pop(name, Usage())
                for name in ("agent", "agent2")]
        sample.programs["agents"] = Usage(sum(each.cpu for each in both),
                                          max(each.peak_mib for each in both),
                                          max(each.stall for each in both))
        sample.registry_requests = self._registry_requests() - requests

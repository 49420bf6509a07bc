"""A hand-made cluster without logins, whose hosts have public addresses.

The hosts are network namespaces of the test, and the addresses are those that
are reserved for documentation.
"""
import json
import pathlib
import signal
import unittest
from collections.abc import Sequence
from typing import Any

from prod.e2e.configuration.daemons import Daemon
from prod.e2e.harness import hosts
from prod.e2e.harness.harness import await_true, new_folder

MASTER, AGENT, MARATHON, CHRONOS = 5050, 5051, 8080, 4400
STATS, METRICS, WEB = 9090, 9111, 10000
_MASTER_IPS = ("203.0.113.1", "203.0.113.2", "203.0.113.3")
WEB_APP = {
    "id": "web", "cpus": 0.1, "mem": 64,
    "cmd": "exec python3 -m http.server $PORT0",
    "portDefinitions": [{"port": WEB}], "labels": {"HAPROXY_GROUP": "external"}}


def addresses(port: int) -> str:
    return ",".join(f"{ip}:{port}" for ip in _MASTER_IPS)


class Machine:
    """A host with a public address beside its private one."""

    def __init__(self, network: Any, ip: str) -> None:
        self.ip = ip
        self.host = network.host(ip)
        self.host.run(["ip", "address", "add", ip + "/24", "dev",
                       "eth0"]).check_returncode()

    def ask(self, ip: str, port: int, path: str,
            body: Any = None) -> tuple[int, str]:
        """The status is 0 if there is no answer. Follows redirects."""
        data = [] if body is None else [
            "-H", "Content-Type: application/json", "-d", json.dumps(body)]
        output = self.host.run([
            "curl", "-sL", "--noproxy", "*", "-m", "20", "-w", "%{http_code}",
            *data, f"http://{ip}:{port}{path}"]).stdout
        return int(output[-3:]), output[:-3]


class PublicCluster:
    """Three hosts with a master and Marathon, of which the first has Chronos,
    and one with an agent and a load balancer."""

    def __init__(self, test: unittest.TestCase) -> None:
        self.network = hosts.Network()
        test.addCleanup(self.network.unplug_all)
        test.addCleanup(self._stop)
        self.folder = new_folder()
        self.masters = [Machine(self.network, ip) for ip in _MASTER_IPS]
        self.worker = Machine(self.network, "203.0.113.11")
        self.stranger = Machine(self.network, "203.0.113.200")
        self._daemons: dict[tuple[str, str], Daemon] = {}
        self._starts = 0

    def start(self, programs: pathlib.Path, program: str, machine: Machine,
              *flags: str) -> Daemon:
        """Stops the machine's earlier process of that program first, with
        the signal of its unit."""
        if earlier := self._daemons.get((program, machine.ip)):
            earlier.stop(signal.SIGUSR2 if program == "marathon-haproxy"
                         else signal.SIGTERM)
        self._starts += 1
        directory = self.folder / f"{program}-{machine.ip}"
        daemon = Daemon(
            machine.host.argv([
                programs / program, f"--work_dir={directory}",
                *_flags(programs, program, machine.ip, directory), *flags]),
            None, 0, self.folder / f"{self._starts}-{program}.log")
        self._daemons[program, machine.ip] = daemon
        return daemon

    def up(self, programs: pathlib.Path, *master_flags: str) -> None:
        for machine in self.masters:
            self.start(programs, "mesos-master", machine, *master_flags)
            self.start(programs, "marathon", machine)
        self.start(programs, "chronos", self.masters[0])
        self.start(programs, "mesos-agent", self.worker)
        self.start(programs, "marathon-haproxy", self.worker)
        self.await_status(self.masters[0], MARATHON, "/v2/apps")
        first = self.masters[0]
        status, text = first.ask(first.ip, MARATHON, "/v2/apps", WEB_APP)
        assert status == 201, text
        self.await_status(self.worker, WEB, "/")

    @staticmethod
    def await_status(machine: Machine, port: int, path: str) -> None:
        await_true(f"{machine.ip}:{port}{path} answers",
                   lambda: machine.ask(machine.ip, port, path)[0] == 200, 180)

    def servers(self) -> list[tuple[str, int, str]]:
        """The address and a readable path of each program with an API."""
        return [*((each.ip, MASTER, "/state") for each in self.masters),
                *((each.ip, MARATHON, "/v2/apps") for each in self.masters),
                (self.masters[0].ip, CHRONOS, "/v1/scheduler/jobs"),
                (self.worker.ip, AGENT, "/state")]

    def _stop(self) -> None:
        for (program, _), daemon in self._daemons.items():
            daemon.stop(signal.SIGUSR1 if program == "mesos-agent"
                        else signal.SIGKILL)


def _flags(programs: pathlib.Path, program: str, ip: str,
           directory: pathlib.Path) -> Sequence[str]:
    master = "--master=" + addresses(MASTER)
    return {
        "mesos-master": [f"--ip={ip}", f"--hostname={ip}",
                         "--masters=" + addresses(MASTER)],
        "marathon": [master, f"--hostname={ip}",
                     "--peers=" + addresses(MARATHON)],
        "chronos": [master, f"--hostname={ip}"],
        "mesos-agent": [master, f"--ip={ip}", f"--hostname={ip}",
                        "--launcher=posix", f"--launcher_dir={programs}",
                        f"--runtime_dir={directory}.run"],
        "marathon-haproxy": ["--marathon=" + addresses(MARATHON),
                             "--stats_address=0.0.0.0",
                             f"--metrics_address=0.0.0.0:{METRICS}"],
    }[program]

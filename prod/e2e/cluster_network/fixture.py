"""A master and two agents with the cluster network, each on a host of its own.

Marathon runs beside the first agent. The hosts have no route to the outside,
and their only name server is the address UPSTREAM of this process.
"""

import json
import os
import subprocess
import sys
from collections.abc import Callable
from typing import Any

from prod.e2e.harness import cluster_on_hosts, hosts
from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import await_true, new_folder
from prod.local import http_client, network, processes
from prod.local.cluster import unmount_below

RANGE = "172.20.0.0/16"
UPSTREAM = hosts.OPERATOR_IP

# Answers each message on TCP and UDP port 7 with its own address and the
# caller's. It takes a moment to listen, as real servers do.
ECHO = """exec python3 -c '
import socket, threading, time
time.sleep(1)
me = socket.gethostbyname(socket.gethostname())
def talk(connection, peer):
    while connection.recv(99):
        connection.send(f"{me} {peer[0]}".encode())
def accept(server):
    while True:
        threading.Thread(target=talk, args=server.accept()).start()
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", 7))
threading.Thread(target=accept, args=[socket.create_server(("", 7))]).start()
while True:
    peer = udp.recvfrom(99)[1]
    udp.sendto(f"{me} {peer[0]}".encode(), peer)
'"""

# Evaluates each line of its input, and prints the result or the error's type.
_CALLER = """
import socket, sys
kept = {}
def ask(host, port=7, udp=False, keep=None, source="", seconds=10):
    connection = kept.get(keep)
    if connection is None:
        connection = socket.socket(type=socket.SOCK_DGRAM if udp else 1)
        connection.settimeout(seconds)
        connection.bind((source, 0))
        connection.connect((host, port))
    if keep:
        kept[keep] = connection
    connection.send(b"?")
    return connection.recv(99).decode()
def resolve(name):
    return " ".join(sorted(socket.gethostbyname_ex(name)[2]))
for line in sys.stdin:
    try:
        print(eval(line), flush=True)
    except OSError as error:
        print(type(error).__name__, flush=True)
"""


class Shell:
    """Runs commands and makes connections from inside a task."""

    def __init__(self, pid: str) -> None:
        self.prefix = ["nsenter", "--target", pid, "--net", "--mount", "--"]
        self._caller = subprocess.Popen(
            [*self.prefix, sys.executable, "-c", _CALLER], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def close(self) -> None:
        self._caller.communicate()

    def _evaluate(self, expression: str) -> str:
        assert self._caller.stdin and self._caller.stdout
        print(expression, file=self._caller.stdin, flush=True)
        return self._caller.stdout.readline().strip()

    def ask(self, host: str, **options: Any) -> str:
        return self._evaluate(f"ask({host!r}, **{options!r})")

    def resolve(self, name: str) -> str:
        return self._evaluate(f"resolve({name!r})")

    def run(self, script: str) -> str:
        return subprocess.run(
            [*self.prefix, "sh", "-ec", script], text=True, timeout=120,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout.strip()


class NetworkCluster:
    """`at_exit` takes the functions that stop it, as addCleanup does.

    `prepare` may change the agents' hosts before any program starts.
    """

    def __init__(self, at_exit: Callable[..., Any],
                 prepare: Callable[[Any], None] = lambda agents: None,
                 **flags: Any) -> None:
        self._at_exit = at_exit
        self.folder = new_folder()
        self.folder.chmod(0o755)
        self.cluster = cluster_on_hosts.Cluster(self.folder, masters=1)
        self.master = self.cluster.masters[0]
        self.agents = self.cluster.agents
        at_exit(self._down)
        prepare(self.agents)
        self.master.start(**{"cluster_network": RANGE,
                             "allocation_interval": "50ms", **flags})
        # An Agent has no place for further flags.
        os.environ["MESOS_DEFAULT_CONTAINER_DNS"] = json.dumps({"mesos": [
            {"network_mode": "CNI", "dns": {"nameservers": [UPSTREAM]}}]})
        for agent in self.agents:
            agent.start()
        self.ip: str = self.agents[0].ip
        self.marathon = self.start_framework("marathon", 8080, "/v2/apps")
        self.cluster.await_agents()

    def _down(self) -> None:
        self.cluster.down()
        unmount_below(self.folder)

    def remove_network(self, agent: Any) -> None:
        subprocess.run(agent.host.argv(
            ["sh", agent.folder / "run" / network.REMOVE_SCRIPT]), check=True)

    def start(self, name: str, *flags: str) -> Any:
        """Starts one of our programs beside the first agent."""
        process = processes.Process(name, self.folder / name)
        self._at_exit(process.stop, 5)
        process.start(self.agents[0].host.argv([
            cluster_on_hosts.BINARIES / name, "--config_dir=",
            f"--work_dir={process.folder}/work", *flags]))
        return process

    def start_framework(self, name: str, port: int, path: str) -> Any:
        process = self.start(
            name, "--master=" + self.cluster.url, "--hostname=" + self.ip,
            "--http_address=" + self.ip, f"--http_port={port}")
        await_true(name + " serves", lambda: cluster_on_hosts.get_json(
            self.ip, port, path) is not None)
        return process

    def call(self, method: str, target: str, body: Any = None) -> Any:
        answer = http_client.request((self.ip, 8080), method, target, body)
        assert answer.status < 300, answer.text
        return answer.json

    def app(self, name: str, agent: int, *joined: str, cmd: str = ECHO,
            **fields: Any) -> dict[str, Any]:
        return {
            "id": name, "cpus": 0.1, "mem": 128,
            "cmd": f"echo $$ >{self.folder}/$MESOS_TASK_ID; {cmd}",
            "constraints": [["hostname", "CLUSTER", self.agents[agent].ip]],
            "networks": [{"name": each} for each in joined], **fields}

    def deploying(self) -> bool:
        return bool(self.call("GET", "/v2/deployments"))

    def deploy(self, *apps: dict[str, Any]) -> None:
        self.call("PUT", "/v2/apps", list(apps))
        await_true(f"the deployment ends (logs in {self.folder})",
                   lambda: not self.deploying())

    def tasks(self, app: str) -> Any:
        return self.call("GET", f"/v2/apps{app}/tasks")["tasks"]

    def addresses(self, app: str) -> str:
        return " ".join(sorted(each["ipAddress"] for task in self.tasks(app)
                               for each in task["ipAddresses"]))

    def shell(self, app: str) -> Shell:
        file = self.folder / self.tasks(app)[0]["id"]
        await_true("the task runs", lambda: file.exists() and file.read_text())
        shell = Shell(file.read_text().strip())
        self._at_exit(shell.close)
        return shell

    @property
    def operator(self) -> Client:
        """Runs `mesos` outside the hosts."""
        return Client(cluster_on_hosts.BINARIES / "mesos", flags=[
            "--master=" + self.cluster.url, f"--marathon={self.ip}:8080"])

    @property
    def mesos(self) -> Client:
        """Runs `mesos` beside the first agent, whose address is in AGENT."""
        return self.operator.but(via=self.agents[0].host.argv, AGENT=self.ip,
                                 output="interleaved")

    def status(self) -> str:
        return " ".join(self.operator.run("status", status=None).stdout.split())

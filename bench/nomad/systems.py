"""Quorate and Nomad behind one interface: a durable server and one agent.

Both have their default timings, except that a failed task is replaced without
a back-off. The ports are the defaults, which are free in the sandbox.
"""

import abc
import json
import os
import pathlib
import sys
import time
from typing import Any

from prod.local import http_client, processes

HOST = "127.0.0.1"
SERVER_SECONDS = 180


class System(abc.ABC):
    """Requests raise OSError while the system does not serve them."""

    name: str
    port: int

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path) -> None:
        self._programs = programs
        self._folder = folder
        self.daemons: list[Any] = []

    @abc.abstractmethod
    def start(self) -> None:
        """Starts the daemons in the order that is fastest for the system."""

    @abc.abstractmethod
    def post(self, app: str, command: str, instances: int) -> None: ...

    @abc.abstractmethod
    def scale(self, app: str, instances: int) -> None: ...

    @abc.abstractmethod
    def delete(self, app: str) -> None: ...

    def _spawn(self, name: str, program: str, *flags: str) -> None:
        daemon = processes.Process(name, self._folder / name)
        # Nomad leaves the sockets of killed plugins in TMPDIR.
        daemon.start([str(self._programs / program), *flags],
                     env={**os.environ, "TMPDIR": str(self._folder)})
        self.daemons.append(daemon)

    def _call(self, method: str, target: str, body: Any = None) -> None:
        http_client.request((HOST, self.port), method, target, body).check()


class Quorate(System):
    name = "Quorate"
    port = 8080

    def start(self) -> None:
        master = f"--master={HOST}:5050"
        # An empty directory keeps this machine's configuration out.
        (self._folder / "conf").mkdir()

        def spawn(name: str, *flags: str) -> None:
            self._spawn(name, name, f"--work_dir={self._folder}/{name}/work",
                        f"--config_dir={self._folder}/conf", *flags)

        spawn("mesos-master", f"--ip={HOST}")
        spawn("mesos-agent", f"--ip={HOST}", master,
              f"--runtime_dir={self._folder}/run",
              "--resources=cpus:64;mem:65536")
        spawn("marathon", f"--http_address={HOST}", master)

    def post(self, app: str, command: str, instances: int) -> None:
        self._call("POST", "/v2/apps", {
            "id": app, "cmd": command, "instances": instances, "cpus": 0.01,
            "mem": 32, "portDefinitions": [], "backoffSeconds": 0})

    def scale(self, app: str, instances: int) -> None:
        self._call("PUT", f"/v2/apps/{app}?force=true",
                   {"instances": instances})

    def delete(self, app: str) -> None:
        self._call("DELETE", f"/v2/apps/{app}?force=true")


class Nomad(System):
    name = "Nomad"
    port = 4646

    def start(self) -> None:
        self._start("server", self.port,
                    server={"enabled": True, "bootstrap_expect": 1})
        # A client that registers before the server has its keys is refused,
        # and waits 15 to 30 s before it tries again.
        deadline = time.monotonic() + SERVER_SECONDS
        while not self._has_keys():
            [server] = self.daemons
            if time.monotonic() > deadline or not server.running():
                sys.exit(f"Nomad's server has failed:\n{server.log_tail()}")
            time.sleep(0.005)
        self._start("client", self.port + 10, client={
            "enabled": True,
            "servers": [f"{HOST}:{self.port + 1}"],
            "network_interface": "lo",
            "cpu_total_compute": 64000,
            "memory_total_mb": 65536,
            "options": {
                "driver.allowlist": "raw_exec",
                "fingerprint.denylist": "env_aws,env_azure,env_digitalocean,"
                                        "env_gce,consul,vault",
            },
        }, plugin={"raw_exec": {"config": {"enabled": True}}})

    def _has_keys(self) -> bool:
        try:
            response = http_client.request((HOST, self.port), "GET",
                                           "/.well-known/jwks.json")
            response.check()
        except OSError:
            return False
        return bool(json.loads(response.body)["keys"])

    def _start(self, name: str, port: int, **settings: Any) -> None:
        path = self._folder / f"{name}.json"
        path.write_text(json.dumps({
            "name": name,
            "data_dir": f"{self._folder}/{name}/data",
            "bind_addr": HOST,
            "ports": {"http": port, "rpc": port + 1, "serf": port + 2},
            "advertise": {"http": HOST, "rpc": HOST, "serf": HOST},
            "disable_update_check": True,
            "consul": {"auto_advertise": False, "server_auto_join": False,
                       "client_auto_join": False},
            "vault": {"enabled": False},
            **settings,
        }))
        self._spawn(name, "nomad", "agent", f"-config={path}")

    def post(self, app: str, command: str, instances: int) -> None:
        task = {"Name": "task", "Driver": "raw_exec",
                "Config": {"command": "/bin/sh", "args": ["-c", command]},
                "Resources": {"CPU": 10, "MemoryMB": 32},
                "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1}}
        group = {"Name": "group", "Count": instances, "Tasks": [task],
                 "EphemeralDisk": {"SizeMB": 10},
                 "RestartPolicy": {"Attempts": 1000, "Delay": 0}}
        self._call("POST", "/v1/jobs", {"Job": {
            "ID": app, "Type": "service", "TaskGroups": [group]}})

    def scale(self, app: str, instances: int) -> None:
        self._call("POST", f"/v1/job/{app}/scale",
                   {"Count": instances, "Target": {"Group": "group"}})

    def delete(self, app: str) -> None:
        self._call("DELETE", f"/v1/job/{app}")

"""Marathon, Chronos and the load balancer as processes of the local cluster."""

import os
import pathlib
import pwd

from prod.local import processes, security, zookeeper

# Program name: a path that answers 200 only when a leader serves the API.
READY_PATHS = {"marathon": "/v2/apps", "chronos": "/v1/scheduler/jobs"}
LOAD_BALANCER = "marathon-haproxy"
ALL = (*READY_PATHS, LOAD_BALANCER)


class Framework(processes.Process):  # type: ignore[misc]  # untyped base
    """One instance, with its state in a replicated log in its own folder."""

    def __init__(self, name: str, folder: pathlib.Path, port: int,
                 access: security.Plain | None = None) -> None:
        super().__init__(name, folder)
        self.port = port
        self.ports = [port]
        self.label = name
        self._access = access or security.Plain()
        self.url: str = self._access.url(port)

    def launch(self, programs: pathlib.Path, master: str) -> None:
        """Starts the instance unless it runs."""
        if self.running():
            return
        # An empty directory keeps /etc/NAME/conf of this machine out.
        conf = self.folder / "conf"
        conf.mkdir(parents=True, exist_ok=True)
        self.start([
            str(programs / self.name),
            *self._own_flags(master),
            "--http_port=%d" % self.port,
            "--work_dir=%s" % (self.folder / "work"),
            "--config_dir=%s" % conf,
            *self._access.flags(self.name),
        ])

    def _own_flags(self, master: str) -> list[str]:
        flags = ["--master=" + master, "--http_address=" + zookeeper.HOST]
        # Jobs run as root by default, which only a root agent can do.
        if self.name == "chronos":
            flags.append("--user=" + pwd.getpwuid(os.geteuid()).pw_name)
        return flags

    def serves(self) -> bool:
        return self._access.get(self.port, READY_PATHS[self.name]) is not None


class LoadBalancer(Framework):
    """Virtual hosts are on `port`, and HAProxy's statistics on the next."""

    def __init__(self, folder: pathlib.Path, port: int, marathon_port: int,
                 access: security.Plain) -> None:
        super().__init__(LOAD_BALANCER, folder, port, access)
        self.ports = [port, port + 1]
        self.label = "haproxy"
        self.url = security.Plain().url(port)
        self._marathon: str = access.url(marathon_port)

    def _own_flags(self, master: str) -> list[str]:
        return ["--marathon=" + self._marathon,
                "--bind_address=" + zookeeper.HOST,
                "--stats_address=" + zookeeper.HOST,
                "--stats_port=%d" % self.ports[1]]

    def serves(self) -> bool:
        health = security.Plain().get(self.ports[1], "/_haproxy_health_check")
        return health is not None

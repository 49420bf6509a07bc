"""Marathon, Chronos, the load balancer and the name server as processes of the
local cluster."""

import json
import os
import pathlib
import pwd
import shutil
import socket

from prod.local import processes, security, zookeeper

# Program name: a path that answers 200 only when a leader serves the API.
READY_PATHS = {"marathon": "/v2/apps", "chronos": "/v1/scheduler/jobs"}
LOAD_BALANCER = "marathon-haproxy"
NAME_SERVER = "marathon-dns"
ALL = (*READY_PATHS, LOAD_BALANCER, NAME_SERVER)


class Framework(processes.Process):  # type: ignore[misc]  # untyped base
    """One instance, with its state in a replicated log in its own folder."""

    host: str = zookeeper.HOST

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
            "--work_dir=%s" % (self.folder / "work"),
            "--config_dir=%s" % conf,
            *self._access.flags(self._role()),
        ])

    def _role(self) -> str:
        """Whose security settings it takes."""
        return str(self.name)

    def _own_flags(self, master: str) -> list[str]:
        flags = ["--master=" + master, "--http_address=" + zookeeper.HOST,
                 "--http_port=%d" % self.port]
        if self.name == "marathon":
            flags.append("--replace_on_suspicion")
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
                "--http_port=%d" % self.port,
                "--stats_address=" + zookeeper.HOST,
                "--stats_port=%d" % self.ports[1]]

    def serves(self) -> bool:
        health = security.Plain().get(self.ports[1], "/_haproxy_health_check")
        return health is not None


class NameServer(Framework):
    """Has an address of its own, because 127.0.0.1:53 is often taken."""

    host = "127.0.1.53"

    def __init__(self, folder: pathlib.Path, port: int, marathon_port: int,
                 access: security.Plain, forwarders: str) -> None:
        """Without `forwarders`, it uses this machine's name servers."""
        super().__init__(NAME_SERVER, folder, port, access)
        self.label = "dns"
        self.url = "%s:%d" % (self.host, port)
        self._marathon: str = access.url(marathon_port)
        self._forwarders = forwarders

    def launch(self, programs: pathlib.Path, master: str) -> None:
        # Debian's AppArmor profile for /usr/sbin/unbound is written for the
        # system's service, and admits no work directory outside /var/lib.
        self.folder.mkdir(parents=True, exist_ok=True)
        new = shutil.copy("/usr/sbin/unbound", self.folder / "unbound.new")
        os.replace(new, self.folder / "unbound")
        super().launch(programs, master)

    def _role(self) -> str:
        return LOAD_BALANCER

    def _own_flags(self, master: str) -> list[str]:
        flags = ["--marathon=" + self._marathon, "--bind_address=" + self.host,
                 "--port=%d" % self.port,
                 "--unbound=%s" % (self.folder / "unbound")]
        if self._forwarders:
            flags.append("--forwarders=" + self._forwarders)
        return flags

    def agent_flags(self) -> list[str]:
        """Directs containers on the host's network here. A resolv.conf cannot
        name a port, and other networks do not reach the loopback address."""
        entries = [
            {"network_mode": "HOST", "dns": {"nameservers": [self.host]}}]
        setting = json.dumps({"docker": entries, "mesos": entries})
        return ["--default_container_dns=" + setting] if self.port == 53 else []

    def serves(self) -> bool:
        # A header for one question, and the question: marathon.mesos IN A.
        query = b"\0\0\0\0\0\1\0\0\0\0\0\0" b"\x08marathon\x05mesos\0\0\1\0\1"
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(1)
            try:
                client.connect((self.host, self.port))
                client.send(query)
                return client.recv(512)[6:8] == b"\0\1"  # One answer.
            except OSError:
                return False

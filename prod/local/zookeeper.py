"""A ZooKeeper server on the loopback address: alone, or one of an ensemble.

    for server in ensemble(folder, base_port=2181, size=3):
        server.launch()
"""

import pathlib
import shutil
import signal
import socket
import subprocess

from prod.local import processes

HOST = "127.0.0.1"

_JARS = (
    "/usr/share/java/zookeeper.jar",
    "/usr/share/java/slf4j-simple.jar",
)
# The limits are in ticks: what a server may take to join the others, and to
# answer them.
_CONFIG = """\
tickTime=500
initLimit=40
syncLimit=10
dataDir=%s
clientPort=%d
clientPortAddress=127.0.0.1
maxClientCnxns=0
admin.enableServer=false
4lw.commands.whitelist=srvr
"""


class Server(processes.Process):
    """`members` are the lines that tell an ensemble's servers of each other,
    and `number` is this one's among them, from 1."""

    def __init__(self, name, folder, port, members="", number=1):
        super().__init__(name, folder)
        self.port = port
        self._members = members
        self._number = number
        self._is_standalone = False
        self._own_lines = ""
        self.has_log_directory = False

    def launch(self):
        """Starts it, unless it runs, with the data that it had."""
        if self.running():
            return
        data = self.folder / "data"
        data.mkdir(parents=True, exist_ok=True)
        data.chmod(0o700)  # It may hold the definitions of apps and jobs.
        (data / "myid").write_text("%d\n" % self._number)
        config = self.folder / "zoo.cfg"
        config.write_text(
            _CONFIG % (data, self.port)
            + f"dataLogDir={self.folder}/logs\n" * self.has_log_directory
            + (self._own_lines if self._is_standalone else self._members))
        self.start(
            [
                "java",
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dzookeeper.preAllocSize=1024",
                "-cp",
                ":".join(_JARS),
                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                str(config),
            ]
        )

    def reinstall(self, is_standalone: bool = True,
                  lists_itself: bool = False) -> None:
        """Restarts it without its data, and by default without its peers. If
        it `lists_itself`, it is then an ensemble of one."""
        if handle := self.handle():
            with handle:
                handle.signal(signal.SIGKILL)
                handle.wait(60)
        shutil.rmtree(self.folder / "data")
        if self.has_log_directory:
            shutil.rmtree(self.folder / "logs")
        self._is_standalone = is_standalone
        self._own_lines = "".join(
            f"standaloneEnabled=false\n{line}\n"
            for line in self._members.splitlines()
            if lists_itself and line.startswith(f"server.{self._number}="))
        self.launch()

    def rejoin(self) -> None:
        """Undoes a stop, a SIGSTOP or `reinstall`."""
        if self._is_standalone:
            self.reinstall(is_standalone=False)
        self.launch()
        self.signal(signal.SIGCONT)

    def shell(self, *commands: str) -> str:
        """Runs the commands in one session of zkCli.sh."""
        return subprocess.run(
            ["java", "-XX:TieredStopAtLevel=1", "-cp", ":".join(_JARS),
             "org.apache.zookeeper.ZooKeeperMain", "-server",
             f"{HOST}:{self.port}", "-waitforconnection"],
            input="\n".join([*commands, "quit\n"]), text=True, timeout=120,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

    def serves(self):
        """Whether it answers clients: its port opens before that."""
        return b"Mode:" in self.report()

    def report(self) -> bytes:
        """The answer to `srvr`, or nothing."""
        address = (HOST, self.port)
        try:
            with socket.create_connection(address, timeout=2) as connection:
                connection.sendall(b"srvr")
                answer = b""
                while block := connection.recv(4096):
                    answer += block
                return answer
        except OSError:
            return b""


def follower(servers: list[Server]) -> Server:
    return next(server for server in servers
                if b"Mode: follower" in server.report())


def ensemble(folder, base_port, size, settings=""):
    """That many servers, which take three ports each from base_port on.

    Clients connect to the first `size` of them. `settings` are further lines
    of their zoo.cfg.
    """
    members = settings + "".join(
        "server.%d=%s:%d:%d\n"
        % (i + 1, HOST, base_port + size + i, base_port + 2 * size + i)
        for i in range(size)
    )
    names = ["zookeeper%d" % (i + 1) for i in range(size)]
    return [
        Server(name, pathlib.Path(folder) / name, base_port + i, members, i + 1)
        for i, name in enumerate(names)
    ]

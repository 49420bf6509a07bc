"""Marathon and Chronos as processes of the local cluster."""

import pathlib
import urllib.request

from prod.local import processes, zookeeper

# Program name: a path that answers 200 only when a leader serves the API.
READY_PATHS = {"marathon": "/v2/apps", "chronos": "/v1/scheduler/jobs"}


class Framework(processes.Process):  # type: ignore[misc]  # untyped base
    """One instance, with its state in a replicated log in its own folder."""

    def __init__(self, name: str, folder: pathlib.Path, port: int) -> None:
        super().__init__(name, folder)
        self.port = port
        self.url = "http://%s:%d" % (zookeeper.HOST, port)

    def launch(self, programs: pathlib.Path, master: str) -> None:
        """Starts the instance unless it runs."""
        if self.running():
            return
        # An empty directory keeps /etc/NAME/conf of this machine out.
        conf = self.folder / "conf"
        conf.mkdir(parents=True, exist_ok=True)
        self.start([
            str(programs / self.name),
            "--master=" + master,
            "--http_address=" + zookeeper.HOST,
            "--http_port=%d" % self.port,
            "--work_dir=%s" % (self.folder / "work"),
            "--config_dir=%s" % conf,
        ])

    def serves(self) -> bool:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(self.url + READY_PATHS[self.name], timeout=5):
                return True
        except OSError:
            return False

"""marathon-haproxy as a process, and clients of its HAProxy."""

import functools
import pathlib
import ssl
from typing import Any

from prod.e2e.harness.background import Background
from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.local import http_client, processes

PROGRAM = RUNFILES / "prod/marathon-haproxy"


def fetch(port: int, path: str = "/", tls: ssl.SSLContext | None = None,
          **headers: str) -> http_client.Response:
    """The status is 0 if the connection failed."""
    return http_client.try_request((HOST, port), "GET", path, None, headers,
                                   timeout=30, tls=tls)


class Load(Background):
    """Sends GET and POST requests without a pause and without retries."""

    def __init__(self, ports: list[int], keep_alive: bool,
                 **headers: str) -> None:
        self._headers = headers
        self.replies: list[http_client.Response] = []
        self._keep_alive = keep_alive
        super().__init__(functools.partial(self._run, port, method)
                         for port in ports for method in ("GET", "POST"))

    def __enter__(self) -> "Load":
        super().__enter__()
        await_true("the load has begun", lambda: len(self.replies) > 10)
        return self

    def failures(self) -> list[http_client.Response]:
        return [reply for reply in self.replies if reply.status != 200]

    def _run(self, port: int, method: str) -> None:
        connection = http_client.connect((HOST, port), timeout=30)
        body = b"x" if method == "POST" else None
        while not self.ended.is_set():
            try:
                reply = http_client.exchange(connection, method, "/", body,
                                             self._headers)
            except OSError as error:
                reply = http_client.failure(error)
            self.replies.append(reply)
            if not self._keep_alive or reply.status == 0:
                connection.close()
        connection.close()


class Bridge(processes.Process):  # type: ignore[misc]  # untyped base
    """Uses three ports from `base_port` on: HTTP, HTTPS and statistics."""

    def __init__(self, folder: pathlib.Path, base_port: int,
                 *flags: str) -> None:
        super().__init__("marathon-haproxy", folder)
        self.http_port, self.https_port, self.stats_port = range(
            base_port, base_port + 3)
        self.work = folder / "work"
        self.command = [
            str(PROGRAM), "--config_dir=", "--work_dir=%s" % self.work,
            "--bind_address=" + HOST, "--http_port=%d" % self.http_port,
            "--https_port=%d" % self.https_port,
            "--stats_port=%d" % self.stats_port, *flags]

    def launch(self) -> None:
        self.start(self.command)
        await_true("HAProxy serves", self.serves)

    def serves(self) -> bool:
        return fetch(self.stats_port, "/_haproxy_health_check").status == 200

    def shut_down(self) -> None:
        """Also stops an HAProxy that a killed bridge has left behind."""
        self.stop(grace=20)
        if (self.work / "haproxy.pid").exists():
            try:
                with self.haproxy() as handle:
                    processes.stop_all([handle], grace=5)
            except ProcessLookupError:
                pass

    def haproxy(self) -> Any:
        """A handle on HAProxy's master process."""
        pid, started = (self.work / "haproxy.pid").read_text().split()[:2]
        return processes.Handle(int(pid), int(started))

    def count_in_log(self, text: str) -> int:
        return int(self.log.read_text().count(text))

    def await_log(self, text: str, count: int = 1) -> None:
        await_true("the log says " + text,
                   lambda: self.count_in_log(text) >= count)

    def await_reload_after_adoption(self, number: int) -> None:
        """Waits for a reload by the run that made adoption `number`.

        A count of reloads cannot tell, since a reload is logged only after
        its routes have begun to serve.
        """
        def reloaded() -> bool:
            runs = self.log.read_text().split("adopting the running HAProxy")
            return any("reloaded HAProxy" in run for run in runs[number:])
        await_true("the restarted bridge reloads", reloaded)

"""marathon-haproxy as a process, and clients of its HAProxy."""

import dataclasses
import http.client
import json
import pathlib
import ssl
import threading
from typing import Any

from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.local import processes

PROGRAM = RUNFILES / "prod/marathon-haproxy"


@dataclasses.dataclass
class Reply:
    status: int  # 0 if the connection failed; `body` then has the error.
    headers: dict[str, str]
    body: str

    def __getitem__(self, key: str) -> Any:
        return json.loads(self.body)[key] if self.status == 200 else None


def exchange(connection: http.client.HTTPConnection, method: str, path: str,
             headers: dict[str, str]) -> Reply:
    try:
        connection.request(method, path, "x" if method == "POST" else None,
                           headers)
        response = connection.getresponse()
        return Reply(response.status,
                     {k.lower(): v for k, v in response.getheaders()},
                     response.read().decode())
    except (OSError, http.client.HTTPException) as error:
        connection.close()
        return Reply(0, {}, repr(error))


def fetch(port: int, path: str = "/", tls: ssl.SSLContext | None = None,
          **headers: str) -> Reply:
    connection = (
        http.client.HTTPSConnection(HOST, port, timeout=30, context=tls)
        if tls else http.client.HTTPConnection(HOST, port, timeout=30))
    try:
        return exchange(connection, "GET", path, headers)
    finally:
        connection.close()


class Load:
    """Sends GET and POST requests without a pause and without retries."""

    def __init__(self, ports: list[int], keep_alive: bool) -> None:
        self.replies: list[Reply] = []
        self._keep_alive = keep_alive
        self._done = threading.Event()
        self._threads = [
            threading.Thread(target=self._run, args=(port, method))
            for port in ports for method in ("GET", "POST")
        ]

    def __enter__(self) -> "Load":
        for thread in self._threads:
            thread.start()
        await_true("the load has begun", lambda: len(self.replies) > 10)
        return self

    def __exit__(self, *_: object) -> None:
        self._done.set()
        for thread in self._threads:
            thread.join()

    def failures(self) -> list[Reply]:
        return [reply for reply in self.replies if reply.status != 200]

    def _run(self, port: int, method: str) -> None:
        connection = http.client.HTTPConnection(HOST, port, timeout=30)
        while not self._done.is_set():
            self.replies.append(exchange(connection, method, "/", {}))
            if not self._keep_alive:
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

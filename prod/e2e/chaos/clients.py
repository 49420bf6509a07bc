"""Clients that repeat nothing. A request fails after five seconds."""

import concurrent.futures
import contextlib
import itertools
import os
import socket
import ssl
import threading
import time
from collections.abc import Callable

from prod.e2e.chaos.report import Sample
from prod.local import http_client

SITE = "shop.test"
TIMEOUT = 5
_PAUSE = 0.2

# Sends one request to an address, and raises OSError if it fails.
Request = Callable[[str], object]


def connect_tls(trust: ssl.SSLContext, ip: str) -> socket.socket:
    return trust.wrap_socket(socket.create_connection((ip, 443), TIMEOUT),
                             server_hostname=SITE)


def get_https(trust: ssl.SSLContext, path: str, ip: str) -> str:
    with contextlib.closing(http_client.connect((ip, 443))) as connection:
        connection.sock = connect_tls(trust, ip)
        return http_client.exchange(
            connection, "GET", path, None, {"Host": SITE}).check().text


def get_port(port: int, ip: str) -> str:
    return http_client.request((ip, port), "GET", "/",
                               timeout=TIMEOUT).check().text


def check_balancer(ip: str) -> None:
    http_client.request((ip, 80), "GET", "/_quorate/health",
                        timeout=TIMEOUT).check()


class WebSockets:
    """Keeps one open to each address. A connection ends with its instance, so
    only one that hangs or cannot be opened again is a failure."""

    def __init__(self, trust: ssl.SSLContext) -> None:
        self._trust = trust
        self._open: dict[str, socket.socket] = {}

    def __call__(self, ip: str) -> None:
        if link := self._open.pop(ip, None):
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                return self._echo(ip, link)
        link = connect_tls(self._trust, ip)
        link.sendall(
            f"GET /socket HTTP/1.1\r\nHost: {SITE}\r\nUpgrade: websocket\r\n"
            "Connection: upgrade\r\nSec-WebSocket-Version: 13\r\n"
            f"Sec-WebSocket-Key: {'A' * 22}==\r\n\r\n".encode())
        head = link.recv(4096)
        if not head.startswith(b"HTTP/1.1 101"):
            raise OSError(f"the upgrade was answered with {head[:20]!r}")
        self._echo(ip, link)

    def _echo(self, ip: str, link: socket.socket) -> None:
        message = os.urandom(8)
        link.sendall(b"\x82\x88\0\0\0\0" + message)
        if link.recv(10) != b"\x82\x08" + message:
            raise ConnectionError("the WebSocket has ended")
        self._open[ip] = link


class Traffic(contextlib.ExitStack):
    """Runs clients at five requests a second each, and records them."""

    def __init__(self) -> None:
        super().__init__()
        self.samples: list[Sample] = []
        self._stop = threading.Event()
        self._pool = self.enter_context(
            concurrent.futures.ThreadPoolExecutor(300))
        self.callback(self._stop.set)

    def add(self, name: str, request: Request,
            addresses: Callable[[], list[str]], waits: bool = False) -> None:
        """The client takes the addresses in turn. Unless it `waits`, a request
        that hangs does not delay the next."""
        def send(ip: str) -> None:
            began, error = time.monotonic(), ""
            try:
                request(ip)
            except Exception as failure:  # Whatever it is, it is reported.
                error = repr(failure)[:100]
            # No server can answer at the address of a host that is off.
            if ip in addresses():
                self.samples.append(Sample(began, name, ip, error))

        def loop() -> None:
            for turn in itertools.count():
                if self._stop.wait(_PAUSE):
                    return
                now = addresses()
                sent = self._pool.submit(send, now[turn % len(now)])
                if waits:
                    sent.result()

        self._pool.submit(loop)

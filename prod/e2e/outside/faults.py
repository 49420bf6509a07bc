"""The faults of outside services, and a front that adds them to any server.

    front = Front(port_of_registry)
    front.inject(FAULTS[0], times=1, path="/blobs/")
"""
import dataclasses
import http.client
import http.server
import json
import socket
import ssl
import struct
import threading
from typing import Any

from prod.e2e.harness.harness import HOST

CUT, RESET, SILENCE = -1, -2, -3


@dataclasses.dataclass(frozen=True)
class Fault:
    name: str
    status: int  # Of HTTP, or one of the three above.
    passes: bool  # Whether a client should repeat the call.
    cause: str  # A pattern that the client's message must match.


REFUSED_LOGIN = Fault("refused login", 401, False, "401|login")
FAULTS = (
    Fault("overload", 503, True, "503|Service Unavailable"),
    Fault("bad gateway", 502, True, "502|Bad Gateway"),
    Fault("rate limit", 429, True, "429|rate limit|[Tt]oo ?[Mm]any"),
    Fault("cut body", CUT, True, "EOF|partial"),
    Fault("reset", RESET, True, "reset|EOF|receiving data"),
    Fault("silence", SILENCE, True, "no data|[Tt]imeout"),
    Fault("bad request", 400, False, "400|Bad Request"),
    REFUSED_LOGIN,
    Fault("forbidden", 403, False, "403|Forbidden|Denied"),
)


class _Handler(http.server.BaseHTTPRequestHandler):
    server: "Front"

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status = self.server.take_fault(self.command, self.path)
        if status == SILENCE:
            self.server.released.wait()
        elif status == RESET:
            self.connection.setsockopt(
                socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.rfile.close()
            self.connection.close()
        elif status > 0:
            phrase = http.HTTPStatus(status).phrase
            # This is both an error of ACME and one of a registry.
            error = {"status": status, "detail": phrase, "errors": [
                {"code": phrase.replace(" ", "").upper(), "message": phrase}]}
            self.send(status, [("Content-Type", "application/json")],
                      json.dumps(error).encode())
        else:
            self.forward(body, cut=status == CUT)

    def forward(self, body: bytes, cut: bool) -> None:
        server = self.server.dial()
        server.request(self.command, self.path, body, dict(self.headers))
        response = server.getresponse()
        self.send(response.status, response.getheaders(), response.read(), cut)
        server.close()

    def send(self, status: int, headers: list[tuple[str, str]], body: bytes,
             cut: bool = False) -> None:
        self.send_response_only(status)
        dropped = {"connection", "transfer-encoding"}
        if self.command != "HEAD":
            dropped.add("content-length")
            self.send_header("Content-Length", str(len(body) + cut))
        for name, value in headers:
            if name.lower() not in dropped:
                self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body[:len(body) // 2] if cut else body)

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = answer

    def do_CONNECT(self) -> None:
        self.server.take_fault(self.command, self.path)
        self.send(502, [], b"")

    def log_message(self, *arguments: Any) -> None:
        pass


class Front(http.server.ThreadingHTTPServer):
    """Passes requests on to `port`. With `tls`, both sides use HTTPS."""

    daemon_threads = True

    def __init__(self, port: int, tls: ssl.SSLContext | None = None,
                 ip: str = HOST) -> None:
        super().__init__((ip, 0), _Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.address = "%s:%d" % (ip, self.server_port)
        self.requests: list[str] = []  # "METHOD PATH"
        self.injected = 0  # The requests that have met the current fault.
        self.released = threading.Event()
        self._port, self._tls = port, tls
        self._lock = threading.Lock()
        self._status, self._times, self._path = 0, 0.0, ""
        self._skip = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def inject(self, fault: Fault, times: float = float("inf"),
               path: str = "", skip: int = 0) -> None:
        """Fails the requests whose path contains `path`, after `skip`."""
        with self._lock:
            self._status, self._times, self._path = fault.status, times, path
            self.injected, self._skip = 0, skip

    def heal(self) -> None:
        with self._lock:
            self._times = 0

    def take_fault(self, method: str, path: str) -> int:
        with self._lock:
            self.requests.append(f"{method} {path}")
            if self.injected >= self._times or self._path not in path:
                return 0
            self._skip -= 1
            if self._skip >= 0:
                return 0
            self.injected += 1
            return self._status

    def dial(self) -> http.client.HTTPConnection:
        if not self._tls:
            return http.client.HTTPConnection(HOST, self._port)
        unverified = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        unverified.check_hostname = False
        unverified.verify_mode = ssl.CERT_NONE
        return http.client.HTTPSConnection(HOST, self._port, context=unverified)

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Clients hang up on faults, and try TLS on a plain port."""

    def stop(self) -> None:
        self.released.set()
        self.shutdown()
        self.server_close()

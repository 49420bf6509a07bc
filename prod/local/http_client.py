"""The HTTP client of the local cluster, the tests and the benchmarks.

It ignores proxy settings. A body of bytes, or an iterator of bytes, is sent as
it is, and any other body as JSON. A failed request raises OSError.
"""

import contextlib
import dataclasses
import http.client
import json
import ssl
import urllib.parse
from collections.abc import Iterator, Mapping
from typing import Any

Address = tuple[str, int]
Connection = http.client.HTTPConnection
Headers = Mapping[str, str]
_MAX_REDIRECTS = 10


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def text(self) -> str:
        return self.body.decode(errors="replace")

    @property
    def json(self) -> Any:
        """The decoded body, or None if it is empty."""
        return json.loads(self.body or "null")

    def check(self) -> "Response":
        """Raises OSError unless the status is 2xx."""
        if not 200 <= self.status < 300:
            raise OSError(f"HTTP status {self.status}: {self.text}")
        return self


def failure(error: OSError) -> Response:
    """Represents a failed request by status 0, with the error as its body."""
    return Response(0, http.client.HTTPMessage(), repr(error).encode())


def connect(address: Address, timeout: float = 60,
            tls: ssl.SSLContext | None = None) -> Connection:
    """The socket is opened by the first request."""
    if tls is None:
        return Connection(*address, timeout=timeout)
    return http.client.HTTPSConnection(*address, timeout=timeout, context=tls)


def send(connection: Connection, method: str, target: str, body: Any = None,
         headers: Headers | None = None) -> http.client.HTTPResponse:
    """Leaves the response's body unread, so that it can be a stream."""
    if body is not None and not isinstance(body, (bytes, Iterator)):
        body = json.dumps(body).encode()
    fields = {} if method == "GET" else {"Content-Type": "application/json"}
    connection.request(method, target, body, {**fields, **(headers or {})})
    return connection.getresponse()


def exchange(connection: Connection, method: str, target: str, body: Any = None,
             headers: Headers | None = None) -> Response:
    """Reads the whole response and keeps the connection open."""
    try:
        response = send(connection, method, target, body, headers)
        return Response(response.status, response.headers, response.read())
    except http.client.HTTPException as error:
        raise OSError(f"{method} {target}: {error!r}") from error


def request(address: Address, method: str, target: str, body: Any = None,
            headers: Headers | None = None, timeout: float = 60,
            tls: ssl.SSLContext | None = None) -> Response:
    """Uses a connection of its own and follows no redirect."""
    with contextlib.closing(connect(address, timeout, tls)) as connection:
        return exchange(connection, method, target, body, headers)


def try_request(*arguments: Any, **keywords: Any) -> Response:
    """Like request(), but returns a failure as status 0."""
    try:
        return request(*arguments, **keywords)
    except OSError as error:
        return failure(error)


def fetch(url: str, body: Any = None, method: str | None = None,
          timeout: float = 60) -> Response:
    """Requires a 2xx status from an http:// URL; a GET follows redirects."""
    method = method or ("GET" if body is None else "POST")
    for _ in range(_MAX_REDIRECTS):
        parts = urllib.parse.urlsplit(url)
        target = urllib.parse.urlunsplit(("", "", parts.path, parts.query, ""))
        response = request((parts.hostname or "", parts.port or 80), method,
                           target or "/", body, timeout=timeout)
        if method != "GET" or response.status not in (301, 302, 303, 307, 308):
            break
        url = urllib.parse.urljoin(url, response.headers["Location"])
    return response.check()


def call(address: Address, method: str, target: str, body: Any = None) -> Any:
    """Like fetch(), but returns the decoded JSON."""
    return fetch("http://%s:%d%s" % (*address, target), body, method).json

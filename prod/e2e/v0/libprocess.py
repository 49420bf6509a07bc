"""A scripted peer that writes messages in the forms that libmesos uses.

Protobufs are written by field number, so that a test does not share a schema
with the server: {1: "text", 2: 7, 3: {1: b"nested"}, 4: ["a", "b"]}.
"""

import contextlib
import dataclasses
import http.server
import queue
import socket
import struct
import threading
from collections.abc import Iterator, Mapping
from typing import Any

HOST = "127.0.0.1"
TIMEOUT_SECONDS = 60


def _varint(number: int) -> bytes:
    if number < 128:
        return bytes([number])
    return bytes([number & 127 | 128]) + _varint(number >> 7)


def encode(fields: Mapping[int, Any]) -> bytes:
    result = b""
    for number, values in fields.items():
        for value in values if isinstance(values, list) else [values]:
            if isinstance(value, int):
                result += _varint(number << 3) + _varint(value)
            elif isinstance(value, float):
                result += _varint(number << 3 | 1) + struct.pack("<d", value)
            else:
                if isinstance(value, dict):
                    value = encode(value)
                data = value.encode() if isinstance(value, str) else value
                result += _varint(number << 3 | 2) + _varint(len(data)) + data
    return result


def _read_varint(data: Iterator[int], first: int) -> int:
    if first < 128:
        return first
    return first & 127 | _read_varint(data, next(data)) << 7


def field(body: bytes, *path: int) -> Any:
    """The first value at a path of field numbers: a number, bytes or None."""
    data = iter(body)
    for first in data:
        number, kind = divmod(_read_varint(data, first), 8)
        size = {1: 8, 5: 4}.get(kind) or _read_varint(data, next(data))
        value: Any = size
        if kind != 0:
            value = bytes(next(data) for _ in range(size))
        if number == path[0]:
            return field(value, *path[1:]) if path[1:] else value
    return None


def full_name(name: str) -> str:
    return name if "." in name else f"mesos.internal.{name}Message"


@dataclasses.dataclass
class Message:
    sender: str
    path: str
    body: bytes


class Peer:
    """One actor, with its own port and one connection to `server`'s."""

    def __init__(self, name: str, server: str) -> None:
        self.server = server
        self.received: queue.Queue[Message] = queue.Queue()
        self._links: list[socket.socket] = []
        peer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self) -> None:  # Like libmesos 1.0, it never answers.
                peer._links.append(self.connection)
                assert "Content-Length" not in self.headers
                body = b""
                if self.headers["Transfer-Encoding"]:  # One chunk.
                    body = self.rfile.read(int(self.rfile.readline(), 16))
                    assert self.rfile.read(7) == b"\r\n0\r\n\r\n"
                peer.received.put(Message(self.headers["Libprocess-From"],
                                          self.path, body))

        self._listener = http.server.ThreadingHTTPServer((HOST, 0), Handler)
        threading.Thread(target=self._listener.serve_forever, args=(0.02,),
                         daemon=True).start()
        self.name = name
        self.upid = f"{name}@{HOST}:{self._listener.server_port}"
        self._connect()

    def _connect(self) -> None:
        port = int(self.server.rpartition(":")[2])
        self._socket = socket.create_connection((HOST, port), TIMEOUT_SECONDS)
        self._answers = self._socket.makefile("rb")

    def reconnect(self) -> None:
        self._answers.close()
        self._socket.close()
        self._connect()

    def break_links(self) -> None:
        """Ends the connections that the server has opened."""
        while self._links:
            with contextlib.suppress(OSError):
                self._links.pop().shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self._answers.close()
        self._socket.close()
        self._listener.shutdown()
        self.break_links()
        self._listener.server_close()

    def request(self, name: str, fields: Mapping[int, Any] | bytes) -> bytes:
        """Has an empty Host, no Content-Type, and a chunked body."""
        body = fields if isinstance(fields, bytes) else encode(fields)
        receiver = self.server.partition("@")[0].replace("(", "%28")
        head = (f"POST /{receiver}/{full_name(name)} HTTP/1.1\r\n"
                f"User-Agent: libprocess/{self.upid}\r\n"
                f"Libprocess-From: {self.upid}\r\n"
                "Connection: Keep-Alive\r\nHost: \r\n").encode()
        if not body:
            return head + b"\r\n"
        return (head + b"Transfer-Encoding: chunked\r\n\r\n"
                + b"%x\r\n%s\r\n0\r\n\r\n" % (len(body), body))

    def write(self, *requests: bytes) -> list[int]:
        """Pipelines the requests, and returns the statuses of the answers."""
        self._socket.sendall(b"".join(requests))
        return [self._read_status() for _ in requests]

    def _read_status(self) -> int:
        status = int(self._answers.readline().split()[1])
        size = 0
        while line := self._answers.readline().strip():
            if line.lower().startswith(b"content-length:"):
                size = int(line.partition(b":")[2])
        self._answers.read(size)
        return status

    def send(self, name: str, fields: Mapping[int, Any] | bytes) -> None:
        statuses = self.write(self.request(name, fields))
        assert statuses == [202], statuses

    def expect(self, name: str, skip: tuple[str, ...] = ()) -> bytes:
        """The body of the next message, but for those named in `skip`."""
        while True:
            message = self.received.get(timeout=TIMEOUT_SECONDS)
            assert message.sender == self.server, message
            if message.path == f"/{self.name}/{full_name(name)}":
                return message.body
            assert message.path.endswith(tuple(map(full_name, skip))), message

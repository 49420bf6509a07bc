"""Answers with its version, and echoes short messages on a WebSocket.

usage: server.py NAME VERSION SECONDS_TO_START

Like many programs, it exits on SIGTERM without finishing its requests.
"""

import base64
import hashlib
import http.server
import os
import signal
import sys
import time

_WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        if self.path == "/socket":
            return self._echo()
        body = " ".join(sys.argv[1:3]).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def _echo(self) -> None:
        key = self.headers["Sec-WebSocket-Key"] + _WEBSOCKET_GUID
        self.send_response_only(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "upgrade")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(
            hashlib.sha1(key.encode()).digest()).decode())
        self.end_headers()
        self.close_connection = True
        while len(head := self.rfile.read(6)) == 6:
            masked = self.rfile.read(head[1] & 0x7f)
            self.wfile.write(bytes([head[0], len(masked)]) + bytes(
                byte ^ head[2 + i % 4] for i, byte in enumerate(masked)))


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    if sys.argv[2] == "broken":
        sys.exit("this version cannot start")
    time.sleep(float(sys.argv[3]))
    Server(("", 8000), Handler).serve_forever()

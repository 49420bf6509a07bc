"""A server of restic's REST protocol, which keeps its files in memory."""

import http.server
import json
import re
import threading
from typing import Any


class _Handler(http.server.BaseHTTPRequestHandler):
    server: "RestStore"
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path, files = self.path.partition("?")[0], self.server.files
        self.server.count(f"{self.command} {path}")
        if self.command == "POST":
            if not path.endswith("/"):
                files[path] = body
            self.send(200)
        elif path.endswith("/"):
            self.send(200, json.dumps([
                {"name": name.removeprefix(path), "size": len(content)}
                for name, content in list(files.items())
                if name.startswith(path)]).encode())
        elif path not in files:
            self.send(404)
        elif self.command != "DELETE":
            self.send_file(files[path])
        elif self.server.is_append_only and "/locks/" not in path:
            self.send(403)
        else:
            del files[path]
            self.send(200)

    do_GET = do_HEAD = do_POST = do_DELETE = answer

    def send_file(self, content: bytes) -> None:
        part = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", ""))
        if not part:
            return self.send(200, content)
        self.send(206, content[int(part[1]):int(part[2] or len(content)) + 1])

    def send(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        self.send_header("Content-Type", "application/vnd.x.restic.rest.v2")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def log_message(self, *arguments: Any) -> None:
        pass


class RestStore(http.server.ThreadingHTTPServer):
    """While it is append-only, it deletes nothing but locks."""

    daemon_threads = True

    def __init__(self, ip: str, delay_seconds: float = 0) -> None:
        super().__init__((ip, 0), _Handler)
        self.location = f"rest:http://{ip}:{self.server_port}"
        self.files: dict[str, bytes] = {}
        self.requests: list[str] = []
        self.is_append_only = False
        self._delay_seconds = delay_seconds
        self._closed = threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def count(self, request: str) -> None:
        self.requests.append(request)
        self._closed.wait(self._delay_seconds)

    def names(self, kind: str) -> list[str]:
        return [name for name in self.files if f"/{kind}/" in name]

    def handle_error(self, request: Any, client_address: Any) -> None:
        """restic hangs up when it is killed."""

    def server_close(self) -> None:
        self._closed.set()
        self.shutdown()
        super().server_close()

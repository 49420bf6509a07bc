"""A Git repository over HTTP, with a password, beside the hosts of a Site."""

import base64
import http.server
import os
import pathlib
import subprocess
import threading

from prod.e2e.harness import hosts

LOGIN = "robot:sesame"


class _Handler(http.server.BaseHTTPRequestHandler):
    server: "GitServer"

    def do_GET(self) -> None:
        expected = "Basic " + base64.b64encode(LOGIN.encode()).decode()
        if self.headers["Authorization"] != expected:
            self.send_error(403)
            return
        path, _, query = self.path.partition("?")
        answer = subprocess.run(
            ["git", "http-backend"], check=True, stdout=subprocess.PIPE,
            input=self.rfile.read(int(self.headers["Content-Length"] or 0)),
            env={"PATH": os.defpath, "GIT_HTTP_EXPORT_ALL": "1",
                 "GIT_PROJECT_ROOT": str(self.server.tree.parent),
                 "REQUEST_METHOD": self.command, "PATH_INFO": path,
                 "QUERY_STRING": query,
                 "CONTENT_TYPE": self.headers["Content-Type"] or "",
                 "GIT_PROTOCOL": self.headers["Git-Protocol"] or "",
                 "HTTP_CONTENT_ENCODING":
                     self.headers["Content-Encoding"] or ""}).stdout
        self.wfile.write(b"HTTP/1.0 200 OK\r\n" + answer)

    do_POST = do_GET


class GitServer(http.server.ThreadingHTTPServer):
    """Serves the repository in `tree` at `url` until it is closed."""

    def __init__(self, tree: pathlib.Path, port: int = 0,
                 ip: str = hosts.OPERATOR_IP) -> None:
        super().__init__((ip, port), _Handler)
        self.tree = tree
        self.url = f"http://{ip}:{self.server_port}/{tree.name}"
        tree.mkdir()
        self.git("init", "--initial-branch=main")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()

    def git(self, *words: str) -> str:
        return subprocess.check_output(
            ["git", "-c", "user.name=test", "-c", "user.email=test@test",
             *words], cwd=self.tree, text=True).strip()

    def commit(self, files: dict[str, str]) -> str:
        for name, text in files.items():
            (self.tree / name).write_text(text)
        self.git("add", ".")
        self.git("commit", "--message=change")
        return self.git("rev-parse", "HEAD")

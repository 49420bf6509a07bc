"""A web service whose instances can be made to hang or to fail.

    replica.py DIRECTORY

A request for /work/NAME leaves the file DIRECTORY/NAME.PORT. It then waits
while DIRECTORY/hang.PORT exists, and fails if DIRECTORY/fail.PORT does. With
DIRECTORY/drop.PORT, it gets no answer.
"""

import http.server
import json
import os
import pathlib
import sys
import time

PORT = int(os.environ["PORT0"])


def flag(name: str) -> pathlib.Path:
    return pathlib.Path(sys.argv[1], f"{name}.{PORT}")


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        is_work = self.path.startswith("/work/")
        if is_work:
            flag(self.path.removeprefix("/work/")).touch()
        while is_work and flag("hang").exists():
            time.sleep(0.05)
        if is_work and flag("drop").exists():
            return
        body = json.dumps({"port": PORT}).encode()
        self.send_response(500 if is_work and flag("fail").exists() else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        pass


if __name__ == "__main__":
    http.server.ThreadingHTTPServer(("127.0.0.1", PORT),
                                    Handler).serve_forever()

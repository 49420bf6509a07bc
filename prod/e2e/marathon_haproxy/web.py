"""A web service that dies at once on SIGTERM, in the middle of a response.

    web.py DIRECTORY REVISION

/health fails while DIRECTORY has a file named after the port. /crash ends the
process, and leaves a file there. Any other request gets a JSON
description of itself.
"""

import http.server
import json
import os
import pathlib
import sys
import time

PORT = os.environ.get("ENDPOINT_HTTP") or os.environ["PORT0"]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/crash":
            pathlib.Path(sys.argv[1], "crashed-" + PORT).touch()
            os._exit(1)
        sick = pathlib.Path(sys.argv[1], PORT).exists()
        body = json.dumps({
            "revision": sys.argv[2], "port": int(PORT), "path": self.path,
            "scheme": self.headers.get("X-Forwarded-Proto"),
            "client": self.headers.get("X-Forwarded-For"),
        }).encode()
        self.send_response(500 if sick and self.path == "/health" else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        time.sleep(0.005)
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, format: str, *args: object) -> None:
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request: object, client_address: object) -> None:
        """HAProxy resets the connections of its checks."""


if __name__ == "__main__":
    Server(("127.0.0.1", int(PORT)), Handler).serve_forever()

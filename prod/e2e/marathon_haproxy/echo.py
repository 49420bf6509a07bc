"""A web service that answers with the path and the headers of a request.

    echo.py NAME

The header Pause delays the answer by that many seconds.
"""

import http.server
import json
import os
import sys
import time


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        time.sleep(float(self.headers.get("Pause", 0)))
        seen = {name.lower(): ", ".join(self.headers.get_all(name, []))
                for name in self.headers}
        seen.update(app=sys.argv[1], path=self.requestline.split()[1])
        body = json.dumps(seen).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, format: str, *args: object) -> None:
        pass


if __name__ == "__main__":
    http.server.ThreadingHTTPServer(
        ("127.0.0.1", int(os.environ["PORT0"])), Handler).serve_forever()

"""A web service that drains before it exits, to be run as a Marathon app.

    service.py DIRECTORY REVISION

While it accepts traffic, DIRECTORY has a file named after its port. After
SIGTERM it exits as soon as it has answered one request with "draining", which
is how a load balancer learns to stop using it.
"""

import http.server
import os
import pathlib
import signal
import sys
import threading
import time

DRAIN_SECONDS = 20

draining = threading.Event()
drained = threading.Event()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        leaving = draining.is_set() and self.path != "/health"
        body = b"draining" if leaving else sys.argv[2].encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
        if leaving:
            drained.set()

    def log_message(self, format: str, *args: object) -> None:
        pass


def main() -> None:
    port = os.environ["PORT0"]
    marker = pathlib.Path(sys.argv[1], port)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    # A slow start shows whether Marathon waits for the health check.
    time.sleep(0.5)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", int(port)), Handler)
    marker.touch()
    threading.Thread(target=server.serve_forever, daemon=True).start()
    signal.sigwait([signal.SIGTERM])
    marker.unlink()
    draining.set()
    drained.wait(DRAIN_SECONDS)


if __name__ == "__main__":
    main()

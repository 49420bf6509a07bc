"""Keeps a member without data from founding a database beside the real one.

usage: await_peers.py DATA_DIRECTORY OWN_HOST:PORT MEMBER_HOST:PORT...

Patroni creates a database whenever etcd knows of none, which is also the case
after etcd has lost its data. This returns once Patroni may start: the member
has data, another one is the primary, or all others say that they are empty.
"""

import http.client
import http.server
import json
import pathlib
import sys
import threading
import time

EMPTY = "uninitialized"  # Patroni's name for the role.


class EmptyMember(http.server.BaseHTTPRequestHandler):
    """Answers as Patroni would."""

    def do_GET(self) -> None:
        self.send_response(503)
        self.end_headers()
        self.wfile.write(json.dumps({"role": EMPTY}).encode())

    def log_message(self, format: str, *args: object) -> None:
        """The primary check calls every second."""


def state_of(peer: str) -> str:
    connection = http.client.HTTPConnection(peer, timeout=3)
    try:
        connection.request("GET", "/primary")
        answer = connection.getresponse()
        is_empty = json.load(answer).get("role") == EMPTY
        if is_empty:
            return "empty"
        return "primary" if answer.status == 200 else "has data"
    except (OSError, ValueError, http.client.HTTPException) as error:
        return f"no answer ({error})"
    finally:
        connection.close()


def may_start(peers: list[str]) -> bool:
    states = {peer: state_of(peer) for peer in peers}
    if "primary" in states.values() or set(states.values()) <= {"empty"}:
        return True
    print(f"waiting for a primary, or for all to be empty: {states}",
          file=sys.stderr)
    return False


def main() -> None:
    directory, own, *members = sys.argv[1:]
    if pathlib.Path(directory, "global/pg_control").exists():
        return
    port = int(own.rpartition(":")[2])
    with http.server.ThreadingHTTPServer(("", port), EmptyMember) as empty:
        threading.Thread(target=empty.serve_forever, daemon=True).start()
        while not may_start([each for each in members if each != own]):
            time.sleep(1)
        empty.shutdown()


if __name__ == "__main__":
    main()

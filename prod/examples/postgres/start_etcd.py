"""Starts one member of etcd, also in the place of one that has lost its data.

usage: ETCD_NAME=... ETCD_DATA_DIR=... start_etcd.py MEMBER...

A member without data has forgotten its votes, so it must not return under its
former id. It takes part in founding a cluster only if every other member
answers, and none has seen it run. Otherwise it joins as a new member.
"""

import http.client
import http.server
import json
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import time
import urllib.request
from typing import Any

PEER_PORT = 2380
CLIENT_PORT = 2379


class EmptyMember(http.server.BaseHTTPRequestHandler):
    """Tells the others that this member knows of no cluster."""

    def do_GET(self) -> None:
        self.send_response(200 if self.path == "/members" else 503)
        self.end_headers()
        self.wfile.write(b"[]")

    def log_message(self, format: str, *args: Any) -> None:
        """A running etcd calls many times a second."""


def peer_url(name: str) -> str:
    return f"http://{name}:{PEER_PORT}"


def members_known_to(peer: str) -> list[dict[str, Any]] | None:
    """etcd answers this without a quorum. Returns None for no answer."""
    try:
        with urllib.request.urlopen(peer_url(peer) + "/members",
                                    timeout=3) as answer:
            members = list(json.load(answer) or [])
            # An etcd that has yet to read its log lists nobody either.
            is_etcd = "X-Etcd-Cluster-ID" in answer.headers
            return None if is_etcd and not members else members
    except (OSError, ValueError, http.client.HTTPException) as error:
        print(f"waiting for {peer}: {error}", file=sys.stderr)
        return None


def change_members(peer: str, *words: str) -> None:
    """etcdctl prints why it fails, and the next round tries again."""
    subprocess.run(["etcdctl", f"--endpoints=http://{peer}:{CLIENT_PORT}",
                    "member", *words], check=False)


def try_to_enter(name: str, peers: list[str]) -> str | None:
    """Takes one step. Returns the --initial-cluster-state once it is known."""
    views = {peer: members_known_to(peer) for peer in peers}
    for peer, members in views.items():
        if not members:
            continue
        own = [each for each in members if peer_url(name) in each["peerURLs"]]
        if not own:
            change_members(peer, "add", name, "--peer-urls=" + peer_url(name))
            return None
        if own[0].get("clientURLs"):
            change_members(peer, "remove", f"{own[0]['id']:x}")
            return None
        # Only the founders have names before they have run.
        if not own[0].get("name"):
            return "existing"
    return None if None in views.values() else "new"


def enter(name: str, peers: list[str]) -> str:
    with http.server.ThreadingHTTPServer(("", PEER_PORT), EmptyMember) as empty:
        threading.Thread(target=empty.serve_forever, daemon=True).start()
        while (state := try_to_enter(name, peers)) is None:
            time.sleep(1)
        empty.shutdown()
    return state


def main() -> None:
    name, members = os.environ["ETCD_NAME"], sys.argv[1:]
    if name not in members:
        sys.exit(f"{name} is not a member; scale etcd to {len(members)}")
    data = pathlib.Path(os.environ["ETCD_DATA_DIR"])
    # 'mesos volume restore' has emptied the others, so this member would never
    # have a quorum. Patroni writes all its keys again.
    if (mark := data.with_name(".restored")).exists():
        if data.exists():
            shutil.rmtree(data)
        mark.unlink()
    state = "existing"
    if not (data / "member/wal").exists():
        state = enter(name, [each for each in members if each != name])
    cluster = ",".join(f"{each}={peer_url(each)}" for each in members)
    os.execvp("etcd", [
        "etcd", "--initial-cluster=" + cluster,
        "--initial-cluster-state=" + state,
        "--initial-advertise-peer-urls=" + peer_url(name),
        "--listen-peer-urls=" + peer_url("0.0.0.0"),
        f"--advertise-client-urls=http://{name}:{CLIENT_PORT}",
        f"--listen-client-urls=http://0.0.0.0:{CLIENT_PORT}"])


if __name__ == "__main__":
    main()

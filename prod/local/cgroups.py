"""Removes the cgroups that a stopped agent has left behind.

Containers outlive their agent, so their cgroups stay until an agent with the
same work directory starts again. An agent lists the roots of its cgroups in
RUNTIME_DIR/containers/OWNER.cgroups.
"""

import os
import pathlib
import signal
import time

PATIENCE_SECONDS = 30


def roots(runtime_dir: pathlib.Path) -> list[pathlib.Path]:
    """The existing cgroup directories that hold the agent's containers."""
    found = []
    for listing in pathlib.Path(runtime_dir).glob("containers/*.cgroups"):
        for line in listing.read_text().splitlines():
            if line.endswith("-" + listing.stem) and os.path.isdir(line):
                found.append(pathlib.Path(line))
    return found


def _kill_and_remove(root: pathlib.Path) -> None:
    for directory, _, _ in os.walk(root, topdown=False):
        try:
            text = pathlib.Path(directory, "cgroup.procs").read_text()
            for pid in map(int, text.split()):
                # A process of another pid namespace is listed as 0.
                if pid > 0:
                    os.kill(pid, signal.SIGKILL)
            os.rmdir(directory)
        except OSError:
            pass  # It is still busy, or already gone; the caller checks.


def remove(runtime_dir: pathlib.Path) -> None:
    """Kills what is left in the agent's cgroups, and removes them."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while remaining := roots(runtime_dir):
        if time.monotonic() > deadline:
            raise OSError("cannot remove cgroup %s" % remaining[0])
        for root in remaining:
            _kill_and_remove(root)
        time.sleep(0.01)

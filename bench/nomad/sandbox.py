"""Confines the benchmark and both systems to namespaces of their own.

The network has only loopback. /proc shows only the benchmark's processes, and
all of them end with it. The user is unprivileged and the machine's cgroups are
hidden, so neither system creates cgroups or mounts. With cgroups, the user is
root instead, and sees only cgroups that were made for the benchmark.
"""

import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Collection

from bench.nomad import own_cgroups
from prod.local import processes

_MARK = "QUORATE_BENCH_IS_CONFINED"
# The helper processes of a task that has ended may linger for a second or two.
_QUIET_SECONDS = 3
# The shell stays as process 1, where it reaps orphans.
_SETUP = ("ip link set lo up && mount -n -t tmpfs -o ro none /sys/fs/cgroup && "
          'unshare --map-user=nobody --map-group=nogroup "$@"; exit')
_NAMESPACES = ["--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
_UNSHARE = ["unshare", "--map-root-user", *_NAMESPACES,
            "sh", "-c", _SETUP, "sh"]
_UNSHARE_AS_ROOT = ["unshare", *_NAMESPACES, "sh", "-c",
                    'ip link set lo up && mount -n -t tmpfs none /run && '
                    'mount -n -t tmpfs none /dev/shm && "$@"; exit', "sh"]


def enter(cgroups: bool = False) -> None:
    """Restarts this program in the namespaces, or exits with the reason."""
    if _MARK not in os.environ:
        unshare = _UNSHARE_AS_ROOT if cgroups else _UNSHARE
        trial = subprocess.run(unshare + ["true"], stderr=subprocess.PIPE,
                               text=True)
        if trial.returncode:
            remedy = ("--cgroups needs root" if cgroups
                      else "allow user namespaces on this machine")
            sys.exit(f"cannot create the benchmark's namespaces; {remedy}: "
                     + trial.stderr.strip())
        # No proxy, address or token of the user's reaches either system.
        environment = {_MARK: "1", "PATH": os.environ["PATH"],
                       "TMPDIR": tempfile.gettempdir()}
        if cgroups:
            sys.exit(own_cgroups.run(unshare + sys.orig_argv, environment))
        os.execvpe("unshare", unshare + sys.orig_argv, environment)
    links = subprocess.check_output(["ip", "-brief", "link", "show", "up"])
    if len(links.splitlines()) != 1 or os.getppid() != 1 or pids():
        sys.exit(f"the benchmark is not in its own namespaces; unset {_MARK}")


def pids() -> set[int]:
    """The live processes that the benchmark has started, with descendants."""
    found = {int(name) for name in os.listdir("/proc") if name.isdigit()}
    return {pid for pid in found - {1, os.getpid()}
            if processes.start_time(pid) is not None}


def await_quiet() -> None:
    """Waits until no process has started or ended for a while."""
    before = None
    for _ in range(40):
        now = pids()
        if now == before:
            return
        before = now
        time.sleep(_QUIET_SECONDS)
    raise TimeoutError("processes keep starting or ending")


def memory_bytes(excluded: Collection[int] = ()) -> int:
    """The sum of the proportional set sizes (PSS) of the other processes."""
    total = 0
    for pid in pids() - set(excluded):
        try:
            rollup = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text()
        except (FileNotFoundError, ProcessLookupError):
            continue  # It has just ended.
        total += 1024 * int(rollup.split("\nPss:")[1].split()[0])
    return total


def end_processes() -> None:
    while remaining := pids():
        for pid in remaining:
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass  # It has ended with its parent.
        time.sleep(0.05)


def unmount_below(folder: pathlib.Path) -> None:
    """As root, Nomad mounts file systems for each task."""
    lines = pathlib.Path("/proc/self/mounts").read_text().splitlines()
    points = [line.split()[1] for line in reversed(lines)
              if line.split()[1].startswith(f"{folder.resolve()}/")]
    if points:
        subprocess.run(["umount", "-n", "-l", *points], check=True)

"""Runs a program, as root, with cgroups of its own as the only visible ones."""

import contextlib
import os
import pathlib
import shlex
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

_TOP = "/sys/fs/cgroup"
_EXIT_SECONDS = 30


class Hierarchy(NamedTuple):
    mount_point: str
    controllers: str  # Empty for cgroup v2.
    cgroup: pathlib.Path  # The one to create.


def _hierarchies() -> Iterator[Hierarchy]:
    mounts = [line.split() for line in
              pathlib.Path("/proc/self/mounts").read_text().splitlines()]
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        for _, point, kind, options, *_ in mounts:
            if (kind == "cgroup" and f",{controllers}," in f",{options},"
                    or kind == "cgroup2" and not controllers):
                # On pure v2, the caller's cgroup cannot pass controllers on.
                parent = point if point == _TOP else point + path
                yield Hierarchy(point, controllers, pathlib.Path(
                    parent, f"quorate-bench-{os.getpid()}"))
                break


def _remove(cgroup: pathlib.Path) -> None:
    deadline = time.monotonic() + _EXIT_SECONDS
    for directory, _, _ in os.walk(cgroup, topdown=False):
        members = pathlib.Path(directory, "cgroup.procs")
        while members.read_text() and time.monotonic() < deadline:
            time.sleep(0.05)
        os.rmdir(directory)


def _mount_script(hierarchies: Sequence[Hierarchy]) -> str:
    lines = [f"umount -n -l {_TOP}", f"mount -n -t tmpfs none {_TOP}"]
    for point, controllers, _ in hierarchies:
        kind = f"cgroup -o {controllers}" if controllers else "cgroup2"
        lines.append(f"mount -n --mkdir -t {kind} none {shlex.quote(point)}")
        if point == _TOP:
            lines.append(f"mkdir {_TOP}/main; echo 0 >{_TOP}/main/cgroup.procs")
    return "\n".join([*lines, 'exec "$@"'])


def run(argv: Sequence[str], environment: Mapping[str, str]) -> int:
    """Returns the exit code. `argv` must leave no process behind."""
    hierarchies = list(_hierarchies())

    def join() -> None:
        for each in hierarchies:
            (each.cgroup / "cgroup.procs").write_text("0")

    with contextlib.ExitStack() as stack:
        for _, controllers, cgroup in hierarchies:
            cgroup.mkdir()
            stack.callback(_remove, cgroup)
            if "cpuset" in controllers:
                for name in "cpuset.cpus", "cpuset.mems":
                    inherited = (cgroup.parent / name).read_text()
                    (cgroup / name).write_text(inherited)
        code = subprocess.call(
            ["unshare", "--cgroup", "--mount", "sh", "-ec",
             _mount_script(hierarchies), "sh", *argv],
            env=environment, preexec_fn=join)
    return code

"""Traces a deployment, a killed container, an upgrade and scaling.

Each process that started is a slice, from the kernel's records in `perf`. Each
line of the host's journal is an instant, on the track of its daemon.
"""

import contextlib
import json
import pathlib
import re
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

from prod.e2e.harness import hosts
from prod.e2e.packages import founded, machine
from prod.local import http_client

PORT = 8001
ROLL_CALL = hosts.OPERATOR_IP, 8002
REPLICAS = 30
TIMEOUT_SECONDS = 60
SERVICES: dict[str, dict[str, object]] = {
    "web": {"command": "httpd -f -h /etc", "ports": [f"{PORT}:80"],
            "environment": ["RELEASE=${RELEASE:-1}"], "stop_signal": "SIGKILL"},
    "worker": {"command": ["sh", "-c", "nc %s %d; exec sleep 1d" % ROLL_CALL]}}
_RECORD = re.compile(r"([\d.]+): PERF_RECORD_(?:COMM exec: (.*):|EXIT\()"
                     r"(\d+)[/:]\3\b")

Step = tuple[str, str, float, float]  # Track, name, start and end.


@contextlib.contextmanager
def _record_processes(file: str) -> Iterator[None]:
    """Follows the whole machine. With a list of processes, perf would occupy a
    core as soon as one of them has ended."""
    with subprocess.Popen(
            ["perf", "record", "--quiet", "--event=dummy", "--no-buildid",
             "--no-bpf-event", "--clockid=realtime", "--output", file,
             "--all-cpus"]) as perf:
        try:
            time.sleep(3)
            assert perf.poll() is None, "perf cannot record"
            yield
        finally:
            perf.send_signal(signal.SIGINT)


def _processes(file: str) -> Iterator[Step]:
    running: dict[str, tuple[str, float]] = {}
    for when, program, pid in _RECORD.findall(subprocess.check_output(
            ["perf", "script", "--show-task-events", "--fields=time", "--input",
             file], text=True)):
        if pid in running:
            yield pid, *running.pop(pid), float(when)
        if program:
            running[pid] = program, float(when)
    for pid, start in running.items():
        yield pid, *start, time.time()


def _log_lines(host: machine.Machine) -> Iterator[Step]:
    for line in host.run("journalctl --all --output=json").splitlines():
        entry = json.loads(line)
        when = int(entry["__REALTIME_TIMESTAMP"]) / 1e6
        yield (entry.get("SYSLOG_IDENTIFIER", "journal"), str(entry["MESSAGE"]),
               when, when)


def _events(paths: list[Step], steps: list[Step]) -> Iterator[dict[str, Any]]:
    """Each path is a group of tracks, and begins at time 0."""
    tracks: dict[tuple[int, str], int] = {}
    for group, path in enumerate(paths, start=1):
        _, title, began, ended = path
        yield {"ph": "M", "name": "process_name", "pid": group,
               "args": {"name": title}}
        for track, name, start, end in path, *sorted(steps, key=lambda s: s[2]):
            if began <= start <= ended:
                ids = {"pid": group, "tid": tracks.setdefault(
                    (group, track), 100 + len(tracks))}
                yield {"ph": "M", "name": "thread_name", **ids,
                       "args": {"name": track}}
                yield {"ph": "X" if end > start else "i", "name": name, **ids,
                       "ts": round((start - began) * 1e6),
                       "dur": round((min(end, ended) - start) * 1e6)}


def measure(output: pathlib.Path) -> None:
    def answer() -> None:
        deadline = time.time() + TIMEOUT_SECONDS
        while http_client.try_request((site.ip(host), PORT), "GET", "/hosts",
                                      timeout=0.03).status != 200:
            assert time.time() < deadline, "the service does not answer"
            time.sleep(0.005)

    def roll_call(count: int = REPLICAS - 1) -> None:
        for _ in range(count):
            server.accept()[0].close()

    def follow(title: str, script: str,
               wait: Callable[[], None] | None) -> Step:
        """The path begins at the time that the script prints first. Without
        `wait`, it ends with the script."""
        with subprocess.Popen(host.argv(script), text=True,
                              stdout=subprocess.PIPE) as shell:
            assert shell.stdout
            began = float(shell.stdout.readline())
            (wait or shell.wait)()
            ended = time.time()
            said = shell.stdout.read()
        assert shell.returncode == 0, said
        print(f"{title}: {ended - began:.3f} s")
        return "total", title, began, ended

    now = "echo $EPOCHREALTIME"
    with founded.Site() as site, socket.create_server(ROLL_CALL) as server:
        server.settimeout(TIMEOUT_SECONDS)
        (host,) = site.found()
        for name, keys in SERVICES.items():
            founded.write(host, {f"{name}/compose.yaml": json.dumps(
                {"services": {name: {"image": founded.BUSYBOX,
                                     "restart": "always", **keys}}})})
        host.run("mesos deploy worker")  # This also pulls the image.
        roll_call(1)
        file = str(site.directory / "perf.data")
        with _record_processes(file):
            paths = [follow("a first deployment", f"{now}; mesos deploy web",
                            answer)]
            time.sleep(11)  # An earlier end would count as a crash loop.
            paths.append(follow("a killed container",
                                f"kill -KILL $(pidof httpd); {now}", answer))
            time.sleep(11)
            paths.append(follow("an upgrade, until its command returns",
                                f"{now}; RELEASE=2 mesos deploy web", None))
            paths.append(follow(
                f"scaling from 1 to {REPLICAS}",
                f"cd worker; {now}; mesos scale worker {REPLICAS}", roll_call))
        output.write_text(json.dumps({"traceEvents": list(_events(
            paths, [*_processes(file), *_log_lines(host)]))}))

"""`bazel run //bench/launch`, as root: what it costs to launch a task.

Every round launches one task each without cgroups, with cgroups and from a
cached image, and runs the same image with a bare `runc run`. The table shows
medians of the latency and means of the CPU time.
"""

import argparse
import contextlib
import io
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tarfile
import tempfile
import time
from typing import Any

from bench.launch.rate_bench import agent_cpu_seconds
from prod.e2e.images import registry, single_agent


class Subject:
    """A cluster of its own that launches one kind of task."""

    def __init__(self, stack: contextlib.ExitStack, *flags: str,
                 **fields: Any) -> None:
        self._fields = fields
        self._cluster = single_agent.SingleAgent()
        stack.callback(self._cluster.stop)
        self._cluster.start(*flags)
        self.latencies: list[float] = []
        self.launch()  # Pulls the image and warms the caches.
        self.latencies.clear()
        self._cpu_before = agent_cpu_seconds(self._cluster)

    def launch(self) -> None:
        cluster = self._cluster
        task = cluster.task("true", **self._fields)
        sent = cluster.accept(
            {"type": "LAUNCH", "launch": {"task_infos": [task]}}, [task])

        def is_running(event: dict[str, Any]) -> bool:
            status = event.get("update", {}).get("status", {})
            return bool(status.get("task_id") == task["task_id"]
                        and status.get("state") != "TASK_STARTING")

        cluster.framework.await_event(is_running)
        self.latencies.append(time.monotonic() - sent)
        result = cluster.await_end(task["name"])
        if result.state != "TASK_FINISHED":
            sys.exit("a task failed: " + result.message)

    def cpu_per_launch(self) -> float:
        cpu = agent_cpu_seconds(self._cluster) - self._cpu_before
        return cpu / len(self.latencies)


def make_bundle(bundle: pathlib.Path, layer: bytes) -> None:
    with tarfile.open(fileobj=io.BytesIO(layer)) as archive:
        archive.extractall(bundle / "rootfs")
    subprocess.run(["runc", "spec"], cwd=bundle, check=True)
    config = json.loads((bundle / "config.json").read_text())
    config["process"].update(terminal=False, args=["sh", "-c", "true"])
    # A relative path keeps the container below this process's cgroups.
    config["linux"]["cgroupsPath"] = "launch-bench-%d" % os.getpid()
    # The tasks use the host's network too.
    config["linux"]["namespaces"].remove({"type": "network"})
    (bundle / "config.json").write_text(json.dumps(config))


def time_runc(bundle: pathlib.Path) -> float:
    start = time.monotonic()
    subprocess.run(["runc", "--root", "state", "run", "bare"], cwd=bundle,
                   check=True, stdin=subprocess.DEVNULL)
    return time.monotonic() - start


def report(subjects: dict[str, Subject], bare: list[float]) -> None:
    latency = {name: 1000 * statistics.median(subject.latencies)
               for name, subject in subjects.items()}
    cpu = {name: 1000 * subject.cpu_per_launch()
           for name, subject in subjects.items()}
    runc = 1000 * statistics.median(bare)
    print("%-16s %28s %8s" % ("", "ms, ACCEPT to TASK_RUNNING", "CPU ms"))
    for name in subjects:
        print("%-16s %28.1f %8.1f" % (name, latency[name], cpu[name]))
    print("%-16s %28.1f" % ("bare runc run", runc))
    print("cgroups add %.1f ms of CPU" % (cpu["cgroups"] - cpu["no cgroups"]))
    print("a cached image takes %.2f times a bare runc run"
          % (latency["cached image"] / runc))
    print("load average: %.1f" % os.getloadavg()[0])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=40)
    rounds = parser.parse_args().rounds
    if rounds < 1:
        parser.error("--rounds must be at least 1")
    if not single_agent.isolate():
        sys.exit("this benchmark needs root, to create namespaces and cgroups")
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(
            stack.enter_context(tempfile.TemporaryDirectory()))
        server = registry.Registry(folder / "registry")
        stack.callback(server.stop)
        layer = registry.busybox_layer()
        image = server.push("busybox:1", [layer])
        make_bundle(folder, layer)
        subjects = {
            "no cgroups": Subject(stack, "--launcher=posix"),
            "cgroups": Subject(stack, "--isolation=cgroups/all"),
            "cached image": Subject(stack, "--isolation=cgroups/all",
                                    "--oci_runtime=runc",
                                    "--docker_registry=http://"
                                    + server.address,
                                    container=single_agent.mesos(image)),
        }
        bare = []
        for _ in range(rounds):
            for subject in subjects.values():
                subject.launch()
            bare.append(time_runc(folder))
        report(subjects, bare)


if __name__ == "__main__":
    main()

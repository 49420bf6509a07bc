"""Compares the launch of a task with a cached image with a bare `runc run`.

All measurements alternate within one run, so that they see the same load. It
needs root, and runs in a network and mount namespace of its own.
"""
import argparse
import io
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tarfile
import time
from collections.abc import Callable
from typing import Any

from prod.e2e.harness.harness import await_true
from prod.e2e.images.registry import Registry, busybox_layer
from prod.e2e.images.single_agent import (
    ENDED,
    Json,
    SingleAgent,
    docker,
    isolate,
)

SLEEP = {"shell": False, "arguments": ["sleep", "1000"]}


def time_launch(
    agent: SingleAgent, command: str | Json, **fields: Any
) -> float:
    """Seconds from sending ACCEPT to receiving TASK_RUNNING."""
    task = agent.task(command, **fields)

    def is_decisive(event: Json) -> bool:
        status = event.get("update", {}).get("status", {})
        return status.get("task_id") == task["task_id"] and status["state"] in (
            "TASK_RUNNING",
            *ENDED,
        )

    sent = agent.accept(
        {"type": "LAUNCH", "launch": {"task_infos": [task]}}, [task]
    )
    agent.framework.await_event(is_decisive)
    seconds = time.monotonic() - sent
    agent.await_running(task["name"])
    agent.kill(task["name"])
    await_true("the cleanup ends", lambda: not agent.leftovers())
    return seconds


def make_bundle(
    agent: SingleAgent, name: str, seccomp: Json | None
) -> pathlib.Path:
    """The bundle of `runc spec` that runs `true`."""
    bundle = agent.folder / name
    with tarfile.open(fileobj=io.BytesIO(busybox_layer())) as layer:
        layer.extractall(bundle / "rootfs")
    subprocess.run(["runc", "spec"], cwd=bundle, check=True)
    config = json.loads((bundle / "config.json").read_text())
    config["process"].update(terminal=False, args=["true"])
    config["linux"].update(
        cgroupsPath="launch-bench-%d" % os.getpid(), seccomp=seccomp
    )
    (bundle / "config.json").write_text(json.dumps(config))
    return bundle


def time_runc(bundle: pathlib.Path) -> float:
    start = time.monotonic()
    subprocess.run(
        ["runc", "--root", bundle / "state", "run", "bench"],
        cwd=bundle,
        stdin=subprocess.DEVNULL,
        check=True,
    )
    return time.monotonic() - start


def agents_seccomp(agent: SingleAgent, image: str) -> Json:
    """Pulls the image, and returns the profile that the agent applies."""
    task = agent.launch(SLEEP, container=docker(image, "init=true"))
    agent.await_running(task)
    config = next(agent.work.glob("provisioner/bundles/*/config.json"))
    seccomp: Json = json.loads(config.read_text())["linux"]["seccomp"]
    agent.kill(task)
    return seccomp


def measure(agent: SingleAgent, image: str, rounds: int) -> None:
    confined = make_bundle(agent, "confined", agents_seccomp(agent, image))
    unconfined = make_bundle(agent, "unconfined", None)
    # Without an init, `sleep` would ignore SIGTERM.
    init = "init=true"
    cases: dict[str, Callable[[], float]] = {
        "runc run": lambda: time_runc(confined),
        "task with an image": lambda: time_launch(
            agent, SLEEP, container=docker(image, init)
        ),
        "runc run, no seccomp": lambda: time_runc(unconfined),
        "task with an image, no seccomp": lambda: time_launch(
            agent,
            SLEEP,
            container=docker(image, init, "security-opt=seccomp=unconfined"),
        ),
        "task without an image": lambda: time_launch(agent, "exec sleep 1000"),
    }
    samples: dict[str, list[float]] = {name: [] for name in cases}
    for _ in range(rounds):
        for name, case in cases.items():
            samples[name].append(case() * 1000)
    print("%-32s %10s %10s" % ("", "median ms", "minimum ms"))
    for name, values in samples.items():
        print(
            "%-32s %10.1f %10.1f"
            % (name, statistics.median(values), min(values))
        )
    for suffix in ("", ", no seccomp"):
        task, runc = (
            statistics.median(samples[name + suffix])
            for name in ("task with an image", "runc run")
        )
        print("task / runc run%s: %.2f" % (suffix, task / runc))
    print("load average: %.1f" % os.getloadavg()[0])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--binaries", type=pathlib.Path, required=True, help="bazel-bin"
    )
    parser.add_argument("--rounds", type=int, default=20)
    arguments = parser.parse_args()
    if not isolate():
        sys.exit("This benchmark needs root.")
    agent = SingleAgent(arguments.binaries.resolve() / "prod")
    try:
        registry = Registry(agent.folder / "registry")
        try:
            image = registry.push("busybox", [busybox_layer()])
            agent.start(
                "--containerizers=docker,mesos", "--isolation=cgroups/all"
            )
            measure(agent, image, arguments.rounds)
        finally:
            registry.stop()
    finally:
        agent.stop()


if __name__ == "__main__":
    main()

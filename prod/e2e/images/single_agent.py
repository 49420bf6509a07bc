"""A master, an agent and a framework, for tests of what a task is given."""
import base64
import dataclasses
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Sequence
from typing import Any

from prod.e2e.harness import rights
from prod.e2e.harness.framework import Framework, get_json
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.images.registry import Registry
from prod.local import cgroups, cluster, processes

Json = dict[str, Any]

AGENT_PROGRAMS = (
    "agent",
    "executor",
    "containerizer",
    "fetcher",
    "unpack",
    "init",
)
ENDED = (
    "TASK_FINISHED",
    "TASK_FAILED",
    "TASK_KILLED",
    "TASK_LOST",
    "TASK_ERROR",
    "TASK_DROPPED",
    "TASK_GONE",
)
ISOLATED = "QUORATE_TEST_IS_ISOLATED"


def isolate() -> bool:
    """Restarts this program in a network and a mount namespace of its own.

    Its bridges, firewall rules, address leases and mounts then never touch the
    machine, and no registry but its own is reachable. Returns False if that is
    not permitted.
    """
    if ISOLATED not in os.environ:
        unshare = ["unshare", "--net", "--mount"]
        if not rights.has("containers"):
            return False
        os.environ[ISOLATED] = "1"
        os.environ["PATH"] += ":/usr/sbin:/sbin"  # For iptables and runc.
        os.execvp("unshare", unshare + sys.orig_argv)
    for name in list(os.environ):
        if name.lower().endswith("_proxy"):
            del os.environ[name]
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    # CNI plugins keep leases in the first, skopeo a cache in the second.
    for path in ("/run", "/var/lib/containers"):
        os.makedirs(path, exist_ok=True)
        subprocess.run(
            ["mount", "-n", "-t", "tmpfs", "tmpfs", path], check=True
        )
    return True


def isolate_or_skip() -> None:
    if not isolate():
        raise unittest.SkipTest(rights.why_skip("containers"))


def agent_and_registry() -> tuple["SingleAgent", Registry]:
    """For setUpModule. The agent is not started yet."""
    isolate_or_skip()
    agent = SingleAgent()
    unittest.addModuleCleanup(agent.stop)
    registry = Registry(agent.folder / "registry")
    unittest.addModuleCleanup(registry.stop)
    return agent, registry


@dataclasses.dataclass
class Result:
    state: str
    reason: str
    message: str
    sandbox: pathlib.Path

    def read(self, name: str) -> str:
        path = self.sandbox / name
        return path.read_text() if path.is_file() else ""


class SingleAgent:
    """Call start, and stop in any case."""

    def __init__(self, source: pathlib.Path = RUNFILES / "prod") -> None:
        # Not below TEST_TMPDIR, which other users cannot reach.
        self.folder = pathlib.Path(tempfile.mkdtemp(dir="/tmp"))
        self.folder.chmod(0o755)
        for name in AGENT_PROGRAMS:
            shutil.copy(source / ("mesos-" + name), self.folder)
        self.work = self.folder / "work"
        self.run_dir = self.folder / "run"
        layout = cluster.Layout(
            masters=1, agents=0, base_port=free_base_port(4)
        )
        self.master = (HOST, layout.master_port(0))
        self.address = (HOST, layout.agent_port(0))
        self._cluster = cluster.LocalCluster(self.folder, None, layout)
        self._cluster.bin = source
        self.agent = processes.Process("agent", self.folder / "agent")
        self.framework = Framework([self.master], "test")
        self.framework.info["user"] = pwd.getpwuid(os.getuid()).pw_name
        self.resources = "cpus:64;mem:65536;ports:[31000-31009]"
        self._flags: Sequence[str] = ()
        self._tasks = 0
        self._agent_id = ""

    def start(self, *flags: str) -> None:
        self._flags = flags
        self._cluster.start_master(0)
        self.start_agent()
        self._agent_id = get_json(self.address, "/state")["id"]
        self.framework.subscribe()

    def start_agent(self, *more_flags: str) -> None:
        self.agent.start(
            [
                str(self.folder / "mesos-agent"),
                "--ip=" + HOST,
                "--port=%d" % self.address[1],
                "--master=%s:%d" % self.master,
                "--work_dir=%s" % self.work,
                "--runtime_dir=%s" % self.run_dir,
                "--resources=" + self.resources,
                "--registration_backoff_factor=10ms",
                # Keeps sandboxes on a disk that is nearly full.
                "--gc_disk_headroom=0",
                "--executor_reregistration_timeout=15secs",
                "--executor_shutdown_grace_period=500ms",
                *self._flags,
                *more_flags,
            ]
        )

        def registered() -> bool:
            if not self.agent.running():
                raise AssertionError(self.agent.log_tail())
            try:
                metrics = get_json(self.address, "/metrics/snapshot")
            except OSError:
                return False
            return bool(metrics["slave/registered"])

        await_true("the agent registers", registered)

    def kill_agent(self) -> None:
        self.agent.signal(signal.SIGKILL)
        await_true("the agent is dead", lambda: not self.agent.running())

    def stop(self) -> None:
        """Raises AssertionError if the agent has left anything behind."""
        self.framework.close()
        try:
            if self.agent.running():
                self.agent.signal(signal.SIGUSR1)
            await_true("the agent ends", lambda: not self.agent.running())
            left = self.leftovers()
        finally:
            self.agent.stop(0)
            cgroups.remove(self.run_dir)
            self._cluster.down()
            for mount in self.mounts():
                subprocess.run(["umount", "-n", "-l", mount], check=True)
            shutil.rmtree(self.folder)
        assert not left, left

    def mounts(self) -> list[str]:
        lines = pathlib.Path("/proc/self/mounts").read_text().splitlines()
        points = (line.split()[1] for line in lines)
        return [p for p in points if p.startswith("%s/" % self.folder)]

    def leftovers(self) -> list[str]:
        """What the agent holds for containers."""
        patterns = (
            "work/provisioner/bundles/*",
            "work/provisioner/networks/*",
            "run/networks/*",
            "run/secret-configs/*",
            "run/secret-volumes/*",
        )
        return self.mounts() + [
            str(path) for each in patterns for path in self.folder.glob(each)
        ]

    def task(self, command: str | Json, port: int = 0, **fields: Any) -> Json:
        self._tasks += 1
        name = "task%d" % self._tasks
        resources: list[Json] = [
            {"name": kind, "type": "SCALAR", "scalar": {"value": value}}
            for kind, value in (("cpus", 0.1), ("mem", 64))
        ]
        if port:
            resources.append(
                {
                    "name": "ports",
                    "type": "RANGES",
                    "ranges": {"range": [{"begin": port, "end": port}]},
                }
            )
        for resource in resources:
            resource["allocation_info"] = {"role": "*"}
        return {
            "name": name,
            "task_id": {"value": name},
            "resources": resources,
            "command": {"value": command}
            if isinstance(command, str)
            else command,
            **fields,
        }

    def accept(self, operation: Json, tasks: list[Json]) -> float:
        """Returns the monotonic time at which the call was sent."""
        await_true("an offer", lambda: self.framework.offers)
        offers = [
            self.framework.offers.pop(key)
            for key in list(self.framework.offers)
        ]
        for task in tasks:
            task["agent_id"] = offers[0]["agent_id"]
        sent = time.monotonic()
        status = self.framework.call(
            {
                "type": "ACCEPT",
                "accept": {
                    "offer_ids": [offer["id"] for offer in offers],
                    "filters": {"refuse_seconds": 0},
                    "operations": [operation],
                },
            }
        )
        assert status == 202, status
        return sent

    def launch(self, command: str | Json, port: int = 0, **fields: Any) -> str:
        """Returns the task's id."""
        task = self.task(command, port, **fields)
        self.accept(
            {"type": "LAUNCH", "launch": {"task_infos": [task]}}, [task]
        )
        return str(task["name"])

    def sandbox(self, executor: str) -> pathlib.Path:
        agent = self.work / "slaves" / self._agent_id
        executors = agent / "frameworks" / str(self.framework.id) / "executors"
        return executors / executor / "runs/latest"

    def await_status(self, name: str, states: Sequence[str]) -> Json:
        def found() -> list[Json]:
            return [
                status
                for status in self.framework.updates
                if status["task_id"]["value"] == name
                and status["state"] in states
            ]

        await_true("%s reaches one of %s" % (name, states), found)
        return found()[0]

    def await_running(self, name: str) -> Json:
        status = self.await_status(name, ("TASK_RUNNING", *ENDED))
        assert status["state"] == "TASK_RUNNING", status
        return status

    def await_end(self, name: str) -> Result:
        status = self.await_status(name, ENDED)
        return Result(
            status["state"],
            status.get("reason", ""),
            status.get("message", ""),
            self.sandbox(name),
        )

    def kill(self, name: str) -> Result:
        self.framework.call(
            {"type": "KILL", "kill": {"task_id": {"value": name}}}
        )
        return self.await_end(name)

    def run(self, command: str | Json, port: int = 0, **fields: Any) -> Result:
        return self.await_end(self.launch(command, port, **fields))

    def output(self, command: str | Json, port: int = 0, **fields: Any) -> str:
        """The standard output of a task that must succeed."""
        result = self.run(command, port, **fields)
        assert result.state == "TASK_FINISHED", (result, result.read("stderr"))
        return result.read("stdout").strip()

    def refusal(self, command: str | Json, port: int = 0, **fields: Any) -> str:
        """The message of a task whose launch must fail."""
        result = self.run(command, port, **fields)
        assert (result.state, result.reason) == (
            "TASK_FAILED",
            "REASON_CONTAINER_LAUNCH_FAILED",
        ), result
        return result.message


def docker(image: str, *parameters: str, **fields: Any) -> Json:
    """A ContainerInfo of type DOCKER. A parameter is "KEY=VALUE"."""
    pairs = [
        dict(zip(("key", "value"), each.split("=", 1))) for each in parameters
    ]
    return {
        "type": "DOCKER",
        "docker": {"image": image, "parameters": pairs, **fields},
    }


def mesos(image: str, **fields: Any) -> Json:
    """A ContainerInfo of type MESOS with an image."""
    return {
        "type": "MESOS",
        "mesos": {
            "image": {"type": "DOCKER", "docker": {"name": image, **fields}}
        },
    }


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def secret(text: str) -> Json:
    return {"type": "VALUE", "value": {"data": encoded(text)}}

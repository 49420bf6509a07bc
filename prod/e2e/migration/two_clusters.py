"""An old and a new cluster, both Quorate, behind one HAProxy, and an operator
who carries out what `mesos migrate status` prints."""

import datetime
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import time
import unittest
from typing import Any

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.e2e.marathon_haproxy.bridge import Bridge, fetch
from prod.local import cluster as local
from prod.local import http_client, processes

WEB = RUNFILES / "prod/e2e/marathon_haproxy/web.py"
SLOT_SECONDS = 6
QUICK = {"QUORATE_DEPLOY_MIN_UPTIME_SECONDS": "0", "QUORATE_DRAIN_SECONDS": "1"}


class Host(processes.Process):  # type: ignore[misc]  # untyped base
    """An agent that keeps its directories when it changes its cluster."""

    def __init__(self, name: str, folder: pathlib.Path) -> None:
        super().__init__(name, folder / name)
        self.port = free_base_port(21)
        self.master = ""  # The content of /etc/mesos-agent/master.

    def launch(self, programs: pathlib.Path, master: str) -> None:
        self.start([
            str(programs / "mesos-agent"), "--ip=" + HOST,
            "--port=%d" % self.port, "--hostname=" + self.name,
            "--master=" + master, "--work_dir=%s" % (self.folder / "work"),
            "--runtime_dir=%s" % (self.folder / "run"),
            "--launcher_dir=%s" % programs,
            "--resources=cpus:2;mem:1024;disk:1024;ports:[%d-%d]"
            % (self.port + 1, self.port + 20)])
        port = int(master.rpartition(":")[2])
        await_true(self.name + " registers", lambda: any(
            agent["hostname"] == self.name and agent["active"]
            for agent in local.get_json(port, "/slaves")["slaves"]))


class MigrationTest(unittest.TestCase):
    def start(self, *old_hosts: str) -> None:
        self.folder = new_folder().resolve()
        self.file = self.folder / "it's the export"
        self.old = self._start_cluster("old")
        self.new = self._start_cluster("new")
        self.hosts = {name: Host(name, self.folder)
                      for name in (*old_hosts, "spare")}
        # This cluster is the first to go down, and takes the agents with it.
        self.new.agents = list(self.hosts.values())
        for name, host in self.hosts.items():
            cluster = self.new if name == "spare" else self.old
            host.launch(self.new.bin, cluster.layout.url)
        base = free_base_port(4)
        self.service_port = base + 3
        self.bridge = Bridge(
            self.folder / "bridge", base,
            "--marathon=%s:%d" % (HOST, self.new.layout.marathon_port),
            "--old_marathon=%s:%d" % (HOST, self.old.layout.marathon_port))
        self.addCleanup(self.bridge.shut_down)
        self.bridge.launch()

    def _start_cluster(self, name: str) -> Any:
        base = free_base_port(3)
        cluster = local.LocalCluster(
            self.folder / name, RUNFILES / "prod",
            local.Layout(masters=1, agents=0, base_port=base,
                         marathon_port=base + 1, chronos_port=base + 2,
                         master_flags=("--allocation_interval=50ms",)),
            with_frameworks=("marathon", "chronos"))
        self.addCleanup(cluster.down)
        cluster.up()
        return cluster

    # The workloads of the old cluster.

    def post(self, port: int, path: str, body: Any) -> None:
        http_client.request((HOST, port), "POST", path, body).check()

    def add_apps(self, database_host: str) -> None:
        """/web has two instances. /db/store counts its starts in a volume."""
        marathon = self.old.layout.marathon_port
        self.post(marathon, "/v2/apps", {
            "id": "/web", "instances": 2, "cpus": 0.01, "mem": 64,
            "cmd": "exec %s %s %s 1" % (sys.executable, WEB.resolve(),
                                        self.folder),
            "constraints": [["hostname", "GROUP_BY",
                             str(len(self.hosts) - 1)]],
            "portDefinitions": [{"port": self.service_port}],
            "healthChecks": [{"path": "/health", "intervalSeconds": 1,
                              "maxConsecutiveFailures": 0}],
            "labels": {"HAPROXY_GROUP": "external", **QUICK}})
        self.post(marathon, "/v2/apps", {
            "id": "/db/store", "cpus": 0.01, "mem": 16, "role": "db",
            "cmd": "echo $(($(cat data/counter) + 1)) >data/next && "
                   "mv data/next data/counter && exec sleep 600",
            "constraints": [["hostname", "IS", database_host]], "labels": QUICK,
            "container": {"type": "MESOS", "volumes": [{
                "containerPath": "data", "mode": "RW",
                "persistent": {"size": 8}}]}})
        await_true("the apps run",
                   lambda: local.get_json(marathon, "/v2/deployments") == [])
        await_true("HAProxy serves",
                   lambda: fetch(self.service_port).status == 200)

    def add_jobs(self) -> None:
        """`tick` records its due time and cluster, and `tock` follows it."""
        self.first_slot = int(time.time()) + 2
        start = datetime.datetime.fromtimestamp(self.first_slot,
                                                datetime.timezone.utc)
        record = "echo $CHRONOS_JOB_RUN_TIME $MESOS_FRAMEWORK_ID >>%s/%s"
        schedule = "R/%s/PT%dS" % (start.isoformat(), SLOT_SECONDS)
        for name, route, field, value in (
                ("tick", "iso8601", "schedule", schedule),
                ("tock", "dependency", "parents", ["tick"])):
            (self.folder / name).touch()
            self.post(self.old.layout.chronos_port, "/v1/scheduler/" + route, {
                "name": name, "command": record % (self.folder, name),
                "mem": 16, "disk": 1, field: value})
        await_true("the jobs have run", lambda: self.runs("tock"))

    # What the workloads have experienced.

    def runs(self, job: str) -> list[list[str]]:
        return [line.split()
                for line in (self.folder / job).read_text().splitlines()]

    def await_run_in(self, cluster: Any) -> None:
        info = local.get_json(cluster.layout.chronos_port, "/v1/scheduler/info")
        before = len(self.runs("tock"))
        await_true("the jobs run in %s" % cluster.folder.name, lambda: any(
            framework == info["frameworkId"]
            for _, framework in self.runs("tock")[before:]))

    def assert_one_run_per_slot(self) -> None:
        children = len(self.runs("tock"))
        slots = [(int(due) // 1000 - self.first_slot) // SLOT_SECONDS
                 for due, _ in self.runs("tick")]
        self.assertEqual(slots, list(range(len(slots))))
        self.assertIn(len(slots) - children, (0, 1))

    def await_counter(self, value: int) -> None:
        """Also checks that no second volume has appeared on any host."""
        await_true("the counter is %d" % value, lambda: [
            path.read_text() for path in
            self.folder.glob("*/work/volumes/roles/db/*/counter")
        ] == ["%d\n" % value])

    # The operator.

    def shell(self, command: str) -> str:
        done = subprocess.run(
            ["bash", "-o", "pipefail", "-c", command], text=True, timeout=120,
            capture_output=True, stdin=subprocess.DEVNULL,
            env={"HOME": str(self.folder),
                 "PATH": "%s:%s" % (self.new.bin, os.environ["PATH"])})
        self.assertEqual(done.returncode, 0,
                         "\n".join((command, done.stdout, done.stderr)))
        return done.stdout

    def mesos_of(self, cluster: Any) -> Client:
        layout = cluster.layout
        return Client(self.new.bin / "mesos", inherit=False, flags=[
            "--master", layout.url, f"--marathon={HOST}:{layout.marathon_port}",
            f"--chronos={HOST}:{layout.chronos_port}"], output="answer").but(
                HOME=self.folder, PATH=f"{self.new.bin}:{os.environ['PATH']}")

    def status(self, *flags: str) -> Any:
        return self.mesos_of(self.new).json("migrate status", self.file, *flags)

    def follow(self, *flags: str) -> Any:
        """Takes steps until none is left, and returns the last report."""
        deadline = time.monotonic() + 240
        while not (report := self.status(*flags))["next"]["done"]:
            step = report["next"]
            print(time.strftime("%T"), step["description"], flush=True)
            self.assertLess(time.monotonic(), deadline, step)
            if "outage" in step["description"]:
                self.assertIn("--precheck", step["checks"][-1])
            # The other checks need packages and systemd.
            for check in step["checks"][-1:]:
                self.shell(check[check.index("mesos migrate"):])
            for command in step["commands"]:
                self.assertNotRegex(command, "wipe|DELETE|(?i:mark.*gone)")
                self._carry_out(command, step["host"])
            if not step["commands"]:
                time.sleep(0.3)
        return report

    def _carry_out(self, command: str, host_name: str) -> None:
        """Stands in for systemd and /etc, which host_test.py has for real."""
        if not host_name or "curl" in command:
            self.shell(command)
            return
        host = self.hosts[host_name]
        if call := re.search("(mesos migrate .*?)(; fi)?$", command):
            self.shell(call[1])
        elif command.startswith("echo"):
            host.master = shlex.split(command)[1]
        elif command == "systemctl enable --now mesos-agent":
            host.launch(self.new.bin, host.master)
        elif command == "systemctl start mesos-slave":
            host.launch(self.new.bin, self.old.layout.url)
        elif "systemctl disable" in command:
            if "USR1" in command:
                host.signal(signal.SIGUSR1)
            await_true("the agent has ended", lambda: not host.running())

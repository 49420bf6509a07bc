"""Backups of a Compose service, which runs in the container of an image."""

import unittest
from concurrent import futures

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.images.registry import Registry, busybox_layer
from prod.e2e.images.single_agent import isolate_or_skip
from prod.e2e.marathon.transfer_fixture import NAMED, ToolsTest

FILE = """name: db
volumes: {rows: {}}
services:
  store:
    image: %s
    network_mode: host
    restart: always
    stop_grace_period: 1s
    volumes: ["rows:/data"]
    command: >-
      sh -c 'printf + >> /data/log; until rm /data/crash 2>/dev/null;
      do printf x >> /data/rows; sleep 0.05; done; exit 1'
"""


def setUpModule():
    isolate_or_skip()


class ServiceTest(ToolsTest):
    AGENT_FLAGS = ("--containerizers=docker,mesos",)
    FRAMEWORKS = ("marathon", "chronos")

    def test_an_app_runs_while_its_backup_waits_for_a_job(self):
        registry = Registry(self.folder / "registry")
        self.addCleanup(registry.stop)
        self.start(data=NAMED)
        chronos = f"--chronos=http://{HOST}:{self.cluster.layout.chronos_port}"
        self.mesos("deploy", "-", chronos, stdin={
            "name": "report", "schedule": "R1//P1D", "disk": 1, "retries": 0,
            "command": "printf '' > /data/began; exec sleep 600",
            "container": {
                "image": registry.push("report", [busybox_layer()]),
                "volumes": [{"containerPath": "/data", "mode": "RW",
                             "external": {"name": "/db/rows"}}]}})
        await_true("the job runs", (self.directory() / "began").exists)
        self.mesos("volume", "backup", "db/rows", "--stop", "--detach",
                   *self.flags)
        await_true("it names the job", lambda: "'mesos stop job:report'"
                   in self.mesos("volume", "transfers"))
        self.await_log("+")
        self.command("stop", "job:report", chronos)
        self.assertEqual(self.await_transfer()["error"], "")
        self.await_log("+-+")

    def test_a_restarted_container_and_its_sessions_are_frozen(self):
        registry = Registry(self.folder / "registry")
        self.addCleanup(registry.stop)
        file = self.folder / "compose.yaml"
        file.write_text(FILE % registry.push("db", [busybox_layer()]))
        self.command("deploy", str(file))
        self.await_log("+")
        data = self.directory()
        (data / "crash").touch()
        self.await_log("++")
        pool = self.enterContext(futures.ThreadPoolExecutor())
        session = pool.submit(
            self.mesos, "exec",
            f"--master={HOST}:{self.cluster.layout.master_port(0)}",
            "/db/store", "sh", "-c",
            "until test -e /data/end; do printf x >> /data/session; "
            "sleep 0.05; done")
        await_true("the session writes", (data / "session").exists)

        # The script runs tar during the pause, and fails if a file changes.
        with self.tool("tar", 'sleep 1; exec /usr/bin/tar "$@"'):
            self.assertIn("paused for", self.mesos(
                "volume", "backup", "db/rows", *self.flags))
        size = (data / "rows").stat().st_size
        await_true("it goes on", lambda: (data / "rows").stat().st_size > size)
        (data / "end").touch()
        session.result()
        self.await_log("++")
        self.mesos("volume", "restore", "db/rows", "--backup=latest")
        self.await_log("+++")
        self.assertFalse((self.directory() / "end").exists())


if __name__ == "__main__":
    unittest.main()

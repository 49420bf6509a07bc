"""Servers whose disk is full refuse changes, and go on leading."""

import errno
import os
import subprocess
import unittest

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.e2e.images.single_agent import isolate_or_skip
from prod.local import cluster as local
from prod.local import http_client


def setUpModule() -> None:
    isolate_or_skip()


class FullDiskTest(unittest.TestCase):
    def setUp(self) -> None:
        self.disk = new_folder()
        subprocess.run(["mount", "-n", "-t", "tmpfs", "-o", "size=1200m",
                        "none", self.disk], check=True)
        self.addCleanup(
            subprocess.run, ["umount", "-nl", self.disk], check=True)
        base = free_base_port(4)
        self.layout = local.Layout(
            masters=1, agents=1, secrets=True, base_port=base,
            marathon_port=base + 2, chronos_port=base + 3)
        self.cluster = local.LocalCluster(
            self.disk, RUNFILES / "prod", self.layout,
            with_frameworks=("marathon", "chronos"))
        self.addCleanup(self.cluster.down)
        self.cluster.up()
        self.address = f"{HOST}:{base}"
        self.mesos = Client().but(
            MESOS_MASTER=self.address,
            MESOS_MARATHON=f"http://{HOST}:{self.layout.marathon_port}",
            MESOS_CHRONOS=f"http://{HOST}:{self.layout.chronos_port}")

    def fill_disk(self) -> None:
        with self.assertRaises(OSError) as raised, open(
                self.disk / "filler", "ab", buffering=0) as filler:
            while True:
                filler.write(bytes(1 << 16))
        self.assertEqual(raised.exception.errno, errno.ENOSPC)

    def store(self, name: str) -> "subprocess.CompletedProcess[str]":
        return self.mesos.run("secret set", "shop/" + name, status=None,
                              stdin=os.urandom(200_000).hex())

    def put_app(self) -> http_client.Response:
        return http_client.request(
            (HOST, self.layout.marathon_port), "PUT",
            "/v2/apps/idle?force=true",
            {"cmd": "sleep 600 #" + os.urandom(30_000).hex(), "instances": 0})

    def put_job(self) -> http_client.Response:
        return http_client.request(
            (HOST, self.layout.chronos_port), "POST", "/v1/scheduler/iso8601",
            {"name": "never", "command": "true #" + os.urandom(30_000).hex(),
             "schedule": "R/2100-01-01T00:00:00Z/P1D"})

    def assert_leads_and_reads(self) -> None:
        self.assertIn(self.address + " leads", self.mesos("quorum", status=4))
        status = self.mesos("status", status=4)
        self.assertIn(self.address + " leads", status)
        self.assertIn("has no space left", status)
        self.assertRegex(status, r"(?m)^problems +(?!unknown| )")
        self.assertIn("before", self.mesos("secret list"))
        self.assertIn("never", self.mesos("jobs"))
        self.assertEqual(self.tasks(), self.first_tasks)
        for process in self.cluster.processes():
            self.assertTrue(process.running(), process.name)

    def tasks(self) -> list[str]:
        return [each["id"] for each in local.get_json(
            self.layout.marathon_port, "/v2/tasks")["tasks"]
            if each["state"] == "TASK_RUNNING"]

    def test_changes_are_refused_until_there_is_space(self) -> None:
        self.assertEqual(self.store("before").returncode, 0)
        self.assertLess(self.put_job().status, 300)
        self.mesos("deploy - --no-verify", stdin={
            "id": "/web", "cmd": "exec sleep 600", "cpus": 0.1, "mem": 16})
        self.first_tasks = self.tasks()
        self.assertEqual(len(self.first_tasks), 1)
        self.fill_disk()
        await_true("the master lives on its reserve", lambda: (
            self.store("s0").returncode == 0
            and "has no space left" in self.mesos("quorum", status=None)))
        self.assert_leads_and_reads()
        # The same few names stay within the limit on all secrets.
        for stored in range(400):
            refusal = self.store(f"s{stored % 2}")
            if refusal.returncode != 0:
                break
        self.assertGreater(stored, 10, refusal.stderr)
        self.assertIn(self.address + ": disk full", refusal.stderr)
        self.assertNotIn("may still take effect", refusal.stderr)
        for change in self.put_app, self.put_job:
            answers = (change() for _ in range(1000))
            answer = next(each for each in answers if each.status >= 300)
            self.assertEqual(answer.status, 503, answer.text)
            self.assertIn("disk full", answer.text)
        self.assert_leads_and_reads()
        (self.disk / "filler").unlink()
        await_true("it resumes", lambda: self.store("after").returncode == 0)
        for change in self.put_app, self.put_job:
            await_true("the framework resumes", lambda: change().status < 300)
        self.mesos("quorum")


if __name__ == "__main__":
    unittest.main()

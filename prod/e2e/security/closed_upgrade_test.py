"""An upgrade closes a hand-made cluster on public addresses, and keeps its
hosts without a flag."""
import json
import time
import unittest

from prod.e2e.formats import released
from prod.e2e.harness import hosts
from prod.e2e.harness.background import Background
from prod.e2e.harness.client import PROGRAMS
from prod.e2e.harness.harness import await_true
from prod.e2e.security import public_cluster as public


class Visits(Background):
    """A stranger's requests to the app, through the load balancer."""

    def __init__(self, cluster):
        self.statuses = []
        super().__init__([lambda: self._run(cluster)])

    def _run(self, cluster):
        while not self.ended.is_set():
            self.statuses.append(
                cluster.stranger.ask(cluster.worker.ip, public.WEB, "/")[0])
            time.sleep(0.1)


class ClosedUpgradeTest(unittest.TestCase):
    def setUp(self):
        old = released.programs()
        hosts.require()
        self.cluster = public.PublicCluster(self)
        self.cluster.up(old)

    def get(self, port, path):
        """As the load balancer's host sees it; None while nobody answers."""
        status, text = self.cluster.worker.ask(self.cluster.masters[0].ip,
                                               port, path)
        self.assertNotEqual(status, 403, text)
        return json.loads(text) if status == 200 else None

    def running_tasks(self):
        """Those of connected agents and frameworks."""
        state = self.get(public.MASTER, "/state")
        if not state or not all(each["active"] for each in
                                state["slaves"] + state["frameworks"]):
            return None
        return [task["id"] for framework in state["frameworks"]
                for task in framework["tasks"]
                if task["state"] == "TASK_RUNNING"]

    def upgrade(self, machine, programs, tasks):
        for program in programs:
            self.cluster.start(PROGRAMS, program, machine)
        if "marathon" in programs:
            self.cluster.await_status(machine, public.MARATHON, "/v2/apps")
            status, text = self.cluster.worker.ask(machine.ip, public.MARATHON,
                                                   "/v2/apps")
            self.assertEqual(status, 200, text)
        await_true("the same tasks run",
                   lambda: self.running_tasks() == tasks, 180)

    def test_the_hosts_stay_and_strangers_go(self):
        cluster = self.cluster
        for server in cluster.servers():
            self.assertEqual(cluster.stranger.ask(*server)[0], 200, server)
        tasks = self.running_tasks()
        self.assertEqual(len(tasks), 1)
        leader = self.get(public.MASTER, "/state")["hostname"]

        with Visits(cluster) as visits:
            for machine in sorted(cluster.masters,
                                  key=lambda each: each.ip == leader):
                self.upgrade(machine, ["mesos-master", "marathon"], tasks)
                self.assertEqual(cluster.stranger.ask(
                    machine.ip, public.MARATHON, "/v2/apps")[0], 403)
            self.upgrade(cluster.masters[0], ["chronos"], tasks)
            self.upgrade(cluster.worker, ["mesos-agent", "marathon-haproxy"],
                         tasks)
            for server in cluster.servers():
                await_true(f"{server} serves the cluster's hosts",
                           lambda server=server:
                           cluster.masters[1].ask(*server)[0] == 200)
                self.assertEqual(cluster.stranger.ask(*server)[0], 403, server)
            await_true("the load balancer follows Marathon", lambda: (
                "following_marathon 1" in cluster.worker.ask(
                    cluster.worker.ip, public.METRICS, "/metrics")[1]))
        self.assertEqual(set(visits.statuses), {200})
        self.assertEqual(self.running_tasks(), tasks)


if __name__ == "__main__":
    unittest.main()

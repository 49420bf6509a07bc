"""Predicts what a real cluster will do, has it do that, and compares."""

import json
import os
import re
import signal
import subprocess
import tempfile
import time
import unittest

from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.marathon.fixture import MarathonTest, sleeper
from prod.local import cluster as local
from prod.local import http_client

BELOW_MINIMUM, DEGRADED = 3, 4
# An agent is removed after this many seconds without an answer, or one more.
PINGS = 5
VOLUME = {"type": "MESOS", "volumes": [
    {"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}]}


class PredictionTest(MarathonTest):
    MASTER_FLAGS = ("--agent_ping_timeout=1secs",
                    "--max_agent_ping_timeouts=%d" % PINGS)

    def tearDown(self):
        """The volume on the lost agent would block a deletion."""

    def master(self, target):
        return http_client.request(
            (HOST, self.cluster.layout.master_port(0)), "GET", target).json

    def predict(self, event, status):
        file = str(self.cluster.folder / "cluster.jsonl")
        self.mesos("export", file, "--force",
                   "--master=" + self.cluster.layout.url)
        report = json.loads(
            self.mesos("simulate", file, event, "--json", status=status))
        self.assertNotIn("gaps", report)
        self.assertNotRegex(" ".join(report["assumptions"]),
                            "export lacks|not in the export")
        outcome, = report["outcomes"]
        return outcome, {app["id"]: app for app in outcome["apps"]}

    def tasks_on(self, agent):
        """The number of running tasks of each app."""
        tasks = self.get("/v2/tasks?status=running")["tasks"]
        return {app["id"]: sum(task["appId"] == app["id"]
                               and task["slaveId"] == agent["id"]
                               and task["state"] == "TASK_RUNNING"
                               for task in tasks)
                for app in self.get("/v2/apps")["apps"]}

    def rejections(self):
        """For each queued app, why Marathon declines the agents' offers."""
        return {
            entry["app"]["id"]: {
                reason for offer in entry.get("lastUnusedOffers", [])
                for reason in offer["reason"]}
            for entry in self.get("/v2/queue?embed=lastUnusedOffers")["queue"]}

    def await_predicted_rejections(self, apps):
        predicted = {id_: set(re.findall(r"(\w+) on \d+ agent", app["reason"]))
                     for id_, app in apps.items()
                     if "waiting for offers" in app.get("reason", "")}
        await_true("Marathon declines offers as in %s" % predicted,
                   lambda: self.rejections() == predicted)

    def assert_predicted_cpus(self, outcome, agents):
        free = sum(
            agent["unreserved_resources"]["cpus"]
            - sum(used["scalar"]["value"]
                  for used in agent["used_resources_full"]
                  if used["name"] == "cpus" and not used.get("reservations"))
            for agent in agents)
        self.assertAlmostEqual(outcome["room"][0]["free"], free)

    def test_a_deployment_that_cannot_fit_and_the_loss_of_an_agent(self):
        self.deploy("PUT", "/v2/apps", [
            sleeper("/web", instances=4, cpus=0.1,
                    constraints=[["rack", "GROUP_BY"]]),
            sleeper("/cache", instances=2, constraints=[["rack", "UNIQUE"]]),
            sleeper("/front", constraints=[["rack", "IS", "r1"]]),
            sleeper("/data/db", role="data", container=VOLUME,
                    constraints=[["rack", "IS", "r2"]])])
        self.check_a_deployment_that_cannot_fit()
        self.check_the_loss_of_an_agent()

    def check_a_deployment_that_cannot_fit(self):
        large = sleeper("/large", instances=5, cpus=0.7)
        file = self.cluster.folder / "large.json"
        file.write_text(json.dumps(large))
        outcome, apps = self.predict("--deploy=%s" % file, DEGRADED)
        self.assertEqual(list(apps), ["/large"])
        self.assertEqual(apps["/large"]["after"], {"low": 4, "high": 4})
        self.assertIn("InsufficientCpus", apps["/large"]["reason"])

        self.call("POST", "/v2/apps", large, status=201)
        await_true("four instances run",
                   lambda: len(self.task_ids("large")) == 4)
        self.await_predicted_rejections(apps)
        self.assert_predicted_cpus(outcome, self.master("/slaves")["slaves"])
        self.assertEqual(len(self.get("/v2/deployments")), 1)
        self.deploy("DELETE", "/v2/apps/large?force=true")

    def check_the_loss_of_an_agent(self):
        outcome, apps = self.predict("--lose=rack:r2", BELOW_MINIMUM)
        kept, lost = sorted(self.master("/slaves")["slaves"],
                            key=lambda agent: agent["attributes"]["rack"])
        volume, = (resource["disk"]["persistence"]["id"]
                   for resource in lost["reserved_resources_full"]["data"]
                   if "disk" in resource)
        self.assertEqual([each["id"] for each in outcome["volumes"]], [volume])

        def predicted(key):
            for app in apps.values():
                self.assertEqual(app[key]["low"], app[key]["high"])
            return {"/front": 1,
                    **{id_: app[key]["low"] for id_, app in apps.items()}}

        self.assertNotIn("/front", apps)
        self.assertEqual(self.tasks_on(kept), predicted("fewest"))
        self.assertNotEqual(predicted("fewest"), predicted("after"))

        # Like a host without power, a stopped agent does not close its link.
        self.addCleanup(self.cluster.agents[1].signal, signal.SIGCONT)
        self.cluster.agents[1].signal(signal.SIGSTOP)
        stopped = time.monotonic()
        await_true("the instances are replaced as predicted",
                   lambda: self.tasks_on(kept) == predicted("after"))
        # A loaded machine may take any time longer, but none can be faster.
        recovered = apps["/web"]["recovered_at"]
        self.assertGreater(time.monotonic() - stopped, PINGS - 1)
        self.assertGreater(recovered["low"], PINGS - 1)
        self.assertLess(recovered["high"],
                        time.monotonic() - stopped + PINGS)
        self.await_predicted_rejections(apps)
        self.assertEqual(self.tasks_on(kept), predicted("after"))
        self.assert_predicted_cpus(outcome, self.master("/slaves")["slaves"])


class MembersTest(unittest.TestCase):
    def test_the_leader_tells_the_zones_and_health_of_all_masters(self):
        folder = tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR"))
        domain = json.dumps({"fault_domain": {"region": {"name": "r"},
                                              "zone": {"name": "z1"}}})
        cluster = local.LocalCluster(
            folder, RUNFILES / "prod",
            local.Layout(base_port=free_base_port(8), agents=1,
                         master_flags=("--domain=" + domain,)))
        self.addCleanup(cluster.down)
        cluster.up()

        def status_of(event):
            port = cluster.layout.master_port(cluster.await_leader())
            mesos, file = RUNFILES / "prod/mesos", folder + "/cluster.jsonl"
            return (
                subprocess.call([mesos, "export", file, "--force",
                                 f"--master={HOST}:{port}"])
                or subprocess.call([mesos, "simulate", file, event]))

        await_true("one master can be spared",
                   lambda: status_of("--lose_masters=1") == 0)
        await_true("the masters' zone cannot",
                   lambda: status_of("--each=@zone") == DEGRADED)
        follower = cluster.masters[(cluster.await_leader() + 1) % 3]
        follower.signal(signal.SIGKILL)
        await_true("no further master can be spared",
                   lambda: status_of("--lose_masters=1") == DEGRADED)

"""Checks the reads and the failover of a cluster with many agents."""

import gzip
import json
import unittest
from unittest import mock

from prod.e2e.harness.framework import Framework, read_record
from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.scale import large_cluster
from prod.e2e.scale.large_cluster import (PATIENCE_SECONDS, LargeCluster,
                                          Pollers)
from prod.local import http_client

READS = ["/state"] * 4 + ["/tasks?limit=-1", "/frameworks", "/slaves",
                          "/state-summary", "GET_STATE", "GET_AGENTS"]
ROUNDS = 3


class FailoverTest(unittest.TestCase):
    def test_writes_and_offers_do_not_wait_for_missing_agents(self):
        self.enterContext(
            mock.patch.object(large_cluster, "AGENTS_PER_PROCESS", 150))
        cluster = self.enterContext(LargeCluster(
            RUNFILES / "prod", 250, agent_flags=["--resources=cpus:1;mem:64"]))
        cluster.start()
        cluster.kill_first_agents()
        cluster.fail_over()  # It writes all the while.
        framework = Framework([(HOST, cluster.leader.port)], "early")
        framework.subscribe()
        self.addCleanup(framework.close)
        await_true("the others are offered",
                   lambda: len(framework.offers) == 100)
        self.assertGreater(cluster.parse_seconds(), 0)


class ReadsTest(unittest.TestCase):
    # Enough for each answer to take several slices.
    agents = 400

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(
            LargeCluster(RUNFILES / "prod", cls.agents, report_tasks=True))
        cls.cluster.start()
        cls.leader = cls.cluster.leader
        cls.epoch = cls.leader.metrics()["log/epoch"]

    def tearDown(self):
        metrics = self.leader.metrics()
        self.assertEqual(
            (metrics.get("master/elected"), metrics.get("log/epoch"),
             metrics.get("master/slaves_active")),
            (1, self.epoch, self.agents), self.cluster.log_tails())

    def send(self, path, call=None, **headers):
        connection = self.leader.connect()
        self.addCleanup(connection.close)
        response = http_client.send(connection, "POST" if call else "GET", path,
                                    call, headers)
        self.assertEqual(response.status, 200)
        return response

    def assert_whole(self, state):
        tasks = {task["id"] for framework in state["frameworks"]
                 for task in framework["tasks"]}
        self.assertEqual((len(state["slaves"]), len(tasks)),
                         (self.agents, self.cluster.tasks))

    def test_the_leader_survives_ten_pollers(self):
        # This client reads nothing until the others are done.
        idle = self.send("/state")
        with Pollers(self.leader, READS) as pollers:
            await_true(
                "each poller completes its reads",
                lambda: pollers.failures or min(pollers.completed) >= ROUNDS,
                PATIENCE_SECONDS)
        self.assertEqual(pollers.failures, [])
        self.assertGreater(self.leader.metrics()["master/http_cache_hits"], 0)
        self.assertEqual(idle.read(11), b'{"version":')

    def test_a_long_answer_gets_gzip_and_jsonp(self):
        response = self.send("/state?jsonp=cb", **{"Accept-Encoding": "gzip"})
        self.assertEqual(response.getheader("Transfer-Encoding"), "chunked")
        text = gzip.decompress(response.read())
        self.assertEqual((text[:3], text[-1:]), (b"cb(", b")"))
        self.assert_whole(json.loads(text[3:-1]))

    def test_the_event_stream_begins_with_the_whole_state(self):
        stream = self.send("/api/v1", {"type": "SUBSCRIBE"})
        # It subscribes while the snapshot is still unread.
        framework = Framework([(HOST, self.leader.port)], "late")
        framework.subscribe()
        self.addCleanup(framework.close)
        state = read_record(stream)["subscribed"]["get_state"]
        self.assertEqual(len(state["get_agents"]["agents"]), self.agents)
        self.assertEqual(len(state["get_tasks"]["tasks"]), self.cluster.tasks)
        self.assertEqual(read_record(stream), {"type": "HEARTBEAT"})
        self.assertEqual(framework.call({"type": "TEARDOWN"}), 202)
        known = [f["framework_info"]["name"]
                 for f in state["get_frameworks"]["frameworks"]]
        while (event := read_record(stream))["type"] != "FRAMEWORK_REMOVED":
            if event["type"] == "FRAMEWORK_ADDED":
                added = event["framework_added"]["framework"]
                known.append(added["framework_info"]["name"])
        self.assertEqual(known.count("late"), 1)

    def test_reconciliation_reports_every_task(self):
        framework = Framework([(HOST, self.leader.port)], "agents", 86400)
        framework.id = "agents"
        framework.info["user"] = "nobody"
        framework.subscribe()
        self.addCleanup(framework.close)
        self.assertEqual(
            framework.call({"type": "RECONCILE", "reconcile": {}}), 202)
        await_true("all tasks are reconciled",
                   lambda: len(framework.updates) >= self.cluster.tasks,
                   PATIENCE_SECONDS)
        self.assertEqual(
            len({status["task_id"]["value"] for status in framework.updates}),
            self.cluster.tasks)

"""Draining and maintenance schedules on a real master and agent."""
import subprocess
import time
import unittest

from prod.e2e.harness.framework import get_json
from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.storage.storage_agent import StorageAgent, post

HOUR = 3600 * 10**9


class Maintenance(unittest.TestCase):
    def setUp(self):
        self.node = StorageAgent()
        self.addCleanup(self.node.stop)
        self.node.start("--hostname=machine")

    def test_mesos_drain_follows_a_drain_through_an_agent_restart(self):
        node = self.node
        name = node.launch(
            "trap '' TERM; touch ready; sleep 600",
            kill_policy={"grace_period": {"nanoseconds": HOUR}})
        await_true("the task runs", (node.sandbox(name) / "ready").exists)
        drain = subprocess.Popen(
            [RUNFILES / "prod/mesos", "drain", node.agent_id,
             "--master=%s:%d" % node.master, "--max_grace_period=3secs"],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(drain.kill)
        node.await_status(name, ["TASK_KILLING"])
        node.restart_agent(*node.flags)
        result = node.await_end(name)
        self.assertEqual(("TASK_KILLED", "REASON_AGENT_DRAINING"),
                         (result.state, result.reason))
        output, _ = drain.communicate(timeout=60)
        self.assertEqual(0, drain.returncode, output)
        self.assertIn("drained", output.lower())

        node.restart_all()
        state = node.master_state()
        self.assertEqual("DRAINED", state["drain_info"]["state"])
        self.assertEqual(0, state["offered_resources"]["cpus"])
        status, body = post(node.master, "/api/v1", {
            "type": "REACTIVATE_AGENT",
            "reactivate_agent": {"agent_id": {"value": node.agent_id}}})
        self.assertEqual(200, status, body)
        self.assertEqual("back", node.output("echo back"))

    def test_a_machine_goes_down_and_returns_with_its_volume(self):
        node = self.node
        volume = node.create("kept")
        name = node.launch("echo kept >data/file; sleep 600", volume=volume)
        await_true("the task runs", (node.sandbox(name) / "data/file").exists)
        machines = [{"hostname": "machine", "ip": HOST}]
        window = {"start": {"nanoseconds": time.time_ns() + HOUR}}
        self.assertEqual((200, ""), post(node.master, "/maintenance/schedule", {
            "windows": [{"machine_ids": machines, "unavailability": window}]}))

        event = node.framework.await_event(lambda e: "inverse_offers" in e)
        inverse = event["inverse_offers"]["inverse_offers"][0]
        self.assertEqual(window, inverse["unavailability"])
        self.assertEqual(202, node.framework.call({
            "type": "ACCEPT_INVERSE_OFFERS",
            "accept_inverse_offers": {"inverse_offer_ids": [inverse["id"]]}}))
        status = get_json(node.master, "/maintenance/status")
        self.assertEqual(
            "ACCEPT", status["draining_machines"][0]["statuses"][0]["status"])

        self.assertEqual((200, ""),
                         post(node.master, "/machine/down", machines))
        await_true("the agent exits", lambda: not node.agent.running())
        self.assertEqual((200, ""), post(node.master, "/machine/up", machines))
        node.start_agent()
        self.assertNotEqual(node.agent_id, node.master_state()["id"])
        result = node.run("grep kept data/file", volume=volume)
        self.assertEqual("TASK_FINISHED", result.state, result)


if __name__ == "__main__":
    unittest.main()

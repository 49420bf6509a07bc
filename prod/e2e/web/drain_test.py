"""The UI's drain, as the clients of the real HAProxy experience it."""

import sys
import unittest

from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.marathon_haproxy.bridge import Bridge, Load, fetch
from prod.e2e.web import fixture
from prod.local import cluster as local
from prod.local import http_client

WEB = RUNFILES / "prod/e2e/marathon_haproxy/web.py"


class DrainTest(fixture.BrowserTest):
    def deploy(self, app, **fields):
        port = self.layout.marathon_port
        http_client.request((HOST, port), "PUT", "/v2/apps" + app,
                            {"cpus": 0.01, "mem": 64, **fields}).check()
        await_true("the deployment ends",
                   lambda: not local.get_json(port, "/v2/deployments"))
        return self.task_of(app)

    def task_of(self, app):
        [task] = local.get_json(self.layout.marathon_port,
                                f"/v2/apps{app}/tasks")["tasks"]
        return task

    def page_of(self, task):
        return self.follower() + "#/agents/" + task["slaveId"]

    def test_a_drain_of_a_single_instance_fails_no_request(self):
        base = free_base_port(4)
        port = base + 3
        bridge = Bridge(self.folder / "bridge", base,
                        f"--marathon={HOST}:{self.layout.marathon_port}")
        self.addCleanup(bridge.shut_down)
        bridge.launch()
        hold = self.folder / "hold"
        task = self.deploy(
            "/web", portDefinitions=[{"port": port}],
            cmd=f"while [ -e {hold} ]; do sleep 0.1; done; "
                f"exec {sys.executable} {WEB.resolve()} {self.folder} 1",
            healthChecks=[{"path": "/health", "intervalSeconds": 1}],
            labels={"HAPROXY_GROUP": "external"})
        await_true("it serves", lambda: fetch(port).status == 200)
        with Load([port], keep_alive=False) as load:
            hold.touch()
            self.walk("cancelDrain", agent=self.page_of(task))
            hold.unlink()
            self.walk("drain", agent=self.page_of(task))
        self.assertEqual(load.failures(), [])
        self.assertNotEqual(self.task_of("/web")["slaveId"], task["slaveId"])

    def test_a_drain_that_leaves_a_service_down_is_shown_as_failed(self):
        task = self.deploy(
            "/pinned", cmd="exec sleep 600", constraints=[["rack", "IS", "r1"]],
            upgradeStrategy={"minimumHealthCapacity": 0,
                             "maximumOverCapacity": 0})
        self.walk("drainLeavesServiceDown", agent=self.page_of(task))

    def test_a_host_with_a_volume_is_not_retired(self):
        task = self.deploy(
            "/db/store", cmd="exec sleep 600", role="db",
            container={"type": "MESOS", "volumes": [
                {"containerPath": "data", "mode": "RW",
                 "persistent": {"size": 8}}]})
        self.walk("retirementIsRefused", agent=self.page_of(task))
        self.assertEqual(self.task_of("/db/store")["id"], task["id"])


if __name__ == "__main__":
    unittest.main()

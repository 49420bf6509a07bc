"""A master, two agents and Marathon for the tests of one class."""

import unittest
from typing import Any

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.local import cluster as local
from prod.local import http_client

# The exit statuses of `mesos apps` and `mesos deploy`.
OK, ERROR, USAGE, FAILED = range(4)


def sleeper(app_id: str, **fields: Any) -> dict[str, Any]:
    """A small app that runs until it is killed."""
    return {"id": app_id, "cmd": "exec sleep 600", "cpus": 0.01, "mem": 16,
            **fields}


class MarathonTest(unittest.TestCase):
    """Each test starts and ends with no apps and no volumes."""

    MASTER_FLAGS: tuple[str, ...] = ()
    AGENT_FLAGS: tuple[str, ...] = ()
    FRAMEWORKS: tuple[str, ...] = ("marathon",)
    STORES_SECRETS = False
    cluster: local.LocalCluster
    port: int

    @classmethod
    def setUpClass(cls) -> None:
        base = free_base_port(9)
        cls.port = base + 7
        cls.cluster = local.LocalCluster(
            new_folder(), RUNFILES / "prod",
            local.Layout(
                masters=1, base_port=base, marathon_port=cls.port,
                chronos_port=base + 8, secrets=cls.STORES_SECRETS,
                master_flags=("--allocation_interval=50ms", *cls.MASTER_FLAGS),
                agent_flags=("--executor_reregistration_timeout=15secs",
                             *cls.AGENT_FLAGS)),
            with_frameworks=cls.FRAMEWORKS)
        cls.addClassCleanup(cls.cluster.down)
        cls.cluster.up()
        await_true("Marathon has subscribed", lambda: local.get_json(
            cls.port, "/v2/info").get("frameworkId"))

    def tearDown(self) -> None:
        self.call("DELETE", "/v2/groups?force=true", status=200)
        self.await_deployments()
        kept = self.get("/v2/quorate/volumes")["volumes"]
        for path in {"named-volumes" + each["name"] if each["kind"] == "named"
                     else "volumes" + each["appId"] for each in kept}:
            await_true("nothing uses " + path, lambda: self.call(
                "DELETE", "/v2/quorate/" + path).status == 200)

    def call(self, method: str, target: str, body: Any = None,
             status: int | None = None, **headers: str) -> http_client.Response:
        """Sends bytes as they are, and any other body as JSON."""
        answer = http_client.request(
            (HOST, self.port), method, target, body,
            {name.replace("_", "-"): headers[name] for name in headers})
        if status is not None:
            self.assertEqual(answer.status, status, answer.text)
        return answer

    def get(self, target: str) -> Any:
        return self.call("GET", target, status=200).json

    @property
    def mesos(self) -> Client:
        return Client(seconds=90).but(
            MARATHON_URL=f"http://{HOST}:{self.port}/")

    def deploy_file(self, definition: Any, *flags: str,
                    status: int = OK) -> str:
        """Does not wait for the new instances to stay up."""
        return self.mesos("deploy - --no-verify", *flags, stdin=definition,
                          status=status)

    def task_ids(self, app_id: str) -> set[str]:
        tasks = self.get("/v2/apps/%s/tasks?status=running" % app_id)["tasks"]
        return {task["id"] for task in tasks}

    def await_deployments(self) -> None:
        await_true("all deployments end",
                   lambda: not self.get("/v2/deployments"))

    def deploy(self, method: str, target: str,
               body: Any = None) -> http_client.Response:
        answer = self.call(method, target, body)
        self.assertLess(answer.status, 300, answer.text)
        self.await_deployments()
        return answer

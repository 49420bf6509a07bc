"""Deployments, canaries, drains and rebalancing, as the clients of the real
HAProxy experience them."""

import json
import subprocess
import unittest

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.marathon.fixture import ERROR, FAILED, OK, sleeper
from prod.e2e.marathon_haproxy.bridge import Load, fetch
from prod.e2e.marathon_haproxy.fixture import BridgeTest
from prod.local import cluster as local
from prod.local import http_client

QUICK = {"QUORATE_DEPLOY_MIN_UPTIME_SECONDS": "1"}


def resident(app):
    return sleeper(app, role="db", container={"type": "MESOS", "volumes": [
        {"containerPath": "data", "mode": "RW", "persistent": {"size": 8}}]})


class RolloutTest(BridgeTest):
    def setUp(self):
        super().setUp()
        self.master = self.cluster.layout.master_port(0)
        self.agents = [agent["id"] for agent in
                       local.get_json(self.master, "/slaves")["slaves"]]

    def command_line(self, *words, status=OK):
        return self.mesos(*words, "--master=%s:%d" % (HOST, self.master),
                          status=status)

    def web(self, revision, **labels):
        return {
            "id": "/web", "cmd": self.command(revision), "instances": 2,
            "cpus": 0.01, "mem": 64, "constraints": [["rack", "GROUP_BY"]],
            "portDefinitions": [{"port": self.ports[0]}],
            "healthChecks": [{"path": "/health", "intervalSeconds": 1,
                              "maxConsecutiveFailures": 0}],
            "labels": {"HAPROXY_GROUP": "external", "HAPROXY_0_MODE": "http",
                       "QUORATE_DRAIN_SECONDS": "2", **labels}}

    def places(self, app="web"):
        return sorted(task["slaveId"] for task in
                      self.get("/v2/apps/%s/tasks" % app)["tasks"])

    def revisions(self):
        return {fetch(self.ports[0]).json["revision"] for _ in range(8)}

    def test_no_request_fails_in_a_drain_or_a_rebalancing(self):
        first, second = self.agents
        self.command_line("drain", second, "--deactivate")
        self.deploy("PUT", "/v2/apps/web", self.web("1"))
        self.await_service(self.ports[0], 2)
        with Load(self.ports[:1], keep_alive=False) as load:
            stuck = self.command_line("drain", first, "--wait=1secs",
                                      status=FAILED)
            self.assertIn("/web: 2 left on the agent; 2 instances are waiting "
                          "for offers", stuck)
            self.command_line("drain", first, "--reactivate")
            self.assertEqual(self.get("/v2/queue")["queue"], [])
            self.command_line("drain", second, "--reactivate")
            self.assertEqual(self.places(), [first, first])

            self.assertRegex(self.command_line("drain", first, "--detach"),
                             "is drain(ing: .*|ed)\n$")
            self.assertEqual(self.places(), [second, second])
            await_true("the drain ends without the command",
                       lambda: " drained " in self.command_line("drain"))
            self.assertIn("mesos rebalance /web", self.mesos("apps"))
            self.assertIn("no other active agent",
                          self.command_line("rebalance", status=FAILED))

            self.command_line("drain", first, "--reactivate")
            [app] = json.loads(self.command_line(
                "rebalance", "web", "--dry-run", "--json"))["apps"]
            self.assertEqual(len(app["moves"]), 1)
            self.assertEqual(self.get("/v2/queue")["queue"], [])
            self.assertIn("spread evenly", self.command_line("rebalance"))
        self.assertEqual(load.failures(), [])
        self.assertEqual(self.places(), sorted(self.agents))
        self.assertNotIn("mesos rebalance", self.mesos("apps"))

    def test_a_drain_without_marathon_is_refused_unless_it_kills(self):
        self.deploy("PUT", "/v2/apps/web", self.web("1"))
        agent = self.places()[0]
        marathon = self.cluster.frameworks[0]
        marathon.stop(grace=10)
        try:
            refusal = self.command_line("drain", agent, "--detach",
                                        status=ERROR)
            self.assertIn("does not answer, so nothing was changed", refusal)
            self.assertIn("mesos drain --now", refusal)
            self.assertIn("All agents are active", self.command_line("drain"))
            self.command_line("drain", agent, "--now", "--detach")
        finally:
            marathon.launch(self.cluster.bin, self.cluster.layout.url)
            await_true("Marathon serves", marathon.serves)
        await_true("the drain ends",
                   lambda: " drained " in self.command_line("drain"))
        self.command_line("drain", agent, "--reactivate")

    def newest_drain(self):
        return local.get_json(
            self.master, "/maintenance/drains")["operations"][-1]

    def test_a_drain_outlives_its_command_and_waits_for_marathon(self):
        self.deploy("PUT", "/v2/apps/web", self.web("1"))
        self.await_service(self.ports[0], 2)
        first, second = self.agents
        marathon = self.cluster.frameworks[0]
        with Load(self.ports[:1], keep_alive=False) as load:
            marathon.stop(grace=10)
            try:
                with subprocess.Popen(
                        Client().argv("drain", first,
                                      f"--master={HOST}:{self.master}"),
                        stdout=subprocess.PIPE, text=True) as command:
                    line = command.stdout.readline()
                    command.kill()
            finally:
                marathon.launch(self.cluster.bin, self.cluster.layout.url)
                await_true("Marathon serves", marathon.serves)
            self.assertIn("waiting for Marathon", line)
            self.assertIn("succeeded", self.command_line(
                "operations", "follow", self.newest_drain()["id"]))
        self.assertEqual(load.failures(), [])
        self.assertEqual(self.places(), [second, second])

        self.command_line("drain", second, "--wait=0secs", status=FAILED)
        stuck = self.newest_drain()["id"]
        self.assertRegex(self.command_line("operations"),
                         stuck + " .* running: /web: 2 left on the agent")
        self.command_line("operations", "cancel", stuck)
        self.command_line("operations", "follow", stuck, status=ERROR)
        self.command_line("drain", first, "--reactivate")
        self.assertIn("All agents are active", self.command_line("drain"))

    def test_a_rollback_is_listed_and_can_be_cancelled(self):
        for seconds in 600, 601:
            self.deploy("PUT", "/v2/apps/web",
                        sleeper("/web", cmd=f"exec sleep {seconds}"))
        tasks = self.task_ids("web")
        for agent in self.agents:
            self.command_line("drain", agent, "--deactivate")
            self.addCleanup(self.command_line, "drain", agent, "--reactivate")
        self.mesos("rollback", "/web", "--detach")
        listed = json.loads(self.command_line("operations", "--json"))
        [rollback] = (each for each in listed["operations"]
                      if each["state"] == "running")
        self.assertEqual(rollback["kind"], "rollback")
        self.assertIn("cancelled",
                      self.mesos("operations", "cancel", rollback["id"]))
        self.assertEqual(self.get("/v2/deployments"), [])
        self.assertEqual(self.task_ids("web"), tasks)

    def test_wrong_requests_for_a_drain_are_refused(self):
        agent = {"agent": self.agents[0]}
        for body, status, text in (
                ([], 400, "either 'agent' or 'leave'"),
                ({"agent": 7}, 400, "must be a string"),
                ({"agent": "x" * 5000}, 413, "4 KiB"),
                ({"agent": "nowhere"}, 404, "No agent"),
                ({"leave": "nowhere"}, 404, "No host"),
                ({**agent, "move_volume": True}, 400, "not a key"),
                ({**agent, "now": "false"}, 400, "true or false"),
                ({**agent, "dead": True}, 400, "needs 'leave'"),
                ({**agent, "max_grace_period_seconds": -1}, 400, "365")):
            answer = http_client.request(
                (HOST, self.master), "POST", "/maintenance/drains", body)
            self.assertEqual(answer.status, status, answer.text)
            self.assertIn(text, answer.text)
        for unknown in "drain-999", "rebalance-999":
            self.assertIn("no operation", self.command_line(
                "operations", "cancel", unknown, status=ERROR))

    def test_a_drain_stops_a_resident_app_last_and_keeps_its_volume(self):
        first, second = self.agents
        self.command_line("drain", second, "--deactivate")
        self.deploy("PUT", "/v2/apps/db/store", resident("/db/store"))
        self.deploy("PUT", "/v2/apps/web", {**self.web("1"), "instances": 1})
        [task] = self.task_ids("db/store")
        instance = task.partition("._app")[0]
        notice = ("/db/store: cannot move, because its persistent volume is "
                  "on the agent; %s is stopped last" % instance)
        self.assertIn(notice, self.command_line(
            "drain", first, "--wait=1secs", status=FAILED))
        self.assertEqual(self.task_ids("db/store"), {task})

        self.command_line("drain", second, "--reactivate")
        output = self.command_line("drain", first)
        self.assertIn(notice, output)
        self.assertIn("is drained", output)
        self.assertEqual(self.places(), [second])
        self.command_line("drain", first, "--reactivate")
        await_true("it returns to its volume",
                   lambda: instance + "._app.2" in self.task_ids("db/store"))

    def test_giving_up_a_canary_keeps_the_volumes_of_new_apps(self):
        self.deploy("PUT", "/v2/apps/web", self.web("1"))
        self.call("PUT", "/v2/apps", [
            self.web("2", QUORATE_CANARY_INSTANCES="1", **QUICK),
            {**resident("/db/a"), "dependencies": ["/db/b"]},
            resident("/db/b")]).check()
        await_true("/db/b runs", lambda: self.task_ids("db/b"))
        self.assertIn("mesos volume restore /db/b", self.mesos("rollback web"))
        self.assertRegex(self.mesos("volume", "list"), "/db/b .* kept until")
        self.assertEqual(self.call("GET", "/v2/apps/db/b").status, 404)

    def test_a_typo_and_a_canary_leave_the_old_instances_serving(self):
        labels = {"QUORATE_CANARY_INSTANCES": "1", **QUICK}
        self.deploy("PUT", "/v2/apps/web", self.web("1"))
        self.await_service(self.ports[0], 2)
        old = self.task_ids("web")
        self.assertIn("has no canaries",
                      self.mesos("promote", "web", status=ERROR))
        with Load(self.ports[:1], keep_alive=False) as load:
            typo = {**self.web("2"), "cmd": "slep 10000", "healthChecks": []}
            self.assertIn("status 127", self.mesos(
                "deploy", "-", stdin=typo, status=FAILED))
            self.await_deployments()
            self.assertEqual(self.task_ids("web"), old)

            self.assertIn("mesos promote /web", self.mesos(
                "deploy", "-", stdin=self.web("2", **labels)))
            await_true("both serve", lambda: self.revisions() == {"1", "2"})
            self.assertEqual(len(self.task_ids("web") - old), 1)
            self.assertLess(old, self.task_ids("web"))
            marked = {line.split()[0]
                      for line in self.mesos("show", "/web").splitlines()
                      if "(canary)" in line}
            self.assertEqual(marked, self.task_ids("web") - old)
            self.assertIn("succeeded", self.mesos("promote", "web"))
        self.assertEqual(load.failures(), [])
        self.assertEqual(self.revisions(), {"2"})

    def test_a_hold_keeps_the_old_name_through_everyday_commands(self):
        def deploy(revision, host):
            return self.mesos("deploy", "-", stdin=[
                self.web(revision, HAPROXY_0_VHOST=host,
                         QUORATE_CANARY_INSTANCES="1", **QUICK),
                sleeper("/api", env={"V": revision}, labels=QUICK)])

        port = self.bridge.http_port
        deploy("1", "shop")
        self.await_service(self.ports[0], 2)
        with Load([port], keep_alive=False, Host="shop") as load:
            self.assertIn("is held", deploy("2", "sohp"))
            await_true("both serve", lambda: self.revisions() == {"1", "2"})
            self.assertEqual(fetch(port, Host="sohp").json["revision"], "2")
            self.mesos("scale", "--force", "api", "2")
            self.assertIn("is held", self.mesos("scale", "--force", "web", "3"))
            self.assertEqual(len(self.task_ids("web")), 4)
            self.mesos("rollback", "web")
        self.assertEqual(load.failures(), [])
        self.assertEqual({r.json["revision"] for r in load.replies}, {"1"})
        self.assertEqual(len(self.task_ids("web")), 3)

    def test_no_request_fails_while_an_app_is_renamed(self):
        def deploy(name, port):
            self.mesos("deploy", "-", stdin={"id": "/g", "apps": [{
                **self.web(name, HAPROXY_0_VHOST="shop", **QUICK),
                "id": name, "portDefinitions": [{"port": port}]}]})

        # The last reload outlasts the old instances, as on a busy host.
        program, delay = self.folder / "haproxy", self.folder / "delay"
        program.write_text(f"""#!/bin/sh
            [ "$1" = -c ] || exec /usr/sbin/haproxy "$@"
            config=$(cat)
            case $config in
              *g_old*) ;;
              *) while [ -e {delay} ]; do sleep 0.1; done ;;
            esac
            printf '%s\\n' "$config" | /usr/sbin/haproxy "$@"
            """)
        program.chmod(0o755)
        self.relaunch(f"--haproxy={program}")
        deploy("old", self.ports[0])
        self.await_service(self.ports[0], 2)
        with Load([self.bridge.http_port], False, Host="shop") as load:
            delay.touch()
            deploy("new", self.ports[1])
            delay.unlink()
            self.await_service(self.ports[1], 2)
        self.assertEqual(load.failures(), [])
        self.assertEqual(load.replies[-1].json["revision"], "new")

    def test_each_rollback_goes_further_back_and_the_count_can_stay(self):
        pod = {"id": "/pod", "containers": [{
            "name": "main", "resources": {"cpus": 0.01, "mem": 32},
            "exec": {"command": {"shell": "exec sleep 600"}}}]}
        for kind, definition in ("app", sleeper("/app")), ("pod", pod):
            self.deploy_file({**definition, "labels": {"v": "1"}})
            self.mesos("stop", kind)
            for version in "23":
                self.deploy_file({**definition, "labels": {"v": version}},
                                 "--keep-instances")
            for version in "21":
                self.mesos("rollback", kind)
                stored = self.get("/v2/%ss/%s" % (kind, kind))
                stored = stored.get("app", stored)
                self.assertEqual(stored["labels"], {"v": version})
                self.assertEqual(stored.get("scaling", stored)["instances"], 0)
            self.assertIn("has no earlier definition",
                          self.mesos("rollback", kind, status=ERROR))

    def test_the_agents_of_a_machine_that_is_down_wait_for_it(self):
        def post(path, body):
            http_client.request((HOST, self.master), "POST", path, body).check()

        machines = [{"hostname": HOST}]
        post("/maintenance/schedule", {"windows": [{
            "machine_ids": machines,
            "unavailability": {"start": {"nanoseconds": 4 * 10**18}}}]})
        self.assertRegex(self.command_line("drain"),
                         "scheduled +2096-10-02 07:06 UTC +2")
        self.assertIn("maintenance schedule",
                      self.command_line("drain", self.agents[0], status=ERROR))
        post("/machine/down", machines)
        self.assertIn(" down ", self.command_line("drain"))
        for index, agent in enumerate(self.cluster.agents):
            await_true("the agent exits", lambda: not agent.running())
            self.cluster.start_agent(index)
        for agent in self.cluster.agents:
            await_true("the agent waits", lambda: "does not admit this agent "
                       "yet" in agent.log.read_text())
        post("/machine/up", machines)
        self.cluster.await_agents()


if __name__ == "__main__":
    unittest.main()

"""Marathon's HTTP API, on real processes."""
import json
import subprocess
import unittest

import marathon

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.marathon.fixture import MarathonTest, sleeper
from prod.local import http_client

TUTORIAL = (
    '{"id":"hello2","cmd":"echo hello; sleep 10","mem":16,"cpus":0.1,'
    '"instances":1,"disk":0.0,"ports":[0]}'
)
QUICK_CHECK = {
    "protocol": "COMMAND",
    "command": {"value": "true"},
    "delaySeconds": 0,
    "intervalSeconds": 1,
}


class ApiTest(MarathonTest):
    def subscribe(self, query=""):
        """Returns a function that reads the events up to one of a type."""
        connection = http_client.connect((HOST, self.port))
        self.addCleanup(connection.close)
        stream = http_client.send(connection, "GET", "/v2/events" + query,
                                  headers={"Accept": "text/event-stream"})
        self.assertEqual(stream.headers["Content-Type"], "text/event-stream")

        def read_until(last):
            events = []
            while not events or events[-1]["eventType"] != last:
                line = stream.readline().decode()
                self.assertTrue(line, "the stream ended")
                if line.startswith("event: "):
                    data = stream.readline().decode()
                    events.append(json.loads(data.removeprefix("data: ")))
                    self.assertEqual(
                        line, "event: %s\n" % events[-1]["eventType"]
                    )
            return events

        return read_until

    def test_tutorial_request_runs_and_is_restarted(self):
        folder = self.cluster.folder
        (folder / "hello2.json").write_text(TUTORIAL)
        output = subprocess.run(
            [
                "curl",
                "-si",
                "--noproxy",
                "*",
                "-H",
                "Content-Type: application/json",
                "-d@hello2.json",
                "%s:%d/v2/apps" % (HOST, self.port),
            ],
            cwd=folder,
            check=True,
            text=True,
            stdout=subprocess.PIPE,
        ).stdout
        head, body = output.split("\n\n")
        created = json.loads(body)
        self.assertRegex(head, r"(?s)^HTTP/1.1 201 .*Location: \S*/hello2\n")
        self.assertIn(
            "Marathon-Deployment-Id: " + created["deployments"][0]["id"], head
        )
        self.assertEqual(
            created["portDefinitions"], [{"port": 0, "protocol": "tcp"}]
        )
        self.assertFalse({"versionInfo", "tasks", "ports"} & set(created))

        self.await_deployments()
        app = self.get("/v2/apps//hello2")["app"]
        self.assertEqual(app["portDefinitions"][0]["port"], 10000)
        self.assertEqual((app["tasksRunning"], app["deployments"]), (1, []))
        (task,) = app["tasks"]
        self.assertRegex(
            task["id"], r"^hello2\.instance-[-0-9a-f]{36}\._app\.1$"
        )
        self.assertEqual(
            self.call("GET", "/v2/tasks", Accept="text/plain").text,
            "hello2\t10000\t%s:%d\t\n" % (HOST, task["ports"][0]),
        )

        await_true(
            "a second task runs", lambda: self.task_ids("hello2") - {task["id"]}
        )
        stdout = next(
            folder.glob(
                "agent*/work/slaves/*/frameworks/*/executors/%s/runs/*/stdout"
                % task["id"]
            )
        )
        self.assertIn("hello", stdout.read_text().splitlines())

    def test_bad_requests_change_nothing(self):
        before = self.get("/v2/groups")
        app = sleeper("a")
        self.call("POST", "/v2/apps", b'{"id":"a",}', 400)
        self.call("POST", "/v2/apps", b"", 400)
        self.call("POST", "/v2/apps", app, 415, Content_Type="text/plain")
        self.call("POST", "/v2/apps?force=yes", app, 400)
        self.call("POST", "/v2/apps?dryrun=true", app, 400)
        self.call("DELETE", "/v2/leader?dryRun=true", status=400)
        self.call("DELETE", "/v2/groups/a/..", status=400)
        self.call("GET", "/v2/apps?label=a%3Db", status=400)
        self.call("POST", "/v2/tasks/delete", {"ids": ["none"]}, 400)
        self.call("GET", "/v2/events", status=405)
        self.assertEqual(
            self.call("DELETE", "/v2/apps", status=405).headers["Allow"],
            "GET, PATCH, POST, PUT",
        )
        self.call("GET", "/v2/apps/%7B", status=400)
        self.call("DELETE", "/v2/pods/a%20b", status=400)
        for versions in "apps/z/", "groups/z/", "groups/", "pods/z::":
            self.call("GET", "/v2/%sversions/20:39:32.972Z" % versions,
                      status=422)
        for target in (
            "apps/a",
            "apps/Not_Valid",
            "apps/a/versions/2015-04-02T09:37:00.596Z",
            "apps/a/tasks",
            "groups/a",
            "pods/a::status",
            "deployments/a",
            "quorate/apps/a",
            "nothing",
        ):
            self.call("GET", "/v2/" + target, status=404)
        self.assertEqual(
            self.call("POST", "/v2/apps", sleeper("a", cpus="2"), 422).json,
            {
                "message": "Invalid JSON",
                "details": [
                    {"path": "/cpus", "errors": ["error.expected.jsnumber"]}
                ],
            },
        )
        self.assertEqual(self.get("/v2/groups"), before)

    def test_versions_dry_run_and_kills(self):
        self.call(
            "PUT",
            "/v2/apps/g/a",
            sleeper("a", instances=2),
            201,
            Content_Type="application/json; charset=utf-8",
        )
        self.await_deployments()
        first = self.task_ids("g/a")
        plan = self.call(
            "PUT", "/v2/apps/g/a?dryRun=true", {"mem": 20}, 200
        ).json
        self.assertEqual(
            plan["steps"],
            [{"actions": [{"action": "RestartApplication", "app": "/g/a"}]}],
        )
        self.assertEqual(
            plan["changes"],
            [
                {
                    "id": "/g/a",
                    "change": "restart",
                    "restart": True,
                    "fields": [{"path": "/mem", "before": 16, "after": 20}],
                }
            ],
        )

        killed = min(first)
        self.deploy("DELETE", "/v2/apps/g/a/tasks/%s?scale=true" % killed)
        self.assertEqual(self.task_ids("g/a"), first - {killed})
        newest, oldest = self.get("/v2/apps/g/a/versions")["versions"]
        self.assertEqual(
            self.get("/v2/apps/g/a/versions/" + oldest)["instances"], 2
        )
        self.assertEqual(self.get("/v2/groups/g/versions"), [newest, oldest])
        old_group = self.get("/v2/groups/g/versions/" + oldest)
        self.assertEqual(old_group["apps"][0]["instances"], 2)
        self.deploy("PUT", "/v2/groups/g", {"version": oldest})
        self.assertEqual(len(self.task_ids("g/a") - first), 1)

        second = self.task_ids("g/a")
        self.assertEqual(
            len(self.call("DELETE", "/v2/apps/g/a/tasks").json["tasks"]), 2
        )
        await_true(
            "both are replaced", lambda: len(self.task_ids("g/*") - second) == 2
        )

    def test_a_waiting_deployment_says_why_and_locks_its_app(self):
        created = self.call("POST", "/v2/apps", sleeper("big", cpus=99), 201)
        deployment = created.headers["Marathon-Deployment-Id"]
        self.call("POST", "/v2/apps", sleeper("big"), 409)
        self.assertEqual(
            self.call("PUT", "/v2/apps/big", {"cpus": 1}, 409).json[
                "deployments"
            ],
            [{"id": deployment}],
        )

        def offers():
            queue = self.get("/v2/queue?embed=lastUnusedOffers")["queue"]
            return queue[0]["lastUnusedOffers"] if queue else []

        await_true(
            "both agents' offers are declined", lambda: len(offers()) == 2
        )
        self.assertEqual(offers()[0]["reason"], ["InsufficientCpus"])
        self.assertIn(
            "InsufficientCpus",
            self.get("/v2/quorate/apps/big")["apps"][0]["reason"],
        )
        self.call("DELETE", "/v2/queue/big/delay", status=204)

        self.deploy("DELETE", "/v2/deployments/" + deployment)
        self.call("GET", "/v2/apps/big", status=404)
        self.assertEqual(
            self.get("/v2/quorate/deployments/" + deployment)["state"],
            "cancelled",
        )

    def test_a_pod_with_an_empty_persistent_volume_is_refused(self):
        pod = {
            "id": "db/a",
            "role": "db",
            "volumes": [{"name": "data", "persistent": {"size": 0}}],
            "containers": [{"name": "sql", "resources": {"cpus": 1, "mem": 16},
                            "exec": {"command": {"shell": "true"}}}],
        }
        refused = self.call("POST", "/v2/pods", pod, 422)
        self.assertIn("/persistent/size", refused.text)

    def test_dependencies_order_the_steps_in_the_event_stream(self):
        everything = self.subscribe()
        everything("event_stream_attached")
        filtered = self.subscribe(
            "?event_type=api_post_event&event_type=deployment_success"
        )
        self.deploy(
            "POST",
            "/v2/groups",
            {
                "id": "shop",
                "apps": [sleeper("a-web", dependencies=["db"]), sleeper("db")],
            },
        )
        running = [
            e["appId"]
            for e in everything("deployment_success")
            if e.get("taskStatus") == "TASK_RUNNING"
        ]
        self.assertEqual(running, ["/shop/db", "/shop/a-web"])
        self.assertEqual(
            [
                e.get("appDefinition", {}).get("id")
                for e in filtered("deployment_success")
            ],
            ["/shop/a-web", "/shop/db", None],
        )

    def test_pods(self):
        self.call("HEAD", "/v2/pods", status=200)
        pod = {
            "id": "p",
            "containers": [
                {
                    "name": name,
                    "resources": {"cpus": 0.01, "mem": 16},
                    "exec": {"command": {"shell": "exec sleep 600"}},
                    "endpoints": [{"name": name}],
                }
                for name in "ab"
            ],
        }
        self.assertEqual(self.deploy("POST", "/v2/pods", pod).status, 201)
        self.call("PUT", "/v2/pods/other", pod, 400)
        self.call("GET", "/v2/apps/p", status=404)
        (status,) = self.get("/v2/pods/::status")
        self.assertEqual(status["status"], "STABLE")
        (instance,) = status["instances"]
        self.assertEqual(
            len(
                {
                    c["endpoints"][0]["allocatedHostPort"]
                    for c in instance["containers"]
                }
            ),
            2,
        )
        self.assertEqual(
            self.get(instance["specReference"]), self.get("/v2/pods/p")
        )
        self.call("DELETE", "/v2/pods/p::instances", [instance["id"]], 200)
        await_true(
            "the instance is replaced",
            lambda: [
                i
                for i in self.get("/v2/pods/p::status")["instances"]
                if i["id"] != instance["id"] and i["status"] == "STABLE"
            ],
        )
        self.assertEqual(self.deploy("DELETE", "/v2/pods/p").status, 202)

    def test_a_strict_client_reads_every_answer(self):
        """marathon-python raises an error on any key that it does not know."""
        read_until = self.subscribe()
        client = marathon.MarathonClient("http://%s:%d" % (HOST, self.port))
        self.addCleanup(client.session.close)
        client.session.trust_env = False
        client.create_app(
            "/g/a",
            marathon.MarathonApp.from_json(
                sleeper(
                    "/g/a", healthChecks=[QUICK_CHECK], labels={"team": "x"}
                )
            ),
        )
        for event in read_until("deployment_success"):
            marathon.models.events.EventFactory().process(event)
        (app,) = client.list_apps(
            embed_tasks=True,
            embed_task_stats=True,
            embed_readiness=True,
            label="team==x",
        )
        self.assertEqual(app.task_stats.total_summary.stats.counts.healthy, 1)
        self.assertEqual(client.list_apps(label="team==y"), [])
        self.assertTrue(client.list_tasks()[0].health_check_results[0].alive)
        self.assertEqual(client.get_group("/g").apps[0].id, "/g/a")
        self.assertEqual(
            client.get_info().leader, client.get_leader()["leader"]
        )
        client.update_app("/g/a", marathon.MarathonApp(cpus=99))
        self.assertEqual(client.list_deployments()[0].affected_apps, ["/g/a"])
        await_true("the app is queued", client.list_queue)

    def test_the_version_is_never_reported_for_another_instance(self):
        release = self.get("/quorate/version")["quorate_version"]
        self.call("GET", "/quorate/version", status=404,
                  X_Marathon_Via="1.1 older:8080")
        self.assertRegex(self.mesos("version", "--daemons"),
                         r"\nmarathon +127.0.0.1:%d +%s" % (self.port, release))

    def test_ping_and_metrics(self):
        self.assertEqual(self.call("GET", "/ping").text, "pong")
        self.deploy("POST", "/v2/apps", sleeper("a", instances=0))
        gauges = self.get("/metrics")["gauges"]
        self.assertEqual(gauges["marathon.apps.active.gauge"], {"value": 1})
        text = self.call("GET", "/metrics/prometheus").text
        self.assertIn("\nmarathon_apps_active_gauge 1\n", text)

    def test_metrics_follow_requests_launches_and_time(self):
        def read():
            return {
                name.removeprefix("marathon."): each.get("value", each)
                for section in self.get("/metrics").values()
                if isinstance(section, dict) for name, each in section.items()}

        before = read()
        self.subscribe()
        self.deploy("POST", "/v2/apps", sleeper("a", instances=2))
        self.deploy("POST", "/v2/pods", {"id": "p", "containers": [
            {"name": name, "resources": {"cpus": 0.01, "mem": 16},
             "exec": {"command": {"shell": "exec sleep 600"}}}
            for name in "abc"]})
        self.call("GET", "/v2/apps/none", status=404)
        after = read()
        for name, growth in {
                "tasks.launched.counter": 5,
                "mesos.offer-operations.launch.counter": 2,
                "mesos.offer-operations.launch-group.counter": 1,
                "mesos.offer-operations.reserve.counter": 0,
                "http.responses.4xx.rate.meter": 1,
                "http.requests.post.duration.timer.seconds": 2}.items():
            self.assertEqual(
                after[name]["count"] - before[name]["count"], growth, name)
        for name in ("http.requests.size.counter.bytes",
                     "http.responses.size.counter.bytes",
                     "http.event-streams.responses.size.counter.bytes"):
            self.assertGreater(after[name]["count"], before[name]["count"])
        for name in "uptime.gauge.seconds", "leadership.duration.gauge.seconds":
            self.assertGreater(after[name], before[name])
        for name in "http.requests.active", "instances.launch-overdue":
            self.assertEqual(after[name + ".gauge"], 0)
        for name in "revive", "suppress":
            await_true("a call is counted", lambda: read()[
                "mesos.calls.%s.counter" % name]["count"] > 0)
        self.assertGreater(
            after["http.requests.duration.timer.seconds"]["p99"], 0)
        self.assertRegex(
            self.call("GET", "/metrics/prometheus").text,
            r'\nmarathon_http_requests_duration_timer_seconds{quantile="0.5"} ')

    def test_definitions_survive_abdication(self):
        self.deploy("POST", "/v2/apps", sleeper("a"))
        before = self.task_ids("a"), self.get("/v2/groups")
        self.call("DELETE", "/v2/leader", status=200)
        await_true(
            "it leads again", lambda: self.call("GET", "/v2/apps").status == 200
        )
        self.assertEqual((self.task_ids("a"), self.get("/v2/groups")), before)


if __name__ == "__main__":
    unittest.main()

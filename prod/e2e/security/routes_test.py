"""Every route and call of the master and the agent, for four kinds of caller.

The servers list their routes and calls at /help. One that is missing from a
server's access table is refused even to the administrator, and one that is
missing here has no expectation, so both fail this test.
"""
import json
import time
import urllib.parse

from prod.e2e.security.secured_cluster import (
    ANONYMOUS, GUEST, SecuredClusterTest, basic)

PUBLIC = {"/", "/health", "/version", "/redirect", "/help", "/help/*",
          "/quorum/reach"}
# Any principal may ask, and sees only what the ACLs allow.
FILTERED_ROUTES = {
    "/state", "/state.json", "/state-summary", "/slaves", "/frameworks",
    "/tasks", "/tasks.json", "/roles", "/quorum", "/why", "/maintenance/drains",
    "GET /weights", "GET /quota", "/tokens", "/tokens/*", "/token-hashes",
    "/tickets/logs", "/tickets/exec", "/trusted-networks",
    "/hosts", "GET /secrets", "GET /images/*", "/v2"}
FILTERED_CALLS = {
    "GET_HEALTH", "GET_VERSION", "GET_MASTER", "GET_AGENT", "GET_LOGGING_LEVEL",
    "GET_STATE", "GET_AGENTS", "GET_FRAMEWORKS", "GET_EXECUTORS", "GET_TASKS",
    "GET_OPERATIONS", "GET_ROLES", "GET_WEIGHTS", "GET_QUOTA", "SUBSCRIBE",
    "GET_CONTAINERS", "GET_RESOURCE_PROVIDERS"}
APIS = {"/api/v1", "/api/v1/scheduler", "/api/v1/executor"}

MACHINES = [{"hostname": "unknown"}]
WEIGHTS = [{"role": "weighted", "weight": 2}]
QUOTA = {"role": "limited", "force": True, "guarantee": [
    {"name": "cpus", "type": "SCALAR", "scalar": {"value": 0.1}}]}
LOG_LEVEL = {"level": 0, "duration": {"nanoseconds": 1}}
# More than the agent has, so that nothing changes.
DISK = {"name": "disk", "type": "SCALAR", "scalar": {"value": 1e9},
        "reservations": [
            {"type": "DYNAMIC", "role": "hidden", "principal": "admin"}]}
VOLUME = {**DISK, "disk": {"persistence": {"id": "v", "principal": "admin"},
                           "volume": {"container_path": "v", "mode": "RW"}}}


def form(**fields):
    return urllib.parse.urlencode({
        name: value if isinstance(value, str) else json.dumps(value)
        for name, value in fields.items()})


class RoutesTest(SecuredClusterTest):
    def setUp(self):
        self.task = self.start_task("hidden-task")
        self.port = self.master

    def check(self, name, send_once, guest):
        """`guest` is "open", "filtered" or "denied"."""
        def send(caller):
            # This test's wrong passwords can use up a server's time for
            # hashing, which is granted anew each second.
            answer = send_once(caller)
            if answer.status != 429:
                return answer
            time.sleep(1.1)
            return send_once(caller)

        with self.subTest(name):
            for caller in ANONYMOUS, basic("admin", "wrong"), basic("x", "y"):
                answer = send(caller)
                if guest == "open":
                    self.assertLess(answer.status, 400, answer.text)
                    continue
                self.assertEqual(answer.status, 401, answer.text)
                self.assertIn("Basic", answer.headers["WWW-Authenticate"])
            answer = send(GUEST)
            if guest == "denied":
                self.assertEqual(answer.status, 403, answer.text)
            else:
                self.assertNotEqual(answer.status, 401)
                self.assertNotIn("hidden-task", answer.text)
            answer = send(self.admin)
            self.assertNotIn(answer.status, (401, 403, 500), answer.text)

    def check_routes(self, port, samples):
        """`samples` has a query or a body for the routes that need an ACL."""
        routes = self.ask(port, "/help?format=json", ANONYMOUS).json["routes"]
        self.assertGreater(len(routes), 10)
        for route in routes:
            method, path = route["method"], route["path"] or "/"
            name = f"{method} {path}"
            # A hook has a secret of its own, and /images is for masters.
            if path in APIS or path in ("/hooks/*", "/images"):
                continue
            if f"{path}/".startswith("/join/"):
                # These take no login, and this cluster was set up by hand.
                answer = self.ask(port, path, ANONYMOUS, method)
                self.assertEqual(answer.status, 409, answer.text)
                continue
            sample = samples.get(name, samples.get(path))
            if path in PUBLIC or path.startswith("/static/"):
                guest = "open"
            elif {name, path} & FILTERED_ROUTES or path.startswith("/ui/"):
                guest = "filtered"
            else:
                self.assertIsNotNone(sample, f"add {name} to this test")
                guest = "denied"
            target = path.replace("/help/*", "/help/state")
            target = target.replace("/secrets/*", "/secrets/a/b")
            target = target.replace("*", "limited")
            body = None
            if guest == "denied" and str(sample).startswith("?"):
                target += sample
            elif guest == "denied" and sample:
                body = sample
            if path.startswith("/ui/"):
                target += "?" + form(agent_id=self.task["slave_id"],
                                     framework_id=self.task["framework_id"],
                                     task_id=self.task["id"], path="/")
            if method == "*":
                method = "GET" if body is None else "POST"
            self.check(name, lambda caller: self.ask(
                port, target, caller, method, body), guest)

    def check_calls(self, port, samples):
        calls = self.ask(port, "/help?format=json", ANONYMOUS).json["calls"]
        self.assertGreater(len(calls), 10)
        for kind in (call["type"] for call in calls):
            if kind == "ATTACH_CONTAINER_INPUT":
                self.check(kind, self.attach_input, "denied")
                continue
            if kind not in FILTERED_CALLS:
                self.assertIn(kind, samples, "add the call to this test")
            self.check(
                kind,
                lambda caller: self.call(port, caller, kind, samples.get(kind)),
                "filtered" if kind in FILTERED_CALLS else "denied")

    def common_routes(self, file):
        return {
            **dict.fromkeys(("/flags", "/metrics", "/metrics/snapshot",
                             "/system/stats.json", "/files/debug"), ""),
            **dict.fromkeys(("/files/browse", "/files/read", "/files/download"),
                            "?" + form(path=file)),
            "/v2/*": "", "/images/*": "",
            "/logging/toggle": "?level=0&duration=1secs"}

    def common_calls(self, file):
        return {"GET_FLAGS": None, "GET_METRICS": {},
                "SET_LOGGING_LEVEL": LOG_LEVEL, "LIST_FILES": {"path": file},
                "READ_FILE": {"path": file, "offset": 0}}

    def test_routes_of_the_master(self):
        agent = self.task["slave_id"]
        victim = self.start_task("victim")["framework_id"]
        self.check_routes(self.port, {
            **self.common_routes("/master/log"),
            "/registrar(1)/registry": "",
            "/network": "",
            "/quorate/backup": "",
            "/hosts/*": "", "/join-tokens": "", "/join-tokens/*": "",
            "/teardown": form(frameworkId=victim),
            "PUT /weights": WEIGHTS,
            "POST /quota": QUOTA,
            "DELETE /quota/*": "",
            "POST /secrets": "",
            "PUT /secrets/*": "value",
            "POST /secrets/*": "value",
            "DELETE /secrets/*": "",
            "/reserve": form(slaveId=agent, resources=[DISK]),
            "/unreserve": form(slaveId=agent, resources=[DISK]),
            "/create-volumes": form(slaveId=agent, volumes=[VOLUME]),
            "/destroy-volumes": form(slaveId=agent, volumes=[VOLUME]),
            "GET /maintenance/schedule": "",
            "POST /maintenance/schedule": {"windows": []},
            "/maintenance/status": "",
            "/machine/down": MACHINES,
            "/machine/up": MACHINES})
        self.await_audit(principal="admin", action="TEARDOWN", object=victim,
                         outcome="ok")
        self.await_audit(principal="guest", action="TEARDOWN", outcome="denied")

    def test_calls_of_the_master(self):
        agent = {"agent_id": {"value": self.task["slave_id"]}}
        unknown = {"agent_id": {"value": "unknown"}}
        victim = self.start_task("victim")["framework_id"]
        self.check_calls(self.port, {
            **self.common_calls("/master/log"),
            "TEARDOWN": {"framework_id": {"value": victim}},
            "UPDATE_WEIGHTS": {"weight_infos": WEIGHTS},
            "UPDATE_QUOTA": {"quota_configs": [{"role": "limited"}]},
            "SET_QUOTA": {"quota_request": QUOTA},
            "REMOVE_QUOTA": {"role": "limited"},
            "RESERVE_RESOURCES": {**agent, "resources": [DISK]},
            "UNRESERVE_RESOURCES": {**agent, "resources": [DISK]},
            "CREATE_VOLUMES": {**agent, "volumes": [VOLUME]},
            "DESTROY_VOLUMES": {**agent, "volumes": [VOLUME]},
            "GROW_VOLUME": {**agent, "volume": VOLUME, "addition": DISK},
            "SHRINK_VOLUME": {**agent, "volume": VOLUME,
                              "subtract": {"value": 1}},
            "GET_MAINTENANCE_STATUS": None,
            "GET_MAINTENANCE_SCHEDULE": None,
            "UPDATE_MAINTENANCE_SCHEDULE": {"schedule": {}},
            "START_MAINTENANCE": {"machines": MACHINES},
            "STOP_MAINTENANCE": {"machines": MACHINES},
            **dict.fromkeys(("DRAIN_AGENT", "DEACTIVATE_AGENT",
                             "REACTIVATE_AGENT", "MARK_AGENT_GONE"), unknown)})

    def test_routes_of_the_agent(self):
        file = self.executor_of(self.task)["directory"] + "/stdout"
        self.check_routes(self.agent, {
            **self.common_routes(file),
            **dict.fromkeys(("/containers", "/monitor/statistics",
                             "/monitor/statistics.json"), "")})

    def container(self, name):
        parent = {"value": self.executor_of(self.task)["container"]}
        return {"container_id": {"value": name, "parent": parent}}

    def attach_input(self, caller):
        record = json.dumps({
            "type": "ATTACH_CONTAINER_INPUT", "attach_container_input": {
                "type": "CONTAINER_ID", **self.container("unknown")}})
        return self.ask(self.agent, "/api/v1", caller, "POST",
                        f"{len(record)}\n{record}",
                        Content_Type="application/recordio",
                        Message_Content_Type="application/json")

    def test_calls_of_the_agent(self):
        file = self.executor_of(self.task)["directory"] + "/stdout"
        launches = ("LAUNCH_CONTAINER", "LAUNCH_NESTED_CONTAINER",
                    "LAUNCH_NESTED_CONTAINER_SESSION")
        self.check_calls(self.agent, {
            **self.common_calls(file),
            "PRUNE_IMAGES": {},
            **{kind: {**self.container(kind), "command": {"value": "true"}}
               for kind in launches},
            **{f"{verb}_{noun}": self.container("unknown")
               for verb in ("WAIT", "KILL", "REMOVE")
               for noun in ("CONTAINER", "NESTED_CONTAINER")},
            "ATTACH_CONTAINER_OUTPUT": self.container("unknown")})

    def test_the_scheduler_api(self):
        def subscribe(caller, **info):
            return self.ask(self.port, "/api/v1/scheduler", caller, "POST", {
                "type": "SUBSCRIBE", **({"framework_id": info["id"]}
                                        if "id" in info else {}),
                "subscribe": {"framework_info": {
                    "name": "f", "user": "root", **info}}})

        self.assertEqual(subscribe(ANONYMOUS).status, 401)
        self.assertEqual(subscribe(basic("admin", "wrong")).status, 401)
        self.assertEqual(subscribe(GUEST, principal="admin").status, 400)
        self.assertRegex(subscribe(GUEST).text, "ERROR.*register_frameworks")
        secret = (self.files / "chronos/secret").read_text().strip()
        answer = subscribe(basic("chronos", secret),
                           id={"value": self.task["framework_id"]})
        self.assertRegex(answer.text, "ERROR.*principal .* must not change")
        self.assertTrue(self.running("hidden-task"))
        answer = subscribe(self.admin)
        self.assertEqual((answer.status, answer.text), (200, ""))

"""What an authenticated framework, and its executors, may not do."""

from prod.e2e.harness.framework import read_record
from prod.e2e.harness.harness import await_true
from prod.e2e.security.secured_cluster import SecuredClusterTest, basic
from prod.local import http_client


def scalar(name, value, **fields):
    return {"name": name, "type": "SCALAR", "scalar": {"value": value},
            **fields}


class FrameworksTest(SecuredClusterTest):
    def setUp(self):
        self.port = self.master
        self.chronos = basic(
            "chronos", (self.files / "chronos/secret").read_text().strip())
        connection = self.connect(self.port)
        subscribe = {
            "type": "SUBSCRIBE", "subscribe": {"framework_info": {
                "name": "f", "user": "root", "roles": ["eng"], "capabilities": [
                    {"type": "MULTI_ROLE"},
                    {"type": "RESERVATION_REFINEMENT"}]}}}
        self.stream = http_client.send(
            connection, "POST", "/api/v1/scheduler", subscribe, self.chronos)
        self.addCleanup(self.stream.close)
        self.id = self.event("SUBSCRIBED")["framework_id"]
        [self.offer] = self.event("OFFERS")["offers"]

    def event(self, kind):
        while (event := read_record(self.stream))["type"] != kind:
            pass
        return event[kind.lower()]

    def accept(self, caller, operation):
        return self.ask(self.port, "/api/v1/scheduler", caller, "POST", {
            "type": "ACCEPT", "framework_id": self.id, "accept": {
                "offer_ids": [self.offer["id"]], "operations": [operation],
                "filters": {"refuse_seconds": 0}}},
            Mesos_Stream_Id=self.stream.headers["Mesos-Stream-Id"]).status

    def launch(self, caller, **fields):
        task = {"name": "t", "task_id": {"value": "t"},
                "agent_id": self.offer["agent_id"],
                "resources": [scalar("cpus", 0.1), scalar("mem", 32)], **fields}
        return self.accept(
            caller, {"type": "LAUNCH", "launch": {"task_infos": [task]}})

    def test_another_principal_cannot_use_the_stream_id(self):
        self.assertEqual(self.launch(self.admin, command={"value": ":"}), 403)

    def test_a_user_name_cannot_hide_behind_a_nul_byte(self):
        self.launch(self.chronos, command={"value": "true", "user": "root\0x"})
        self.assertEqual(self.event("UPDATE")["status"]["state"], "TASK_ERROR")

    def test_the_volume_of_another_principal_is_safe(self):
        agent = {"agent_id": self.offer["agent_id"]}
        disk = scalar("disk", 10, reservations=[
            {"type": "DYNAMIC", "role": "eng", "principal": "admin"}])

        def volume(principal):
            return {**disk, "disk": {
                "persistence": {"id": "v", "principal": principal},
                "volume": {"container_path": "v", "mode": "RW"}}}

        for kind, body in (("RESERVE_RESOURCES", {"resources": [disk]}),
                           ("CREATE_VOLUMES", {"volumes": [volume("admin")]})):
            answer = self.call(self.port, self.admin, kind, {**agent, **body})
            self.assertLess(answer.status, 300, answer.text)
        # Volumes compare equal whatever principal the request claims.
        self.assertEqual(self.call(self.port, self.chronos, "SHRINK_VOLUME", {
            **agent, "volume": volume("chronos"), "subtract": {"value": 1},
        }).status // 100, 2)
        disk["scalar"]["value"] = 9
        claimed = [volume("chronos")]
        self.assertEqual(self.call(self.port, self.chronos, "DESTROY_VOLUMES",
                                   {**agent, "volumes": claimed}).status, 403)
        while not any("disk" in each and each["scalar"] == disk["scalar"]
                      for each in self.offer["resources"]):
            self.accept(self.chronos, {"type": "LAUNCH", "launch": {}})
            [self.offer] = self.event("OFFERS")["offers"]
        self.accept(self.chronos, {"type": "DESTROY", "id": {"value": "o"},
                                   "destroy": {"volumes": claimed}})
        status = self.event("UPDATE_OPERATION_STATUS")["status"]
        self.assertEqual(status["state"], "OPERATION_ERROR")
        self.assertIn("destroy_volumes", status["message"])
        self.await_audit(principal="chronos", action="DESTROY",
                         outcome="denied")

    def test_a_custom_executor_gains_no_privileges(self):
        self.launch(self.chronos, executor={
            "executor_id": {"value": "e"}, "command": {"value": (
                "echo $MESOS_EXECUTOR_AUTHENTICATION_TOKEN >t; mv t token; "
                "sleep 1000")}})
        self.addCleanup(self.call, self.port, self.admin, "TEARDOWN",
                        {"framework_id": self.id})
        pattern = "agent1/work/slaves/*-S0/*/*/executors/e/runs/*/token"
        await_true("the executor runs", lambda: list(self.folder.glob(pattern)))
        path = next(self.folder.glob(pattern)).resolve()
        token = {"Authorization": "Bearer " + path.read_text().strip()}

        def nest(caller, kind, container=None, **headers):
            return self.call(self.agent, caller, kind, {
                "container_id": {"value": "c",
                                 "parent": {"value": path.parent.name}},
                "command": {"value": "true"}, "container": container},
                **headers)

        mount = {"type": "MESOS", "volumes": [{
            "host_path": str(self.folder), "container_path": "host",
            "mode": "RO"}]}
        for caller in token, self.admin:
            for answer in (
                    nest(caller, "LAUNCH_CONTAINER", mount),
                    nest(caller, "LAUNCH_NESTED_CONTAINER", mount),
                    nest(caller, "LAUNCH_NESTED_CONTAINER_SESSION",
                         Quorate_Network_Only="true")):
                self.assertEqual(answer.status, 403, answer.text)
        self.assertEqual(nest(token, "LAUNCH_CONTAINER").status, 200)

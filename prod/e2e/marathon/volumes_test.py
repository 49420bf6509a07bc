"""Resident apps, draining and maintenance on real agents."""

import os
import signal
import stat
import time
import unittest

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.marathon import fixture
from prod.local import cluster as local
from prod.local import http_client

APP = "/v2/apps/db/store"


def store(revision, instances=1):
    """Each task appends its revision to a file on the volume."""
    return fixture.sleeper(
        "/db/store", role="db", instances=instances,
        cmd="echo %s >> data/starts; exec sleep 600" % revision,
        container={"type": "MESOS", "volumes": [
            {"containerPath": "data", "mode": "RW",
             "persistent": {"size": 8}}]})


class VolumesTest(fixture.MarathonTest):
    def tearDown(self):
        super().tearDown()
        self.await_volumes([])
        await_true("nothing is reserved", lambda: not any(
            agent["reserved_resources"] for agent in self.agents()))

    def agents(self):
        return local.get_json(self.cluster.layout.master_port(0),
                              "/slaves")["slaves"]

    def operate(self, path, body):
        master = HOST, self.cluster.layout.master_port(0)
        http_client.request(master, "POST", path, body).check()

    def await_volumes(self, expected, file="starts"):
        """`expected` has the starts on each volume, sorted."""
        def starts():
            try:
                return sorted(
                    "".join((volume / file).read_text().split())
                    for volume in self.cluster.folder.glob(
                        "agent*/work/volumes/roles/db/*"))
            except FileNotFoundError:
                return None

        await_true("the volumes hold %s" % expected,
                   lambda: starts() == expected)

    def tasks(self, app=APP):
        return self.get(app + "/tasks?status=running")["tasks"]

    def test_an_instance_returns_to_its_data(self):
        self.deploy("PUT", APP, store("a"))
        self.await_volumes(["a"])
        (first,) = self.tasks()
        self.call("DELETE", APP + "/tasks", status=200)
        self.await_volumes(["aa"])
        self.deploy("PUT", APP, store("b"))
        self.await_volumes(["aab"])
        for process in self.cluster.processes():
            process.signal(signal.SIGKILL)
            await_true("it dies", lambda: not process.running())
        self.cluster.up()
        self.deploy("PUT", APP, store("c"))
        self.await_volumes(["aabc"])
        (last,) = self.tasks()
        self.assertEqual(last["id"], first["id"][:-1] + "4")
        for key in "slaveId", "ports", "localVolumes":
            self.assertEqual(last[key], first[key])
        self.call("PUT", APP, {"mem": 64}, 422)

    def test_scaling_down_keeps_a_volume_until_it_is_wiped(self):
        self.deploy("PUT", APP, store("a", 2))
        self.await_volumes(["a", "a"])
        self.deploy("PUT", APP, {"instances": 1})
        self.deploy("PUT", APP, {"instances": 2})
        self.await_volumes(["a", "aa"])
        self.deploy("PUT", APP, {"instances": 1})
        reservations = self.get("/v2/quorate/reservations")["reservations"]
        (kept,) = (each for each in reservations if each["goal"] == "keep")
        self.call("DELETE", APP + "/tasks/" + kept["taskId"], status=404)
        self.call("DELETE", APP + "/tasks/%s?wipe=true" % kept["taskId"],
                  status=200)
        self.await_volumes(["a"])

    @unittest.skipUnless(os.geteuid() == 0, "only root can mount a volume")
    def test_a_second_volume_entry_mounts_it_at_another_path(self):
        app = store("a")
        app["cmd"] = app["cmd"].replace("data/", "mnt/db/")
        app["container"]["volumes"].append(
            {"containerPath": "mnt/db", "hostPath": "data", "mode": "RW"})
        self.deploy("PUT", APP, app)
        self.await_volumes(["a"])

    @unittest.skipUnless(os.geteuid() == 0, "only root can mount a volume")
    def test_the_containers_of_a_pod_share_a_volume_and_return_to_it(self):
        # Another user can run only if it can reach its sandbox.
        self.cluster.folder.chmod(0o755)
        reachable = all(parent.stat().st_mode & stat.S_IXOTH
                        for parent in self.cluster.folder.parents)

        def container(name, shell):
            return {"name": name, "resources": {"cpus": 0.1, "mem": 32},
                    "exec": {"command": {"shell": shell + "; exec sleep 600"}},
                    "endpoints": [{"name": name, "hostPort": 0}],
                    "volumeMounts": [{"name": "data", "mountPath": name}]}

        def pod(revision):
            return {"id": "/db/pod", "role": "db",
                    "user": "nobody" if reachable else "root",
                    "volumes": [{"name": "data", "persistent": {"size": 8}}],
                    "containers": [
                        container("one", "touch one/" + revision),
                        container("two", "until test -e two/%s; do sleep 0.1; "
                                  "done; echo %s >> two/starts"
                                  % (revision, revision))]}

        def instance():
            (only,) = self.get("/v2/pods/db/pod::status")["instances"]
            return (only["id"], only["localVolumes"],
                    [each["endpoints"] for each in only["containers"]])

        self.call("POST", "/v2/pods", pod("a"), 201)
        self.await_volumes(["a"], "content/starts")
        first = instance()
        self.call("PUT", "/v2/pods/db/pod?force=true", pod("b"), 200)
        self.await_volumes(["ab"], "content/starts")
        self.assertEqual(instance(), first)
        self.call("DELETE", "/v2/pods/db/pod::instances/%s?wipe=true"
                  % first[0], status=200)
        self.await_volumes(["b"], "content/starts")

    def test_instances_leave_a_drained_agent(self):
        self.deploy("POST", "/v2/apps", fixture.sleeper("web", instances=4))
        drained = self.tasks("/v2/apps/web")[0]["slaveId"]
        agent = {"agent_id": {"value": drained}}
        self.operate("/api/v1", {"type": "DRAIN_AGENT", "drain_agent": agent})
        await_true("the instances have moved", lambda: [
            task["slaveId"] != drained
            for task in self.tasks("/v2/apps/web")] == [True] * 4)
        await_true("the agent is drained", lambda: any(
            a.get("drain_info", {}).get("state") == "DRAINED"
            for a in self.agents()))
        self.operate("/api/v1",
                     {"type": "REACTIVATE_AGENT", "reactivate_agent": agent})

    def test_an_instance_stays_until_its_replacement_has_a_place(self):
        """Both agents are on the one machine that gets a window."""
        self.deploy("POST", "/v2/apps", fixture.sleeper("web"))
        before = self.task_ids("web")
        self.operate("/maintenance/schedule", {"windows": [{
            "machine_ids": [{"hostname": HOST, "ip": HOST}],
            "unavailability": {"start": {"nanoseconds": time.time_ns()}}}]})
        await_true("the replacement waits", lambda: "AgentMaintenance" in
                   self.call("GET", "/v2/quorate/apps/web").text)
        self.assertEqual(self.task_ids("web"), before)
        self.operate("/maintenance/schedule", {})


if __name__ == "__main__":
    unittest.main()

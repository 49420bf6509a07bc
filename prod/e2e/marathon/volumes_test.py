"""Resident apps, draining and maintenance on real agents."""

import shutil
import signal
import stat
import time
import unittest

from prod.e2e.harness import rights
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
    AGENT_FLAGS = ("--isolation=disk/du",
                   "--container_disk_watch_interval=200ms",)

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

    def command(self, *arguments, **options):
        master = "--master=%s:%d" % (HOST, self.cluster.layout.master_port(0))
        return self.mesos(*arguments, master, **options)

    def reserved(self):
        return [{name: amount for name, amount in role.items() if amount}
                for agent in self.agents()
                for role in agent["reserved_resources"].values()]

    def test_no_single_command_loses_the_data(self):
        self.deploy("PUT", APP, store("a"))
        broken = {"id": "/db", "apps": [fixture.sleeper("web", cmd="exit 1")]}
        self.mesos("deploy -", stdin=broken, status=fixture.FAILED)
        root = {"id": "/", "apps": [], "groups": []}
        self.assertIn("--replace-root", self.deploy_file(
            {**root, "id": "${var.id}"}, "--var=id=/", status=fixture.ERROR))
        self.mesos("volume", "delete", "db/store", status=fixture.ERROR)
        self.await_volumes(["a"])

        self.assertIn("kept for 7 d", self.deploy_file(root, "--replace-root"))
        await_true("only the volume is reserved",
                   lambda: self.reserved() == [{"disk": 8}])
        self.assertRegex(self.mesos("volume", "list"),
                         "/db/store +data .* 8 +kept until")
        self.mesos("volume", "delete", "db/store", "--dry-run")
        self.mesos("volume", "delete", "db", status=fixture.ERROR)
        self.mesos("volume", "delete", "", status=fixture.USAGE)
        self.assertNotIn("destroying", self.mesos(
            "volume delete db/store --instance=", status=fixture.ERROR))
        self.mesos("volume", "restore", "db/store", "--no-verify")
        self.await_volumes(["aa"])
        self.mesos("delete", "/db/store")
        self.mesos("volume", "delete", "db/store")
        self.await_volumes([])

    def test_resources_ports_and_size_change_with_the_data(self):
        self.deploy("PUT", APP, store("a"))
        self.await_volumes(["a"])
        port = self.tasks()[0]["ports"][0] ^ 1
        app = {**store("b"), "cpus": 0.5, "mem": 64, "requirePorts": True,
               "portDefinitions": [{"port": port}]}
        app["cmd"] = "head -c 3M /dev/zero > data/big; " + app["cmd"]
        app["container"]["volumes"][0]["persistent"]["size"] = 20
        self.deploy_file(app)
        self.await_volumes(["ab"])
        self.assertEqual(self.reserved(), [{
            "cpus": 0.5, "mem": 64, "disk": 20, "ports": f"[{port}-{port}]"}])
        await_true("its use is shown", lambda: "used      3" in self.command(
            "volume", "show", "db/store"))

    def test_a_host_path_that_misses_the_volume_is_reported(self):
        for path, missed in ("pgdata", True), ("data/pg", False):
            app = store("a")
            app["container"]["volumes"].append(
                {"containerPath": "db", "hostPath": path, "mode": "RW"})
            self.assertEqual("is in no persistent volume"
                             in self.deploy_file(app, "--dry-run"), missed)

    def test_a_second_drain_waits_for_the_last_replica(self):
        first, second = (agent["id"] for agent in self.agents())
        for count, other in (1, first), (2, second):
            self.command("drain", other, "--deactivate")
            self.deploy("PUT", APP, store("a", count))
            self.command("drain", other, "--reactivate")
        self.command("drain", first)
        self.assertIn("minimumHealthCapacity needs 1", self.command(
            "drain", second, "--wait=1secs", status=fixture.FAILED))
        self.assertEqual(len(self.tasks()), 1)
        self.command("drain", second, "--now")
        for agent in first, second:
            self.command("drain", agent, "--reactivate")
        self.await_volumes(["aa", "aa"])

    def test_a_retired_host_stays_out_and_its_app_waits(self):
        self.deploy("PUT", APP, store("a"))
        self.await_volumes(["a"])
        agent_id = self.tasks()[0]["slaveId"]
        index, agent = next(
            (index, agent) for index, agent in enumerate(self.cluster.agents)
            if list(agent.folder.glob("work/volumes/roles/db/*")))
        retire = "drain", agent_id, "--mark_gone"
        self.assertIn("still has the persistent volume",
                      self.command(*retire, status=fixture.ERROR))
        self.command("drain", agent_id)
        agent.stop(5)
        self.assertIn("is gone", self.command(*retire, "--leave_volumes"))
        # It learns of its retirement at the first start.
        for _ in range(2):
            self.cluster.start_agent(index)
            await_true("the agent exits", lambda: not agent.running())
        self.assertIn("meta/retired", agent.log_tail())
        self.assertEqual(self.tasks(), [])
        (agent.folder / "work/meta/retired").unlink()
        self.cluster.up()
        self.await_volumes(["aa"])

    def test_a_task_that_a_restored_store_lacks_is_replaced_at_once(self):
        (marathon,) = self.cluster.frameworks
        work, backup = marathon.folder / "work", marathon.folder / "backup"
        self.deploy("PUT", APP, store("a"))
        marathon.stop(5)
        shutil.copytree(work, backup)
        self.cluster.up()
        self.deploy("PUT", APP, {"mem": 8})
        self.await_volumes(["aa"])
        for process in self.cluster.processes():
            process.signal(signal.SIGKILL)
            await_true("it dies", lambda: not process.running())
        shutil.rmtree(work)
        backup.rename(work)
        # An agent that has seen the change would have Marathon report its loss.
        for seen in self.cluster.folder.glob("agent*/work/meta/seen_changes"):
            seen.unlink()
        self.cluster.start_master(0)
        self.cluster.await_leader()
        marathon.launch(self.cluster.bin, self.cluster.layout.url)
        await_true("Marathon has subscribed", lambda: any(
            each["active"] for each in local.get_json(
                self.cluster.layout.master_port(0),
                "/frameworks")["frameworks"]))
        start = time.monotonic()
        self.cluster.up()
        self.await_volumes(["aaa"])
        # The next routine reconciliation comes after a minute.
        self.assertLess(time.monotonic() - start, 40)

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
        self.call("PUT", APP, {"container": {"type": "MESOS"}}, 422)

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

    @rights.needs("mounts")
    def test_a_second_volume_entry_mounts_it_at_another_path(self):
        app = store("a")
        app["cmd"] = app["cmd"].replace("data/", "mnt/db/")
        app["container"]["volumes"].append(
            {"containerPath": "mnt/db", "hostPath": "data", "mode": "RW"})
        self.deploy("PUT", APP, app)
        self.await_volumes(["a"])

    @rights.needs("mounts")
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

"""A Mesos agent's work directory moves to Quorate, back, and there again."""

import json
import os
import signal
import subprocess
import unittest

from prod.e2e.adoption import mesos_host
from prod.e2e.adoption.mesos_host import MOUNT, PATH, VOLUME_MB, Instance
from prod.e2e.harness import rights
from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.local import cluster as local
from prod.local import http_client, processes

COUNT = ("echo $(($(cat data/count) + 1)) > data/next; "
         "mv data/next data/count; exec sleep 600")
FIRST_PORT = 31500


def definition(instance, instances=0):
    kind = {0: "root", PATH: "path", MOUNT: "mount"}[instance.source]
    persistent = {"type": kind, "size": VOLUME_MB}
    common = {"id": "/db/" + instance.name, "role": "db"}
    if instance.name == "pod":
        return "/v2/pods/db/pod", {
            **common, "scaling": {"kind": "fixed", "instances": instances},
            "volumes": [{"name": "data", "persistent": persistent}],
            "containers": [{
                "name": "main", "resources": {"cpus": 0.1, "mem": 32},
                "exec": {"command": {"shell": COUNT}},
                "volumeMounts": [{"name": "data", "mountPath": "data"}]}]}
    return "/v2/apps/db/" + instance.name, {
        **common, "instances": instances, "cmd": COUNT, "cpus": 0.2, "mem": 64,
        "container": {"type": "MESOS", "volumes": [
            {"containerPath": "data", "mode": "RW", "persistent": persistent}]}}


class AdoptionTest(unittest.TestCase):
    def setUp(self):
        base = free_base_port(8)
        self.marathon = HOST, base + 7
        self.cluster = local.LocalCluster(
            new_folder(),
            RUNFILES / "prod",
            local.Layout(masters=1, agents=0, base_port=base,
                         marathon_port=base + 7,
                         master_flags=("--allocation_interval=50ms",)),
            with_frameworks=("marathon",))
        self.addCleanup(self.cluster.down)
        self.cluster.up()
        await_true("Marathon subscribes",
                   lambda: self.call("GET", "/v2/info").json.get("frameworkId"))
        folder = self.cluster.folder
        self.agent = processes.Process("agent1", folder / "agent1")
        self.cluster.agents.append(self.agent)
        self.work = self.agent.folder / "work"
        self.instances = [
            Instance("a", ".instance-", self.work),
            Instance("b", ".marathon-", folder / "path", PATH, refined=True),
            Instance("c.d", ".", folder / "mount", MOUNT),
            Instance("e", "_", self.work, refined=True)]
        if rights.has("mounts"):  # Only root can mount a pod's volume.
            self.instances.append(Instance("pod", ".instance-", self.work))
        self.sandbox = mesos_host.write_work_dir(
            self.work, self.instances, FIRST_PORT)
        self.old = mesos_host.OldMarathon(HOST, self.instances)
        self.addCleanup(self.old.server_close)
        self.addCleanup(self.old.shutdown)
        self.resources = "--resources=" + json.dumps([
            {"name": name, "type": "SCALAR", "scalar": {"value": value}, **more}
            for name, value, more in (
                ("cpus", 4, {}), ("mem", 1024, {}), ("disk", 1024, {}),
                ("disk", 100, {"disk": {"source": {
                    "type": "PATH", "path": {"root": f"{folder}/path"}}}}),
                ("disk", VOLUME_MB, {"disk": {"source": {
                    "type": "MOUNT", "mount": {"root": f"{folder}/mount"}}}}))])
        self.agent_command = [
            str(self.cluster.bin / "mesos-agent"), "--ip=" + HOST,
            f"--port={base + 1}", "--hostname=" + HOST,
            "--master=" + self.cluster.layout.url, f"--work_dir={self.work}",
            f"--runtime_dir={self.agent.folder}/run", self.resources,
            "--gc_delay=1ms", "--disk_watch_interval=1secs"]

    def migrate(self, *arguments, status=0, wrapper=()):
        return Client(via=lambda argv: [*wrapper, *argv], seconds=90)(
            "migrate", *arguments, "--master=" + self.cluster.layout.url,
            "--marathon=%s:%d" % self.marathon, status=status)

    def adopt(self, *flags, **options):
        return self.migrate("adopt-agent", f"--work_dir={self.work}",
                            self.resources, *flags, **options)

    def give_back(self, *flags, **options):
        return self.migrate(
            "return-agent", f"--work_dir={self.work}",
            f"--runtime_dir={self.agent.folder}/run",
            "--from_marathon=%s:%d" % self.old.server_address, *flags,
            **options)

    def call(self, method, target, body=None):
        return http_client.request(self.marathon, method, target, body)

    def scale(self, count):
        for instance in self.instances:
            target, body = definition(instance, count)
            self.call("PUT", target + "?force=true", body).check()

    def await_deployments(self):
        await_true("all deployments end",
                   lambda: not self.call("GET", "/v2/deployments").json)

    def counts(self):
        return {int((each.directory / "count").read_text())
                for each in self.instances}

    def count_under_mesos(self, value):
        for each in self.instances:
            (each.directory / "count").write_text(str(value))

    def assert_agent_refuses(self):
        before = sorted(self.work.rglob("*"))
        done = subprocess.run(self.agent_command, capture_output=True,
                              text=True, timeout=60)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("mesos migrate adopt-agent", done.stderr)
        self.assertEqual(sorted(self.work.rglob("*")), before)

    def start_agent(self):
        self.agent.start(self.agent_command)
        port = self.cluster.layout.master_port(0)
        await_true("the agent registers", lambda: any(
            each["active"]
            for each in local.get_json(port, "/slaves")["slaves"]))

    def stop_agent(self, number):
        self.agent.signal(number)
        await_true("the agent ends", lambda: not self.agent.running())

    def check_refusals(self):
        self.assertIn("import it first", self.adopt(status=1))
        target, body = definition(self.instances[0])
        self.call("PUT", target, {**body, "mem": 65}).check()
        self.assertIn("needs more CPUs, memory", self.adopt(status=1))
        self.call("DELETE", target + "?force=true").check()
        self.await_deployments()
        self.scale(0)
        self.await_deployments()
        with subprocess.Popen(["sleep", "600"], cwd=self.sandbox) as task:
            try:
                self.assertIn(f"process {task.pid} ", self.adopt(status=1))
            finally:
                task.kill()
        if rights.has("mounts"):
            self.assertIn("is still mounted", self.adopt(status=1, wrapper=(
                "unshare", "--mount", "sh", "-c",
                'mount --bind "$0" "$1" && shift && exec "$@"',
                self.instances[0].directory, self.sandbox / "data")))
        self.assertIn("nothing was changed", self.adopt("--dry_run"))
        self.assertEqual(self.call("GET", "/v2/quorate/reservations").json,
                         {"reservations": []})
        self.assert_agent_refuses()

    def check_records_that_do_not_fit(self):
        instance = self.instances[0]
        target = "/v2/quorate/reservations/" + instance.label

        def body(role="db", size=VOLUME_MB, volume_id=instance.volume_id,
                 **disk):
            reserved = {"type": "SCALAR", "role": role, "reservation": {}}
            return {"host": "h", "resources": [
                {"name": "cpus", "scalar": {"value": 1}, **reserved},
                {"name": "mem", "scalar": {"value": 64}, **reserved},
                {"name": "ports", **reserved, "type": "RANGES",
                 "ranges": {"range": [{"begin": 80, "end": 80}]}},
                {"name": "disk", "scalar": {"value": size}, **reserved,
                 "disk": {"persistence": {"id": volume_id}, **disk}}]}

        for status, text, request in (
                (200, '"keep"', body()),
                (409, "already has the volume", body(volume_id="db_a#data#x")),
                (422, "its role db", body(role="web")),
                (422, "not a root volume of 8", body(size=9)),
                (422, "not a root volume", body(source={
                    "type": "PATH", "path": {"root": "/p"}})),
                (422, "no place for", body(volume_id="data")),
                (422, "lack one", {"host": "h",
                                   "resources": body()["resources"][:3]}),
                (422, "/resources", {"host": "h", "resources": [7]}),
                (422, "/host", {"resources": []})):
            answer = self.call("PUT", target, request)
            self.assertEqual(answer.status, status, answer.text)
            self.assertIn(text, answer.text)
        self.assertEqual(self.call("PUT", target + "x", body()).status, 400)

    def old_files(self):
        """What Mesos finds, but for its agent id and the volumes' data."""
        paths = [each.directory for each in self.instances]
        for name in ("meta", "slaves", "provisioner"):
            paths += [self.work / name, *(self.work / name).rglob("*")]
        return {path: (path.lstat().st_mode, path.lstat().st_uid,
                       path.is_file() and path.read_bytes())
                for path in paths if path != self.work / "meta/slaves/latest"}

    def test_counters_survive_a_move_the_way_back_and_a_second_move(self):
        self.count_under_mesos(10)
        self.check_refusals()
        before = self.old_files()
        self.assertIn("adopt-instances old-host", self.adopt())
        self.assertIn("already adopted", self.adopt())
        self.check_records_that_do_not_fit()
        self.start_agent()
        self.assertIn("mesos scale /db/c.d 1",
                      self.migrate("adopt-instances", HOST))
        self.scale(1)
        await_true("all count", lambda: self.counts() == {11})
        self.await_deployments()
        (task,) = self.call("GET", "/v2/apps/db/a/tasks").json["tasks"]
        self.assertEqual(
            (task["ports"], task["localVolumes"][0]["persistenceId"]),
            ([FIRST_PORT], self.instances[0].volume_id))

        self.give_back("--precheck")
        self.assertIn("an agent still runs", self.give_back(status=1))
        self.stop_agent(signal.SIGTERM)
        self.assertIn("still uses a sandbox", self.give_back(status=1))
        self.start_agent()
        self.scale(0)
        self.await_deployments()
        self.stop_agent(signal.SIGUSR1)
        self.old.instances.pop()
        self.assertIn(self.instances[-1].volume_id, self.give_back(status=1))
        self.old.instances = self.instances
        self.give_back("--dry_run")
        # A killed agent leaves such files, and Mesos allows only directories.
        containers = self.agent.folder / "run/containers"
        (containers / "of-mesos").mkdir()
        for name in ("a.container", "a.exit", "b.container~"):
            (containers / name).touch()
        (containers / "other.container").write_text("1\nowner another\n")
        self.assertIn("other.container, which belongs to", self.give_back())
        self.assertEqual(sorted(os.listdir(containers)),
                         ["of-mesos", "other.container"])
        self.assertEqual(self.old_files(), before)
        self.assertTrue(self.sandbox.is_dir())
        self.assertEqual(os.listdir(self.work / "meta/slaves"), ["old-S0"])
        self.assert_agent_refuses()

        self.count_under_mesos(20)
        self.scale(1)  # Too early: the instances wait for their volumes.
        self.assertIn("has not moved",
                      self.call("GET", "/v2/quorate/apps/db/a").text)
        self.adopt()
        self.start_agent()
        await_true("all count again", lambda: self.counts() == {21})
        self.assertEqual(
            set((self.work / "volumes/roles/db").iterdir()),
            {each.directory for each in self.instances if not each.source})


if __name__ == "__main__":
    unittest.main()

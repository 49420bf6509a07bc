"""Upgrades a busy cluster of the previous release, and downgrades it again."""

import os
import pathlib
import shutil
import tempfile
import unittest

from prod.e2e.formats import released
from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.images import registry, single_agent
from prod.local import cluster as local
from prod.local import http_client, processes

NEW = RUNFILES / "prod"
SMALL = {"cpus": 0.05, "mem": 64}
# The page names the process, so a restart of any kind changes it.
SERVE = ("echo $MESOS_TASK_ID $$ $(date +%s%N) > index.html; "
         "exec busybox httpd -f -p $PORT0")
CHECK = {"intervalSeconds": 1, "timeoutSeconds": 20, "delaySeconds": 0,
         "gracePeriodSeconds": 60, "maxConsecutiveFailures": 3}
HTTP_CHECK = {**CHECK, "protocol": "MESOS_HTTP"}
COMMAND_CHECK = {**CHECK, "protocol": "COMMAND",
                 "command": {"value": "test -e index.html"}}


def setUpModule():
    global OLD
    OLD = released.programs()  # Before the network is gone.
    single_agent.isolate_or_skip()


class RollingUpgradeTest(unittest.TestCase):
    ZOOKEEPER = False

    def setUp(self):
        self.folder = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        base = free_base_port(16)
        self.layout = local.Layout(
            base_port=base, zookeeper=self.ZOOKEEPER, zk_port=base + 6,
            agent_flags=("--containerizers=docker,mesos",
                         "--executor_reregistration_timeout=15secs"))
        self.cluster = local.LocalCluster(self.folder, None, self.layout)
        self.addCleanup(self.cluster.down)
        self.addCleanup(self.save_logs)
        self.addCleanup(self.cluster.shut_agents_down)
        self.ports = {"marathon": range(base + 7, base + 10),
                      "chronos": range(base + 10, base + 13)}
        self.frameworks = {
            (name, port): processes.Process(
                "%s%d" % (name, port), self.folder / ("%s%d" % (name, port)))
            for name, ports in self.ports.items() for port in ports}
        self.addCleanup(processes.stop, self.frameworks.values(), 5)
        self.upgraded = set()
        self.mesos = Client(seconds=180, output="answer", flags=[
            "--master=" + self.layout.url,
            *(f"--{name}={self.addresses(name)}" for name in self.ports)])

    def save_logs(self):
        if outputs := os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR"):
            for log in self.folder.glob("*/log"):
                shutil.copy(log, "%s/%s.%s.log" % (
                    outputs, type(self).__name__, log.parent.name))

    def addresses(self, name):
        return ",".join("%s:%d" % (HOST, port) for port in self.ports[name])

    def start_master(self, index, programs):
        self.cluster.bin = programs
        self.cluster.start_master(index)

    def start_agent(self, index, programs):
        """Replaces the programs in place, as a package does. Running executors
        then start the new helpers."""
        self.cluster.bin = self.cluster.agents[index].folder / "bin"
        self.cluster.bin.mkdir(parents=True, exist_ok=True)
        for program in programs.glob("mesos-*"):
            os.replace(shutil.copy(program, self.cluster.bin / "new"),
                       self.cluster.bin / program.name)
        self.cluster.agents[index].stop(10)
        self.cluster.start_agent(index)

    def start_framework(self, name, port, programs):
        process = self.frameworks[name, port]
        store = ["--work_dir=%s/work" % process.folder,
                 "--peers=" + self.addresses(name)]
        process.start([
            str(programs / name), "--config_dir=", "--http_address=" + HOST,
            "--hostname=" + HOST, "--http_port=%d" % port,
            "--master=" + self.layout.url, *([] if self.ZOOKEEPER else store)])

    def call(self, name, method, path, body=None):
        return http_client.call((HOST, self.ports[name][0]), method, path, body)

    def await_answer(self, name, port, path):
        await_true("%s on port %d serves" % (name, port),
                   lambda: http_client.try_request(
                       (HOST, port), "GET", path).status == 200, 120)

    def await_cluster(self):
        await_true("the masters are healthy", lambda:
                   not self.mesos.run("quorum", status=None).returncode)
        self.cluster.await_agents(120)
        for name, port in self.frameworks:
            self.await_answer(name, port, "/v2/apps" if name == "marathon"
                              else "/v1/scheduler/jobs")

    def start_previous_release(self):
        if self.ZOOKEEPER:
            self.cluster.start_zookeeper()
        for index in range(self.layout.masters):
            self.start_master(index, OLD)
        for index in range(self.layout.agents):
            self.start_agent(index, OLD)
        for name, port in self.frameworks:
            self.start_framework(name, port, OLD)
        self.await_cluster()

    def deploy_apps(self):
        server = registry.Registry(self.folder / "registry")
        self.addCleanup(server.stop)
        image = server.push("busybox", [registry.busybox_layer()])
        apps = {
            "plain": {"instances": 2, "constraints": [["rack", "UNIQUE"]],
                      "healthChecks": [COMMAND_CHECK]},
            "image": {"container": {"type": "DOCKER",
                                    "docker": {"image": image}}},
            "db/resident": {
                "cmd": "echo started >> data/starts; " + SERVE, "role": "db",
                "container": {"type": "MESOS", "volumes": [{
                    "containerPath": "data", "mode": "RW",
                    "persistent": {"size": 8}}]}},
        }
        for name, fields in apps.items():
            self.call("marathon", "PUT", "/v2/apps/" + name, {
                **SMALL, "cmd": SERVE, "healthChecks": [HTTP_CHECK], **fields})
        self.call("marathon", "POST", "/v2/pods", {"id": "/pod", "containers": [
            {"name": "only", "resources": SMALL,
             "exec": {"command": {"shell": "exec sleep 3600"}}}]})
        self.await_deployments()

    def await_deployments(self):
        await_true("all deployments end",
                   lambda: not self.call("marathon", "GET", "/v2/deployments"),
                   180)

    def start_jobs(self):
        """The first runs throughout the upgrade, and the second follows it."""
        self.call("chronos", "POST", "/v1/scheduler/iso8601", {
            **SMALL, "name": "long", "schedule": "R/2100-01-01T00:00:00Z/P1D",
            "command": "echo run >> {0}/runs; until [ -e {0}/gate ]; do "
                       "sleep 1; done".format(self.folder)})
        self.call("chronos", "POST", "/v1/scheduler/dependency", {
            **SMALL, "name": "next", "command": "true", "parents": ["long"]})
        self.call("chronos", "PUT", "/v1/scheduler/job/long")
        await_true("the job runs", (self.folder / "runs").exists)

    def running_tasks(self):
        port = self.layout.master_port(self.cluster.await_leader())
        return {task["id"] for task in local.get_json(port, "/tasks")["tasks"]
                if task["state"] == "TASK_RUNNING"}

    def pages(self):
        """What each instance of an app serves."""
        return {task["id"]: http_client.fetch(
                    "http://%s:%d/" % (HOST, task["ports"][0])).text
                for task in self.call("marathon", "GET", "/v2/tasks")["tasks"]
                if task["appId"] != "/pod"}

    def expect_replacement(self, port, programs):
        change = self.upgraded.add if programs == NEW else self.upgraded.remove
        change("%s:%d" % (HOST, port))
        self.await_cluster()
        self.assertEqual(self.pages(), self.first_pages)
        await_true("the same tasks run",
                   lambda: self.running_tasks() == self.first_tasks)
        daemons = self.mesos.json("version --daemons")["daemons"]
        self.assertEqual([daemon.get("error") for daemon in daemons],
                         [None] * 11)
        self.assertEqual(
            {d["address"] for d in daemons
             if not d["quorate_version"].startswith(released.RELEASE)},
            self.upgraded)

    def replace_daemons(self, programs):
        """One agent goes first and one last, so that each version of an agent
        meets each version of a master."""
        def replace_agent(index):
            self.start_agent(index, programs)
            self.expect_replacement(self.layout.agent_port(index), programs)

        replace_agent(0)
        leader = self.cluster.await_leader()
        for index in sorted(range(3), key=lambda index: index == leader):
            self.cluster.masters[index].stop(10)
            self.start_master(index, programs)
            self.expect_replacement(self.layout.master_port(index), programs)
        for (name, port), process in self.frameworks.items():
            process.stop(10)
            self.start_framework(name, port, programs)
            self.expect_replacement(port, programs)
        replace_agent(1)

    def expect_old_tasks_are_managed(self):
        (self.folder / "gate").touch()
        await_true("both jobs succeed", lambda: [
            (job["successCount"], job["errorCount"]) for job in
            self.call("chronos", "GET", "/v1/scheduler/jobs")] == [(1, 0)] * 2)
        self.assertEqual((self.folder / "runs").read_text(), "run\n")
        self.assertEqual(self.pages(), self.first_pages)

        # The health check of an old task still has it replaced.
        sick = next(task for task in self.first_pages if "plain" in task)
        self.mesos("exec", sick, "rm", "index.html")
        await_true("it ends", lambda: sick not in self.running_tasks(), 120)
        self.call("marathon", "DELETE", "/v2/pods/pod")
        for app in "plain", "image", "db/resident":
            self.call("marathon", "POST", "/v2/apps/%s/restart" % app)
        self.await_deployments()
        await_true("all old tasks end",
                   lambda: self.first_tasks.isdisjoint(self.running_tasks()))
        self.assertEqual(len(self.pages()), 4)
        self.assertEqual(
            self.mesos("exec", "db/resident", "cat", "data/starts"),
            "started\n" * 2)

    def test_released_frameworks_replicate_and_keep_the_history(self):
        def restart(*releases):
            processes.stop(self.frameworks.values(), 10)
            for name, ports in self.ports.items():
                for port, programs in zip(ports, releases):
                    self.start_framework(name, port, programs)
            self.await_cluster()

        def create(name):
            self.call("marathon", "POST", "/v2/apps",
                      {"id": name, "cmd": "true", "instances": 0})
            self.call("chronos", "POST", "/v1/scheduler/iso8601", {
                "name": name, "command": "true",
                "schedule": "R/2099-01-01T00:00:00Z/P1D"})

        self.start_previous_release()
        restart(OLD, NEW, NEW)
        # The first instance gets all requests, and must be a standby.
        for name, ports in self.ports.items():
            self.frameworks[name, ports[0]].stop(10)
            self.await_answer(name, ports[1], "/quorate/history")
            self.start_framework(name, ports[0], OLD)
            self.await_answer(name, ports[0], "/quorate/history")
        create("early")
        events = self.mesos("events")
        self.assertRegex(events, "(?s)/early +created.*job:early +created")
        restart(OLD, OLD, OLD)
        self.assertEqual(self.mesos("events"), events)
        create("late")
        events = self.mesos("events")
        self.assertRegex(events, "(?s)/late +created.*job:late +created")
        restart(NEW, NEW, NEW)
        self.assertEqual(self.mesos("events"), events)

    def test_tasks_apps_jobs_and_volumes_are_kept(self):
        self.start_previous_release()
        self.deploy_apps()
        self.start_jobs()
        await_true("all tasks run", lambda: len(self.running_tasks()) == 6)
        self.first_tasks, self.first_pages = self.running_tasks(), self.pages()
        self.assertEqual(len(self.first_pages), 4)
        for programs in NEW, OLD, NEW:
            self.replace_daemons(programs)
        self.expect_old_tasks_are_managed()


class WithZooKeeperTest(RollingUpgradeTest):
    ZOOKEEPER = True

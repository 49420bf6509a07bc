"""Logs and exec at each step of an upgrade from a release without tickets."""
import json
import subprocess

from prod.e2e.formats import released
from prod.e2e.harness.harness import await_true
from prod.e2e.security.secured_cluster import PROGRAMS, SecuredClusterTest
from prod.local import cluster as local


class UpgradeTest(SecuredClusterTest):
    FRAMEWORKS = ("marathon",)
    SERVERS = released.programs(released.VERSION_3)

    def mesos(self, programs, *arguments):
        return subprocess.run(
            [programs / "mesos", *arguments], capture_output=True, text=True,
            env={**self.client_environment(), "MESOS_MASTER": self.layout.url,
                 "MESOS_MARATHON": f"{local.HOST}:{self.layout.marathon_port}"})

    def check_commands(self):
        await_true("the app runs", lambda: self.running("web"))
        output = f"/quorate/tasks/{self.running('web')[0]['id']}/stdout"
        await_true("Marathon reads the log", lambda: "hello" in self.ask(
            self.layout.marathon_port, output + "?offset=0", self.admin).text)
        for programs in PROGRAMS, self.SERVERS:
            for command in ("exec", "/web", "echo", "hello"), ("logs", "/web"):
                done = self.mesos(programs, *command)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertIn("hello", done.stdout)

    def replace(self, process, programs, start):
        process.stop(30)
        self.cluster.bin = programs
        start(0)
        self.cluster.await_leader()
        self.cluster.await_agents()
        self.check_commands()

    def test_every_mix_of_master_agent_and_command_line(self):
        app = self.folder / "app.json"
        app.write_text(json.dumps({"id": "/web", "cpus": 0.1, "mem": 32,
                                   "cmd": "echo hello; sleep 1000"}))
        self.mesos(PROGRAMS, "deploy", app).check_returncode()
        self.check_commands()
        cluster = self.cluster
        self.replace(cluster.masters[0], PROGRAMS, cluster.start_master)
        agent_id = self.running("web")[0]["slave_id"]
        ticket = self.ask(self.master, "/tickets/logs?agent_id=" + agent_id,
                          self.admin).json["ticket"]
        for port, status in (self.agent, 200), (self.master, 401):
            self.assertEqual(self.ask(port, "/state", {
                "Authorization": "Bearer " + ticket}).status, status)
        self.replace(cluster.agents[0], PROGRAMS, cluster.start_agent)
        self.replace(cluster.masters[0], self.SERVERS, cluster.start_master)

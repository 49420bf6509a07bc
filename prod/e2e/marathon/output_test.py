"""Merged logs, syslog and usage, on two agents."""

import datetime
import json
import select
import shutil
import signal
import socket
import subprocess
import time
import unittest

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.local import cluster as local

# Each line names the time at which it was written.
TALK = ("for i in 1 2 3; do echo request $i $(date +%s.%N); sleep .2; "
        "echo Error $i $(date +%s.%N) >&2; sleep .2; done")


def written(text):
    return [float(line.split()[-1]) for line in text.splitlines()
            if not line.startswith("mesos: ")]


class OutputTest(unittest.TestCase):
    def setUp(self):
        self.syslog = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        self.syslog.bind((HOST, 0))
        self.syslog.settimeout(30)
        self.folder = new_folder()
        base = free_base_port(8)
        layout = local.Layout(
            masters=1, base_port=base, marathon_port=base + 7,
            master_flags=("--allocation_interval=50ms",),
            agent_flags=("--container_log_max_size=64KB",
                         "--container_log_syslog=udp://%s:%d"
                         % self.syslog.getsockname()))
        self.cluster = local.LocalCluster(
            self.folder, RUNFILES / "prod", layout,
            with_frameworks=("marathon",))
        self.addCleanup(self.cluster.down)
        self.cluster.up()
        self.mesos = Client(flags=["--master=" + layout.url],
                            output="interleaved")
        self.relayed = self.mesos.but(flags=[f"--marathon={HOST}:{base + 7}"])

    def deploy(self, name, rack, script, **labels):
        self.mesos("deploy -", stdin={
            "id": name, "cmd": script + "; exec sleep 600", "cpus": 0.1,
            "env": {"MESOS_TASK_ID": "another"},
            "mem": 64, "constraints": [["rack", "CLUSTER", rack]],
            "labels": {"QUORATE_DEPLOY_MIN_UPTIME_SECONDS": "2", **labels}})

    def test_lines_are_merged_by_time_and_filtered(self):
        self.deploy("/shop/web", "r1", TALK)
        self.assertRegex(self.syslog.recv(999).decode(),
                         r"^<30>.* shop_web\.\w{8}\[\d+\]: request 1")
        self.deploy("/shop/db", "r2", TALK)
        self.deploy("/shop/web", "r1", TALK + "; true")
        for mesos in self.mesos, self.relayed:
            times = written(mesos("logs shop/web shop/db --since=1h"))
            self.assertEqual(len(times), 18)
            self.assertEqual(times, sorted(times))
            self.assertEqual(written(mesos("logs shop/web")), times[12:])
            since, until = (
                datetime.datetime.fromtimestamp(times[i] - 0.05)
                .astimezone().isoformat() for i in (3, 9))
            self.assertEqual(times[3:9], written(mesos(
                "logs shop/web shop/db --since", since, "--until", until)))
            self.assertEqual(times[1:6:2] + times[13::2],
                             written(mesos("logs shop/web --search=eRROR")))
        apart = self.mesos.but(output="both")
        self.assertNotIn("Error", apart.run("logs shop/web -t").stdout)
        for line in apart.run("logs shop/db -t --json").stdout.splitlines():
            item = json.loads(line)
            self.assertAlmostEqual(
                datetime.datetime.fromisoformat(item["time"]).timestamp(),
                float(item["line"].split()[-1]), delta=0.15)
        for flags in "--until=x", "--since=1m --until=2m", "--search=":
            self.mesos("logs shop/web " + flags, status=2)

        # A file of release 3.2 has no times.
        for each in self.folder.glob("agent2/work/slaves/**/.*.times"):
            each.unlink()
        old = self.mesos("logs shop/db --since=1h")
        self.assertEqual(sorted(written(old)), times[6:12])
        self.assertIn("has no times", old)

        self.cluster.agents[1].signal(signal.SIGSTOP)
        self.addCleanup(self.cluster.agents[1].signal, signal.SIGCONT)
        began = time.monotonic()
        with subprocess.Popen(
                self.mesos.argv("logs shop/web shop/db --timeout=8s"),
                text=True, stdout=subprocess.PIPE,
                stderr=subprocess.PIPE) as logs:
            self.assertRegex(logs.stdout.readline(), r"^\[web .*\] request 1")
            self.assertLess(time.monotonic() - began, 6)
            notes = logs.communicate()[1]
            self.assertIn(HOST + " does not answer", notes)
            self.assertIn("are missing; --timeout", notes)
            self.assertNotIn("cannot read", notes)
        self.assertEqual(logs.returncode, 1)

    def test_services_follow_each_other_in_a_pipe(self):
        for name, rack in ("web", "r1"), ("db", "r2"):
            self.deploy("/shop/" + name, rack, "echo one; printf two",
                        QUORATE_COMPOSE_SERVICE=name)
        part = r"mesos: .*\n\[{0} .*\] one\n\[{0} .*\] two\n"
        for mesos in self.mesos, self.relayed:
            self.assertRegex(mesos("logs shop"),
                             part.format("db") + part.format("web"))

    def start(self, words):
        command = self.enterContext(subprocess.Popen(
            self.mesos.argv(words), stdout=subprocess.PIPE, bufsize=0))
        self.addCleanup(command.kill)
        return command

    def next_line(self, command):
        self.assertTrue(select.select([command.stdout], [], [], 60)[0])
        return command.stdout.readline().decode()

    def test_a_line_without_an_end_is_followed(self):
        self.deploy("/db", "r1", "printf waiting; until test -e "
                    f"{self.folder}/go; do sleep .1; done; echo; echo ready")
        logs = self.start("logs -f db")
        self.assertRegex(self.next_line(logs), r"\] waiting$")
        (self.folder / "go").touch()
        self.assertRegex(self.next_line(logs), r"\] ready$")

        self.deploy("/db", "r2", "echo ready")
        for each in self.folder.glob("agent1/work/slaves/**/stdout"):
            each.unlink(missing_ok=True)
        found = self.mesos("logs db --search=ready")
        self.assertIn("their output was deleted", found)
        self.assertNotIn("cannot read", found)

    def test_a_command_follows_marathon_to_another_port(self):
        file = self.folder / "app.json"
        file.write_text(json.dumps({
            "id": "/late", "cmd": "sleep 600", "cpus": 0.1, "mem": 32,
            "healthChecks": [{"protocol": "COMMAND", "intervalSeconds": 1,
                              "delaySeconds": 0, "command": {
                                  "value": f"test -e {self.folder}/go"}}]}))
        deploy = self.start(f"deploy --no-verify {file}")
        await_true("it is deploying", lambda: "/late" in self.mesos("apps"))
        (marathon,) = self.cluster.frameworks
        marathon.stop(30)
        marathon.port = free_base_port(1)
        marathon.launch(RUNFILES / "prod", self.cluster.layout.url)
        (self.folder / "go").touch()
        self.assertEqual(deploy.wait(90), 0, deploy.stdout.read())

    def test_times_are_rotated_with_their_lines(self):
        self.deploy("/big", "r1", "seq 20000; sleep 1; date +%s.%N; "
                    "seq 20001 40000")
        lines = self.mesos.but(output="answer")("logs big").split()
        since = datetime.datetime.fromtimestamp(float(lines[20000]) - 0.5)
        self.assertEqual(lines[20000:], self.mesos(
            "logs big --since", since.astimezone().isoformat()).split())
        self.assertEqual(self.mesos("logs big --search=999 --tail=2").split(),
                         ["39998", "39999"])

    def test_usage_is_real_and_outlasts_the_agent(self):
        self.deploy("/busy", "r1", "timeout 90 python3 -c 'import time\n"
                    "kept = b\"x\" * 30_000_000\n"
                    "while True: sum(range(10**5)); time.sleep(.01)'")
        usage = self.mesos.but(output="both").json("stats")
        (busy,) = usage["services"]
        self.assertGreater(busy["now"]["cpus"], 0.01)
        self.assertGreater(busy["now"]["mem_bytes"], 30e6)
        self.assertEqual(busy["now"]["cpus_reserved"], 0.1)
        self.assertEqual(len(usage["hosts"]), 2)
        for host in usage["hosts"]:
            for key in "cpus", "mem_bytes", "disk_bytes":
                self.assertGreater(host["now"][key], 0)
                self.assertLess(host["now"][key], host["total"][key] * 1.1)
            disk = shutil.disk_usage(self.folder)
            self.assertAlmostEqual(
                host["now"]["disk_bytes"] / host["total"]["disk_bytes"],
                disk.used / (disk.used + disk.free), delta=0.02)
        self.assertRegex(self.relayed("stats busy"), r"/busy +1 .* 64 MiB")
        await_true("the history is stored",
                   (self.folder / "agent1/work/usage_history").exists)
        self.mesos("scale busy 0")
        self.cluster.agents[0].stop(30)
        self.cluster.start_agent(0)
        await_true("the history is back", lambda: " MiB" in self.mesos(
            "stats busy --since=1h", status=None), seconds=15)
        self.assertIn("no host", self.mesos("stats host:none", status=1))


if __name__ == "__main__":
    unittest.main()

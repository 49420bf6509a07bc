"""`./dev up --secure`, and the commands that it suggests, as printed."""

import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.packages import tutorial
from prod.local import cluster as local
from prod.local import http_client


class UpTest(unittest.TestCase):
    def cluster(self, *arguments):
        done = subprocess.run(
            [sys.executable, "-B", "-m", "prod.local.cluster",
             "--folder=.local", "--binaries=%s" % (RUNFILES / "prod"),
             *arguments], cwd=self.directory, capture_output=True, text=True,
            env={"PATH": "/usr/bin:/bin", "PYTHONPATH": str(RUNFILES)})
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def shell(self, script):
        return subprocess.run(
            ["bash", "-ec", ". .local/env\n" + script],
            cwd=self.directory, stdout=subprocess.PIPE, text=True,
            timeout=120).stdout

    def test_a_deposed_master_remains_a_follower(self):
        """A slow disk can depose a leader, and nothing would restart it."""
        folder = self.enterContext(tempfile.TemporaryDirectory())
        cluster = local.LocalCluster(
            folder, RUNFILES / "prod",
            local.Layout(base_port=free_base_port(8), agents=1))
        self.addCleanup(cluster.down)
        old = cluster.up()
        master = cluster.masters[old]
        master.signal(signal.SIGSTOP)
        try:
            await_true("another master leads",
                       lambda: cluster.leader() not in (None, old))
        finally:
            master.signal(signal.SIGCONT)
        await_true("it stands by", lambda: "standing by" in master.log_tail())
        self.assertTrue(master.running())

    @rights.needs("cluster-network")
    def test_two_agents_of_one_machine_share_the_cluster_network(self):
        self.directory = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        port = free_base_port(5)
        self.addCleanup(self.cluster, "down", "--wipe")
        self.cluster("up", "--masters=1", "--base-port=%d" % port,
                     "--marathon-port=%d" % (port + 4), "--chronos-port=0",
                     "--haproxy-port=0", "--dns-port=0")
        reached = self.directory / "reached"
        answer = http_client.request((HOST, port + 4), "PUT", "/v2/apps", [
            {"id": name, "cmd": command, "networks": [{"name": "/shop"}],
             "constraints": [["rack", "CLUSTER", rack]]}
            for name, rack, command in (
                ("/shop/db", "r1", "busybox nc -ll -p 5432 -e true"),
                ("/shop/web", "r2", "until bash -c ': </dev/tcp/db/5432'; "
                 "do sleep 0.2; done; touch %s; sleep 600" % reached))])
        self.assertLess(answer.status, 300, answer.text)
        await_true("web reaches db", reached.exists)
        self.cluster("down")
        for listing in (["ip", "link"], ["/usr/sbin/nft", "list", "tables"]):
            self.assertNotIn(b"quorate", subprocess.check_output(listing))

    def test_the_overviews_app_runs_beside_an_installed_agent(self):
        if not all(map(local.port_is_free, (5050, 5051, 8080))):
            self.skipTest("the default ports need a network namespace")
        self.directory = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(socket.create_server((HOST, 5051)))
        self.addCleanup(self.cluster, "down", "--wipe")
        self.cluster("up", "--dns-forwarders=none")
        post, read = re.search(
            r"read its output:\n\n(.*\n.*\n)((?:    .*\n)+)",
            (RUNFILES / "docs/mesos/overview.md").read_text()).groups()
        subprocess.run(["bash", "-ec", post], check=True)
        await_true("the output shows", lambda: subprocess.run(
            ["bash", "-ec", read], cwd=self.directory, text=True,
            stdout=subprocess.PIPE).stdout.endswith("\nhello\n"))

    def test_secure_cluster(self):
        self.directory = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        port = free_base_port(7)
        marathon, chronos, haproxy, _, service = range(port + 2, port + 7)
        self.addCleanup(self.cluster, "down", "--wipe")
        printed = self.cluster(
            "up", "--secure", "--masters=1", "--agents=1",
            "--base-port=%d" % port, "--marathon-port=%d" % marathon,
            "--chronos-port=%d" % chronos, "--haproxy-port=%d" % haproxy,
            "--dns-port=%d" % port, "--dns-forwarders=none")

        curl = re.search(r"`(curl -K .*)`", printed)[1] + " -fsS "
        for page in (re.search(r"web UI is at (https://\S+)", printed)[1],
                     "https://%s:%d/ui/" % (HOST, marathon),
                     "https://%s:%d/" % (HOST, chronos)):
            self.assertIn("<html", self.shell(curl + page))
        for where in ("%d/state" % port, "%d/state" % (port + 1),
                      "%d/v2/apps" % marathon,
                      "%d/v1/scheduler/jobs" % chronos):
            self.assertEqual("401", self.shell(
                "curl -sk -o /dev/null -w '%%{http_code}' https://%s:%s"
                % (HOST, where)), where)

        output = self.shell(re.search(r"Run a command.*\n(.*)", printed)[1])
        self.assertIn("TASK_FINISHED", output)
        self.assertIn("hello\n", output)
        self.shell(
            curl + "-H 'Content-Type: application/json' "
            + """-d '{"name":"tick","command":"date","schedule":"R//PT1M"}' """
            + "https://%s:%d/v1/scheduler/iso8601" % (HOST, chronos))
        self.assertIn("tick", self.shell("mesos jobs"))
        self.assertIn("healthy", self.shell("mesos quorum"))

        (self.directory / "web.json").write_text(
            tutorial.file_content("web.json").replace("10000", str(service)))
        self.shell("mesos deploy web.json")
        await_true("HAProxy serves the app", lambda: "version 1" in self.shell(
            "curl -H 'Host: web.example.com' %s:%d" % (HOST, haproxy)))
        await_true("DNS names the app", lambda: self.shell(
            "dig +short -p %d @127.0.1.53 _web._tcp.marathon.mesos SRV" % port
        ).count(".mesos.") == 3)
        await_true("DNS names Chronos", lambda: self.shell(
            "dig +short -p %d @127.0.1.53 chronos.mesos" % port) == HOST + "\n")
        # The alert CertificateExpiresSoon needs these names.
        for name, where in (("mesos", "%d/metrics" % port),
                            ("marathon", "%d/metrics/prometheus" % marathon),
                            ("chronos", "%d/metrics/prometheus" % chronos)):
            self.assertIn("\n%s_tls_certificate_expiry_time_secs " % name,
                          self.shell("%shttps://%s:%s" % (curl, HOST, where)))
        self.assertIn("running already", self.cluster("up"))

"""The cluster network through upgrades, outages and mistakes in its setup."""

import shutil
import subprocess
import time
import unittest

from prod.e2e.cluster_network.fixture import NetworkCluster
from prod.e2e.harness import hosts
from prod.e2e.harness.harness import await_true
from prod.e2e.images.single_agent import isolate_or_skip

BLOCK = ("table ip test { chain block { type filter hook input priority 0; "
         "iifname eth0 udp dport 4799 drop; }; }")


def setUpModule():
    isolate_or_skip()
    hosts.require()


class FaultsTest(unittest.TestCase):
    def start(self):
        self.net = net = NetworkCluster(self.addCleanup)
        net.deploy(net.app("/shop/web", 0, "/shop"),
                   net.app("/shop/echo", 1, "/shop"))
        self.web = net.shell("/shop/web")
        self.caller = net.addresses("/shop/web")
        await_true("it answers", self.answers)
        return net

    def answers(self, **options):
        return self.caller in self.web.ask("echo", seconds=2, **options)

    def on(self, agent, *command):
        done = self.net.agents[agent].host.run(command)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def await_status(self, text):
        await_true(text, lambda: time.sleep(0.5) or text in self.net.status())

    def call_during(self, *arguments):
        with subprocess.Popen(self.net.operator.argv(*arguments)) as command:
            while command.poll() is None:
                self.assertIn(self.caller, self.web.ask("echo"))
                self.assertIn("172.20.", self.web.resolve("tasks.echo"))
                time.sleep(0.005)
        self.assertEqual(command.returncode, 0)

    def test_an_upgrade_and_a_drain_refuse_no_connection(self):
        net = self.start()
        address = self.web.resolve("echo")
        self.assertTrue(self.answers(udp=True, keep="udp"))
        self.call_during("restart", "/shop/echo")
        self.assertEqual(self.web.ask("echo", keep="udp").split(),
                         [net.addresses("/shop/echo"), self.caller])
        net.deploy({"id": "/shop/echo", "constraints": [], "instances": 2})
        self.assertEqual(
            len({task["host"] for task in net.tasks("/shop/echo")}), 2)
        self.call_during("drain", net.agents[1].ip)
        self.assertEqual(self.web.resolve("echo"), address)

    def test_traffic_outlives_the_control_plane_and_nothing_is_left(self):
        net = self.start()
        self.assertTrue(self.answers(keep="tcp"))
        net.marathon.stop(5)
        for machine in (net.master, *net.agents):
            machine.kill()
        self.assertIn(self.caller, self.web.ask("echo"))
        self.on(0, "nft", "flush ruleset; add table ip other")
        for agent in net.agents:
            agent.start()
        self.assertIn(self.caller, self.web.ask("echo", seconds=60))
        self.assertTrue(self.answers(keep="tcp"))

        net.agents[0].stop()
        net.remove_network(net.agents[0])
        self.assertEqual(self.on(0, "nft", "list tables"), "table ip other\n")
        self.assertNotIn("quorate", self.on(0, "ip", "link"))
        self.assertEqual(self.on(0, "ss", "-Hlun"), "")

    def test_status_names_the_hosts_of_a_bad_path(self):
        self.net = net = NetworkCluster(self.addCleanup)
        pair = "between %s and %s" % tuple(agent.ip for agent in net.agents)
        self.on(1, "nft", BLOCK)
        self.await_status(pair + "; open UDP port 4799")
        self.on(1, "ip", "link", "set", "eth0", "mtu", "1400")
        self.on(1, "nft", "delete table ip test")
        self.await_status("packets of 1500 bytes are lost " + pair)
        net.master.restart(cluster_network_mtu=1400)
        net.cluster.await_agents()
        self.await_status("network healthy")
        self.assertIn("mtu 1350", self.on(0, "ip", "link"))

    def test_an_overlapping_range_is_refused(self):
        self.net = net = NetworkCluster(self.addCleanup,
                                        cluster_network="10.200.0.0/14")
        message = "overlaps the host's route to 10.0.0.0/8 on eth0; give all"
        self.await_status(message)
        self.assertEqual(self.on(0, "nft", "list tables"), "")
        net.call("POST", "/v2/apps", net.app("/shop/web", 0, "/shop"))
        await_true("the launch fails", lambda: message in net.call(
            "GET", "/v2/apps/shop/web")["app"].get(
                "lastTaskFailure", {}).get("message", ""))
        net.master.restart(cluster_network="172.20.0.0/22")
        await_true("it runs", lambda: net.addresses("/shop/web"))

    def test_a_launch_says_that_the_network_is_off(self):
        net = NetworkCluster(self.addCleanup, cluster_network=None)
        net.call("POST", "/v2/apps", net.app("/shop/web", 0, "/shop"))
        await_true("the launch fails", lambda: "with --cluster_network=" in str(
            net.call("GET", "/v2/apps/shop/web")["app"].get("lastTaskFailure")))

    def confine_wg(self, refused="never"):
        """Ubuntu's wg may use no file outside /etc/wireguard."""
        tool = shutil.which("wg")
        real = shutil.copy(tool, self.net.folder / "real-wg")
        stand_in = self.net.folder / "wg"
        stand_in.write_text(f"""#!/bin/sh
            case "$*" in {refused}) echo refused by the test >&2; exit 1; esac
            for each in "$@" /dev/stdout /dev/stderr; do
              [ ! -f "$each" ] || {{ echo Permission denied >&2; exit 1; }}
            done
            [ "$1" != pubkey ] || [ -p /dev/stdin ] && exec {real} "$@"
            """)
        stand_in.chmod(0o755)
        subprocess.run(["mount", "--bind", stand_in, tool], check=True)
        self.addCleanup(subprocess.check_call, ["umount", "-l", tool])

    def test_a_network_that_would_not_come_up_replaces_none(self):
        net = self.start()
        self.confine_wg(refused="set\\ qwg*")
        net.master.restart(cluster_network_encryption="true")
        self.await_status("refused by the test")
        self.assertTrue(self.answers())

    def test_encryption_can_be_turned_on_under_running_tasks(self):
        net = self.start()
        self.on(1, "nft", BLOCK)
        self.assertFalse(self.answers())
        self.confine_wg()
        net.master.restart(cluster_network_encryption="true")
        await_true("it answers through WireGuard", self.answers)
        self.await_status("network healthy 172.20.0.0/16, encrypted")
        self.assertIn(" 0% packet loss", self.web.run(
            "ping -c 1 -M do -s 1362 tasks.echo"))
        for agent in net.agents:
            agent.kill()
        self.assertIn(self.caller, self.web.ask("echo"))
        net.remove_network(net.agents[0])
        self.assertNotIn("qwg", self.on(0, "ip", "link"))


if __name__ == "__main__":
    unittest.main()

"""What hosts with public addresses close and encrypt by themselves."""

import concurrent.futures
import re
import socket
import threading
import time
import unittest

from prod.e2e.cluster_network.fixture import ECHO, NetworkCluster
from prod.e2e.harness import cluster_on_hosts, hosts
from prod.e2e.harness.harness import await_true
from prod.e2e.images.single_agent import isolate_or_skip
from prod.local import http_client

OUTSIDER, BALANCER, TRUSTED = ("198.51.100.%d" % i for i in (1, 2, 3))
DROP = ("table ip test { chain block { type filter hook input priority 0; "
        "iifname %s udp dport %d drop; }; }")


def on(host, script):
    done = host.run(["sh", "-ec", script])
    assert done.returncode == 0, done.stderr
    return done.stdout


def setUpModule():
    isolate_or_skip()
    hosts.require()
    on(hosts.OPERATOR, "ip route add 203.0.113.0/24 dev bridge0")
    for address in OUTSIDER, BALANCER, TRUSTED:
        on(hosts.OPERATOR, f"ip address add {address} dev lo")


class PublicTest(unittest.TestCase):
    def make_public(self, agents):
        self.addCleanup(agents[0].cluster.network.unplug_all)
        for number, agent in enumerate(agents, 1):
            agent.host.ip = f"203.0.113.{number}"
            on(agent.host, f"""
                ip address add {agent.ip}/24 dev eth0
                ip route add 198.51.100.0/24 via {hosts.OPERATOR_IP}
                echo 0 >/proc/sys/net/ipv4/ip_forward""")

    def start(self, **flags):
        self.net = NetworkCluster(self.addCleanup, self.make_public, **flags)
        return self.net

    def report(self):
        master = self.net.master
        return cluster_on_hosts.get_json(master.ip, master.port,
                                         "/network") or {}

    def await_problem(self, text):
        await_true(text, lambda: time.sleep(0.5) or text in str(
            self.report().get("problems")), 120)

    def await_encrypted(self, encrypted):
        def holds():
            time.sleep(0.5)
            report = self.report()
            return (report.get("encrypted"), report.get("problems"),
                    "WireGuard" in str(report)) == (encrypted, [], False)

        await_true(f"encrypted: {encrypted}", holds, 120)

    def call_throughout(self, action):
        """New and open connections between the hosts are answered meanwhile."""
        done = threading.Event()

        def call():
            slowest = 0
            while not done.wait(0.02):
                start = time.monotonic()
                self.assertIn(self.caller, self.web.ask("echo"))
                self.assertIn(self.caller, self.web.ask("echo", keep="tcp"))
                slowest = max(slowest, time.monotonic() - start)
            print(f"the slowest calls took {slowest:.2f} s")

        with concurrent.futures.ThreadPoolExecutor() as pool:
            calls = pool.submit(call)
            try:
                action()
            finally:
                done.set()
            calls.result()

    def start_in_clear(self):
        net = self.start(cluster_network_encryption="false")
        net.deploy(net.app("/shop/web", 0, "/shop"),
                   net.app("/shop/echo", 1, "/shop"))
        self.web = net.shell("/shop/web")
        self.caller = net.addresses("/shop/web")
        await_true("it answers",
                   lambda: self.caller in self.web.ask("echo", seconds=2))
        return net

    def test_a_network_in_clear_starts_wireguard_without_failing_a_call(self):
        net = self.start_in_clear()
        host = net.agents[1].host

        def switch():
            on(host, f"nft '{DROP % ('eth0', 4800)}'")
            net.master.restart(cluster_network_encryption=None)
            self.await_problem("open UDP port 4800")
            # The handshake now succeeds, but the tunnel would still be cut.
            on(host, "nft 'delete table ip test; %s'"
               % (DROP % ('"qwg*"', 4799)))
            self.await_problem("from 203.0.113.1 reaches 203.0.113.2")
            time.sleep(15)  # Several trials pass.
            self.assertFalse(self.report()["encrypted"])
            on(host, "nft delete table ip test")
            self.await_encrypted(True)
            on(host, f"nft '{DROP % ('eth0', 4799)}'")
            net.master.restart()
            self.await_encrypted(True)
            on(host, "nft delete table ip test")

        def switch_back():
            net.master.restart(cluster_network_encryption="false")
            self.await_encrypted(False)
            await_true("WireGuard is gone",
                       lambda: "qwg" not in on(host, "ip link"))

        self.call_throughout(switch)
        self.assertIn(" 0% packet loss",
                      self.web.run("ping -c 1 -M do -s 1362 tasks.echo"))
        self.call_throughout(switch_back)

    def test_a_host_port_is_guarded_without_the_cluster_network(self):
        net = self.start(cluster_network=None, trusted_networks=TRUSTED)
        agent = net.agents[1]

        def admits(source, port=31000):
            try:
                socket.create_connection((agent.ip, port), 2,
                                         (source, 0)).close()
            except (TimeoutError, ConnectionRefusedError):
                return False
            return True

        app = net.app(
            "/locked", 1, cmd=ECHO.replace(", 7)", ", 31000)").replace(
                "socket.gethostbyname(socket.gethostname())", "1"),
            networks=[{"mode": "host"}], ports=[31000], requirePorts=True,
            healthChecks=[{"protocol": "TCP", "intervalSeconds": 1,
                           "maxConsecutiveFailures": 0}],
            labels={"HAPROXY_GROUP": "none",
                    "HAPROXY_0_BASIC_AUTH": "ann:$5$salt$" + "a" * 43})
        net.deploy(app)
        await_true("it is closed", lambda: not admits(OUTSIDER))
        self.assertTrue(admits(hosts.OPERATOR_IP))
        self.assertTrue(admits(TRUSTED))
        self.assertTrue(admits(OUTSIDER, agent.port))
        self.assertFalse(admits(BALANCER))

        # A standby passes on the report of a load balancer in this way.
        answer = http_client.request(
            (net.ip, 8080), "PUT", "/v2/quorate/balancers/edge",
            {"problems": []}, {"X-Forwarded-For": BALANCER})
        self.assertEqual(answer.status, 204, answer.text)
        await_true("the load balancer is admitted", lambda: admits(BALANCER))

        on(agent.host, "nft flush ruleset")
        await_true("it is closed again", lambda: not admits(OUTSIDER))
        agent.kill()
        self.assertFalse(admits(OUTSIDER))
        net.master.restart(trusted_networks=None)
        agent.start()
        await_true("the agent has the new list", lambda: not admits(TRUSTED))
        self.assertTrue(admits(BALANCER))
        self.assertFalse(admits(OUTSIDER))

        net.call("DELETE", "/v2/apps/locked")
        await_true("the rules are gone",
                   lambda: "quorate" not in on(agent.host, "nft list tables"))

    def test_a_network_card_that_is_added_later_forwards_nothing(self):
        net = self.start(cluster_network_encryption="false")
        net.deploy(net.app("/shop/echo", 1, "/shop"))
        host, mac = net.agents[1].host, "02:00:00:00:07:01"
        added = host.run(["ip", "link", "add", "link", "eth0", "name", "late0",
                          "address", mac, "up", "type", "macvlan"])
        if added.returncode != 0:
            self.skipTest("this kernel has no macvlan: " + added.stderr)
        on(host, """
            ip address add 192.168.7.1/24 dev late0
            ip route add 192.0.2.0/24 via 203.0.113.1
            nft 'table ip test {
              chain before { type filter hook forward priority -10; counter; }
              chain after { type filter hook forward priority 10; counter; }
            }'""")
        on(hosts.OPERATOR, f"""
            ip address add 192.168.7.2/24 dev bridge0
            ip neighbour add 192.168.7.1 lladdr {mac} dev bridge0
            ip route add 192.0.2.0/24 via 192.168.7.1
            bash -c 'echo >/dev/udp/192.0.2.1/9'""")

        def counts():
            return re.findall(r"packets (\d+)", on(host, "nft list table test"))

        await_true("the packet arrives", lambda: counts()[0] == "1")
        self.assertEqual(counts(), ["1", "0"])


if __name__ == "__main__":
    unittest.main()

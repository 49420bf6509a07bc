"""The tasks of docs/operating/hosts.md#settings on systemd hosts."""

import concurrent.futures
import json
import re
import sys
import time
import unittest

from prod.e2e.packages import founded, support
from prod.e2e.packages.founded import run
from prod.local import http_client

WEB = """services:
  web:
    image: %s
    init: true
    command: sh -c 'hostname >/tmp/index.html; exec httpd -f -h /tmp'
    ports: ['%d:80']
    deploy: {placement: {constraints: [node.labels.disk == ssd]}}
"""
MAKE_TUN = "mkdir -p /dev/net; mknod /dev/net/tun c 10 200"
ENCRYPTION = "master.cluster_network_encryption"


def call(port=8001):
    return http_client.try_request(("10.0.0.1", port), "GET", "/", timeout=20)


class SettingsTest(unittest.TestCase):
    def fails(self, command, status, text):
        output = run(self.first, command + " || echo status=$?")
        self.assertIn(f"status={status}", output)
        self.assertIn(text, output)

    def says(self, command, pattern):
        support.eventually(lambda: self.assertRegex(
            self.first.run(command + " 2>&1 || true"), pattern), 120)

    def under_load(self, command):
        """The same container must answer every request."""
        replies, began = [], time.monotonic()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            change = pool.submit(run, self.first, command)
            while not concurrent.futures.wait([change], 0.3).done:
                reply = call()
                replies.append((reply.status, reply.text))
        change.result()
        print(f"It took {time.monotonic() - began:.0f} s, with {len(replies)} "
              "requests", file=sys.stderr)
        self.assertEqual([status for status, _ in set(replies)], [200], replies)

    def add_host(self, number):
        host = self.site.boot(number)
        if number > 1:
            host.run("rm /etc/mesos-agent/insecure_registries")
        return host

    def a_host_gets_what_a_file_gave_another(self):
        self.says("mesos settings", "host2 lacks the agent.insecure_reg")
        run(self.first,
            f"mesos settings set agent.insecure_registries={founded.REGISTRY} "
            "agent.recovery_timeout=2weeks dns.ttl=3 chronos.cluster_name=a")
        self.says("mesos settings show agent.recovery_timeout",
                  "host1,host2 +mesos settings +2weeks")

    def labels_place_a_service(self):
        run(self.first, "mesos label set host2 disk=hdd zone=b")
        run(self.first, "(sleep 3; mesos label set host2 disk=ssd) & "
            "timeout 120 mesos deploy shop")
        self.says("mesos tasks", "host2")
        self.says("mesos agents", "disk.ssd")
        self.says("mesos events", "labels: set disk=ssd")
        support.eventually(lambda: self.assertEqual(call().status, 200))

    def wrong_values_change_nothing(self):
        command = "mesos settings set "
        self.fails(command + "agent.gc_dealy=1days", 1, "agent.gc_delay?")
        self.fails(command + "agent.gc_delay=soon", 3, "soon")
        self.fails(command + "marathon.http_port=8001", 3, "cannot have port")
        # The address is host2's, so only the restart on host1 can fail.
        self.fails(command + "haproxy.metrics_address=10.0.0.2:9111", 3,
                   "host1: ")
        self.assertEqual(call().status, 200)
        self.assertNotIn("9111", self.second.run(
            "ss -ltn; cat /etc/mesos-security/settings"))

    def a_host_without_its_renewer_fails_a_change(self):
        self.second.run("systemctl stop mesos-renew")
        try:
            self.fails("sleep 20; mesos settings set agent.gc_delay=4days", 3,
                       "host2 runs, but its mesos-renew does not report")
        finally:
            self.second.run("systemctl start mesos-renew")
        self.assertNotIn("4days", run(self.first, "mesos settings show agent"))

    def a_file_wins(self):
        self.second.run("echo 3days > /etc/mesos-agent/gc_delay; "
                        "echo rack:r1 > /etc/mesos-agent/attributes")
        self.fails("mesos settings set --host=host2 agent.gc_delay=2days", 3,
                   "overrides agent.gc_delay in /etc/mesos-agent/gc_delay")
        self.says("mesos status", "host2 overrides")
        self.second.run("cd /etc/mesos-agent; rm gc_delay; echo rack:r2 > "
                        "attributes; systemctl restart mesos-agent")
        self.says("mesos settings show agent.gc_delay", "host2 .* 2days")

    def marathon_moves(self):
        run(self.first, "mesos settings set marathon.http_port=8080")
        self.fails("mesos deploy old", 1, "set marathon.http_port=5080")
        # A cluster that release 3.2 has founded lacks the second setting.
        self.under_load("mesos settings unset marathon.http_port "
                        "marathon.yield_http_port")
        self.fails("mesos deploy old", 1, "set marathon.http_port=5080")
        self.under_load("mesos settings set marathon.yield_http_port=true "
                        "haproxy.max_connections=9000")
        self.says("mesos deploy --dry-run old", "Marathon, which moves to 5080")
        self.under_load("timeout 300 mesos deploy old")
        support.eventually(lambda: self.assertEqual(call(8080).status, 200))
        self.fails("mesos settings unset marathon.http_port", 3, "port 8080")
        for host in self.first, self.second:
            host.run("systemctl restart marathon")
        self.says("mesos apps", "/old/web")

    def encryption_is_switched(self):
        for host in self.first, self.second:
            host.run(MAKE_TUN)
        for value in True, False:
            run(self.first,
                f"mesos settings set {ENCRYPTION}={json.dumps(value)}")
            self.assertEqual(
                founded.ask(self.first, 5050, "/network")["encrypted"], value)
            support.eventually(lambda: self.assertEqual(call().status, 200))

    def a_master_joins_and_leaves(self):
        self.third = self.add_host(3)
        run(self.third, self.join)
        self.says("mesos settings show marathon.http_port",
                  "host1,host2,host3 +mesos settings +5080")
        self.under_load("mesos settings set master.cluster=shop & "
                        "sleep 5; mesos drain host3; wait $!")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            change = pool.submit(self.under_load,
                                 "mesos settings set master.cluster=store")
            self.says("mesos settings", "ing: set master.cluster=store")
            self.assertIn("waiting for the end of a change of settings",
                          run(self.third, "mesos leave"))
        change.result()

    def a_restored_host_has_the_settings(self):
        run(self.first, "mesos backup /root/cluster.backup")
        self.third.upload([self.first.root / "root/cluster.backup"])
        for host in self.first, self.second:
            self.site.cut_power(host)
        self.first = self.third
        run(self.first,
            "mesos restore cluster.backup --agents=lost --name=host2")
        self.says("mesos label", "host2 +disk=ssd zone=b")
        self.says("mesos settings show marathon.http_port", "settings +5080")

    def a_cluster_is_founded_with_encryption(self):
        self.site.cut_power(self.first)
        self.first = self.add_host(4)
        self.assertIn("WireGuard encrypts",
                      run(self.first, MAKE_TUN + "; mesos init --encrypt"))
        self.says("mesos settings", ENCRYPTION + " +all +true")

    def test_the_manual(self):
        self.site = self.enterContext(founded.Site(founded.layers("wireguard")))
        self.first = self.add_host(1)
        output = run(self.first, "mesos init")
        self.assertIn(ENCRYPTION, output)
        self.join = re.findall(r"mesos join \S+", output)[0]
        self.second = self.add_host(2)
        run(self.second, self.join)
        founded.write(self.first, {
            "shop/compose.yaml": WEB % (founded.BUSYBOX, 8001),
            "old/compose.yaml": WEB % (founded.BUSYBOX, 8080)})
        for step in (self.a_host_gets_what_a_file_gave_another,
                     self.labels_place_a_service,
                     self.wrong_values_change_nothing,
                     self.a_host_without_its_renewer_fails_a_change,
                     self.a_file_wins,
                     self.marathon_moves, self.a_master_joins_and_leaves,
                     self.encryption_is_switched,
                     self.a_restored_host_has_the_settings,
                     self.a_cluster_is_founded_with_encryption):
            with self.subTest(step.__name__):
                step()


if __name__ == "__main__":
    unittest.main()

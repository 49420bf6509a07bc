"""Hosts with public addresses encrypt the cluster network by themselves."""

import time
import unittest

from prod.e2e.cluster_network.fixture import RANGE
from prod.e2e.harness import cluster_on_hosts, hosts
from prod.e2e.harness.harness import await_true, new_folder
from prod.e2e.images.single_agent import isolate_or_skip
from prod.local.cluster import unmount_below


def setUpModule():
    isolate_or_skip()
    hosts.require()


class PublicTest(unittest.TestCase):
    def await_network(self, master, subnets, encrypted, warns=False):
        def holds():
            report = cluster_on_hosts.get_json(master.ip, master.port,
                                               "/network") or {}
            return (len(report.get("subnets", ())), report.get("encrypted"),
                    report.get("problems"),
                    "in clear; open UDP port 4800" in str(report)) == (
                        subnets, encrypted, [], warns)

        await_true(f"{subnets} subnets, encrypted: {encrypted}", holds, 120)

    def test_the_second_public_host_starts_wireguard(self):
        folder = new_folder()
        cluster = cluster_on_hosts.Cluster(folder, masters=1)
        self.addCleanup(unmount_below, folder)
        self.addCleanup(cluster.down)
        for number, agent in enumerate(cluster.agents, 1):
            agent.host.ip = f"203.0.113.{number}"
            agent.host.run(["ip", "address", "add", agent.host.ip + "/24",
                            "dev", "eth0"]).check_returncode()
        master, (first, second) = cluster.masters[0], cluster.agents
        master.start(cluster_network=RANGE)
        first.start()
        self.await_network(master, subnets=1, encrypted=False)

        second.start()
        self.await_network(master, subnets=2, encrypted=True)
        show = ["wg", "show", "all", "latest-handshakes"]
        await_true("the hosts have shaken hands", lambda: any(
            int(line.split()[-1]) > 0
            for line in first.host.run(show).stdout.splitlines()))

        master.restart()
        self.await_network(master, subnets=2, encrypted=True)

        master.restart(cluster_network_encryption="false")
        self.await_network(master, subnets=2, encrypted=False)

        # A network that a leader finds in clear, as after an upgrade, stays so.
        master.restart(cluster_network_encryption=None)
        self.await_network(master, subnets=2, encrypted=False, warns=True)
        second.stop()
        second.start()
        time.sleep(10)  # The agents report, and several sweeps pass.
        self.await_network(master, subnets=2, encrypted=False, warns=True)


if __name__ == "__main__":
    unittest.main()

"""A team's service from release 3.2 keeps its image and its network."""

import unittest

from prod.e2e.formats import released
from prod.e2e.harness import hosts
from prod.e2e.images import registry
from prod.e2e.outside.faults import REFUSED_LOGIN, Front
from prod.e2e.packages import debian_trees, founded, support

COMPOSE = """
services:
  web: {image: "%s/app", command: sleep 1000000, restart: always, init: true}
"""


class ImagesTest(unittest.TestCase):
    def test_a_reboot_after_an_upgrade_needs_no_login(self):
        support.require_root()
        old = released.packages(
            released.TESTED["3.2"],
            self.enterContext(debian_trees.scratch_directory()))
        new = support.packages(serial=2)
        site = self.enterContext(founded.Site())
        private = registry.Registry(site.directory / "private", True)
        self.addCleanup(private.stop)
        private.push("app", [registry.busybox_layer()])
        front = Front(int(private.address.rpartition(":")[2]),
                      ip=hosts.OPERATOR_IP)
        self.addCleanup(front.stop)
        host = site.boot(1, old)
        host.run(f"echo {front.address} > /etc/mesos-agent/insecure_registries")
        host.mesos("init")
        host.mesos("team add shop")
        login = f"registry login {front.address} --username={registry.USER}"
        host.mesos(login, stdin=registry.PASSWORD)
        founded.write(host, {"shop/compose.yaml": COMPOSE % front.address})
        host.mesos("deploy shop")

        founded.install(host, new)
        support.eventually(lambda: host.mesos("status"))
        host.mesos(login, "--no_check", stdin="renewed")
        front.inject(REFUSED_LOGIN)
        site.shut_down(host)
        site.power_on(host)
        support.eventually(lambda: host.mesos("exec /shop/web true"), 120)
        self.assertEqual(front.injected, 0)
        self.assertRegex(host.run("nft list ruleset"),
                         r"set no_metadata {\s*type ipv4_addr\s*}")


if __name__ == "__main__":
    unittest.main()

"""`mesos init` on a host that has Docker, ufw or a firewall of its own."""

import time
import unittest

from prod.e2e.harness.harness import await_true
from prod.e2e.packages import founded

COMPOSE = f"""
services:
  api:
    image: {founded.BUSYBOX}
    command: sh -c 'echo hello >/index.html; exec httpd -f -h /'
  web:
    image: {founded.BUSYBOX}
    command: sleep 1000000
"""
OWN_RULES = ("table inet own { chain forward { "
             "type filter hook forward priority 0; policy drop; }; }")


class FirewallTest(unittest.TestCase):
    def await_calls(self):
        """The service must reach its neighbour, and an address outside."""
        script = ("mesos exec /shop/web -- timeout 5 wget -qO- "
                  f"http://{founded.REGISTRY}/v2/ http://api/ || true")
        await_true("the calls pass", lambda: time.sleep(1)
                   or "hello" in founded.run(self.host, script))

    def test_services_work_or_the_obstacle_is_named(self):
        site = self.enterContext(founded.Site(founded.layers("ufw")))
        self.host = host = site.boot(1)
        host.run(f"systemctl start docker; nft '{OWN_RULES}'")
        self.assertIn("-P FORWARD DROP", host.run("iptables -S FORWARD"))
        self.assertIn("host1: the firewall blocks forwarding",
                      founded.run(host, "mesos init"))
        host.run("nft delete table inet own")
        founded.write(host, {"shop/compose.yaml": COMPOSE})
        founded.run(host, "mesos deploy shop")
        self.await_calls()
        for change in ("nft flush ruleset; systemctl restart docker",
                       "ufw --force enable", "ufw reload"):
            founded.run(host, change)
            self.await_calls()
        self.assertIn("ufw allow 80,443/tcp", founded.run(host, "mesos init"))
        await_true("the network is healthy", lambda: time.sleep(1)
                   or not founded.ask(host, 5050, "/network")["problems"])


if __name__ == "__main__":
    unittest.main()

"""The commands and the UI agree on a site whose route has the wrong port."""

import unittest

from prod.e2e.harness.harness import await_true
from prod.e2e.packages import founded
from prod.e2e.packages.support import Load
from prod.e2e.web import fixture

MASTER = "10.0.0.1"
COMPOSE = f"""
services:
  web:
    image: {founded.BUSYBOX}
    init: true
    command: sh -c 'echo ok >/index.html; httpd -p 9100; exec httpd -f -h /'
    ports: ['9100:9100']
    deploy: {{replicas: 2}}
    labels:
      - traefik.http.routers.web.rule=Host(`{MASTER}`)
      - traefik.http.services.web.loadbalancer.server.port=${{PORT}}
"""


class VerdictTest(fixture.WalkTest):
    @classmethod
    def setUpClass(cls):
        site = cls.enterClassContext(founded.Site())
        [cls.host] = site.found()
        token = cls.host.run("mesos hosts token agent")
        site.boot(2).run("mesos join " + token)
        super().setUpClass()

    def test_a_wrong_route_is_shown_until_it_is_corrected(self):
        founded.write(self.host, {"shop/compose.yaml": COMPOSE})
        self.assertIn("does not listen on the published port 8000", founded.run(
            self.host, "PORT=8000 mesos deploy shop 2>&1"))
        password = self.host.run(
            "jq -r .secret /etc/mesos-security/admin/credential.json").strip()
        self.walk("login", url=f"https://{MASTER}:5050/", password=password)
        fault = "a host name leads to port 8000"
        await_true("the problem is listed",
                   lambda: fault in self.host.run("mesos status || true"), 120)
        self.assertIn(fault, founded.run(self.host, "mesos why shop/web"))
        self.walk("stateOfService", state="Failed")

        founded.run(self.host, "PORT=80 mesos deploy shop")
        with Load(f"http://{MASTER}/") as load:
            founded.run(self.host, "mesos drain host2")
        self.assertEqual(load.failures, [])
        self.walk("stateOfService", state="Running")
        self.assertNotIn(fault, founded.run(self.host, "mesos status"))


if __name__ == "__main__":
    unittest.main()

"""On hosts from `mesos init`, no upgrade ends a site that has answered."""

import concurrent.futures
import json
import unittest

from prod.e2e.packages import founded
from prod.e2e.packages.support import Load

FAILED = 3
SERVER = "exec httpd -f -h /"
CHECK = {"test": "wget -qO- 127.0.0.1", "interval": "1s"}
DEADLINE = "QUORATE_DEPLOY_DEADLINE_SECONDS=25"


def route(port):
    return ["traefik.http.routers.web.rule=Host(`10.0.0.1`)",
            f"traefik.http.services.web.loadbalancer.server.port={port}"]


class PortsTest(unittest.TestCase):
    def test_upgrades(self):
        self.host = self.enterContext(founded.Site()).found(masters=3)[0]
        cases = (self.wrong_port, self.loopback_address, self.backend,
                 self.wrong_route, self.wrong_port_beside_udp, self.slow_start)
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            runs = {case.__name__: pool.submit(case) for case in cases}
        for name, run in runs.items():
            with self.subTest(name):
                run.result()

    def deploy(self, project, script=SERVER, status=0, **keys):
        web = {"image": founded.BUSYBOX, "init": True, **keys,
               "command": ["sh", "-c", "echo ok >/index.html; " + script],
               "deploy": {"replicas": 2, "update_config": {"monitor": "1s"}}}
        founded.write(self.host, {
            project + "/compose.yaml": json.dumps({"services": {"web": web}})})
        return self.host.mesos("deploy " + project, status=status)

    def refuse(self, project, port, fault, before, **mistake):
        """The upgrade is rolled back, and no request to the port fails."""
        self.deploy(project, **before)
        after = {**before, **mistake}
        after["labels"] = after.get("labels", []) + [DEADLINE]
        with Load(*[f"http://10.0.0.1:{port}/"] if port else []) as load:
            output = self.deploy(project, status=FAILED, **after)
        self.assertIn(fault, output)
        self.assertIn("the rollback succeeded", output)
        self.assertEqual(load.failures, [])

    def wrong_port(self):
        self.refuse("wrong", 8201, "port 8000",
                    {"ports": ["8201:80"], "healthcheck": CHECK},
                    ports=["8201:8000"])

    def loopback_address(self):
        self.refuse("local", 8202, "port 80",
                    {"ports": ["8202:80"], "healthcheck": CHECK},
                    script=SERVER + " -p 127.0.0.1:80")

    def backend(self):
        self.refuse("backend", None, "port 80", {"healthcheck": CHECK},
                    script=SERVER + " -p 127.0.0.1:80")

    def wrong_route(self):
        self.refuse("routed", 80, "port 8000",
                    {"script": "httpd -p 9100; " + SERVER,
                     "ports": ["9100:9100"], "labels": route(80)},
                    labels=route(8000))

    def wrong_port_beside_udp(self):
        self.refuse("udp", 8203, "port 8000",
                    {"ports": ["8203:80", "8203:80/udp"], "healthcheck": CHECK},
                    ports=["8203:8000", "8203:8000/udp"])

    def slow_start(self):
        self.assertIn("succeeded", self.deploy(
            "slow", "httpd -p 9300; sleep 50; " + SERVER, ports=["8207:80"]))


if __name__ == "__main__":
    unittest.main()

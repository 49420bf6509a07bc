"""On hosts from `mesos init`, plans and rehearsals say what then happens."""

import collections
import json
import re
import unittest

from prod.e2e.packages import founded
from prod.e2e.packages.support import Load, eventually

BELOW_MINIMUM = FAILED = 3
DEGRADED = 4
FILE = f"""
x-service: &service
  image: {founded.BUSYBOX}
  init: true
  command: sh -c 'echo ok >/index.html; exec httpd -f -h / -p ${{LISTEN:-80}}'
services:
  web:
    <<: *service
    environment: [RELEASE=$WEB]
    ports: ['8001:80']
    labels: [QUORATE_DEPLOY_DEADLINE_SECONDS=$DEADLINE]
  db:
    <<: *service
    environment: [RELEASE=$DB]
    ports: ['8002:80']
    labels: [QUORATE_DEPLOY_DEADLINE_SECONDS=$DEADLINE]
    volumes: ['rows:/rows']
    deploy: {{placement: {{constraints: [node.hostname == host2]}}}}
volumes: {{rows: }}
"""
REPLICAS = f"""
services:
  db:
    image: {founded.BUSYBOX}
    init: true
    command: sleep 9999
    volumes: ['rows:/rows']
    deploy: {{replicas: 3}}
volumes:
  rows:
    name: 'db-{{{{.Task.Slot}}}}'
"""
# Linux lets a program listen on a multicast address, which no client can call.
UNREACHABLE = f"""
services:
  web:
    image: {founded.BUSYBOX}
    init: true
    command: httpd -f -p 224.0.0.1:80
    ports: ['8003:80']
"""
SECRET = """
services: {db: {secrets: [key]}}
secrets: {key: {external: true}}
"""
URLS = {"/shop/web": "http://10.0.0.1:8001/",
        "/shop/db": "http://10.0.0.1:8002/"}


class HostsTest(unittest.TestCase):
    def test_plans_and_rehearsals(self):
        self.site = self.enterContext(founded.Site())
        self.hosts = self.site.found(masters=3)
        self.mesos = self.hosts[0].mesos
        founded.write(self.hosts[0], {"shop/compose.yaml": FILE,
                                      "shop/secret.yaml": SECRET})
        for step in (self.deploy_a_dead_port, self.deploy_an_unreachable_port,
                     self.deploy_without_a_secret, self.upgrade, self.scale,
                     self.rehearse_a_lost_replica, self.drain,
                     self.lose_a_host):
            step()

    def set(self, **variables):
        founded.write(self.hosts[0], {"shop/.env": "".join(
            f"{name}={value}\n" for name, value
            in {"WEB": 1, "DB": 1, "DEADLINE": 300, **variables}.items())})

    def advice(self, output, verb):
        return re.search(f"'mesos ({verb} [^']+)'", output)[1]

    def running(self):
        tasks = founded.ask(self.hosts[0], 8080, "/v2/tasks")["tasks"]
        return collections.Counter(task["appId"] for task in tasks
                                   if task["state"] == "TASK_RUNNING")

    def predict(self, event, status=0):
        """Returns the services that will be down at some time, and the number
        of instances that each will have in the end."""
        self.mesos("export cluster.jsonl --force")
        report = json.loads(self.mesos.run(
            "simulate cluster.jsonl --json --seeds=1", event,
            status=status).stdout)
        outcome, = report["outcomes"]
        apps = {app["id"]: app for app in outcome.get("apps", [])}
        after = self.running()
        for name, app in apps.items():
            after[name] = app["after"]["low"]
        return {name for name in apps if not apps[name]["fewest"]["low"]}, after

    def compare(self, event, command, down):
        """Runs the command under load, and returns its output."""
        predicted, after = self.predict(event, BELOW_MINIMUM if down else 0)
        self.assertEqual(predicted, down)
        with Load(URLS["/shop/web"]) as web, Load(URLS["/shop/db"]) as db:
            output = self.mesos(command)
            eventually(lambda: self.assertEqual(self.running(), after), 60)
        self.assertEqual({name for name, load in zip(URLS, (web, db))
                          if load.failures}, predicted)
        return output

    def deploy_a_dead_port(self):
        fault = "listens on port 81, but not on the published port 80"
        self.set(LISTEN=81, DEADLINE=20)
        self.assertIn(fault, self.mesos("deploy shop", status=FAILED))
        eventually(lambda: self.assertIn(
            fault, self.mesos("status", status=FAILED)))
        self.set()
        self.assertNotIn("cannot connect", self.mesos("deploy shop"))

    def deploy_an_unreachable_port(self):
        founded.write(self.hosts[0], {"island/compose.yaml": UNREACHABLE})
        self.assertIn("no load balancer can connect to it",
                      self.mesos("deploy island", status=FAILED))
        founded.run(self.hosts[0], "cd island; mesos down")

    def deploy_without_a_secret(self):
        deploy = "deploy shop/compose.yaml shop/secret.yaml"
        self.mesos(self.advice(self.mesos(deploy, status=1), "secret set"),
                   stdin="sesame")
        self.mesos(deploy)
        self.assertIn("is used by /shop/db",
                      self.mesos("secret delete --purge shop/key", status=1))
        self.mesos("deploy shop")

    def upgrade(self):
        self.set(WEB=2)
        self.assertNotIn("outage",
                         self.compare("--deploy=shop", "deploy shop", set()))
        self.set(WEB=2, DB=2)
        self.assertIn("outage: /shop/db", self.compare(
            "--deploy=shop", "deploy shop", {"/shop/db"}))

    def scale(self):
        self.compare("--scale=/shop/web=3", "scale shop/web 3", set())

    def rehearse_a_lost_replica(self):
        """A replica waits for the host that has its volume."""
        founded.write(self.hosts[0], {"ledger/compose.yaml": REPLICAS})
        self.mesos("deploy ledger")
        _, after = self.predict("--lose=host3", DEGRADED)
        self.assertEqual(after["/ledger/db"], 2)
        founded.run(self.hosts[0], "cd ledger; mesos down; " + "; ".join(
            f"mesos volume delete --purge /db-{n}" for n in (1, 2, 3)))

    def drain(self):
        self.compare("--drain=host2", "drain host2", {"/shop/db"})
        self.mesos(eventually(self.reactivation, 60))
        eventually(lambda: self.mesos("status"))
        self.mesos("rebalance shop")

    def reactivation(self):
        output = self.mesos("why shop/db")
        self.assertIn("--reactivate", output)
        return self.advice(output, "drain")

    def lose_a_host(self):
        down, after = self.predict("--lose=host3")
        self.assertEqual(down, set())
        self.site.cut_power(self.hosts[2])

        def removal():
            output = self.mesos("status", status=FAILED)
            self.assertIn("'mesos leave host3 --dead'", output)
            return self.advice(output[output.index("'mesos leave host3"):],
                               "leave")

        self.mesos(eventually(removal))
        eventually(lambda: self.assertEqual(self.running(), after))

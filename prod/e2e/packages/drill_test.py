"""The restore drill of docs/operating/backup.md, beside production on the same
network. The trial runs on a server that had production's volume at the time of
the backup."""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import select
import socket
import ssl
import tempfile
import textwrap
import threading
import time
import unittest

from prod.e2e.harness import hosts
from prod.e2e.packages import founded, git_server, support, webhook
from prod.e2e.packages.founded import run
from prod.e2e.packages.support import eventually

SHARED = "/mnt/shared"
TO = f"--repository={SHARED}/backups --secret=backups/password"
FLOATING = "10.0.0.50"

SHOP = f"""
x-service: &service {{image: "{founded.BUSYBOX}", init: true}}
services:
  web:
    <<: *service
    command: httpd -f -h /
    ports: ["8089:80"]
    labels: {{HAPROXY_0_VHOST: shop.test, HAPROXY_0_ACME: "true"}}
  db:
    <<: *service
    command: httpd -f -h /db
    ports: ["8088:80"]
    volumes: [./table.sh:/db/cgi-bin/table:ro, rows:/db/tables]
    deploy: {{placement: {{constraints: [node.labels.disk == ssd]}}}}
  report: {{<<: *service, command: "true", x-schedule: 0 3 29 2 *}}
volumes: {{rows: }}
"""
FILES = {
    "backup-password": "sesame",
    "rules": """table ip drill { chain out {
        type filter hook postrouting priority 0
        ip daddr 10.0.0.1 ct direction original counter; }; }\n""",
    "shop/compose.yaml": SHOP,
    "shop/table.sh": pathlib.Path(
        "prod/e2e/packages/week/table.sh").read_text(),
    "pair.json": json.dumps({"id": "pair", "cmd": "sleep 9999", "cpus": 0.01,
                             "mem": 32, "instances": 2}),
    "bill.json": json.dumps({"name": "bill", "command": "true",
                             "schedule": "R/2100-01-01T00:00:00Z/P1D"})}


def drill():
    """The manual's commands, for the test's repository."""
    page = pathlib.Path("docs/operating/backup.md").read_text()
    block = re.findall(r"(?:^    .*\n)+",
                       page.split("## A restore drill\n")[1], re.M)[0]
    return textwrap.dedent(block).replace("\\\n", "").replace(
        "s3:s3.example.com", SHARED).splitlines()


class DrillTest(unittest.TestCase):
    def setUp(self):
        self.site = self.enterContext(founded.Site(founded.layers("builds")))
        self.site.shared[SHARED] = pathlib.Path(self.site.enter_context(
            tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.production, self.spare = map(self.site.boot, (1, 2))
        self.webhook = webhook.Webhook(self.addCleanup, hosts.OPERATOR_IP)
        self.git = self.enterContext(
            git_server.GitServer(self.site.directory / "blog"))
        self.git.commit({"compose.yaml": json.dumps({"services": {"idle": {
            "image": founded.BUSYBOX, "command": "sleep 9999",
            "init": True}}})})
        # An order begins with a check of the challenge at this address.
        self.acme = self.enterContext(
            socket.create_server((hosts.OPERATOR_IP, 0)))
        address = "%s:%d" % self.acme.getsockname()
        self.enable = (f"mesos https enable --server=https://{address}/dir "
                       f"--email=a@shop.test --check_address={address}")
        for host in self.production, self.spare:
            founded.write(host, FILES)
            host.run("chmod +x shop/table.sh")

    def get(self, host, path):
        return support.get(f"http://{self.site.ip(host)}:8088/{path}")

    def was_asked_for_a_certificate(self):
        asked = False
        while select.select([self.acme], [], [], 0)[0]:
            connection, (peer, _) = self.acme.accept()
            connection.close()
            asked |= peer == self.site.ip(self.spare)
        return asked

    def repositories(self):
        """A lock that was taken and released shows in its directory's time."""
        return {path: path.stat().st_mtime_ns
                for path in (self.site.shared[SHARED] / "backups").rglob("*")}

    def grow_to_two_hosts(self):
        mesos = self.production.mesos
        join = re.findall(r"mesos join \S+", mesos("init"))[1]
        mesos("deploy pair.json")
        self.assertNotIn("rebalance", mesos("status", status=None))
        self.spare.run(join)
        eventually(lambda: self.assertIn(
            "share one host: /pair; 'mesos rebalance'", mesos("status")), 60)
        mesos("rebalance")
        self.assertNotIn("rebalance", mesos("status", status=None))

    def back_up_production(self):
        run(self.production, f"""mesos label set host2 disk=ssd
            echo {git_server.LOGIN} >git
            mesos follow blog {self.git.url} --git-credentials=git
            mesos deploy shop; mesos deploy bill.json""")
        for row in "", "?saved":
            self.get(self.production, "cgi-bin/table/orders" + row)
        # These hosts lack keepalived, so the address is stored but not held.
        run(self.production, f"""
            mesos secret set backups/password <backup-password
            mesos volume backup shop --every=1d {TO}
            mesos alerts add heartbeat {self.webhook.url}/beat
            {self.enable}
            timeout 3 mesos balancer --floating_address={FLOATING} || true
            mesos backup --every=1d {TO}""")

    def free_the_spare_server(self):
        """Production also falls silent, so any later call is the trial's."""
        run(self.production, """mesos alerts remove heartbeat
            mesos https disable; mesos balancer --floating_address=none
            mesos delete shop/web; mesos label set host1 disk=ssd""")
        run(self.production, "mesos leave host2 --move_volumes")
        run(self.spare, f"""mesos leave --force; nft -f rules
            echo {founded.REGISTRY} >/etc/mesos-agent/insecure_registries""")
        eventually(lambda: self.get(self.production, "tables/orders"))

    @contextlib.contextmanager
    def client_of_production(self):
        """No write fails, and none is lost."""
        stop, rows = threading.Event(), ["saved"]

        def write():
            while not stop.wait(1):
                rows.append(f"rows/{len(rows)}")
                self.get(self.production, "cgi-bin/table/orders?" + rows[-1])
                self.production.mesos("secret set", rows[-1], stdin="x")

        with concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(write)
            try:
                yield
            finally:
                stop.set()
            writer.result()
        self.assertEqual(self.get(self.production, "tables/orders").split(),
                         rows)
        self.assertLessEqual(
            set(rows[1:]), set(self.production.mesos("secret list").split()))

    def started(self):
        """The trial's apps that have instances, and its enabled jobs."""
        apps = founded.ask(self.spare, 8080, "/v2/apps")["apps"]
        jobs = founded.ask(self.spare, 4400, "/v1/scheduler/jobs")
        return ({each["id"] for each in apps if each["instances"]},
                len([each for each in jobs if not each["disabled"]]))

    def assert_each_trusts_only_itself(self):
        both = self.production, self.spare
        for host, other in both, reversed(both):
            authority = str(host.root / "etc/mesos-security/ca.pem")
            ssl.get_server_certificate((self.site.ip(host), 5050),
                                       ca_certs=authority)
            with self.assertRaises(ssl.SSLError):
                ssl.get_server_certificate((self.site.ip(other), 5050),
                                           ca_certs=authority)

    def make_mistakes(self, restore):
        self.assertIn("spare host", run(self.production, "! " + restore))
        for command in ("volume backup shop", f"backup {TO}",
                        f"volume backup shop --every=1h {TO}"):
            self.assertIn("only reads the repositories",
                          run(self.spare, f"! mesos {command}"))

    def start_the_rest(self, began):
        elsewhere = TO.replace("/backups ", "/trial ")
        run(self.spare, f"""mesos alerts start heartbeat; {self.enable}
            mesos show bill --json | jq 'del(.disabled)' >bill.json
            mesos deploy bill.json; mesos scale pair 2
            mesos follow --now blog
            mesos volume backup shop --every=1d {elsewhere}
            mesos backup --every=1d {elsewhere}""")
        self.assertEqual([len(self.started()[0]), self.started()[1]], [6, 2])
        self.assertTrue(self.webhook.since(began, "/beat"))
        eventually(lambda: self.assertTrue(self.was_asked_for_a_certificate()))

    def test_the_drill_leaves_production_alone(self):
        self.grow_to_two_hosts()
        self.back_up_production()
        self.free_the_spare_server()
        restore, volumes, start, status, leave = drill()
        repositories, began = self.repositories(), time.monotonic()
        with self.client_of_production():
            output = run(self.spare, f"{restore}\n{volumes}")
            self.assertIn("host2: disk=ssd", output)
            self.assertIn("floating address " + FLOATING, output)
            self.assertEqual(self.started(), (set(), 0))
            run(self.spare, start)
            self.assertEqual(self.get(self.spare, "tables/orders"), "saved\n")
            report = eventually(lambda: run(self.spare, status), 20)
            self.assertRegex(report, r"^trial +healthy")
            self.assertIn("the app /pair", report)
            self.assertNotRegex(report, "mesos start shop|volume delete")
            self.assert_each_trusts_only_itself()
            self.make_mistakes(restore)
            self.assertEqual(self.started(),
                             ({"/shop/db", "/shop/report", "/shop/web"}, 1))
            self.assertNotIn(FLOATING, self.spare.mesos("balancer --json"))
            self.assertFalse(self.webhook.since(began, "/beat"))
            self.assertFalse(self.was_asked_for_a_certificate())
            self.start_the_rest(began)
            self.assertNotIn("trial", run(self.production, status))
            run(self.spare, leave)
            run(self.spare, restore + " --cluster_network=172.28.0.0/14")
            self.assertIn("172.28.0.0/14",
                          self.spare.mesos("status", status=None))
        self.assertIn("packets 0 ", run(self.spare, "nft list table ip drill"))
        self.assertEqual(self.repositories(), repositories)


if __name__ == "__main__":
    unittest.main()

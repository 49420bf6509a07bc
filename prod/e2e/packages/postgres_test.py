"""The tutorial's PostgreSQL, on three hosts that `mesos init` has set up.

The test prints the longest pause of the writes in each phase.
"""

import contextlib
import datetime
import itertools
import json
import re
import sys
import unittest

from prod.e2e.packages import founded, postgres, tutorial
from prod.e2e.packages.support import eventually

ROW = re.compile(r"^\d{4}-\d\d-\d\d [\d:.]+(?=\n)", re.M)


class PostgresTest(unittest.TestCase):
    def setUp(self):
        self.site = self.enterContext(founded.Site(founded.layers("builds")))
        founded.push_debian(self.site.registry, postgres.layer())
        self.hosts = {self.site.ip(host): host
                      for host in self.site.found(masters=3)}
        self.operator = self.hosts["10.0.0.1"]
        founded.mirror_hub(self.operator)
        self.acknowledged = set()

    def shell(self, script):
        return founded.run(self.operator, founded.BUILDER + script)

    def replicas(self, service="postgres"):
        return json.loads(self.operator.run(
            f"mesos replicas --json /ledger/{service}"))["replicas"]

    def primary(self):
        primaries = [each for each in self.replicas() if each["primary"]]
        self.assertEqual(len(primaries), 1)
        return primaries[0]

    def assert_whole(self):
        for service in "etcd", "postgres":
            self.assertCountEqual(
                [(each["host"], each["state"])
                 for each in self.replicas(service)],
                [(ip, "healthy") for ip in self.hosts])

    def read_writers(self):
        """Returns the time of the latest acknowledged row."""
        for host in self.hosts.values():
            if host.running:
                self.acknowledged.update(ROW.findall(host.run(
                    "find /var/lib/mesos-agent/slaves -name stdout "
                    "-path '*/ledger_writer*' -exec cat {} +")))
        return max(self.acknowledged, default="")

    def await_a_write(self):
        now = str(datetime.datetime.utcnow())
        eventually(lambda: self.assertGreater(self.read_writers(), now))

    def assert_has_all_rows(self, replica):
        stored = self.operator.run(
            f"mesos exec {replica['taskId']} psql -Atc 'table entries'")
        self.assertEqual(self.acknowledged - set(stored.splitlines()), set())

    @contextlib.contextmanager
    def phase(self, name):
        self.await_a_write()
        began = self.read_writers()
        yield
        self.await_a_write()
        times = sorted(datetime.datetime.fromisoformat(row)
                       for row in self.acknowledged if row >= began)
        pause, since = max((b - a, a) for a, b in itertools.pairwise(times))
        print(f"{name}: writes paused for {pause.total_seconds():.1f} s from "
              f"{since}", file=sys.stderr)
        eventually(self.assert_whole, seconds=600)
        for replica in self.replicas():
            eventually(lambda: self.assert_has_all_rows(replica))

    def upgrade(self):
        before = self.replicas() + self.replicas("etcd")
        self.shell("echo >> ledger/postgres/patroni.yaml\n"
                   "echo >> ledger/postgres/start_etcd.py\n"
                   "mesos deploy ledger/compose.yaml")
        for old, new in zip(before, self.replicas() + self.replicas("etcd")):
            self.assertNotEqual(old["taskId"], new["taskId"])

    def drain(self):
        ip = self.primary()["host"]
        self.shell(f"mesos drain {ip}")
        self.await_a_write()
        self.shell(f"mesos drain --reactivate {ip}")

    def cut_power(self, look):
        ip = self.primary()["host"]
        self.operator = self.hosts[min(set(self.hosts) - {ip})]
        self.site.cut_power(self.hosts[ip])
        self.await_a_write()
        self.assertNotEqual(self.primary()["host"], ip)
        eventually(lambda: self.shell(look))
        self.site.power_on(self.hosts[ip])

    def etcd_members(self):
        task = self.replicas("etcd")[1]["taskId"]
        members = self.shell(f"mesos exec {task} etcdctl member list")
        return set(re.findall(r"(\w+), started", members))

    def replace_members(self):
        self.assertIn("latest data", self.shell(
            f"! mesos replace {self.primary()['name']}"))
        standby = next(each for each in self.replicas() if not each["primary"])
        before = self.etcd_members()
        follower = next(each for each in self.replicas("etcd")
                        if not each["primary"])
        self.shell(f"mesos replace {follower['name']}\n"
                   f"mesos replace {standby['name']}")
        after = self.etcd_members()
        self.assertEqual((len(after), len(after & before)), (3, 2))
        self.assertIn(standby["volumes"][0],
                      self.shell("mesos volume list --deleted"))

    def test_no_acknowledged_row_is_lost(self):
        deploy, look = (block.script for block in tutorial.blocks()
                        if "database" in block.heading)
        self.assertIn("primary", self.shell(deploy))
        with self.phase("upgrade"):
            self.upgrade()
        with self.phase("drain"):
            self.drain()
        with self.phase("replacement"):
            self.replace_members()
        with self.phase("power cut"):
            self.cut_power(look)


if __name__ == "__main__":
    unittest.main()

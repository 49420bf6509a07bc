"""Everything that a host from `mesos init` has stored opens in this release."""

import json
import lzma
import pathlib
import unittest

from prod.e2e.harness import hosts
from prod.e2e.packages import debian_trees, founded, support
from prod.e2e.packages.support import eventually
from prod.e2e.released import shop


def setUpModule():
    global PACKAGES
    support.require_root()
    founded.layers()
    PACKAGES = support.build_packages(
        unittest.enterModuleContext(debian_trees.scratch_directory()))
    hosts.require()


class Version31Test(unittest.TestCase):
    """A later release is a subclass."""

    FIXTURE = pathlib.Path("prod/e2e/released/host-3.1.tar.xz")

    def boot(self, number, paths):
        self.host = self.enterContext(shop.Shop()).boot(number, PACKAGES)
        self.addCleanup(support.save_journal, self, self.host)
        (self.host.root / "fixture.tar").write_bytes(
            lzma.decompress(self.FIXTURE.read_bytes()))
        self.host.run("tar -C / -xf /fixture.tar " + paths)
        self.answers = json.loads(
            (self.host.root / "root/answers.json").read_text())

    def assert_listed(self, port, path, key, fields=""):
        """Each item that the release listed is there, with these fields or
        with all that it had."""
        then, now = self.answers[path], founded.ask(self.host, port, path)
        if key:
            then, now = then[key], now[key]
        self.assertTrue(then)
        for item in then:
            names = fields.split() or item
            self.assertIn({name: item.get(name) for name in names},
                          [{name: other.get(name) for name in names}
                           for other in now])

    def assert_records(self):
        self.assert_listed(5050, "/secrets", "secrets")
        self.assert_listed(8080, "/v2/apps", "apps", "id args instances labels "
                           "container healthChecks upgradeStrategy versionInfo")
        self.assert_listed(8080, "/v2/quorate/certificates", "certificates")
        self.assert_listed(8080, "/quorate/history", "events",
                           "id name kind message first")
        self.assert_listed(8080, "/v2/quorate/transfers", "transfers")
        self.assert_listed(8080, "/v2/quorate/transfers", "backups",
                           "volume repository everySeconds keep stopsUsers")
        self.assert_listed(4400, "/v1/scheduler/jobs", None)

    def await_page(self, text):
        eventually(lambda: self.assertEqual(shop.fetch(self.host), text))

    def restore_the_volume(self):
        [backup] = self.answers["/v2/quorate/transfers"]["backups"][0]["ids"]
        # The stored schedule may be due, and then has its turn first.
        eventually(lambda: founded.run(
            self.host, "mesos volume restore /shop/rows --backup=" + backup))
        self.await_page(shop.BACKED_UP)

    def test_the_host_starts_on_its_files(self):
        self.boot(1, "etc var srv root")
        # The agent must find the hardware on which the fixture was written.
        [agent] = self.answers["/slaves"]["slaves"]
        resources = "cpus:{cpus};mem:{mem};disk:{disk}".format(
            **agent["resources"])
        self.host.run(f"""echo '{resources}' > /etc/mesos-agent/resources
            printf earlier-boot > /var/lib/mesos-agent/meta/boot_id
            systemctl daemon-reload
            systemctl start multi-user.target""")
        self.await_page(shop.CURRENT)
        self.assert_records()
        self.assert_listed(5050, "/hosts", "hosts", "name ip joined agent_ids")
        self.assert_listed(8080, "/v2/quorate/volumes", "volumes",
                           "kind name agentId state createdAt")
        self.assertEqual(founded.ask(self.host, 5050, "/network")["subnets"],
                         self.answers["/network"]["subnets"])
        founded.run(self.host, "mesos volume restore /db/store")
        self.assertEqual(self.host.run("mesos exec /db/store cat data/starts"),
                         "start\nstart\n")
        self.restore_the_volume()

    def test_a_new_host_restores_the_backups(self):
        self.boot(2, "srv root")
        founded.run(self.host, "mesos restore cluster.backup --agents=lost")
        self.assert_records()
        self.restore_the_volume()

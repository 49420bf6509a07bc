"""Upgrades three hosts from the previous release's packages, under load.

It then goes back as docs/operating/install.md says, and upgrades again.
"""

import functools
import re
import unittest

from prod.e2e.formats import answers, released
from prod.e2e.packages import debian_trees, founded, support
from prod.e2e.packages.support import eventually
from prod.e2e.released import blog, records, shop

RECORDS = records.OF_RELEASE[released.RELEASE]


def setUpModule():
    global OLD, NEW
    support.require_root()
    directory = unittest.enterModuleContext(debian_trees.scratch_directory())
    OLD = released.packages(directory)
    NEW = support.packages(serial=2)


class UpgradeTest(unittest.TestCase):
    def setUp(self):
        self.site = site = self.enterContext(blog.Blog())
        self.hosts = {f"10.0.0.{n}": site.boot(n, OLD) for n in (1, 2, 3)}
        for host in self.hosts.values():
            self.addCleanup(support.save_journal, self, host)
        self.first, *others = self.hosts.values()
        join = re.search(r"mesos join \S+", self.first.run("mesos init"))[0]
        for host in others:
            host.run(join)
        site.populate(self.first, *others)
        site.add_blog(self.first)
        site.add_wiki(self.first)

    def tasks(self, app=""):
        """The hosts of the running tasks, by task id."""
        return {task["id"]: task["host"]
                for task in founded.ask(self.first, 8080, "/v2/tasks")["tasks"]
                if task["state"] == "TASK_RUNNING" and app in task["appId"]}

    def leader_last(self):
        leader = founded.ask(self.first, 5050, "/state")["hostname"]
        return [self.hosts[ip] for ip in sorted(self.hosts, key=leader.__eq__)]

    def assert_build(self, serial, release=""):
        """The previous release has the serial number 1."""
        for ip, host in self.hosts.items():
            for port in 5050, 5051:
                build = founded.ask(host, port, "/version")
                self.assertEqual(build["git_sha"], str(serial) * 40, ip)
                self.assertRegex(build["quorate_version"], "^" + release, ip)

    def assert_idle(self):
        self.assertEqual(founded.ask(self.first, 8080, "/v2/deployments"), [])
        for each in self.first.mesos.json("operations")["operations"]:
            self.assertNotEqual(each["state"], "running", each)

    def upgrade(self):
        """Follows the manual, and deploys with each mix of releases."""
        before = self.tasks()
        self.assertEqual(len(before), 9)
        ask = functools.partial(founded.ask, self.first)
        stored = answers.read(RECORDS, ask)
        for host in self.leader_last():
            founded.install(host, NEW)
            eventually(lambda: founded.run(host, "mesos status"))
            founded.run(self.first, "mesos deploy shop")
            self.assertEqual(self.tasks(), before)
            self.assertEqual(shop.fetch(host), shop.CURRENT)
        self.assert_build(serial=2)
        answers.assert_kept(RECORDS, stored, ask)
        self.site.use_wiki(self.first)

    def use_the_blog(self):
        """Deploys the unchanged commit, and then rolls back to a version that
        the earlier release has stored."""
        web = self.tasks("/blog/web")
        founded.run(self.first, "mesos follow blog --now")
        self.assertEqual(self.tasks("/blog/web"), web)
        self.site.use_blog(self.first)
        # Its volume would keep a host from a drain.
        founded.run(self.first, "mesos down blog")

    def use_the_project(self):
        """Makes a mistake, a change and its rollback, and drains a host."""
        self.assertIn("shop", founded.run(self.first, "mesos projects"))
        database = self.tasks("/shop/db")
        self.assertIn("htpd", founded.run(self.first, """
            sed -i '0,/httpd/s//htpd/' shop/compose.yaml
            ! mesos deploy shop"""))
        founded.run(self.first, """sed -i s/htpd/httpd/ shop/compose.yaml
            echo new > shop/site/added.html
            mesos deploy shop""")
        added = f"http://10.0.0.1:{shop.PORT}/added.html"
        self.assertEqual(support.get(added), "new\n")
        founded.run(self.first, "mesos rollback shop; mesos history shop")
        self.assertIn("404", self.first.run("curl -si " + added))
        # Its volumes would keep two more hosts from a drain.
        founded.run(self.first, "mesos stop wiki")
        drained = max(set(self.tasks().values()) - set(database.values()))
        self.drained = drained
        founded.run(self.first, "mesos drain " + drained)
        self.assertNotIn(drained, self.tasks().values())
        eventually(lambda: self.assertEqual(len(self.tasks("/shop/web")), 3))
        self.assertEqual(self.tasks("/shop/db"), database)

    def downgrade(self):
        before = self.tasks()
        for host in self.leader_last():
            host.upload(OLD)
            founded.run(host, "apt-get install -y --no-install-recommends "
                        "--allow-downgrades ./quorate*.deb; rm quorate*.deb")
            eventually(lambda: founded.run(host, "mesos status --ignore_apps"))
            eventually(lambda: self.assertEqual(self.tasks(), before))
            self.assertEqual(shop.fetch(host), shop.CURRENT)
        self.assert_build(serial=1, release=released.RELEASE)

    def go_back(self):
        """Follows "Going back to 3.5"."""
        founded.run(self.first, f"""mesos drain {self.drained} --reactivate
            mesos start wiki""")
        self.site.follow(self.first, "news")
        eventually(self.assert_idle)
        self.downgrade()
        blog.await_edition(self.first, 3, "news")

    def read_and_deploy(self, text):
        eventually(lambda: shop.expect(
            self.first, "mesos exec wiki/page wget -qO- db/rows", "^two$"))
        founded.run(self.first,
                    f"echo {text} > shop/site/added.html; mesos deploy shop")
        self.assertEqual(
            support.get(f"http://10.0.0.1:{shop.PORT}/added.html"), text + "\n")

    def use_the_earlier_release(self):
        self.read_and_deploy("back")
        self.site.commit(4)
        founded.run(self.first,
                    "mesos follow news --now; mesos run report@news")
        blog.await_edition(self.first, 4, "news")

    def return_and_roll_back(self):
        """The history includes what the earlier release has deployed."""
        eventually(self.assert_idle)
        for host in self.leader_last():
            founded.install(host, NEW)
            eventually(lambda: founded.run(host, "mesos status --ignore_apps"))
        self.read_and_deploy("forward")
        added = f"http://10.0.0.1:{shop.PORT}/added.html"
        founded.run(self.first, "mesos rollback shop/web")
        self.assertEqual(support.get(added), "back\n")
        founded.run(self.first, "mesos rollback shop")
        self.assertIn("404", self.first.run("curl -si " + added))

    def test_no_task_restarts_and_no_request_fails(self):
        urls = [f"http://{ip}:{shop.PORT}{shop.PAGE}" for ip in self.hosts]
        for phase in (self.upgrade, self.use_the_blog, self.use_the_project,
                      self.go_back, self.use_the_earlier_release,
                      self.return_and_roll_back):
            with support.Load(*urls) as load:
                phase()
            print(f"{phase.__name__}: {len(load.answers)} answers")
            with self.subTest(phase.__name__):
                self.assertEqual(load.failures, [])
                self.assertEqual(set(load.answers), {shop.CURRENT})

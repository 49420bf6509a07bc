"""Upgrades three hosts from an earlier release's packages, under load.

The runs for 3.3 and later end with the downgrades of CHANGELOG.md.
"""

import functools
import os
import re
import unittest

from prod.e2e.formats import answers, released
from prod.e2e.packages import debian_trees, founded, support
from prod.e2e.packages.support import eventually
from prod.e2e.released import blog, records, shop

RELEASE = os.environ["QUORATE_RELEASE"]
HAS_WIKI = RELEASE != "3.1"
HAS_BLOG = RELEASE not in ("3.1", "3.2")


def setUpModule():
    global OLDER, OLD, NEW
    support.require_root()
    directory = unittest.enterModuleContext(debian_trees.scratch_directory())
    OLD = released.packages(released.TESTED[RELEASE], directory)
    if RELEASE == "3.3":
        OLDER = released.packages(released.VERSION_3_2, directory / "3.2")
    NEW = support.packages(serial=2)


class UpgradeTest(unittest.TestCase):
    def setUp(self):
        self.site = site = self.enterContext(
            blog.Blog() if HAS_BLOG else shop.Shop())
        self.hosts = {f"10.0.0.{n}": site.boot(n, OLD) for n in (1, 2, 3)}
        for host in self.hosts.values():
            self.addCleanup(support.save_journal, self, host)
        self.first, *others = self.hosts.values()
        join = re.search(r"mesos join \S+", self.first.run("mesos init"))[0]
        for host in others:
            host.run(join)
        site.populate(self.first, *others)
        if HAS_BLOG:
            site.add_blog(self.first)
        if HAS_WIKI:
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
        """All earlier releases have the serial number 1."""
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
        self.assertEqual(len(before), 4 + 3 * HAS_WIKI + 2 * HAS_BLOG)
        ask = functools.partial(founded.ask, self.first)
        stored = answers.read(records.OF_RELEASE[RELEASE], ask)
        for host in self.leader_last():
            founded.install(host, NEW)
            eventually(lambda: founded.run(host, "mesos status"))
            founded.run(self.first, "mesos deploy shop")
            self.assertEqual(self.tasks(), before)
            self.assertEqual(shop.fetch(host), shop.CURRENT)
        self.assert_build(serial=2)
        if HAS_WIKI:
            answers.assert_kept(records.OF_RELEASE[RELEASE], stored, ask)
            self.site.use_wiki(self.first)

    def use_the_blog(self):
        """Deploys the unchanged commit, and then rolls back to a version that
        the earlier release has stored. The follower of 3.3 is replaced on the
        way. That release recorded no sources, so its image is built again."""
        follower = self.tasks("/blog/source.follower")
        web = self.tasks("/blog/web")
        founded.run(self.first, "mesos follow blog --now")
        if RELEASE == "3.3":
            self.assertNotEqual(self.tasks("/blog/source.follower"), follower)
        else:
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
        if HAS_WIKI:  # Its volumes would keep two more hosts from a drain.
            founded.run(self.first, "mesos stop wiki")
        drained = max(set(self.tasks().values()) - set(database.values()))
        self.drained = drained
        founded.run(self.first, "mesos drain " + drained)
        self.assertNotIn(drained, self.tasks().values())
        eventually(lambda: self.assertEqual(len(self.tasks("/shop/web")), 3))
        self.assertEqual(self.tasks("/shop/db"), database)

    def prepare_to_go_back(self):
        """Adds a source and a setting for the downgrade to remove. The project
        is new, because the blog's kept volume would be seeded a second time."""
        founded.run(self.first, f"""mesos drain {self.drained} --reactivate
            mesos start wiki
            mesos settings set agent.spare_host_udp_ports=true \
                marathon.strict_deployments=true""")
        self.site.follow(self.first, "news")

    def downgrade(self, packages, release):
        before = self.tasks()
        for host in self.leader_last():
            host.upload(packages)
            founded.run(host, "apt-get install -y --no-install-recommends "
                        "--allow-downgrades ./quorate*.deb; rm quorate*.deb")
            eventually(lambda: founded.run(host, "mesos status --ignore_apps"))
            eventually(lambda: self.assertEqual(self.tasks(), before))
            self.assertEqual(shop.fetch(host), shop.CURRENT)
        self.assert_build(serial=1, release=release)

    def go_back(self):
        """Follows "Going back to 3.3"."""
        eventually(self.assert_idle)
        founded.run(self.first, """mesos follow news --stop
            mesos settings unset agent.spare_host_udp_ports \
                marathon.strict_deployments""")
        eventually(self.assert_idle)  # A deployment removes the follower.
        self.downgrade(OLD, "3.3")
        blog.await_edition(self.first, 3, "news")
        self.site.follow(self.first, "news")

    def go_back_with_the_source(self):
        """Follows "Going back to 3.5", or to 3.4."""
        founded.run(self.first, f"""mesos drain {self.drained} --reactivate
            mesos start wiki""")
        self.site.follow(self.first, "news")
        eventually(self.assert_idle)
        self.downgrade(OLD, RELEASE)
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

    def go_back_to_3_2(self):
        """Follows "From there to 3.2", up to the restarts."""
        founded.run(self.first, "mesos follow news --stop")
        eventually(self.assert_idle)
        self.first.upload([*self.site.directory.glob("blog/[!.]*")],
                          "/root/news")
        founded.run(self.first, founded.BUILDER + f"""
            echo 'registry=[{{location="{founded.REGISTRY}", insecure=true}}]' \
                > /etc/containers/registries.conf.d/test.conf
            flags="--project=news --registry={founded.REGISTRY}"
            mesos deploy news $flags --env-file=variables
            sed -i /report:/,/x-schedule/d news/compose.yaml
            mesos deploy news $flags --remove-orphans
            mesos volume unschedule /shop/rows
            mesos settings unset master.block_cloud_metadata \
                marathon.yield_http_port""")
        eventually(self.assert_idle)
        for host in self.hosts.values():
            mem = re.search(host.name + r" .*?/.*?/(\d+)",  # MEM follows CPUS.
                            host.mesos("agents"))[1]
            host.run(f"""cd /etc/mesos-agent; rm offer_up_to_host_reserve
                mkdir -p resources; echo {mem} > resources/mem""")
        self.downgrade(OLDER, "3.2")

    def restart(self):
        for project in "shop", "wiki", "news":
            founded.run(self.first, "mesos restart " + project)
        for host in self.hosts.values():
            eventually(lambda: self.assertEqual(shop.fetch(host), shop.CURRENT))

    def use_3_2(self):
        founded.run(self.first, """mesos volume backup /shop/rows --live \
            --repository=/srv/backups --secret=backups/password --every=1d""")
        self.read_and_deploy("further back")
        blog.await_edition(self.first, 4, "news")

    def test_no_task_restarts_and_no_request_fails(self):
        urls = [f"http://{ip}:{shop.PORT}{shop.PAGE}" for ip in self.hosts]
        phases = [self.upgrade, *[self.use_the_blog] * HAS_BLOG,
                  self.use_the_project]
        if RELEASE == "3.3":
            phases += [self.prepare_to_go_back, self.go_back,
                       self.use_the_earlier_release, self.go_back_to_3_2,
                       self.restart, self.use_3_2]
        if RELEASE in ("3.4", "3.5"):
            phases += [self.go_back_with_the_source,
                       self.use_the_earlier_release, self.return_and_roll_back]
        for phase in phases:
            with support.Load(*urls) as load:
                phase()
            print(f"{phase.__name__}: {len(load.answers)} answers")
            if phase == self.restart:
                continue  # Requests fail while the shop's only database stops.
            with self.subTest(phase.__name__):
                self.assertEqual(load.failures, [])
                self.assertEqual(set(load.answers), {shop.CURRENT})

"""docs/mesos/by-hand.md on six hosts with systemd, from the apt repository.

Every command is read from the page and run in its order. The test adds only
what a reader does between the commands: it waits, looks, and cuts the power.
"""

import concurrent.futures
import re
import subprocess
import sys
import time
import unittest

from prod.packaging.deb import repository, testing
from prod.e2e.harness import hosts
from prod.e2e.packages import debian_trees, machine, support, tutorial
from prod.e2e.packages.support import eventually, get, get_json

MASTERS = {"master%d" % i: "10.0.0.%d" % i for i in (1, 2, 3)}
AGENTS = {"agent%d" % i: "10.0.1.%d" % i for i in (1, 2, 3)}
ADDRESSES = {**MASTERS, **AGENTS}
WITH, WITHOUT = "With ZooKeeper", "2. Connect the hosts"
PUBLIC = "Public addresses"
# A reader's own addresses for those of the page: 10.0.1.3 is 203.0.113.13.
PUBLIC_PREFIXES = {"10.0.0.": "203.0.113.", "10.0.1.": "203.0.113.1",
                   "10.0.2.": "203.0.113.2"}
ON_DEBIAN_13 = ("master1", "agent1", "agent2")


def setUpModule():
    global SERVED
    support.require_root()
    output = unittest.enterModuleContext(debian_trees.scratch_directory())
    SERVED = output / "served"
    with testing.signing_key() as key:
        repository.publish(support.packages(), SERVED / "quorate", key)
    assert "zookeeperd" not in debian_trees.declared_relations()
    hosts.require()


class TutorialTest(unittest.TestCase):
    prefixes = {}

    def test_with_zookeeper_on_public_addresses(self):
        self.prefixes = PUBLIC_PREFIXES
        self.boot(dict.fromkeys(MASTERS, "zookeeper"))
        self.follow(WITH, skipped={WITHOUT})
        self.assert_a_stranger_is_refused()

    def test_without_zookeeper(self):
        self.boot(dict.fromkeys(ON_DEBIAN_13, debian_trees.DEBIAN_13))
        self.follow(WITHOUT, skipped={WITH, PUBLIC})

    def own(self, text):
        """`text` with the reader's addresses."""
        for of_page, prefix in self.prefixes.items():
            text = text.replace(of_page, prefix)
        return text

    def plug(self, name, ip):
        """A public host has no private address, but a route to this process."""
        host = self.network.host(name, self.own(ip))
        if self.prefixes:
            for where, to, device in ((host, hosts.OPERATOR_IP, "eth0"),
                                      (hosts.OPERATOR, host.ip, "bridge0")):
                where.run(["ip", "route", "replace", to, "dev", device]
                          ).check_returncode()
        return host

    def boot(self, trees):
        """`trees` names those of the hosts that are not a plain Debian 12."""
        self.started = time.monotonic()
        directory = self.enterContext(debian_trees.scratch_directory())
        self.network = hosts.Network()
        self.addCleanup(self.network.close)
        self.addCleanup(self.network.unplug_all)
        server = self.enterContext(subprocess.Popen(
            self.plug("repository", "10.0.2.1").argv(
                ["busybox", "httpd", "-f", "-h", str(SERVED)])))
        self.addCleanup(server.kill)
        self.machines = {}
        self.ips = {name: self.own(ip) for name, ip in ADDRESSES.items()}
        for name, ip in ADDRESSES.items():
            tree = debian_trees.tree(trees.get(name, debian_trees.DEBIAN_12))
            host = machine.Machine(name, tree, directory / name)
            self.addCleanup(host.close)
            self.addCleanup(support.save_journal, self, host)
            self.machines[name] = host
            host.upload([SERVED / "quorate" / repository.PUBLIC_KEY])
            host.boot(self.plug(name, ip).path)

    def say(self, text):
        print("%4.0f s  %s" % (time.monotonic() - self.started, text),
              file=sys.stderr)

    def running(self, names):
        return [name for name in names if self.machines[name].running]

    def run_block(self, block):
        names = {"each host": ADDRESSES, "each master": MASTERS,
                 "each agent": AGENTS,
                 "any master": self.running(MASTERS)[:1]}[block.place]
        script = self.own(block.script)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return "".join(pool.map(
                lambda name: self.machines[name].run(script), names))

    def step(self, heading, until=None):
        """Runs the next block, and repeats it until `until` accepts its output.
        """
        block = self.blocks.pop(0)
        self.assertIn(heading, block.heading)
        self.say("%s: %s" % (block.place, block.script.splitlines()[-1]))
        if until is None:
            return self.run_block(block)
        return eventually(lambda: until(self.run_block(block)))

    def urls(self, port, path):
        return ["http://%s:%d%s" % (self.ips[name], port, path)
                for name in self.running(MASTERS)]

    def leader(self):
        state = get_json(self.urls(5050, "/state")[0])
        return next(name for name in MASTERS
                    if state["leader"] == "master@%s:5050" % self.ips[name])

    def assert_agents(self, names):
        agents = get_json(self.urls(5050, "/slaves")[0])["slaves"]
        self.assertEqual(sorted(a["hostname"] for a in agents if a["active"]),
                         [self.ips[name] for name in names])

    def assert_serves(self, version):
        """Three healthy instances on live agents, and only those, answer
        through each load balancer."""
        app = get_json(self.urls(8080, "/v2/apps/web")[0])["app"]
        live = [self.ips[name] for name in self.running(AGENTS)]
        expected = {
            "version %d on %s:%d\n" % (version, task["host"], task["ports"][0])
            for task in app["tasks"] if task["host"] in live
            and [r["alive"] for r in task["healthCheckResults"]] == [True]}
        self.assertEqual(len(expected), 3, app)
        for url in self.urls(10000, "/"):
            self.assertEqual({get(url) for _ in range(30)}, expected, url)

    def assert_a_stranger_is_refused(self):
        def status(name, port):
            return self.network.hosts["repository"].run(
                ["curl", "-so", "/dev/null", "-w", "%{http_code}",
                 "http://%s:%d/" % (self.ips[name], port)]).stdout

        self.assertEqual(status("master1", 10000), "200")
        for name, port in (("master1", 5050), ("master1", 8080),
                           ("master1", 4400), ("agent1", 5051)):
            eventually(lambda: self.assertEqual(status(name, port), "403"))

    def follow(self, variant, skipped):
        first, *rest = (b for b in tutorial.blocks(tutorial.BY_HAND)
                        if b.heading not in skipped)
        self.blocks = [first, *sorted(rest, key=lambda b: b.heading != variant)]
        self.step("Add the repository")
        self.step(variant)
        self.step(variant)
        if PUBLIC not in skipped:
            self.step(PUBLIC)
        self.start_the_cluster()
        self.run_an_app_and_a_job()
        self.balance_and_upgrade()
        self.lose_two_hosts()
        self.assertEqual(self.blocks, [], "the test skips these commands")

    def start_the_cluster(self):
        def is_whole(output):
            self.assertIn("healthy", output)
            self.assertEqual(
                set(re.findall(re.escape(self.own("10.0.1.")) + r"\d", output)),
                {self.ips[name] for name in AGENTS})

        self.step("Start the cluster")
        self.step("Start the cluster")
        self.step("Start the cluster", is_whole)
        self.assert_agents(AGENTS)
        for url in (self.urls(8080, "/v2/apps")
                    + self.urls(4400, "/v1/scheduler/jobs")):
            eventually(lambda: get(url))
        for url in (self.urls(5050, "/") + self.urls(8080, "/ui/")
                    + self.urls(4400, "/")):
            self.assertIn("<html", get(url), url)

    def run_an_app_and_a_job(self):
        self.assertIn('"/hello2"', self.step("Keep a command running"))
        self.step("Keep a command running",
                  lambda o: self.assertIn("hello\n", o))
        self.step("Keep a command running")
        self.step("Run a scheduled job")
        self.step("Run a scheduled job",
                  lambda o: self.assertIn("succeeded", o))

    def balance_and_upgrade(self):
        self.step("load balancer")
        self.step("load balancer")
        eventually(lambda: self.assert_serves(1))
        self.assertEqual(self.step("load balancer").count("version 1 on"), 4)
        with support.Load(*self.urls(10000, "/")) as load:
            self.step("Upgrade the service")
            eventually(lambda: self.assert_serves(2))
        self.say("%d requests during the upgrade" % len(load.answers))
        self.assertEqual(load.failures, [])
        self.assertEqual({answer[:9] for answer in load.answers},
                         {"version 1", "version 2"})

    def lose_two_hosts(self):
        leader = self.leader()
        self.assertIn(self.ips[leader], self.step("Lose two hosts"))
        task = get_json(self.urls(8080, "/v2/apps/web/tasks")[0])["tasks"][0]
        agent = next(name for name in AGENTS if self.ips[name] == task["host"])
        # A host without power does not close its connections.
        for name in (leader, agent):
            self.network.isolate(self.network.hosts[name])
            self.machines[name].power_off()
        self.say("%s and %s are off" % (leader, agent))
        with support.Load(*self.urls(10000, "/")) as load:
            eventually(lambda: self.assert_serves(2))
        self.say("recovered; %d of %d requests failed meanwhile" % (
            len(load.failures), len(load.answers) + len(load.failures)))
        self.assertNotEqual(self.leader(), leader)
        self.assertEqual(self.step("Lose two hosts").count("version 2 on"), 3)

        self.network.heal()
        for name in (leader, agent):
            self.machines[name].boot(self.network.hosts[name].path)
        eventually(lambda: self.machines[leader].run(
            "mesos quorum --master=%s:5050" % self.ips[leader]))
        eventually(lambda: self.assert_agents(AGENTS))
        eventually(lambda: self.assert_serves(2))
        self.say("both hosts are back")

"""`mesos init`, `join` and `leave` on fresh hosts with systemd.

The hosts 1 to 3 install the packages, and the others the tarball.
"""

import concurrent.futures
import contextlib
import json
import re
import sys
import time
import unittest

from prod.e2e.harness import hosts
from prod.e2e.packages import debian_trees, machine, support, tutorial
from prod.e2e.packages.support import eventually, get

UNITS = ("mesos-renew mesos-agent mesos-master marathon chronos "
         "marathon-haproxy marathon-dns")
SETTINGS = "find /etc/{mesos,marathon,chronos}* -type f | sort | xargs -r cksum"
STORE = {"id": "/db/store", "role": "db", "cpus": 0.1, "mem": 32,
         "cmd": "echo precious > data/file; exec sleep 100000",
         "constraints": [["hostname", "CLUSTER", "10.0.0.5"]],
         "container": {"type": "MESOS", "volumes": [
             {"containerPath": "data", "mode": "RW",
              "persistent": {"size": 10}}]}}
PEERS = {"id": "/shop/peer", "instances": 3, "cpus": 0.1, "mem": 32,
         "networks": [{"name": "/shop"}],
         "constraints": [["hostname", "UNIQUE"]],
         "cmd": "echo $HOST > index.html; exec busybox httpd -f -p 80"}


def setUpModule():
    global LAYERS
    support.require_root()
    LAYERS = debian_trees.tree("without images")
    hosts.require()


def address(host):
    return "10.0.0." + host.name.removeprefix("host")


def service(host):
    return "http://%s:10000/" % address(host)


class FoundingTest(unittest.TestCase):
    def setUp(self):
        self.started = time.monotonic()
        self.directory = self.enterContext(debian_trees.scratch_directory())
        self.network = hosts.Network()
        self.addCleanup(self.network.close)
        self.addCleanup(self.network.unplug_all)
        self.clients = {}

    def say(self, text):
        print("%4.0f s  %s" % (time.monotonic() - self.started, text),
              file=sys.stderr)

    def boot(self, number):
        name = "host%d" % number
        host = machine.Machine(name, LAYERS, self.directory / name)
        self.addCleanup(host.close)
        self.addCleanup(support.save_journal, self, host)
        host.boot(self.network.host(name, address(host)).path)
        if number > 3:
            host.upload([support.tarball()])
            host.run("tar -xf quorate-*.tar.gz; quorate-*/install.sh")
        return host

    def cut_power(self, host):
        # A host without power does not close its connections.
        self.network.isolate(self.network.hosts[host.name])
        host.power_off()

    def power_on(self, host):
        # The namespace outlives the machine, unlike a real kernel's state.
        self.network.hosts[host.name].run([
            "sh", "-ec", "PATH=/usr/sbin:$PATH; nft flush ruleset; "
            "ip -brief link | grep -Eo '^[^ @]+' | grep -Evx 'lo|eth0' | "
            "xargs -r -I NAME ip link set NAME group 7; "
            "ip link delete group 7; ip address flush dev lo scope global"
        ]).check_returncode()
        self.network.heal()
        host.boot(self.network.hosts[host.name].path)

    def timed(self, host, script):
        before = time.monotonic()
        output = host.run(script)
        self.say("%s: %.2f s for %s" % (host, time.monotonic() - before,
                                        script.splitlines()[-1][:22]))
        return output

    def refused(self, host, script, *phrases):
        with self.assertRaises(machine.CommandError) as caught:
            host.run(script)
        output = str(caught.exception).replace(script, "", 1)
        for phrase in phrases:
            self.assertIn(phrase, output)

    def interrupt(self, host, command, once):
        """Kills the command as soon as the shell's condition holds."""
        host.run("%s >&2 & until %s; do kill -0 $!; sleep 0.01; done; "
                 "kill -9 $!; ! wait $!" % (command, once))

    def join_command(self, master, role, flags=""):
        return "mesos join " + master.run(
            "mesos hosts token %s %s" % (role, flags)).strip()

    def start_requests(self, host):
        eventually(lambda: get(service(host)))
        stack = self.enterContext(contextlib.ExitStack())
        load = stack.enter_context(support.Load(service(host)))
        self.clients[host] = stack, load

    def end_requests(self, host):
        stack, load = self.clients.pop(host)
        stack.close()
        self.say("%s answered %d requests" % (host, len(load.answers)))
        self.assertEqual(load.failures, [])
        self.assertTrue(load.answers)

    def assert_masters(self, *masters):
        """Exactly these hosts are healthy members of all three logs."""
        for keys, port in ("master", 5050), ("marathon", 8080), (
                "chronos", 4400):
            listed = masters[0].run(
                "D=/etc/mesos-security; mesos-log members list --server=%s:%d "
                "--ssl_enabled --ssl_ca_file=$D/ca.pem "
                "--ssl_cert_file=$D/host.pem --ssl_key_file=$D/master/host.key "
                "--replica_credential=$D/%s/replica_credential.json --json"
                % (address(masters[0]), port, keys))
            self.assertEqual(
                sorted(peer["address"] for peer in json.loads(listed)["peers"]
                       if peer["member"]),
                sorted("%s:%d" % (address(m), port) for m in masters[1:]))
        masters[0].run("mesos status")

    def assert_instances_on(self, *agents):
        """Three instances answer, and all are on these hosts."""
        answers = {get(service(agents[0])) for _ in range(30)}
        self.assertEqual(len(answers), 3, answers)
        self.assertLessEqual(set(re.findall(r"10\.0\.0\.\d", str(answers))),
                             set(map(address, agents)))

    def follow_the_tutorial(self, first, *others):
        install, init, _, _, job, runs, join, spread, *_ = (
            block.script for block in tutorial.blocks())
        # These hosts have no registry, so a plain process stands in for the
        # tutorial's service, which //prod/e2e/manual:run_test runs.
        _, deploy, fetch, upgrade, _, survive = (
            block.script for block in tutorial.blocks(tutorial.BY_HAND)
            if block.heading.startswith(("6.", "7.", "8.")))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda host: host.run(install), (first, *others)))
        founded = self.timed(first, init)
        self.assertIn("https://10.0.0.1:5050", founded)
        for port, path in (5050, "state"), (5051, "state"), (8080, "v2/apps"), (
                4400, "v1/scheduler/jobs"):
            self.refused(first, "curl -fsS --cacert /etc/mesos-security/ca.pem "
                         "https://10.0.0.1:%d/%s" % (port, path), "error: 401")
        self.timed(first, deploy)
        self.start_requests(first)
        self.assertEqual(first.run(fetch).count("version 1 on"), 4)
        first.run(job)
        eventually(lambda: self.assertIn("succeeded", first.run(runs)))
        token = re.search(r"mesos join (\S+)", founded)[1]
        for host in others:
            self.timed(host, "TOKEN=%s\n%s" % (token, join))
            self.start_requests(host)
        self.timed(first, spread)
        eventually(lambda: self.assert_masters(first, *others))
        self.timed(first, upgrade)
        for host in first, *others:
            self.end_requests(host)

        self.cut_power(first)
        eventually(lambda: self.assert_instances_on(*others))
        self.assertIn("version 2", eventually(lambda: others[0].run(survive)))
        self.refused(others[0], "mesos leave", "no quorum", "10.0.0.1")
        self.power_on(first)
        eventually(lambda: self.assert_masters(first, *others))

    def test_one_host_grows_to_three_which_are_all_replaced(self):
        masters = [self.boot(number) for number in (1, 2, 3)]
        for host in masters:
            host.upload(support.packages())
        self.follow_the_tutorial(*masters)
        masters[0].run("echo -n kept | mesos secret set web/password")
        for host in masters:
            self.start_requests(host)
        for number in 4, 5, 6:
            old, new = masters.pop(0), self.boot(number)
            self.timed(new, self.join_command(old, "master"))
            masters.append(new)
            self.start_requests(new)
            self.end_requests(old)  # Its clients move to other balancers.
            self.assertIn("mtu", old.run("ip link show type vxlan"))
            self.timed(old, "mesos leave")
            self.assertEqual(old.run(SETTINGS), "")
            self.assertEqual(
                old.run("ip link show type vxlan; nft list tables"), "")
            old.run("! pgrep -a 'busybox|^mesos|marathon|unbound|nft'")
            old.power_off()
            eventually(lambda: self.assert_masters(*masters))
        for host in masters:
            self.end_requests(host)

        # The flags of host4 name only hosts that have left.
        for host in masters:
            host.power_off()
        for host in masters:
            self.power_on(host)
        eventually(lambda: self.assert_masters(*masters))
        eventually(lambda: self.assert_instances_on(*masters))
        self.assertIn("succeeded", masters[0].run("mesos jobs tick"))
        self.assertIn("web/password", masters[0].run("mesos secret list"))
        eventually(lambda: masters[0].run(
            "busybox nslookup -type=a web.marathon.mesos 10.0.0.4"))
        self.check_the_network_spans(masters)

    def check_the_network_spans(self, agents):
        caller = {**PEERS, "id": "/shop/caller", "instances": 1,
                  "cmd": "while sleep 0.2; do curl -s -m 1 peer; done"}
        for app in PEERS, caller:
            agents[0].mesos("deploy -", stdin=app)
        eventually(lambda: self.assertLessEqual(
            set(map(address, agents)),
            set(agents[0].run("mesos logs /shop/caller").split())))

    def test_the_times_of_the_commands(self):
        """Prints them beside the time that the units alone need."""
        first, *others = masters = [self.boot(n) for n in (4, 5, 6)]

        def start_bare(host):
            host.run("systemctl disable --now " + UNITS)
            self.timed(host, "systemctl enable --now " + UNITS)
            self.timed(host, "until mesos status; do sleep 0.1; done")

        self.timed(first, "mesos init")
        start_bare(first)
        for host in others:
            self.timed(host, self.join_command(first, "master"))
        start_bare(others[-1])
        eventually(lambda: self.assert_masters(*masters))

    def test_a_backup_is_restored_onto_new_hosts(self):
        old, new, agent, last = (self.boot(number) for number in (4, 5, 6, 7))
        old.run("mesos init; echo -n pw | mesos secret set backups/password")
        old.mesos("deploy -", stdin={
            "name": "tick", "command": "date", "schedule": "R//PT1H"})
        old.mesos("deploy -", stdin={
            "id": "/shop/db", "cpus": 0.1, "mem": 32,
            "networks": [{"name": "/shop"}],
            "cmd": "printf + >> data/n; cat data/n; echo; exec sleep 100000",
            "container": {"type": "MESOS", "volumes": [
                {"containerPath": "data", "mode": "RW",
                 "external": {"name": "rows"}}]}})
        old.run("mkdir /srv/backups; mesos volume backup /shop/rows --live "
                "--repository=/srv/backups --secret=backups/password; "
                "mesos backup cluster; tar -C /srv -cf volumes.tar backups")
        new.upload([old.root / "root/cluster", old.root / "root/volumes.tar"])
        self.cut_power(old)

        restore = "mesos restore cluster --agents=lost"
        self.interrupt(new, restore, "[ -e /var/lib/chronos/replicated_log ]")
        self.refused(new, "mesos init", "repeat 'mesos restore'")
        self.timed(new, restore)
        self.refused(new, restore, "already has a cluster")
        self.assertIn("tick", new.run("mesos jobs"))
        self.timed(new, "tar -C /srv -xf volumes.tar; "
                   "mesos volume restore /shop/rows --backup=latest")
        eventually(lambda: self.assertIn("++", new.run("mesos logs /shop/db")))

        # Now only the master is lost, and the agent with the volume survives.
        agent.run(self.join_command(new, "agent"))
        self.timed(new, "mesos volume move /shop/rows --to=" + address(agent))
        self.take_scheduled_backups(new)
        last.upload([new.root / "root/cluster"])
        self.cut_power(new)
        self.timed(last, "mesos restore cluster --agents=alive")
        self.timed(agent, self.join_command(last, "agent"))
        self.timed(last, "mesos leave host5 --dead --leave_volumes")
        self.timed(agent, self.join_command(last, "master"))
        # The schedule was lost with its host.
        eventually(lambda: self.refused(
            last, "mesos status", "backup on host5 is overdue"))
        last.run("mkdir daily; mesos backup daily --every=1days")
        eventually(lambda: self.assert_masters(last, agent))
        self.assertIn("+++", last.run("mesos logs /shop/db").split())

    def take_scheduled_backups(self, host):
        """Leaves the last one in /root/cluster."""
        schedule = "mesos backup daily --every=1days --keep=2 --after="
        self.refused(host, schedule + "true", "not a directory")
        host.run("mkdir daily; rm cluster")
        self.refused(host, schedule + "'false | cat'", "has failed")
        self.refused(host, "mesos backup --schedule", "takes no backups")
        host.run(schedule + "'cp $1 /root/cluster'")
        # Of these three, the first cannot be read and the second is too old.
        host.run("""old=daily/$(hostname)-2020-01
            mkdir $old-01-000000.backup
            for day in 02 03; do cp cluster $old-$day-000000.backup; done""")
        for _ in range(2):
            host.run("""sleep 1; rm cluster; systemctl start mesos-backup
                test ! -e cluster
                sed -i 's/"lastSuccess":[0-9]*/"lastSuccess":1/' \\
                    /etc/mesos-security/host/backup-schedule.json""")
            self.refused(host, "mesos backup --schedule", "overdue")
            host.run("systemctl start mesos-backup; mesos backup --schedule")
        # Today's backups count as one.
        self.assertEqual(re.findall(r"2020-01-(..)", host.run("ls daily")),
                         ["01", "03"])
        host.run("systemctl is-active mesos-backup.timer; "
                 "mesos backup --unschedule")

    def check_refusals_of_init(self, host):
        host.run("ip address add 192.0.2.1/24 dev eth0")
        self.refused(host, "mesos init", "several addresses", "--ip")
        host.run("ip address del 192.0.2.1/24 dev eth0")
        host.run("systemd-run --unit=squatter busybox httpd -f -p 8080; "
                 "until ss -ltn | grep :8080; do sleep 0.1; done; "
                 "mkdir -p /var/lib/chronos/replicated_log; "
                 "touch -d '+1 year' /usr/local/bin/mesos")
        self.refused(
            host, "unshare --mount sh -c 'mount -t tmpfs none /sys/fs/cgroup; "
            "mesos init --cluster_network=10.8.0.0/16'",
            "marathon needs TCP port 8080", "/var/lib/chronos/replicated_log",
            "clock", "no memory cgroup", "overlaps a route")
        host.run("systemctl stop squatter; rm -r /var/lib/chronos; "
                 "touch /usr/local/bin/mesos")
        self.refused(host, "runuser -u nobody -- mesos init", "as root")
        self.assertEqual(host.run(SETTINGS), "")

    def check_refusals_of_join(self, master, host):
        expired = self.join_command(master, "agent", "--expires=1secs")
        join = self.join_command(master, "master")
        self.refused(host, "mesos join nonsense", "token")
        self.refused(host, re.sub(r"\w{8}@", "00000000@", join), "token")
        host.run("nft 'add table ip wall; add chain ip wall in "
                 "{ type filter hook input priority 0; }; "
                 "add rule ip wall in tcp dport 5051 drop; "
                 "add rule ip wall in tcp sport 4400 tcp dport != 4400 drop'")
        self.refused(host, join, "TCP port 5051 of this host",
                     "TCP port 4400 of 10.0.0.4")
        host.run("nft delete table ip wall")
        self.refused(host, expired, "expired")
        self.assertEqual(host.run(SETTINGS), "")
        self.assertNotIn(host.name, master.run("mesos hosts"))

    def test_refusals_interruptions_and_a_dead_host(self):
        first, second, third = (self.boot(number) for number in (4, 5, 6))
        self.check_refusals_of_init(first)
        self.interrupt(first, "mesos init", "[ -e /etc/mesos-security ]")
        self.interrupt(first, "mesos init", "[ -e /var/lib/mesos-master ]")
        self.timed(first, "mesos init")
        # mesos-renew writes this file shortly after `mesos init` has returned.
        eventually(lambda: first.run("cat /etc/mesos-security/marathon-ports"))
        settings = first.run(SETTINGS)
        first.run("mesos init")
        self.assertEqual(first.run(SETTINGS), settings)
        self.refused(first, "mesos leave", "only master", "--force")
        self.check_refusals_of_join(first, second)

        self.timed(third, self.join_command(first, "agent"))
        self.refused(third, "mesos init", "has joined a cluster")
        self.refused(third, "mesos leave", "mesos leave host6")
        self.timed(first, "mesos leave host6")
        third.run("mesos leave --force")
        self.timed(second, self.join_command(first, "agent"))
        join = self.join_command(first, "master")
        self.timed(second, join)
        self.interrupt(third, join, "[ -e /var/lib/marathon/replicated_log ]")
        self.timed(third, join)
        third.run(join)
        third.run("mesos leave --force")  # As if it had been reinstalled.
        self.timed(third, join)
        eventually(lambda: self.assert_masters(first, second, third))

        first.mesos("deploy -", stdin=STORE)
        self.refused(second, "mesos leave", "persistent volume",
                     "--leave_volumes")
        self.refused(first, "mesos leave host5 --dead", "not dead")
        self.cut_power(second)
        eventually(lambda: self.refused(first, "mesos leave host5 --dead",
                                        "persistent volume"))
        self.timed(first, "mesos leave host5 --dead --leave_volumes")
        first.run("mesos delete /db/store")
        self.power_on(second)
        self.refused(second, join, "removed")
        eventually(lambda: self.assert_masters(first, third))
        eventually(lambda: second.run(
            "! systemctl is-active mesos-master marathon chronos"))
        self.assertNotIn("host5", first.run("mesos hosts"))
        self.assertNotRegex(first.run("mesos agents"), r"host5|10\.0\.0\.5")
        second.run("mesos leave --force; "
                   "grep -r precious /var/lib/mesos-agent/left-*/volumes")

        self.interrupt(first, "mesos leave",
                       "! grep -q 10.0.0.4 /etc/mesos-security/masters || "
                       "[ -e /etc/mesos-security/host/leaving ]")
        self.timed(first, "mesos leave")
        eventually(lambda: self.assert_masters(third))
        first.run("mesos init")
        self.refused(first, self.join_command(third, "agent"),
                     "another cluster")

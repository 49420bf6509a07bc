"""Installs, upgrades and removes the packages and the tarball on one host."""

import subprocess
import unittest

from prod.packaging.deb import programs, repository, testing
from prod.e2e.harness import hosts
from prod.e2e.packages import debian_trees, machine, support, tutorial
from prod.e2e.packages.support import eventually, get, get_json

IP = "10.0.0.1"
WEB = "http://%s:10000/" % IP
# Unit to the user that runs it.
SERVICES = {"mesos-master": "mesos", "mesos-agent": "root",
            "marathon": "marathon", "chronos": "chronos",
            "marathon-haproxy": "marathon-haproxy",
            "marathon-dns": "marathon-dns"}
UNITS = " ".join(SERVICES)
NAMES = ("quorate", "quorate-all", "quorate-chronos", "quorate-cluster",
         "quorate-dns", "quorate-haproxy", "quorate-marathon",
         "quorate-monitoring")
# Half in conffiles and half in files of the operator's own.
CONFIGURE = """
printf 'MESOS_IP=IP\\nMESOS_HOSTNAME=IP\\n' >> /etc/default/mesos
echo MESOS_LOG_DIR=/var/log/mesos >> /etc/default/mesos
echo MESOS_MASTER=IP:5050 > /etc/default/mesos-slave
echo edited > /etc/mesos-master/cluster
echo none > /etc/marathon-dns/conf/forwarders
for name in marathon chronos; do
  echo "${name^^}_MASTER=IP:5050" >> /etc/default/$name
  echo /var/lib/$name > /etc/$name/conf/work_dir
done
""".replace("=IP", "=" + IP)
SETTINGS = "grep -r . /etc/default/{mesos,marathon,chronos}* /etc/mesos-master"
VERSION_2 = "1.12.0+git20261226113151.04fff84"
SOURCE = """
echo 'deb [signed-by=/srv/quorate.gpg] file:/srv ./' > /etc/apt/sources.list
apt-get update
"""
# A host of 3.1 runs neither of these units, so an upgrade has to start them.
LATER_UNITS = "mesos-shutdown.service marathon-floating-address.path"
STOP_LATER_UNITS = f"""
cd /run/systemd/system; mkdir mesos-shutdown.service.d
printf '[Unit]\\nRefuseManualStop=no\\n' > mesos-shutdown.service.d/stop.conf
systemctl daemon-reload; systemctl stop {LATER_UNITS}
"""
# The serial numbers of two builds.
OLD, NEW = 1, 2


def setUpModule():
    global KEY
    support.require_root()
    KEY = unittest.enterModuleContext(testing.signing_key())
    hosts.require()


class HostTest(unittest.TestCase):
    """A subclass has PREFIX, install, upgrade, remove and purge."""

    def boot(self, suite):
        self.directory = self.enterContext(debian_trees.scratch_directory())
        network = hosts.Network()
        self.addCleanup(network.close)
        self.addCleanup(network.unplug_all)
        self.host = machine.Machine("host", debian_trees.tree(suite),
                                    self.directory)
        self.addCleanup(self.host.close)
        self.addCleanup(support.save_journal, self, self.host)
        (self.host.root / "root/web.json").write_text(
            tutorial.file_content("web.json"))
        self.host.boot(network.host("host", IP).path)

    def install_upgrade_and_remove(self, suite):
        self.boot(suite)
        self.check_installing_starts_nothing()
        self.check_commands_have_manuals()
        self.start_services()
        self.check_upgrade()
        self.check_removal_keeps_data()

    def show(self, name):
        """The values of a property, in the order of SERVICES."""
        return self.host.run("systemctl show -P %s %s" % (name, UNITS)).split()

    def tasks(self):
        """The pids of the web servers, without their children."""
        parents = dict(map(str.split, self.host.run(
            "ps -C busybox -o pid=,ppid=").splitlines()))
        return {pid for pid in parents if parents[pid] not in parents}

    def assert_reports_commit(self, serial):
        for port in (5050, 5051):
            self.assertEqual(
                get_json("http://%s:%d/version" % (IP, port)).get("git_sha"),
                str(serial) * 40)
        self.assertEqual(
            self.host.run("mesos version --daemons").count(str(serial) * 12), 5)

    def check_installing_starts_nothing(self):
        self.install(OLD)
        self.assertEqual(self.show("ActiveState"), ["inactive"] * len(SERVICES))
        self.assertEqual(self.show("UnitFileState"),
                         ["disabled"] * len(SERVICES))

    def check_commands_have_manuals(self):
        for program in programs.PROGRAMS:
            for name in (program.name, *program.aliases) * bool(program.path):
                self.host.run(
                    "{0} --help; zgrep -q '^.TH' {1}/share/man/man?/{0}.*; "
                    ". {1}/share/bash-completion/completions/{0}; "
                    "complete -p {0}".format(name, self.PREFIX))

    def start_services(self):
        self.host.run(CONFIGURE)
        self.host.run("systemctl start mesos-slave")
        self.host.run("systemctl is-active mesos-agent")
        self.host.run("systemctl enable --now " + UNITS)
        self.assertEqual(
            [self.host.run("ps -o user:32= " + pid).strip()
             for pid in self.show("MainPID")], list(SERVICES.values()))
        eventually(lambda: get("http://%s:8080/v2/apps" % IP))
        eventually(lambda: self.host.run("mesos jobs"))
        self.host.run(
            "curl -fsS -H 'Content-Type: application/json' -d '{\"name\": "
            "\"kept\", \"command\": \"true\", \"schedule\": \"R//P1D\"}' "
            "localhost:4400/v1/scheduler/iso8601; mesos deploy web.json")
        eventually(lambda: get(WEB))
        eventually(lambda: self.assertIn(IP, self.host.run(
            "busybox nslookup -type=a web.marathon.mesos 127.0.1.53")))
        eventually(lambda: self.assert_reports_commit(1))
        for pid in self.tasks():
            self.assertNotIn("LD_", self.host.run("cat /proc/%s/environ" % pid))

    def check_a_reload_with_a_bad_flag_fails(self):
        for unit in "marathon-haproxy", "marathon-dns":
            self.host.run(
                "mkdir -p /etc/{0}/conf; echo 1 > /etc/{0}/conf/misspelt; "
                "if systemctl reload {0}; then exit 1; fi; "
                "rm /etc/{0}/conf/misspelt; systemctl is-active {0}"
                .format(unit))

    def check_upgrade(self):
        self.check_a_reload_with_a_bad_flag_fails()
        settings, tasks = self.host.run(SETTINGS), self.tasks()
        self.assertEqual(len(tasks), 3)
        with support.Load(WEB) as load:
            self.host.run(STOP_LATER_UNITS)
            self.upgrade(NEW)
            for unit in LATER_UNITS.split():
                eventually(lambda: self.host.run("systemctl is-active " + unit))
            eventually(lambda: self.assert_reports_commit(2))
            eventually(lambda: self.assertEqual(3, get_json(
                "http://%s:8080/v2/apps/web" % IP)["app"]["tasksHealthy"]))
            eventually(lambda: self.assertEqual(3, self.host.run(
                "mesos tasks --master=%s:5050" % IP).count(" running ")))
        self.assertEqual(load.failures, [])
        self.assertEqual(self.tasks(), tasks)
        self.assertEqual(self.host.run(SETTINGS), settings)
        for pid in self.show("MainPID"):
            self.assertNotIn("(deleted)",
                             self.host.run("readlink /proc/%s/exe" % pid))
        self.assertEqual(self.show("NRestarts"), ["0"] * len(SERVICES))
        self.assertEqual(self.show("UnitFileState"),
                         ["enabled"] * len(SERVICES))

    def check_removal_keeps_data(self):
        settings = self.host.run(SETTINGS)
        self.remove()
        self.assertEqual(self.show("ActiveState"), ["inactive"] * len(SERVICES))
        self.assertRaises(OSError, get, WEB)
        self.assertEqual(self.host.run(SETTINGS), settings)
        self.host.run("test ! -e %s/libexec/quorate; test ! -e %s/lib/quorate"
                      % (self.PREFIX, self.PREFIX))
        self.purge()
        self.assertEqual(
            self.host.run("find /etc/systemd/system -xtype l"), "")
        self.install(NEW)
        self.host.run(CONFIGURE + "systemctl start " + UNITS)
        self.assertIn("version 1", eventually(lambda: get(WEB)))
        self.assertIn("kept", eventually(lambda: self.host.run("mesos jobs")))


class PackagesTest(HostTest):
    PREFIX = "/usr"

    def publish(self, packages):
        repository.publish(packages, self.host.root / "srv", KEY)
        self.host.run(SOURCE)

    def install(self, serial):
        self.publish(support.packages(serial))
        self.host.run("apt-get install -y " + " ".join(NAMES))

    def upgrade(self, serial):
        self.publish(support.packages(serial))
        self.host.run("apt-get install -y --only-upgrade '~n^quorate'")

    def remove(self):
        self.host.run("apt-get remove -y " + " ".join(NAMES))

    def purge(self):
        # Mesos' own unit of this name must work if its package returns.
        self.host.run("test ! -L /etc/systemd/system/mesos-slave.service")
        self.host.run("apt-get purge -y '~c'")  # All that left configuration.
        self.host.run("test ! -e /etc/default/marathon")

    def test_lintian_has_no_complaint(self):
        packages = support.packages(NEW)
        self.assertEqual(sorted(p.name.split("_")[0] for p in packages),
                         list(NAMES))
        done = subprocess.run(
            ["lintian", "--allow-root", "--fail-on=error,warning", *packages],
            capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_debian_12(self):
        self.install_upgrade_and_remove(debian_trees.DEBIAN_12)
        old = testing.version_of(OLD)
        self.host.run("apt-get install -y --allow-downgrades "
                      "quorate-{chronos,cluster}=" + old.number)
        self.assertIn(old.git_sha, self.host.run("chronos --version"))

    def test_debian_13(self):
        self.install_upgrade_and_remove(debian_trees.DEBIAN_13)

    def test_zookeeper_stays_where_it_is_and_goes_nowhere_else(self):
        self.boot(debian_trees.DEBIAN_12)
        self.publish([
            testing.stand_in_package(self.directory, "zookeeperd", "3.8"),
            testing.stand_in_package(
                self.directory, "quorate-cluster", VERSION_2,
                fields="Recommends: zookeeperd\n")])
        self.host.run("apt-get install -y quorate-cluster")
        self.publish(support.packages(NEW))
        self.host.run(
            "apt-get install -y --autoremove quorate-cluster; "
            "apt-get autoremove -y -o APT::AutoRemove::SuggestsImportant=0; "
            "mesos --version; dpkg -s zookeeperd")
        self.host.run("apt-get purge -y quorate-cluster zookeeperd; "
                      "apt-get install -y quorate-cluster; "
                      "! dpkg -s zookeeperd")

    def test_the_package_of_mesos_can_return(self):
        self.boot(debian_trees.DEBIAN_12)
        files = dict.fromkeys(
            ("usr/sbin/mesos-slave", "lib/systemd/system/mesos-slave.service",
             "usr/lib/libmesos.so"), b"# Apache Mesos\n")
        self.publish([*support.packages(NEW), testing.stand_in_package(
            self.directory, "mesos", "1.11.0", files)])
        self.host.run("apt-get install -y mesos; apt-get install -y quorate; "
                      "systemctl enable mesos-agent; mesos-slave --version; "
                      "apt-get remove -y quorate; "
                      "apt-get install -y --reinstall mesos")
        for path, content in files.items():
            self.assertEqual((self.host.root / path).read_bytes(), content)
        self.assertIn("Apache", self.host.run("systemctl cat mesos-slave"))


class TarballTest(HostTest):
    PREFIX = "/usr/local"

    def install(self, serial):
        tarball = support.tarball(serial)
        self.host.upload([tarball])
        script = "quorate-%s/install.sh" % testing.version_of(serial).number
        self.host.run("tar -xf %s; %s" % (tarball.name, script))
        pids = self.show("MainPID")
        self.host.run(script)
        self.assertEqual(self.show("MainPID"), pids)

    upgrade = install

    def remove(self):
        self.host.run("systemctl enable --now mesos-backup.timer")
        self.host.run("/usr/local/share/quorate/install.sh --uninstall")
        self.host.run("test ! -L /etc/systemd/system/timers.target.wants/"
                      "mesos-backup.timer")

    def purge(self):
        """The operator's files stay."""

    def test_it_does_not_take_over_a_service_of_mesos(self):
        self.boot(debian_trees.DEBIAN_12)
        self.host.run("systemd-run --unit=mesos-slave sleep infinity")
        with self.assertRaisesRegex(machine.CommandError, "slave.service runs"):
            self.install(NEW)
        self.host.run("test ! -e /usr/local/libexec/quorate")

    def test_debian_12(self):
        self.install_upgrade_and_remove(debian_trees.DEBIAN_12)

    def test_debian_13(self):
        self.install_upgrade_and_remove(debian_trees.DEBIAN_13)

"""All hosts are lost, and the commands of docs/operating/backup.md bring back
the tutorial's PostgreSQL and a project that was built from source. The S3
server is moto's."""

import json
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
import textwrap
import time
import unittest

from prod.e2e.harness import hosts
from prod.e2e.packages import founded, postgres, tutorial
from prod.e2e.packages.support import eventually

S3_PORT = 9000
VARIABLES = "export AWS_ACCESS_KEY_ID=id AWS_SECRET_ACCESS_KEY=key\n"
AUTHORITY = "cat /etc/mesos-security/ca.pem"
VOLUMES = "/var/lib/mesos-agent/volumes"

SOURCES = {
    "blog/Dockerfile": "FROM scratch\nCOPY busybox release /\n"
                       'CMD ["/busybox", "sleep", "100000"]\n',
    "blog/release": "built",
    "blog/compose.yaml": "services: {web: {build: ., init: true}}\n"}


def commands_under(heading):
    """The blocks of that section of the manual, for the test's names."""
    page = pathlib.Path("docs/operating/backup.md").read_text()
    section = page.split(heading + "\n")[1].split("\n#")[0].replace(
        "s3.example.com", f"http://{hosts.OPERATOR_IP}:{S3_PORT}")
    return [textwrap.dedent(block).replace("shop", "ledger")
            for block in re.findall(r"(?:^    .*\n)+", section, re.M)]


class DisasterTest(unittest.TestCase):
    def setUp(self):
        layers = founded.layers("s3")
        image = postgres.layer()
        self.site = self.enterContext(founded.Site(founded.layers("builds")))
        postgres.push(self.site.registry, image)
        self.hosts = [self.site.boot(number) for number in (1, 2, 3)]
        self.start_s3(layers)

    def start_s3(self, layers):
        """It is in the test's own network, like the registry."""
        tree = self.enterContext(tempfile.TemporaryDirectory())
        server = self.enterContext(subprocess.Popen(
            ["unshare", "--mount", "sh", "-ec",
             'mount -t overlay s3 -o "lowerdir=$1" "$2"; exec /usr/sbin/chroot '
             '"$2" /usr/bin/python3 -m moto.server -H "$3" -p "$4"', "sh",
             ":".join(map(str, reversed(layers))), tree, hosts.OPERATOR_IP,
             str(S3_PORT)], stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        eventually(lambda: socket.create_connection(
            (hosts.OPERATOR_IP, S3_PORT)).close())

    def shell(self, script):
        return founded.run(self.hosts[0], VARIABLES + script)

    def join(self, output):
        for host in self.hosts[1:]:
            host.run(re.findall(r"mesos join \S+", output)[0])

    def replicas(self):
        return self.hosts[0].mesos.json("replicas /ledger/postgres")["replicas"]

    def primary(self):
        found = [each for each in self.replicas() if each["primary"]]
        self.assertEqual(len(found), 1)
        return found[0]

    def sql(self, query, replica=None):
        task = (replica or self.primary())["taskId"]
        return self.hosts[0].mesos.but(output="answer")(
            f"exec {task} psql -qAtc", query).strip()

    def await_a_write(self):
        count = "select count(*) from entries"
        before = int(eventually(lambda: self.sql(count)))
        eventually(lambda: self.assertGreater(int(self.sql(count)), before))

    def assert_rows(self, count):
        """Every replica has them, and the writers know their password."""
        self.await_a_write()
        replicas = self.replicas()
        self.assertEqual([each["state"] for each in replicas], ["healthy"] * 3)
        for each in replicas:
            self.assertEqual(self.sql("select count(*) from orders", each),
                             str(count))

    def fill_the_primarys_disk(self):
        before = self.primary()
        host, = (each for each in self.hosts
                 if self.site.ip(each) == before["host"])
        host.run(f"! cat /dev/zero > {VOLUMES}/filler")
        began = time.monotonic()
        eventually(lambda: self.assertNotEqual(self.primary()["name"],
                                               before["name"]), 60)
        self.await_a_write()
        print(f"the primary handed over in {time.monotonic() - began:.0f} s")
        host.run(f"rm {VOLUMES}/filler")
        eventually(lambda: self.assert_rows(1361))

    def undo_a_mistake(self):
        self.sql("delete from orders")
        output = self.shell(
            "mesos volume restore ledger/postgres --backup=latest")
        self.assert_rows(1361)
        return re.search(r"'(mesos volume restore .* --copy=.*)'", output)[1]

    def undo_that_restore(self, command):
        self.shell(command)
        eventually(lambda: self.assert_rows(0))

    def build_a_project(self):
        founded.write(self.hosts[0], SOURCES)
        shutil.copy("/bin/busybox", self.hosts[0].root / "root/blog")
        self.shell(founded.BUILDER + "mesos deploy blog")

    def assert_built_project(self):
        eventually(lambda: self.assertEqual(
            self.hosts[0].mesos("exec blog/web /busybox cat /release").strip(),
            "built"))

    def lose_all_hosts(self):
        password = (self.hosts[0].root / "root/backup-password").read_text()
        for host in self.hosts:
            self.site.cut_power(host)
        self.hosts = [self.site.boot(number) for number in (4, 5, 6)]
        founded.write(self.hosts[0], {"backup-password": password})
        for host in self.hosts:  # A later step fills one.
            host.run("mount --mkdir -t tmpfs -o size=1500m,mode=755 small "
                     + VOLUMES)

    def take_the_next_backup_of_the_cluster(self):
        def last():
            return self.hosts[0].mesos.json("backup --schedule")["lastSuccess"]

        schedule = founded.ask(self.hosts[0], 5050, "/ui/backup-schedule")
        body = json.dumps({**schedule, "everySeconds": 86400, "lastSuccess": 1})
        founded.write(self.hosts[0], {"body": body})
        self.shell("""cd /etc/mesos-security
            curl -fsS --location-trusted --cacert ca.pem -X PUT -d @/root/body \
                -u admin:$(jq -r .secret admin/credential.json) \
                https://10.0.0.4:5050/ui/backup-schedule""")
        for host in self.hosts:
            host.run("systemctl is-active mesos-backup.timer; "
                     "systemctl start mesos-backup")
        self.assertGreater(last(), schedule["lastSuccess"])
        # Such a gap may come from a wrong clock, so this one displaces none.
        snapshots = json.loads(self.shell(
            "restic snapshots --json --no-cache -p backup-password -r "
            f"s3:http://{hosts.OPERATOR_IP}:{S3_PORT}/backups/_cluster"))
        self.assertEqual(["spare" in each["tags"] for each in snapshots],
                         [False, True])

    def test_everything_comes_back(self):
        self.join(self.shell("mesos init"))
        self.shell(next(block.script for block in tutorial.blocks()
                        if "database" in block.heading)
                   .replace("=patroni", "=" + postgres.IMAGE)
                   .replace("--build", "--no-build"))
        self.shell("mesos user add ada")
        self.build_a_project()
        self.sql("create table orders as select generate_series(1, 1000)")
        schedule, = commands_under("# Backups")
        self.assertNotIn("line break", self.shell(schedule))
        self.assertRegex(self.shell("mesos status || true"), "backups +healthy")
        authority = self.shell(AUTHORITY)
        # This backup is newer than that of the cluster.
        self.sql("insert into orders select generate_series(1001, 1361)")
        self.shell("mesos volume backup ledger")

        self.lose_all_hosts()
        restore, restore_volumes = commands_under("## Restoring the cluster")
        output = self.shell(restore)
        self.assertIn("host3: no labels", output)
        self.assertIn("'mesos rebalance'", output)
        self.join(output)
        eventually(lambda: self.assertIn(
            restore_volumes.splitlines()[0],
            self.shell("mesos status || true")), 60)
        self.assertNotRegex(
            self.shell("mesos status || true"),
            r"is on 10\.|start their|by operator|NoCorresponding")
        self.shell(restore_volumes)
        self.assert_rows(1361)
        self.assert_built_project()
        self.assertIn("ada", self.shell("mesos user list"))
        self.assertEqual(self.shell(AUTHORITY), authority)
        self.assertIn("at 03:00 UTC", self.shell("mesos volume backups"))
        self.shell("mesos volume backup ledger")
        self.take_the_next_backup_of_the_cluster()
        eventually(lambda: self.assertRegex(self.shell("mesos status"),
                                            "backups +healthy"), 60)
        # A monitor that was written for 3.2 must see no failure in this.
        self.assertRegex(self.shell("mesos backup --unschedule; mesos status"),
                         "backups +partial .*none of the cluster itself")
        undo = self.undo_a_mistake()
        self.fill_the_primarys_disk()
        self.undo_that_restore(undo)


class SharedLocationTest(unittest.TestCase):
    """The set-up script of a lost cluster runs again on a new server."""

    TO = "--repository=/mnt/shared/b --password_file=/root/password"
    RESTIC = "restic --no-cache -p /root/password -r /mnt/shared/b/"
    SCHEDULES = [f"mesos {words} --every=1d --keep=1" for words in (
        f"volume backup shop {TO}", f"backup {TO}", "backup /mnt/shared")]
    SHOP = json.dumps({"volumes": {"rows": {}}, "services": {"db": {
        "image": founded.BUSYBOX, "command": "sleep 9999", "init": True,
        "volumes": ["rows:/data"]}}})

    def setUp(self):
        self.site = self.enterContext(founded.Site(founded.layers("builds")))
        self.shared = pathlib.Path(self.site.enter_context(
            tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.site.shared["/mnt/shared"] = self.shared

    def shell(self, script):
        return founded.run(self.host, script)

    def set_up_cluster(self, number):
        """Returns whether each schedule has advised a restore."""
        self.host = self.site.boot(number)
        founded.write(self.host, {"password": "sesame",
                                  "shop/compose.yaml": self.SHOP})
        self.shell(f"""mesos init; mesos deploy shop
            mesos exec shop/db touch /data/of-host{number}""")
        return ["'mesos restore'" in self.shell(each)
                for each in self.SCHEDULES]

    def snapshots(self, name="_cluster"):
        return {path.name[:8]
                for path in (self.shared / "b" / name / "snapshots").iterdir()}

    def meet_a_lock(self):
        self.shell("systemctl stop mesos-backup.timer")
        self.shell("systemd-run --unit=other "
                   f"sh -c 'sleep 999 | {self.RESTIC}_cluster backup --stdin'")
        eventually(lambda: self.host.run("ls /mnt/shared/b/_cluster/locks/*"))
        self.assertIn("was written and counts",
                      self.shell("! " + self.SCHEDULES[1]))
        both = self.snapshots()
        self.assertIn("locked", self.shell("! mesos backup --if_due"))
        self.assertEqual(self.snapshots(), both)
        self.assertIn("not be removed", self.shell("mesos status || true"))
        self.shell("systemctl kill --signal=KILL other")
        eventually(lambda: self.shell("mesos backup --if_due"))
        self.assertLess(self.snapshots(), both)
        self.assertNotIn("not be removed", self.shell("mesos status || true"))

    def test_the_lost_cluster_keeps_its_backups_and_continues_them(self):
        self.assertEqual(self.set_up_cluster(1), [False] * 3)
        self.meet_a_lock()
        # These are the tags of a doubtful backup of release 3.3.
        self.shell(self.RESTIC + "_cluster tag --set cluster,order=2,spare")
        (lost,), (rows,) = self.snapshots(), self.snapshots("shop_rows")
        file, = self.shared.glob("*.backup")
        file = file.rename(self.shared / file.name.replace("host1", "host2"))
        self.site.cut_power(self.host)

        self.assertEqual(self.set_up_cluster(2), [True] * 3)
        self.assertTrue(file.exists())
        new, = self.snapshots() - {lost}
        empty, = self.snapshots("shop_rows") - {rows}
        restore = f"mesos restore --agents=lost {self.TO}"
        self.assertIn(lost, self.shell(f"""mesos leave --force
            echo {founded.REGISTRY} >/etc/mesos-agent/insecure_registries
            ! {restore}"""))
        self.assertIn("is doubtful", self.shell(f"{restore} --backup={lost}"))
        eventually(lambda: self.assertIn(
            "passed over", self.shell("mesos volume restore --lost")), 120)
        self.assertIn("of-host1", self.shell("mesos exec shop/db ls /data"))
        for each in self.SCHEDULES:
            self.shell(each)
        self.assertFalse(file.exists())
        self.assertEqual(len(list(self.shared.glob("*.backup"))), 2)
        # The original's backups stay for as long as its schedule keeps them.
        for each in [*self.SCHEDULES, *self.SCHEDULES]:
            self.shell(each)
        self.assertEqual(self.snapshots() & {lost, new}, {lost, new})
        self.assertEqual(self.snapshots("shop_rows") & {rows, empty},
                         {rows, empty})


if __name__ == "__main__":
    unittest.main()

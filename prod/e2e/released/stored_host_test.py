"""Everything that a host from `mesos init` has stored opens in this release."""

import functools
import json
import lzma
import os
import pathlib
import time
import unittest

from prod.e2e.formats import answers
from prod.e2e.packages import founded, support
from prod.e2e.packages.support import eventually
from prod.e2e.released import blog, failures, records, shop


class StoredHostTest(unittest.TestCase):
    """A subclass names its FIXTURE, and the SITE on which that was written."""

    def boot(self, number, paths):
        self.site = self.enterContext(self.SITE())
        self.host = self.site.boot(number)
        self.addCleanup(support.save_journal, self, self.host)
        (self.host.root / "fixture.tar").write_bytes(
            lzma.decompress(self.FIXTURE.read_bytes()))
        self.host.run("tar -C / -xf /fixture.tar " + paths)
        self.answers = json.loads(
            (self.host.root / "root/answers.json").read_text())

    def assert_kept(self, listings):
        answers.assert_kept(listings, self.answers,
                            functools.partial(founded.ask, self.host))

    def start(self):
        # The agent must find the hardware on which the fixture was written.
        [agent] = self.answers["/slaves"]["slaves"]
        resources = "cpus:{cpus};mem:{mem};disk:{disk}".format(
            **agent["resources"])
        self.host.run(f"""echo '{resources}' > /etc/mesos-agent/resources
            printf earlier-boot > /var/lib/mesos-agent/meta/boot_id
            systemctl daemon-reload
            systemctl start multi-user.target""")


class Version31Test(StoredHostTest):
    """A later release is a subclass."""

    FIXTURE = pathlib.Path("prod/e2e/released/host-3.1.tar.xz")
    RECORDS = records.OF_RELEASE["3.1"]
    SITE = shop.Shop
    BACKUP = "cluster.backup"

    def await_page(self, text):
        eventually(lambda: self.assertEqual(shop.fetch(self.host), text))

    def restore(self, volume, flags=""):
        [[backup]] = (each["ids"]
                      for each in self.answers[records.TRANSFERS]["backups"]
                      if each["volume"] == volume)
        # The stored schedule may be due, and then has its turn first.
        eventually(lambda: founded.run(
            self.host,
            f"mesos volume restore {volume} --backup={backup} {flags}"))

    def restore_the_volume(self):
        self.restore("/shop/rows")
        self.await_page(shop.BACKED_UP)

    def assert_the_same_files_change_nothing(self):
        """A step runs again only if its configuration gets a new time."""
        def containers():
            answer = founded.ask(self.host, records.MARATHON,
                                 "/v2/apps?id=/shop/&embed=apps.tasks")
            return {app["id"]: (app["versionInfo"]["lastConfigChangeAt"],
                                sorted(task["id"] for task in app["tasks"]
                                       if task["state"] == "TASK_RUNNING"))
                    for app in answer["apps"]}

        eventually(lambda: self.assertEqual(
            len(containers()["/shop/web"][1]), 3))
        before = containers()
        founded.run(self.host, "mesos deploy shop")
        self.assertEqual(containers(), before)

    def test_the_host_starts_on_its_files(self):
        self.boot(1, "etc var srv root")
        self.start()
        self.await_page(shop.CURRENT)
        self.assert_kept(self.RECORDS)
        eventually(lambda: self.assert_kept(records.OF_THE_HOSTS))
        self.assert_the_same_files_change_nothing()
        founded.run(self.host, "mesos volume restore /db/store")
        self.assertEqual(self.host.run("mesos exec /db/store cat data/starts"),
                         "start\nstart\n")
        self.restore_the_volume()

    def test_a_new_host_restores_the_backups(self):
        self.boot(2, "srv root")
        founded.run(self.host, f"mesos restore {self.BACKUP} --agents=lost")
        self.assert_kept(self.RECORDS)
        self.restore_the_volume()


class Version32Test(Version31Test):
    FIXTURE = pathlib.Path("prod/e2e/released/host-3.2.tar.xz")
    RECORDS = records.OF_RELEASE["3.2"]

    def test_the_host_starts_on_its_files(self):
        super().test_the_host_starts_on_its_files()
        self.site.use_wiki(self.host)
        self.assertEqual(
            self.host.mesos("exec wiki/page wget -qO- db-1/rows"), "one\n")

    def test_a_new_host_restores_the_backups(self):
        super().test_a_new_host_restores_the_backups()
        self.restore("/wiki/db-2", "--force")
        self.site.use_wiki(self.host)


def first_period(usage):
    """Omits the means, which include samples that were not yet stored."""
    period = json.loads(usage)["services"][0]["history"][0]
    return {key: period[key] for key in ("time", "seconds", "mem_peak_bytes")}


def period_start(seconds):
    """The bytes of StoredUsage.Period.start, which is a varint."""
    return bytes([8, *(seconds >> bits & 127 | 128 for bits in (0, 7, 14, 21)),
                  seconds >> 28])


class Version33Test(Version32Test):
    FIXTURE = pathlib.Path("prod/e2e/released/host-3.3.tar.xz")
    RECORDS = *records.OF_RELEASE["3.3"], records.SCHEDULE
    SITE = blog.Blog
    BACKUP = f"--repository={blog.REPOSITORY} --password_file=/root/password"

    def boot(self, number, paths):
        super().boot(number, paths)
        founded.write(self.host, {"password": "restic"})
        self.old_snapshots = self.snapshots()
        if "var" in paths:
            self.make_the_usage_recent()

    def make_the_usage_recent(self):
        """An agent drops what is older than a week, so this moves the first
        period of blog/web to two hours ago."""
        self.period = first_period(self.host.run("cat usage"))
        start = int(time.time()) // 3600 * 3600 - 7200
        file = self.host.root / "var/lib/mesos-agent/usage_history"
        file.write_bytes(file.read_bytes().replace(
            period_start(self.period["time"] // 1000), period_start(start)))
        self.period["time"] = start * 1000

    def snapshots(self):
        return set(self.host.run(
            f"find {blog.REPOSITORY} -path '*/snapshots/*'").split())

    def back_up_the_cluster(self):
        """Tells the schedule that its last backup is one period old."""
        schedule = founded.ask(self.host, records.MASTER, records.SCHEDULE.path)
        founded.write(self.host, {"due": json.dumps({
            **schedule, "everySeconds": 86400,
            "lastSuccess": int(time.time()) - 86400})})
        founded.run(self.host, f"""cd /etc/mesos-security
            curl -fsS --cacert ca.pem -X PUT -d @/root/due \\
                -u admin:$(jq -r .secret admin/credential.json) \\
                https://{self.site.ip(self.host)}:5050{records.SCHEDULE.path}
            mesos backup --if_due""")

    def run_the_schedules(self, backups):
        """Each schedule keeps one backup, and the volume's is soon due."""
        self.host.run("systemctl stop mesos-backup.timer; "
                      "systemctl start mesos-backup")
        for _ in range(backups):
            self.back_up_the_cluster()

    def assert_the_old_backups_expire(self):
        self.run_the_schedules(backups=1)
        eventually(lambda: self.assertEqual(
            self.snapshots() & self.old_snapshots, set()), 400)
        self.assertEqual(len(self.old_snapshots), 2)
        self.assertEqual(set(map(os.path.dirname, self.snapshots())),
                         set(map(os.path.dirname, self.old_snapshots)))

    def test_the_host_starts_on_its_files(self):
        super().test_the_host_starts_on_its_files()
        # Earlier containers' files expire; the last one ran until the end.
        *_, line = self.host.run("cat logs").splitlines()
        self.assertIn(line, self.host.mesos(blog.LOGS))
        self.assertEqual(first_period(self.host.mesos(blog.USAGE)), self.period)
        self.site.use_blog(self.host)
        self.assert_the_old_backups_expire()

    def test_a_new_host_restores_the_backups(self):
        super().test_a_new_host_restores_the_backups()
        founded.run(self.host, "mesos volume restore blog --backup=latest")
        self.site.use_blog(self.host)
        # The old backups do not say how long their schedule keeps them.
        self.run_the_schedules(backups=4)
        eventually(lambda: self.assertEqual(
            set(map(os.path.dirname, self.snapshots() - self.old_snapshots)),
            set(map(os.path.dirname, self.old_snapshots))), 400)
        self.assertLess(self.old_snapshots, self.snapshots())

    def test_a_new_host_restores_the_file(self):
        self.boot(2, "srv root")
        founded.run(self.host, "mesos restore cluster.backup --agents=lost")
        self.assert_kept(self.RECORDS)


class Version34Test(Version33Test):
    FIXTURE = pathlib.Path("prod/e2e/released/host-3.4.tar.xz")
    RECORDS = *records.OF_RELEASE["3.4"], records.SCHEDULE

    def test_the_host_starts_on_its_files(self):
        super().test_the_host_starts_on_its_files()
        failures.repair_the_forum(self.host)


class Version35Test(Version34Test):
    FIXTURE = pathlib.Path("prod/e2e/released/host-3.5.tar.xz")
    RECORDS = *records.OF_RELEASE["3.5"], records.SCHEDULE


class Trial34Test(StoredHostTest):
    FIXTURE = pathlib.Path("prod/e2e/released/host-3.4-trial.tar.xz")
    SITE = blog.Blog

    def repositories(self):
        return {path: path.stat().st_mtime_ns
                for path in (self.host.root / "srv/backups").rglob("*")}

    def test_it_stays_a_trial(self):
        self.boot(2, "etc var srv root")
        before = self.repositories()
        self.start()
        eventually(lambda: self.assert_kept(records.OF_A_TRIAL))
        shop.expect(self.host, "mesos status || true", "^trial ")
        eventually(lambda: founded.run(
            self.host, "mesos volume restore blog --backup=latest"))
        founded.run(self.host, "mesos start blog")
        blog.await_edition(self.host, 2)
        # Marathon's store and the registry each have their own record.
        for command in "volume backup blog", (
                f"backup --repository={blog.REPOSITORY} "
                "--secret=backups/password"):
            shop.expect(self.host, f"! mesos {command} 2>&1",
                        "only reads the repositories")
        self.assertEqual(self.repositories(), before)


class Trial35Test(Trial34Test):
    FIXTURE = pathlib.Path("prod/e2e/released/host-3.5-trial.tar.xz")

"""A real restore while the original, which is only cut off, goes on."""

import json
import pathlib
import tempfile
import unittest

from prod.e2e.packages import founded, git_server
from prod.e2e.packages.founded import run
from prod.e2e.packages.support import eventually
from prod.e2e.web import fixture

SHARED = "/mnt/shared"
FROM = f"--repository={SHARED}/backups"
BACK_UP = f"""
    mesos volume backup shop --every=1d --keep=1 {FROM} --secret=backups/key
    mesos backup --every=1d --keep=1 {FROM} --secret=backups/key"""
FLOATING = "10.0.0.50"
CUT = """table ip cut { chain in { type filter hook input priority 0
    ip saddr 10.0.0.2 tcp dport != 80 drop; }; }\n"""


def shop(release):
    """The migration of each release leaves a file in the volume."""
    base = {"image": founded.BUSYBOX, "init": True, "volumes": ["rows:/data"]}
    return {"compose.yaml": json.dumps({
        "services": {
            "db": {**base, "command": "sleep 9999"},
            "migrate": {**base, "command": f"touch /data/{release}",
                        "depends_on": ["db"]},
            "web": {"image": founded.BUSYBOX, "init": True,
                    "command": f"sleep {9000 + release}",
                    "depends_on": {"migrate": {
                        "condition": "service_completed_successfully"}}}},
        "volumes": {"rows": {}}})}


def problems(host):
    listed = json.loads(host.mesos("status --json", status=None))["problems"]
    return sorted(f"{each['kind']} {each['subject']}" for each in listed)


class RestoreTest(fixture.WalkTest):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(founded.Site(founded.layers("builds")))
        cls.site.shared[SHARED] = pathlib.Path(cls.enterClassContext(
            tempfile.TemporaryDirectory(dir="/dev/shm")))
        [cls.original] = cls.site.found()
        cls.copy = cls.site.boot(2)
        cls.git = cls.enterClassContext(
            git_server.GitServer(cls.site.directory / "shop"))
        super().setUpClass()

    def snapshots(self):
        return len(list(self.site.shared[SHARED].glob("*/*/snapshots/*")))

    def migrations(self):
        return self.copy.run("mesos exec shop/db ls /data").split()

    def prepare_the_original(self):
        for host in self.original, self.copy:
            founded.write(host, {"key": "sesame", "cut": CUT,
                                 "git": git_server.LOGIN})
        self.git.commit(shop(1))
        # These hosts lack keepalived, so the test gives the address to one.
        run(self.original, f"""
            mesos secret set backups/key <key
            mesos follow shop {self.git.url} --git-credentials=git
            timeout 3 mesos balancer --floating-address={FLOATING} || true
            ip address add {FLOATING}/32 dev lo {BACK_UP}""")
        self.git.commit(shop(2))
        run(self.original,
            "mesos follow shop --now; mesos rollback shop; nft -f cut")

    def restore(self):
        self.assertIn("waits for 'mesos follow PROJECT --now'", run(
            self.copy,
            f"time mesos restore --agents=lost {FROM} --password-file=key"))
        reports = []

        def reports_both():
            reports.append(run(self.copy, "mesos status || true"))
            self.assertIn("another load balancer answers", reports[-1])
            self.assertIn("'mesos follow shop --now'", reports[-1])

        eventually(reports_both, 90)
        self.assertNotRegex("".join(reports), "start (it|the (host|agent))")
        run(self.copy, "mesos volume restore --lost")
        self.assertEqual(self.migrations(), ["1"])

    def meet_in_the_repository(self):
        before = self.snapshots()
        self.assertNotIn("another copy", run(self.copy, BACK_UP))
        for host in self.original, self.copy:
            self.assertEqual(run(host, BACK_UP).count("another copy"), 2)
        self.assertGreaterEqual(self.snapshots(), before + 6)
        self.assertLessEqual(
            {"second_copy cluster", "second_copy volume:/shop/rows"},
            set(problems(self.original)))

    def miss_a_migration(self):
        self.git.commit(shop(3))
        run(self.copy, "mesos follow shop --now")
        self.assertIn("'mesos restart /shop/migrate'", run(
            self.copy, "mesos volume restore shop --backup=latest"))
        self.assertEqual(self.migrations(), ["1"])
        self.assertIn("migration_missing app:/shop/migrate",
                      problems(self.copy))
        self.walk("restoredData")
        run(self.copy, "mesos restart /shop/migrate")
        self.assertEqual(self.migrations(), ["1", "3"])

    def test_the_copy_harms_nothing_and_gets_the_right_code(self):
        self.prepare_the_original()
        self.restore()
        password = self.copy.run(
            "jq -r .secret /etc/mesos-security/admin/credential.json").strip()
        self.walk("login", url="https://10.0.0.2:5050/", password=password)
        self.walk("waitingCommit")
        self.meet_in_the_repository()
        self.miss_a_migration()
        self.site.cut_power(self.original)
        run(self.copy, BACK_UP * 2)
        eventually(lambda: self.assertEqual(problems(self.copy), []), 60)


if __name__ == "__main__":
    unittest.main()

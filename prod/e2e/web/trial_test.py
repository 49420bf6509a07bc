"""Slips during a restore drill leave production alone."""

import re
import unittest

from prod.e2e.packages import founded
from prod.e2e.packages.founded import run
from prod.e2e.packages.support import eventually
from prod.e2e.web import fixture

SHOP = f"""
services:
  db:
    image: {founded.BUSYBOX}
    init: true
    command: sh -c 'echo row >/data/marked-row; exec sleep 9999'
    volumes: [rows:/data]
volumes: {{rows: }}
"""
EARLIER = "/var/lib/mesos-agent/meta.old"
FIND_COPIES = """find /etc/mesos-security* /var/lib/{mesos-*,marathon,chronos} \
    -type f 2>/dev/null || true"""


class TrialTest(fixture.WalkTest):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(founded.Site())
        [cls.production] = cls.site.found()
        cls.spare, cls.joined = map(cls.site.boot, (2, 3))
        super().setUpClass()

    def assert_refuses(self, host, command, phrase):
        self.assertIn(phrase, run(host, f"if {command}; then exit 1; fi"))

    def look_at(self, host, is_trial):
        password = host.run(
            "jq -r .secret /etc/mesos-security/admin/credential.json").strip()
        self.walk("login", url=f"https://{self.site.ip(host)}:5050/",
                  password=password)
        self.walk("markOfTrial", isTrial=is_trial)
        for port in (8080, 4400) if is_trial else ():
            self.walk("markOfOwnPage", password=password,
                      url=f"https://{self.site.ip(host)}:{port}/")

    def back_up(self):
        founded.write(self.production, {"shop/compose.yaml": SHOP})
        run(self.production, "mesos deploy shop; mesos backup cluster.backup")
        self.spare.upload([self.production.root / "root/cluster.backup"])

    def slip_on_production(self):
        self.assert_refuses(self.production, "mesos leave --trial",
                            "not marked as a host of a trial")
        cancelled = run(self.production, r"""
            script -qfc 'env -u CI mesos leave --force' log < <(
              until grep -qs Ctrl-C log; do sleep 0.2; done
              printf '\3'; sleep 2)""")
        self.assertIn("is not marked as a trial", cancelled)
        self.assertNotIn("has left", cancelled)
        self.assertEqual(
            self.production.run("mesos exec shop/db cat /data/marked-row"),
            "row\n")

    def end_the_trial(self):
        run(self.joined, """mkdir -p /srv/kept /var/lib/mesos-agent/mounted/here
            touch /srv/kept/file
            mount --bind /srv/kept /var/lib/mesos-agent/mounted/here""")
        for host, kept in (self.joined, EARLIER), (self.spare, ""):
            self.assertNotEqual(host.run(FIND_COPIES), "")
            self.assertIn(kept or "keys are deleted.",
                          run(host, "mesos leave --trial"))
            self.assertEqual(host.run(FIND_COPIES).strip(), kept)
            self.assertNotIn("sleep 9999", host.run(
                r"cat /proc/*/cmdline | tr '\0' ' ' || true"))
        self.assertEqual(self.joined.run("ls /srv/kept"), "file\n")

    def test_each_slip_is_refused(self):
        self.back_up()
        for agents in "lost", "alive":
            self.assert_refuses(
                self.spare, f"mesos restore cluster.backup --agents={agents}",
                "still has a master at 10.0.0.1:5050")
        self.assertEqual(self.spare.run(FIND_COPIES), "")

        output = run(self.spare, "mesos restore cluster.backup --trial")
        run(self.joined, "touch " + EARLIER)
        run(self.joined, re.findall(r"mesos join \S+", output)[1])
        founded.write(self.spare, {"other/compose.yaml": SHOP})
        run(self.spare, "mesos deploy other")
        self.look_at(self.spare, is_trial=True)
        self.look_at(self.production, is_trial=False)
        self.slip_on_production()
        self.end_the_trial()

        # Another cluster at the old address is no reason to refuse.
        run(self.production, "mesos leave --force; mesos init")
        run(self.spare, "mesos restore cluster.backup --agents=lost")
        eventually(lambda: self.assertIn("shop", self.spare.mesos("projects")))
        self.assert_refuses(self.spare, "mesos leave --trial", "not marked")


if __name__ == "__main__":
    unittest.main()

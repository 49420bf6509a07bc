"""The logs of systemd hosts return to an earlier copy, as after a snapshot."""

import unittest

from prod.e2e.packages import founded, support
from prod.e2e.packages.founded import run

UNITS = "mesos-master marathon chronos"
LOGS = "var/lib/{mesos-master,marathon,chronos}"
COPY = f"""systemctl stop {UNITS}; tar -C / -cf /root/copy.tar {LOGS}
    systemctl start {UNITS}"""
REVERT = f"systemctl stop {UNITS}; rm -r /{LOGS}; tar -C / -xf /root/copy.tar"
FILES = {"shop/compose.yaml": f"""
services:
  db:
    image: {founded.BUSYBOX}
    init: true
    command: sleep 100000
    volumes: [rows:/data]
volumes: {{rows: {{}}}}
"""}
DEPLOY = "mesos deploy shop; mesos exec /shop/db sh -c 'echo row >/data/rows'"
READ = "mesos exec /shop/db cat /data/rows"
DATABASES = "pgrep -fx 'sleep 100000' || true"


class RevertTest(unittest.TestCase):
    def await_output(self, host, script, wanted):
        support.eventually(lambda: self.assertRegex(
            host.run(f"({script}) 2>&1 || true"), wanted), 90)

    def test_an_only_master_reports_its_loss(self):
        site = self.enterContext(founded.Site())
        [host] = site.found()
        founded.write(host, FILES)
        run(host, COPY)
        self.await_output(host, "mesos status && echo sound", "sound")
        run(host, f"{DEPLOY}; mesos label set host1 kind=db; sleep 2")
        database = host.run(DATABASES)
        run(host, f"{REVERT}; systemctl start {UNITS}")

        self.await_output(host, "mesos status",
                          "(?s)reverted to an earlier state.*'mesos recover'")
        run(host, "! mesos status; ! timeout 30 mesos deploy shop")
        self.assertIn("add --yes", run(host, "! mesos recover"))
        self.assertEqual(host.run(DATABASES), database)
        run(host, "mesos recover --yes; mesos deploy shop")
        self.assertEqual(host.run(READ), "row\n")
        self.await_output(host, "mesos status && echo sound", "sound")

    def test_a_member_brings_the_lost_change_back(self):
        site = self.enterContext(founded.Site())
        hosts = a, b, c = site.found(masters=3)
        founded.write(a, FILES)
        self.await_output(a, "mesos status && echo sound", "sound")
        run(c, f"systemctl stop {UNITS}")
        run(b, COPY)
        self.await_output(a, "mesos apps && mesos jobs && echo led", "led")
        run(a, f"{DEPLOY}; sleep 2; systemctl stop {UNITS}")
        databases = [host.run(DATABASES) for host in hosts]
        run(b, f"{REVERT}; systemctl start {UNITS}")
        run(c, f"systemctl start {UNITS}")
        self.await_output(b, "mesos status", "start every member that is down")

        run(a, f"systemctl start {UNITS}")
        self.await_output(b, "mesos status", "'mesos recover' on its host")
        run(b, "mesos status || true")
        self.assertIn("run 'mesos recover' there first",
                      run(b, "! mesos recover --yes"))
        for host in hosts:
            run(host, "mesos recover --yes")
        self.await_output(a, "mesos status && echo sound", "sound")
        self.assertEqual([host.run(DATABASES) for host in hosts], databases)
        self.assertEqual(c.run(READ), "row\n")


if __name__ == "__main__":
    unittest.main()

"""A host from `mesos init` is cloned or moved while a client writes to it."""

import subprocess
import unittest

from prod.e2e.packages import founded, support
from prod.e2e.packages.founded import run

# What a disk image has beyond the packages. tar's status 1 says that a file has
# changed meanwhile.
IMAGE = """tar -C / -c etc/mesos* etc/marathon* etc/chronos etc/systemd/system \
    var/lib/{mesos-master,marathon,chronos} || [ $? = 1 ]"""
WRITER = """cd /etc/mesos-security
for ((i = 0;; i++)); do
  curl -fsm 5 --cacert ca.pem -u admin:$(jq -r .secret admin/credential.json) \
      -X PUT -d '[{"role": "r'$i'", "weight": 2}]' \
      https://$1:5050/weights && echo r$i >>/root/acknowledged
  sleep 0.5
done"""
SHOP = f"""name: shop
services:
  web:
    image: {founded.BUSYBOX}
    init: true
    command: sh -c 'echo old >/tmp/index.html; httpd -f -h /tmp'
    ports: ["8088:80"]
"""
UNITS = "mesos-master", "marathon", "chronos"


def copy_disk(source, target):
    image = subprocess.run(source.argv("cd /; " + IMAGE), check=True,
                           stdout=subprocess.PIPE).stdout
    subprocess.run(target.argv("tar -C / -x; systemctl daemon-reload"),
                   check=True, input=image)


class ClonedHostTest(unittest.TestCase):
    def test_the_original_keeps_all_three_logs(self):
        site = self.enterContext(founded.Site())
        [original] = site.found()
        founded.write(original, {"writer": WRITER})
        run(original, "systemd-run bash /root/writer 10.0.0.1")
        clone = site.boot(2)
        terms = self.terms(original)
        copy_disk(original, clone)

        # Out of the original's reach, the clone starts, and is used.
        run(clone, """ip route add unreachable 10.0.0.1
            mesos hosts readdress --copy
            mesos hosts readdress
            echo staging | mesos secret set stage/name
            ip route delete unreachable 10.0.0.1""")
        for unit in UNITS:
            support.eventually(lambda: self.assertIn(
                "the log goes on at 10.0.0.1:",
                clone.run("journalctl -u " + unit)), 60)

        support.eventually(lambda: self.assertRegex(
            original.run("mesos status || true"),
            "(?s)10.0.0.2:5050.*given way.*a copy of another, switch it off"),
            60)
        self.assertEqual(self.terms(original), terms)
        self.assert_has_all_writes(original)

    def test_the_old_server_gives_way_and_can_be_revived(self):
        site = self.enterContext(founded.Site())
        [old] = site.found()
        new = site.boot(2)
        founded.write(old, {"shop/compose.yaml": SHOP})
        run(old, "mesos deploy shop; systemctl stop " + " ".join(UNITS))
        copy_disk(old, new)
        site.cut_power(old)
        self.assertIn("10.0.0.9", run(
            new, "! mesos hosts readdress --ip=10.0.0.9"))
        self.assertIn("recorded the move", run(new, "mesos hosts readdress"))
        founded.write(new, {"writer": WRITER,
                            "shop/compose.yaml": SHOP.replace("old", "new")})
        run(new, "mesos deploy shop")

        # Only Marathon's log has a user's change when the two first meet.
        site.cut_power(new)
        site.power_on(old)
        site.power_on(new)
        for unit in UNITS:
            self.await_output(old, "journalctl -b -u " + unit,
                              "any more: the log goes on at 10.0.0.2:")
        self.await_output(new, "curl -sm 2 10.0.0.2:8088", "^new")
        run(new, "systemd-run bash /root/writer 10.0.0.2")
        terms = self.terms(new)
        site.cut_power(old)
        site.power_on(old)
        self.await_output(new, "mesos status", "no user's change")
        self.assertIn("switch that host off first",
                      run(old, "! mesos recover --yes"))
        self.assertEqual(self.terms(new), terms)
        self.assert_has_all_writes(new)

        site.cut_power(new)
        self.assertRegex(run(old, "mesos recover --yes"),
                         "(?s)10.0.0.2:5050.*projects/shop.*The cluster works")
        self.await_output(old, "curl -sm 2 10.0.0.1:8088", "^old")
        site.power_on(new)
        self.await_output(new, "mesos status",
                          "restart this replica.*PUT /weights")

    def await_output(self, host, command, pattern):
        support.eventually(lambda: self.assertRegex(
            host.run(command + " 2>&1 || true"), pattern), 120)

    def assert_has_all_writes(self, host):
        acknowledged = host.run("cat acknowledged").split()
        self.assertGreater(len(acknowledged), 3)
        self.assertLessEqual(set(acknowledged), {
            each["role"] for each in founded.ask(host, 5050, "/weights")})

    @staticmethod
    def terms(host):
        return host.run("journalctl -u mesos-master -u marathon -u chronos"
                        ).count("leading the log in epoch")

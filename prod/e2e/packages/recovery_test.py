"""Systemd hosts recover from a lost majority and replace their keys, as
docs/operating/failures.md and security.md say."""

import contextlib
import re
import sys
import time
import unittest

from prod.e2e.packages import founded, support
from prod.e2e.packages.founded import run

KEYS = "/etc/mesos-security"
FILES = {
    "shop/compose.yaml": f"""
services:
  web:
    image: {founded.BUSYBOX}
    init: true
    environment: [RELEASE=1]
    command: httpd -f -h /run/secrets
    ports: ['8001:80']
    secrets: [word]
    deploy: {{replicas: 3}}
secrets:
  word: {{file: ./word}}
""",
    "shop/word": "sesame",
}
# All other files hold a key of the cluster, or depend on one.
UNCHANGED = re.compile(
    r".*settings|marathon-ports|"
    r"host/.*|masters|marathons|.*/host\.key|agent/credential\.json|"
    r".*/(acls|rights|founder)\.json|master/certificate_lifetime_seconds")
PIDS = ("systemctl show --value -p MainPID mesos-master mesos-agent marathon "
        "chronos marathon-haproxy")
REDEPLOY = ("sed -i s/RELEASE=/RELEASE=1/ shop/compose.yaml; "
            "timeout 150 mesos deploy shop")
URL = "http://10.0.0.3:8001/word"


def hashes(host):
    return set(host.run(
        f"cd {KEYS}; find * -type f | xargs sha256sum").splitlines())


class RecoveryTest(unittest.TestCase):
    def await_output(self, host, script, wanted):
        with self.subTest(script):
            support.eventually(lambda: self.assertIn(
                wanted, host.run(f"({script}) 2>&1 || true")), 90)

    @contextlib.contextmanager
    def serving(self, during):
        with self.subTest(during):
            began = time.monotonic()
            with support.Load(URL) as load:
                yield
            print(f"{during} took {time.monotonic() - began:.0f} s, with "
                  f"{len(load.answers)} requests", file=sys.stderr)
            self.assertEqual(load.failures, [])
            self.assertEqual(set(load.answers), {"sesame"})

    def cut(self, some, others):
        network = self.site.network
        network.cut(*([network.hosts[host.name] for host in side]
                      for side in (some, others)))

    def refuse_while_an_agent_sees_the_majority(self):
        first, second, third = self.hosts
        self.cut([third], [first, second])
        try:
            self.await_output(first, "mesos agents && echo led", "led")
            self.assertIn("an agent still follows the leader",
                          run(third, "sleep 20; ! mesos recover --yes"))
        finally:
            self.site.network.heal()
        self.await_output(third, "mesos status && echo sound", "sound")

    def recover(self):
        first, second, third = self.hosts
        self.site.cut_power(first)
        self.await_output(third, "mesos recover --yes", "nothing was changed")
        self.await_output(third, "mesos recover", "came from 10.0.0.1.")
        self.site.cut_power(second)
        self.await_output(third, "mesos status", "mesos recover")
        refused = run(third, "! mesos recover")
        with self.serving("the recovery"):
            output = run(third, "mesos recover --yes")
        self.assertIn("mesos leave host1 --dead", output)
        self.assertNotRegex(output, "host4|release 3.1")
        self.assertEqual(refused.count("has 1 of 3 members"), 3)
        self.assertIn("add --yes", refused)
        run(third, "mesos apps; mesos jobs; mesos status || true")
        run(third, REDEPLOY)

    def name_an_agent_that_does_not_follow(self):
        third = self.hosts[2]
        self.agent.run(f"""systemctl stop mesos-renew
            echo 10.0.0.1:5050 >{KEYS}/masters
            systemctl restart mesos-agent mesos-renew""")
        self.assertRegex(run(third, "mesos recover || echo status=$?"),
                         "do not follow .* host4.*\nstatus=3")
        run(self.agent, "mesos hosts readdress --masters=10.0.0.3")
        self.assertNotIn("host4", run(third, "mesos recover"))

    def let_the_old_majority_return(self):
        first, second, third = self.hosts
        network = self.site.network
        self.cut([first, second], [third, self.agent])
        try:
            self.site.power_on(first)
            self.site.power_on(second)
            self.await_output(first, """timeout 20 mesos delete --group /shop
                mesos apps >apps && ! grep /shop apps && echo forked""",
                              "forked")
            run(first, "echo x | mesos secret set forked/word; "
                "mesos label set host1 forked=yes; "
                "mesos drain --deactivate host1")
            self.agent.run("systemctl stop mesos-renew")
            network.heal()
            self.cut([first, second], [third])
            self.agent.run("systemctl start mesos-renew")
            for host in first, second:
                for unit in "mesos-master", "marathon", "chronos":
                    self.await_output(host, f"journalctl -b -u {unit}",
                                      "has taken its place")
        finally:
            network.heal()
        with self.serving("the return"):
            for host in first, second:
                self.await_output(host, "mesos apps", "/shop/web")
            run(third, "mesos status || true")
            outputs = [run(host, "mesos recover --yes")
                       for host in (first, second)]
        for output in outputs:
            for text in ("is a master", "/shop/web deleted by admin",
                         "the secret forked/word", "set forked=yes",
                         "the drain of the agent"):
                self.assertIn(text, output)
            self.assertNotRegex(output, "created by|cannot be compared")
        self.await_output(first, "mesos status && echo sound", "sound")

    def rotate_while_a_master_is_off(self):
        first, second, third = self.hosts
        self.site.shut_down(first)
        self.await_output(third, "mesos apps && mesos jobs && echo OK", "OK")
        before, pids = hashes(third), third.run(PIDS)
        self.assertIn("expected", run(third, "! mesos keys rotat"))
        with self.serving("the replacement"):
            output = run(third, f"""
                mesos keys rotate --wait=3mins & sleep 8
                {REDEPLOY}; wait $!""")
            self.assertIn("host1 is down", output)
            self.assertIn("NOT replaced", output)
        self.site.power_on(first)
        self.await_output(first, "mesos status && echo sound", "sound")
        self.assertEqual(third.run(PIDS), pids)
        kept = [line.split()[1] for line in before & hashes(third)]
        self.assertEqual([k for k in kept if not UNCHANGED.fullmatch(k)], [])

    def rotate_after_a_removal(self):
        first, second, third = self.hosts
        second.run("systemctl disable --now mesos-renew mesos-agent")
        self.await_output(third, "mesos leave host2 --dead", "keys rotate")
        self.assertIn("Removed masters knew", run(third, "mesos keys"))
        run(third, "mesos keys rotate --wait=3mins")
        self.assertNotIn("Removed", run(third, "mesos keys"))
        # Its old authority still leads to the server, which refuses its login.
        self.assertEqual("401", second.run(
            f"cd {KEYS}; curl -s -o /dev/null -w '%{{http_code}}' "
            "--cacert /root/first.pem https://10.0.0.3:5050/flags "
            "-u admin:$(jq -r .secret admin/credential.json)"))
        run(third, "sed -i s/RELEASE=/RELEASE=unseen/ shop/compose.yaml; "
            "mesos deploy shop")
        search = "grep -rlF unseen /var/lib/marathon/replicated_log"
        self.await_output(first, search, "replicated_log/")
        run(second, "! " + search)
        second.run("systemctl start mesos-renew")
        self.await_output(second, "systemctl is-active marathon", "inactive")
        self.assertIn("was removed", run(second, "! mesos recover --yes"))
        token = third.run("mesos hosts token master").strip()
        run(second, f"mesos leave --force; mesos join {token}")
        run(second, "mesos exec /shop/web true; mesos backup /root/backup")

    def test_the_loss_of_masters(self):
        self.site = self.enterContext(founded.Site())
        self.hosts = self.site.found(masters=3)
        self.agent = self.site.boot(4)
        token = self.hosts[0].run("mesos hosts token agent")
        self.agent.run("mesos join " + token)
        self.hosts[1].run(f"cp {KEYS}/ca.pem first.pem")
        founded.write(self.hosts[2], FILES)
        run(self.hosts[2], "mesos deploy shop")
        for step in (self.refuse_while_an_agent_sees_the_majority,
                     self.recover, self.name_an_agent_that_does_not_follow,
                     self.let_the_old_majority_return,
                     self.rotate_while_a_master_is_off,
                     self.rotate_after_a_removal):
            with self.subTest(step.__name__):
                step()


if __name__ == "__main__":
    unittest.main()

"""The tasks of docs/operating/security.md, on hosts from `mesos init`."""

import json
import re
import time
import unittest

from prod.e2e.harness import hosts
from prod.e2e.harness.harness import await_true
from prod.e2e.images import registry
from prod.e2e.packages import founded

PRIVATE = f"{hosts.OPERATOR_IP}:5001"
COMPOSE = f"""
services:
  web:
    image: {PRIVATE}/app:1
    command: sleep 1000000
    stop_grace_period: 1s
"""
LOGIN = f"mesos registry login {PRIVATE} --username={registry.USER}"
BOB = "export MESOS_PROFILE=bob; "


class UsersTest(unittest.TestCase):
    def sh(self, script):
        return founded.run(self.host, script)

    def refused(self, script):
        return self.sh(f"if ({script}); then exit 1; fi")

    def eventually(self, script, text):
        await_true(f"{script} prints {text}", lambda: time.sleep(1)
                   or text in self.sh(script + " || true"), 120)

    def expect(self, login, status, number):
        paths = {5050: "ui/session"}
        for port in 5050, 8080, 4400:
            self.eventually(
                f"curl -s -u '{login}' --cacert /etc/mesos-security/ca.pem "
                f"-w '=%{{http_code}}' https://10.0.0.{number}:{port}/"
                + paths.get(port, "quorate/rights"), f"={status}")

    def add_a_colleague(self):
        self.sh("mesos team add shop host_names=shop.example.com")
        first = self.sh("mesos user add bob --team=shop").split()[-1]
        self.sh(f"echo {first} | mesos login 10.0.0.1 --user=bob "
                "--ca_file=/etc/mesos-security/ca.pem --profile=bob")
        self.sh(BOB + f"printf '{first}\\nbobs password' | mesos user passwd")
        self.expect("bob:bobs password", 200, 1)
        self.assertNotIn("refuses", self.sh(BOB + "mesos status || true"))

    def deploy_a_private_image(self):
        deploy = BOB + "mesos deploy shop"
        self.assertIn("mesos registry login", self.refused(deploy))
        typo = BOB + f"echo typo | {LOGIN} --team=shop"
        self.assertIn("refused the username or", self.refused(typo))
        self.assertNotIn(PRIVATE, self.sh("mesos registry list"))
        self.sh(typo + " --no-check")
        self.assertIn("refused the login", self.refused(deploy))
        self.sh(BOB + f"echo {registry.PASSWORD} | {LOGIN} --team=shop")
        self.sh(f"({deploy}) & mesos user add ann --right=administer; wait $!")
        self.assertIn("requires a login", self.refused("mesos deploy blog"))
        self.sh(f"echo {registry.PASSWORD} | {LOGIN}; mesos deploy blog")
        self.assertNotIn("mesos-login", self.sh("ls /dev/shm"))

    def upgrade_with_a_wrong_pull_secret(self):
        for tag, password in (1, registry.PASSWORD), (2, "typo"):
            founded.write(self.host, {
                "login.json": json.dumps({"auths": {PRIVATE: {
                    "username": registry.USER, "password": password}}}),
                f"own{tag}.json": json.dumps({
                    "id": "/own", "cmd": "sleep 1000000", "cpus": 0.1,
                    "mem": 32, "secrets": {"s": {"source": f"own/{tag}"}},
                    "upgradeStrategy": {"minimumHealthCapacity": 0,
                                        "maximumOverCapacity": 0},
                    "container": {"type": "MESOS", "docker": {
                        "image": f"{PRIVATE}/app:{tag}",
                        "pullConfig": {"secret": "s"}}}})})
            self.sh(f"mesos secret set own/{tag} < login.json")
        self.sh("mesos deploy own1.json")
        task = "mesos exec /own -- sh -c 'echo $MESOS_TASK_ID'"
        before = self.sh(task)
        self.assertIn("own", before)
        self.assertIn("refused the login",
                      self.refused("mesos deploy own2.json"))
        self.assertEqual(self.sh(task), before)

    def change_the_password_of_admin(self):
        self.sh("echo new password | mesos user passwd admin --password_stdin")
        self.expect(self.first_login, 401, 1)
        self.assertIn("/shop/web", self.sh("mesos apps"))
        self.sh("mesos exec /shop/web true; mesos logs /shop/web")
        self.sh("mesos backup /root/cluster.backup")

    def join_a_master(self):
        self.second.run(self.join)
        self.expect("bob:bobs password", 200, 2)
        self.expect(self.first_login, 401, 2)
        founded.run(self.second, "mesos drain 10.0.0.1")
        self.sh("mesos drain --reactivate 10.0.0.1")

    def remove_a_user_while_a_server_is_off(self):
        self.second.run("systemctl stop chronos")
        self.sh("mesos user remove bob")
        self.second.run("systemctl start chronos")
        self.expect("bob:bobs password", 401, 2)
        self.assertIn("revoked", self.refused(BOB + "mesos user list"))
        self.eventually("mesos events user:bob", "removed")

    def rotate_the_keys(self):
        self.sh("mesos keys rotate")
        self.assertIn(registry.USER, self.sh("mesos registry list"))
        self.sh("mesos restart /shop/web")

    def restore_the_backup(self):
        backup = (self.host.root / "root/cluster.backup").read_bytes()
        self.assertNotIn(b"bobs password", backup)
        self.assertNotIn(registry.PASSWORD.encode(), backup)
        self.site.cut_power(self.host)
        self.site.cut_power(self.second)
        self.host = self.boot(3)
        (self.host.root / "root/cluster.backup").write_bytes(backup)
        self.sh("mesos restore /root/cluster.backup --agents=lost")
        self.assertRegex(self.sh("mesos user list"), "bob.*shop:deploy")
        self.expect("admin:new password", 200, 3)
        self.eventually("mesos exec /shop/web echo restored", "restored\n")

    def boot(self, number):
        host = self.site.boot(number)
        host.run(f"echo {PRIVATE} > /etc/mesos-agent/insecure_registries")
        return host

    def test_the_manual(self):
        self.site = self.enterContext(founded.Site())
        private = registry.Registry(
            self.site.directory / "private", True, "0.0.0.0", 5001)
        self.addCleanup(private.stop)
        for tag in 1, 2:
            private.push(f"app:{tag}", [registry.busybox_layer()])
        self.host, self.second = self.boot(1), self.boot(2)
        self.join = re.findall(r"mesos join \S+", self.sh("mesos init"))[0]
        self.first_login = "admin:" + self.host.run(
            "jq -j .secret /etc/mesos-security/admin/credential.json")
        founded.write(self.host, {"shop/compose.yaml": COMPOSE,
                                  "blog/compose.yaml": COMPOSE})
        for step in (self.add_a_colleague, self.deploy_a_private_image,
                     self.upgrade_with_a_wrong_pull_secret,
                     self.change_the_password_of_admin, self.join_a_master,
                     self.remove_a_user_while_a_server_is_off,
                     self.rotate_the_keys, self.restore_the_backup):
            with self.subTest(step.__name__):
                step()


if __name__ == "__main__":
    unittest.main()

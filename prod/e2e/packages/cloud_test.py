"""docs/operating/cloud.md on one host: a proxy, logins that end, and the rule
for the metadata service, which is only read."""

import json
import re
import unittest

from prod.e2e.harness import hosts
from prod.e2e.harness.client import ANY_FAILURE
from prod.e2e.images import registry
from prod.e2e.outside.faults import REFUSED_LOGIN, Front
from prod.e2e.packages import founded, support

COMPOSE = """
services:
  web:
    image: %s
    command: sleep 1000000
    restart: always
    stop_grace_period: 1s
    expose: [80]
"""
PUBLIC_NAME = """
    labels: {HAPROXY_0_VHOST: www.site.test, HAPROXY_0_ACME: "true"}
"""
# It stands for Amazon's, which would ask the metadata service.
HELPER = f"""#!/bin/sh
echo '{{"Username": "{registry.USER}", "Secret": "{registry.PASSWORD}"}}'
"""


def app(name, image, **fields):
    return {"id": name, "cmd": "sleep 1000000", "cpus": 0.1, "mem": 32,
            "taskKillGracePeriodSeconds": 1, **fields,
            "container": {"type": "MESOS", "docker": image}}


class CloudTest(unittest.TestCase):
    def new_front(self):
        """Each is a registry of its own name, or a proxy to any such name."""
        front = Front(int(self.private.address.rpartition(":")[2]),
                      ip=hosts.OPERATOR_IP)
        self.addCleanup(front.stop)
        return front

    def await_runs(self, *names):
        for name in names:
            support.eventually(lambda: self.mesos("exec", name, "true"), 90)

    def deploy(self, project, text, *flags):
        founded.write(self.host, {project + "/compose.yaml": text})
        self.mesos("deploy", project, *flags)

    def leave_debians_services_off(self):
        """Repeats what their packages do at the first installation."""
        self.host.run("rm /etc/systemd/system/unbound.service")
        for package, unit in (("haproxy", "haproxy"), ("unbound", "unbound"),
                              ("unbound", "unbound-resolvconf")):
            self.assertEqual(self.host.run(f"""
                export DPKG_MAINTSCRIPT_PACKAGE={package}
                deb-systemd-helper purge {unit}.service
                deb-systemd-helper enable {unit}.service
                systemctl is-enabled {unit} || true"""), "disabled\n")

    def use_a_proxy(self):
        def assert_passed(request):
            support.eventually(lambda: self.assertIn(
                request, "\n".join(self.proxy.requests)), 60)

        self.mesos(f"registry login registry.test --username={registry.USER}",
                   stdin=registry.PASSWORD)
        self.deploy("site", COMPOSE % "registry.test/app" + PUBLIC_NAME,
                    "--detach")
        self.await_runs("/site/web")
        assert_passed("GET http://registry.test/v2/app/blobs/")
        self.mesos("deploy -", stdin={"id": "/plain", "cmd": "sleep 1000000"})
        for name in "/site/web", "/plain":
            self.assertNotIn("proxy", self.mesos("exec", name, "env"))
        self.mesos("alerts add heartbeat http://hook.test/")
        assert_passed("http://hook.test/")
        self.mesos("https enable --server=https://acme.test/directory "
                   "--email=ann@site.test --check_address=10.0.0.1")
        assert_passed("CONNECT acme.test:443")
        self.mesos("https disable")
        self.assertIn("/etc/default/quorate", self.host.run(
            "systemctl show --property=EnvironmentFiles mesos-backup"))
        self.mesos("secret set backups/key", stdin="password")
        self.proxy.inject(REFUSED_LOGIN, path="store.test")
        self.assertIn("401", self.host.mesos.but(
            HTTP_PROXY=self.proxy.address)(
            "backup --repository=rest:http://store.test/ --secret=backups/key",
            status=ANY_FAILURE))

    def use_a_credential_helper(self):
        self.deploy("ecr", COMPOSE % f"{self.ecr.address}/app")
        self.mesos(f"registry login {self.ecr.address} --username=old "
                   "--no-check", stdin="expired")
        newer = app("/newer", {"image": f"{self.ecr.address}/app:2"})
        self.assertIn("refused the login",
                      self.mesos("deploy -", stdin=newer, status=ANY_FAILURE))
        self.mesos("registry logout", self.ecr.address)
        self.mesos("deploy -", stdin=newer)

    def kept_from_metadata(self):
        rules = self.host.run("nft list ruleset")
        self.assertRegex(rules, "169.254.0.0/16 ip saddr @no_metadata .*reject")
        return re.findall(r"\d+\.\d+\.\d+\.\d+",
                          re.search(r"set no_metadata {[^}]*", rules)[0])

    def block_the_metadata_service_on_the_bridge(self):
        self.mesos("team add shop networks+=bridge")
        self.mesos("deploy -", stdin=app(
            "/shop/web", {"image": founded.BUSYBOX},
            networks=[{"mode": "container/bridge"}]))
        self.assertEqual(self.kept_from_metadata(),
                         self.mesos("exec /shop/web hostname -i").split())
        self.assertRegex(self.host.run("nft list ruleset bridge"),
                         f'"veth.* != {self.kept_from_metadata()[0]} drop')
        self.assertNotIn("cloud credentials", self.mesos("status", status=None))
        # The test sends nothing to that address, so it records the attempt.
        table = re.search(r"table ip (quorate_[0-9a-f]+)\n",
                          self.host.run("nft list tables"))[1]
        self.host.run(f"nft add element ip {table} wants_metadata "
                      f"{{ {self.kept_from_metadata()[0]} }}")
        support.eventually(lambda: self.assertRegex(
            self.mesos("status"), "task shop_web.* privilege cloud_metadata"))
        self.mesos("scale /shop/web 0")
        support.eventually(lambda: self.assertFalse(self.kept_from_metadata()))

    def reboot_without_any_login(self):
        def store_login(password):
            self.mesos("secret set own/login", stdin={"auths": {
                self.own.address: {"username": registry.USER,
                                   "password": password}}})

        store_login(registry.PASSWORD)
        self.mesos("deploy -", stdin=app(
            "/own", {"image": f"{self.own.address}/app",
                     "pullConfig": {"secret": "s"}},
            secrets={"s": {"source": "own/login"}}))
        store_login("renewed")
        for front in self.own, self.ecr:
            front.inject(REFUSED_LOGIN)
        self.deploy("ecr", COMPOSE % f"{self.ecr.address}/app"
                    + "    healthcheck: {test: 'true', interval: 1s}\n")
        self.site.shut_down(self.host)
        self.site.power_on(self.host)
        self.await_runs("/own", "/ecr/web")
        self.assertEqual(self.own.injected, 0)

    def test_the_manual(self):
        self.site = self.enterContext(founded.Site())
        self.private = registry.Registry(self.site.directory / "private", True)
        self.addCleanup(self.private.stop)
        for name in "app", "app:2":
            self.private.push(name, [registry.busybox_layer()])
        self.proxy, self.ecr, self.own = (self.new_front() for _ in range(3))
        self.host = self.site.boot(1)
        self.mesos = self.host.mesos
        helper = self.host.root / "usr/bin/docker-credential-ecr-login"
        helper.write_text(HELPER)
        helper.chmod(0o755)
        config = json.dumps({"credHelpers": {self.ecr.address: "ecr-login"}})
        self.host.run(f"""cd /etc/mesos-agent
            echo registry.test,{self.ecr.address},{self.own.address},\\
{founded.REGISTRY} > insecure_registries
            mesos init
            echo '{config}' > docker_config
            printf '%s\\n' http{{,s}}_proxy=http://{self.proxy.address} \\
                no_proxy=localhost,127.0.0.1,10.0.0.0/8 >> /etc/default/quorate
            systemctl try-restart mesos-agent mesos-master marathon""")
        support.eventually(lambda: self.mesos("status"))

        for step in (self.use_a_proxy,
                     self.use_a_credential_helper,
                     self.block_the_metadata_service_on_the_bridge,
                     self.reboot_without_any_login,
                     self.leave_debians_services_off):
            with self.subTest(step.__name__):
                step()


if __name__ == "__main__":
    unittest.main()

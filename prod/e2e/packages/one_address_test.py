"""docs/operating/cloud.md: a laptop reaches only a TCP load balancer."""

import contextlib
import hashlib
import itertools
import json
import re
import socket
import socketserver
import threading
import time
import unittest

from prod.e2e.harness import hosts
from prod.e2e.harness.client import Client
from prod.e2e.images import registry
from prod.e2e.outside.faults import REFUSED_LOGIN, Front
from prod.e2e.packages import founded, support
from prod.local import http_client

COMPOSE = """
services:
  web:
    image: %s
    command: sh -c 'echo hello; exec sleep 1000000'
    stop_grace_period: 1s
    deploy: {placement: {constraints: [node.hostname == host2]}}
"""


def copy(source, sink):
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_WR)


class Balancer(socketserver.ThreadingTCPServer):
    """Gives each connection to the next master that accepts it."""

    daemon_threads = True

    def __init__(self, masters):
        super().__init__((hosts.OPERATOR_IP, 0), None)
        self.masters = itertools.cycle(masters)
        self.address = "%s:%d" % self.server_address
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, client, _):
        for ip in itertools.islice(self.masters, 9):
            with contextlib.suppress(OSError), socket.create_connection(
                    (ip, 5050), 1) as master:
                master.settimeout(None)
                threading.Thread(target=copy, args=(client, master),
                                 daemon=True).start()
                return copy(master, client)


class OneAddressTest(unittest.TestCase):
    def log_in(self, *flags):
        return self.mesos.run("login", self.address, "--user=admin", *flags,
                              "--ca_hash=" + self.hash, stdin=self.password)

    def use_every_kind_of_command(self):
        self.log_in()
        self.mesos("team add shop")
        self.mesos("deploy shop")
        self.assertIn("/shop/web", self.mesos("ps"))
        self.assertIn("hello", self.mesos("logs /shop/web"))
        self.assertEqual(self.mesos("exec -i /shop/web cat", stdin="typed"),
                         "typed")
        content = bytes(range(256)) * 30000
        (self.home / "large").write_bytes(content)
        self.mesos("cp large /shop/web:/tmp/large")
        self.mesos("cp /shop/web:/tmp/large back")
        self.assertEqual((self.home / "back").read_bytes(), content)
        self.assertIn("host3", self.mesos("hosts"))
        self.mesos("jobs")
        self.mesos("version")
        self.mesos("export cluster.json")
        self.assertIn("problems", self.mesos("status", status=None))
        self.assertRegex(
            "".join(host.run("journalctl --unit=mesos-master")
                    for host in self.hosts),
            f'"admin","peer":"{hosts.OPERATOR_IP}","action":"CONNECT"')

    def refuse_logins_with_a_remedy(self):
        self.log_in("--profile=short", "--expires=1secs")
        time.sleep(1)
        for command in "ps", "status", "logs /shop/web":
            self.assertRegex(
                self.mesos(command, "--profile=short", status=1),
                rf"\Amesos: your login has expired.*'mesos login {self.address}"
                r" --user=admin --profile=short .*\n\Z")
        for token in "", "qtk_" + "0" * 64:
            error = founded.run(self.hosts[0], f"""! MESOS_MASTER=10.0.0.2 \
                MESOS_TOKEN={token} LIBPROCESS_SSL_ENABLED=true \
                LIBPROCESS_SSL_CA_FILE=/etc/mesos-security/ca.pem \
                mesos ps""")
            self.assertIn("MESOS_TOKEN", error)
        self.assertIn("--print", self.mesos(
            "security token create --expires=90d", status=1))
        self.assertIn("MESOS_LOGIN is empty",
                      self.mesos("ps", MESOS_LOGIN="", status=1))

    def use_a_firewall_that_admits_only_the_masters_port(self):
        near = self.mesos.but(via=list)
        near("login 10.0.0.1 --user=admin --profile=near",
             "--ca_hash=" + self.hash, stdin=self.password)
        for host in self.hosts:
            host.run(f"""nft 'table ip test {{ chain in {{
                type filter hook input priority 0;
                ip saddr {hosts.OPERATOR_IP} tcp dport {{ 4400, 5051, 8080 }} \
                drop; }}; }}'""")
        self.assertEqual(near("exec --profile=near /shop/web echo in"), "in\n")

    def kept_from_metadata(self):
        """Only reads the rules."""
        rules = self.hosts[1].run("nft list ruleset")
        self.assertRegex(rules, "169.254.0.0/16 ip saddr @no_metadata .*reject")
        return "elements" in re.search(r"set no_metadata {[^}]*", rules)[0]

    def grant_the_metadata_service(self):
        self.assertTrue(self.kept_from_metadata())
        self.mesos("team set shop privileges+=cloud_metadata")
        self.mesos("restart /shop/web")
        support.eventually(lambda: self.assertFalse(self.kept_from_metadata()))

    def refuse_an_index_for_386(self):
        image = self.site.registry.push(
            "old:386", [registry.busybox_layer()], architecture="386")
        address = "127.0.0.1", int(image.split(":")[1].split("/")[0])
        kind = registry.MEDIA + "manifest.v1+json"
        found = http_client.request(address, "GET", "/v2/old/manifests/386",
                                    None, {"Accept": kind}).check()
        index = {"schemaVersion": 2, "manifests": [{
            "mediaType": kind, "size": len(found.body),
            "digest": "sha256:" + hashlib.sha256(found.body).hexdigest(),
            "platform": {"os": "linux", "architecture": "386"}}]}
        http_client.request(
            address, "PUT", "/v2/old/manifests/index", index,
            {"Content-Type": registry.MEDIA + "index.v1+json"}).check()
        (self.home / "old").mkdir()
        (self.home / "old/compose.yaml").write_text(
            COMPOSE % f"{founded.REGISTRY}/old:index")
        self.assertIn("--platform=linux/amd64",
                      self.mesos("deploy old", status=1))

    def spare_the_registry(self):
        self.front.requests.clear()
        self.assertIn("nothing to change", self.mesos("deploy --pull shop"))
        self.assertEqual(sum("manifests" in each or "blobs" in each
                             for each in self.front.requests), 1)

    def deploy_from_ci_through_a_failover(self):
        line = self.log_in("--print", "--expires=90d").stdout.strip()
        ci = self.mesos.but(HOME="/nonexistent", MESOS_LOGIN=line)
        leader = founded.ask(self.hosts[0], 5050, "/quorum")["leader"]
        host = self.hosts[int(re.search(r"(\d+):", leader["address"])[1]) - 1]
        (self.home / "shop/compose.yaml").write_text(
            COMPOSE % self.image + "    environment: [RELEASE=2]\n"
            "    healthcheck: {test: sleep 8, interval: 1s}\n")
        failure = threading.Timer(3, host.run, ["systemctl stop mesos-master"])
        failure.start()
        ci("deploy shop")
        failure.join()
        self.assertIn("RELEASE=2", ci("exec /shop/web env"))
        host.run("systemctl start mesos-master")

    def reboot_without_the_registry(self):
        self.mesos(f"registry login {self.front.address} --username=new "
                   "--no-check", stdin="renewed")
        self.front.inject(REFUSED_LOGIN)
        self.site.shut_down(self.hosts[1])
        self.site.power_on(self.hosts[1])
        support.eventually(lambda: self.mesos("exec /shop/web true"), 120)
        self.mesos("registry logout", self.front.address)
        self.mesos("scale /shop/web 2")
        self.assertEqual(self.front.injected, 0)

    def test_the_manual(self):
        self.site = self.enterContext(founded.Site())
        private = registry.Registry(self.site.directory / "private", True)
        self.addCleanup(private.stop)
        private.push("app", [registry.busybox_layer()])
        self.front = Front(int(private.address.rpartition(":")[2]),
                           ip=hosts.OPERATOR_IP)
        self.addCleanup(self.front.stop)
        self.image = self.front.address + "/app"
        self.hosts = [self.site.boot(number) for number in (1, 2, 3)]
        for host in self.hosts:
            host.run(f"echo {self.front.address},{founded.REGISTRY} "
                     "> /etc/mesos-agent/insecure_registries")
        founded_text = self.hosts[0].run("mesos init")
        for host in self.hosts[1:]:
            host.run(re.findall(r"mesos join \S+", founded_text)[0])
        self.hash = re.findall(r"--ca_hash=(\w+)", founded_text)[0]
        self.password = json.loads(self.hosts[0].run(
            "cat /etc/mesos-security/admin/credential.json"))["secret"]
        self.hosts[0].mesos(
            f"registry login {self.front.address} --username={registry.USER}",
            stdin=registry.PASSWORD)

        balancer = Balancer([self.site.ip(host) for host in self.hosts])
        self.addCleanup(balancer.shutdown)
        self.address = balancer.address
        others = list(self.site.network.hosts.values())
        laptop = self.site.network.host("laptop")
        self.site.network.cut([laptop], others)
        self.home = self.site.directory / "home"
        (self.home / "shop").mkdir(parents=True)
        (self.home / "shop/compose.yaml").write_text(COMPOSE % self.image)
        self.mesos = Client(
            program=Client.program.resolve(), via=laptop.argv, inherit=False,
            cwd=self.home, seconds=300).but(HOME=self.home)

        for step in (self.use_every_kind_of_command,
                     self.refuse_logins_with_a_remedy,
                     self.use_a_firewall_that_admits_only_the_masters_port,
                     self.grant_the_metadata_service,
                     self.refuse_an_index_for_386,
                     self.spare_the_registry,
                     self.deploy_from_ci_through_a_failover,
                     self.reboot_without_the_registry):
            with self.subTest(step.__name__):
                step()


if __name__ == "__main__":
    unittest.main()

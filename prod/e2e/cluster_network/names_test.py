"""Docker's names, UDP ports and shared namespaces, with glibc and nginx."""

import os
import shutil
import socket
import subprocess
import unittest

from prod.e2e.cluster_network import network_test
from prod.e2e.cluster_network.fixture import ECHO, NetworkCluster
from prod.e2e.harness.harness import await_true
from prod.e2e.harness.hosts import OPERATOR_IP
from prod.e2e.images.registry import Registry, busybox_layer
from prod.local import http_client, processes

setUpModule = network_test.setUpModule

# The registry is on the loopback interface of one agent.
FILE = """name: shop
x-common: &common
  image: $IMAGE
  init: true
  labels: {QUORATE_DEPLOY_MIN_UPTIME_SECONDS: 1, QUORATE_DRAIN_SECONDS: 0}
  deploy: {placement: {constraints: [node.hostname == $AGENT]}}
networks: {back: {}}
services:
  my_api:
    <<: *common
    command: >
      sh -c 'set -- $$(ping -c 1 my_api | tr -d "():");
      exec httpd -f -p $$3:80 -h /etc'
    cap_add: [NET_RAW]
    scale: 2
    networks: {default: {aliases: [rest]}}
  db:
    <<: *common
    command: httpd -f -p 127.0.0.1:80 -h /etc
    container_name: rows
    networks: [back]
    dns: $SECOND
    ports: ["5000-5001:7-8/udp"]
  exporter:
    <<: *common
    deploy: {}
    command: httpd -f -p 81 -h /etc
    network_mode: service:db
"""
NAME_SERVER = """server:
  interface: %s
  access-control: 0.0.0.0/0 allow
  username: ""
  pidfile: ""
  use-syslog: no
  module-config: "iterator"
  local-zone: "." static
  local-zone: "wild.test." redirect
  local-data: "wild.test. A 192.0.2.9"
  local-data: "www.pay.test. A %s"
""" + "".join(f'  local-data: "many.test. A 192.0.2.{i}"\n' for i in range(200))


class NamesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ["MESOS_CONTAINERIZERS"] = "mesos,docker"
        cls.net = net = NetworkCluster(cls.addClassCleanup)
        cls.resolv_conf = net.folder / "resolv.conf"
        cls.use_servers("127.0.0.53", OPERATOR_IP)
        # This process has a mount namespace of its own.
        subprocess.run(["mount", "-n", "--bind", cls.resolv_conf,
                        "/etc/resolv.conf"], check=True)
        del os.environ["MESOS_DEFAULT_CONTAINER_DNS"]
        net.agents[0].stop()
        net.agents[0].start()
        cls.serve_names(OPERATOR_IP, "192.0.2.2")
        with network_test.inside(net.agents[0].host):
            cls.serve_names("127.0.0.53", "192.0.2.1")
            registry = Registry(net.folder / "registry")
            cls.addClassCleanup(registry.stop)
            cls.image = registry.push("busybox", [busybox_layer()])
        net.deploy(net.app("/shop/front", 0, "/shop/default"),
                   net.app("/shop/admin", 1, "/shop/back", "/shop/default"))
        cls.front = net.shell("/shop/front")
        cls.admin = net.shell("/shop/admin")
        (net.folder / "compose.yaml").write_text(FILE)
        cls.mesos = net.mesos.but(cwd=net.folder, seconds=180, IMAGE=cls.image,
                                  SECOND=OPERATOR_IP)
        cls.mesos("deploy .")

    @classmethod
    def use_servers(cls, *servers):
        cls.resolv_conf.write_text("search wild.test\n" + "".join(
            f"nameserver {each}\n" for each in servers))

    @classmethod
    def serve_names(cls, address, answer):
        folder = cls.net.folder / address
        folder.mkdir()
        (folder / "conf").write_text(NAME_SERVER % (address, answer))
        server = processes.Process("unbound", folder)
        cls.addClassCleanup(server.stop, 5)
        server.start([shutil.copy("/usr/sbin/unbound", folder), "-d", "-c",
                      str(folder / "conf")])

    def fetch(self, server):
        return self.admin.run(f"busybox wget -qO- {server}/hostname")

    def test_a_service_listens_on_its_name_and_has_all_of_dockers(self):
        for name in ("my_api", "rest", "my_api.shop_default", "shop-my_api-1",
                     "shop_my_api_2", "shop-my_api-2.shop_default"):
            self.assertRegex(self.fetch(name), "^shop-my-api-[12]$", name)
        for address in self.net.addresses("/shop/my-api").split():
            name = self.fetch(address)
            self.assertEqual(self.front.resolve(name), address)
            self.assertEqual(self.front.run("getent hosts " + address).split(),
                             [address, name + ".shop_default"])

    def test_names_end_at_the_callers_networks(self):
        for name in ("db", "rows", "shop-db-1", "db.shop_back"):
            self.assertIn("172.20.", self.admin.resolve(name), name)
            self.assertEqual(self.front.resolve(name), "192.0.2.9", name)
        self.assertEqual(self.front.run(
            "getent hosts " + self.net.addresses("/shop/db")), "")

    def test_ps_shows_published_udp_ports(self):
        self.assertIn("5000->7/udp, 5001->8/udp", self.mesos("ps db"))

    def test_the_files_are_dockers(self):
        self.assertEqual(
            self.mesos("exec db cat /etc/resolv.conf"),
            "nameserver 127.0.0.11\nsearch wild.test\noptions ndots:0\n")
        self.assertIn("ip6-allrouters", self.mesos("exec db cat /etc/hosts"))

    def test_nginx_asks_at_dockers_address(self):
        self.net.deploy(self.net.app(
            "/shop/proxy", 1, "/shop/default", cmd=network_test.NGINX % (
                "resolver 127.0.0.11; set $to rest; proxy_pass http://$to"),
            healthChecks=network_test.check(80)))
        self.assertIn("shop-my-api-", self.fetch("proxy"))

    def test_a_task_gets_the_answers_of_its_host(self):
        def answer():
            return self.front.resolve("www.pay.test")

        self.assertEqual({answer() for _ in range(30)}, {"192.0.2.1"})
        self.assertEqual(self.front.resolve("wiki."), "192.0.2.9")
        self.assertEqual(len(self.front.resolve("many.test").split()), 200)
        self.addCleanup(self.use_servers, "127.0.0.53", OPERATOR_IP)
        with network_test.inside(self.net.agents[0].host):
            silent = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        silent.bind(("127.0.0.54", 53))
        self.use_servers("127.0.0.54", "127.0.0.55", OPERATOR_IP)
        await_true("the third server answers", lambda: answer() == "192.0.2.2")

    def test_a_service_with_its_own_server_still_finds_the_others(self):
        ask = "exec db nslookup -type=a "
        self.assertIn("192.0.2.2", self.mesos(ask + "www.pay.test."))
        self.assertIn("172.20.", self.mesos(ask + "admin."))

    def test_a_sidecar_follows_its_service(self):
        def assert_shared():
            await_true("it answers", lambda: self.fetch("db:81") == "shop-db-1")
            await_true("it reaches loopback", lambda: self.mesos(
                "exec exporter wget -qO- 127.0.0.1/hostname",
                status=None) == "shop-db-1\n")

        assert_shared()
        before = self.net.tasks("/shop/exporter")[0]["id"]
        self.net.agents[0].kill()
        self.net.agents[0].start()
        assert_shared()
        self.assertEqual(self.net.tasks("/shop/exporter")[0]["id"], before)
        self.mesos("restart db")
        assert_shared()
        self.mesos("scale db 0")
        await_true("it stops", lambda: not self.net.tasks("/shop/exporter"))
        self.assertIn("whose network it shares",
                      self.mesos("why exporter", status=None))
        self.mesos("scale db 1")
        assert_shared()

    def test_a_udp_port_is_open_on_every_host_and_follows_its_instance(self):
        net = self.net
        client = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        client.settimeout(1)

        def ask(agent):
            client.connect((net.agents[agent].ip, 53))
            try:
                client.send(b"?")
                return client.recv(99).decode().split()
            except OSError:
                return []

        for agent in (0, 1):
            net.deploy(net.app(
                "/dns", agent, "/dns", cmd=ECHO.replace(", 7)", ", 53)"),
                container=network_test.ports({
                    "containerPort": 53, "protocol": "udp",
                    "labels": {"QUORATE_PUBLISHED_UDP": "53"}})))
            server = net.addresses("/dns")
            await_true("it sees the client",
                       lambda: ask(agent) == [server, OPERATOR_IP])
            await_true("it is relayed", lambda: ask(1 - agent)[:1] == [server])
            self.assertIn(server, self.front.ask(net.ip, port=53, udp=True))
            self.assertEqual(net.shell("/dns").resolve("tasks.dns"), server)
        net.call("DELETE", "/v2/apps/dns")
        await_true("it is closed", lambda: not ask(0) and not net.deploying())

    def test_a_udp_port_has_one_owner(self):
        rules = self.net.agents[1].host.run(["nft", "list ruleset"]).stdout
        self.assertIn(f"5001 : {self.net.addresses('/shop/db')} . 8", rules)
        self.assertIn(
            "UDP port 5000 is already published by /shop/db",
            self.mesos("deploy --dry-run --project=other .", status=1))
        answer = http_client.request(
            (self.net.ip, 8080), "POST", "/v2/apps",
            self.net.app("/bad", 0, "/bad", container=network_test.ports(
                {"labels": {"QUORATE_PUBLISHED_UDP": "70000"}})))
        self.assertIn("from 1 to 65535", answer.text)


if __name__ == "__main__":
    unittest.main()

"""The cluster network on a real kernel, between two hosts in namespaces."""

import contextlib
import ctypes
import glob
import json
import shutil
import socket
import unittest

from prod.e2e.cluster_network.fixture import ECHO, UPSTREAM, NetworkCluster
from prod.e2e.harness import hosts
from prod.e2e.harness.cluster_on_hosts import get, get_json
from prod.e2e.harness.harness import await_true
from prod.e2e.images.registry import Registry, busybox_layer
from prod.e2e.images.single_agent import isolate_or_skip
from prod.local import http_client, processes

POSTGRES = """mkdir /run/db; chown nobody /run/db; cd /run/db
exec setpriv --reuid=nobody sh -ec '{0}/initdb -N -A trust -U shop data
echo host all all all trust >>data/pg_hba.conf
exec {0}/postgres -D data -h 0.0.0.0 -k ""'"""
NGINX = """cat >nginx.conf <<'END'
daemon off; master_process off; pid pid; events {}
http { access_log off; client_body_temp_path t; proxy_temp_path t;
  fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
  server { listen 80; location / { %s; } } }
END
exec /usr/sbin/nginx -e stderr -p $PWD -c nginx.conf"""
DUAL_STACK = """exec python3 -c '
import signal, socket
servers = [socket.create_server(("", port), family=socket.AF_INET6,
                                dualstack_ipv6=True, backlog=999)
           for port in (31010, 31011)]
signal.pause()'"""
UNBOUND = """server:
  interface: %s
  access-control: 10.0.0.0/8 allow
  username: ""
  pidfile: ""
  use-syslog: no
  module-config: "iterator"
  local-zone: "." static
  local-data: "db.corp.test. A 192.0.2.81"
""" % UPSTREAM


def setUpModule():
    isolate_or_skip()
    hosts.require()


@contextlib.contextmanager
def inside(host):
    setns = ctypes.CDLL(None).setns
    with open("/proc/thread-self/ns/net") as own, open(host.path) as other:
        assert setns(other.fileno(), 0) == 0
        try:
            yield
        finally:
            assert setns(own.fileno(), 0) == 0


def check(port, protocol="TCP"):
    return [{"protocol": protocol, "port": port, "intervalSeconds": 1,
             "delaySeconds": 0, "maxConsecutiveFailures": 0}]


def ports(*mappings):
    return {"type": "MESOS", "portMappings": list(mappings)}


class NetworkTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.net = net = NetworkCluster(cls.addClassCleanup)
        folder = net.folder
        (folder / "upstream.conf").write_text(UNBOUND)
        upstream = processes.Process("upstream", folder / "upstream")
        cls.addClassCleanup(upstream.stop, 5)
        upstream.start([shutil.copy("/usr/sbin/unbound", folder), "-d", "-c",
                        str(folder / "upstream.conf")])
        checked = {"healthChecks": check(7)}
        net.deploy(
            net.app("/shop/web", 0, "/shop", "/edge", **checked),
            net.app("/shop/echo", 1, **checked, networks=[
                {"name": "/shop", "labels": {"aliases": "my_echo"}}],
                container=ports({"containerPort": 7, "hostPort": 31007})),
            net.app("/pay/echo", 0, "/pay", **checked),
            net.app("/pay/api", 1, "/edge", "/pay", **checked))
        cls.web = net.shell("/shop/web")
        cls.stranger = net.shell("/pay/echo")
        cls.caller = net.addresses("/shop/web")
        cls.server = net.addresses("/shop/echo")
        cls.answer = f"{cls.server} {cls.caller}"

    def test_postgres_is_reached_at_the_first_attempt(self):
        net, result = self.net, self.net.folder / "query"
        programs = max(glob.glob("/usr/lib/postgresql/*/bin"))
        net.deploy(
            net.app("/shop/db", 1, "/shop", cmd=POSTGRES.format(programs),
                    healthChecks=check(5432, "MESOS_TCP")),
            net.app("/shop/client", 0, "/shop", dependencies=["/shop/db"], cmd=(
                "psql postgres://shop@db:5432/postgres -Atc "
                f"'select inet_client_addr()' >{result} 2>&1; sleep 600")))
        await_true("psql ends", lambda: result.exists() and result.read_text())
        self.assertEqual(result.read_text().strip(),
                         net.addresses("/shop/client"))

    def test_names(self):
        for name in ("echo", "my_echo", "echo.shop", "tasks.echo"):
            for udp in (False, True):
                self.assertEqual(self.web.ask(name, udp=udp), self.answer, name)
        self.assertEqual(self.stranger.resolve("tasks.echo"),
                         self.net.addresses("/pay/echo"))
        self.assertIn(self.caller, self.web.ask("api.pay"))
        self.assertEqual(self.web.ask("web").split()[0], self.caller)

    def test_other_names_are_forwarded(self):
        await_true("it resolves",
                   lambda: self.web.resolve("db.corp.test.") == "192.0.2.81")

    def test_nginx_starts_before_its_upstream_and_haproxy_reaches_it(self):
        net = self.net
        site = net.app("/shop/site", 0, "/shop", cmd=NGINX % "return 200 hello")
        net.deploy({**site, "instances": 0}, net.app(
            "/shop/proxy", 1, "/shop", cmd=NGINX % "proxy_pass http://site",
            healthChecks=check(80), labels={"HAPROXY_GROUP": "external"},
            container=ports({"containerPort": 80, "servicePort": 10080})))
        self.assertEqual(self.web.ask("site"), "ConnectionRefusedError")
        net.start("marathon-haproxy", f"--marathon={net.ip}:8080")
        net.deploy({**site, "instances": 1})
        await_true("a request passes",
                   lambda: b"hello" in (get(net.ip, 10080, "/") or ()))

    def test_an_instance_that_is_not_healthy_yet_is_listed_and_reached(self):
        net = self.net
        net.call("POST", "/v2/apps",
                 net.app("/shop/peer", 1, "/shop", healthChecks=check(8)))
        self.addCleanup(net.call, "DELETE", "/v2/apps/shop/peer?force=true")
        await_true("it has an address", lambda: net.addresses("/shop/peer"))
        await_true("it answers", lambda: self.caller in self.web.ask("peer"))
        self.assertEqual(self.web.resolve("tasks.peer"),
                         net.addresses("/shop/peer"))

    def test_a_pod_joins(self):
        self.net.call("POST", "/v2/pods", {
            "id": "/shop/pod", "networks": [{"name": "/shop"}], "containers": [{
                "name": "main", "resources": {"cpus": 0.1, "mem": 64},
                "exec": {
                    "command": {"shell": "getent hosts web && " + ECHO}}}]})
        await_true("it runs", lambda: not self.net.deploying())
        await_true("it answers", lambda: self.caller in self.web.ask("pod"))

    def test_a_job_with_an_image_joins(self):
        net = self.net
        with inside(net.agents[0].host):
            registry = Registry(net.folder / "registry")
            self.addCleanup(registry.stop)
            image = registry.push("busybox", [busybox_layer()])
        net.start_framework("chronos", 4400, "/v1/scheduler/jobs")
        refused = http_client.request(
            (net.ip, 4400), "POST", "/v1/scheduler/iso8601", {
                "name": "bad", "schedule": "R1//P1D", "command": "true",
                "container": {"image": image, "networkName": "/Shop"}})
        self.assertIn("a path such as", refused.text)
        answer = http_client.request(
            (net.ip, 4400), "POST", "/v1/scheduler/iso8601", {
                "name": "job", "schedule": "R1//P1D", "retries": 0,
                "command": "echo | nc my_echo 7 | grep " + self.server,
                "constraints": [["hostname", "EQUALS", net.ip]],
                "container": {"type": "MESOS", "image": image, "networkInfos": [
                    {"name": "/jobs"}, {"name": "/shop"}]}})
        self.assertLess(answer.status, 300, answer.text)
        await_true("the run succeeds", lambda: (get_json(
            net.ip, 4400, "/v1/scheduler/job/job") or {}).get("successCount"))

    def test_only_a_host_port_is_open_to_other_networks(self):
        for address in (self.server, self.caller, self.web.resolve("echo")):
            self.assertEqual(self.stranger.ask(address, seconds=0.5),
                             "TimeoutError")
        self.assertEqual(self.stranger.ask(self.net.agents[1].ip, port=31007),
                         f"{self.server} {self.net.ip}")
        local = self.net.agents[1].host.run(
            ["bash", "-c", ": </dev/tcp/127.0.0.1/31007"], 20)
        self.assertEqual(local.stderr, "")

    def test_an_allow_list_admits_another_host_but_not_its_tasks(self):
        net, ip = self.net, self.net.agents[1].ip
        net.deploy(net.app(
            "/pay/listed", 1, "/pay", healthChecks=check(7, "MESOS_TCP"),
            container=ports({"containerPort": 7, "hostPort": 31008}),
            labels={"HAPROXY_GROUP": "none",
                    "HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL": "192.0.2.1"}))
        done = net.agents[0].host.run(
            ["timeout", "20", "bash", "-c", f": </dev/tcp/{ip}/31008"])
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.web.ask(ip, port=31008, seconds=2),
                         "TimeoutError")
        self.assertIn(self.server, self.web.ask(ip, port=31007))

    def test_a_host_port_does_not_bypass_a_password(self):
        net, agent, outsider = self.net, self.net.agents[1], "203.0.113.9"
        net.deploy(net.app(
            "/pay/locked", 1, "/pay", healthChecks=check(7, "MESOS_TCP"),
            container=ports({"containerPort": 7, "hostPort": 31009}),
            labels={"HAPROXY_GROUP": "none",
                    "HAPROXY_0_BASIC_AUTH": "ann:$5$salt$" + "a" * 43}))
        hosts.OPERATOR.run(["ip", "address", "add", outsider, "dev", "lo"]
                           ).check_returncode()
        agent.host.run(["ip", "route", "add", outsider, "via", UPSTREAM]
                       ).check_returncode()

        def connect(port, source):
            socket.create_connection((agent.ip, port), 3, (source, 0)).close()

        connect(31007, outsider)
        self.assertRaises(TimeoutError, connect, 31009, outsider)
        # In a cluster made by hand, this could be a load balancer's host.
        connect(31009, UPSTREAM)

    def test_a_guarded_host_port_is_closed_over_ipv6(self):
        net, host = self.net, self.net.agents[1].host
        routes = host.run(["ip", "-j", "route", "get", UPSTREAM]).stdout
        for where, address, device in (
                (hosts.OPERATOR, "fd77::1/64", "bridge0"),
                (host, "fd77::2/64", json.loads(routes)[0]["dev"])):
            done = where.run(["ip", "address", "add", address, "dev", device,
                              "nodad"])
            if done.returncode != 0:
                self.skipTest("this host has no IPv6: " + done.stderr)
        net.deploy(net.app(
            "/pay/both", 1, cmd=DUAL_STACK, networks=[{"mode": "host"}],
            ports=[31010, 31011], requirePorts=True,
            healthChecks=[{"protocol": "TCP", "portIndex": 1,
                           "intervalSeconds": 1, "maxConsecutiveFailures": 0}],
            labels={"HAPROXY_GROUP": "none",
                    "HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL": "192.0.2.1"}))
        socket.create_connection(("fd77::2", 31011), 20).close()
        self.assertRaises(TimeoutError, socket.create_connection,
                          ("fd77::2", 31010), 3)

    def test_a_task_cannot_use_the_address_of_another(self):
        server = self.net.shell("/shop/echo")
        count = "awk '/^Udp: [0-9]/ { print $2 }' /proc/net/snmp"
        before = int(server.run(count))
        address = f"{self.caller}/32 dev lo"
        self.assertEqual(self.stranger.run("ip address add " + address), "")
        self.addCleanup(self.stranger.run, "ip address delete " + address)
        self.assertEqual("TimeoutError", self.stranger.ask(
            self.server, udp=True, source=self.caller, seconds=0.2))
        self.assertEqual(self.web.ask(self.server, udp=True), self.answer)
        self.assertEqual(int(server.run(count)), before + 1)

    def test_only_members_reach_the_tunnel(self):
        host = self.net.agents[1].host
        send = ["bash", "-c", f"echo >/dev/udp/{host.ip}/4799"]
        host.run(["nft", "table ip test { chain seen { type filter hook input "
                  "priority 10; udp dport 4799 udp length 9 counter; }; }"])
        self.assertEqual(hosts.OPERATOR.run(send).returncode, 0)
        self.assertEqual(self.web.run("%s %s '%s'" % tuple(send)), "")
        self.net.agents[0].host.run(send)
        self.assertIn("packets 1 ", host.run(["nft", "list table test"]).stdout)

    def test_a_firewall_reload_breaks_no_connection(self):
        self.assertEqual(self.web.ask("echo", keep="tcp"), self.answer)
        for agent in self.net.agents:
            agent.pause()
            self.addCleanup(agent.resume)
            agent.host.run(["nft", "flush ruleset"]).check_returncode()
        self.assertEqual(self.web.ask("echo", keep="tcp"), self.answer)
        self.assertEqual(self.stranger.ask(self.server, seconds=0.5),
                         "TimeoutError")
        for agent in self.net.agents:
            agent.resume()
        self.assertEqual(self.web.ask("echo", seconds=60), self.answer)
        self.assertEqual(self.web.ask("echo", keep="tcp"), self.answer)

    def test_bad_definitions_are_refused(self):
        for networks, message in (
                ([{"name": "/Shop"}], "a path such as"),
                ([{"name": "/shop"}, {"name": "cni"}], "use one kind"),
                ([{"name": "/a", "labels": {"alias": "b"}}], "only 'aliases'"),
                ([{"name": "/a", "labels": {"aliases": "*"}}], "host names")):
            answer = http_client.request(
                (self.net.ip, 8080), "POST", "/v2/apps",
                self.net.app("/bad", 0, networks=networks))
            self.assertEqual(answer.status, 422)
            self.assertIn(message, answer.text)


if __name__ == "__main__":
    unittest.main()

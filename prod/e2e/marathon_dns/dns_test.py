"""marathon-dns with the real Unbound, in a network namespace of the test's own,
where no other name server can be reached."""

import concurrent.futures
import json
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import unittest

from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.images.registry import Registry, busybox_layer
from prod.e2e.images.single_agent import isolate_or_skip
from prod.e2e.marathon import fixture
from prod.e2e.marathon.fixture import sleeper
from prod.local import processes

PROGRAM = str(RUNFILES / "prod/marathon-dns")
# These are added to the namespace's loopback interface.
SERVER, STRANGER = "10.99.0.53", "192.0.2.1"
UPSTREAM_PORT = 5300
UPSTREAM = """server:
  interface: %s@%d
  do-daemonize: no
  do-ip6: no
  username: ""
  pidfile: ""
  use-syslog: no
  module-config: "iterator"
  local-zone: "." static
  local-data: "www.example.com. A 192.0.2.80"
  local-data: "www.shop.test. A 192.0.2.81"
""" % (HOST, UPSTREAM_PORT)
SETTING = {"dns": {"nameservers": [SERVER]}}


def setUpModule():
    isolate_or_skip()
    for address in (SERVER, STRANGER):
        subprocess.run(["ip", "address", "add", address, "dev", "lo"],
                       check=True)


def dig(*arguments):
    return subprocess.run(["dig", "-r", "+tries=1", "@" + SERVER, *arguments],
                          capture_output=True, text=True).stdout


def records(name, kind="A"):
    return sorted(line for line in dig("+short", name, kind).splitlines()
                  if line and not line.startswith(";"))


def status(*arguments):
    return "".join(re.findall(r"status: (\w+)", dig(*arguments)))


def endpoints(name):
    """The addresses and ports that a client of the SRV records would use."""
    return sorted((address, int(port))
                  for *_, port, target in map(str.split, records(name, "SRV"))
                  for address in records(target))


class FlagsTest(unittest.TestCase):
    def test_bad_values_are_refused(self):
        for flag, message in (
                ("--allow=10.0.0.0/33", "such as 10.0.0.0/8"),
                ('--allow=10.0.0.0/8"', "such as 10.0.0.0/8"),
                ("--bind_address=localhost", "IPv4 address"),
                ("--bind_address=0.0.0.0,10.0.0.1", "includes all"),
                ("--domain=a b", "DNS name"),
                ("--forwarders=ns.example", "optional port"),
                ("--forwarders=127.0.0.01", "optional port"),
                ("--forwarders=127.0.1.53", "this name server itself")):
            done = subprocess.run(
                [PROGRAM, "--config_dir=", "--check_config", flag,
                 "--work_dir=/nonexistent"], capture_output=True, text=True)
            self.assertNotEqual(done.returncode, 0, flag)
            self.assertIn(message, done.stderr)


class DnsTest(fixture.MarathonTest):
    AGENT_FLAGS = (
        "--containerizers=docker,mesos", "--network_bridge_subnet=10.77.0.0/24",
        "--default_container_dns=" + json.dumps({
            "docker": [{"network_mode": "BRIDGE", **SETTING}],
            "mesos": [{"network_mode": "HOST", **SETTING}]}))

    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.folder))
        # AppArmor may keep the original from reading this directory.
        self.unbound = shutil.copy("/usr/sbin/unbound", str(self.folder))
        (self.folder / "upstream.conf").write_text(UPSTREAM)
        upstream = processes.Process("upstream", self.folder / "upstream")
        self.addCleanup(upstream.stop, 5)
        upstream.start([self.unbound, "-c", "%s/upstream.conf" % self.folder])
        self.dns = processes.Process("marathon-dns", self.folder / "dns")
        self.addCleanup(self.dns.stop, 10)

    def launch(self, *flags, forwarders="%s:%d" % (HOST, UPSTREAM_PORT)):
        self.dns.start([
            PROGRAM, "--config_dir=", "--work_dir=%s/work" % self.folder,
            "--unbound=" + self.unbound, "--bind_address=" + SERVER,
            "--forwarders=" + forwarders,
            "--marathon=%s:%d" % (HOST, self.port), *flags])

    def crash(self):
        self.dns.signal(signal.SIGKILL)
        await_true("marathon-dns is dead", lambda: not self.dns.running())

    def await_tasks(self, app, name):
        """Waits until the SRV records are exactly the tasks of the app."""
        await_true(name, lambda: endpoints(name) == sorted(
            (HOST, task["ports"][0])
            for task in self.get("/v2/apps/%s/tasks" % app)["tasks"]))

    def test_names(self):
        self.launch()
        self.check_apps_and_pods()
        self.check_other_names_and_clients()
        self.check_containers()
        self.check_no_gap_in_updates()
        self.check_without_marathon()

    def test_dependencies_and_starting_peers_have_names(self):
        self.launch()
        await_true("it follows Marathon", lambda: records("marathon.mesos"))
        lookup = "dig -r +short @%s %%s.marathon.mesos" % SERVER
        found = self.folder / "found"
        self.deploy("PUT", "/v2/apps", [sleeper("/c0")] + [
            sleeper("/c%d" % (i + 1), dependencies=["/c%d" % i], mem=64,
                    cmd="echo =$(%s) >>%s; exec sleep 600"
                    % (lookup % ("c%d" % i), found)) for i in range(3)])
        await_true("all have asked", lambda: found.read_text().count("=") == 3)
        self.assertEqual(found.read_text().split(), ["=" + HOST] * 3)
        self.deploy("POST", "/v2/apps", sleeper(
            "/peer", mem=64, labels={"QUORATE_DNS_INSTANCES": "running"},
            healthChecks=[{
                "protocol": "COMMAND", "intervalSeconds": 1, "delaySeconds": 0,
                "command": {"value": lookup % "peer" + " | grep " + HOST}}]))

    def check_apps_and_pods(self):
        healthy = self.folder / "healthy"
        self.call("POST", "/v2/apps", sleeper(
            "/shop/db", instances=2, portDefinitions=[{"name": "sql"}],
            healthChecks=[{
                "protocol": "COMMAND", "intervalSeconds": 1, "delaySeconds": 0,
                "command": {"value": "test -e %s" % healthy}}]), 201)
        self.call("POST", "/v2/apps", sleeper("/db-shop", portDefinitions=[]))
        long = "/" + "a" * 62  # No more fits into an SRV name.
        for name in (long + "b", long):
            self.call("POST", "/v2/apps", sleeper(name, instances=0), 201)
        self.call("POST", "/v2/pods", {"id": "/pod", "containers": [{
            "name": "main", "resources": {"cpus": 0.01, "mem": 16},
            "exec": {"command": {"shell": "exec sleep 600"}},
            "endpoints": [{"name": "log", "hostPort": 0, "protocol": ["udp"]}],
        }]}, 201)
        await_true("the pod has names",
                   lambda: endpoints("_log._pod._udp.marathon.mesos"))
        await_true("the apps run", lambda: len(
            self.task_ids("shop/db") | self.task_ids("db-shop")) == 3)
        self.assertEqual(status("db-shop.marathon.mesos"), "NXDOMAIN")
        self.assertIn("/db-shop does not get the name db-shop.marathon.mesos",
                      self.dns.log.read_text())
        self.assertIn(long + " does not get", self.dns.log.read_text())
        healthy.touch()
        self.await_tasks("shop/db", "_sql._db-shop._tcp.marathon.mesos")
        for name in ("db-shop.marathon", "db.shop.marathon", "pod.marathon",
                     "db-shop.marathon.slave", "leader", "master", "marathon"):
            self.assertEqual(records(name + ".mesos"), [HOST], name)
        self.assertEqual(status("pod.marathon.mesos", "AAAA"), "NOERROR")

    def check_other_names_and_clients(self):
        self.assertEqual(records("www.example.com"), ["192.0.2.80"])
        self.assertEqual(records("www.shop.test"), ["192.0.2.81"])
        await_true("the agents have names",
                   lambda: endpoints("_slave._tcp.mesos"))
        self.assertEqual(records("slave.mesos"), [HOST])
        await_true("the masters have names",
                   lambda: records("master0.mesos") == [HOST])
        for name in ("www.example.com", "pod.marathon.mesos"):
            self.assertEqual(status("-b", STRANGER, name), "REFUSED")

    def check_containers(self):
        registry = Registry(self.folder / "registry")
        self.addCleanup(registry.stop)
        image = {"image": registry.push("busybox", [busybox_layer()])}
        # Each becomes healthy, and so gets a name, when it has found the pod.
        check = {"protocol": "COMMAND", "intervalSeconds": 1, "delaySeconds": 0,
                 "command": {"value": "busybox nslookup -type=a "
                             "pod.marathon.mesos | grep ' %s'" % HOST}}
        self.call("POST", "/v2/apps", sleeper(
            "/host", mem=64, healthChecks=[check],
            container={"type": "MESOS", "docker": image}), 201)
        self.call("POST", "/v2/apps", sleeper(
            "/bridge", mem=64, healthChecks=[check],
            networks=[{"mode": "container/bridge"}],
            container={"type": "DOCKER", "docker": image, "portMappings": [
                {"containerPort": 80, "hostPort": 0}]}), 201)
        for name in ("host", "bridge"):
            self.await_tasks(name, "_%s._tcp.marathon.mesos" % name)
            await_true(name, lambda: records(name + ".marathon.mesos"))
            self.assertEqual(records(name + ".marathon.mesos"), [HOST])

    def check_no_gap_in_updates(self):
        queries = self.folder / "queries"
        queries.write_text("db-shop.marathon.mesos\n" * 50)
        done = threading.Event()

        def ask():
            answers = []
            while not done.is_set():
                answers += re.findall(r"status: \w+|ANSWER: \d+|timed out",
                                      dig("-f", str(queries)))
            return answers

        with concurrent.futures.ThreadPoolExecutor() as pool:
            asked = pool.submit(ask)
            try:
                self.deploy("POST", "/v2/apps/shop/db/restart?force=true")
                self.crash()
                self.launch()
                self.deploy("PUT", "/v2/apps/shop/db", {"instances": 3})
                self.await_tasks("shop/db", "_db-shop._tcp.marathon.mesos")
            finally:
                done.set()
        self.assertEqual(set(asked.result()), {"status: NOERROR", "ANSWER: 1"})
        self.assertEqual(self.dns.log.read_text().count("started Unbound"), 1)

    def check_without_marathon(self):
        known = endpoints("_db-shop._tcp.marathon.mesos")
        marathon = self.cluster.frameworks[0]
        marathon.stop(10)
        # Other settings restart Unbound.
        self.crash()
        self.launch(forwarders="none")
        await_true("Unbound has restarted",
                   lambda: status("www.example.com") == "REFUSED")
        self.assertEqual(endpoints("_db-shop._tcp.marathon.mesos"), known)
        # A server that has never known the names must not deny them.
        self.dns.stop(10)
        self.assertEqual(status("pod.marathon.mesos"), "")
        self.launch("--domain=cluster.test")
        await_true("it admits that it does not know",
                   lambda: status("pod.marathon.cluster.test") == "SERVFAIL")
        marathon.launch(self.cluster.bin, self.cluster.layout.url)
        await_true("it learns", lambda: records("pod.marathon.cluster.test"))
        self.call("DELETE", "/v2/pods/pod")
        await_true("it forgets",
                   lambda: status("pod.marathon.cluster.test") == "NXDOMAIN")

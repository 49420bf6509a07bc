"""Runs the Compose files of projects/ with Debian's servers, on two hosts.

    --test_env=PROJECTS='sentinel|mosquitto'    only these projects

Each project gets some data, which its clients must still find after a new
deployment and after a reboot of both hosts.
"""

import json
import os
import pathlib
import re
import shutil
import socket
import unittest
import urllib.parse

from prod.e2e.harness import client, hosts
from prod.e2e.packages import debian_trees, founded, support
from prod.local import http_client

PROJECTS = pathlib.Path(__file__).with_name("projects")
FIRST, SECOND = "10.0.0.1", "10.0.0.2"
SHARED = "/mnt/shared"
# The service `mail` calls `web` from another host in its first instant.
ORDINARY = f"""
x-common: &common {{image: "{founded.BUSYBOX}", init: true}}
services:
  web:
    <<: *common
    command: httpd -f -vv -h /
    user: "1000"
    ports: ["8080:80"]
    volumes: ["./key:/key:ro"]
    extra_hosts: ["host.test:host-gateway"]
    deploy: {{placement: {{constraints: [node.hostname == host1]}}}}
  files:
    <<: *common
    command: >
      sh -ec 'chmod 400 /cookie; echo written > /all/part; httpd -f -h /'
    ports: ["9090:80"]
    volumes: ["./cookie:/cookie", "data:/all"]
    deploy: {{placement: {{constraints: [node.hostname == host2]}}}}
  mail:
    <<: *common
    command: sh -c 'wget web/key; cat; true'
    stdin_open: true
    hostname: mail
    domainname: example.test
    depends_on: [files, web]
    volumes:
      - {{type: volume, source: data, target: /part, read_only: true,
         volume: {{subpath: part}}}}
  many:
    <<: *common
    command: sleep 9999
    deploy: {{replicas: 3, endpoint_mode: dnsrr}}
volumes:
  data:
"""
eventually = support.eventually


def setUpModule():
    """The second host is no master, and only it has mounted SHARED."""
    global SITE, HOSTS, mesos
    SITE = unittest.enterModuleContext(founded.Site())
    first = SITE.boot(1)
    SITE.shared[SHARED] = SITE.directory / "shared"
    SITE.shared[SHARED].mkdir()
    HOSTS = first, SITE.boot(2)
    first.run("mesos init")
    HOSTS[1].run("mesos join " + first.run("mesos hosts token agent"))
    mesos = client.on_systemd_host(first.argv).but(
        IMAGE=founded.REGISTRY + "/servers")


def get(port, path, **headers):
    answer = http_client.request((FIRST, port), "GET", path, headers=headers)
    assert answer.status == 200, (answer.status, answer.body[:500])
    return answer.body.decode()


class Project(unittest.TestCase):
    """fill() runs after the first deployment, and check() after each event."""

    def __init__(self):
        super().__init__()
        self.name = type(self).__name__.lower()
        self.mesos = mesos.but(cwd=self.name, output="answer")

    def prepare(self):
        shutil.copytree(PROJECTS / self.name,
                        HOSTS[0].root / "root" / self.name)


class WordPress(Project):
    def fill(self):
        form = {"weblog_title": "Kept title", "user_name": "author",
                "admin_password": "word", "admin_password2": "word",
                "admin_email": "author@example.test"}
        eventually(lambda: get(8080, "/wp-admin/install.php"))
        answer = http_client.request(
            (FIRST, 8080), "POST", "/wp-admin/install.php?step=2",
            urllib.parse.urlencode(form).encode(), timeout=120,
            headers={"Content-Type": "application/x-www-form-urlencoded"})
        self.assertIn(b"Success", answer.body)

    def check(self, release):
        self.assertIn("Kept title", get(8080, "/?feed=rss2"))


class Sentinel(Project):
    def ask(self, *words):
        return self.mesos("exec sentinel-1 redis-cli -p 26379 sentinel", *words)

    def redis(self, address, *words):
        return self.mesos("exec sentinel-1 redis-cli -h", address, *words)

    def settled_master(self):
        """Fails unless Sentinel knows the master and one working replica."""
        master = self.ask("get-master-addr-by-name", "store").split()[0]
        replicas = self.ask("replicas", "store")
        self.assertEqual(re.findall(r"^flags\n(.*)", replicas, re.M), ["slave"],
                         replicas)
        self.assertIn("master-link-status\nok", replicas)
        self.assertIn("connected_slaves:1", self.redis(master, "info"))
        return master

    def fill(self):
        masters = [eventually(self.settled_master)]
        self.redis(masters[0], "set", "key", "kept")

        def has_failed_over():
            self.assertNotEqual(self.settled_master(), masters[-1])

        for _ in range(2):
            eventually(
                lambda: self.assertIn("OK", self.ask("failover", "store")))
            eventually(has_failed_over)
            masters.append(self.settled_master())
        self.assertEqual(masters[2], masters[0])

    def check(self, release):
        master = self.settled_master()
        self.assertEqual(self.redis(master, "get", "key"), "kept\n")
        self.assertEqual(self.redis(master, "set", "other", "1"), "OK\n")


class RabbitMq(Project):
    def control(self, node, words):
        return self.mesos(f"exec -u rabbitmq {node} "
                          f"/usr/lib/rabbitmq/bin/rabbitmqctl {words}")

    def fill(self):
        eventually(lambda: self.control("one", "await_online_nodes 2"))
        self.control("one", "add_vhost kept")

    def check(self, release):
        self.control("one", "await_online_nodes 2")
        self.assertIn("kept", self.control("two", "list_vhosts"))
        self.assertNotIn("/rabbitmq", mesos("status", status=None))


class Mosquitto(Project):
    def prepare(self):
        super().prepare()
        HOSTS[0].run("cd mosquitto/config; chown 1000 acl; chmod 600 acl")

    def fill(self):
        self.mesos("exec client mosquitto_pub -h broker -t kept -r -q 1 -m yes")

    def check(self, release):
        self.assertEqual(
            self.mesos("exec client mosquitto_sub -t kept -C 1 -W 9 -h",
                       SECOND), "yes\n")
        socket.create_connection((SECOND, 1883), timeout=5).close()
        self.assertIn(f"from {hosts.OPERATOR_IP}:",
                      self.mesos.but(output="both")("logs broker"))


class Prometheus(Project):
    def query(self, text):
        answer = get(9090, "/api/v1/query?query=" + urllib.parse.quote(text))
        return [each["value"][1]
                for each in json.loads(answer)["data"]["result"]]

    def fill(self):
        self.assertIn("haproxy", HOSTS[0].run("curl -f 127.0.0.1:5090/metrics"))

    def check(self, release):
        # The series of former replicas stay for minutes after a restart.
        targets = json.loads(get(9090, "/api/v1/targets"))["data"]
        self.assertEqual(
            [each["health"] for each in targets["activeTargets"]], ["up"] * 3)
        self.assertEqual(self.query("min(min_over_time(release[1h]))"), ["1"])
        self.assertEqual(get(80, "/metrics", Host="web.example.test"),
                         f"release {release}\n")


class ServersTest(unittest.TestCase):
    def check(self, event, projects, release):
        for project in projects:
            with self.subTest(event, project=project.name):
                eventually(lambda: project.check(release), seconds=300)

    def test_data_survives_a_deployment_and_a_reboot(self):
        projects = [
            each for each in (WordPress(), Sentinel(), RabbitMq(), Mosquitto(),
                              Prometheus())
            if re.fullmatch(os.environ.get("PROJECTS", ".*"), each.name)]
        self.assertTrue(projects, "PROJECTS matches no project")
        SITE.registry.push("servers", [
            debian_trees.servers_image().read_bytes()])
        for project in projects:
            with self.subTest("start", project=project.name):
                project.prepare()
                self.assertNotIn("uploaded", project.mesos.but(output="both")(
                    "deploy .", RELEASE="1"))
                project.fill()
        self.check("start", projects, release=1)
        for project in projects:
            with self.subTest("deployment", project=project.name):
                project.mesos("deploy .", RELEASE="2")
        self.check("deployment", projects, release=2)
        for act in SITE.shut_down, SITE.power_on:
            for host in HOSTS:
                act(host)
        self.check("reboot", projects, release=2)


class HostsTest(unittest.TestCase):
    """What a file says about the ports and the paths of hosts."""

    def write(self, name, **keys):
        service = {"image": founded.BUSYBOX, "init": True,
                   "command": "httpd -f -h /", **keys}
        founded.write(HOSTS[0], {name + "/compose.yaml": json.dumps(
            {"services": {"web": service}})})
        return mesos.but(cwd=name)

    def test_a_dry_run_refuses_the_ports_that_nobody_could_serve(self):
        def host_port(number):
            return {"target": 80, "published": number, "mode": "host"}

        for port, cause in (
                ("53:53/tcp", "belongs to marathon-dns"),
                ("5050:80", "belongs to mesos-master"),
                (host_port(4800) | {"protocol": "udp"}, "the cluster network"),
                (host_port(5051), "belongs to mesos-agent"),
                (host_port(443), "the load balancers have port 443"),
                (SECOND + ":8123:80", "host2, which has no load balancer")):
            project = self.write("ports", ports=[port])
            with self.subTest(cause):
                eventually(lambda: self.assertIn(
                    cause, project("deploy --dry-run .", status=1)), seconds=20)

    def test_a_host_port_avoids_a_program_and_another_service(self):
        ports = [{"target": 80, "published": 7070, "mode": "host"}]
        HOSTS[0].run("systemd-run --unit=own systemd-socket-activate -a "
                     "-l 7070 true")
        one, two = (self.write(name, ports=ports) for name in ("one", "two"))
        one("deploy .")
        self.assertIn("a program of the host has port 7070",
                      two("deploy .", status=3))
        HOSTS[0].run("systemctl stop own")
        two("deploy .")
        for address, name in (FIRST, b"two"), (SECOND, b"one"):
            self.assertIn(name, http_client.request(
                (address, 7070), "GET", "/etc/hostname").body)
        self.assertIn("a host of its own", self.write("three", ports=ports)(
            "deploy .", status=1))
        for project in one, two:
            project("down")

    def test_an_ordinary_file_needs_no_change(self):
        founded.write(HOSTS[0], {
            "plain/compose.yaml": ORDINARY, "plain/key": "private",
            "plain/cookie": "shared"})
        HOSTS[0].run("cd plain; chown 1000 key; chmod 600 key")
        project = mesos.but(cwd="plain")
        self.assertIn("moves to 5080", project("deploy --dry-run ."))
        self.assertIn("--strict", project("deploy --strict .", status=1))
        founded.ask(HOSTS[0], 8080, "/v2/apps")
        output = project("deploy .")
        with self.subTest("only the move needs action"):
            self.assertRegex("\n".join(re.findall("warning.*", output)),
                             r"^.* takes port 8080 from Marathon.*$")
        with self.subTest("ports and files"):
            self.assertEqual(get(8080, "/key"), "private")
            self.assertEqual(get(9090, "/cookie"), "shared")
            HOSTS[0].run("curl -fsS 127.0.0.1:5090/metrics")
        with self.subTest("one address"):
            address = re.search(r"Name:.*\s+Address: (\S+)",
                                project("exec web nslookup -type=a mail"))[1]
            self.assertRegex(project("logs web"), re.escape(address) + "]?:")
        with self.subTest("Marathon does not call its former port"):
            self.assertNotIn("response:400", project("logs web"))
        for service, script, expected in (
                ("mail", "hostname -f", "mail.example.test"),
                ("mail", "cat /part", "written"),
                ("mail", "pidof cat | wc -w", "1"),
                ("web", "nslookup -type=a many | grep -c ^Name", "3"),
                ("web", "wget -qO- host.test:8080/key", "private")):
            with self.subTest(script):
                self.assertEqual(
                    project(f"exec {service} sh -c", script).strip(), expected)
        project("down")

    def test_a_shared_path_is_used_only_where_it_is_mounted(self):
        mesos("settings set marathon.shared_paths=" + SHARED)
        project = self.write("shared", volumes=[SHARED + "/files:/files"],
                             deploy={"replicas": 2})
        self.assertNotIn("warning", project("deploy ."))
        project("exec web touch /files/mark")
        self.assertTrue((SITE.shared[SHARED] / "files/mark").exists())
        HOSTS[0].run(f"[ ! -e {SHARED} ]")
        self.assertNotIn("anchor", mesos("volume list"))
        project("down")

    def test_a_changed_file_waits_for_its_drained_host(self):
        project = self.write("left", volumes=["./state:/state"])
        founded.write(HOSTS[0], {"left/state": "first"})
        project("deploy .")
        name = re.search(r"host\d", project("ps"))[0]
        project("exec web sh -c", "echo second > /state")

        def await_status(text):
            eventually(lambda: self.assertIn(
                text, mesos("status", status=None)))

        await_status("has changed /state")
        self.assertIn("has changed the uploaded /state", mesos("drain", name))
        await_status("continues a mounted file that it has changed on " + name)
        mesos("drain --reactivate", name)
        eventually(lambda: self.assertEqual(
            project("exec web cat /state").strip(), "second"))
        project("down")

    def test_a_changed_file_is_a_problem_until_it_is_imported(self):
        project = self.write("notes", volumes=["./state:/state"], deploy={
            "placement": {"constraints": ["node.hostname == host2"]}})
        founded.write(HOSTS[0], {"notes/state": "first"})
        project("deploy .")
        HOSTS[1].run("systemctl restart mesos-agent")
        eventually(lambda: project("exec web sh -c", "echo second > /state"))
        eventually(lambda: self.assertIn(
            "--import=FILE", mesos("status", status=None)))
        project("restart")
        self.assertEqual(project("exec web cat /state"), "second\n")
        founded.write(HOSTS[0], {"notes/compose.override.yaml":
                                 "services: {web: {environment: [A=1]}}"})
        project("deploy .")
        self.assertEqual(project("exec web cat /state"), "second\n")
        project("exec web sh -c", "echo 2 > /state")
        SITE.cut_power(HOSTS[1])
        SITE.power_on(HOSTS[1])
        self.assertEqual(eventually(lambda: project("exec web cat /state")),
                         "2\n")
        eventually(lambda: self.assertIn(
            "--import=FILE", mesos("status", status=None)))
        project("cp /notes/web:/state state")
        project("deploy --import=state .")
        project("exec web sh -c", "echo third >> /state")
        project("down")
        project("deploy .")
        self.assertEqual(project("exec web cat /state"), "2\nthird\n")
        eventually(lambda: self.assertNotIn(
            "--import", mesos("status", status=None)))
        project("down")


if __name__ == "__main__":
    unittest.main()

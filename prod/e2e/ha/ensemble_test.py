"""Faults of three real ZooKeeper servers, and their operator's mistakes.

The sessions last ten minutes, so a program that waits for one fails its test.
"""

import base64
import hashlib
import pathlib
import signal
import socket

from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness.harness import (
    HOST, await_true, free_base_port, new_folder)
from prod.local import http_client, processes, zookeeper

APP = {"cmd": "true", "instances": 0}
JOB = {"command": "true", "schedule": "R/2099-01-01T00:00:00Z/PT1H"}
LISTS = {"marathon": "/v2/apps", "chronos": "/v1/scheduler/jobs"}
SOCKETS = pathlib.Path("/proc/net/tcp")


def request(daemon, target, method="GET", body=None):
    return http_client.try_request((HOST, daemon.port), method, target, body)


def leader_among(daemons, leads):
    await_true("one leads", lambda: any(map(leads, daemons)))
    return next(filter(leads, daemons))


def master_leads(master):
    return request(master, "/weights").status == 200


def framework_leads(instance):
    answer = request(instance, "/quorate/replicas")
    return (answer.status == 200
            and answer.json["leader"].endswith(f":{instance.port}"))


class EnsembleTest(DaemonTest):
    @classmethod
    def setUpClass(cls):
        cls.servers = zookeeper.ensemble(
            new_folder(), free_base_port(9), 3,
            "maxSessionTimeout=600000\nenforceQuota=true\n")
        for server in cls.servers:
            server.has_log_directory = True
        cls.addClassCleanup(processes.stop, cls.servers, 0)

    def setUp(self):
        super().setUp()
        for server in self.servers:
            server.rejoin()
        await_true("ZooKeeper serves",
                   lambda: all(each.serves() for each in self.servers), 120)
        self.root = "/" + self.id().rpartition(".")[2]
        self.login = ""

    def url(self, path):
        servers = ",".join(f"{HOST}:{each.port}" for each in self.servers)
        return f"zk://{self.login}{servers}{self.root}{path}"

    def mesos(self, command, *flags, **options):
        return self.client_of("mesos")(
            command, "--master=" + self.url("/mesos"), *flags, **options)

    def masters(self, ports):
        return [self.master("--zk=" + self.url("/mesos"),
                            f"--quorum={len(ports) // 2 + 1}",
                            "--zk_session_timeout=10mins", port=port)
                for port in ports]

    def framework(self, program, *flags, masters="/mesos", address=HOST):
        port = free_base_port(1)
        store = ([f"--zk={self.url('/marathon')}",
                  "--zk_session_timeout=600000"] if program == "marathon" else
                 [f"--zk_path={self.root}/chronos", "--zk_timeout=600000"])
        return self.start(program, [
            "--master=" + self.url(masters), f"--http_address={address}",
            f"--http_port={port}", *store, *flags], port)

    def serving(self, program, *flags, **options):
        instance = self.framework(program, *flags, **options)
        await_true(f"{program} serves",
                   lambda: request(instance, LISTS[program]).status == 200)
        return instance

    def assert_replaced(self, daemons, leads):
        old = leader_among(daemons, leads)
        # Standbys connect to the leader as soon as they have joined.
        await_true("a standby watches it", lambda: any(
            fields[2].endswith(f":{old.port:04X}") and fields[3] == "01"
            for fields in map(str.split, SOCKETS.read_text().splitlines())))
        old.stop()
        daemons.remove(old)
        leader_among(daemons, leads)

    def test_killed_leaders_are_replaced_beside_a_silent_server(self):
        silent = zookeeper.follower(self.servers)
        masters = self.masters([free_base_port(1) for _ in range(3)])
        for master in masters:
            master.await_log("candidate for leadership")
        marathons = [self.serving("marathon") for _ in range(2)]
        chronoses = [self.serving("chronos") for _ in range(2)]
        marathons[0].request("/v2/apps/kept", APP, "PUT")

        silent.signal(signal.SIGSTOP)
        self.assert_replaced(masters, master_leads)
        self.assert_replaced(marathons, framework_leads)
        self.assert_replaced(chronoses, framework_leads)
        self.assertEqual(request(marathons[0], "/v2/apps/kept").status, 200)
        self.serving("marathon")
        for _ in range(6):
            self.assertIn(" leads, in epoch", self.mesos("quorum", status=3))
        self.assertIn(f"not serving: {HOST}:{silent.port}",
                      self.mesos("status", status=None))

    def test_a_store_belongs_to_one_cluster(self):
        for program in LISTS:
            first = self.serving(program)
            second = self.framework(program, masters="/test")
            self.assertEqual(second.process.wait(60), 1)
            remedy = f"--former_masters_path={self.root}/mesos"
            self.assertIn(remedy, second.log())
            self.serving(program, remedy, masters="/test")
            self.assertEqual(first.process.wait(60), 1)

    def test_a_standalone_server_gets_no_second_history(self):
        [master] = self.masters([free_base_port(1)])
        leader_among([master], master_leads)
        self.serving("marathon").request("/v2/apps/kept", APP, "PUT")
        alone = zookeeper.follower(self.servers)
        alone.reinstall()
        await_true("it serves", alone.serves)
        for _ in range(10):
            standby = self.serving("marathon")
            self.assertEqual(request(standby, "/v2/apps/kept").status, 200)
            standby.stop(signal.SIGTERM)
            self.mesos("quorum")
        self.assertIn("\n[zookeeper]\n", alone.shell("ls /"))
        self.assertRegex(
            self.mesos("status", status=None),
            f"zookeeper +degraded.*\n +{HOST}:{alone.port} runs standalone"
            ".*dataLogDir")

    def test_a_minority_that_lists_only_itself_gets_no_store(self):
        first = self.serving("marathon")
        first.request("/v2/apps/kept", APP, "PUT")
        first.stop(signal.SIGTERM)
        alone, silent, _ = self.servers
        alone.reinstall(lists_itself=True)
        processes.stop([silent], 0)
        await_true("it serves", alone.serves)
        second = self.framework("marathon")
        second.await_log("may have other data")
        self.assertIn("\n[zookeeper]\n", alone.shell("ls /"))
        silent.launch()
        await_true("the app is back",
                   lambda: request(second, "/v2/apps/kept").status == 200, 120)

    def test_a_denied_parent_is_named(self):
        self.servers[0].shell(
            f"create {self.root}", f"create {self.root}/mesos",
            f"setAcl {self.root} world:anyone:r")
        self.framework("marathon").await_log(
            f"the ACL of {self.root} does not let this user create "
            f"{self.root}/marathon")

    def test_copied_candidates_are_deleted(self):
        copies = {
            "/mesos/json.info_0000000000": '{"id":"a","ip":0,"port":1}',
            "/marathon/candidates/candidate_0000000000":
                '{"name":"a","endpoint":"127.0.0.1:1"}'}
        self.servers[0].shell(
            *(f"create {self.root}{path}"
              for path in ("", "/mesos", "/marathon", "/marathon/candidates")),
            *(f"create {self.root}{path} {content}"
              for path, content in copies.items()))
        [master] = self.masters([free_base_port(1)])
        marathon = self.serving("marathon")
        leader_among([master], master_leads)
        for daemon, path in zip((master, marathon), copies):
            daemon.await_log(f"removed the znode {self.root}{path}")

    def test_a_standby_reaches_the_leader_under_its_hostname(self):
        leader = self.framework("marathon", f"--hostname={HOST}",
                                address="127.0.0.2")
        leader.await_log("elected as the leader")
        with socket.create_server((HOST, leader.port)) as router:
            router.settimeout(60)
            self.framework("marathon")
            router.accept()[0].close()
        # Without the router, a standby uses the address that the leader has.
        self.serving("marathon")

    def test_a_wrong_password_is_named_and_can_be_changed(self):
        ports = [free_base_port(1) for _ in range(3)]
        old, new = "mesos:42/9wZp", "mesos:Qx7@v,K/9wZp"
        self.login = old + "@"
        daemons = self.masters(ports)
        leader_among(daemons, master_leads)
        daemons.append(self.serving("marathon"))
        daemons[-1].request("/v2/apps/kept", APP, "PUT")
        for daemon in daemons:
            daemon.stop(signal.SIGTERM)

        self.login = new + "@"
        masters = self.masters(ports)
        for master in masters:
            master.await_log("ZooKeeper refused")
        direct = self.client_of("mesos")(
            "quorum", "--master=" + masters[0].address, status=4)
        self.assertRegex(direct, r"\n\ncritical: [^\n]* ZooKeeper refused")
        self.assertNotIn("mesos-log force", direct)
        found = self.mesos("quorum", status=None)
        self.assertIn("ZooKeeper refuses writes", found)

        digest = base64.b64encode(hashlib.sha1(new.encode()).digest()).decode()
        acl = f"digest:mesos:{digest}:cdrwa"
        self.servers[0].shell(
            f"addauth digest {old}", f"addauth digest {new}",
            f"setAcl -R {self.root}/mesos {acl},world:anyone:r",
            f"setAcl -R {self.root}/marathon {acl}")
        leader_among(masters, master_leads)
        marathon = self.serving("marathon")
        self.assertEqual(request(marathon, "/v2/apps/kept").status, 200)
        for text in (direct, found, request(masters[0], "/flags").text,
                     request(marathon, "/v2/info").text,
                     *(each.log() for each in (*daemons, *masters, marathon))):
            self.assertNotIn("9wZp", text)

    def test_an_exceeded_quota_leaves_reads_working(self):
        changes = {
            "marathon": lambda at, name: request(
                at, f"/v2/apps/{name}", "PUT", APP),
            "chronos": lambda at, name: request(
                at, "/v1/scheduler/iso8601", "POST", {"name": name, **JOB})}
        leaders = {program: self.serving(program) for program in changes}
        for program, change in changes.items():
            change(leaders[program], "before").check()
        self.servers[0].shell(f"setquota -N 1 {self.root}")
        for program, change in changes.items():
            refusal = change(leaders[program], "during")
            self.assertEqual(refusal.status, 503)
            self.assertIn("a quota is exceeded", refusal.text)
            listed = request(leaders[program], LISTS[program]).check().text
            self.assertIn("before", listed)
            self.assertNotIn("during", listed)
        self.servers[0].shell(f"delquota {self.root}")
        for program, leader in leaders.items():
            await_true("the change is stored",
                       lambda: "during" in request(leader, LISTS[program]).text)
            self.assertEqual(leader.log().count("elected as the leader"), 1)

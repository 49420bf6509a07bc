"""Transcripts of libmesos' drivers, and of senders that must be refused."""

import base64
import hmac
import json
import os
import pathlib
import pwd
import signal
import subprocess
import tempfile
import unittest
import uuid

from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.e2e.v0.libprocess import Peer, field
from prod.local import cluster as local
from prod.local import http_client

CALL = "mesos.scheduler.Call"
SUBSCRIBE, TEARDOWN, ACCEPT, REVIVE, KILL = 1, 2, 3, 5, 6
ACKNOWLEDGE, RECONCILE, UPDATE_FRAMEWORK = 8, 9, 17
STARTING, RUNNING, FINISHED, FAILED, KILLED, LOST = range(6)
OFFERS = ("ResourceOffers", "RescindResourceOffer")
USER = pwd.getpwuid(os.geteuid()).pw_name
KEY = base64.b64encode(bytes(32)).decode()
CREDENTIALS = json.dumps({"credentials": [
    {"principal": "tim", "secret": "example"},
    {"principal": "eve", "secret": "other"},
    {"principal": "web",
     "secret_hash": f"SCRAM-SHA-256$4096:{KEY}${KEY}:{KEY}"}]})


def resources(**amounts):
    return [{1: name, 2: 0, 3: {1: float(amount)}}
            for name, amount in amounts.items()]


def await_line(path):
    await_true(path, lambda: path.exists() and "\n" in path.read_text())
    return path.read_text().strip()


def await_logged(log, text):
    await_true(text, lambda: text in log.read_text())


class Scheduler(Peer):
    def __init__(self, master):
        super().__init__(f"scheduler-{uuid.uuid4()}", master)
        self.id = None

    def subscription(self, force=False, suppressed=()):
        info = {1: USER, 2: "libmesos", 4: 600.0, 5: 1}
        call = {2: SUBSCRIBE, 3: {1: info, 2: int(force), 3: list(suppressed)}}
        if self.id:
            call[1] = info[3] = {1: self.id}
        return self.request(CALL, call)

    def register(self, answer="FrameworkRegistered", **options):
        self.write(self.subscription(**options))
        self.id = field(self.expect(answer), 1, 1)

    def call(self, kind, fields=None):
        self.send(CALL, {1: {1: self.id}, 2: kind, **(fields or {})})

    def accept(self, make_operation):
        """Uses the next offer, and returns the id of its agent."""
        offers = self.expect("ResourceOffers")
        agent = field(offers, 1, 3, 1)
        self.call(ACCEPT, {4: {1: field(offers, 1, 1), 3: {1: 0.0},
                               2: make_operation(agent)}})
        return agent

    def next_update(self):
        """Acknowledges the next update, and returns its task and state."""
        message = self.expect("StatusUpdate", OFFERS)
        update = field(message, 1)
        assert field(update, 1, 1) == self.id
        assert field(update, 6) == field(update, 4, 11)
        assert bool(field(update, 6)) == bool(field(message, 2))
        if field(update, 6):
            self.call(ACKNOWLEDGE, {8: {
                1: field(update, 3), 2: field(update, 4, 1),
                3: field(update, 6)}})
        return field(update, 4, 1, 1).decode(), field(update, 4, 2)

    def error(self):
        return field(self.expect("FrameworkError", OFFERS), 2).decode()

    def assert_served(self):
        """Also shows that no other message but an offer has arrived."""
        self.call(RECONCILE, {9: {1: {1: {1: "probe"}}}})
        assert self.next_update() == ("probe", LOST)


class TranscriptTest(unittest.TestCase):
    def start(self, master_flags=(), agent_flags=()):
        self.directory = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory(prefix="v0-")))
        self.port = free_base_port(2)
        self.master = f"master@{HOST}:{self.port}"
        layout = local.Layout(
            masters=1, agents=1, base_port=self.port,
            master_flags=("--allocation_interval=50ms", *master_flags),
            agent_flags=("--registration_backoff_factor=50ms", *agent_flags))
        self.cluster = local.LocalCluster(self.directory / "cluster", "prod",
                                          layout, lambda _: None)
        self.addCleanup(self.cluster.down)
        self.cluster.up()

    def own(self, peer):
        self.addCleanup(peer.close)
        return peer

    def scheduler(self, framework_id=None):
        scheduler = self.own(Scheduler(self.master))
        scheduler.id = framework_id
        return scheduler

    def frameworks(self):
        return local.get_json(self.port, "/state")["frameworks"]

    def authenticate(self, scheduler, principal, secret, outcome):
        client = self.own(Peer("crammd5-authenticatee(1)", self.master))
        client.send("Authenticate", {1: scheduler.upid})
        mechanism = field(client.expect("AuthenticationMechanisms"), 1)
        self.assertEqual(mechanism, b"CRAM-MD5")
        client.send("AuthenticationStart", {1: mechanism, 2: b""})
        challenge = field(client.expect("AuthenticationStep"), 1)
        digest = hmac.new(secret.encode(), challenge, "md5").hexdigest()
        client.send("AuthenticationStep", {1: f"{principal} {digest}"})
        client.expect("Authentication" + outcome)

    def test_without_the_flag_the_remedy_is_logged_once(self):
        self.start()
        agent = f"slave(1)@{HOST}:{self.port + 1}"
        for server, process in ((self.master, self.cluster.masters[0]),
                                (agent, self.cluster.agents[0])):
            for _ in range(3):
                peer = self.own(Scheduler(server))
                self.assertEqual(peer.write(peer.subscription()), [404])
            self.assertEqual(process.log.read_text().count("--v0_drivers"), 1)
        self.assertEqual(self.frameworks(), [])

    def test_tls_without_plain_text_is_refused_at_startup(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        key, certificate = f"{directory}/key.pem", f"{directory}/cert.pem"
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj",
             "/CN=test", "-keyout", key, "-out", certificate],
            check=True, capture_output=True)
        for program, remedy in (
                (["prod/mesos-master"], "--ssl_support_downgrade"),
                (["prod/mesos-agent", f"--master={HOST}:1"],
                 "--ssl_allow_plain_executors")):
            command = [*program, "--check_config", f"--work_dir={directory}",
                       f"--ip={HOST}", "--v0_drivers", "--ssl_enabled",
                       f"--ssl_cert_file={certificate}",
                       f"--ssl_key_file={key}"]
            refused = subprocess.run(command, capture_output=True, text=True)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(remedy, refused.stderr)
            subprocess.run([*command, remedy], check=True, capture_output=True)

    def test_scheduler(self):
        self.start(["--v0_drivers"])
        first = self.scheduler()
        # Pipelined repeats of a registration add one framework.
        request = first.subscription(suppressed=["*"])
        self.assertEqual(first.write(request, request, request), [202] * 3)
        first.id = field(first.expect("FrameworkRegistered"), 1, 1)
        first.write(request)
        self.assertEqual(field(first.expect("FrameworkRegistered"), 1, 1),
                         first.id)
        self.assertEqual(len(self.frameworks()), 1)
        self.check_bad_messages(first)

        # An old driver names itself only in User-Agent, and uses HTTP/1.0.
        revive = first.request(CALL, {1: {1: first.id}, 2: REVIVE})
        revive = revive.replace(b"Libprocess-From", b"X-Ignored")
        self.assertEqual(first.write(revive.replace(b"HTTP/1.1", b"HTTP/1.0")),
                         [202])
        first.accept(lambda agent: {1: 1, 2: {1: {
            1: "t", 2: {1: "t"}, 3: {1: agent}, 7: {3: "sleep 600"},
            4: resources(cpus=0.1, mem=32)}}})
        self.assertEqual(first.next_update(), ("t", STARTING))
        self.assertEqual(first.next_update(), ("t", RUNNING))

        # Another sender cannot act as the framework, or take it without force.
        second = self.scheduler(first.id)
        second.call(TEARDOWN)
        second.write(second.subscription())
        self.assertEqual(second.error(), "Framework failed over")
        first.assert_served()
        second.register(force=True)
        self.assertEqual(first.error(), "Framework failed over")
        self.check_offers_are_taken_back(second)

        # After its link has broken, each call is answered with the error.
        second.break_links()
        self.assertEqual(second.error(), "Framework disconnected")
        second.call(REVIVE)
        self.assertEqual(second.error(), "Framework disconnected")
        third = self.scheduler(first.id)
        third.register(force=True)
        self.assertTrue(self.frameworks()[0]["active"])
        third.call(KILL, {6: {1: {1: "t"}}})
        self.assertEqual(third.next_update(), ("t", KILLED))
        third.call(ACCEPT, {4: {2: {1: 2, 12: {1: "operation"}}}})
        self.assertIn("operation feedback", third.error())

        third.register(force=True)
        third.call(UPDATE_FRAMEWORK,
                   {19: {1: {1: "other", 2: "libmesos", 3: {1: first.id}}}})
        self.assertIn("must not change", third.error())

        fourth = self.scheduler(first.id)
        fourth.register(force=True)
        http_client.call((HOST, self.port), "POST", "/teardown",
                         b"frameworkId=" + first.id)
        self.assertEqual(fourth.error(), "Framework has been removed")

    def check_bad_messages(self, scheduler):
        request = scheduler.request("ReviveOffers", {1: {1: scheduler.id}})
        sender = scheduler.upid.encode()
        self.assertEqual(scheduler.write(
            scheduler.request("Unknown", b""),
            scheduler.request("KillTask", b""),
            scheduler.request(CALL, b"\xff\xff"),
            request.replace(b"/master/", b"/other/"),
            request.replace(sender, b"api/v1?@" + sender.partition(b"@")[2]),
            request.replace(b"Host: ", b"Origin: null\r\nHost: "),
            scheduler.request(CALL, bytes((16 << 20) + 1)),
        ), [202, 202, 202, 404, 400, 403, 413])
        scheduler.assert_served()

    def check_offers_are_taken_back(self, scheduler):
        offers = scheduler.expect("ResourceOffers")
        self.assertEqual(field(offers, 2), self.master.encode())
        # A late repeat of the registration leaves the offer valid.
        scheduler.write(scheduler.subscription(force=True))
        scheduler.expect("FrameworkRegistered")
        self.assertEqual(self.frameworks()[0]["offers"][0]["id"].encode(),
                         field(offers, 1, 1, 1))
        # It has seen the same leader anew, and links again.
        scheduler.reconnect()
        scheduler.write(scheduler.subscription())
        self.assertEqual(field(scheduler.expect("RescindResourceOffer"), 1),
                         field(offers, 1, 1))
        scheduler.expect("FrameworkReregistered")
        offers = scheduler.expect("ResourceOffers")
        scheduler.send("DeactivateFramework", {1: {1: scheduler.id}})
        self.assertEqual(field(scheduler.expect("RescindResourceOffer"), 1),
                         field(offers, 1, 1))
        self.assertEqual(self.frameworks()[0]["offers"], [])
        self.assertFalse(self.frameworks()[0]["active"])
        self.assertTrue(self.frameworks()[0]["connected"])
        self.assert_metrics(messages_deactivate_framework=1,
                            frameworks_inactive=1, messages_update_slave=0)

    def assert_metrics(self, **expected):
        metrics = local.get_json(self.port, "/metrics/snapshot")
        self.assertEqual({name: metrics["master/" + name] for name in expected},
                         expected)

    def test_offers_begin_with_reserved_resources(self):
        self.start(["--v0_drivers"])
        agent = local.get_json(self.port, "/slaves")["slaves"][0]["id"]
        http_client.request((HOST, self.port), "POST", "/api/v1", {
            "type": "RESERVE_RESOURCES", "reserve_resources": {
                "agent_id": {"value": agent}, "resources": [{
                    "name": "mem", "type": "SCALAR", "scalar": {"value": 64},
                    "reservations": [{"type": "DYNAMIC", "role": "spark"}]}]}
        }).check()
        # pymesos needs a pid, and mesos-go would keep one beyond a failover.
        for name, pid in ("scheduler", self.master), ("scheduler(1)", ""):
            driver = self.own(Peer(name, self.master))
            driver.send("RegisterFramework", {1: {1: "u", 2: "n", 6: "spark"}})
            framework = field(driver.expect("FrameworkRegistered"), 1)
            offers = driver.expect("ResourceOffers")
            self.assertEqual(field(offers, 1, 5, 6), b"spark")
            self.assertEqual(field(offers, 2), pid.encode())
            driver.send("UnregisterFramework", {1: framework})

    def test_a_flag_lets_an_authenticated_scheduler_reconnect(self):
        self.start(["--v0_drivers", "--authenticate_frameworks",
                    "--v0_allow_reconnect", "--credentials=" + CREDENTIALS])
        scheduler = self.scheduler()
        self.authenticate(scheduler, "tim", "example", "Completed")
        self.assert_metrics(messages_authenticate=1)
        scheduler.register()
        scheduler.reconnect()
        scheduler.assert_served()
        # The principal ends with the master's own link.
        scheduler.break_links()
        self.assertEqual(scheduler.error(), "Framework disconnected")
        scheduler.write(scheduler.subscription(force=True))
        self.assertIn("is not authenticated", scheduler.error())

    def test_authentication(self):
        self.start(["--v0_drivers", "--authenticate_frameworks",
                    "--credentials=" + CREDENTIALS])
        scheduler = self.scheduler()
        self.authenticate(scheduler, "tim", "wrong", "Failed")
        self.authenticate(scheduler, "web", "hashed", "Failed")
        self.assertIn("cannot be verified with a hashed secret",
                      self.cluster.masters[0].log.read_text())
        scheduler.write(scheduler.subscription())
        self.assertIn("is not authenticated", scheduler.error())
        # The master has kept nothing of the refused sender.
        log = self.cluster.masters[0].log
        scheduler.send("ReviveOffers", {1: {1: "f"}})
        await_logged(log, "it has not registered with this master")
        self.check_is_not_parsed(scheduler, "LaunchTasks", log,
                                 "it is not authenticated")
        hasty = self.own(Peer("hasty", self.master))
        hasty.send("Authenticate", {1: scheduler.upid})
        hasty.send("AuthenticationStep", {1: "tim "})
        hasty.expect("AuthenticationError", ("AuthenticationMechanisms",))

        self.authenticate(scheduler, "tim", "example", "Completed")
        scheduler.register()
        self.assertEqual(self.frameworks()[0]["principal"], "tim")

        # Another principal on the same host gets neither its UPID nor its id.
        other = self.scheduler(scheduler.id)
        teardown = scheduler.request(CALL, {1: {1: scheduler.id}, 2: TEARDOWN})
        other.write(teardown)
        self.authenticate(scheduler, "eve", "other", "Failed")
        self.authenticate(other, "eve", "other", "Completed")
        other.write(other.subscription(force=True))
        self.assertIn("principal of a framework must not", other.error())
        scheduler.call(KILL, {6: {1: {1: "t"}}, 99: bytes(1 << 20)})
        self.assertEqual(scheduler.next_update(), ("t", LOST))

        # Nor does it get them once the scheduler's connection has closed.
        scheduler.reconnect()
        await_true("the abort", lambda: other.write(teardown)
                   and "connection has closed" in log.read_text())
        self.assertIn("--v0_allow_reconnect", scheduler.error())
        self.assertEqual(len(self.frameworks()), 1)

        successor = self.scheduler(scheduler.id)
        self.authenticate(successor, "tim", "example", "Completed")
        successor.register(force=True)
        successor.call(TEARDOWN)
        await_true("the teardown", lambda: not self.frameworks())

    def check_is_not_parsed(self, peer, name, log, reason):
        """Its empty tasks would take 150 MiB, and be dropped as malformed."""
        peer.send(name, b"\x1a\x00" * (1 << 19))
        await_logged(log, f"{name}Message of {peer.upid} from {HOST}: {reason}")

    def launch_executor(self, scheduler):
        """Returns the agent's id, the executor's info and MESOS_SLAVE_PID."""
        path = self.directory / "pid"
        info = {1: {1: "e"}, 15: 2, 8: {1: scheduler.id},
                5: resources(cpus=0.1, mem=32, disk=32),
                7: {3: f'echo "$MESOS_SLAVE_PID" >{path}; exec sleep 600'}}
        agent = scheduler.accept(lambda agent: {1: 1, 2: {1: {
            1: "t", 2: {1: "t"}, 3: {1: agent}, 5: info,
            4: resources(cpus=0.1, mem=32)}}})
        return agent, info, await_line(path)

    def test_executor(self):
        self.start(["--v0_drivers"],
                   ["--v0_drivers", "--authenticate_http_executors",
                    "--executor_reregistration_timeout=15secs"])
        scheduler = self.scheduler()
        scheduler.register()
        agent, info, pid = self.launch_executor(scheduler)
        ids = {1: {1: scheduler.id}, 2: {1: "e"}}

        def update(state):
            return {**ids, 3: {1: agent}, 4: {1: {1: "t"}, 2: state}, 5: 1.0,
                    6: uuid.uuid4().bytes}

        # Without the token, or as a second process, nobody can register.
        plain_pid = "slave(1)@" + pid.partition("@")[2]
        stranger = self.own(Peer("executor(1)", plain_pid))
        stranger.send("RegisterExecutor", ids)
        stranger.expect("ShutdownExecutor")
        self.check_is_not_parsed(stranger, "ReregisterExecutor",
                                 self.cluster.agents[0].log, "it lacks")
        executor = self.own(Peer("executor(1)", pid))
        executor.send("RegisterExecutor", ids)
        self.assertEqual(field(executor.expect("ExecutorRegistered"), 5, 1),
                         agent)
        self.assertEqual(field(executor.expect("RunTask"), 4, 2, 1), b"t")
        forged = executor.request("StatusUpdate", {1: update(FAILED)})
        token = pid.partition("@")[0].partition("~")[2]
        stranger.write(forged.replace(b"~" + token.encode(), b""),
                       forged.replace(executor.upid.encode(),
                                      stranger.upid.encode()))
        running = update(RUNNING)
        running[4][3] = bytes(32 << 10)  # Only a token allows this much data.
        executor.send("StatusUpdate", {1: running})
        acknowledgement = executor.expect("StatusUpdateAcknowledgement")
        self.assertEqual(field(acknowledgement, 4), running[6])
        self.assertEqual(scheduler.next_update(), ("t", RUNNING))
        self.check_v1_path(pid, token, scheduler)
        self.check_nested_container_gets(plain_pid, token)

        def reregister(*updates):
            executor.expect("ReconnectExecutor")
            executor.reconnect()
            executor.send("ReregisterExecutor",
                          {1: ids[2], 2: ids[1], 4: list(updates)})
            executor.expect("ExecutorReregistered", ("ReconnectExecutor",))

        # The agent speaks first after the loss of either connection.
        executor.break_links()
        reregister()
        executor.reconnect()
        reregister()
        self.check_task_group_fails(scheduler, info)
        executor.expect("StatusUpdateAcknowledgement")

        process = self.cluster.agents[0]
        process.signal(signal.SIGKILL)
        await_true("the agent's end", lambda: not process.running())
        self.cluster.start_agent(0)
        reregister(update(FINISHED), running)
        # The last acknowledgement may have been lost with the agent.
        while (last := scheduler.next_update()) == ("g", FAILED):
            pass
        self.assertEqual(last, ("t", FINISHED))

    def check_v1_path(self, pid, token, scheduler):
        """libmesos' v1 library puts the id of the pid into its URLs."""
        path = f"/{pid.partition('@')[0]}/api/v1/executor"
        call = {"type": "HEARTBEAT", "executor_id": {"value": "e"},
                "framework_id": {"value": scheduler.id.decode()}}
        for headers, status in (({}, 401),
                                ({"Authorization": "Bearer " + token}, 202)):
            self.assertEqual(status, http_client.request(
                (HOST, self.port + 1), "POST", path, call, headers).status)

    def check_nested_container_gets(self, pid, token):
        state = local.get_json(self.port + 1, "/state")
        parent = state["frameworks"][0]["executors"][0]["container"]
        path = self.directory / "nested"
        call = {"type": "LAUNCH_CONTAINER", "launch_container": {
            "container_id": {"value": "n", "parent": {"value": parent}},
            "command": {"value": f'echo "$MESOS_SLAVE_PID" >{path}'}}}
        http_client.request((HOST, self.port + 1), "POST", "/api/v1", call,
                            {"Authorization": "Bearer " + token}).check()
        self.assertEqual(await_line(path), pid)

    def check_task_group_fails(self, scheduler, info):
        scheduler.write(scheduler.subscription())
        scheduler.expect("FrameworkReregistered", OFFERS)
        scheduler.accept(lambda agent: {1: 6, 7: {1: info, 2: {1: {
            1: "g", 2: {1: "g"}, 3: {1: agent}, 7: {3: "true"},
            4: resources(cpus=0.1, mem=32)}}}})
        self.assertEqual(scheduler.next_update(), ("g", FAILED))


if __name__ == "__main__":
    unittest.main()

"""An operator's mistakes give no second leader, and lose no write."""
import itertools
import shutil
import threading

from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.local import http_client, zookeeper


def request(port, method, path, body=None):
    return http_client.try_request((HOST, port), method, path, body)


def leads(port):
    return request(port, "GET", "/weights").status == 200


class MistakeTest(DaemonTest):
    def setUp(self):
        super().setUp()
        self.ports = [free_base_port(1) for _ in range(3)]
        self.election = ["--masters=" + ",".join(
            f"{HOST}:{port}" for port in self.ports)]
        self.running = {}

    def restart(self, port, *flags):
        if port in self.running:
            self.running[port].stop()
        self.running[port] = self.master(
            "--on_lost_leadership=standby", *flags, port=port)

    def log_of(self, port):
        return self.directory / f"master{port}/replicated_log"

    def leaders(self):
        return [port for port in self.ports if leads(port)]

    def waiting(self):
        """The masters that do not vote, and name their own directory."""
        return [port for port in self.ports if f"{self.log_of(port)} away"
                in request(port, "GET", "/quorum").text]

    def write_everywhere(self):
        """Returns the growing list of the writes that any master takes."""
        acknowledged = []
        stop = threading.Event()

        def write():
            for number, port in enumerate(itertools.cycle(self.ports)):
                role = f"role{number}"
                if request(port, "PUT", "/weights",
                           [{"role": role, "weight": 2}]).status == 200:
                    acknowledged.append(role)
                if stop.wait(0.03):
                    return
        thread = threading.Thread(target=write)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(stop.set)
        return acknowledged

    def assert_has_all(self, acknowledged):
        wanted = len(acknowledged) + 5
        await_true("more writes", lambda: len(acknowledged) >= wanted)
        expected = set(acknowledged)
        [leader] = self.leaders()
        self.assertLessEqual(expected, {
            each["role"] for each in request(leader, "GET", "/weights").json})

    def await_votes(self):
        await_true("all vote", lambda: all(
            '"registrar/log/recovered":1'
            in request(port, "GET", "/metrics/snapshot").text
            for port in self.ports))

    def check_clones(self, *alone):
        first, *others = self.ports
        self.restart(first, *alone)
        acknowledged = self.write_everywhere()
        await_true("it takes writes", lambda: len(acknowledged) >= 5)
        self.running[first].stop()
        for port in others:
            shutil.copytree(self.log_of(first), self.log_of(port))
        for port in self.ports:
            self.restart(port, *self.election)
        await_true("two give way", lambda: len(self.waiting()) == 2)
        self.assert_has_all(acknowledged)
        [kept] = self.leaders()
        report = request(kept, "GET", "/quorum").json
        self.assertEqual(report["status"], "degraded")
        for port in self.waiting():
            self.assertIn(f"{self.log_of(port)} away", str(report))
            self.running[port].stop()
            shutil.rmtree(self.log_of(port))
            self.restart(port, *self.election)
        self.await_votes()
        self.running[kept].stop()
        self.assert_has_all(acknowledged)


class Mistakes(MistakeTest):
    def test_a_single_master_is_cloned(self):
        self.check_clones()

    def test_a_single_master_is_cloned_with_zookeeper(self):
        [server] = zookeeper.ensemble(self.directory, free_base_port(9), 1)
        server.launch()
        self.addCleanup(server.stop, 5)
        await_true("ZooKeeper serves", server.serves, 120)
        flags = [f"--zk=zk://{HOST}:{server.port}/mesos",
                 "--zk_session_timeout=4secs"]
        self.election = [*flags, "--quorum=2"]
        self.check_clones(*flags, "--quorum=1")

    def test_a_reinstalled_master_starts_with_default_flags(self):
        for port in self.ports:
            self.restart(port, *self.election)
        self.await_votes()
        port = self.ports[0]
        self.running[port].stop()
        shutil.rmtree(self.log_of(port))
        self.restart(port)
        await_true("it leads alone", lambda: leads(port))
        self.restart(port, *self.election)
        acknowledged = self.write_everywhere()
        await_true("it waits", lambda: self.waiting() == [port])
        self.assert_has_all(acknowledged)

    def test_initialize_lets_a_log_form(self):
        first, *others = self.ports
        self.client_of("mesos-log")(
            "initialize", f"--path={self.log_of(first)}")
        for port in self.ports:
            self.restart(port, "--no-log_auto_initialize", *self.election)
        self.await_votes()

    def test_a_reverted_master_waits_until_its_loss_is_accepted(self):
        port = self.ports[0]
        work, copy = self.log_of(port).parent, self.directory / "copy"
        self.restart(port)
        agent = self.agent(f"--master={HOST}:{port}")
        agent.await_log("registered as")
        self.running[port].stop()
        shutil.copytree(work, copy)
        self.restart(port)
        await_true("it leads", lambda: leads(port))
        request(port, "PUT", "/weights", [{"role": "r", "weight": 2}]).check()
        seen = self.directory / f"agent{agent.port}/meta/seen_changes"
        await_true("the agent has seen the change", seen.exists)
        self.running[port].stop()
        shutil.rmtree(work)
        copy.rename(work)

        self.restart(port)
        remedy = f"mesos-log accept-loss --server={HOST}:{port}"
        await_true("it reports the loss",
                   lambda: remedy in request(port, "GET", "/quorum").text)
        self.assertFalse(leads(port))
        registrations = agent.log().count("registered as")
        accept = self.client_of("mesos-log")
        self.assertIn("is accepted", accept(*remedy.split()[1:]))
        await_true("the agent follows it",
                   lambda: agent.log().count("registered as") > registrations)
        self.assertIn("lacks no change", accept(*remedy.split()[1:]))

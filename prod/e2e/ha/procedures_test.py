"""The procedures of Mesos' operational guide, as a script follows them.

All timers are the defaults, and each step waits only for what Mesos reports:
/health, registrar/log/recovered and master/elected.
"""
import getpass
import re
import shutil

from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness.client import PROGRAMS
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.local import http_client, zookeeper

LOST_LEADERSHIP = 3
STEP_SECONDS = 120


def get(port, path):
    return http_client.try_request((HOST, port), "GET", path)


def metric(port, name):
    response = get(port, "/metrics/snapshot")
    return response.json[name] if response.status == 200 else None


class Procedure(DaemonTest):
    zookeepers = 1

    def setUp(self):
        super().setUp()
        self.servers = zookeeper.ensemble(
            self.directory, free_base_port(9), self.zookeepers)
        for server in self.servers:
            server.launch()
            self.addCleanup(server.stop, 5)
        for server in self.servers:
            await_true("ZooKeeper serves", server.serves, STEP_SECONDS)
        self.url = "zk://%s/mesos" % ",".join(
            f"{HOST}:{server.port}" for server in self.servers)
        self.mesos_log = self.client_of("mesos-log").but(
            HOME=self.directory, seconds=STEP_SECONDS, output="interleaved")
        self.election = "--zk=" + self.url
        self.masters = {}
        self.quorums = {}

    def start_master(self, quorum, port=0):
        master = self.master(self.election, f"--quorum={quorum}", port=port)
        self.masters[master.port] = master
        self.quorums[master.port] = quorum
        return master.port

    def log_of(self, port):
        return self.directory / f"master{port}/replicated_log"

    def stop_master(self, port, remove_log=False):
        self.masters.pop(port).stop()
        if remove_log:
            shutil.rmtree(self.log_of(port))

    def wait(self, what, condition):
        """Restarts a leader that exits meanwhile, as a supervisor does."""
        def supervised():
            for port, master in self.masters.items():
                if master.process.poll() == LOST_LEADERSHIP:
                    self.start_master(self.quorums[port], port)
            return condition()
        await_true(what, supervised, STEP_SECONDS)

    def await_recovered(self, *ports):
        for port in ports:
            self.wait(f"{port} has recovered", lambda: (
                get(port, "/health").status == 200
                and metric(port, "registrar/log/recovered") == 1))

    def restart_all(self, quorum):
        for port in list(self.masters):
            self.stop_master(port)
            self.await_recovered(self.start_master(quorum, port))

    def ask_leader(self, method, path, body=None):
        answers = []

        def answered():
            answers[:] = [
                http_client.try_request((HOST, port), method, path, body)
                for port in self.masters if metric(port, "master/elected")]
            return answers and answers[0].status == 200
        self.wait(f"a leader answers {method} {path}", answered)
        return answers[0]

    def write_weight(self, role):
        self.ask_leader("PUT", "/weights", [{"role": role, "weight": 2}])

    def running_tasks(self):
        return [task["id"]
                for task in self.ask_leader("GET", "/tasks").json["tasks"]
                if task["state"] == "TASK_RUNNING"]

    def framework(self, program, port, *flags):
        user = "--user=" if program == "chronos" else "--mesos_user="
        return self.start(program, [
            "--master=" + self.url, f"--http_address={HOST}",
            f"--hostname={HOST}", f"--http_port={port}",
            f"--work_dir={self.directory}/{port}", user + getpass.getuser(),
            *flags], port)

    def begin(self, count, port=0):
        """Starts masters, an agent and an app. Returns the masters' ports."""
        ports = [self.start_master(count // 2 + 1, port) for _ in range(count)]
        self.await_recovered(*ports)
        self.write_weight("before")
        self.agent("--master=" + self.url)
        self.marathon = self.framework("marathon", free_base_port(1))
        self.wait("Marathon serves",
                  lambda: get(self.marathon.port, "/v2/apps").status == 200)
        self.task = self.run_app("old")
        return ports

    def run_app(self, name):
        self.marathon.request("/v2/apps", {
            "id": name, "cmd": "sleep 3000", "cpus": 0.1, "mem": 32}, "POST")

        def app():
            return self.marathon.request("/v2/apps/" + name)["app"]
        self.wait(name + " runs", lambda: app()["tasksRunning"] == 1)
        return app()["tasks"][0]["id"]

    def assert_serves(self, weights=("before", "after")):
        self.write_weight("after")
        self.assertCountEqual(weights, [
            each["role"] for each in self.ask_leader("GET", "/weights").json])
        tasks = [self.task, self.run_app("new")]
        self.assertCountEqual(tasks, self.running_tasks())

    @property
    def mesos(self):
        return self.mesos_log.but(program=PROGRAMS / "mesos",
                                  flags=["--master=" + self.url])

    def await_output(self, pattern, *words):
        runs = []

        def matches():
            runs.append(self.mesos.run(*words, status=None))
            return re.search(pattern, runs[-1].stdout)
        try:
            self.wait(pattern, matches)
        except AssertionError as error:
            self.fail(f"{error}\n{runs[-1].stdout}")
        return runs[-1]

    def confirm(self, run, *words):
        refused = run(*words, status=1)
        self.assertIn("--confirm=", refused)
        run(*words, re.search(r"--confirm=\w+", refused)[0])


class Replacing(Procedure):
    def test_masters_are_reinstalled_in_turn(self):
        for port in self.begin(3):
            self.stop_master(port, remove_log=True)
            self.await_recovered(self.start_master(2, port))
        self.assert_serves()
        # A script that swaps the members itself finds that done.
        address = f"{HOST}:{port}"
        leader = self.ask_leader("GET", "/quorum").json["leader"]["address"]
        self.mesos_log("members replace", address, address,
                       "--server=" + leader)
        self.assertEqual(metric(port, "registrar/log/recovered"), 1)

    def test_masters_are_replaced_in_turn_at_new_addresses(self):
        for port in self.begin(3):
            self.stop_master(port)
            new = self.start_master(2)
            self.await_output(
                rf"wait: in \d+ s the leader gives a vote to \w+ at {HOST}:"
                rf"{new} and drops \w+ at {HOST}:{port}", "quorum")
            self.await_recovered(new)
        self.assert_serves()

    def test_status_names_the_way_out_if_the_script_did_not_wait(self):
        survivor, *others = self.begin(3)
        self.stop_master(survivor)
        for port in others:
            self.stop_master(port, remove_log=True)
        for port in survivor, *others:
            self.start_master(2, port)
        status = self.await_output(
            "(?s)^masters +unavailable +no master leads.*mesos-log force",
            "status")
        self.assertEqual(status.returncode, 4)
        self.assertNotIn("members replace", status.stdout)
        for port in survivor, *others:
            self.stop_master(port, remove_log=port != survivor)
        self.confirm(self.mesos_log, "force", f"--path={self.log_of(survivor)}")
        self.await_recovered(
            *[self.start_master(2, port) for port in (survivor, *others)])
        self.assert_serves()


class Resizing(Procedure):
    def test_one_becomes_three_with_its_log(self):
        [first] = self.begin(1)
        self.stop_master(first)
        self.await_recovered(*[self.start_master(2, p) for p in (first, 0, 0)])
        self.stop_master(first)
        self.assert_serves()

    def test_one_becomes_three_without_its_log(self):
        [first] = self.begin(1)
        self.assertIn("nothing was changed",
                      self.mesos("reinitialize", status=None))
        self.stop_master(first, remove_log=True)
        ports = [self.start_master(2, port) for port in (first, 0, 0)]
        self.await_output("run 'mesos reinitialize'", "status")
        self.await_recovered(*ports)
        # A script that follows that advice late still succeeds.
        self.confirm(self.mesos, "reinitialize")
        self.write_weight("lost")
        # Another disk might have a log of three, so its loss is confirmed.
        for port in ports:
            self.stop_master(port, remove_log=True)
        for port in ports:
            self.start_master(2, port)
        self.await_output("run 'mesos reinitialize'", "status")
        self.await_output("--confirm=", "reinitialize")
        self.confirm(self.mesos, "reinitialize")
        self.await_recovered(*ports)
        self.stop_master(first)
        self.assert_serves(weights=["after"])

    def test_three_become_five_and_two_fail(self):
        ports = self.begin(3)
        self.restart_all(quorum=3)
        self.await_recovered(self.start_master(3), self.start_master(3))
        for port in ports[:2]:
            self.stop_master(port)
        self.assert_serves()

    def test_five_become_three_and_one_fails(self):
        ports = self.begin(5)
        for port in ports[3:]:
            self.stop_master(port)
        self.restart_all(quorum=2)
        self.stop_master(next(
            port for port in ports if not metric(port, "master/elected")))
        self.assert_serves()


class WithoutZooKeeper(Procedure):
    zookeepers = 0

    def setUp(self):
        super().setUp()
        self.port = free_base_port(1)
        self.url = f"{HOST}:{self.port}"
        self.election = "--masters=" + self.url

    def test_agents_of_a_removed_log_are_named_and_return(self):
        self.begin(1, self.port)
        self.stop_master(self.port, remove_log=True)
        self.start_master(1, self.port)
        status = self.await_output(f"refuses the agents at {HOST}", "status")
        self.wait("Marathon has asked for its task", lambda: metric(
            self.port, "master/messages_reconcile_tasks"))
        self.stop_master(self.port, remove_log=True)
        self.confirm(self.mesos_log, "reinitialize",
                     f"--path={self.log_of(self.port)}",
                     re.search(r"--cluster=\w+", status.stdout)[0])
        self.await_recovered(self.start_master(1, self.port))
        self.assert_serves(weights=["after"])

    def test_marathon_is_found_after_it_has_lost_its_state(self):
        self.begin(1, self.port)
        old = self.marathon.request("/v2/info")["frameworkId"]
        self.marathon.stop()
        self.marathon = self.framework("marathon", free_base_port(1))
        self.wait("Marathon serves",
                  lambda: get(self.marathon.port, "/v2/apps").status == 200)
        self.run_app("anew")
        self.await_output("/anew", "apps")
        self.await_output(f"former framework {old} still has 1 of the tasks",
                          "status")
        http_client.try_request((HOST, self.port), "POST", "/teardown",
                                f"frameworkId={old}".encode())
        self.await_output("problems +none", "status")

    def check_clones(self, program):
        self.await_recovered(self.start_master(1, self.port))
        ports = [free_base_port(1) for _ in range(3)]
        single = self.framework(program, ports[0])
        self.wait("it serves", lambda: get(
            ports[0], "/quorate/replicas").status == 200)
        single.stop()
        for port in ports[1:]:
            shutil.copytree(self.directory / str(ports[0]),
                            self.directory / str(port))
        peers = ",".join(f"{HOST}:{port}" for port in ports)
        for port in ports:
            self.framework(program, port, "--peers=" + peers)
        self.await_output(
            rf"(?s){program} +degraded(.*given way.*?_log away){{2}}",
            "status")

    def test_clones_of_marathon_are_named(self):
        self.check_clones("marathon")

    def test_clones_of_chronos_are_named(self):
        self.check_clones("chronos")

    def check_framework(self, program, post, definition, listing):
        """One instance becomes three, which are reinstalled, become five, and
        three again."""
        self.await_recovered(self.start_master(1, self.port))
        ports = [free_base_port(1) for _ in range(5)]
        running = {}

        def start(count, chosen):
            peers = ",".join(f"{HOST}:{port}" for port in ports[:count])
            for port in chosen:
                if port in running:
                    running[port].stop()
                running[port] = self.framework(
                    program, port, "--peers=" + peers)
            for port in chosen:
                self.wait(f"{port} has recovered", lambda: re.search(
                    rf"(?m)^{program}_log_recovered 1",
                    get(port, "/metrics/prometheus").text))

        start(1, ports[:1])
        self.wait("it serves", lambda: get(ports[0], listing).status == 200)
        http_client.call((HOST, ports[0]), "POST", post, definition)
        start(3, ports[:3])
        for port in ports[:3]:
            running.pop(port).stop()
            shutil.rmtree(self.directory / str(port))
            start(3, [port])
        start(5, ports)
        for port in ports[3:]:
            running.pop(port).stop()
        start(3, ports[:3])
        # Only two of three can elect a leader after this restart.
        running.pop(ports[2]).stop()
        start(3, ports[:2])
        self.wait("it has its state",
                  lambda: "outlives" in get(ports[0], listing).text)

    def test_the_log_of_marathon(self):
        self.check_framework("marathon", "/v2/apps", {
            "id": "outlives", "cmd": "true", "instances": 0}, "/v2/apps")

    def test_the_log_of_chronos(self):
        self.check_framework("chronos", "/v1/scheduler/iso8601", {
            "name": "outlives", "command": "true",
            "schedule": "R/2099-01-01T00:00:00Z/P1D"}, "/v1/scheduler/jobs")


class Ensemble(Procedure):
    zookeepers = 3

    def test_status_names_a_dead_server(self):
        self.begin(1)
        self.await_output("zookeeper +healthy +3 of 3 servers", "status")
        self.servers[0].stop(5)
        status = self.await_output(
            "zookeeper +degraded +2 of 3 servers serving, tolerates no failure"
            f"\n +not serving: {HOST}:{self.servers[0].port};", "status")
        self.assertIn(status.returncode, (3, 4))

"""The procedure of docs/mesos/secure.md keeps a running task."""
import os
import signal

from prod.e2e.harness.framework import Framework
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.e2e.transport.tls_case import TlsCase

LOGIN = ("--user", "admin:third")


class RollingTest(TlsCase):
    def setUp(self):
        super().setUp()
        base = free_base_port(4)
        self.ports = [base, base + 1, base + 2]
        self.agent_port = base + 3
        self.addresses = ",".join(f"{HOST}:{port}" for port in self.ports)
        self.masters = [self.start_master(port) for port in self.ports]
        self.the_agent = self.start_agent()

    def start_master(self, port, *flags):
        return self.master(f"--masters={self.addresses}", "--quorum=2",
                           "--on_lost_leadership=standby", *flags, port=port)

    def start_agent(self, *flags):
        return self.agent(
            f"--master={self.addresses}", "--resources=cpus:1;mem:256",
            "--executor_reregistration_timeout=10secs", *flags,
            port=self.agent_port)

    def roll_masters(self, *flags):
        for index, port in enumerate(self.ports):
            self.masters[index].stop(signal.SIGTERM)
            master = self.masters[index] = self.start_master(port, *flags)
            await_true("the master is back", lambda: (
                self.get(master, "/quorum", *LOGIN) or {}).get("healthy"))

    def roll_agent(self, *flags):
        self.the_agent.stop(signal.SIGTERM)
        self.the_agent = self.start_agent(*flags)
        self.the_agent.await_log("registered as")

    def task_states(self):
        state = self.get(self.masters[0], "/state", "--location-trusted",
                         *LOGIN) or {}
        return [task["state"] for framework in state.get("frameworks", [])
                for task in framework["tasks"] + framework["completed_tasks"]]

    def test_a_task_survives_the_move_to_tls_and_authentication(self):
        framework = Framework([(HOST, port) for port in self.ports], "f")
        framework.subscribe()
        self.addCleanup(framework.close)
        pid_file = self.directory / "pid"
        done = self.directory / "done"
        framework.launch("t", f"echo $$ > {pid_file}; "
                         f"until test -e {done}; do sleep 0.2; done")
        framework.await_state("t", "TASK_RUNNING")

        agent = self.write("agent.credential", b"agent first\n")
        replica = self.write("replica.credential", b"replica second\n")
        users = self.write("credentials", b"agent first\nadmin third\n")
        http_flags = ["--authenticate_http_readonly",
                      "--authenticate_http_readwrite", "--acls={}"]
        master_flags = [*self.tls, f"--credentials={users}",
                        f"--replica_credential={replica}"]
        agent_flags = [*self.tls, f"--credential={agent}"]
        self.roll_masters(*master_flags, "--ssl_support_downgrade",
                          "--no-authenticate_replicas")
        self.roll_agent(*agent_flags)
        self.roll_masters(*master_flags, "--ssl_require_link_cert",
                          "--authenticate_agents", "--authenticate_replicas",
                          *http_flags)
        self.roll_agent(*agent_flags, f"--http_credentials={users}",
                        "--authenticate_http_executors", *http_flags)

        await_true("the task is reported",
                   lambda: self.task_states() == ["TASK_RUNNING"])
        os.kill(int(pid_file.read_text()), 0)
        for daemon in (*self.masters, self.the_agent):
            self.assertIn("use https://",
                          self.curl(f"http://{daemon.address}/health").stdout)
            self.assertIn("401",
                          self.curl(f"https://{daemon.address}/flags").stderr)
        # The executor was started without TLS, and now reports over it.
        done.touch()
        await_true("the task's end is reported",
                   lambda: self.task_states() == ["TASK_FINISHED"])

"""Settings take effect in running masters and agents."""
import signal

from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness.harness import HOST, await_true, free_base_port

BOM = b"\xef\xbb\xbf"


class SettingsTest(DaemonTest):
    def test_an_agent_that_is_configured_by_variables(self):
        master = self.master("--registry_strict=false", "")
        resources = self.write("r", BOM + b"cpus( web ):2\r\nmem(web):512\r\n")
        agent = self.agent(
            f"--master=master@{master.address}", "--containerizers=mesos",
            "--isolation=posix/cpu,posix/mem", "--no-systemd_enable_support",
            "--log_dir=logs",
            variables={
                "MESOS_resources": f"file://{resources}",
                "MESOS_SWITCH_USER": "",
                "MESOS_HADOOP_HOME": "/opt/hadoop",
                "MESOS_EXECUTOR_ENVIRONMENT_VARIABLES":
                    '{"JAVA_HOME":"/opt/j","OWN":"agent"}'})
        agent.await_log("registered as")
        self.assertEqual(agent.log().count("HADOOP_HOME is ignored"), 1)
        self.assertIn("MESOS_HADOOP_HOME is ignored",
                      (self.directory / "logs/mesos-agent.INFO").read_text())
        [known] = master.request("/slaves")["slaves"]
        self.assertTrue(known["pid"].endswith(agent.address), known["pid"])
        self.assertEqual(known["reserved_resources"]["web"]["cpus"], 2)
        self.assert_finishes(self.execute(
            master, 'test "$JAVA_HOME $OWN" = "/opt/j task"', "--role=web",
            '--env={"OWN":"task"}', "--containerizer=mesos",
            "--partition_aware",
            variables={"MESOS_RESOURCES": "ports(*):[11000-11999]"}))

    def test_a_json_body_with_a_byte_order_mark(self):
        master = self.master("--weights=a=2, b=3,")
        master.await_log("leading, in epoch")
        master.request("/weights", BOM + b'[{"role":"c","weight":4}]', "PUT")
        self.assertEqual(
            {w["role"]: w["weight"] for w in master.request("/weights")},
            {"a": 2, "b": 3, "c": 4})
        health = master.request("/api/v1", BOM + b'{"type":"GET_HEALTH"}')
        self.assertTrue(health["get_health"]["healthy"])

    def test_only_agents_on_the_whitelist_are_offered(self):
        whitelist = self.write("whitelist", BOM + b"# rack 1\r\nListed\r\n")
        master = self.master(
            variables={"MESOS_WHITELIST": f"file://{whitelist}"})
        for name in ("other", "listed"):
            self.agent(f"--master={master.address}", f"--hostname={name}",
                       "--resources=cpus:1;mem:128").await_log("registered as")
        self.execute(master, "sleep 600").await_log("TASK_RUNNING")
        second = self.execute(master, "true")
        second.await_log("Subscribed")
        self.assertEqual(
            {agent["hostname"]: agent["used_resources"]["cpus"]
             for agent in master.request("/slaves")["slaves"]},
            {"listed": 1, "other": 0})
        whitelist.write_text("listed\nother\n")
        self.assert_finishes(second)

    def test_a_reconfigured_agent_keeps_its_task(self):
        master = self.master()
        port = free_base_port(1)

        def restart(*flags):
            return self.agent(f"--master={master.address}", *flags, port=port)

        agent = restart("--resources=cpus:1;mem:256", "--attributes=a:1;b:2")
        done = self.directory / "done"
        task = self.execute(master, f"until test -e {done}; do sleep .1; done",
                            "--checkpoint")
        self.addCleanup(done.touch)
        task.await_log("TASK_RUNNING")
        agent.stop(signal.SIGTERM)
        agent = restart("--resources=cpus:1;mem:256", "--attributes=b:2;a:1")
        agent.await_log("registered as")
        agent.stop(signal.SIGTERM)

        more = ("--resources=cpus:2;mem:256", "--attributes=b:2;a:1;c:3")
        restart(*more).await_log("--reconfiguration_policy=additive allows")
        restart(*more, "--reconfiguration_policy=additive").await_log(
            "registered as")
        [known] = master.request("/slaves")["slaves"]
        self.assertEqual(known["resources"]["cpus"], 2)
        self.assertEqual(known["attributes"], {"a": 1, "b": 2, "c": 3})
        done.touch()
        self.assert_finishes(task)

    def test_agents_return_to_a_master_with_an_in_memory_registry(self):
        port = free_base_port(1)

        def start():
            return self.start(
                "mesos-master", ["--hostname=m"], port,
                {"MESOS_REGISTRY": "in_memory", "LIBPROCESS_PORT": str(port),
                 "MESOS_IP_DISCOVERY_COMMAND": f"echo {HOST}"})

        master = start()
        master.await_log("leading, in epoch")
        agent = self.agent(f"--master={master.address}")
        task = self.execute(master, "sleep 600", "--checkpoint")
        task.await_log("TASK_RUNNING")
        master.request("/weights", b'[{"role":"c","weight":4}]', "PUT")
        master.stop()
        master = start()
        master.await_log("is registered again with 1 tasks")
        await_true("the agent accepts the new master",
                   lambda: agent.log().count("registered as") == 2)
        self.assertEqual(master.request("/weights"), [])

    def test_the_log_says_why_no_master_leads(self):
        base = free_base_port(3)
        ports = range(base, base + 3)
        everyone = ", ".join(f"{HOST}:{port}" for port in ports)
        masters = [self.master(f"--masters={everyone}", "--quorum=3", port=p)
                   for p in ports]
        masters[0].await_log("if these 3 are all masters, use --quorum=2")
        self.assertRegex(masters[0].log(), r"(?m)^W.* 3 of 5 members seen")

"""ZooKeeper URLs as operators write them, against a real server."""
from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.local import zookeeper


class ZooKeeperTest(DaemonTest):
    def setUp(self):
        super().setUp()
        port = free_base_port(2)
        server = zookeeper.Server("zookeeper", self.directory / "zk", port)
        server.launch()
        self.addCleanup(server.stop, 5)
        await_true("ZooKeeper serves", server.serves)
        self.server = f"{HOST}:{port}"
        self.dead_server = f"{HOST}:{port + 1}"

    def test_different_spellings_of_one_url_meet(self):
        url = self.write("url", f"\ufeff\nzk://{self.server},/c \r\n".encode())
        agent = self.agent(f"--master=file://{url}")
        agent.await_log(
            f"under the path '/c' of the ZooKeeper servers '{self.server}'")
        self.master(variables={
            "MESOS_zk": f"zk://{self.dead_server}/c,{self.server}/c ",
            "MESOS_quorum": "1"})
        agent.await_log("registered as")

    def test_the_log_explains_a_wrong_quorum(self):
        master = self.master(f"--zk=zk://{self.server}/c", "--quorum=2")
        master.await_log("1 of 3 members seen")

    def test_masters_with_in_memory_registries_fail_over(self):
        flags = (f"--zk=zk://{self.server}/c", "--zk_session_timeout=2secs")
        first = self.master(*flags, "--registry=in_memory")
        agent = self.agent(f"--master=zk://{self.server}/c")
        agent.await_log("registered as")
        second = self.master(*flags, "--registry=in_memory")
        second.await_log("candidate for leadership")
        first.stop()
        await_true("the agent accepts the second master",
                   lambda: agent.log().count("registered as") == 2)
        # A master with a real log must not join this cluster.
        self.master(*flags, "--quorum=1").await_log("cluster_id")

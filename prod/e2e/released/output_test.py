"""Today's logs and usage while some servers are still those of 3.2."""

import pathlib
import unittest

from prod.e2e.formats import released
from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.e2e.web import fixture
from prod.local import cluster as local

SERVERS = {"mesos-master", "marathon"}
OF_AGENTS = {*local.BINARIES, *local.AGENT_PROGRAMS} - SERVERS


class MixedReleasesTest(fixture.WalkTest):
    def start(self, older):
        programs = pathlib.Path(new_folder())
        for name in OF_AGENTS | SERVERS:
            source = (released.programs(released.VERSION_3_2) if name in older
                      else RUNFILES / "prod")
            (programs / name).symlink_to(source / name)
        self.base = free_base_port(8)
        layout = local.Layout(masters=1, agents=1, base_port=self.base,
                              marathon_port=self.base + 7)
        cluster = local.LocalCluster(new_folder(), programs, layout,
                                     with_frameworks=("marathon",))
        self.addCleanup(cluster.down)
        cluster.up()
        self.mesos = Client(flags=["--master=" + layout.url],
                            output="interleaved")
        self.mesos("deploy - --no-verify", stdin={
            "id": "/web", "cpus": 0.1, "mem": 32,
            "cmd": "echo request; echo Error >&2; exec sleep 600"})

    def expect_lines_without_times(self):
        relayed = self.mesos.but(flags=[f"--marathon={HOST}:{self.base + 7}"])
        await_true("the output", lambda: "Error" in self.mesos("logs web"))
        for mesos in self.mesos, relayed:
            for flags in "", "--tail=5":
                self.assertIn("\nrequest\nError\n", mesos("logs web " + flags))
        for flags in "--since=1h", "--search=error":
            self.assertIn("upgrade the cluster",
                          relayed("logs web " + flags, status=1))
        self.assertRegex(self.mesos("stats", status=1),
                         r"(?si)/web +- .*upgrade it")

    def test_an_older_agent(self):
        self.start(OF_AGENTS)
        self.expect_lines_without_times()
        self.walk("untimedLogs", master=f"http://{HOST}:{self.base}/")

    def test_an_older_master(self):
        self.start({"mesos-master"})
        self.expect_lines_without_times()
        self.assertEqual(self.mesos("logs web --search=error"), "Error\n")

    def test_an_older_marathon(self):
        self.start({"marathon"})
        self.expect_lines_without_times()
        self.walk("untimedLogs", master=f"http://{HOST}:{self.base}/")


if __name__ == "__main__":
    unittest.main()

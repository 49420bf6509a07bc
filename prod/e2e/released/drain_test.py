"""Today's drain, leave and rebalance beside servers of earlier releases."""

import json
import os
import shutil
import unittest

from prod.e2e.formats import released
from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.marathon import fixture
from prod.e2e.security.renewal_test import Host, JoinedHostsTest
from prod.local import cluster as local

RELEASE = os.environ["QUORATE_RELEASE"]
COMMIT = released.TESTED[RELEASE]
# Masters of 3.1 store no drain, and its Marathon cannot take part in one.
STORED = (["succeeded", "succeeded", "unsupported", "succeeded"]
          if RELEASE == "3.1" else ["succeeded"] * 8)


class MixedReleasesTest(fixture.MarathonTest):
    def command(self, *words, **expected):
        return self.mesos(*words, f"--master={HOST}:{self.master}", **expected)

    def restart_from(self, masters, marathons):
        cluster = self.cluster
        marathon = cluster.frameworks[0]
        for process, program in ((marathon, marathons / "marathon"),
                                 (cluster.masters[0],
                                  masters / "mesos-master")):
            process.stop(10)
            (cluster.bin / program.name).unlink()
            shutil.copy(program, cluster.bin)
        cluster.start_master(0)
        cluster.await_leader()
        cluster.await_agents()
        marathon.launch(cluster.bin, cluster.layout.url)
        await_true("Marathon serves", marathon.serves)
        await_true("Marathon has confirmed its instances", lambda: not
                   self.get("/v2/quorate/apps")["apps"][0].get("reason"))

    def places(self):
        return [task["slaveId"]
                for task in self.get("/v2/apps/web/tasks")["tasks"]]

    def test_each_mix_moves_instances_and_keeps_the_stored_drains(self):
        self.master = self.cluster.layout.master_port(0)
        old, new = released.programs(COMMIT), RUNFILES / "prod"
        self.deploy("PUT", "/v2/apps/web", fixture.sleeper(
            "/web", instances=2, constraints=[["rack", "GROUP_BY"]]))
        agent = self.places()[0]
        for mix in (new, new), (old, new), (old, old), (new, old):
            self.restart_from(*mix)
            self.command("drain", agent, "--no-kill")
            self.assertNotIn(agent, self.places())
            self.assertIn("is drained", self.command("drain", agent))
            self.command("drain", agent, "--reactivate")
            self.assertIn("spread evenly", self.command("rebalance"))
            self.assertIn(agent, self.places())
            self.command("operations")
        stored = local.get_json(self.master, "/maintenance/drains")
        self.assertEqual([each["state"] for each in stored["operations"]],
                         STORED)


class MixedHostsTest(JoinedHostsTest):
    def start(self, program, flags, port):
        if program != self.older:
            return super().start(program, flags, port)
        return super().start(program, flags, port, wrapper=[
            "sh", "-c", 'shift; exec "$0" "$@"',
            str(released.programs(COMMIT) / program)])

    def leave_beside(self, older):
        self.older = older
        first = self.found(3600, "master", "marathon")
        host = Host(self, 2, self.token("agent")).start("agent")
        app = self.write("app.json",
                         json.dumps(fixture.sleeper("/app")).encode())
        self.eventually("a deployment",
                        lambda: self.mesos("deploy", "--no-verify", app))
        first.start("agent")
        self.assertIn("was removed", self.mesos("leave", host.name))
        self.assertNotIn(host.name, self.mesos("hosts"))
        self.assertRegex(self.mesos("tasks"), "app.*" + first.name)

    def test_a_host_leaves_under_an_older_master(self):
        self.leave_beside("mesos-master")

    def test_a_host_leaves_beside_an_older_marathon(self):
        self.leave_beside("marathon")


if __name__ == "__main__":
    unittest.main()

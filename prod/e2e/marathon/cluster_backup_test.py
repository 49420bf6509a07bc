"""`mesos backup` and `mesos restore` on a cluster that was set up by hand."""

import re
import shutil
import subprocess
import unittest

from prod.e2e.harness.harness import RUNFILES, await_true
from prod.e2e.marathon import fixture
from prod.e2e.marathon.transfer_fixture import PERSISTENT, BackupTest
from prod.local import cluster as local


class ClusterBackupTest(BackupTest):
    def tearDown(self):
        """The cluster ends with this test."""

    def refused(self, phrase, *arguments, status=fixture.ERROR):
        self.assertIn(phrase, self.command(*arguments, status=status))

    def restore(self, file, kind):
        master, marathon = self.cluster.masters[0], self.cluster.frameworks[0]
        for process in marathon, master:
            process.stop(10)
            shutil.rmtree(process.folder / "work")
            (process.folder / "work").mkdir()
        file = re.search(r"marathon restore (\S+)", self.mesos(
            "restore", file, kind, f"--work_dir={master.folder}/work"))[1]
        subprocess.run([RUNFILES / "prod/marathon", "restore", file,
                        f"--work_dir={marathon.folder}/work"], check=True)
        self.cluster.up()

    def lose_all_hosts(self):
        self.cluster.down()
        for process in self.cluster.agents:
            shutil.rmtree(process.folder / "work")

    def make_a_trial(self, file):
        self.lose_all_hosts()
        self.restore(file, "--trial")
        self.mesos("volume", "restore", "db/store", "--backup=latest")
        self.assertEqual(self.running_tasks(), set())
        self.mesos("scale", "db/store", "1")
        self.await_log("++")
        self.refused("is a trial", "volume", "backup", "db/store")

    def running_tasks(self):
        tasks = local.get_json(self.cluster.layout.master_port(0), "/tasks")
        return {task["id"] for task in tasks["tasks"]
                if task["state"] == "TASK_RUNNING"}

    def begin_a_drain_that_waits(self):
        """Returns the ids of all agents, with the drain's own first."""
        home = self.get("/v2/apps/web/tasks")["tasks"][0]["slaveId"]
        agents = local.get_json(self.cluster.layout.master_port(0), "/slaves")
        others = {agent["id"] for agent in agents["slaves"]} - {home}
        for agent in others:
            self.command("drain", agent, "--deactivate")
        self.command("drain", home, "--wait=0secs", status=fixture.FAILED)
        return home, *others

    def test_the_masters_and_then_all_hosts_are_lost(self):
        self.start(data=PERSISTENT)
        self.deploy("PUT", "/v2/apps/web", fixture.sleeper("/web"))
        self.mesos("volume", "backup", "db/store", "--live", *self.flags)
        tasks = self.task_ids("web") | self.task_ids("db/store")
        file = self.cluster.folder / "cluster.backup"
        self.refused("--no-with_chronos", "backup", file)
        self.assertFalse(file.exists())
        agents = self.begin_a_drain_that_waits()
        self.command("backup", file, "--no-with_chronos")
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        self.refused("--force", "backup", file, "--no-with_chronos")

        flags = "--agents=lost", "--work_dir=%s/work" % (
            self.cluster.masters[0].folder)
        damaged = file.with_name("damaged")
        damaged.write_bytes(file.read_bytes()[:-20])
        self.refused("damaged or incomplete", "restore", damaged, *flags)
        self.refused("already has a log", "restore", file, *flags)
        spare = self.cluster.folder / "spare"
        spare.mkdir()
        self.refused("use --trial", "restore", file, "--agents=lost",
                     f"--work_dir={spare}")
        self.assertEqual(list(spare.iterdir()), [])
        self.refused("--agents", "restore", file, status=fixture.USAGE)

        self.restore(file, "--agents=alive")
        self.refused("restored meanwhile", "operations", "follow", "drain-1",
                     status=fixture.FAILED)
        for agent in agents:
            self.command("drain", agent, "--reactivate")
        self.deploy("PUT", "/v2/apps/later", fixture.sleeper("/later"))
        self.assertLess(tasks, self.running_tasks())

        self.lose_all_hosts()
        self.restore(file, "--agents=lost")
        await_true("the app runs again", lambda: self.task_ids("web") - tasks)
        self.assertEqual(self.running_tasks(), self.task_ids("web"))
        self.mesos("volume", "restore", "db/store", "--backup=latest")
        self.await_log("++")
        self.make_a_trial(file)


if __name__ == "__main__":
    unittest.main()

"""Debian's PostgreSQL under pgbench keeps every committed row."""

import os
import re
import subprocess
import tempfile
import threading
import unittest
from unittest import mock

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.e2e.marathon.transfer_fixture import NAMED, TransferTest

BIN = "/usr/lib/postgresql/15/bin/"
TOTALS = """select count(*), sum(delta) = (select sum(abalance)
    from pgbench_accounts) from pgbench_history"""
CLIENTS = 2


@rights.needs("containers")
class PostgresTest(TransferTest):
    @classmethod
    def setUpClass(cls):
        # The user postgres must be able to reach its sandbox.
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(dir="/tmp"))
        os.chmod(folder, 0o755)
        with mock.patch.dict(os.environ, TEST_TMPDIR=folder):
            super().setUpClass()
        cls.cluster.folder.chmod(0o755)

    def setUp(self):
        self.db_port = str(free_base_port(1))
        self.committed = self.in_doubt = 0

    def client(self, program, *arguments):
        return subprocess.run(
            [BIN + program, "-h", HOST, "-p", self.db_port, "-U", "postgres",
             *arguments, "postgres"],
            capture_output=True, text=True, timeout=120)

    def database(self, source, mem):
        return {
            "id": "/db/store", "role": "db", "user": "postgres", "cpus": 0.5,
            "mem": mem, "taskKillGracePeriodSeconds": 30,
            "cmd": f"test -d data/pg || {BIN}initdb -N data/pg; exec {BIN}"
                   f"postgres -D data/pg -h {HOST} -p {self.db_port} -k ''",
            "container": {"type": "MESOS", "volumes": [
                {"containerPath": "data", "mode": "RW", **source}]}}

    def load(self, stop):
        while not stop.wait(0.05):
            self.client("psql", "-c", "checkpoint")
            done = self.client("pgbench", "-n", f"-c{CLIENTS}", "-T1", "-R200")
            if count := re.search(r"actually processed: (\d+)", done.stdout):
                self.committed += int(count[1])
                # A client that is cut off does not learn of its last commit.
                self.in_doubt += CLIENTS * bool(done.returncode)

    def await_commits(self):
        before = self.committed
        await_true("pgbench commits", lambda: self.committed > before)

    def await_database(self):
        await_true("the database answers",
                   lambda: not self.client("psql", "-c", "").returncode)

    def check_rows(self):
        self.await_database()
        rows, balanced = self.client("psql", "-Atc", TOTALS).stdout.split("|")
        self.assertEqual(balanced, "t\n")
        self.assertIn(int(rows) - self.committed, range(self.in_doubt + 1))
        self.committed, self.in_doubt = int(rows), 0

    def under_load(self, change):
        stop = threading.Event()
        thread = threading.Thread(target=self.load, args=(stop,))
        thread.start()
        try:
            self.await_commits()
            change()
            self.await_database()
            self.await_commits()
        finally:
            stop.set()
            thread.join()
        self.check_rows()

    def exercise(self, name, small, large):
        self.deploy_file(self.database(small, 256))
        self.await_database()
        self.client("pgbench", "-i").check_returncode()
        resized = self.database(large, 384)
        self.under_load(lambda: self.deploy_file(resized))
        agent = self.current()["agentId"]
        self.under_load(lambda: self.mesos("volume", "move", name))
        self.assertNotEqual(self.current()["agentId"], agent)

        def delete_and_bring_back():
            self.mesos("delete", "/db/store")
            if large == NAMED:
                self.deploy_file(resized)
            else:
                self.mesos("volume", "restore", name, "--no-verify")

        self.under_load(delete_and_bring_back)

        password = self.cluster.folder / "password"
        password.write_text("secret")
        self.mesos("volume", "backup", name, f"--password_file={password}",
                   f"--repository={self.cluster.folder}/backups")
        self.await_database()
        self.client("psql", "-c", "truncate pgbench_history").check_returncode()
        self.mesos("volume", "restore", name, "--backup=latest")
        self.check_rows()

        # A backup under load is one moment, which has all earlier commits.
        earlier, tasks = self.committed, self.task_ids("db/store")
        self.under_load(lambda: self.mesos("volume", "backup", name))
        self.assertEqual(self.task_ids("db/store"), tasks)
        self.mesos("volume", "restore", name, "--backup=latest")
        self.committed, self.in_doubt = earlier, self.committed - earlier
        self.check_rows()
        self.client("pg_amcheck", "--install-missing",
                    "--heapallindexed").check_returncode()
        print(name, "has all", self.committed, "committed rows")

    def test_on_a_persistent_volume(self):
        self.exercise("db/store", {"persistent": {"size": 300}},
                      {"persistent": {"size": 500}})

    def test_on_a_named_volume(self):
        self.exercise("db/rows", NAMED, NAMED)


if __name__ == "__main__":
    unittest.main()

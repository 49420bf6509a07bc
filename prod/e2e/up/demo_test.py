"""`./dev up --demo`, and the commands that it suggests, as printed."""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import RUNFILES, await_true, free_base_port
from prod.e2e.images.single_agent import isolate
from prod.local import cluster, demo, http_client, probe


def setUpModule():
    isolate()


def visits_on(page):
    return int(re.search(r"This is visit (\d+)", page)[1])


class DemoTest(unittest.TestCase):
    # Takes rights away from the cluster.
    wrapper = ""

    def shell(self, script, status=0):
        done = subprocess.run(
            ["bash", "-ec", script], cwd=self.directory, text=True, timeout=200,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env={"PATH": os.environ["PATH"], "PYTHONPATH": str(RUNFILES)})
        print("$", script, "\n" + done.stdout, flush=True)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def dev(self, arguments, before=""):
        return self.shell(
            f"{before}\n{self.wrapper} {sys.executable} -B "
            "-m prod.local.cluster --folder=.local "
            f"--binaries={RUNFILES}/prod {arguments}")

    def visit(self):
        return visits_on(http_client.fetch(self.url, timeout=20).text)

    @contextlib.contextmanager
    def visitors(self):
        """Requests the page all the time, and fails if one request does."""
        stop = threading.Event()

        def keep_visiting():
            while not stop.wait(0.1):
                self.visit()

        with concurrent.futures.ThreadPoolExecutor() as pool:
            visits = pool.submit(keep_visiting)
            try:
                yield
            finally:
                stop.set()
            visits.result()

    def up(self, flags=""):
        """Returns the closing text."""
        self.directory = pathlib.Path(self.enterContext(
            tempfile.TemporaryDirectory(dir="/tmp", prefix="demo ")))
        self.directory.chmod(0o755)
        self.addCleanup(self.dev, "down --wipe")
        printed = self.dev("up --demo --dns-forwarders=none " + flags)
        closing = printed[printed.index("The demo is up"):]
        self.assertLessEqual(max(map(len, closing.splitlines())), 80)
        return closing

    @rights.needs("containers")
    @rights.needs("cluster-network")
    def test_the_demo_and_its_suggestions(self):
        closing = self.up()
        self.assertLess(len(closing.splitlines()), 24)
        readme = (RUNFILES / "README.md").read_text()
        self.assertIn(re.search(r"http://127\.0\.0\.1:\d+", readme)[0], closing)
        self.follow(closing, "->80/tcp")
        self.restart(stops="registry")

    def test_without_the_rights_it_runs_as_plain_processes(self):
        cause = probe.why_no("containers")
        if not cause:
            self.wrapper = "setpriv --bounding-set=-sys_admin,-net_admin"
            cause = "root lacks CAP_SYS_ADMIN"
        # Without a network namespace, a user's own demo may have the ports.
        port = free_base_port(11)
        closing = self.up(
            f"--base-port={port} --marathon-port={port + 6} --chronos-port=0 "
            f"--haproxy-port={port + 7} --dns-port=0 --demo-port={port + 9}")
        self.assertIn("plain processes, because " + cause,
                      " ".join(closing.split()))
        self.follow(closing, "/demo/web")
        self.restart(stops="marathon")

    def follow(self, closing, instance):
        """`mesos ps` prints `instance` for each web server."""
        self.url, ui = re.findall(r"^  \w[\w ]+  (http\S+)$", closing, re.M)
        enter, upgrade, scale, failover = re.findall(
            r"(?:^      .*\n)+", closing, re.M)
        folder = self.directory / ".local"
        local = cluster.LocalCluster(folder, None, cluster.saved_layout(folder))

        with self.visitors():
            self.assertIn(", version 2.", self.shell(enter + upgrade))
            listed = self.shell(enter + scale).partition("INSTANCE")[2]
            self.assertEqual(listed.count(instance), 5)
            leader = local.leader()
            kill, request, quorum = failover.splitlines(keepends=True)
            self.assertIn(", version 2.", self.shell(enter + kill + request))
            await_true("another master leads",
                       lambda: local.leader() not in (None, leader))
            self.assertRegex(self.shell(enter + quorum, status=3),
                             r"^degraded: \S+ leads")
            self.assertIn("<html", http_client.fetch(ui).text)
            # A second run has the variables of the user's shell.
            self.assertIn(", version 1.", self.dev(
                "up --demo", before=enter + "export PORT=1"))
            self.assertTrue(local.masters[leader].running())

    def restart(self, stops):
        visits = self.visit()
        self.assertIn("stopped " + stops, self.dev("down"))
        self.assertNotIn("/v2/apps", self.dev("up"))
        # The hosts return one by one, so a second request may still fail.
        page = demo.Demo(self.directory / ".local").await_answer()
        self.assertGreater(visits_on(page), visits)


if __name__ == "__main__":
    unittest.main()

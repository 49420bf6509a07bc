"""What `mesos` finds when variables name only some of the servers.

The test has a network namespace of its own, in which the default ports are
free.
"""

import http.server
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import unittest

from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.local import cluster as local

ISOLATED = "QUORATE_TEST_OWN_NETWORK"
MASTER = {"MESOS_MASTER": HOST + ":5050"}
MARATHON = {"MARATHON_URL": "http://%s:8081" % HOST}


def setUpModule():
    if ISOLATED not in os.environ:
        if subprocess.run(["unshare", "--net", "true"]).returncode:
            raise unittest.SkipTest("a network namespace needs root")
        os.environ[ISOLATED] = "1"
        os.execvp("unshare", ["unshare", "--net", *sys.orig_argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


class OtherMarathon(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"apps": [{"id": "/local"}]}')


class DefaultPortsTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(
            tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
        cluster = local.LocalCluster(
            self.folder / "cluster", RUNFILES / "prod",
            local.Layout(masters=1, agents=1, base_port=5050,
                         marathon_port=8081),
            with_frameworks=("marathon",))
        self.addCleanup(cluster.down)
        cluster.up()

    def mesos(self, line, variables, stdin=None):
        done = subprocess.run(
            [RUNFILES / "prod/mesos", *line.split()], text=True, timeout=120,
            env={"HOME": str(self.folder), **variables},
            input=json.dumps(stdin), capture_output=True)
        return done.stdout + done.stderr

    def test_what_is_not_named_is_at_its_default_port(self):
        task = subprocess.Popen(
            [RUNFILES / "prod/mesos-execute", "--name=db-copy",
             "--master=" + MASTER["MESOS_MASTER"],
             "--command=echo copying; exec sleep 600"])
        self.addCleanup(task.wait)
        self.addCleanup(task.terminate)
        await_true("a prefix finds the task at the default master",
                   lambda: "copying" in self.mesos("logs db", MARATHON))
        await_true("the default master knows Marathon", lambda: (
            "framework marathon" in self.mesos("why marathon", MARATHON)))

        self.mesos("deploy -", MARATHON,
                   {"id": "db", "cmd": "true", "instances": 0})
        for line in "logs db", "exec db true":
            self.assertIn("/db has no task yet", self.mesos(line, MASTER))

        self.assertIn("/db", self.mesos("apps", MASTER))
        other = http.server.HTTPServer((HOST, 8080), OtherMarathon)
        threading.Thread(target=other.serve_forever, daemon=True).start()
        self.addCleanup(other.server_close)
        self.addCleanup(other.shutdown)
        self.assertIn("/local", self.mesos("apps", MASTER))
        self.assertIn("/db", self.mesos("apps --master=" + HOST, {}))


if __name__ == "__main__":
    unittest.main()

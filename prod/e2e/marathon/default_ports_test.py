"""What `mesos` finds when variables name only some of the servers.

The test has a network namespace of its own, in which the default ports are
free.
"""

import http.server
import os
import subprocess
import sys
import threading
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, new_folder
from prod.local import cluster as local

ISOLATED = "QUORATE_TEST_OWN_NETWORK"
MASTER = {"MESOS_MASTER": HOST + ":5050"}
MARATHON = {"MARATHON_URL": "http://%s:8081" % HOST}


def setUpModule():
    if ISOLATED not in os.environ:
        rights.require("networks")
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
        self.folder = new_folder()
        self.start_cluster(5050, 8081)

    def start_cluster(self, base_port, marathon_port):
        cluster = local.LocalCluster(
            new_folder(), RUNFILES / "prod",
            local.Layout(masters=1, agents=1, base_port=base_port,
                         marathon_port=marathon_port),
            with_frameworks=("marathon",))
        self.addCleanup(cluster.down)
        cluster.up()

    def ask(self, line, variables, stdin=""):
        return Client(inherit=False)(line, status=None, stdin=stdin,
                                     HOME=self.folder, **variables)

    def test_another_clusters_master_does_not_make_a_host_silent(self):
        self.start_cluster(6050, 8082)
        other = {"MARATHON_URL": f"http://{HOST}:8082"}
        self.ask("deploy - --detach --no-verify", other,
                 {"id": "bad", "cmd": "false"})
        await_true("the task has failed",
                   lambda: "last failed" in self.ask("why /bad", other))
        self.assertIn("shows its output", self.ask("why /bad", other))

    def test_what_is_not_named_is_at_its_default_port(self):
        task = subprocess.Popen(
            [RUNFILES / "prod/mesos-execute", "--name=db-copy",
             "--master=" + MASTER["MESOS_MASTER"],
             "--command=echo copying; exec sleep 600"])
        self.addCleanup(task.wait)
        self.addCleanup(task.terminate)
        await_true("a prefix finds the task at the default master",
                   lambda: "copying" in self.ask("logs db", MARATHON))
        await_true("the default master knows Marathon", lambda: (
            "framework marathon" in self.ask("why marathon", MARATHON)))

        self.ask("deploy -", MARATHON,
                 {"id": "db", "cmd": "true", "instances": 0})
        for line in "logs db", "exec db true":
            self.assertIn("/db has no task yet", self.ask(line, MASTER))

        self.assertIn("/db", self.ask("apps", MASTER))
        other = http.server.HTTPServer((HOST, 8080), OtherMarathon)
        threading.Thread(target=other.serve_forever, daemon=True).start()
        self.addCleanup(other.server_close)
        self.addCleanup(other.shutdown)
        self.assertIn("/local", self.ask("apps", MASTER))
        self.assertIn("/db", self.ask("apps --master=" + HOST, {}))


if __name__ == "__main__":
    unittest.main()

"""The UI backs a volume up to remote stores, and restores it from them."""

import subprocess
import tempfile
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.images.single_agent import isolate
from prod.e2e.outside.rest_store import RestStore
from prod.e2e.packages import debian_trees
from prod.e2e.web import demo_fixture
from prod.local import cluster

S3_PORT = 9000
# Without keys, restic would ask a cloud's metadata service for some.
S3_KEYS = "AWS_ACCESS_KEY_ID=demo/id\nAWS_SECRET_ACCESS_KEY=demo/key"


def setUpModule():
    isolate()


@rights.needs("containers")
@rights.needs("cluster-network")
class StoresTest(demo_fixture.OnDemo):

    def setUp(self):
        super().setUp()
        self.open_demo()
        self.shell("for name in restic id key; do "
                   "printf word | mesos secret set demo/$name; done")

    def serve_s3(self):
        tree = self.enterContext(tempfile.TemporaryDirectory())
        layers = ":".join(map(str, reversed(debian_trees.tree("s3"))))
        subprocess.check_call(
            ["mount", "-toverlay", "debian", tree, "-olowerdir=" + layers])
        self.addCleanup(subprocess.check_call, ["umount", "-l", tree])
        server = self.enterContext(subprocess.Popen(
            ["/usr/sbin/chroot", tree, "/usr/bin/python3", "-m", "moto.server",
             "-H", HOST, "-p", str(S3_PORT)], env={},
            stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        await_true("the S3 server", lambda: not cluster.port_is_free(S3_PORT))
        return f"s3:http://{HOST}:{S3_PORT}/bucket"

    def test_a_rest_server(self):
        store = self.enterContext(RestStore(HOST))
        self.walk("backUpToStore", repository=store.location, keys="")
        self.assertEqual(len(store.names("snapshots")), 1)
        self.walk("restoreTwice")
        self.walk("openMove")
        self.shell("mesos volume restore demo/visits --backup=latest")
        self.walk("moveIsStale")
        self.shell("printf wrong | mesos secret set demo/restic")
        self.walk("backupFails")

    def test_a_stale_schedule_is_refused_and_keeps_the_later_number(self):
        store = self.enterContext(RestStore(HOST))
        self.walk("backUpToStore", repository=store.location, keys="")
        self.walk("openSchedule")
        self.shell("mesos volume backup demo/visits --every=6h --keep=30")
        self.walk("scheduleIsStale")
        self.shell("mesos volume backup demo/visits --every=1h")
        self.walk("endOfScheduleIsStale")

    def test_s3(self):
        self.walk("backUpToStore", repository=self.serve_s3(), keys=S3_KEYS)
        self.walk("restoreAsNew")


if __name__ == "__main__":
    unittest.main()

"""What `mesos apps` says about an image that does not arrive, and the image
that a rollback runs."""
import re
import socket
import unittest

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.images.registry import Entry, Registry, busybox_layer, tar
from prod.e2e.images.single_agent import isolate_or_skip
from prod.e2e.marathon.fixture import FAILED, MarathonTest, sleeper


def setUpModule():
    isolate_or_skip()


class PullTest(MarathonTest):
    AGENT_FLAGS = ("--containerizers=docker,mesos",)

    def registry(self, name, private=False):
        registry = Registry(self.cluster.folder / name, private)
        self.addCleanup(registry.stop)
        return registry.address

    def test_a_rollback_runs_the_image_that_ran_before(self):
        registry = Registry(self.cluster.folder / "moving")
        self.addCleanup(registry.stop)
        base = busybox_layer()

        def push(script, manifest):
            layers = [base, tar(Entry("start", script))]
            return registry.push("app", layers, "--format=" + manifest)

        image = push(b"exec sleep 600", "v2s2")
        upgrade = {"minimumHealthCapacity": 0, "maximumOverCapacity": 0}
        labels = {"QUORATE_DEPLOY_MIN_UPTIME_SECONDS": "2"}
        self.deploy("POST", "/v2/apps", sleeper(
            "app", cmd="exec sh /start", upgradeStrategy=upgrade, labels=labels,
            container={"docker": {"image": image, "forcePullImage": True}}))
        self.deploy("POST", "/v2/pods", {
            "id": "/pod", "scheduling": {"upgrade": upgrade}, "labels": labels,
            "containers": [{
                "name": "main", "resources": {"cpus": 0.1, "mem": 32},
                "exec": {"command": {"shell": "exec sh /start"}},
                "image": {"kind": "DOCKER", "id": image, "forcePull": True}}]})
        push(b"exit 7", "v2s2")
        for name in "app", "pod":
            self.assertRegex(self.mesos("restart", name, status=FAILED),
                             "status 7.*the rollback succeeded")
        # A restart resolves the tag again, also to an image of the old schema.
        push(b"exit 8", "v2s1")
        self.assertRegex(self.mesos("restart", "app", status=FAILED),
                         "status 8.*the rollback succeeded")

    def test_the_cause_or_the_progress_is_shown(self):
        silent = socket.create_server((HOST, 0))
        self.addCleanup(silent.close)
        cases = {
            "missing": (self.registry("public"), "has no such image"),
            "private": (self.registry("private", True), "requires a login"),
            "slow": ("%s:%d" % silent.getsockname(),
                     "latest status: Pulling image .* downloaded so far"),
        }
        for name, (address, _) in cases.items():
            self.call("POST", "/v2/apps", sleeper(
                name, container={"docker": {"image": address + "/app"}}), 201)
        for name, (_, note) in reversed(cases.items()):
            await_true("the note of /%s says '%s'" % (name, note),
                       lambda: re.search(note, self.mesos("apps", name)))


if __name__ == "__main__":
    unittest.main()

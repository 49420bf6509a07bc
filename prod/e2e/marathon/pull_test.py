"""What `mesos apps` says about an image that does not arrive."""
import re
import socket
import unittest

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.images.registry import Registry
from prod.e2e.images.single_agent import isolate
from prod.e2e.marathon.fixture import MarathonTest, sleeper


def setUpModule():
    if not isolate():
        raise unittest.SkipTest("images need root")


class PullTest(MarathonTest):
    AGENT_FLAGS = ("--containerizers=docker,mesos",)

    def registry(self, name, private=False):
        registry = Registry(self.cluster.folder / name, private)
        self.addCleanup(registry.stop)
        return registry.address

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

"""`mesos deploy` asks a registry once for each image and team of its jobs."""

import re
import unittest

from prod.e2e.images import registry
from prod.e2e.images.single_agent import isolate_or_skip
from prod.e2e.security.secured_cluster import SecuredClusterTest


def setUpModule() -> None:
    isolate_or_skip()


class JobImagesTest(SecuredClusterTest):
    FRAMEWORKS = ("marathon", "chronos")
    AGENT_FLAGS = ("--containerizers=docker,mesos",)

    def serve(self, private: bool) -> str:
        """Returns the name of an image in a new registry."""
        self.registry = registry.Registry(
            self.folder / self.id(), private=private)
        self.addCleanup(self.registry.stop)
        return self.registry.push("tool", [registry.busybox_layer()])

    def count_requests(self) -> int:
        """Those for manifests, which public registries ration."""
        return len(re.findall(r'"(?:GET|HEAD) /v2/\S+/manifests/',
                              self.registry.process.log.read_text()))

    def deploy(self, images: dict[str, str]) -> tuple[set[str], int]:
        """Returns the jobs that get a warning, and the number of requests."""
        before = self.count_requests()
        output = self.mesos.but(output="both")("deploy - --dry-run", stdin=[
            {"name": name, "command": "true", "cron": "0 3 1 1 *",
             "container": {"image": image}} for name, image in images.items()])
        return (set(re.findall(r"warning: (\S+): its runs will fail", output)),
                self.count_requests() - before)

    def test_a_hundred_jobs_cost_as_much_as_one(self) -> None:
        image = self.serve(private=False)
        names = {f"job{number}" for number in range(100)}
        for name, warned in (image, set()), (image + "-typo", names):
            _, requests = self.deploy({"one": name})
            self.assertGreater(requests, 0)
            self.assertEqual(self.deploy(dict.fromkeys(names, name)),
                             (warned, requests))

    def test_the_login_of_a_team_hides_no_warning_of_another(self) -> None:
        image = self.serve(private=True)
        for team in "art", "pay", "shop":
            self.mesos("team add " + team)
        self.mesos(f"registry login {self.registry.address} --team=pay "
                   f"--username={registry.USER}", stdin=registry.PASSWORD)
        warned, _ = self.deploy(
            dict.fromkeys(["pay-a", "art-a", "pay-b", "shop-a"], image))
        self.assertEqual(warned, {"art-a", "shop-a"})


if __name__ == "__main__":
    unittest.main()

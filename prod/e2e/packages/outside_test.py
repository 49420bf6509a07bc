"""A host of `mesos init` with a registry and a backup store of the team's."""

import json
import unittest

from prod.e2e.harness import hosts
from prod.e2e.outside.faults import Front
from prod.e2e.outside.rest_store import RestStore
from prod.e2e.packages import founded, git_server
from prod.e2e.packages.founded import run

COMPOSE = json.dumps({
    "services": {"web": {"build": ".", "init": True, "secrets": ["key"]}},
    "secrets": {"key": {"environment": "KEY"}}})
DOCKERFILE = 'FROM busybox\nCOPY word /\nCMD ["sleep", "9999"]\n'


class OutsideTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(founded.Site(founded.layers("builds")))
        cls.host = cls.site.boot(1)
        # Debian's aliases would lead the name busybox to Docker Hub.
        founded.mirror_hub(cls.host)
        run(cls.host, f"""rm /etc/mesos-agent/insecure_registries; mesos init
            mesos settings set agent.docker_registry=http://{founded.REGISTRY}
            """)

    def test_from_means_the_same_as_image(self):
        files = {"compose.yaml": COMPOSE, "Dockerfile": DOCKERFILE}
        founded.write(self.host, {"shop/" + name: text for name, text in (
            files | {"word": "own"}).items()})
        deploy = founded.BUILDER + "KEY=horse mesos deploy shop"
        run(self.host, deploy)
        self.assertEqual(self.host.mesos("exec shop/web cat /word"), "own")
        self.assertIn("nothing to change", run(self.host, deploy))
        # Only the masters can compute the name of the secret.
        printed = json.loads(self.host.run(
            deploy + " --print"))[0]["secrets"]["secret0"]["source"]
        self.assertRegex(self.host.mesos("secret list"), r"shop/key\.\w{8}")
        self.assertEqual(printed, "shop/key.xxxxxxxx")

        git = self.enterContext(
            git_server.GitServer(self.site.directory / "blog"))
        git.commit(files | {"word": "followed"})
        founded.write(self.host, {"login": git_server.LOGIN, "env": "KEY=a"})
        run(self.host, f"mesos follow blog {git.url} --git-credentials=login "
                       "--env-file=env")
        self.assertEqual(self.host.mesos("exec blog/web cat /word"), "followed")

        # A build on the cluster pulls through the hosts' proxy.
        proxy = Front(int(founded.REGISTRY.split(":")[1]), ip=hosts.OPERATOR_IP)
        self.addCleanup(proxy.stop)
        run(self.host, f"""
            echo https_proxy=http://{proxy.address} >>/etc/default/quorate""")
        git.commit({"Dockerfile": "FROM registry.invalid/base"})
        run(self.host, "! mesos follow blog --now")
        self.assertIn("CONNECT registry.invalid:443", proxy.requests)

    def test_an_append_only_store_keeps_the_clusters_backups(self):
        store = self.enterContext(RestStore(hosts.OPERATOR_IP))
        store.is_append_only = True
        backup = (f"mesos backup --repository={store.location} --keep=1 "
                  "--secret=backups/key")
        run(self.host, "echo sesame | mesos secret set backups/key; " + backup)
        self.assertIn("refuses deletions", run(self.host, backup))
        self.assertEqual(len(store.names("snapshots")), 2)
        self.assertEqual(store.names("locks"), [])
        store.is_append_only = False
        self.assertNotIn("refuses", run(self.host, backup))
        self.assertEqual(len(store.names("snapshots")), 1)
        self.assertEqual(self.host.run("find /run -name 'mesos-restic*'"), "")


if __name__ == "__main__":
    unittest.main()

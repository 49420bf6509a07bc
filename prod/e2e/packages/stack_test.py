"""The tutorial's Compose stack, on three hosts that `mesos init` has set up.

The registry and the ACME server run in this test's network, which has no route
to the outside.
"""

import base64
import contextlib
import json
import pathlib
import re
import shutil
import sys
import threading
import time
import unittest

from prod.e2e.harness import hosts
from prod.e2e.images.registry import Registry, busybox_layer
from prod.e2e.marathon_haproxy.acme import Pebble
from prod.e2e.packages import (debian_trees, founded, git_server, machine,
                               postgres, support, tutorial)
from prod.e2e.packages.support import eventually

EXAMPLE = pathlib.Path("prod/examples/stack")
SITE = "shop.test"


def setUpModule():
    global LAYERS, IMAGE
    support.require_root()
    IMAGE = debian_trees.stack_image()
    LAYERS = debian_trees.tree("builds")
    hosts.require()


class StackTest(unittest.TestCase):
    def setUp(self):
        self.started = time.monotonic()
        self.directory = self.enterContext(debian_trees.scratch_directory())
        self.network = hosts.Network()
        self.addCleanup(self.network.close)
        self.addCleanup(self.network.unplug_all)
        self.registry = self.serve_images()
        self.pebble = Pebble(self.addCleanup, self.directory / "pebble",
                             ("10.0.0.3", 80), ip=hosts.OPERATOR_IP)
        self.hosts = {f"10.0.0.{n}": self.boot(n) for n in (1, 2, 3)}
        self.operator, *others = self.hosts.values()
        join = re.search(r"mesos join \S+", self.operator.run("mesos init"))[0]
        for host in others:
            host.run(join)
        shutil.copytree(EXAMPLE, self.operator.root / "root/stack")
        self.orders = set()  # Those that the site has acknowledged.

    def serve_images(self):
        registry = Registry(self.directory / "registry", bind="0.0.0.0")
        self.addCleanup(registry.stop)
        founded.push_debian(registry, postgres.slim(IMAGE.read_bytes()))
        registry.push("hub/library/busybox:1.36", [busybox_layer()])
        return hosts.OPERATOR_IP + ":" + registry.address.partition(":")[2]

    def boot(self, number):
        name = f"host{number}"
        host = machine.Machine(name, LAYERS, self.directory / name)
        self.addCleanup(host.close)
        self.addCleanup(support.save_journal, self, host)
        host.mount_disk("/var/lib/mesos-agent")
        host.boot(self.network.host(name, f"10.0.0.{number}").path)
        host.upload([support.tarball(), self.pebble.ca_file,
                     self.pebble.root_file])
        host.run(f"""tar -xf quorate-*.tar.gz; quorate-*/install.sh
            cat *.pem >> /etc/ssl/certs/ca-certificates.crt
            echo 10.0.0.2 {SITE} >> /etc/hosts""")
        founded.mirror_hub(host, self.registry)
        return host

    def say(self, text):
        print("%4.0f s  %s" % (time.monotonic() - self.started, text),
              file=sys.stderr)

    def run_script(self, script):
        output = self.operator.run(
            f"{founded.BUILDER}SITE={SITE} EMAIL=ops@{SITE} "
            f"ACME_SERVER={self.pebble.url}; exec 2>&1\n{script}")
        self.say(f"{script}\n{output}")
        return output

    def tasks(self, *services):
        """The addresses of the running tasks' hosts, by task id."""
        keys = self.operator.root / "etc/mesos-security"
        login = json.loads((keys / "admin/credential.json").read_text())
        answer = self.operator.run(
            "curl -fsS --cacert /etc/mesos-security/ca.pem "
            f"-u admin:{login['secret']} "
            "https://$(cat /etc/marathon/conf/hostname):8080/v2/tasks")
        return {task["id"]: task["host"] for task in json.loads(answer)["tasks"]
                if task["appId"].removeprefix("/shop/") in services
                and task["state"] == "TASK_RUNNING"}

    def ask(self, ip, method="GET"):
        reply = self.pebble.fetch((ip, 443), SITE, method)[1]
        self.orders.update(re.findall(r"stored order (\d+)", reply.text))
        return reply

    def assert_all_answer(self, text):
        for ip in 10 * list(self.hosts):
            self.assertIn(text, self.ask(ip).text)

    @contextlib.contextmanager
    def requests(self):
        """One client for each host, without retries. Yields the failures."""
        stop, failures, answers = threading.Event(), [], []

        def client(ip):
            while not stop.wait(0.2):
                for method in "GET", "GET", "POST":
                    began = round(time.monotonic() - self.started, 1)
                    reply = self.ask(ip, method)
                    (answers if reply.status == 200 else failures).append(
                        (began, ip, reply.status, reply.text[:60]))

        threads = [threading.Thread(target=client, args=[ip])
                   for ip in self.hosts]
        for thread in threads:
            thread.start()
        try:
            eventually(lambda: self.assertGreater(len(answers), 50))
            yield failures
        finally:
            stop.set()
            for thread in threads:
                thread.join()
            self.say(f"{len(answers)} answers, and the failures {failures}")

    def push_to_git(self):
        git = self.enterContext(git_server.GitServer(self.directory / "blog"))
        git.git("config", "http.receivepack", "true")
        git.git("config", "receive.denyCurrentBranch", "ignore")
        login = base64.b64encode(git_server.LOGIN.encode()).decode()
        founded.write(self.operator, {
            "token.txt": git_server.LOGIN,
            "git.conf": "[user]\nname = test\nemail = test@test\n"
                        f"[http]\nextraHeader = Authorization: Basic {login}"})
        self.assertIn("first post", self.run_script(
            f"export GIT_CONFIG_GLOBAL=/root/git.conf REPOSITORY={git.url}\n"
            + tutorial.blocks()[-1].script))
        eventually(lambda: self.assertIn("second post", self.operator.run(
            "curl -fsS 127.0.0.1:8089")), seconds=300)

    def lose_a_host(self):
        [database] = self.tasks("db").values()
        lost = min(set(self.tasks("web").values()) - {database})
        host = self.hosts.pop(lost)
        self.operator = self.hosts[database]

        def replaced():
            places = list(self.tasks("proxy", "web", "cache").values())
            self.assertEqual(len(places), 7)
            self.assertNotIn(lost, places)
            self.assert_all_answer("version 1")

        with self.requests() as failures:
            self.say("cutting the power of " + lost)
            # A host without power does not close its connections.
            self.network.isolate(self.network.hosts[host.name])
            host.power_off()
            eventually(replaced)
        self.assertLess(len(failures), 20)
        with self.requests() as failures:
            eventually(lambda: self.assertIn("cached", self.ask(database).text))
        self.assertEqual(failures, [])

    def test_it_is_upgraded_rolled_back_and_loses_a_host(self):
        deploy, fetch, upgrade, roll_back = (
            block.script for block in tutorial.blocks()
            if "stack" in block.heading)
        self.run_script(deploy)
        self.assertIn("stored", eventually(lambda: self.run_script(fetch)))
        eventually(lambda: self.assert_all_answer("version 1"))
        stateful = self.tasks("db", "cache")

        with self.requests() as failures:
            self.run_script("sed -i 's/access_log off;/& add_header Edited 1;/'"
                            " stack/nginx.conf\n" + upgrade)
            self.assert_all_answer("version 2")
            self.run_script("curl -fsSi https://$SITE | grep -i '^edited: 1'")
            self.run_script(roll_back)
            self.assert_all_answer("version 1")
        self.assertEqual(failures, [])
        self.assertEqual(self.tasks("db", "cache"), stateful)

        self.push_to_git()
        self.lose_a_host()
        self.run_script("mesos https")
        self.assertEqual(self.pebble.process.log.read_text().count(
            "Issued certificate"), 1)
        rows = self.operator.run("mesos exec shop/db psql -h /tmp -Atc "
                                 "'select id from orders where note is null'")
        self.assertTrue(self.orders)
        self.assertLessEqual(self.orders, set(rows.split()))


if __name__ == "__main__":
    unittest.main()

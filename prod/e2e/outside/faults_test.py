"""The table of faults, against a registry, a webhook and an ACME server.

prod/e2e/marathon/repositories_test.py runs it against a repository.
"""
import re
import ssl
import time
import unittest

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.images.registry import (
    Entry, Registry, busybox_layer, directory, tar)
from prod.e2e.images.single_agent import SingleAgent, docker, isolate_or_skip
from prod.e2e.marathon_haproxy import acme_test
from prod.e2e.outside.faults import FAULTS, Front
from prod.e2e.packages.webhook import Webhook
from prod.local import http_client


def setUpModule():
    isolate_or_skip()


def port_of(address):
    return int(re.search(r":(\d+)", address)[1])


class RegistryTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = SingleAgent()
        cls.addClassCleanup(cls.agent.stop)
        cls.registry = Registry(cls.agent.folder / "registry")
        cls.addClassCleanup(cls.registry.stop)
        cls.base = busybox_layer()
        cls.agent.start("--containerizers=docker",
                        "--fetcher_stall_timeout=20secs")

    def new_image(self, name):
        """Returns a front, and an image behind it with a layer of its own."""
        front = Front(port_of(self.registry.address))
        self.addCleanup(front.stop)
        self.registry.push(name, [self.base, tar(Entry(name))])
        return front, docker(f"{front.address}/{name}")

    def test_a_passing_fault_fails_no_pull(self):
        for number, fault in enumerate(FAULTS):
            if not fault.passes:
                continue
            for path in "manifests", "blobs":
                with self.subTest(fault.name, path=path):
                    front, image = self.new_image(f"{path}{number}")
                    front.inject(fault, times=1, path=path)
                    self.agent.output("true", container=image)
                    self.assertEqual(front.injected, 1)

    def test_a_fault_that_stays_is_named_and_holds_up_no_other_pull(self):
        fronts, tasks = [], []
        for number, fault in enumerate(FAULTS):
            front, image = self.new_image(f"stays{number}")
            front.inject(fault, path="manifests")
            fronts.append(front)
            tasks.append(self.agent.launch("true", container=image))
        self.agent.output("true", container=self.new_image("other")[1])
        for fault, front, task in zip(FAULTS, fronts, tasks):
            with self.subTest(fault.name):
                self.assertRegex(self.agent.await_end(task).message,
                                 fault.cause)
                self.assertEqual(front.injected > 1, fault.passes)

    def test_a_layer_without_padding_or_parents(self):
        home = directory("home", 0o700)
        home.uid = 1234
        upper = tar(Entry("tmp/a"), Entry("home/b", b"last"))
        image = self.registry.push("odd", [
            self.base, tar(home), upper[:upper.index(b"last") + 4]])
        self.assertEqual(
            self.agent.output("stat -c '%a %u' /tmp /home; cat /home/b",
                              container=docker(image)),
            "1777 0\n700 1234\nlast")

    def test_mixed_media_types_have_a_remedy(self):
        self.registry.push("mixed:oci", [self.base])
        address = HOST, port_of(self.registry.address)
        path = "/v2/mixed/manifests/"
        oci = "application/vnd.oci.image.manifest.v1+json"
        v2 = "application/vnd.docker.distribution.manifest.v2+json"
        manifest = http_client.request(
            address, "GET", path + "oci", None, {"Accept": oci}).check().json
        manifest["mediaType"] = v2
        manifest["config"]["mediaType"] = (
            "application/vnd.docker.container.image.v1+json")
        http_client.request(address, "PUT", path + "v2", manifest,
                            {"Content-Type": v2}).check()
        self.assertIn("oci-mediatypes=true", self.agent.refusal(
            "true", container=docker(self.registry.address + "/mixed:v2")))


class ServersTest(acme_test.Cluster):
    def test_webhooks(self):
        """The first request is the test message, and then a heartbeat is due.
        The next one is due after a minute."""
        webhook = Webhook(self.addCleanup, HOST)
        for fault in FAULTS:
            with self.subTest(fault.name):
                front = Front(port_of(webhook.url))
                self.addCleanup(front.stop)
                name = fault.name.replace(" ", "-")
                front.inject(fault, skip=1)
                self.say("alerts add heartbeat", f"http://{front.address}/",
                         "--name=" + name)
                await_true("the cause is shown", lambda: re.search(
                    fault.cause, self.mesos.json("alerts", status=None)[
                        "receivers"][0]["error"]))
                if fault.passes:
                    await_true("it is repeated", lambda: front.injected > 1, 20)
                else:
                    time.sleep(5)
                    self.assertEqual(front.injected, 1)
                self.say("alerts remove", name)

    def test_acme(self):
        """A failed order is repeated only after minutes, because authorities
        limit them, and a refused one after a day. New settings end both."""
        self.start_pebble()
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.pebble.ca_file,
                            self.pebble.ca_file.with_suffix(".key"))
        self.deploy()
        for fault in FAULTS:
            with self.subTest(fault.name):
                front = Front(port_of(self.pebble.url), tls)
                self.addCleanup(front.stop)
                front.inject(fault)
                self.enable(server=f"https://{front.address}/dir")
                await_true("the order is made", lambda: front.injected)
                await_true("the cause is shown", lambda: re.search(
                    f"{front.address}.*({fault.cause})|({fault.cause}).*"
                    + front.address, self.say("why", "web", status=None)))
                self.assertEqual(front.injected, 1)
                self.assertEqual("or after 'mesos https enable'" in self.say(
                    "why", "web", status=None), not fault.passes)
        self.enable()
        self.await_served(self.first)


if __name__ == "__main__":
    unittest.main()

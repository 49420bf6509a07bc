"""A sender that trusts only pebble calls the hook of a followed project."""

import contextlib
import json
import socket
import unittest
import urllib.parse

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.marathon_haproxy.acme_test import NAME, Cluster
from prod.local import http_client

OWN_NAME = "zoo.test"  # This sorts after NAME.


class HookTest(Cluster):
    def source(self):
        return json.loads(self.mesos("follow", "zoo", "--json"))

    def post(self, bridge, url, body=b"{}", method="POST"):
        """Returns the status, or 0 if the connection failed."""
        _, name, path, _, _ = urllib.parse.urlsplit(url)
        address = HOST, bridge.https_port
        with (contextlib.closing(http_client.connect(address)) as connection,
              contextlib.suppress(OSError)):
            connection.sock = self.pebble.trust.wrap_socket(
                socket.create_connection(address, 60), server_hostname=name)
            return http_client.exchange(
                connection, method, path, body, {"Host": name}).status
        return 0

    def await_calls(self, count):
        await_true("the calls arrive",
                   lambda: self.source()["hookCalls"] == count)

    def test_the_hook_works_without_its_service_and_through_a_failover(self):
        git = self.enterContext(socket.socket())  # It refuses connections.
        git.bind((HOST, 0))
        self.say("follow", "zoo", "http://%s:%d/zoo" % git.getsockname(),
                 "--detach")
        self.assertNotIn("hookUrl", self.source())
        self.start_pebble()
        self.enable()
        self.deploy()
        self.await_served(self.first)
        path = "/_quorate" + self.source()["hook"]
        self.assertEqual(self.source()["hookUrl"], "https://" + NAME + path)

        self.say("deploy", "-", "--no-verify", stdin={
            "id": "zoo/web", "cmd": "true", "instances": 0,
            "labels": {"HAPROXY_GROUP": "external", "HAPROXY_0_PORT": "none",
                       "HAPROXY_0_VHOST": OWN_NAME, "HAPROXY_0_ACME": "true"}})
        site = "https://" + OWN_NAME
        await_true("the name has its certificate", lambda: all(
            self.post(bridge, site + "/v2/apps") == 503
            for bridge in (self.first, self.second)))
        url = site + path
        self.assertIn(url, self.say("follow", "zoo"))
        # Other requests go to the service, which has no instance.
        self.assertEqual(self.post(self.first, url, None, "GET"), 503)
        self.assertEqual(self.post(self.first, url + "/../../../v2/apps"), 503)
        self.assertEqual(self.post(self.first, url + "0"), 202)
        self.assertEqual(self.post(self.first, url, bytes(25 << 20)), 202)
        self.await_calls(1)
        self.assertEqual(self.post(self.second, url, iter([b"chunk"])), 202)
        self.await_calls(2)
        self.assertEqual(self.first.count_in_log(path), 0)

        self.stop_marathon()
        self.assertEqual(self.post(self.first, url), 202)
        self.cluster.up()
        self.await_calls(1)  # Each leader counts from 0.

    def test_a_renamed_balancer_is_not_missed(self):
        await_true("it has reported", (self.first.work / "name").exists)
        self.first.shut_down()
        command = self.first.command
        command[command.index("--name=first")] = "--name=renamed"
        self.first.launch()
        await_true("it is listed", lambda: "renamed" in self.say("balancer"))
        self.assertNotIn("first", self.say("balancer"))


if __name__ == "__main__":
    unittest.main()

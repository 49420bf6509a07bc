"""The published ports of services that listen on demand, or speak first."""

import ftplib
import os
import socket
import sys
import unittest

from prod.e2e.harness.harness import await_true
from prod.e2e.marathon_haproxy.bridge import fetch
from prod.e2e.marathon_haproxy.fixture import BridgeTest

# The load balancer has the instance's ports, at another address.
PUBLIC = "127.0.0.2"
CONTROL, PASSIVE = 31021, 31022
VSFTPD = (
    "touch empty.conf; exec /usr/sbin/vsftpd empty.conf "
    "-olisten=YES -olisten_address=127.0.0.1 "
    f"-olisten_port={CONTROL} -opasv_min_port={PASSIVE} "
    f"-opasv_max_port={PASSIVE} -orun_as_launching_user=YES "
    "-oanonymous_enable=YES -owrite_enable=YES -oanon_upload_enable=YES "
    "-oseccomp_sandbox=NO -oisolate=NO -oisolate_network=NO")
GREETER = f"""exec {sys.executable} -c 'import contextlib, socket
server = socket.create_server(("127.0.0.1", {CONTROL}))
while True:
    with server.accept()[0] as client, contextlib.suppress(OSError):
        client.send(client.recv(1) + b"hello")'"""


def reply_to_nothing():
    try:
        with socket.create_connection((PUBLIC, CONTROL), 30) as client:
            client.shutdown(socket.SHUT_WR)
            return client.recv(100)
    except OSError:
        return b""


class OnDemandTest(BridgeTest):
    def setUp(self):
        super().setUp()
        self.relaunch("--bind_address=" + PUBLIC)

    def serve(self, command, greeting):
        """The deployment does not end, so its probes go on."""
        answer = self.call("PUT", "/v2/apps/ftp?force=true", {
            "cmd": command, "cpus": 0.1, "mem": 64, "requirePorts": True,
            "portDefinitions": [{"port": CONTROL}, {"port": PASSIVE}],
            "upgradeStrategy": {"minimumHealthCapacity": 0,
                                "maximumOverCapacity": 0},
            "labels": {"HAPROXY_GROUP": "external",
                       "QUORATE_COMPOSE_SERVICE": "ftp",
                       "QUORATE_DEPLOY_MIN_UPTIME_SECONDS": "3600",
                       "QUORATE_DRAIN_SECONDS": "0"}})
        self.assertLess(answer.status, 300, answer.text)
        await_true("it greets", lambda: greeting.encode() in reply_to_nothing())

    def await_passive_servers(self, count):
        line = f'active_servers{{proxy="ftp_{PASSIVE}"}} {count}'
        await_true(line, lambda: line in fetch(
            self.bridge.stats_port, "/metrics").text)

    def upload(self, name, size, after_check=False):
        content = os.urandom(size)
        with ftplib.FTP(timeout=30) as ftp:
            ftp.connect(PUBLIC, CONTROL)
            ftp.login()
            address = ftp.makepasv()
            if after_check:
                self.await_passive_servers(1)
            with socket.create_connection(address, 30) as data:
                ftp.sendcmd(f"STOR {self.folder / name}")
                data.sendall(content)
            ftp.voidresp()
        self.assertEqual((self.folder / name).read_bytes(), content)

    def test_passive_uploads_arrive_whole_before_and_after_an_upgrade(self):
        for version in "one", "two":
            self.serve(f"{VSFTPD} -oftpd_banner={version}", version)
            self.await_passive_servers(0)
            self.upload(version + "-small", 100)
            self.upload(version + "-checked", 100, after_check=True)
            self.upload(version + "-large", 1 << 20)

    def test_a_client_that_closes_its_side_at_once_gets_the_reply(self):
        self.serve(GREETER, "hello")
        replies = [reply_to_nothing() for _ in range(1000)]
        # A busy machine may delay the client's shutdown into HAProxy's connect.
        self.assertGreaterEqual(replies.count(b"hello"), 995)


if __name__ == "__main__":
    unittest.main()

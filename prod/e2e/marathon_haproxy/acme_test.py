"""Certificates from pebble, through lego, on two load balancers."""

import http.server
import os
import socket
import ssl
import subprocess
import sys
import threading
import unittest
from unittest import mock

from prod.e2e.harness import rights
from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.e2e.marathon_haproxy.acme import Pebble, serve_dns_api
from prod.e2e.marathon_haproxy.bridge import Bridge, fetch
from prod.local import cluster as local

NAME = "www.shop.test"
CHALLENGE = "/.well-known/acme-challenge/"
WEB = (RUNFILES / "prod/e2e/marathon_haproxy/web.py").resolve()
NO_CHECK_TIME = 0x200000  # OpenSSL's flag that accepts expired certificates.


class Cluster(unittest.TestCase):
    def setUp(self):
        self.folder = new_folder()
        self.base = free_base_port(6)
        self.cluster = local.LocalCluster(
            self.folder / "cluster", RUNFILES / "prod",
            local.Layout(masters=1, agents=1, base_port=self.base,
                         marathon_port=self.base + 5, secure=True),
            with_frameworks=("marathon",))
        self.addCleanup(self.cluster.down)
        self.cluster.up()
        self.files = self.cluster.folder / "security"
        self.url = self.cluster.access.url(self.base + 5)
        self.mesos = Client(
            flags=["--marathon=" + self.url, f"--master={HOST}:{self.base}"],
            via=lambda argv: ["sh", "-c", '. "$0"; exec "$@"',
                              self.files / "admin/variables", *argv],
            seconds=90, output="interleaved")
        self.first, self.second = map(self.start_bridge, ("first", "second"))

    def start_bridge(self, name):
        bridge = Bridge(self.folder / name, free_base_port(3), "--name=" + name,
                        "--marathon=" + self.url,
                        *self.cluster.access.flags("marathon-haproxy"))
        self.addCleanup(bridge.shut_down)
        bridge.launch()
        return bridge

    def start_pebble(self, **options):
        self.pebble = Pebble(self.addCleanup, self.folder / "pebble",
                             (HOST, self.second.http_port), **options)

    def say(self, *words, **options):
        """Returns the output of `mesos` on one line."""
        return " ".join(self.mesos(*words, **options).split())

    def enable(self, status=0, **changed):
        flags = {"server": self.pebble.url, "email": "ops@shop.test",
                 "server_ca": self.pebble.ca_file,
                 "check_address": f"{HOST}:{self.first.http_port}", **changed}
        return self.say("https", "enable", status=status,
                        *(f"--{key}={flags[key]}" for key in flags))

    def deploy(self, names=NAME):
        return self.say("deploy", "-", "--no-verify", stdin={
            "id": "web", "cpus": 0.1, "mem": 64,
            "cmd": f"exec {sys.executable} {WEB} {self.folder} 1",
            "labels": {"HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": names,
                       "HAPROXY_0_PORT": "none", "HAPROXY_0_ACME": "true",
                       "HAPROXY_0_REDIRECT_TO_HTTPS": "true"}})

    def await_why(self, text):
        await_true("mesos why says " + text,
                   lambda: text in self.say("why", "web", status=None))

    def await_served(self, bridge, other_than=b"", name=NAME):
        """Returns the certificate."""
        seen = []

        def served():
            certificate, reply = self.pebble.fetch(
                (HOST, bridge.https_port), name)
            seen.append(certificate)
            return reply.status == 200 and certificate != other_than

        await_true("HTTPS is served", served)
        return seen[-1]

    def stop_marathon(self):
        local.processes.Process(
            "marathon", self.cluster.folder / "marathon").stop(10)


class AcmeTest(Cluster):
    def test_one_certificate_reaches_all_balancers_and_lasts(self):
        self.start_pebble()
        self.assertIn("mesos https enable", self.deploy())
        await_true("nothing is served before the certificate", lambda: (
            "no certificate" in fetch(self.first.http_port, Host=NAME).text))
        for bad, message in (({"server": ""}, "server"),
                             ({"server": f"http://{HOST}:1/"}, "https://"),
                             ({"email": "../a@b"}, "ops@example.com"),
                             ({"server_ca": WEB}, "PEM"),
                             ({"check_address": HOST + ":0"}, "HOST:PORT")):
            self.assertIn(message, self.enable(status=None, **bad))
        self.assertIn("no certificates are", self.say("https", status=3))
        self.enable(check_address=f"{HOST}:{self.first.stats_port}")
        self.await_why("cannot fetch the challenge")
        self.assertNotIn("POST", self.pebble.process.log.read_text())

        with socket.create_server((HOST, self.second.https_port)):
            self.enable()
            certificate = self.await_served(self.first)
            self.await_why("free that port")
        self.assertEqual(self.await_served(self.second), certificate)
        self.assertRegex(self.say("https"), NAME + r" 20\S+ /web")
        port = self.first.http_port
        self.assertRegex(fetch(port, CHALLENGE + "a-B_1", Host=NAME).text,
                         r"^a-B_1\.[-\w]{43}$")
        for path in "/", CHALLENGE + "a.b", CHALLENGE + "a/b":
            self.assertEqual(fetch(port, path, Host=NAME).status, 301)
        self.assertEqual(fetch(port, CHALLENGE + "a", Host="other").status, 503)

        def curl(path, *login):
            return subprocess.check_output(
                ["curl", "-s", "--noproxy", "*", "-K",
                 self.files / "admin/curlrc", *login, self.url + path])

        password = (self.files / "prometheus/password").read_text().strip()
        self.assertIn(b"fetch_keys", curl("/v2/quorate/certificates/bundle",
                                          "-u", "prometheus:" + password))
        backup = curl("/quorate/backup")
        self.assertIn(b"certificate:" + NAME.encode(), backup)
        self.assertNotIn(b"PRIVATE KEY", backup)
        self.assertEqual(
            (self.first.work / "certificates").stat().st_mode & 0o077, 0)

        self.stop_marathon()
        self.second.shut_down()
        self.second.launch()
        self.assertEqual(self.await_served(self.second), certificate)
        key = self.files / "marathon/certificates.key"
        old_key = key.read_text()
        key.write_text("ab" * 32 + "\n")
        self.cluster.up()
        self.await_why("does not decrypt")
        self.assertIn("--discard_unreadable", self.enable(status=1))
        self.assertEqual(self.await_served(self.second), certificate)
        key.write_text(key.read_text() + old_key)
        self.say("https disable")
        self.await_why("is not renewed: the cluster has no ACME server")
        self.assertEqual(self.await_served(self.start_bridge("third")),
                         certificate)

        # A running Marathon takes a new key, and then needs no other.
        key.write_text("ef" * 32 + "\n" + key.read_text())
        self.say("https disable")
        self.stop_marathon()
        key.write_text("ef" * 32 + "\n")
        self.cluster.up()
        self.await_why("is not renewed: the cluster has no ACME server")

        self.stop_marathon()
        key.write_text("cd" * 32 + "\n")
        self.cluster.up()
        self.await_why("does not decrypt")
        self.enable(discard_unreadable="true")
        self.await_served(self.first, other_than=certificate)

    def serve_proxy(self):
        """Returns a port that needs a User-Agent, and redirects to HTTPS."""
        balancer = self.first.http_port

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                if "User-Agent" not in self.headers:
                    return self.send_error(403)
                secure = self.server.server_port == 443
                self.send_response(200 if secure else 301)
                self.send_header("Location", f"https://{HOST}{self.path}")
                self.end_headers()
                if secure:
                    self.wfile.write(fetch(balancer, self.path, Host=NAME).body)

        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.pebble.ca_file,
                            self.pebble.ca_file.with_suffix(".key"))
        for port in 443, 0:
            server = self.enterContext(
                http.server.HTTPServer((HOST, port), Handler))
            if port:
                server.socket = tls.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever).start()
            self.addCleanup(server.shutdown)
        return server.server_port

    @rights.needs("containers")  # The test then has its own port 443.
    def test_a_proxy_that_redirects_to_https_delays_no_order(self):
        self.start_pebble()
        self.deploy()
        self.enable(check_address=f"{HOST}:{self.serve_proxy()}")
        self.await_served(self.first)

    def test_lego_5_is_named(self):
        self.start_pebble()
        lego = self.folder / "bin/lego"
        lego.parent.mkdir()
        lego.write_text("#!/bin/sh\necho Incorrect Usage: flag provided but "
                        "not defined: -server >&2; exit 1")
        lego.chmod(0o755)
        self.stop_marathon()
        with mock.patch.dict(os.environ, PATH=f"{lego.parent}:{os.defpath}"):
            self.cluster.up()
        self.deploy()
        self.enable()
        self.await_why("install lego 4")

    def test_one_wildcard_serves_the_names_below_it(self):
        self.start_pebble()
        api = serve_dns_api(self.addCleanup, self.pebble.names, "t0ken")
        resolver = "%s:%d" % self.pebble.names.server_address
        file = self.folder / "dns.env"

        def enable(text=f"HTTPREQ_ENDPOINT={api}/t0ken", **changed):
            file.write_text("HTTPREQ_POLLING_INTERVAL=1\n" + text)
            return self.enable(**{
                "wildcards": "*.shop.test", "dns": "httpreq", "dns_env": file,
                "dns_resolver": resolver, "dns_unchecked": "true", **changed})

        for bad, message in (({"wildcards": "shop.test"}, "*.example.com"),
                             ({"dns": "exec"}, "lego dnshelp"),
                             ({"text": f"A_FILE={file}"}, "name no file"),
                             ({"text": "token"}, "NAME=VALUE")):
            self.assertIn(message, enable(status=1, **bad))
        self.deploy(NAME + ",shop.test")
        enable(f"HTTPREQ_ENDPOINT={api}/wrong")
        self.await_why("httpreq: 403")
        apex = self.await_served(self.first, name="shop.test")
        enable()
        shared = self.await_served(self.first, other_than=apex)
        self.stop_marathon()
        self.cluster.up()
        self.deploy(NAME + ",new.shop.test")
        self.assertEqual(
            self.await_served(self.second, name="new.shop.test"), shared)
        self.assertIn("with *.shop.test", self.say("https"))
        self.assertEqual(
            self.pebble.process.log.read_text().count("Issued certificate"), 2)
        self.say("https disable")
        self.assertEqual(self.await_served(self.start_bridge("third")), shared)

    def test_a_failed_renewal_keeps_the_old_certificate(self):
        self.start_pebble(lifetime_seconds=12)
        self.pebble.trust.verify_flags |= NO_CHECK_TIME
        self.deploy()
        self.enable()
        first = self.await_served(self.first)
        self.pebble.names.target = "127.0.0.2"  # Nothing listens there.
        self.await_why("is not renewed")
        # On a slow machine, the first certificate is due when it arrives.
        self.assertRegex(self.say("https", status=3),
                         "lego: .*connection refused|already due")
        self.await_served(self.first)
        self.pebble.names.target = HOST
        self.enable()
        for bridge in self.first, self.second:
            self.await_served(bridge, other_than=first)


if __name__ == "__main__":
    unittest.main()

"""What clients and instances see of each other, with Debian's HAProxy."""

import base64
import concurrent.futures
import json
import shutil
import socket
import subprocess
import sys
import unittest

from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.marathon_haproxy.bridge import fetch
from prod.e2e.marathon_haproxy.fixture import RELOAD_DRAIN, BridgeTest
from prod.local import http_client

ECHO = (RUNFILES / "prod/e2e/marathon_haproxy/echo.py").resolve()
USER = "ann:$2y$05$abcdefghijklmnopqrstuuOQiyCxlgf/oeuTqixKmWdcYUh4Hjl0a"
CLAIMED = {"x-forwarded-for": "192.0.2.1", "x-real-ip": "192.0.2.1",
           "x-forwarded-host": "b.test", "x-forwarded-proto": "https",
           "x-forwarded-prefix": "/b", "x_real_ip": "192.0.2.1",
           "forwarded": "for=192.0.2.1"}
# An instance that accepts only the protocol that $OPTION selects.
STRICT_SERVER = """global
  maxconn 50
frontend app
  mode http
  timeout client 1m
  bind "127.0.0.1:$PORT0" "${OPTION[*]}"
  http-request return content-type text/plain lf-string "%[src] %HV"
"""


def curl(*arguments):
    return subprocess.run(
        ["curl", "-sS", "--noproxy", "*", "-m", "30", *arguments], text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout


class ProtocolsTest(BridgeTest):
    def command(self, revision):
        return f"exec {sys.executable} {ECHO} {revision}"

    def ask(self, path="/", **headers):
        return fetch(self.bridge.http_port, path,
                     **{"Host": "a.test", **headers})

    def await_status(self, status, path="/", **headers):
        await_true(f"{path} answers {status}",
                   lambda: self.ask(path, **headers).status == status)

    def forwarded(self, path="/"):
        self.await_status(200, path, **CLAIMED)
        seen = self.ask(path, **CLAIMED).json
        return {name: seen[name] for name in CLAIMED if name in seen}

    def test_an_answer_may_take_long_unless_a_label_limits_it(self):
        self.put("web", self.ports[0], VHOST="a.test")
        self.put("brief", self.ports[1], VHOST="b.test", TIMEOUT_SECONDS="1")
        self.await_status(200)
        self.await_status(200, Host="b.test")
        self.assertEqual(self.ask(Host="b.test", Pause="3").status, 504)
        idle, slow = (http_client.connect((HOST, self.bridge.http_port),
                                          timeout=90) for _ in range(2))
        for connection, pause in (idle, "0"), (slow, "52"), (idle, "0"):
            self.addCleanup(connection.close)
            reply = http_client.exchange(connection, "GET", "/", None,
                                         {"Host": "a.test", "Pause": pause})
            self.assertEqual(reply.status, 200)

    def test_only_a_trusted_proxy_chooses_the_forwarding_headers(self):
        self.put("web", self.ports[0], VHOST="a.test",
                 HTTP_BACKEND_PROXYPASS_PATH="/a")
        self.put("tls", self.ports[1], VHOST="s.test", USE_HSTS="true",
                 REDIRECT_TO_HTTPS="true")
        true = {"x-forwarded-for": HOST, "x-real-ip": HOST,
                "x-forwarded-host": "a.test", "x-forwarded-proto": "http",
                "x-forwarded-prefix": "/a"}
        self.assertEqual(self.forwarded("/a/x"), true)
        self.assertEqual(
            self.ask(Host="A.test.:80", Cookie="c" * 30000).status, 200)
        self.relaunch("--trusted_proxies=192.0.2.0/24,2001:db8::/32")
        self.assertEqual(self.forwarded("/a"), true)
        self.await_status(301, Host="s.test", **CLAIMED)

        self.relaunch("--trusted_proxies=" + HOST, "--https_port=0")
        self.await_status(200, Host="s.test", **CLAIMED)
        self.assertEqual(self.forwarded(),
                         {**CLAIMED, "x-forwarded-for": "192.0.2.1, " + HOST})
        reply = self.ask(Host="s.test", **CLAIMED)
        self.assertEqual(reply.json["x-forwarded-port"], "443")
        self.assertIn("strict-transport-security", reply.headers)
        self.assertEqual(self.ask(Host="s.test").status, 301)
        for bad in "10.0.0.0/33", "proxy.test", "none,10.0.0.1":
            done = subprocess.run(
                [self.bridge.command[0], "--config_dir=",
                 "--trusted_proxies=" + bad], capture_output=True, text=True)
            self.assertIn("up to 50 addresses", done.stderr)

    def test_an_edge_proxy_chooses_only_the_address_and_the_scheme(self):
        self.put("web", self.ports[0], VHOST="a.test")
        self.put("admin", self.ports[1], VHOST="b.test",
                 BACKEND_NETWORK_ALLOWED_ACL="192.0.2.0/24")
        self.await_status(403, Host="b.test", **CLAIMED)
        self.relaunch(f"--edge_proxies={HOST},198.51.100.0/24")
        self.await_status(200, Host="b.test", **CLAIMED)
        self.assertEqual(self.forwarded(), {
            "x-forwarded-for": "192.0.2.1, " + HOST, "x-real-ip": "192.0.2.1",
            "x-forwarded-host": "a.test", "x-forwarded-proto": "https"})
        for chain, client in (
                ("192.0.2.1, 203.0.113.9", "203.0.113.9"),
                ("203.0.113.9, 192.0.2.1, 198.51.100.7", "192.0.2.1"),
                ("192.0.2.1, 192.0.2.1, unknown", HOST),
                ("192.0.2.1, 2001:db8::1", "2001:db8::1")):
            headers = {"x-forwarded-for": chain}
            self.assertEqual(self.ask(**headers).json["x-real-ip"], client)
            self.await_status(200 if client == "192.0.2.1" else 403,
                              Host="b.test", **headers)
        self.await_status(400, **{"x-forwarded-for": '", 203.0.113.9'})
        self.assertIn("http-keep-alive 20m",
                      (self.bridge.work / "haproxy.cfg").read_text())

    def test_an_allow_list_checks_the_visitor_behind_a_trusted_proxy(self):
        self.put("inner", self.ports[0], VHOST="a.test",
                 BACKEND_NETWORK_ALLOWED_ACL="127.0.0.0/8")
        self.put("proxied", self.ports[1], VHOST="b.test",
                 BACKEND_NETWORK_ALLOWED_ACL=HOST)
        self.relaunch("--trusted_proxies=" + HOST)
        self.await_status(403, **CLAIMED)
        self.await_status(200)
        self.await_status(200, Host="b.test", **CLAIMED)
        for status, header, value in (
                (403, "x-forwarded-for", "192.0.2.1"),
                (403, "x-forwarded-for", "127.0.0.9, 192.0.2.1"),
                (400, "x-forwarded-for", '", 192.0.2.1'),
                (403, "x-real-ip", "192.0.2.1"),
                (200, "x-forwarded-for", "127.0.0.9"),
                (200, "x-real-ip", "127.0.0.9")):
            self.assertEqual(self.ask(**{header: value}).status, status, value)
        self.assertIn("403", curl(
            "--interface", "127.0.0.9", "-H", "Host: b.test", "-H",
            "X-Forwarded-For: " + HOST,
            f"http://{HOST}:{self.bridge.http_port}"))

    def test_a_balancer_that_began_with_3_1_believes_no_client(self):
        self.bridge.shut_down()
        saved = self.bridge.work / "haproxy.cfg"
        saved.write_text(saved.read_text().replace("First started after", ""))
        self.put("web", self.ports[0], VHOST="a.test")
        self.relaunch()
        self.assertEqual(self.forwarded(), {
            "x-forwarded-for": HOST, "x-real-ip": HOST,
            "x-forwarded-host": "a.test", "x-forwarded-proto": "http"})

    def test_only_a_site_that_was_plain_is_served_without_its_certificate(self):
        self.bridge.command = [flag for flag in self.bridge.command
                               if not flag.startswith("--ssl_certs=")]
        self.relaunch()
        secure = {"ACME": "true", "REDIRECT_TO_HTTPS": "true"}
        self.put("old", self.ports[0], VHOST="a.test")
        self.await_status(200)
        self.put("old", self.ports[0], "2", drain=RELOAD_DRAIN, VHOST="a.test",
                 **secure)
        self.put("new", self.ports[1], VHOST="b.test", **secure)
        saved = self.bridge.work / "haproxy.cfg"
        await_true("both wait for a certificate",
                   lambda: saved.read_text().count("acl uncertified") == 2)
        for _ in range(2):
            await_true("the new site runs",
                       lambda: fetch(self.ports[1]).status == 200)
            reply = self.ask(Host="b.test")
            self.assertEqual((reply.status, reply.text),
                             (503, "This site has no certificate yet.\n"))
            self.await_status(200)
            self.relaunch()
            self.bridge.await_log("reloaded HAProxy")

    def test_no_spelling_of_a_path_avoids_its_password(self):
        self.put("web", self.ports[0], VHOST="a.test,b.test")
        self.put("admin", self.ports[1], "admin", VHOST="a.test", PATH="/admin",
                 BASIC_AUTH=USER, REQUEST_HEADERS="Authorization:\nX-A: 1",
                 RESPONSE_FIELDS="Server:\nX-B: 'a' \"$HOME\" #\\ %[src]")

        def login(text):
            return {"Authorization": "Basic " + base64.b64encode(text).decode()}

        self.await_status(200)
        self.await_status(401, "/admin", **login(b"ann:wrong"))
        self.await_status(200, "/admin", **login(b"ann:secret"))
        self.assertEqual(fetch(self.ports[1]).status, 401)
        for path in ("//admin", "/./admin", "/x/../admin", "/../admin",
                     "/%61dmin", "/x/%2E%2e/admin"):
            self.assertEqual(self.ask(path).status, 401, path)
            reply = self.ask(path, **login(b"ann:secret"))
            self.assertEqual(reply.json["path"], "/admin", path)
            self.assertEqual(self.ask(path, Host="b.test").json["path"], path)
        for path in ("/%2Fadmin", "/x/..%2fadmin", "/x/..;/admin", "/;a/admin",
                     "/\\admin", "/ADMIN", "/%%36%31dmin", "admin"):
            self.assertEqual(self.ask(path).status, 400, path)
        for path in "/a//b", "/a%2Fb;c", "/.a/..b/", "/a%20b?q=/../5%":
            self.assertEqual(self.ask(path).json["path"], path)
        self.assertEqual(reply.json["x-a"], "1")
        self.assertNotIn("authorization", reply.json)
        self.assertNotIn("server", reply.headers)
        self.assertEqual(reply.headers["x-b"], "'a' \"$HOME\" #\\ %[src]")

    def test_reloads_drop_no_request_over_http2(self):
        self.put("web", self.ports[0], VHOST=HOST, PATH="/a",
                 HTTP_BACKEND_PROXYPASS_PATH="/a")
        self.await_status(200, "/a", Host=HOST)
        url = f"https://{HOST}:{self.bridge.https_port}/%61/x"
        tls = ("--cacert", self.certificate)
        self.assertEqual(json.loads(curl(*tls, url))["path"], "/x")

        def reload_often():
            for n in range(6):
                count = self.bridge.count_in_log("reloaded HAProxy")
                self.put("other", self.ports[1], instances=0, VHOST=f"h{n}")
                self.bridge.await_log("reloaded HAProxy", count + 1)

        def post(*options):
            results = set()
            while not reloads.done():
                results.update(curl(
                    *tls, *options, "-d", "x", "-o", "/dev/null", "-w",
                    "%{http_version} %{http_code}\n", "--no-progress-meter",
                    url + "[1-100]").splitlines())
            return results

        with concurrent.futures.ThreadPoolExecutor() as pool:
            reloads = pool.submit(reload_often)
            clients = [pool.submit(post), pool.submit(post, "--rate", "50/s"),
                       pool.submit(post, "-H", "Pause: 0.02")]
        reloads.result()
        self.assertEqual([each.result() for each in clients], [{"2 200"}] * 3)

    def test_an_instance_can_ask_for_h2c_or_the_proxy_protocol(self):
        config = self.folder / "app.cfg"
        config.write_text(STRICT_SERVER)
        program = shutil.which("haproxy") or "/usr/sbin/haproxy"
        cases = list(zip(self.ports, (
            ("BACKEND_PROTOCOL", "h2c", "proto h2", HOST + " HTTP/2.0"),
            ("PROXY_PROTOCOL", "v1", "accept-proxy", "127.0.0.9 HTTP/1.1"),
            ("PROXY_PROTOCOL", "v2", "accept-proxy", "127.0.0.9 HTTP/1.1"))))
        for port, (key, value, option, _) in cases:
            self.deploy("PUT", "/v2/apps/" + value, {
                "cmd": f"exec {program} -f {config}", "env": {"OPTION": option},
                "cpus": 0.01, "mem": 64, "portDefinitions": [{"port": port}],
                "instances": 0,
                "labels": {"HAPROXY_GROUP": "external",
                           "HAPROXY_0_" + key: value}})
        self.bridge.await_log("reloaded HAProxy with 3")
        for _, (_, value, _, _) in cases:
            self.deploy("PUT", "/v2/apps/" + value, {"instances": 1})
        # The servers come first from the runtime API, and then from the file.
        for _ in range(2):
            for port, (_, _, _, answer) in cases:
                await_true(answer, lambda: answer == curl(
                    "--interface", "127.0.0.9", f"http://{HOST}:{port}"))
            self.relaunch()

    def test_ipv6_is_served_on_the_ports_that_are_free(self):
        try:
            taken = socket.create_server(("::1", self.ports[1]),
                                         family=socket.AF_INET6)
        except OSError:
            self.skipTest("this host has no IPv6")
        self.addCleanup(taken.close)
        self.bridge.shut_down()
        shutil.rmtree(self.bridge.work)
        self.put("web", self.ports[0], VHOST="a.test")
        self.put("half", self.ports[1])
        for _ in range(2):
            self.relaunch("--bind_address=0.0.0.0")
            self.await_status(200)
            await_true("IPv4", lambda: fetch(self.ports[1]).status == 200)
            for port in self.bridge.http_port, self.ports[0]:
                seen = curl("-gH", "Host: a.test", f"http://[::1]:{port}")
                self.assertEqual(json.loads(seen)["x-real-ip"], "::1")
        self.bridge.await_log(f"not serving port {self.ports[1]} over IPv6")
        for failure in "failed to reload", "did not start":
            self.assertEqual(self.bridge.count_in_log(failure), 0)


if __name__ == "__main__":
    unittest.main()

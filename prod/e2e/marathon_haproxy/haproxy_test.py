"""marathon-haproxy with Marathon, real tasks and Debian's HAProxy."""

import signal
import socket
import ssl
import subprocess
import unittest

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.marathon_haproxy.bridge import Load, fetch
from prod.e2e.marathon_haproxy.fixture import BridgeTest
from prod.local import http_client


class HaproxyTest(BridgeTest):
    def test_an_upgrade_under_load_loses_no_request(self):
        def deploy(revision):
            self.put("one", self.ports[0], revision, drain=None, MODE="tcp")
            self.put("two", self.ports[1], revision, 2, None, MODE="http")
            self.await_deployments()

        deploy("1")
        self.await_service(self.ports[0])
        self.await_service(self.ports[1], 2)
        self.bridge.await_log("reloaded HAProxy with 2 service ports")
        reloads = self.bridge.count_in_log("reloaded HAProxy")
        with Load(self.ports[:2], keep_alive=False) as fresh, \
                Load(self.ports[1:2], keep_alive=True) as kept:
            deploy("2")
        for load in fresh, kept:
            self.assertEqual(load.failures(), [])
            self.assertEqual(load.replies[0].json["revision"], "1")
            self.assertEqual(load.replies[-1].json["revision"], "2")
        self.assertEqual(self.bridge.count_in_log("reloaded HAProxy"), reloads)

    def test_an_idle_connection_outlasts_a_reload_and_the_old_instances(self):
        labels = {"VHOST": "a.test", "HTTP_BACKEND_PROXYPASS_PATH": "/v"}
        self.put("web", self.ports[0], "1", **labels)
        self.await_service(self.ports[0])
        tls = ssl.create_default_context(cafile=self.certificate)
        connections = [
            http_client.connect((HOST, port), timeout=30, tls=context)
            for port, context in ((self.ports[0], None),
                                  (self.bridge.http_port, None),
                                  (self.bridge.https_port, tls))]

        def post_on_each():
            replies = [http_client.exchange(each, "POST", "/v/v/x", b"x",
                                            {"Host": "a.test"}).json
                       for each in connections]
            self.assertEqual(
                [(each["scheme"], each["client"]) for each in replies],
                [("http", HOST), ("http", HOST), ("https", HOST)])
            return {(each["revision"], each["path"]) for each in replies}

        # This app takes the port and the host name once they are free.
        self.put("next", self.ports[1], "2", PORT=str(self.ports[0]), **labels)
        self.await_deployments()
        self.assertEqual(post_on_each(), {("1", "/v/x")})
        replaced = "Proxy web_%d stopped" % self.ports[0]
        earlier = self.bridge.count_in_log(replaced)
        self.call("DELETE", "/v2/apps/web?force=true")
        self.bridge.await_log(replaced, earlier + 1)
        await_true("the route has changed", lambda: all(
            '"revision": "2"' in fetch(self.ports[0]).text for _ in range(10)))
        self.assertEqual(post_on_each(), {("2", "/v/x")})
        for each in connections:
            each.close()

    def test_only_healthy_instances_get_traffic_and_keep_their_clients(self):
        self.put("web", self.ports[0], instances=2, STICKY="true")
        sick, well = self.await_service(self.ports[0], 2)
        first = fetch(self.ports[0])
        cookie = first.headers["set-cookie"].partition(";")[0]
        self.assertEqual(
            {fetch(self.ports[0], Cookie=cookie).json["port"]
             for _ in range(6)},
            {first.json["port"]})
        (self.folder / str(sick)).touch()
        self.assertEqual(self.await_service(self.ports[0], 1), {well})
        (self.folder / str(sick)).unlink()
        self.await_service(self.ports[0], 2)

    def test_virtual_hosts_paths_and_tls(self):
        http, https = self.bridge.http_port, self.bridge.https_port
        tls = ssl.create_default_context(cafile=self.certificate)
        self.put("site", self.ports[0], "site", VHOST="a.test,B.test",
                 BALANCE="source")
        self.put("api", self.ports[1], "api", VHOST="a.test", PATH="/v1.0",
                 HTTP_BACKEND_PROXYPASS_PATH="/v1.0", REDIRECT_TO_HTTPS="true",
                 USE_HSTS="true")
        self.put("closed", self.ports[2], VHOST="c.test",
                 BACKEND_NETWORK_ALLOWED_ACL="192.0.2.0/24")
        self.put("own-tls", self.ports[3], SSL_CERT=str(self.certificate),
                 BACKEND_NETWORK_ALLOWED_ACL="192.0.2.0/24, 127.0.0.0/8")
        self.await_service(self.ports[0])
        self.await_service(self.ports[1])
        await_true("TLS", lambda: fetch(self.ports[3], tls=tls).status == 200)

        site = fetch(http, "/x", Host="b.TEST:%d" % http).json
        self.assertEqual((site["revision"], site["scheme"]), ("site", "http"))
        api = fetch(https, "/v1.0/x?y", tls, Host="a.test")
        self.assertEqual([api.json[k] for k in ("revision", "path", "scheme")],
                         ["api", "/x?y", "https"])
        self.assertIn("strict-transport-security", api.headers)
        redirect = fetch(http, "/v1.0/x", Host="a.test")
        self.assertEqual(redirect.headers["location"],
                         "https://a.test:%d/v1.0/x" % https)
        self.assertEqual(fetch(http, "/v1.0", Host="b.test").json["revision"],
                         "site")
        self.assertEqual(fetch(http, Host="c.test").status, 403)
        self.assertEqual(fetch(self.ports[2]).status, 403)
        self.assertEqual(fetch(http, Host="unknown.test").status, 503)

    def test_a_request_that_crashes_an_instance_reaches_no_other(self):
        self.put("web", self.ports[0], instances=3)
        self.await_service(self.ports[0], 3)
        self.assertEqual(fetch(self.ports[0], "/crash").status, 502)
        self.assertEqual(len(list(self.folder.glob("crashed-*"))), 1)
        self.assertEqual([fetch(self.ports[0]).status for _ in range(4)],
                         [200] * 4)

    def test_a_bad_app_affects_no_other(self):
        self.put("web", self.ports[0], VHOST="a.test")
        self.await_service(self.ports[0])
        section = "\nlisten injected\n  bind %s:%d\n" % (HOST, self.ports[3])
        bad = [{key: value + section} for key, value in (
            ("VHOST", "b.test"), ("BALANCE", "leastconn"), ("MODE", "http"),
            ("BIND_ADDR", HOST), ("SSL_CERT", str(self.certificate)),
            ("BACKEND_HEAD", ""))]
        bad += [{"VHOST": "a.test"}, {"BIND_ADDR": "0.0.0.0"},
                {"PORT": str(self.bridge.stats_port)}]
        with socket.create_server((HOST, self.ports[2])):
            self.put("late", self.ports[2])
            for number, labels in enumerate(bad):
                self.put("x%d" % number, self.ports[1], instances=0, **labels)
                self.bridge.await_log("port 0 of /x%d: " % number)
            self.bridge.await_log("port 0 of /late: ")
        self.await_service(self.ports[2])
        self.assertEqual(fetch(self.ports[3]).status, 0)
        self.assertEqual(fetch(self.bridge.http_port, Host="a.test").status,
                         200)
        self.assertEqual(self.bridge.count_in_log("failed to reload"), 0)

    def test_a_port_that_changes_its_address_harms_no_other(self):
        self.bridge.shut_down()
        self.bridge.command = [
            flag for flag in self.bridge.command
            if not flag.startswith(("--bind_address", "--http", "--ssl"))
        ] + ["--bind_address=0.0.0.0", "--http_port=0", "--https_port=0"]
        self.bridge.launch()
        self.put("web", self.ports[0], BIND_ADDR=HOST)
        self.await_service(self.ports[0])
        self.put("web", self.ports[0], BIND_ADDR="192.0.2.1")
        self.bridge.await_log("not serving port %d" % self.ports[0])
        self.put("new", self.ports[1], BIND_ADDR=HOST)
        self.await_service(self.ports[1])
        self.put("web", self.ports[0], BIND_ADDR=HOST)
        self.await_service(self.ports[0])
        for count, labels in (2, {}), (1, {"BIND_ADDR": HOST}):
            self.put("web", self.ports[0], instances=count, **labels)
            await_true("the port has its new address", lambda: bool(labels) != (
                http_client.try_request(
                    ("127.0.0.9", self.ports[0]), "GET", "/").status == 200))
            self.await_service(self.ports[0], count)
            self.await_service(self.ports[1])
        self.assertEqual(self.bridge.count_in_log("failed to reload"), 0)

    def test_a_configuration_that_fails_its_check_is_not_loaded(self):
        self.put("web", self.ports[0])
        self.await_service(self.ports[0])
        good = self.certificate.read_text()
        self.certificate.write_text("half a certificate")
        self.put("new", self.ports[1])
        self.bridge.await_log("failed to reload HAProxy")
        self.put("web", self.ports[0], instances=2)
        self.await_service(self.ports[0], 2)
        self.assertEqual(fetch(self.ports[1]).status, 0)
        self.certificate.write_text(good)
        self.await_service(self.ports[1])

    def test_restarts_of_the_bridge_drop_no_request(self):
        self.put("web", self.ports[0])
        self.await_service(self.ports[0])
        with Load(self.ports[:1], keep_alive=False) as load, \
                Load(self.ports[:1], keep_alive=True) as kept:
            self.bridge.signal(signal.SIGHUP)
            self.bridge.await_reload_after_adoption(1)
            self.bridge.signal(signal.SIGKILL)
            await_true("the bridge dies", lambda: not self.bridge.running())
            self.bridge.launch()
            self.bridge.await_reload_after_adoption(2)
        self.assertEqual(load.failures() + kept.failures(), [])
        self.assertEqual(self.bridge.count_in_log("started HAProxy"), 1)
        # The request log has not overwritten the lines of the later runs.
        self.assertEqual(self.bridge.count_in_log("adopting the running"), 2)
        second = subprocess.run(self.bridge.command, capture_output=True,
                                text=True, timeout=60)
        self.assertIn("another marathon-haproxy uses it", second.stderr)
        with self.bridge.haproxy() as master:
            master.signal(signal.SIGTERM)
        await_true("the bridge exits too", lambda: not self.bridge.running())

    def test_the_last_configuration_stays_while_marathon_is_away(self):
        self.put("other", self.ports[1], VHOST="a.test")
        self.await_service(self.ports[1])
        self.put("web", self.ports[0])
        (port,) = self.await_service(self.ports[0])
        saved = self.bridge.work / "haproxy.cfg"
        await_true("it is saved", lambda: ":%d " % port in saved.read_text())
        marathon = self.cluster.frameworks[0]
        marathon.stop(grace=10)
        try:
            self.bridge.await_log("cannot follow Marathon at localhost")
            self.assertEqual(fetch(self.ports[0]).status, 200)
            self.bridge.stop(grace=20)
            self.assertEqual(fetch(self.ports[0]).status, 0)
            # Neither a failed start nor one taken port loses the others.
            with socket.create_server((HOST, self.bridge.http_port)):
                failed = subprocess.run(self.bridge.command, timeout=60,
                                        capture_output=True, text=True)
            self.assertIn("HAProxy did not start;", failed.stderr)
            with socket.create_server((HOST, self.ports[1])):
                self.bridge.launch()
            self.assertEqual(fetch(self.ports[0]).status, 200)
        finally:
            marathon.launch(self.cluster.bin, self.cluster.layout.url)
            await_true("Marathon serves", marathon.serves)
        self.put("web", self.ports[0], instances=2)
        self.await_service(self.ports[0], 2)
        self.await_service(self.ports[1])


if __name__ == "__main__":
    unittest.main()

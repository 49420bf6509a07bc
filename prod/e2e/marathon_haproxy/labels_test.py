"""marathon-lb's labels as people use them, with Debian's HAProxy."""

import shutil
import socket
import ssl
import unittest

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.marathon_haproxy.bridge import Load, fetch
from prod.e2e.marathon_haproxy.fixture import RELOAD_DRAIN, BridgeTest

TEMPLATES = {
    "FRONTEND_HEAD": """
frontend {backend}
  bind {bindAddr}:{servicePort}{sslCert}{bindOptions}
  mode {mode}
  http-request deny if {{ path /secret }}
""",
    "BIND_OPTIONS": "backlog 100",
    "BACKEND_HEAD": "backend {backend}\n  balance static-rr\n  mode {mode}\n",
    "BACKEND_HTTP_OPTIONS":
        "  http-request set-header X-Forwarded-Proto own if !{ ssl_fc }\n",
    "STICKY": "true",
    "BACKEND_STICKY_OPTIONS": "  cookie route insert indirect\n",
    "BACKEND_HTTP_HEALTHCHECK_OPTIONS":
        "  option httpchk GET {healthCheckPath}\n"
        "  timeout check {healthCheckTimeoutSeconds}s\n",
    "BACKEND_SERVER_HTTP_HEALTHCHECK_OPTIONS":
        "  check inter {healthCheckIntervalSeconds}s fall 30"
        "{healthCheckPortOptions}\n",
    "BACKEND_SERVER_OPTIONS":
        "  server {serverName} {host_ipv4}:{port} id {serverId} maxconn 50"
        "{cookieOptions}{healthCheckOptions}{otherOptions}\n",
}


class LabelsTest(BridgeTest):
    def revision_at(self, host):
        reply = fetch(self.bridge.http_port, Host=host)
        return reply.json["revision"] if reply.status == 200 else None

    def await_host(self, host, revision):
        await_true(host + " is served",
                   lambda: self.revision_at(host) == revision)

    def await_note(self, text, shown=True):
        """Waits until the source of `mesos apps` has `text`, or lacks it."""
        await_true("Marathon's notes change: " + text, lambda: shown == (
            text in self.call("GET", "/v2/quorate/apps").text))

    def test_harmless_labels_leave_the_port_served(self):
        self.put("web", self.ports[0], VHOST="", REDIRECT_TO_HTTPS="true",
                 PATH="/p", STICKEY="true", HAPROXY_1_ENABLED="false")
        self.put("tcp", self.ports[1], "tcp", VHOST="tcp.test", MODE="tcp")
        self.put("all", self.ports[2], "all", PORT=str(self.bridge.http_port))
        self.put("one", self.ports[3], "one", PORT=str(self.bridge.http_port),
                 VHOST="one.test")
        self.await_service(self.ports[0])
        # The HTTP health check has selected HTTP mode.
        self.assertEqual(fetch(self.ports[0]).json["client"], HOST)
        self.await_host("tcp.test", "tcp")
        self.assertIsNone(fetch(self.ports[1]).json["client"])
        self.await_host("one.test", "one")
        self.await_host("any.test", "all")

        fetch(self.ports[0], "/logged?x")
        self.bridge.await_log('"GET /logged?x HTTP/1.1"')
        self.assertIn(
            'haproxy_backend_http_requests_total{proxy="web_%d"}'
            % self.ports[0], fetch(self.bridge.stats_port, "/metrics").text)

    def test_a_served_app_keeps_its_claims_against_a_newcomer(self):
        self.put("shop", self.ports[0], "shop", VHOST="shop.test")
        self.await_host("shop.test", "shop")
        self.put("new", self.ports[0], "new", VHOST="shop.test,new.test")
        self.await_host("new.test", "new")
        # This makes /shop the app whose claims have changed last.
        self.put("shop", self.ports[0], "shop", drain="3",
                 VHOST="shop.test,new.test,more.test")
        self.await_host("more.test", "shop")
        self.await_deployments()
        reloads = self.bridge.count_in_log("reloaded HAProxy")
        self.relaunch()
        self.bridge.await_log("reloaded HAProxy", reloads + 1)
        self.assertEqual(self.revision_at("shop.test"), "shop")
        self.assertEqual(self.revision_at("new.test"), "new")
        self.assertEqual(fetch(self.ports[0]).json["revision"], "shop")
        self.call("DELETE", "/v2/apps/shop", status=200)
        self.await_host("shop.test", "new")

    def test_blue_hands_over_to_green_without_a_failure(self):
        def put(colour, service_port, day):
            self.put("web-" + colour, service_port, colour, drain=None,
                     PORT=str(self.ports[0]), HAPROXY_APP_ID="/web",
                     HAPROXY_DEPLOYMENT_GROUP="web",
                     HAPROXY_DEPLOYMENT_COLOUR=colour,
                     HAPROXY_DEPLOYMENT_ALT_PORT=str(self.ports[1]),
                     HAPROXY_DEPLOYMENT_STARTED_AT="2026-01-0%dT00:00" % day)

        put("blue", self.ports[0], 1)
        self.await_service(self.ports[0])
        with Load(self.ports[:1], keep_alive=False) as load:
            put("green", self.ports[1], 2)
            await_true("green gets traffic", lambda: any(
                "green" in reply.text for reply in load.replies[-10:]))
            self.await_deployments()
            self.deploy("DELETE", "/v2/apps/web-blue")
        self.assertEqual(load.failures(), [])
        self.assertEqual(load.replies[-1].json["revision"], "green")

    def test_a_pod_is_served(self):
        self.deploy("POST", "/v2/pods", {
            "id": "/pod",
            "labels": {"HAPROXY_GROUP": "external",
                       "HAPROXY_0_PORT": str(self.ports[0]),
                       "HAPROXY_0_VHOST": "pod.test",
                       "QUORATE_DRAIN_SECONDS": "0"},
            "containers": [{
                "name": "web", "resources": {"cpus": 0.01, "mem": 64},
                "exec": {"command": {"shell": self.command("pod")}},
                "endpoints": [{"name": "http", "hostPort": 0}]}]})
        self.await_service(self.ports[0])
        self.await_host("pod.test", "pod")
        self.deploy("DELETE", "/v2/pods/pod")
        await_true("the port closes", lambda: fetch(self.ports[0]).status == 0)

    def test_templates_need_the_flag_and_a_bad_one_affects_no_other(self):
        self.put("own", self.ports[0], drain=RELOAD_DRAIN, **TEMPLATES)
        self.put("bad", self.ports[1], instances=0, BACKEND_HEAD="no-such-word")
        self.await_note("which needs --allow_template_labels")
        self.assertEqual(fetch(self.ports[0]).status, 0)

        self.relaunch("--allow_template_labels=true")
        self.await_service(self.ports[0])
        reply = fetch(self.ports[0])
        self.assertEqual(reply.json["scheme"], "own")
        self.assertRegex(reply.headers["set-cookie"], "^route=.")
        self.assertEqual(fetch(self.ports[0], "/secret").status, 403)
        self.await_note("unknown keyword")
        self.put("plain", self.ports[2])
        with Load(self.ports[:1], keep_alive=False) as load:
            self.put("own", self.ports[0], "2", drain=RELOAD_DRAIN, **TEMPLATES)
            self.await_deployments()
        self.assertEqual(load.failures(), [])
        self.assertEqual(load.replies[-1].json["revision"], "2")
        self.await_service(self.ports[2])
        self.assertEqual(self.bridge.count_in_log("failed to reload"), 0)

        # The saved configuration starts although one frontend's port is taken.
        saved = self.bridge.work / "haproxy.cfg"
        self.assertIn("plain_", saved.read_text())
        self.bridge.shut_down()
        with socket.create_server((HOST, self.ports[0])):
            self.bridge.launch()
        self.assertEqual(self.bridge.count_in_log("did not start"), 0)

    def test_of_two_templates_that_clash_the_served_one_stays(self):
        self.relaunch("--allow_template_labels=true")
        head = "backend {backend}\n id 77\n"
        self.put("old", self.ports[0], BACKEND_HEAD=head)
        self.await_service(self.ports[0])
        self.put("new", self.ports[1], BACKEND_HEAD=head)
        self.await_note("not serving port 0 of /new")
        self.relaunch()
        self.put("plain", self.ports[2])
        self.await_service(self.ports[2])
        self.assertEqual([fetch(port).status for port in self.ports[:2]],
                         [200, 0])
        self.call("DELETE", "/v2/apps/old?force=true")
        self.await_service(self.ports[1])
        self.assertEqual(self.bridge.count_in_log("failed to reload"), 0)

    def test_only_an_app_without_a_host_is_the_default(self):
        http, https = self.bridge.http_port, self.bridge.https_port
        self.put("a", self.ports[0], PORT=str(http), VHOST="a.test",
                 PATH="/public")
        await_true("/a is served",
                   lambda: fetch(http, "/public", Host="a.test").status == 200)
        self.assertIsNone(self.revision_at("a.test"))
        self.assertIsNone(self.revision_at("b.test"))

        self.put("rest", self.ports[1], PORT=str(http),
                 REDIRECT_TO_HTTPS="true")
        tls = ssl.create_default_context(cafile=self.certificate)
        await_true("HTTPS",
                   lambda: fetch(https, tls=tls, Host="b.test").status == 200)
        self.assertEqual(fetch(http, "/x", Host="b.test").headers["location"],
                         "https://b.test:%d/x" % https)
        self.assertEqual(fetch(http, "/public", Host="a.test").status, 200)

    def test_marathon_shows_what_only_the_balancer_knows(self):
        taken = "not serving port %d" % self.ports[0]
        with socket.create_server((HOST, self.ports[0])):
            self.put("late", self.ports[0], instances=0)
            self.put("tls", self.ports[1], instances=0, SSL_CERT="/no.pem")
            self.await_note(taken)
            self.await_note("must be one of --ssl_certs")
        self.put("tls", self.ports[1], instances=0)
        self.await_note("must be one of --ssl_certs", shown=False)
        self.await_note(taken, shown=False)

    def test_many_certificates(self):
        copies = [str(shutil.copy(self.certificate, self.folder / f"{n}.pem"))
                  for n in range(40)]
        self.relaunch("--ssl_certs=" + ",".join(copies))
        self.put("web", self.ports[0], VHOST="a.test")
        tls = ssl.create_default_context(cafile=self.certificate)
        await_true("HTTPS", lambda: fetch(
            self.bridge.https_port, tls=tls, Host="a.test").status == 200)

    def test_a_balancer_without_any_listener_reloads(self):
        """mesos-local runs it so."""
        self.bridge.shut_down()
        reloads = self.bridge.count_in_log("reloaded HAProxy with 0")
        self.bridge.start([
            flag for flag in self.bridge.command
            if not flag.startswith(("--http", "--ssl", "--stats"))
        ] + ["--http_port=0", "--stats_port=0"])
        self.bridge.await_log("reloaded HAProxy with 0", reloads + 1)
        self.put("web", self.ports[0])
        self.await_service(self.ports[0])
        self.assertEqual(self.bridge.count_in_log("failed to reload"), 0)


if __name__ == "__main__":
    unittest.main()

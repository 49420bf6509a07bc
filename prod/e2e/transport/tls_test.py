"""TLS on real processes, with curl and openssl s_client as the clients."""
import json
import resource
import shutil
import socket
import time

from prod.e2e.harness.client import PROGRAMS
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.e2e.transport.pki import Authority, openssl
from prod.e2e.transport.tls_case import TlsCase, run


class ServerTest(TlsCase):
    def test_versions_and_plain_text(self):
        master = self.master(variables={
            **self.client,
            "LIBPROCESS_SSL_CERT_FILE": str(self.host.certificate),
            "LIBPROCESS_SSL_KEY_FILE": str(self.host.key)})
        self.await_leading(master)
        self.assertIn("version", self.get(master, "/state"))
        for flag, name in (("-tls1_2", "TLSv1.2"), ("-tls1_3", "TLSv1.3")):
            result = self.s_client(master, flag)
            self.assertEqual(result.returncode, 0, result.stderr)
            self.assertIn(f"New, {name}", result.stdout)
        old = self.s_client(master, "-tls1_1", "-cipher", "ALL:@SECLEVEL=0")
        self.assertIn("alert protocol version", old.stderr)

        plain = self.curl(f"http://{master.address}/state")
        self.assertNotEqual(plain.returncode, 0)
        self.assertIn("use https://", plain.stdout)
        master.await_log("requires TLS, but the client sent plain text")
        self.assertIn("the peer requires TLS", self.members(master).stderr)

    def test_client_certificates(self):
        master = self.master(*self.tls, "--ssl_require_client_cert")
        self.await_serving(master, *self.ca.issue("ops").curl_flags())
        expired = self.ca.issue("expired", days=-1)
        foreign = Authority(self.directory / "other").issue("foreign")
        for flags, line in (
                ([], "requires a client certificate"),
                (expired.curl_flags(), "certificate has expired"),
                (foreign.curl_flags(), "unable to get local issuer")):
            self.assertIsNone(self.get(master, "/version", *flags))
            master.await_log(line)
        result = self.s_client(master, "-tls1_2", "-cert", expired.certificate,
                               "-key", expired.key)
        self.assertIn("alert certificate expired", result.stderr)

    def test_the_end_of_a_certificate_is_announced(self):
        def days_left(master):
            end = self.get(master, "/metrics/snapshot")[
                "tls/certificate_expiry_time_secs"]
            return round((end - time.time()) / 86400)

        warning = f"{self.host.certificate} expires at"
        master = self.master(*self.tls)
        self.await_leading(master)
        master.await_log(warning)
        self.assertEqual(days_left(master), 2)
        quorum = run(PROGRAMS / "mesos", "quorum", f"--master={master.address}",
                     variables=self.client)
        self.assertEqual(quorum.returncode, 0, quorum)
        self.assertIn(warning, " ".join(quorum.stdout.split()))

        expired = self.ca.issue("expired", days=-1)
        for program, flags in (("mesos-master", []),
                               ("mesos-agent", ["--master=127.0.0.1:1"]),
                               ("marathon", ["--master=127.0.0.1:1"])):
            checked = run(PROGRAMS / program, "--check_config", *flags,
                          f"--work_dir={self.directory}/unused",
                          *self.ca.flags(), *expired.flags())
            self.assertIn("expired.pem has expired at", checked.stderr)

        # The authority, which lasts for 30 days, now ends first.
        renewed = self.ca.issue("renewed", days=100)
        shutil.copy(renewed.certificate, self.host.certificate)
        shutil.copy(renewed.key, self.host.key)
        self.assertEqual(days_left(master), 30)
        self.assertIn("authority CN=ca", str(self.get(master, "/quorum")))

    def test_unfinished_handshakes_make_room_for_new_ones(self):
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        # AddressSanitizer reserves terabytes of address space.
        sanitized = b"__asan_init" in (PROGRAMS / "mesos-master").read_bytes()
        limit = "unlimited" if sanitized else 2 << 30
        master = self.master(*self.tls, wrapper=("prlimit", f"--as={limit}"))
        self.await_serving(master)
        # A record with the start of a ClientHello that announces 128 KiB.
        start = bytes.fromhex("1603010004" "01020000")
        for _ in range(4200):
            client = socket.create_connection((HOST, master.port))
            self.enterContext(client).sendall(start)
        master.await_log("too many TLS handshakes are unfinished")
        self.await_serving(master)

    def test_certificates_are_reloaded(self):
        master = self.master(*self.tls)
        self.await_serving(master)
        renewed = self.ca.issue("renewed")
        # Until its key follows, the new certificate cannot be used.
        shutil.copy(renewed.certificate, self.host.certificate)
        self.assertIn("CN = host", self.s_client(master).stdout)
        master.await_log("keeping the previous TLS certificates")
        shutil.copy(renewed.key, self.host.key)
        self.assertIn("CN = renewed", self.s_client(master).stdout)

    def test_bad_settings_are_refused(self):
        other = self.ca.issue("other")
        for flags, text in (
                (["--ssl_enabled"], "needs --ssl_cert_file"),
                (["--ssl_require_link_cert"], "needs --ssl_enabled"),
                (["--ssl_require_client_cert"], "needs --ssl_enabled"),
                (["--ssl_enabled", *self.host.flags(),
                  "--ssl_require_client_cert"], "needs --ssl_ca_file"),
                (["--ssl_enabled", *self.host.flags(), "--ssl_ca_file=/none"],
                 "No such file"),
                (["--ssl_enabled", self.host.flags()[0], other.flags()[1]],
                 "key values mismatch"),
                ([*self.tls, "--ssl_ciphers=nonsense"], "selects no cipher")):
            result = run(PROGRAMS / "mesos-master", "--check_config",
                         f"--work_dir={self.directory}/w", *flags)
            self.assertEqual(result.returncode, 1, flags)
            self.assertIn(text, result.stderr)


class ClientTest(TlsCase):
    def test_the_server_is_verified(self):
        foreign = Authority(self.directory / "other")
        for identity, text in (
                (self.ca.issue("expired", days=-1), "certificate has expired"),
                (foreign.issue("foreign"), "is not trusted"),
                (self.ca.issue("far", "IP:127.0.0.9"), "is for another host"),
                (self.ca.issue("named", "DNS:localhost"), None)):
            master = self.master(*self.ca.flags(), *identity.flags())
            self.await_leading(master)
            result = self.members(master, variables=self.client)
            self.assertEqual(result.returncode, 1 if text else 0, result.stderr)
            self.assertIn(text or "", result.stderr)
            master.stop()

    def test_a_plain_server_needs_downgrade(self):
        master = self.master()
        self.await_leading(master)
        self.assertIn("did not answer with TLS",
                      self.members(master, variables=self.client).stderr)
        result = self.members(master, "--ssl_support_downgrade",
                              variables=self.client)
        self.assertEqual(result.returncode, 0, result.stderr)


class ClusterTest(TlsCase):
    def test_links_need_certificates_and_credentials(self):
        replica = self.write("replica", b"replica s3cret\n")
        master = self.master(*self.tls, "--ssl_require_link_cert",
                             f"--replica_credential={replica}",
                             "--authenticate_replicas")
        self.await_leading(master)
        self.assertIsNotNone(self.get(master, "/version"))
        wrong = self.write("wrong", b"replica guess\n")
        for flags, text in (
                (self.ca.flags(), "requires a client certificate"),
                (self.tls, "authentication is required"),
                ([*self.tls, f"--replica_credential={wrong}"], "wrong secret")):
            self.assertIn(text, self.members(master, *flags).stderr)
            master.await_log(text)
        result = self.members(master, *self.tls,
                              f"--replica_credential={replica}")
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_a_checked_task_runs_under_mutual_tls(self):
        mutual = [*self.tls, "--ssl_require_client_cert"]
        master = self.master(*mutual)
        agent = self.agent(f"--master={master.address}", *mutual,
                           "--resources=cpus:1;mem:256")
        port = free_base_port(1)
        served = self.directory / "served"
        # The check is plain HTTP, and the task ends once it has seen one.
        task = {
            "name": "t", "task_id": {"value": "t"}, "agent_id": {"value": ""},
            "resources": [{"name": name, "type": "SCALAR",
                           "scalar": {"value": value}}
                          for name, value in (("cpus", 0.1), ("mem", 64))],
            "command": {"value": (
                f"env > {self.directory}/env; "
                f"python3 -m http.server -b {HOST} {port} 2> {served} & "
                f"until grep -q ' 200 ' {served}; do sleep 0.1; done; "
                "kill $!")},
            "health_check": {"type": "HTTP", "http": {"port": port},
                             "delay_seconds": 0, "interval_seconds": 0.2,
                             "grace_period_seconds": 60}}
        result = run(PROGRAMS / "mesos-execute", f"--master={master.address}",
                     f"--task={json.dumps(task)}", *self.tls)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        self.assertNotRegex((self.directory / "env").read_text(), "SSL|CERT")

        # The executor of a pod also calls the agent's operator API.
        del task["health_check"]
        task["command"] = {"value": "true"}
        result = run(PROGRAMS / "mesos-execute", f"--master={master.address}",
                     f"--task_group={json.dumps({'tasks': [task]})}", *self.tls)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

        # Without a certificate, this machine gets only what executors need.
        self.assertIsNotNone(self.get(agent, "/state", *self.host.curl_flags()))
        for path, post in (("/state", []),
                           ("/api/v1", ["--json", '{"type":"GET_STATE"}'])):
            refused = self.curl(f"https://{agent.address}{path}", *post)
            self.assertIn("requires a client certificate", refused.stdout)
        self.assertIn("use https://", self.curl(
            f"http://{agent.address}/api/v1/executor", "--json", "{}").stdout)

    def test_plain_executors_get_only_their_api(self):
        agent = self.agent(f"--master={HOST}:{free_base_port(1)}", *self.tls,
                           "--ssl_allow_plain_executors")
        self.await_serving(agent)
        # The agent refuses executors until it has recovered.
        api = f"http://{agent.address}/api/v1/executor"
        await_true("the executor API answers", lambda: (
            "Missing required fields" in self.curl(api, "--json", "{}").stdout))
        self.assertIn("403", self.curl(f"http://{agent.address}/state").stderr)
        # A path that is built from MESOS_SLAVE_PID may hold a token.
        refused = self.curl(f"http://{agent.address}/slave(1)~TOKEN1/state")
        self.assertIn("403", refused.stderr)
        self.assertNotIn("TOKEN1", agent.log())

    def test_a_backup_uses_the_address_in_the_certificate(self):
        identity = self.ca.issue("marathon", hosts="IP:127.0.0.2")
        flags = [*self.ca.flags(), *identity.flags(),
                 f"--work_dir={self.directory}/marathon"]
        master = self.master(*self.tls)
        port = free_base_port(1)
        self.start("marathon", [
            f"--master={master.address}", "--hostname=127.0.0.2",
            f"--http_port={port}", *flags], port)
        await_true("Marathon leads", lambda: self.curl(
            f"https://127.0.0.2:{port}/v2/leader").returncode == 0)
        done = run(PROGRAMS / "marathon", "backup", self.directory / "backup",
                   *flags)
        self.assertIn("Saved", done.stdout, done.stderr)

    def test_marathon_with_a_keystore(self):
        keystore = self.directory / "keystore.p12"
        openssl("pkcs12", "-export", "-in", self.host.certificate, "-inkey",
                self.host.key, "-passout", "pass:pw", "-out", keystore)
        master = self.master()
        port = free_base_port(2)
        marathon = self.start("marathon", [
            f"--master={master.address}", f"--http_address={HOST}",
            f"--hostname={HOST}", f"--http_port={port}",
            f"--https_port={port + 1}", "--work_dir=marathon", "--disable_http",
            f"--ssl_keystore_path={keystore}", "--ssl_keystore_password=pw"],
            port + 1)
        await_true("Marathon subscribes",
                   lambda: (self.get(marathon, "/v2/info") or {}).get(
                       "frameworkId"))
        self.assertIn("use https://",
                      self.curl(f"http://{HOST}:{port}/ping").stdout)
        self.assertRegex(master.request("/state")["frameworks"][0]["webui_url"],
                         "^https://")

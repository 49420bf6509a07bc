"""When a member of the PostgreSQL example may start Patroni."""

import http.server
import json
import pathlib
import subprocess
import sys
import tempfile
import threading
import unittest

from prod.e2e.harness.harness import free_base_port

PORTS = [free_base_port(1) for _ in range(3)]
MEMBERS = [f"127.0.0.1:{port}" for port in PORTS]


class Patroni(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        role = self.server.role
        self.send_response(200 if role == "master" else 503)
        self.end_headers()
        self.wfile.write(json.dumps({"role": role}).encode())


class AwaitPeersTest(unittest.TestCase):
    def setUp(self):
        self.data = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, index):
        member = self.enterContext(subprocess.Popen(
            [sys.executable, "prod/examples/postgres/await_peers.py", self.data,
             MEMBERS[index], *MEMBERS], stderr=subprocess.PIPE, text=True))
        self.addCleanup(member.kill)
        return member

    def patroni(self, port, role):
        server = self.enterContext(
            http.server.HTTPServer(("127.0.0.1", port), Patroni))
        server.role = role
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return server

    def assert_waits(self, member, reason):
        self.assertTrue(any(reason in line for line in member.stderr))

    def test_two_empty_members_wait_for_the_one_with_data(self):
        first, second = self.start(0), self.start(1)
        self.assert_waits(first, f"'empty', '{MEMBERS[2]}': 'no answer")
        survivor = self.patroni(PORTS[2], "replica")
        self.assert_waits(first, "has data")
        survivor.role = "master"
        self.assertEqual((first.wait(60), second.wait(60)), (0, 0))

    def test_empty_members_found_a_database(self):
        for port in PORTS[1:]:
            self.patroni(port, "uninitialized")
        self.assertEqual(self.start(0).wait(60), 0)

    def test_a_member_with_data_waits_for_nobody(self):
        (self.data / "global").mkdir()
        (self.data / "global/pg_control").touch()
        self.assertEqual(self.start(0).wait(60), 0)


class ParameterTest(unittest.TestCase):
    def check(self, line):
        """Runs the service's command up to where it reads the password."""
        example = pathlib.Path("prod/examples/postgres")
        script = (example / "compose.yaml").read_text().split("- |\n")[1]
        script = script.split("password=")[0].replace("$$", "$")
        return subprocess.run(
            ["sh", "-ec", script.replace("/etc/patroni.yaml", "-")],
            input=(example / "patroni.yaml").read_text() + f"    {line}\n",
            capture_output=True, text=True, check=False)

    def test_only_a_parameter_that_patroni_ignores_is_refused(self):
        self.assertEqual(self.check("hot_standby_feedback: on").returncode, 0)
        refused = self.check("wal_level: logical")
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stderr, "wal_level.*\n.*edit-config")


if __name__ == "__main__":
    unittest.main()

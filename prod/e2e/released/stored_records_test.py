"""Marathon and Chronos open the stores of a host from `mesos init`.

This is the part of stored_host_test that needs neither root nor a host.
"""

import json
import pathlib
import subprocess
import tempfile
import unittest

from prod.e2e.formats import answers
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.released import records
from prod.local import frameworks, http_client

KEY = "etc/mesos-security/marathon/certificates.key"


class StoredRecordsTest(unittest.TestCase):
    def start(self, name, folder, *flags):
        """Without a master, nothing changes the state after it is loaded."""
        port = free_base_port(2)
        framework = frameworks.Framework(name, folder / name, port)
        self.addCleanup(framework.stop, 5)
        framework.start([
            str(RUNFILES / "prod" / name), "--config_dir=",
            f"--master={HOST}:{port + 1}", "--http_address=" + HOST,
            f"--http_port={port}", f"--work_dir={folder}/var/lib/{name}",
            *flags])
        await_true(name + " serves", framework.serves)
        return HOST, port

    def check(self, release):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(
            ["tar", "-C", folder, "--no-same-owner", "-xf",
             RUNFILES / f"prod/e2e/released/host-{release}.tar.xz",
             "root/answers.json", "var/lib/marathon", "var/lib/chronos", KEY],
            check=True)
        servers = {
            records.MARATHON: self.start(
                "marathon", folder, f"--certificates_key={folder / KEY}"),
            records.CHRONOS: self.start("chronos", folder)}
        answers.assert_kept(
            [each for each in records.OF_RELEASE[release]
             if each.port in servers],
            json.loads((folder / "root/answers.json").read_text()),
            lambda port, path: http_client.call(servers[port], "GET", path))
        return servers

    def test_3_1(self):
        self.check("3.1")

    def test_3_2(self):
        self.check("3.2")

    def test_3_3(self):
        self.check("3.3")

    def test_3_4(self):
        self.check_with_failures("3.4")

    def test_3_5(self):
        self.check_with_failures("3.5")

    def check_with_failures(self, release):
        marathon = self.check(release)[records.MARATHON]
        apps = http_client.call(marathon, "GET", records.VERDICTS.path)["apps"]
        self.assertEqual(
            [app["verdict"] for app in apps if app["id"] == "/forum/web"],
            [{"state": "failed", "cause": "no_port"}])
        source = http_client.call(marathon, "GET", "/v2/quorate/sources/blog")
        self.assertIn("Command exited with status 1", source["error"])

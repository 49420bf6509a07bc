"""`./dev release` for this architecture, and a fresh host that installs it."""

import re
import shutil
import subprocess
import sys
import unittest

from prod.packaging.deb import repository, testing
from prod.e2e.harness.harness import RUNFILES
from prod.e2e.packages import founded, machine, support

URL = "http://10.0.2.1/quorate"
APT_FILES = "find /etc/apt -type f | sort | xargs sha256sum"


class InstallationTest(unittest.TestCase):
    def release(self, output):
        with testing.signing_key() as key:
            return subprocess.check_output(
                [sys.executable, "-m", "prod.packaging.deb.release",
                 "--key=" + key,
                 "--output=%s" % output, "--native-only", "--fast",
                 "--binaries=%s" % (RUNFILES / "prod")], text=True)

    def serve(self, site, directory):
        server = self.enterContext(subprocess.Popen(
            site.network.host("repository", "10.0.2.1").argv(
                ["busybox", "httpd", "-f", "-h", str(directory)])))
        self.addCleanup(server.kill)

    def test_a_host_needs_only_the_url(self):
        site = self.enterContext(founded.Site())
        served = site.directory / "served"
        printed = self.release(served / "quorate")
        command = printed.splitlines()[-1].replace("URL", URL)
        # The same packages, signed by somebody else.
        with testing.signing_key() as key:
            repository.publish(list(served.glob("quorate/pool/quorate_*.deb")),
                               served / "foreign", key)
        shutil.copy(served / "quorate/install.sh", served / "foreign")
        self.serve(site, served)
        host = site.boot(1, packages=[])
        support.eventually(lambda: host.run(f"curl -fsSO {URL}/install.sh"))

        before = host.run(APT_FILES)
        for script, message in (
                ("sh install.sh", "give the repository's URL"),
                (f"sh install.sh {URL}/missing", "Nothing was changed"),
                (command.replace("quorate", "foreign"), "Nothing was changed"),
                (command + " quorate-al", "no package quorate-al for"),
                (f"setpriv --reuid=1 sh -s {URL} <install.sh", "with sudo")):
            with self.subTest(script), self.assertRaisesRegex(
                    machine.CommandError, message):
                host.run(script)
        self.assertEqual(host.run(APT_FILES), before)

        # A new cloud server updates its lists by itself.
        self.assertIn("Waiting for another apt", host.run(f"""
            perl -MFcntl -e 'open F, ">/var/lib/apt/lists/lock";
              $lock = pack "s x30", F_WRLCK; fcntl F, F_SETLK, $lock or die;
              sleep 1 until -e "/etc/apt/sources.list.d/quorate.list";
              sleep 3' &
            {command}"""))
        self.assertIn("Quorate is installed", host.run(command))
        self.assertEqual(host.run("dpkg-query -Wf '${Version}' quorate-all"),
                         re.search(r"Version (\S+)", printed)[1])
        host.run("mesos init")
        support.eventually(lambda: host.run("mesos status"))

        checked = host.run(f"""
            mkdir download; cd download
            curl -fsS --remote-name-all {URL}/SHA256SUMS {URL}/SHA256SUMS.asc
            gpgv --keyring /etc/apt/keyrings/quorate.gpg SHA256SUMS{{.asc,}}
            for file in $(cut -d' ' -f3 SHA256SUMS); do
              curl -fsS --create-dirs -o $file {URL}/$file
            done
            sha256sum --check SHA256SUMS""")
        for name in r"-linux-\w+\.tar\.gz", r"-image-\w+\.tar", r"_all\.deb":
            self.assertRegex(checked, name + ": OK")

"""`./dev up --demo` from a clone of the last commit, on Debian 13 and in the
build container. Each case installs the packages and builds the programs."""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import unittest

from prod.e2e.formats import released
from prod.e2e.harness import hosts
from prod.e2e.harness.harness import free_base_port
from prod.e2e.packages import debian_trees, fresh_machine, machine, support
from prod.local import http_client

AUTHORITIES = "usr/local/share/ca-certificates"
SECONDS = 7200


class SystemTest(unittest.TestCase):
    def setUp(self):
        support.require_root()
        self.directory = self.enterContext(debian_trees.scratch_directory())
        self.ui = port = free_base_port(11)
        self.site = port + 9
        self.up = (
            f"./dev up --demo --base-port={port} --marathon-port={port + 6} "
            f"--chronos-port=0 --haproxy-port={port + 7} --dns-port=0 "
            f"--demo-port={self.site}")

    def assert_answers(self):
        self.assertIn("version 1. This is visit", http_client.fetch(
            f"http://127.0.0.1:{self.site}/").text)
        self.assertIn("<html", http_client.fetch(
            f"http://127.0.0.1:{self.ui}/").text)


class Debian13Test(SystemTest):
    def test_a_user_with_sudo_builds_and_runs_the_demo(self):
        host = self.enterContext(contextlib.closing(machine.Machine(
            "trixie", debian_trees.fresh("trixie"), self.directory)))
        fresh_machine.clone(host, released.CHECKOUT, cold=True)
        host.run("""
            apt-get install -y sudo; useradd --create-home ann
            echo 'ann ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ann
            mv quorate ~ann; chown -R ann: ~ann""")

        def as_ann(script):
            return host.run("runuser --login ann -c " + shlex.quote(
                "set -e; cd quorate; " + script), SECONDS)

        # While the host shares this machine's network, its root cannot run
        # containers.
        self.assertIn("root lacks CAP_NET_ADMIN", as_ann(self.up))
        self.assert_answers()
        as_ann("./dev down --wipe")

        host.power_off()
        hosts.require()
        host.boot(hosts.Network().host(host.name).path)
        self.assertNotRegex(host.run("ss -Hltnp"), "registry|haproxy|unbound")
        printed = as_ann("./dev up --demo --secure --dns-forwarders=none")
        self.assertIn("Hello from demo-web-", printed)
        enter, upgrade, _, failover = re.findall(
            r"(?:^      .*\n)+", printed.partition("The demo is up")[2], re.M)
        self.assertIn("version 2", as_ann(enter + upgrade))
        as_ann(failover.splitlines()[0])
        self.assertIn("stopped marathon", as_ann("./dev down --wipe"))
        self.assertEqual(host.run("find ~ann -user root"), "")


class ContainerTest(SystemTest):
    def shell(self, script):
        return subprocess.check_output(
            ["bash", "-ec", script], cwd=self.directory / "clone", text=True,
            stdin=subprocess.DEVNULL, env=self.variables, timeout=SECONDS)

    def prepare_podman(self):
        """It gets a store of its own, and changes no rule of the firewall."""
        own = self.directory
        (own / "storage.conf").write_text(
            f'[storage]\ndriver = "overlay"\n'
            f'graphroot = "{own}/store"\nrunroot = "{own}/run"\n')
        (own / "containers.conf").write_text(
            '[containers]\nnetns = "host"\ndefault_ulimits = []\n'
            '[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "none"\n'
            # crun refuses a machine with both versions of cgroups.
            f'runtime = "runc"\ntmp_dir = "{own}/tmp"\n')
        self.variables = {
            "PATH": "/usr/sbin:" + os.defpath, "HOME": str(own),
            "CONTAINERS_STORAGE_CONF": str(own / "storage.conf"),
            "CONTAINERS_CONF": str(own / "containers.conf"),
            "QUORATE_CONTAINER": "podman",
            "QUORATE_CONTAINER_BASE": "localhost/debootstrap",
            "QUORATE_CONTAINER_FLAGS": "--network=slirp4netns",
            "QUORATE_CONTAINER_PORTS": f"{self.ui} {self.site}"}
        self.addCleanup(self.shell, "podman rm --all --force")

    def import_base(self):
        root = self.directory / "base"
        subprocess.run(["cp", "-a", *debian_trees.fresh("host"), root],
                       check=True)
        (root / "etc/apt/sources.list").write_text(fresh_machine.SOURCES)
        # npm's registry may be behind a proxy with a local authority.
        for file in pathlib.Path("/", AUTHORITIES).glob("*.crt"):
            shutil.copy(file, root / AUTHORITIES)
        self.shell("chroot ../base update-ca-certificates; tar -C ../base -c . "
                   "| podman import --quiet - localhost/debootstrap")

    def test_the_demo_answers_on_the_hosts_loopback_address(self):
        clone = self.directory / "clone"
        subprocess.run(["git", "clone", "--quiet", "--no-hardlinks",
                        released.CHECKOUT, clone], check=True)
        subprocess.run(["chown", "-R", "1234:1234", clone], check=True)
        self.prepare_podman()
        self.import_base()

        self.assertIn("--privileged", self.shell(self.up))
        self.assert_answers()
        self.assertEqual((clone / ".local/env").stat().st_uid, 1234)
        self.assertIn("stopped marathon", self.shell("./dev down --wipe"))
        self.assertEqual(self.shell("podman ps --all --quiet"), "")
        self.assertIn("bazel", self.shell(
            ".devcontainer/enter.sh sh -c 'ls ~/.cache/quorate'"))

"""Tests that process tests cannot take each other's ports."""

import os
import socket
import subprocess
import sys
import unittest

from prod.e2e.harness import rights

SCRIPT = "prod/e2e/harness/own_network.sh"


class OwnNetworkTest(unittest.TestCase):
    def test_a_port_that_is_taken_outside_is_free_inside(self):
        if not rights.has("networks"):
            rights.require("user-namespaces")
        subprocess.run([SCRIPT, "--probe"], check=True)
        address = self.enterContext(
            socket.create_server(("127.0.0.1", 0))).getsockname()
        output = subprocess.check_output([
            SCRIPT, sys.executable, "-c",
            f"import os, socket; server = socket.create_server({address}); "
            f"socket.create_connection({address}); print(os.getuid())"])
        self.assertEqual(int(output), os.getuid())

    def test_the_exit_status_is_the_commands(self):
        done = subprocess.run([SCRIPT, "sh", "-c", "exit 7"])
        self.assertEqual(done.returncode, 7)

    def read_settings(self, capabilities):
        """Reads installed settings inside the script, and then outside."""
        return subprocess.run(["unshare", "--mount", "sh", "-ec", f"""
            mount -n -t tmpfs none /etc/default
            mkdir /etc/default/mesos.d
            echo kept | tee /etc/default/mesos > /etc/default/mesos.d/master
            setpriv --inh-caps=-all --bounding-set={capabilities} {SCRIPT} \
                sh -ec 'cat /etc/default/mesos; ls /etc/default/mesos.d'
            cat /etc/default/mesos"""], capture_output=True, text=True)

    @rights.needs("mounts")
    def test_the_settings_of_an_installed_agent_are_hidden(self):
        for capabilities in "+sys_admin", "-net_admin":
            done = self.read_settings(capabilities)
            self.assertEqual(done.stdout, "kept\n", done.stderr)

    @rights.needs("mounts")
    def test_settings_that_cannot_be_hidden_stop_the_command(self):
        done = self.read_settings("-sys_admin")
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("could use the cluster of /etc/", done.stderr)

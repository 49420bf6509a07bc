"""The web UI in Debian's Firefox, which Playwright cannot drive."""

import contextlib
import json
import os
import socket
import subprocess
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import (HOST, RUNFILES, await_true,
                                      free_base_port, new_folder)
from prod.local import cluster as local
from prod.local import http_client


@rights.needs("networks")
class FirefoxTest(unittest.TestCase):
    """Speaks Firefox's own Marionette, as Debian 12 has no geckodriver."""

    def setUp(self):
        self.assertEqual(
            subprocess.check_output(["ip", "route"], text=True), "",
            "Firefox calls Mozilla's servers; run this in own_network.sh")
        profile = new_folder()
        (profile / "user.js").write_text(
            'user_pref("marionette.port", 0);\n'
            'user_pref("network.dns.disabled", true);\n')
        firefox = self.enterContext(subprocess.Popen(
            ["firefox-esr", "--headless", "--marionette", "--profile", profile],
            env={"PATH": os.environ["PATH"], "HOME": str(profile)}))
        self.addCleanup(firefox.kill)
        port = profile / "MarionetteActivePort"
        await_true("Firefox", lambda: port.exists() and port.read_text(), 120)
        self.connection = self.enterContext(
            socket.create_connection((HOST, int(port.read_text())), 120))
        self.replies = self.enterContext(self.connection.makefile("rb"))
        self.receive()  # The greeting.
        self.call("NewSession")
        self.call("SetTimeouts", implicit=60_000)
        self.call("SetWindowRect", width=1360, height=900)

    def receive(self):
        """A message is its length, a colon and JSON."""
        length = b""
        while (byte := self.replies.read(1)) != b":":
            self.assertTrue(byte, "Firefox has ended")
            length += byte
        return json.loads(self.replies.read(int(length)))

    def call(self, command, **arguments):
        text = json.dumps([0, 1, "WebDriver:" + command, arguments])
        self.connection.sendall(f"{len(text)}:{text}".encode())
        _, _, error, result = self.receive()
        if error:
            self.fail(f"{command}: {error['message']}")
        return result.get("value")

    def see(self, xpath):
        """Waits for an element, and returns its id."""
        with contextlib.suppress(AssertionError):
            found = self.call("FindElement", using="xpath", value=xpath)
            return next(iter(found.values()))
        self.fail(f"no {xpath} in {self.call('GetPageSource')}")

    def click(self, xpath):
        self.call("ElementClick", id=self.see(xpath))

    def go(self, section):
        self.click(f"//nav[@aria-label='Main']//a[text()='{section}']")
        self.see(f"//h1[.='{section}']")

    def walk(self, url):
        self.call("Navigate", url=url)
        self.see("//section[@aria-label='/web']//*[.='1/1']")
        self.see("//aside//span[.='Live']")
        self.go("Hosts")
        self.see("//main//tr//*[.='Active']")
        self.see("//nav/details[@open]")
        for section in "Tasks", "Apps":
            self.go(section)
            self.see("//main//tr[contains(., 'web')]//*[.='Running']")
        self.click("//main//tr//a[.='web']")
        self.see("//main//*[.='1 of 1 instance running']")
        self.click("//main//button[.='Suspend']")
        self.click("//dialog[@open]//button[.='Suspend']")
        self.see("//main/header/*[.='Suspended']")

    def test_an_app_is_shown_and_suspended(self):
        base = free_base_port(3)
        layout = local.Layout(masters=1, agents=1, base_port=base,
                              marathon_port=base + 2)
        cluster = local.LocalCluster(
            new_folder() / "cluster", RUNFILES / "prod", layout,
            with_frameworks=("marathon",))
        self.addCleanup(cluster.down)
        cluster.up()
        master, apps = (HOST, base), "/ui/marathon/v2/apps"
        await_true("Marathon to register", lambda: http_client.request(
            master, "GET", apps).status == 200)
        marathon = (HOST, layout.marathon_port)
        http_client.call(marathon, "POST", "/v2/apps", {
            "id": "/web", "cmd": "exec sleep 600", "cpus": 0.1, "mem": 32})
        self.walk(cluster.access.url(base) + "/")
        await_true("the task's end", lambda: not http_client.call(
            marathon, "GET", "/v2/apps/web")["app"]["tasks"])


if __name__ == "__main__":
    unittest.main()

"""Three masters, two agents, Marathon, Chronos and one Chromium."""

import base64
import getpass
import json
import os
import pathlib
import select
import ssl
import subprocess
import unittest
from typing import Any
from unittest import mock

from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.local import cluster as local
from prod.local import http_client

# Each step of a walk has a limit too, but a promise or a loop has none.
WALK_SECONDS = 900


class WalkTest(unittest.TestCase):
    """Has only the browser."""

    folder: pathlib.Path
    browser: "subprocess.Popen[str]"

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = new_folder()
        modules = RUNFILES / "external/playwright/node_modules"
        cls.browser = subprocess.Popen(
            ["node", str(RUNFILES / "prod/e2e/web/walks.js")], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            env={**os.environ, "NODE_PATH": str(modules),
                 "HOME": str(cls.folder)})
        cls.addClassCleanup(cls.close_browser)

    @classmethod
    def close_browser(cls) -> None:
        try:
            cls.browser.communicate(timeout=60)
        finally:
            cls.browser.kill()  # Chromium ends when its pipe closes.

    def walk(self, name: str, **arguments: Any) -> None:
        """Runs a function of walks.js."""
        assert self.browser.stdout is not None
        print(json.dumps({"walk": name, **arguments}), file=self.browser.stdin,
              flush=True)
        if not select.select([self.browser.stdout], [], [], WALK_SECONDS)[0]:
            # Its late answer would be taken for that of the next walk.
            self.browser.kill()
            self.fail(f"{name} has not ended within {WALK_SECONDS} seconds")
        failure = json.loads(self.browser.stdout.readline())
        if failure is not None:
            self.fail(failure)


class BrowserTest(WalkTest):
    secure = False

    layout: local.Layout
    cluster: local.LocalCluster
    marathon: str
    chronos: str

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        base = free_base_port(8)
        cls.enterClassContext(
            mock.patch.dict(os.environ, MARATHON_ENABLE_FEATURES="secrets"))
        cls.layout = local.Layout(
            base_port=base, marathon_port=base + 6, chronos_port=base + 7,
            secure=cls.secure,
            master_flags=("--allocation_interval=50ms",
                          "--on_lost_leadership=standby"))
        cls.cluster = local.LocalCluster(
            cls.folder / "cluster", RUNFILES / "prod", cls.layout,
            with_frameworks=("marathon", "chronos"))
        cls.marathon = cls.cluster.access.url(base + 6) + "/"
        cls.chronos = cls.cluster.access.url(base + 7) + "/"
        cls.addClassCleanup(cls.cluster.down)
        cls.cluster.up()

    def follower(self) -> str:
        """The URL of a master that has to forward the page's requests."""
        port = self.layout.master_port((self.cluster.await_leader() + 1) % 3)
        return str(self.cluster.access.url(port)) + "/"


class TeamsTest(BrowserTest):
    """A secure cluster with the teams shop and pay, and each kind of user."""

    secure = True
    USERS: dict[str, dict[str, Any]] = {
        "nobody": {},
        "monitor": {"right": "monitor"},
        "reader": {"right": "read"},
        "shop-reader": {"teams": {"shop": "read"}},
        "shop-member": {"teams": {"shop": "deploy"}},
        "shop-admin": {"teams": {"shop": "administer"}}}

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        for team in "shop", "pay":
            # The services run without images, as the user of the test.
            cls.ask("POST", "/ui/teams/" + team, {
                "users+": sorted({"root", getpass.getuser()}),
                "networks+": ["host"]})
            cls.ask("PUT", f"/secrets/{team}/key", b"value")
        for name, rights in cls.USERS.items():
            cls.ask("POST", "/ui/users/" + name,
                    {"password": cls.login(name)["password"], **rights})
        for path in "marathon", "chronos":
            await_true(path + " knows the users", lambda path=path: cls.request(
                "GET", f"/ui/{path}/quorate/rights",
                user="shop-admin").status == 200)
        for team in "shop", "pay":
            cls.ask("PUT", f"/ui/marathon/v2/apps/{team}/web", {
                "cmd": f"echo {team} is open; exec sleep 3600",
                "cpus": 0.1, "mem": 32})
            cls.ask("POST", "/ui/chronos/v1/scheduler/iso8601", {
                "name": team + "-report", "command": "echo done",
                "schedule": "R/2100-01-01T00:00:00Z/P1D", "cpus": 0.1,
                "mem": 32})
        await_true("the deployments end", lambda: not cls.ask(
            "GET", "/ui/marathon/v2/deployments"))

    @classmethod
    def login(cls, user: str) -> dict[str, str]:
        """The arguments of the walk enterAs."""
        path = cls.cluster.folder / "security/admin/credential.json"
        secret = json.loads(path.read_text())["secret"]
        return {"user": user,
                "password": secret if user == "admin" else "password-" + user}

    @classmethod
    def request(cls, method: str, path: str, body: Any = None,
                user: str = "admin") -> http_client.Response:
        token = base64.b64encode(":".join(cls.login(user).values()).encode())
        return http_client.request(
            (HOST, cls.layout.master_port(cls.cluster.await_leader())), method,
            path, body, {"Authorization": "Basic " + token.decode()},
            tls=ssl.create_default_context(
                cafile=cls.cluster.folder / "security/admin/ca.pem"))

    @classmethod
    def ask(cls, method: str, path: str, body: Any = None) -> Any:
        return cls.request(method, path, body).check().json

    def enter(self, user: str) -> None:
        self.walk("enterAs", master=self.follower(), **self.login(user))

"""The cluster of `./dev up --demo`, and one Chromium."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

from prod.e2e.harness.harness import HOST, RUNFILES
from prod.e2e.web import fixture
from prod.local import demo

IMAGE = f"{HOST}:{demo.DEFAULT_PORT + 1}/busybox"


class OnDemo(fixture.WalkTest):

    def setUp(self) -> None:
        # Like a home directory, it is closed to other users.
        self.home = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))

    def dev(self, *arguments: str) -> str:
        printed = subprocess.check_output(
            [sys.executable, "-B", "-m", "prod.local.cluster",
             "--folder=.local", f"--binaries={RUNFILES}/prod", *arguments],
            cwd=self.home, text=True,
            env={"PATH": os.environ["PATH"], "PYTHONPATH": str(RUNFILES)})
        print(printed, flush=True)
        return printed

    def open_demo(self, *flags: str) -> None:
        self.addCleanup(self.dev, "down", "--wipe")
        printed = self.dev("up", "--demo", "--dns-forwarders=none", *flags)
        login = self.home / ".local/security/admin/login"
        self.walk("openDemo", url=re.findall(r"Web UI +(\S+)", printed)[0],
                  password=login.exists()
                  and login.read_text().strip().partition(":")[2])

    def shell(self, script: str) -> str:
        """Runs commands as the demo's administrator."""
        return subprocess.check_output(
            ["sh", "-ec", ". .local/env\n" + script], cwd=self.home, text=True,
            timeout=180)

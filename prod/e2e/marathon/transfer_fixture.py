"""What the tests of moves and backups share."""

import contextlib
import ctypes
import json
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.marathon import fixture
from prod.local import processes

CLONE_NEWNS = 0x20000
PERSISTENT = {"persistent": {"size": 64}}
NAMED = {"external": {"name": "rows"}}


def writer(**volumes: dict[str, Any]) -> dict[str, Any]:
    """Writes "+" to data/log when it starts, and "-" when it is stopped."""
    return fixture.sleeper(
        "/db/store", role="db",
        cmd="trap 'printf - >> data/log; exit' TERM; printf + >> data/log; "
            "sleep 600 & wait",
        container={"type": "MESOS", "volumes": [
            {"containerPath": path, "mode": "RW", **source}
            for path, source in volumes.items()]})


class TransferTest(fixture.MarathonTest):
    @classmethod
    def setUpClass(cls) -> None:
        if rights.has("mounts"):
            if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS):
                raise OSError(ctypes.get_errno(), "no mount namespace")
            subprocess.run(["mount", "--make-rprivate", "/"], check=True)
            cls.prepare_mounts()
        super().setUpClass()

    @classmethod
    def prepare_mounts(cls) -> None:
        """Runs in the test's mount namespace, before the cluster starts."""

    @staticmethod
    @contextlib.contextmanager
    def small_disk(path: pathlib.Path, size: str) -> Iterator[None]:
        path.mkdir(parents=True, exist_ok=True)
        subprocess.run(["mount", "-ttmpfs", "-osize=" + size, "small", path],
                       check=True)
        try:
            yield
        finally:
            subprocess.run(["umount", "--lazy", path], check=True)

    def tearDown(self) -> None:
        self.deploy("DELETE", "/v2/groups?force=true")

        def purge() -> bool:
            volumes = self.get("/v2/quorate/volumes")["volumes"]
            for each in volumes:
                self.call("DELETE", "/v2/quorate/" + (
                    "volumes" + each["appId"] if each["kind"] == "persistent"
                    else "named-volumes" + each["name"]))
            return not volumes

        await_true("all volumes are purged", purge)

    def command(self, *arguments: str, status: int = fixture.OK) -> str:
        master = "--master=%s:%d" % (HOST, self.cluster.layout.master_port(0))
        return self.mesos(*arguments, master, status=status)

    def copies(self, *states: str) -> list[dict[str, Any]]:
        return [each for each in self.get("/v2/quorate/volumes")["volumes"]
                if each["state"] in states
                and each["name"] in ("data", "/db/rows")]

    def current(self) -> dict[str, Any]:
        (copy,) = self.copies("in-use", "idle", "waiting", "unreachable")
        return copy

    def directory(self, copy: dict[str, Any] | None = None) -> pathlib.Path:
        copy = copy or self.current()
        found: pathlib.Path
        (found,) = self.cluster.folder.glob("agent*/work/volumes/" + (
            "roles/db/" + copy["persistenceId"] if copy["kind"] == "persistent"
            else "named/%s/data" % copy["copyId"]))
        return found

    def named(self, name: str) -> pathlib.Path:
        (copy,) = self.get("/v2/quorate/volumes" + name)["volumes"]
        return self.directory(copy)

    def agent(self) -> processes.Process:
        """The one that has the current copy."""
        parents = self.directory().parents
        return next(each for each in self.cluster.agents
                    if each.folder in parents)

    def await_transfer(self) -> Any:
        def last() -> Any:
            return self.get("/v2/quorate/transfers")["transfers"][-1]

        await_true("the transfer ends", lambda: "finishedAt" in last())
        return last()

    def await_log(self, expected: str) -> None:
        log = self.directory() / "log"
        await_true("the log is " + expected,
                   lambda: log.exists() and log.read_text() == expected)

    def start(self, **volumes: dict[str, Any]) -> None:
        self.deploy("PUT", "/v2/apps/db/store", writer(**volumes))
        self.await_log("+")


@rights.root_needs("mounts")  # It confines the volumes that it backs up.
class BackupTest(TransferTest):
    def setUp(self) -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.folder))
        self.repository = self.folder / "repository"
        (self.folder / "right").write_text("right\n")
        (self.folder / "wrong").write_text("wrong\n")
        self.flags = (f"--repository={self.repository}",
                      f"--password_file={self.folder}/right")

    def backups(self) -> Any:
        return self.get("/v2/quorate/transfers")["backups"][0]


class ToolsTest(BackupTest):
    """Its tasks look for programs in `tools` first."""

    VARIABLES: dict[str, str] = {}
    tools: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.tools = pathlib.Path(
            cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.addClassCleanup(setattr, cls, "AGENT_FLAGS", cls.AGENT_FLAGS)
        cls.AGENT_FLAGS += ("--executor_environment_variables=" + json.dumps(
            {"PATH": f"{cls.tools}:/usr/bin", **cls.VARIABLES}),)
        super().setUpClass()

    @contextlib.contextmanager
    def tool(self, name: str, script: str) -> Iterator[None]:
        (self.tools / name).write_text("#!/bin/sh\n" + script)
        (self.tools / name).chmod(0o755)
        try:
            yield
        finally:
            (self.tools / name).unlink()

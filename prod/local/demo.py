"""`./dev up --demo`: the Compose project of prod/examples/demo.

Agents take images only from registries, so the demo runs Debian's
docker-registry on the loopback address. Its one image is Debian's BusyBox.
Where containers are impossible, the same programs run as plain processes.
"""

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tarfile
import tempfile
import textwrap
import time

from prod.local import (http_client, network, probe, processes, security,
                        zookeeper)

DEFAULT_PORT = 8800
_SOURCE = pathlib.Path(__file__).parents[1] / "examples/demo"
_BUSYBOX = pathlib.Path("/bin/busybox")
_WAIT_SECONDS = 90
_PLAIN_FILE = "plain_demo.yaml"
_REMEDY = ("Containers need root or sudo, on a host or in a container that was "
           "started with --privileged.")


class DemoError(Exception):
    """The demo cannot run. The message has the remedy."""


def check_machine() -> None:
    """Raises DemoError if this user cannot run containers here."""
    if cause := probe.why_no("containers"):
        raise DemoError(
            "the demo's containers cannot run, because %s.\n%s\nTo start anew "
            "with plain processes: ./dev down --wipe && ./dev up --demo"
            % (cause, _REMEDY))


def _write_root(path: pathlib.Path) -> None:
    """Writes the image's files as a tar archive. The archive has no times, so
    that a second run finds the same digest and restarts nothing."""
    names = subprocess.check_output([_BUSYBOX, "--list"], text=True).split()
    with tarfile.open(path, "w") as archive, _BUSYBOX.open("rb") as program:
        member = tarfile.TarInfo("bin/busybox")
        member.size, member.mode = _BUSYBOX.stat().st_size, 0o755
        archive.addfile(member, program)
        for name in sorted(set(names) - {"busybox"}):
            member = tarfile.TarInfo("bin/" + name)
            member.type, member.linkname = tarfile.SYMTYPE, "busybox"
            archive.addfile(member)
    os.utime(path, (0, 0))


class Demo:
    """The project answers on `port`, and its registry on the next one."""

    # Tells the user of a demo without containers why it has none.
    notice = ""
    _deploy_flags = ""

    def __init__(self, folder: pathlib.Path, port: int | None = None) -> None:
        """`folder` is the cluster's. Without a port, it keeps its last one."""
        self.project = folder / "demo"
        self.registry = processes.Process("registry", folder / "registry")
        self._settings = self.project / ".env"
        self.saved_port = self._read_port()
        self.port = port or self.saved_port or DEFAULT_PORT
        self.url = "http://%s:%d" % (zookeeper.HOST, self.port)
        self._registry_address = "%s:%d" % (zookeeper.HOST, self.port + 1)
        self._image = self._registry_address + "/busybox"

    def _read_port(self) -> int | None:
        text = self._settings.read_text() if self._settings.exists() else ""
        found = re.search(r"^PORT=(\d+)$", text, re.M)
        return int(found[1]) if found else None

    def start_registry(self) -> None:
        """Starts it unless it runs, and waits until it serves."""
        folder = self.registry.folder
        if not self.registry.running():
            folder.mkdir(parents=True, exist_ok=True)
            (folder / "config.yml").write_text(json.dumps({
                "version": "0.1",
                "http": {"addr": self._registry_address},
                "log": {"level": "error", "accesslog": {"disabled": True}},
                "storage": {
                    "filesystem": {"rootdirectory": str(folder / "data")}},
            }))
            # It would take variables such as REGISTRY_HTTP_ADDR for settings.
            self.registry.start(["docker-registry", "serve", "config.yml"],
                                {"PATH": os.environ["PATH"]})
        deadline = time.monotonic() + _WAIT_SECONDS
        while security.Plain().get(self.port + 1, "/v2/") is None:
            if not self.registry.running() or time.monotonic() > deadline:
                raise DemoError(
                    "the demo's registry does not serve.\n\nThe end of %s:\n%s"
                    % (self.registry.log, self.registry.log_tail()))
            time.sleep(0.1)

    def _push_image(self) -> None:
        with tempfile.TemporaryDirectory(dir=self.registry.folder) as scratch:
            _write_root(pathlib.Path(scratch, "root.tar"))
            done = subprocess.run(
                ["skopeo", "copy", "--quiet", "--dest-tls-verify=false",
                 "tarball:root.tar", "docker://" + self._image],
                cwd=scratch, capture_output=True, text=True)
        if done.returncode != 0:
            raise DemoError("cannot store the demo's image: " + done.stderr)

    def _write_project(self) -> None:
        shutil.copytree(_SOURCE, self.project, dirs_exist_ok=True)
        self._settings.write_text(
            "IMAGE=%s\nPORT=%d\n" % (self._image, self.port))

    def deploy(self, variables: pathlib.Path,
               owner: tuple[int, int] | None = None) -> None:
        """Deploys the project with the cluster's file of shell `variables`.
        The user's changes to an earlier copy of the project stay. `owner` is
        the user and the group that get a new copy."""
        self._push_image()
        if not self.saved_port:
            self._write_project()
            if owner:
                for path in self.project, *self.project.rglob("*"):
                    os.chown(path, *owner)
        shown = shlex.quote(os.path.relpath(self.project)) + self._deploy_flags
        print("\n$ mesos deploy " + shown, flush=True)
        # A variable of this shell, such as PORT, would override the file .env.
        if subprocess.call(
                ["sh", "-c", '. "$0" && exec mesos deploy ' + shown, variables],
                stdin=subprocess.DEVNULL, env={"PATH": os.environ["PATH"]}):
            raise DemoError(
                "the cluster is up, but the demo was not deployed; the reason "
                "is above.\nTo start anew, without the cluster's data: "
                "./dev down --wipe && ./dev up --demo")

    def await_answer(self) -> str:
        """Returns the project's page. After a restart of the cluster, an
        unchanged project is deployed before its containers are back."""
        deadline = time.monotonic() + _WAIT_SECONDS
        while True:
            try:
                return str(http_client.fetch(self.url, timeout=5).text)
            except OSError as error:
                if time.monotonic() > deadline:
                    raise DemoError(
                        "%s does not answer (%s). `mesos why demo` says what "
                        "is in the way" % (self.url, error)) from error
            time.sleep(0.2)


class PlainDemo(Demo):
    """Needs no rights. The counter answers on the port after the project's."""

    _deploy_flags = " --var version=1"

    def __init__(self, folder: pathlib.Path, port: int | None,
                 cause: str) -> None:
        super().__init__(folder, port)
        self.notice = textwrap.fill(
            "The demo runs as plain processes, because %s. %s"
            % (cause, _REMEDY), 80, break_on_hyphens=False)

    def start_registry(self) -> None:
        """It has no image."""

    def _push_image(self) -> None:
        """It has no image."""

    def _write_project(self) -> None:
        site = self.project / "site"
        shutil.copytree(_SOURCE / "site", site, dirs_exist_ok=True)
        (self.project / _PLAIN_FILE).write_text(
            _SOURCE.with_name(_PLAIN_FILE).read_text()
            .replace("@PORT@", str(self.port))
            .replace("@COUNTER_PORT@", str(self.port + 1))
            .replace('"@SITE@"', json.dumps(str(site), ensure_ascii=False)))
        self._settings.write_text("PORT=%d\n" % self.port)


def choose(folder: pathlib.Path, port: int | None, cause: str = "") -> Demo:
    """The demo that this machine can run, or that an earlier `up` has deployed.
    `cause` is a reason against containers that the caller knows."""
    demo = Demo(folder, port)
    was_plain = (demo.project / _PLAIN_FILE).exists()
    if demo.saved_port and not was_plain:
        check_machine()
        return demo
    cause = cause or probe.why_no("containers") or network.why_off(folder)
    if was_plain and not cause:
        cause = "it began that way, which ./dev down --wipe undoes"
    return PlainDemo(folder, port, cause) if cause else demo

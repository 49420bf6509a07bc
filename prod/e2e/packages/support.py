"""What the tests of the packages share."""

import functools
import hashlib
import json
import os
import pathlib
import shutil
import threading
import time
import unittest
from collections.abc import Callable
from typing import Any, TypeVar

from prod.packaging.deb import programs, testing
from prod.e2e.packages import cache, debian_trees, machine
from prod.local import http_client

_T = TypeVar("_T")
# With the programs, these are all the files that a build gets to see.
_SOURCES = ("CHANGELOG.md LICENSE docs/tutorial.md prod/cmd/haproxy/*.sh "
            "prod/packaging/deb/**/* prod/examples/postgres/* "
            "prod/packaging/manual/*.py prod/packaging/monitoring/*")
_KEEP_UNUSED_SECONDS = 24 * 3600


def require_root() -> None:
    """Skips the test, and tells the summary why, where no host can boot."""
    if message := debian_trees.why_no_hosts():
        raise unittest.SkipTest(message)


def _inputs() -> list[pathlib.Path]:
    patterns = [*_SOURCES.split(),
                *("prod/" + program.name for program in programs.PROGRAMS)]
    return sorted(file for pattern in patterns
                  for file in pathlib.Path().glob(pattern) if file.is_file())


@functools.cache
def _digest_of_inputs() -> str:
    digest = hashlib.sha256()
    # The packages bundle some of this machine's libraries.
    for file in pathlib.Path("/var/lib/dpkg/status"), *_inputs():
        digest.update(bytes(file) + hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()[:16]


def _packed(form: str, serial: int) -> list[pathlib.Path]:
    """The files of one form of testing.Build, which all tests share."""
    def make(output: pathlib.Path) -> None:
        for other in (cache.ROOT / "packages").iterdir():
            if time.time() - other.stat().st_mtime > _KEEP_UNUSED_SECONDS:
                shutil.rmtree(other)
        source = output.with_name("source")
        for file in _inputs():
            (source / file).parent.mkdir(parents=True, exist_ok=True)
            (source / file).symlink_to(file.resolve())
        getattr(testing.Build(output, serial, source), form)
        shutil.rmtree(output / "stage")

    directory = cache.entry(f"packages/{_digest_of_inputs()}-{form}-{serial}",
                            make)
    os.utime(directory)
    return sorted(directory.iterdir())


def packages(serial: int = 1) -> list[pathlib.Path]:
    """The Debian packages of the programs in the runfiles. A higher serial
    number makes a later version of the same programs."""
    return _packed("packages", serial)


def tarball(serial: int = 1) -> pathlib.Path:
    return _packed("tarball", serial)[0]


def image() -> pathlib.Path:
    return _packed("image", 1)[0]


def save_journal(test: unittest.TestCase, host: machine.Machine) -> None:
    """Leaves the host's journal in the test's outputs.zip."""
    outputs = os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR")
    if outputs and host.running:
        name = "%s.%s.log" % (test.id().rpartition(".")[2], host.name)
        pathlib.Path(outputs, name).write_text(
            host.run("journalctl --no-pager"))


def get(url: str) -> str:
    return http_client.fetch(url, timeout=30).text


def get_json(url: str) -> Any:
    return json.loads(get(url))


def eventually(attempt: Callable[[], _T], seconds: float = 180) -> _T:
    """Repeats `attempt` until no assertion or request in it fails."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return attempt()
        except (AssertionError, OSError):
            if time.monotonic() > deadline:
                raise
        time.sleep(0.5)


class Load:
    """Runs one client for each URL, at up to 30 requests a second."""

    def __init__(self, *urls: str) -> None:
        self.answers: list[str] = []
        self.failures: list[str] = []
        self._stop = threading.Event()
        self._threads = [threading.Thread(target=self._request, args=(url,))
                         for url in urls]

    def _request(self, url: str) -> None:
        while not self._stop.wait(0.03):
            try:
                self.answers.append(get(url))
            except Exception as error:  # Whatever it is, the request failed.
                self.failures.append(
                    "%s %s: %r" % (time.strftime("%X"), url, error))

    def __enter__(self) -> "Load":
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        for thread in self._threads:
            thread.join()

"""What the tests of the packages share."""

import json
import os
import pathlib
import sys
import threading
import time
import unittest
from collections.abc import Callable
from typing import Any, TypeVar

from prod.deb import testing
from prod.e2e.packages import machine
from prod.local import http_client

_T = TypeVar("_T")


def require_root() -> None:
    if os.geteuid() != 0:
        message = "installing packages on test hosts needs root"
        print("SKIPPED: NOTHING WAS TESTED: " + message, file=sys.stderr)
        raise unittest.SkipTest(message)


def build_packages(output: pathlib.Path, serial: int = 1) -> list[pathlib.Path]:
    return testing.Build(output, serial).packages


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

"""What is made once for all tests, in ~/.cache/quorate. It is safe to delete
while no test runs."""

import contextlib
import fcntl
import os
import pathlib
import pwd
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator

# Bazel points HOME to a temporary directory.
ROOT = pathlib.Path(pwd.getpwuid(os.getuid()).pw_dir, ".cache/quorate")

# Creates a file or a directory at the path, whose parent is scratch space.
Maker = Callable[[pathlib.Path], None]


class DownloadError(AssertionError):
    """Something is not in the cache, and could not be fetched."""


class UndeclaredError(AssertionError):
    """A test has asked for a download that its rule does not list."""


@contextlib.contextmanager
def _locked(directory: pathlib.Path) -> Iterator[None]:
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


def entry(name: str, make: Maker) -> pathlib.Path:
    """Returns ROOT/name, which exists whole or not at all. If several processes
    need it at once, one makes it and the others wait."""
    path = ROOT / name
    if path.exists():
        return path
    path.parent.mkdir(parents=True, exist_ok=True)
    with _locked(path.parent):
        if not path.exists():
            with tempfile.TemporaryDirectory(dir=path.parent,
                                             prefix="tmp-") as scratch:
                made = pathlib.Path(scratch, path.name)
                make(made)
                made.rename(path)
    return path


def download(declared_as: str, name: str, description: str,
             make: Maker) -> pathlib.Path:
    """An entry that needs the network, and belongs to one of the DOWNLOADS of
    downloads.py. A test that does not declare that one is refused even if the
    entry exists, because it would fail on a fresh machine."""
    test = os.environ.get("TEST_TARGET")
    declared = os.environ.get("QUORATE_DOWNLOADS", "").split(",")
    if test and declared_as not in declared:
        raise UndeclaredError(
            f"{test} uses a download that it does not declare. "
            f'Add "{declared_as}" to its `downloads` in BUILD.bazel.')

    def fetch(path: pathlib.Path) -> None:
        print("Downloading, once: " + description, file=sys.stderr)
        try:
            make(path)
        except (AssertionError, OSError, subprocess.SubprocessError) as error:
            remedy = (f"Tests have no network; ./dev test {test} fetches it."
                      if test else "Check the access to Debian's mirror.")
            raise DownloadError(
                f"{error}\nCannot download {description}. {remedy}") from None

    return entry(name, fetch)

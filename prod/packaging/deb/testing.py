"""Builds, keys and stand-ins for the tests of packaging."""

import contextlib
import functools
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator
from unittest import mock

from prod.packaging.deb import build, image, repository, stage, tarball, version

_CONTROL = """\
Package: %s
Version: %s
Architecture: all
Maintainer: Nobody <nobody@example.invalid>
Description: stands for the real package
"""


def release() -> str:
    return build.release_of(pathlib.Path("prod"))


def version_of(serial: int) -> version.Version:
    """The serial number stands in for the commit, so that results do not
    depend on Git."""
    return version.Version("%s+test%d" % (release(), serial), str(serial) * 40,
                           1_700_000_000 + serial)


class Build:
    """Packs the programs in the runfiles, each form on its first use."""

    def __init__(self, output: pathlib.Path, serial: int = 1,
                 source: pathlib.Path | None = None) -> None:
        source = source or pathlib.Path.cwd()
        self.release = release()
        self.version = version_of(serial)
        self._arguments = (source, output / "stage", output, self.version)
        stage.lay_out(source, source / "prod", output / "stage", self.version)

    @functools.cached_property
    def packages(self) -> list[pathlib.Path]:
        return build.debian_packages(*self._arguments, fast=True)

    @functools.cached_property
    def tarball(self) -> pathlib.Path:
        return tarball.build(*self._arguments, fast=True)

    @functools.cached_property
    def image(self) -> pathlib.Path:
        return image.build(*self._arguments, fast=True)


@contextlib.contextmanager
def signing_key() -> Iterator[str]:
    """Points GnuPG to a new keyring, and yields the fingerprint of its key."""
    # Not below TEST_TMPDIR, whose path is too long for the agent's socket.
    with tempfile.TemporaryDirectory(dir="/tmp") as home, mock.patch.dict(
            os.environ, GNUPGHOME=home):
        try:
            subprocess.run(
                ["gpg", "--batch", "--passphrase=", "--quick-generate-key",
                 "Test", "ed25519", "sign", "never"], check=True,
                capture_output=True)
            yield repository.find_key("Test")
        finally:
            subprocess.run(
                ["gpgconf", "--homedir", home, "--kill", "gpg-agent"],
                check=True)


def stand_in_package(directory: pathlib.Path, name: str, number: str,
                     files: dict[str, bytes] | None = None,
                     fields: str = "") -> pathlib.Path:
    """`fields` are further lines of its control file."""
    package = directory / ("%s_%s_all.deb" % (name, number))
    control = (_CONTROL % (name, number) + fields).encode()
    files = {"DEBIAN/control": control, **(files or {})}
    with tempfile.TemporaryDirectory() as tree:
        for path, content in files.items():
            file = stage.new_file(pathlib.Path(tree, path))
            file.write_bytes(content)
            file.chmod(0o755 if content.startswith(b"#!") else 0o644)
        for path in "", "DEBIAN":
            pathlib.Path(tree, path).chmod(0o755)
        subprocess.run(["dpkg-deb", "--build", tree, package], check=True,
                       stdout=subprocess.DEVNULL,
                       env={**os.environ, "SOURCE_DATE_EPOCH": "1700000000"})
    return package

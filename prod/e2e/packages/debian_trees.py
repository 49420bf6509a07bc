"""Debian root file systems, as layers that are cached between runs.

The layers hold only Debian's packages. Delete ~/.cache/quorate/debian to have
them downloaded again.
"""

import contextlib
import hashlib
import os
import pathlib
import pwd
import re
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from prod.e2e.packages import machine

# Bazel points HOME to a temporary directory.
CACHE = pathlib.Path(pwd.getpwuid(os.getuid()).pw_dir, ".cache/quorate/debian")
DEBIAN_12, DEBIAN_13 = SUITES = "bookworm", "trixie"
_INCLUDE = "systemd,systemd-sysv,dbus,iproute2,procps,ca-certificates"


@contextlib.contextmanager
def scratch_directory() -> Iterator[pathlib.Path]:
    """A temporary directory on the file system of the layers."""
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE, prefix="tmp-") as directory:
        yield pathlib.Path(directory)


def fresh(suite: str = DEBIAN_12) -> list[pathlib.Path]:
    """A minimal system that boots."""
    layer = CACHE / suite
    if not layer.exists():
        print("Running debootstrap, once", file=sys.stderr)
        with scratch_directory() as directory:
            tree = directory / "tree"
            subprocess.run(
                ["unshare", "--mount", "/usr/sbin/debootstrap",
                 "--variant=minbase", "--include=" + _INCLUDE, suite,
                 str(tree)], check=True, stdout=subprocess.DEVNULL,
                env={**os.environ, "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})
            # Each machine draws its own at boot.
            (tree / "etc/machine-id").write_text("")
            (tree / "var/lib/dbus/machine-id").unlink(missing_ok=True)
            tree.rename(layer)
    return [layer]


def with_packages(layers: list[pathlib.Path],
                  relations: list[str]) -> list[pathlib.Path]:
    """Adds a layer in which these dependencies are satisfied."""
    wanted = ", ".join(sorted(set(relations)))
    key = "%s %s" % (layers[-1].name, wanted)
    layer = CACHE / hashlib.sha256(key.encode()).hexdigest()[:16]
    if not layer.exists():
        print("Installing, once: " + wanted, file=sys.stderr)
        with scratch_directory() as directory:
            builder = machine.Machine("builder", layers, directory)
            with contextlib.closing(builder):
                builder.start_online()
                builder.run(
                    "apt-get update; apt-get satisfy -y --no-install-recommends"
                    " -o Dpkg::Options::=--force-unsafe-io %s; apt-get clean"
                    % shlex.quote(wanted), seconds=1800)
            builder.disk.rename(layer)
    return [*layers, layer]


def image_layer(*packages: str) -> bytes:
    """A root file system with these packages, as a tar file for an image."""
    wanted = ",".join(sorted(packages))
    file = CACHE / (hashlib.sha256(wanted.encode()).hexdigest()[:16] + ".tar")
    if not file.exists():
        print("Making an image, once: " + wanted, file=sys.stderr)
        with scratch_directory() as directory:
            subprocess.run(
                ["unshare", "--mount", "mmdebstrap", "--quiet",
                 "--variant=essential", "--include=" + wanted,
                 *(f"--dpkgopt=path-exclude=/usr/share/{name}/*"
                   for name in ("doc", "info", "locale", "man")),
                 DEBIAN_12, directory / file.name], check=True)
            (directory / file.name).rename(file)
    return file.read_bytes()


def relations_of(packages: list[pathlib.Path]) -> list[str]:
    """What our packages depend on or recommend among Debian's, without
    versions: those vary from build to build, and Debian satisfies them."""
    relations: list[str] = []
    for package in packages:
        fields = subprocess.check_output(
            ["dpkg-deb", "--show", "--showformat=${Depends},${Recommends}",
             package], text=True)
        relations += re.sub(r" \(.*?\)", "", fields).split(",")
    return [name for name in map(str.strip, relations)
            if name and not name.startswith("quorate")]

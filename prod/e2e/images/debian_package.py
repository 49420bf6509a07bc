"""The files of Debian packages that tests must not install."""
import os
import pathlib
import pwd
import subprocess
import tempfile


def unpacked(name: str) -> pathlib.Path:
    """Downloads the package once, and returns the root of its files."""
    # Bazel points HOME to a temporary directory.
    home = pathlib.Path(pwd.getpwuid(os.getuid()).pw_dir)
    cached = home / ".cache/quorate/unpacked" / name
    if not cached.exists():
        cached.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cached.parent) as folder:
            subprocess.run(["apt-get", "download", name], cwd=folder,
                           check=True)
            [package] = pathlib.Path(folder).glob("*.deb")
            subprocess.run(["dpkg-deb", "-x", package, "root"], cwd=folder,
                           check=True)
            pathlib.Path(folder, "root").rename(cached)
    return cached

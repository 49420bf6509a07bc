"""A signed apt repository: one flat directory that any web server can serve."""

import filecmp
import hashlib
import os
import pathlib
import shutil
import subprocess
import tempfile

PUBLIC_KEY = "quorate.gpg"


class RepositoryError(Exception):
    """The repository was not changed."""


def _run(*argv: str, cwd: pathlib.Path | None = None) -> bytes:
    done = subprocess.run(argv, cwd=cwd, capture_output=True)
    if done.returncode != 0:
        raise RepositoryError("%s failed: %s" % (
            argv[0], done.stderr.decode(errors="replace").strip()))
    return done.stdout


def find_key(name: str) -> str:
    """The fingerprint of the one signing key that `name` means to GnuPG."""
    listing = subprocess.run(
        ["gpg", "--batch", "--with-colons", "--list-secret-keys", "--", name],
        capture_output=True, text=True, errors="replace").stdout if name else ""
    rows = [line.split(":") for line in listing.splitlines()]
    # A key's fingerprint follows it. "S" means that it or a subkey can sign.
    keys = [following[9] for row, following in zip(rows, rows[1:])
            if row[0] == "sec" and "S" in row[11]]
    if len(keys) == 1:
        return keys[0]
    if keys:
        raise RepositoryError("--key=%s means several keys; name one of %s"
                              % (name, ", ".join(keys)))
    raise RepositoryError(
        "%s. `gpg --list-secret-keys` lists your keys, and `gpg "
        "--quick-generate-key NAME ed25519 sign never` makes one" % (
            "GnuPG has no valid signing key '%s'" % name if name
            else "--repository needs --key=NAME, the key that signs it"))


def signature(file: pathlib.Path, key: str) -> bytes:
    """A detached signature, for gpgv."""
    return _run("gpg", "--local-user", key, "--digest-algo", "SHA512",
                "--armor", "--output", "-", "--detach-sign", str(file))


def _link_by_hash(draft: pathlib.Path) -> list[str]:
    """Names the index by its hashes, and returns those paths. They stay, so a
    host finds the index of the InRelease that it has read."""
    index = draft / "Packages"
    paths = ["by-hash/%s/%s" % (
        name, hashlib.new(name.lower(), index.read_bytes()).hexdigest())
        for name in ("SHA256", "SHA512")]
    for path in paths:
        (draft / path).parent.mkdir(parents=True)
        os.link(index, draft / path)
    return paths


def publish(packages: list[pathlib.Path], directory: pathlib.Path,
            key: str) -> None:
    """Adds packages. Those that are there already stay installable."""
    pool = directory / "pool"
    new = [file for file in packages if not (pool / file.name).exists()]
    for file in set(packages) - set(new):
        if not filecmp.cmp(file, pool / file.name, shallow=False):
            raise RepositoryError(
                "%s exists with other contents, and hosts that have it would "
                "not upgrade; pass --rebuild with a higher number"
                % (pool / file.name))
    directory.mkdir(parents=True, exist_ok=True)
    # The next state is complete and signed before any of it is visible.
    with tempfile.TemporaryDirectory(dir=directory, prefix=".") as name:
        draft = pathlib.Path(name)
        (draft / "pool").mkdir()
        for file in pool.glob("*.deb"):
            os.link(file, draft / "pool" / file.name)
        for file in new:
            shutil.copyfile(file, draft / "pool" / file.name)
        (draft / "Packages").write_bytes(
            _run("apt-ftparchive", "packages", "pool", cwd=draft))
        (draft / "Release").write_bytes(_run(
            "apt-ftparchive", "-o", "APT::FTPArchive::Release::Origin=Quorate",
            "-o", "APT::FTPArchive::Release::Acquire-By-Hash=yes",
            "release", ".", cwd=draft))
        _run("gpg", "--local-user", key, "--digest-algo", "SHA512", "--output",
             str(draft / "InRelease"), "--clearsign", str(draft / "Release"))
        (draft / PUBLIC_KEY).write_bytes(_run("gpg", "--export", key))
        for path in (*("pool/" + file.name for file in new), PUBLIC_KEY,
                     *_link_by_hash(draft), "Packages", "InRelease"):
            (directory / path).parent.mkdir(parents=True, exist_ok=True)
            (draft / path).replace(directory / path)

"""./dev release: makes the directory from which hosts install a release.

It has the signed apt repository, each architecture's tarball and container
image, signed checksums, and install.sh. Earlier releases in it stay. Nothing in
it names a URL, so any web server can serve it.
"""

import argparse
import base64
import hashlib
import os
import pathlib
import shutil
import sys
import tempfile

from prod.packaging.deb import build, repository, version
from prod.packaging.deb.target import NATIVE, Target

INSTALLER = "install.sh"
CHECKSUMS = "SHA256SUMS"
_TEMPLATE = pathlib.Path(__file__).with_name("install_from_repository.sh")


def _replace(file: pathlib.Path, content: bytes) -> None:
    """A client that reads the file meanwhile gets one whole version."""
    draft = file.with_name("." + file.name)
    draft.write_bytes(content)
    draft.replace(file)


def _write_installer(directory: pathlib.Path) -> None:
    key = base64.encodebytes((directory / repository.PUBLIC_KEY).read_bytes())
    _replace(directory / INSTALLER,
             _TEMPLATE.read_bytes().replace(b"@KEY@", key.strip()))


def _write_checksums(directory: pathlib.Path, key: str) -> None:
    lines = b""
    for pattern in INSTALLER, repository.PUBLIC_KEY, "quorate-*", "pool/*.deb":
        for file in sorted(directory.glob(pattern)):
            with file.open("rb") as content:
                digest = hashlib.file_digest(content, "sha256").hexdigest()
            lines += f"{digest}  {file.relative_to(directory)}\n".encode()
    _replace(directory / CHECKSUMS, lines)
    _replace(directory / (CHECKSUMS + ".asc"),
             repository.signature(directory / CHECKSUMS, key))


def assemble(files: dict[str, list[pathlib.Path]], directory: pathlib.Path,
             key: str) -> None:
    """Adds what was packed for each architecture to `directory`."""
    packages: dict[str, pathlib.Path] = {}
    others: dict[str, pathlib.Path] = {}
    for architecture, packed in files.items():
        for file in packed:
            if file.suffix == ".deb":
                # Each build has the packages that fit all architectures.
                packages.setdefault(file.name, file)
            else:
                others[file.name.replace(
                    "-image.tar", f"-image-{architecture}.tar")] = file
    repository.publish(list(packages.values()), directory, key)
    for name, file in others.items():
        shutil.copyfile(file, directory / ("." + name))
        (directory / ("." + name)).replace(directory / name)
    _write_installer(directory)
    _write_checksums(directory, key)


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="./dev release", allow_abbrev=False,
        description="Builds the packages for amd64 and arm64, and makes a "
        "directory for a web server: a signed apt repository, tarballs, "
        "images, signed checksums and install.sh. It uploads nothing.")
    parser.add_argument("--key", required=True, metavar="NAME",
                        help="the key in your GnuPG keyring that signs it")
    parser.add_argument(
        "--output", type=pathlib.Path, default="dist/release",
        metavar="DIRECTORY", help="where to add the release (dist/release)")
    parser.add_argument("--native-only", action="store_true",
                        help="build only for this machine's architecture")
    parser.add_argument(
        "--rebuild", type=int, default=0, metavar="N",
        help="append +bN to the version, to release a commit again with "
        "updated libraries")
    for name in "--binaries", "--arm64-binaries", "--sysroot":
        parser.add_argument(name, type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument("--fast", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.rebuild < 0:
        parser.error("--rebuild takes a positive number")
    if NATIVE.architecture != "amd64" and not options.native_only:
        parser.error("only an amd64 machine can build for both architectures; "
                     "use one, or add --native-only")
    return options


def _release(options: argparse.Namespace, key: str) -> None:
    source = pathlib.Path.cwd()
    programs = {NATIVE: options.binaries}
    if not options.native_only:
        programs[Target(options.sysroot)] = options.arm64_binaries
    built = build.version_of(source, options.binaries, options.rebuild)
    with tempfile.TemporaryDirectory() as scratch:
        assemble({
            target.architecture: list(build.pack(
                source, binaries, pathlib.Path(scratch, target.architecture),
                built, options.fast, target))
            for target, binaries in programs.items()}, options.output, key)
    print("Version %s for %s is in %s.\n"
          "Serve that directory over HTTPS, and run on each host, as root:\n"
          "    curl -fsS URL/%s | sh -s URL" % (
              built.number, " and ".join(t.architecture for t in programs),
              options.output, INSTALLER))


def main() -> None:
    """Without --binaries, only checks the arguments and the source tree. ./dev
    does that before the long build."""
    options = _parse_arguments()
    os.umask(0o022)
    try:
        key = repository.find_key(options.key)
        if version.has_changes(pathlib.Path.cwd()):
            raise build.BuildError("a release is made from a commit; commit or "
                                   "remove what `git status` lists")
        if options.binaries:
            _release(options, key)
    except build.ERRORS as error:
        sys.exit("./dev: cannot make the release: %s" % error)


if __name__ == "__main__":
    main()

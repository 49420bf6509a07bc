"""./dev package: packs the programs that Bazel has built.

stage.py lays out each package's files. For the Debian packages, debhelper does
the rest, as debian/rules directs: dependencies, maintainer scripts, conffiles
and checksums. The tarball and the image have the same files.
"""

import argparse
import dataclasses
import email.utils
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from prod.packaging.deb import (
    image, libraries, repository, stage, tarball, version)
from prod.packaging.deb.target import NATIVE, Target
from prod.packaging.manual import help_text

_CHANGELOG = """\
quorate ({number}) stable; urgency=medium

  * Built from {origin}.

 -- {maintainer}  {date}
"""


class BuildError(Exception):
    """The packages could not be built."""


# What a command reports in one line, without a traceback.
ERRORS = (BuildError, help_text.HelpError, libraries.LibraryError,
          repository.RepositoryError, OSError, subprocess.CalledProcessError)


def _write_changelog(debian: pathlib.Path, built: version.Version) -> None:
    control = (debian / "control").read_text()
    (debian / "changelog").write_text(_CHANGELOG.format(
        number=built.number,
        origin="commit " + built.git_sha if built.git_sha else "a source tree",
        maintainer=re.findall(r"^Maintainer: (.*)", control, re.M)[0],
        date=email.utils.formatdate(built.time).replace("-0000", "+0000")))


def debian_packages(source: pathlib.Path, staged: pathlib.Path,
                    output: pathlib.Path, built: version.Version,
                    fast: bool = False,
                    target: Target = NATIVE) -> list[pathlib.Path]:
    """Returns the packages, which replace those of earlier builds in `output`.
    `fast` compresses less."""
    with tempfile.TemporaryDirectory() as directory:
        tree = pathlib.Path(directory, "quorate")
        shutil.copytree(source / "prod/packaging/deb/debian", tree / "debian")
        _write_changelog(tree / "debian", built)
        (tree / "stage").symlink_to(staged.resolve())
        done = subprocess.run(
            ["make", "-f", "debian/rules", "binary"], cwd=tree, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, umask=0o022,
            env={"PATH": "/usr/sbin:/usr/bin", "LC_ALL": "C.UTF-8",
                 "COMPRESSOR": "gzip" if fast else "xz",
                 "DEB_HOST_ARCH": target.architecture,
                 "DEB_RULES_REQUIRES_ROOT": "no",
                 "SOURCE_DATE_EPOCH": str(built.time)})
        if done.returncode != 0:
            raise BuildError("debian/rules failed:\n" + done.stdout)
        output.mkdir(parents=True, exist_ok=True)
        packages = sorted(tree.parent.glob("*.deb"))
        for package in packages:
            for earlier in output.glob(package.name.split("_")[0] + "_*.deb"):
                earlier.unlink()
        return [pathlib.Path(shutil.move(file, output)) for file in packages]


def build(source: pathlib.Path, binaries: pathlib.Path, output: pathlib.Path,
          built: version.Version) -> list[pathlib.Path]:
    """Builds only the Debian packages. `source` is the repository's root."""
    with tempfile.TemporaryDirectory() as staged:
        stage.lay_out(source, binaries, pathlib.Path(staged), built)
        return debian_packages(source, pathlib.Path(staged), output, built)


def release_of(binaries: pathlib.Path, target: Target = NATIVE) -> str:
    """Quorate's own version, as the agent's helpers report it."""
    text = subprocess.check_output(
        [*target.emulator, binaries / "mesos-fetcher", "--version"], text=True)
    [release] = re.findall(r"\(Quorate ([\d.]+)", text)
    return str(release)


def version_of(source: pathlib.Path, binaries: pathlib.Path, rebuild: int,
               target: Target = NATIVE) -> version.Version:
    built = version.of_source(source, release_of(binaries, target))
    suffix = "+b%d" % rebuild if rebuild else ""
    return dataclasses.replace(built, number=built.number + suffix)


def pack(source: pathlib.Path, binaries: pathlib.Path, output: pathlib.Path,
         built: version.Version, fast: bool = False,
         target: Target = NATIVE) -> Iterator[pathlib.Path]:
    """Yields the packages, the tarball and the image as they are done. They
    replace those of earlier builds in `output`."""
    print("Packaging version %s for %s" % (built.number, target.architecture),
          file=sys.stderr)
    with tempfile.TemporaryDirectory() as directory:
        staged = pathlib.Path(directory)
        stage.lay_out(source, binaries, staged, built, target)
        yield from debian_packages(source, staged, output, built, fast, target)
        for pattern, form in (("quorate-[0-9]*-linux-*.tar.gz", tarball.build),
                              ("quorate-[0-9]*-image.tar", image.build)):
            for earlier in output.glob(pattern):
                earlier.unlink()
            yield form(source, staged, output, built, fast, target)


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="./dev package", description="Builds the Debian packages, a "
        "tarball for other distributions, and a container image.")
    parser.add_argument("--binaries", type=pathlib.Path,
                        help=argparse.SUPPRESS)
    parser.add_argument("--sysroot", type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument(
        "--arch", choices=sorted({NATIVE.architecture, "arm64"}),
        default=NATIVE.architecture,
        help="the hosts' architecture (this machine's)")
    parser.add_argument(
        "--output", type=pathlib.Path, metavar="DIRECTORY",
        help="where to put them (dist, or dist/ARCH for another architecture)")
    parser.add_argument(
        "--repository", nargs="?", const="", metavar="DIRECTORY",
        help="also add the packages to a signed apt repository (repository in "
        "--output)")
    parser.add_argument("--key", default="", metavar="NAME",
                        help="the key in your GnuPG keyring that signs it")
    parser.add_argument(
        "--rebuild", type=int, default=0, metavar="N",
        help="append +bN to the version, to publish a commit again with "
        "updated libraries")
    options = parser.parse_args()
    if options.key and options.repository is None:
        parser.error("--key signs only a repository; add --repository")
    if options.output is None:
        options.output = pathlib.Path(
            "dist", "" if options.arch == NATIVE.architecture else options.arch)
    if options.rebuild < 0:
        parser.error("--rebuild takes a positive number")
    return options


def _package(options: argparse.Namespace, key: str) -> None:
    source = pathlib.Path.cwd()
    target = Target(options.sysroot)
    if target.architecture != options.arch:
        raise BuildError("the programs are for %s; write --arch=%s in full"
                         % (target.architecture, options.arch))
    built = version_of(source, options.binaries, options.rebuild, target)
    packages = []
    for file in pack(source, options.binaries, options.output, built,
                     target=target):
        print(file, flush=True)
        if file.suffix == ".deb":
            packages.append(file)
    if key:
        place = pathlib.Path(
            options.repository or options.output / "repository")
        repository.publish(packages, place, key)
        print(place)


def main() -> None:
    """Without --binaries, only checks the arguments. ./dev does that before the
    long build."""
    options = _parse_arguments()
    os.umask(0o022)
    try:
        signs = options.repository is not None
        key = repository.find_key(options.key) if signs else ""
        if options.binaries:
            _package(options, key)
    except ERRORS as error:
        sys.exit("./dev: cannot build the packages: %s" % error)


if __name__ == "__main__":
    main()

"""Bundles the shared libraries whose names differ between distributions.

A program finds them through its RUNPATH, which is relative to the program and,
unlike LD_LIBRARY_PATH, is not inherited by tasks.
"""

import dataclasses
import pathlib
import re
import shutil
import subprocess
from collections.abc import Iterable

from prod.packaging.deb.target import NATIVE, Target

# These stay the system's. Every distribution with glibc 2.36 or later has them
# under these names, and keeps them compatible. debian/rules names their
# packages.
_SYSTEM = re.compile(r"""
    ld-linux | lib(
      c | dl | m | pthread | resolv | rt
      # An older copy would break the system's libraries in the same process.
      | gcc_s | lzma | stdc\+\+ | z
      # They read untrusted data, so they need the system's security updates.
      # They also know its certificate authorities, and bring some forty other
      # libraries, several of which load the system's plugins.
      | archive | crypto | curl | ssl
      # It must know the same system calls as the one that runc uses.
      | seccomp
      # The system's libarchive loads it too.
      | acl
    )\.so""", re.X)


class LibraryError(Exception):
    """A library is missing, or is not from a Debian package."""


@dataclasses.dataclass(frozen=True, order=True)
class DebianPackage:
    name: str
    version: str
    source: str
    source_version: str

    @property
    def copyright(self) -> pathlib.Path:
        return pathlib.Path("/usr/share/doc", self.name, "copyright")


def _output(*argv: object) -> str:
    return subprocess.check_output(
        [str(word) for word in argv], text=True, env={"PATH": "/usr/bin"})


def _needed(file: pathlib.Path) -> list[str]:
    return re.findall(r"\(NEEDED\).*\[(.*)\]",
                      _output("readelf", "--dynamic", file))


def _private(file: pathlib.Path) -> list[str]:
    return [name for name in _needed(file) if not _SYSTEM.match(name)]


def loaded_by(program: pathlib.Path,
              target: Target = NATIVE) -> dict[str, pathlib.Path]:
    """The files that the target loads for a program, by their names."""
    if not _needed(program):
        return {}
    listing = _output(*target.ldd, program)
    if missing := re.findall(r"(\S+) => not found", listing):
        raise LibraryError("%s needs %s" % (program, ", ".join(missing)))
    paths = map(pathlib.Path, re.findall(r"\s(/.*) \(0x", listing))
    return {path.name: target.file(path) if target.file(path).exists() else path
            for path in paths}


def bundle(program: pathlib.Path, directory: pathlib.Path,
           runpath: str, target: Target = NATIVE) -> list[pathlib.Path]:
    """Copies the program's libraries to `directory`, and makes it look for them
    at `runpath`. Returns the originals of those that were not there yet."""
    pending = _private(program)
    if not pending:
        return []
    originals = loaded_by(program, target)
    _output("patchelf", "--set-rpath", runpath, program)
    directory.mkdir(parents=True, exist_ok=True)
    copied = []
    while pending:
        library = directory / pending.pop()
        if library.exists():
            continue
        copied.append(originals[library.name])
        shutil.copyfile(copied[-1], library)
        if more := _private(library):
            _output("patchelf", "--set-rpath", "$ORIGIN", library)
            pending += more
    return copied


def owners(files: Iterable[pathlib.Path], target: Target = NATIVE) -> set[str]:
    """The names of the Debian packages that have these files."""
    # dpkg knows a file by its path either in /usr or in the root.
    paths = {str(target.path(file.resolve())).removeprefix("/usr")
             for file in files}
    if not paths:
        return set()
    listing = subprocess.run(
        [*target.dpkg_query, "--search", *paths, *("/usr" + p for p in paths)],
        capture_output=True, text=True).stdout
    found = {path: name for name, path in re.findall(
        r"^([^\s:]+)(?::\w+)?: (?:/usr)?(/.*)$", listing, re.M)}
    if foreign := paths - found.keys():
        raise LibraryError(
            "no Debian package has %s, so its licence is unknown; remove it "
            "from this machine" % ", ".join(sorted(foreign)))
    return set(found.values())


def describe(names: Iterable[str],
             target: Target = NATIVE) -> list[DebianPackage]:
    listing = _output(
        *target.dpkg_query, "--show", "--showformat=${Package} ${Version} "
        "${source:Package} ${source:Version}\n", *names)
    return sorted({DebianPackage(*line.split())
                   for line in listing.splitlines()})


def write_notices(packages: list[DebianPackage], directory: pathlib.Path,
                  target: Target = NATIVE) -> None:
    """Writes the licences of these packages, and a list of their versions."""
    directory.mkdir(parents=True)
    lines = ["# Debian package, version, source package, source version\n"]
    for package in packages:
        lines.append(" ".join(dataclasses.astuple(package)) + "\n")
        shutil.copyfile(target.file(package.copyright),
                        directory / (package.name + ".copyright"))
    (directory / "versions").write_text("".join(lines))

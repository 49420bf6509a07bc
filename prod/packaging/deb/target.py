"""The Debian system whose libraries the packed programs were linked with."""

import dataclasses
import pathlib
import platform
import subprocess


@dataclasses.dataclass(frozen=True)
class Target:
    """This machine, or the one that third_party/arm64/sysroot.py unpacks."""

    sysroot: pathlib.Path | None = None

    @property
    def root(self) -> pathlib.Path:
        return self.sysroot / "root" if self.sysroot else pathlib.Path("/")

    @property
    def architecture(self) -> str:
        """Debian's name for it."""
        return "arm64" if self.sysroot else subprocess.check_output(
            ["dpkg", "--print-architecture"], text=True).strip()

    @property
    def machine(self) -> str:
        """The kernel's name for it."""
        return "aarch64" if self.sysroot else platform.machine()

    @property
    def emulator(self) -> tuple[str, ...]:
        """The words to put before one of its programs to run that here."""
        return (str(self.sysroot / "emulator"),) if self.sysroot else ()

    @property
    def objcopy(self) -> str:
        return "aarch64-linux-gnu-objcopy" if self.sysroot else "objcopy"

    @property
    def dpkg_query(self) -> tuple[str, ...]:
        return "dpkg-query", f"--admindir={self.root / 'var/lib/dpkg'}"

    @property
    def ldd(self) -> tuple[str, ...]:
        if not self.sysroot:
            return ("ldd",)
        return *self.emulator, "-E", "LD_TRACE_LOADED_OBJECTS=1"

    def file(self, path: str | pathlib.Path) -> pathlib.Path:
        """Where this machine keeps the file that has `path` on that system."""
        return self.root / str(path).lstrip("/")

    def path(self, file: pathlib.Path) -> pathlib.Path:
        """The inverse of file()."""
        return "/" / file.relative_to(self.root)


NATIVE = Target()

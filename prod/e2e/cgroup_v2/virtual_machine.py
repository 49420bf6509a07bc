"""Boots Debian's kernel and this machine's systemd under qemu.

The guest's disk is assembled from files that are installed here, so only the
kernel is downloaded, once. It is unpacked into the cache, never installed.
Emulation is used instead of KVM, so no privilege is needed.
"""

import os
import pathlib
import re
import shutil
import subprocess

from prod.e2e.packages import cache

KERNEL_PACKAGE = "linux-image-cloud-amd64"
SEARCH_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
TOOLS = ("qemu-system-x86_64", "mkfs.ext4", "busybox", "systemctl")
KERNEL_FLAGS = ("root=/dev/nvme0n1 rw rootwait console=ttyS0 quiet loglevel=1 "
                "panic=-1 systemd.show_status=no")

# Replace Debian's targets, which would pull in udev, journald and much more.
TARGET = "[Unit]\nDefaultDependencies=no\n"
TARGETS = ("sysinit", "basic", "shutdown", "network-online", "local-fs")
LOG_TO_FILES = "[Service]\nStandardOutput=append:/var/log/%N.log\n"
MAIN_UNIT = """\
[Service]
Type=oneshot
ExecStart=/bin/sh -c '/bin/sh /main.sh > /dev/ttyS0 2>&1; poweroff -f'
"""


def _run(*argv: object, cwd: str | None = None) -> str:
    return subprocess.run(
        [str(word) for word in argv], check=True, cwd=cwd, text=True,
        stdout=subprocess.PIPE, env={**os.environ, "PATH": SEARCH_PATH}).stdout


def missing_tools() -> list[str]:
    return [tool for tool in TOOLS if not shutil.which(tool, path=SEARCH_PATH)]


def kernel() -> pathlib.Path:
    """A cached directory with vmlinuz and overlay.ko of Debian's kernel."""
    depends = _run("apt-cache", "depends", KERNEL_PACKAGE)
    package: str = re.findall(r"Depends: (linux-image-\S+)", depends)[0]

    def make(kept: pathlib.Path) -> None:
        scratch = kept.parent
        _run("apt-get", "download", package, cwd=str(scratch))
        _run("dpkg", "-x", next(scratch.glob("*.deb")), scratch)
        kept.mkdir()
        next(scratch.glob("boot/vmlinuz-*")).rename(kept / "vmlinuz")
        next(scratch.rglob("overlay.ko")).rename(kept / "overlay.ko")

    return cache.download("vmlinuz", "kernels/" + package, package, make)


def make_disk(root: pathlib.Path, disk: pathlib.Path, size: str) -> None:
    _run("mkfs.ext4", "-q", "-d", root, disk, size)


def boot_disk(disk: pathlib.Path, seconds: float,
              *flags: str | pathlib.Path) -> str:
    """Returns the console's output after the guest, with 1 GB, has ended."""
    drive = "file=%s,format=raw,if=none,id=d,cache=unsafe" % disk
    console = disk.with_name("console")
    try:
        subprocess.run(
            ["qemu-system-x86_64", "-accel", "tcg", "-m", "1024", "-display",
             "none", "-no-reboot", "-serial", "file:%s" % console, "-drive",
             drive, "-device", "nvme,drive=d,serial=1", *flags],
            check=True, timeout=seconds, stdin=subprocess.DEVNULL)
    except subprocess.TimeoutExpired:
        return console.read_text(errors="replace") + "\n(timed out)"
    return console.read_text(errors="replace")


class VirtualMachine:
    """A root file system below `folder`, and a way to boot it."""

    def __init__(self, folder: pathlib.Path) -> None:
        self._disk = folder / "disk"
        self._root = folder / "root"
        for name in ("dev", "proc", "run", "sys", "tmp", "var/log", "var/lib"):
            (self._root / name).mkdir(parents=True)
        (self._root / "var/run").symlink_to("/run")
        for name in ("bin", "sbin", "lib", "lib64"):
            (self._root / "usr" / name).mkdir(parents=True)
            (self._root / name).symlink_to("usr/" + name)
        self.install("/bin/busybox", "/usr/bin/busybox")
        for applet in set(_run("busybox", "--list").split()) - {"busybox"}:
            (self._root / "usr/bin" / applet).symlink_to("busybox")
        self.install("/lib/systemd/systemd", "/usr/lib/systemd/systemd")
        self.install("/bin/systemctl", "/usr/bin/systemctl")
        self.write("/etc/passwd", "root:x:0:0::/:/bin/sh\n"
                   "mesos:x:999:999::/:/bin/false\n"
                   "nobody:x:65534:65534::/:/bin/sh\n")
        self.write("/etc/group", "root:x:0:\nmesos:x:999:\nnogroup:x:65534:\n")
        self.write("/etc/machine-id", "1" * 32 + "\n")
        self.write("/etc/os-release", "ID=debian\n")
        for target in TARGETS:
            self.write("/etc/systemd/system/%s.target" % target, TARGET)
        self.write("/etc/systemd/system/service.d/log.conf", LOG_TO_FILES)
        self.write("/etc/systemd/system/main.service", MAIN_UNIT)

    def _path(self, path: str) -> pathlib.Path:
        inside = self._root / path.lstrip("/")
        inside.parent.mkdir(parents=True, exist_ok=True)
        inside.unlink(missing_ok=True)
        return inside

    def write(self, path: str, text: str) -> None:
        self._path(path).write_text(text)

    def install(self, source: str | pathlib.Path, path: str) -> None:
        """Copies a program and the shared libraries that it needs."""
        shutil.copy(source, self._path(path))
        # It fails for a static program, which needs none.
        needed = subprocess.run(["ldd", source], capture_output=True, text=True)
        for library in re.findall(r"(/\S+) \(0x", needed.stdout):
            shutil.copy(library, self._path(library))

    def copy_tree(self, source: str | pathlib.Path, path: str) -> None:
        shutil.copytree(source, self._root / path.lstrip("/"))

    def run(self, script: str, seconds: float) -> str:
        """Runs a shell script as a unit, and returns the console's output."""
        self.write("/main.sh", script)
        boot = kernel()
        shutil.copy(boot / "overlay.ko", self._path("/overlay.ko"))
        make_disk(self._root, self._disk, "1G")
        return boot_disk(
            self._disk, seconds, "-nic", "none", "-kernel", boot / "vmlinuz",
            "-append", KERNEL_FLAGS + " init=/usr/lib/systemd/systemd "
            "devtmpfs.mount=1 systemd.unit=main.service "
            "systemd.log_target=console systemd.log_level=warning")

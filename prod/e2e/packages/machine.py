"""A Debian machine in a container, for installing packages on.

Its root file system is an overlay on read-only layers (see debian_trees.py).
runc gives it namespaces and cgroups of its own, so nothing that is installed
or started there touches the real machine. It needs root.
"""

import ctypes
import functools
import json
import os
import pathlib
import shutil
import subprocess
import time
import uuid

from prod.e2e.harness import client

_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
_CAPABILITIES = [
    "CAP_" + name for name in (
        "AUDIT_WRITE CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL "
        "MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_ADMIN "
        "SYS_CHROOT SYS_PTRACE").split()]
_CLONE_NEWNS = 0x20000


class CommandError(AssertionError):
    """A command on a machine has failed."""


def _run(*argv: object) -> str:
    done = subprocess.run(
        [str(word) for word in argv], stdin=subprocess.DEVNULL, text=True,
        capture_output=True, env={"PATH": _PATH})
    if done.returncode != 0:
        raise CommandError("%s: %s" % (done.args, done.stderr))
    return done.stdout


@functools.cache
def _unshare_mounts() -> None:
    """Makes this process's mounts private, so that they end with it."""
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.unshare(_CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "cannot make a mount namespace")
    _run("mount", "--make-rprivate", "/")


class Machine:
    """Its changes are in `disk`, and survive power_off."""

    def __init__(self, name: str, layers: list[pathlib.Path],
                 directory: pathlib.Path) -> None:
        _unshare_mounts()
        self.name = name
        self.running = False
        self.disk = directory / "disk"
        self.root = directory / "rootfs"
        self._directory = directory
        self._id = "quorate-test-" + uuid.uuid4().hex[:12]
        self._runc = ["runc", "--root", str(directory / "runc")]
        self._variables = [
            "PATH=/usr/local/sbin:/usr/local/bin:" + _PATH, "HOME=/root",
            "LANG=C.UTF-8", "container=oci", "DEBIAN_FRONTEND=noninteractive"]
        self._shell = "bash"
        self.mesos = client.on_systemd_host(self.argv)
        for path in (self.disk, self.root, directory / "work"):
            path.mkdir(parents=True, mode=0o755)
        _run("mount", "-t", "overlay", "overlay", self.root, "-o",
             "lowerdir=%s,upperdir=%s,workdir=%s" % (
                 ":".join(map(str, reversed(layers))), self.disk,
                 directory / "work"))

    def __repr__(self) -> str:
        return self.name

    def boot(self, network_namespace: str) -> None:
        """Starts systemd, and waits until the boot is complete."""
        (self.root / "etc/hostname").write_text(self.name + "\n")
        (self.root / "etc/hosts").write_text(
            "127.0.0.1 localhost\n127.0.1.1 %s\n" % self.name)
        (self.root / "etc/resolv.conf").write_text("")
        # Debian's mirror is out of reach.
        (self.root / "etc/apt/sources.list").write_text("")
        # Debian's own Unbound would ask the root servers for its trust anchor.
        masked = self.root / "etc/systemd/system/unbound.service"
        masked.unlink(missing_ok=True)
        masked.symlink_to("/dev/null")
        # The trees got HAProxy without our preset, which leaves this off.
        (masked.parent / "multi-user.target.wants/haproxy.service").unlink(
            missing_ok=True)
        (self.root / "usr/sbin/policy-rc.d").unlink(missing_ok=True)
        # An agent recognizes a reboot by this id.
        (self.root / "boot_id").write_text("%s\n" % uuid.uuid4())
        # These settings belong to the machine's own network namespace.
        self._start(["sh", "-ec", "mount --bind /proc/sys/net /proc/sys/net; "
                     "mount --bind /boot_id /proc/sys/kernel/random/boot_id; "
                     "mount -o remount,bind,rw /proc/sys/net; exec /sbin/init"],
                    network_namespace)
        self.run("until [ -S /run/systemd/private ]; do sleep 0.1; done; "
                 "systemctl is-system-running --wait || true")

    def start_image(self, command: list[str], variables: list[str],
                    network_namespace: str) -> None:
        """Starts a machine whose layers are those of a container image."""
        self._variables = variables
        self._shell = "sh"
        # Container engines provide this file.
        (self.root / "etc/hosts").write_text(
            "127.0.0.1 localhost %s\n" % self.name)
        self._start(command, network_namespace)

    def start_online(self) -> None:
        """Starts without systemd, on the real machine's network.

        Packages cannot start their services, which would listen there.
        """
        shutil.copyfile("/etc/resolv.conf", self.root / "etc/resolv.conf")
        (self.root / "etc/hosts").write_text(
            "127.0.0.1 localhost %s\n" % self.name)
        policy = self.root / "usr/sbin/policy-rc.d"
        policy.write_text("#!/bin/sh\nexit 101\n")
        policy.chmod(0o755)
        self._variables += ["%s=%s" % item for item in os.environ.items()
                            if item[0].lower().endswith("_proxy")]
        # As pid 1, bash reaps orphans.
        self._start(["bash", "-c", "sleep infinity & wait"], None)

    def _write_spec(self, init: list[str], network: str | None) -> None:
        file = self._directory / "config.json"
        file.unlink(missing_ok=True)
        _run("runc", "spec", "--bundle", self._directory)
        spec = json.loads(file.read_text())
        granted = _CAPABILITIES + (
            ["CAP_NET_ADMIN", "CAP_NET_RAW"] if network else [])
        spec["process"].update(
            args=init, terminal=False, env=self._variables, cwd="/root",
            rlimits=[], noNewPrivileges=False,
            capabilities=dict.fromkeys(
                ("bounding", "effective", "permitted"), granted))
        spec["hostname"] = self.name
        spec["root"]["readonly"] = False
        for mount in spec["mounts"]:
            if mount["type"] == "cgroup":
                mount["options"].remove("ro")
        spec["linux"]["namespaces"] = [
            *({"type": t} for t in ("pid", "ipc", "uts", "mount", "cgroup")),
            *([{"type": "network", "path": network}] if network else [])]
        # A relative path is below this process's cgroups.
        spec["linux"]["cgroupsPath"] = self._id
        file.write_text(json.dumps(spec))

    def _start(self, init: list[str], network: str | None) -> None:
        self._write_spec(init, network)
        console = self._directory / "console"
        pid = self._directory / "pid"
        with console.open("a") as output:
            created = subprocess.run(
                [*self._runc, "create", "--bundle", str(self._directory),
                 "--pid-file", str(pid), self._id], env={"PATH": _PATH},
                stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        if created.returncode != 0:
            raise CommandError("runc create: " + console.read_text())
        self.running = True
        # systemd manages every cgroup below the one that it starts in.
        cgroups = pathlib.Path("/proc", pid.read_text(), "cgroup").read_text()
        for line in cgroups.splitlines():
            if line.split(":")[1] in ("", "name=systemd") and (
                    not line.endswith(self._id)):
                raise CommandError("runc left the machine in cgroup " + line)
        _run(*self._runc, "start", self._id)

    def share(self, source: pathlib.Path, path: str) -> None:
        """Shows a directory of the real machine at `path`, without letting the
        machine change it. Call it before the machine starts."""
        target = self.root / path.lstrip("/")
        target.mkdir(parents=True)
        changes = self._directory / uuid.uuid4().hex
        for name in ("upper", "work"):
            (changes / name).mkdir(parents=True)
        _run("mount", "-t", "overlay", "overlay", target, "-o",
             "lowerdir=%s,upperdir=%s/upper,workdir=%s/work"
             % (source, changes, changes))

    def mount_disk(self, path: str) -> None:
        """Keeps `path` off the overlay, where each launch of an agent would
        copy its image. Call it before the machine starts."""
        disk = self._directory / uuid.uuid4().hex, self.root / path.lstrip("/")
        for directory in disk:
            directory.mkdir()
        _run("mount", "--bind", *disk)

    def mount_shared(self, source: pathlib.Path, path: str) -> None:
        """Stands for a network file system. Call it before the start."""
        _run("mount", "--mkdir", "--bind", source, self.root / path.lstrip("/"))

    def upload(self, files: list[pathlib.Path], path: str = "/root") -> None:
        directory = self.root / path.lstrip("/")
        directory.mkdir(exist_ok=True)
        for file in files:
            shutil.copy(file, directory)

    def argv(self, script: str) -> list[str]:
        """The command line that runs a shell script there, in /root."""
        return [shutil.which("runc", path=_PATH) or "runc", *self._runc[1:],
                "exec", self._id, self._shell, "-euo", "pipefail", "-c", script]

    def run(self, script: str, seconds: float = 600) -> str:
        """Returns the standard output, or raises CommandError."""
        done = subprocess.run(self.argv(script), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=seconds)
        if done.returncode != 0:
            raise CommandError("exit status %d on %s of:\n%s\n%s%s" % (
                done.returncode, self.name, script, done.stdout, done.stderr))
        return done.stdout

    def limit_cpu(self, cores: float | None) -> None:
        """Limits all processes together. None ends the limit."""
        quota = -1 if cores is None else round(cores * 100_000)
        # `runc update` would also rewrite the rules for devices.
        paths = json.loads((self._directory / "runc" / self._id
                            / "state.json").read_text())["cgroup_paths"]
        cgroup = pathlib.Path(paths.get("cpu") or paths[""])
        if cgroup.name != self._id:
            raise CommandError(f"{cgroup} does not belong to {self.name}")
        if "cpu" in paths:
            (cgroup / "cpu.cfs_quota_us").write_text(str(quota))
        else:
            (cgroup / "cpu.max").write_text("max" if quota < 0 else str(quota))

    def _stops_within(self, seconds: float) -> bool:
        deadline = time.monotonic() + seconds
        while json.loads(
                _run(*self._runc, "state", self._id))["status"] != "stopped":
            if time.monotonic() > deadline:
                return False
            time.sleep(0.2)
        return True

    def shut_down(self) -> None:
        """Runs `systemctl poweroff`, and waits until systemd has ended."""
        # The shutdown may kill the command, so its status means nothing.
        subprocess.run(self.argv("systemctl poweroff"), capture_output=True)
        if not self._stops_within(300):
            raise CommandError(self.name + " has not shut down in 300 s")
        self.power_off()

    def power_off(self) -> None:
        """Kills every process at once, and removes the machine's cgroups."""
        if not self.running:
            return
        self.running = False
        subprocess.run([*self._runc, "kill", self._id, "KILL"],
                       env={"PATH": _PATH}, capture_output=True)
        self._stops_within(60)
        _run(*self._runc, "delete", "--force", self._id)

    def close(self) -> None:
        self.power_off()
        _run("umount", "--recursive", self.root)

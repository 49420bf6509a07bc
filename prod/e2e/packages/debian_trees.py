"""Debian root file systems for test hosts and for container images.

They hold only Debian's packages. Delete ~/.cache/quorate/debian to have them
downloaded again.
"""

import contextlib
import functools
import hashlib
import os
import pathlib
import re
import shlex
import subprocess
import tempfile
from collections.abc import Iterator

from prod.e2e.harness import rights
from prod.e2e.packages import cache, machine

DEBIAN_12, DEBIAN_13 = SUITES = "bookworm", "trixie"
_BOOT = "systemd,systemd-sysv,dbus,iproute2,procps,ca-certificates"
_BASE = ("conntrack, containernetworking-plugins, curl, haproxy, iptables, "
         "iputils-ping, libarchive13, libcurl4, nftables, runc, tzdata, "
         "unbound")
_IMAGES_AND_HTTPS = "lego, skopeo"
_TRANSFERS = "jq, restic, rsync, stunnel4"
_HOST = f"{_BASE}, {_IMAGES_AND_HTTPS}, {_TRANSFERS}"
# Debian 13 is the first release with Compose version 2.
_DOCKER = f"{_HOST}, docker.io, docker-cli, docker-compose"
# Stands for busybox, and all that our packages depend on or recommend.
_DECLARED = "declared"

# The hosts have no Internet, so Debian's packages are there beforehand. Each
# tree is a suite, and the packages of each layer on top of it.
TREES = {
    "host": (DEBIAN_12, _HOST),
    "alertmanager": (DEBIAN_12, _HOST, "prometheus-alertmanager"),
    "builds": (DEBIAN_12, _HOST, "buildah, docker-registry, git"),
    "keepalived": (DEBIAN_12, _HOST, "keepalived"),
    "wireguard": (DEBIAN_12, _HOST, "wireguard-go, wireguard-tools"),
    "without images": (DEBIAN_12, f"{_BASE}, {_TRANSFERS}, busybox"),
    "docker": (DEBIAN_13, _DOCKER),
    "crun": (DEBIAN_13, _DOCKER, "crun"),
    "builders": (DEBIAN_13, _DOCKER,
                 "buildah, docker-buildx, docker-registry, git, netavark"),
    "ufw": (DEBIAN_13, _DOCKER, "ufw"),
    "kernel": (DEBIAN_13, f"{_HOST}, apparmor, docker-registry, kmod, "
               "linux-image-cloud-amd64, udev"),
    "s3": (DEBIAN_13, "python3-flask-cors, python3-moto, restic"),
    "zookeeper": (DEBIAN_12, _DECLARED, "zookeeperd"),
    DEBIAN_12: (DEBIAN_12, _DECLARED),
    DEBIAN_13: (DEBIAN_13, _DECLARED),
}
# The packages of an image that can run a whole site.
_SITE_IMAGE = "busybox", "nginx", "postgresql", "python3"
# The servers of prod/e2e/docker/projects.
_SERVERS_IMAGE = ("apache2", "busybox", "libapache2-mod-php", "mariadb-server",
                  "mosquitto", "mosquitto-clients", "prometheus",
                  "rabbitmq-server", "redis-sentinel", "redis-server",
                  "wordpress", "wordpress-theme-twentytwentythree")


@contextlib.contextmanager
def scratch_directory() -> Iterator[pathlib.Path]:
    """A temporary directory on the file system of the layers."""
    parent = cache.ROOT / "debian"
    parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=parent, prefix="tmp-") as directory:
        yield pathlib.Path(directory)


@functools.cache
def why_no_hosts() -> str:
    """Why this process cannot boot a tree; empty if it can."""
    if reason := rights.why_skip("containers"):
        return reason
    with scratch_directory() as directory:
        probe = subprocess.run(
            ["unshare", "--mount", "--net", "sh", "-ec",
             "mkdir lower upper work root; mount -t overlay overlay root "
             "-o lowerdir=lower,upperdir=upper,workdir=work"],
            cwd=directory, capture_output=True, text=True)
    if probe.returncode != 0:
        return ("test hosts need namespaces and overlay mounts: "
                + " ".join(probe.stderr.split()))
    return ""


def _name(content: str) -> str:
    return "debian/" + hashlib.sha256(content.encode()).hexdigest()[:16]


def fresh(name: str = DEBIAN_12) -> list[pathlib.Path]:
    """The lowest layer of one of TREES: a minimal system that boots."""
    suite = TREES[name][0]

    def make(root: pathlib.Path) -> None:
        subprocess.run(
            ["unshare", "--mount", "/usr/sbin/debootstrap", "--variant=minbase",
             "--include=" + _BOOT, suite, str(root)],
            check=True, stdout=subprocess.DEVNULL,
            env={**os.environ, "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})
        # Each machine draws its own at boot.
        (root / "etc/machine-id").write_text("")
        (root / "var/lib/dbus/machine-id").unlink(missing_ok=True)

    return [cache.download(name, "debian/" + suite, "Debian " + suite, make)]


def _layer(name: str, below: list[pathlib.Path],
           relations: list[str]) -> pathlib.Path:
    """A layer of that tree, in which these dependencies are satisfied."""
    wanted = ", ".join(sorted(set(relations)))

    def make(layer: pathlib.Path) -> None:
        builder = machine.Machine("builder", below, layer.parent)
        with contextlib.closing(builder):
            builder.start_online()
            builder.run(
                "apt-get update --error-on=any; "
                "apt-get satisfy -y --no-install-recommends "
                "-o Dpkg::Options::=--force-unsafe-io %s; apt-get clean"
                % shlex.quote(wanted), seconds=1800)
        builder.disk.rename(layer)

    return cache.download(name, _name(f"{below[-1].name} {wanted}"), wanted,
                          make)


def declared_relations() -> list[str]:
    """What our packages depend on or recommend among Debian's, without
    versions. The libraries of ${system:Depends} are in every tree."""
    control = pathlib.Path("prod/packaging/deb/debian/control").read_text()
    fields = re.findall(r"^(?:Depends|Recommends): (.*)", control, re.M)
    names = re.sub(r" \(.*?\)", "", ", ".join(fields)).split(", ")
    return [name for name in names if not name.startswith(("quorate", "$"))]


def tree(name: str) -> list[pathlib.Path]:
    """The layers of one of TREES, from the lowest."""
    layers = fresh(name)
    for packages in TREES[name][1:]:
        relations = (["busybox", *declared_relations()]
                     if packages == _DECLARED else packages.split(", "))
        layers.append(_layer(name, layers, relations))
    return layers


def image(*packages: str, declared_as: str) -> pathlib.Path:
    """A root file system with these packages, as a tar file for an image."""
    wanted = ",".join(sorted(packages))

    def make(file: pathlib.Path) -> None:
        subprocess.run(
            ["unshare", "--mount", "mmdebstrap", "--quiet",
             "--variant=essential", "--include=" + wanted,
             *(f"--dpkgopt=path-exclude=/usr/share/{name}/*"
               for name in ("doc", "info", "locale", "man")),
             DEBIAN_12, file], check=True)

    return cache.download(declared_as, _name(wanted) + ".tar",
                          "an image of " + wanted, make)


def site_image() -> pathlib.Path:
    return image(*_SITE_IMAGE, declared_as="site image")


def servers_image() -> pathlib.Path:
    return image(*_SERVERS_IMAGE, declared_as="servers image")


def stack_image() -> pathlib.Path:
    """Has the packages in the last line of the example stack's Dockerfile."""
    text = pathlib.Path("prod/examples/stack/Dockerfile").read_text()
    return image(*text.splitlines()[-1].split(), declared_as="stack images")

"""The container image, as an archive for docker load, podman and skopeo.

Its first layer is a small system made of the target's Debian packages, so
building it needs neither root nor a network. The second is the tarball's.
"""

import gzip
import hashlib
import json
import pathlib
import shutil
import subprocess
import tarfile
import tempfile
import time
from typing import Any

from prod.packaging.deb import libraries, programs, stage, tarball, version
from prod.packaging.deb.target import NATIVE, Target

_MEDIA = "application/vnd.oci.image."
_BUSYBOX = pathlib.Path("/bin/busybox")
# A shell for tasks, and what marathon-haproxy and marathon-dns run.
_TOOLS = (_BUSYBOX, pathlib.Path("/usr/sbin/haproxy"),
          pathlib.Path("/usr/sbin/unbound"))
_FILES = {
    "etc/passwd": "root:x:0:0::/root:/bin/sh\n"
                  "nobody:x:65534:65534::/tmp:/bin/sh\n",
    "etc/group": "root:x:0:\nnogroup:x:65534:\n",
    "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
}
_LINKS = {
    **{name: "usr/" + name for name in ("bin", "lib", "lib64", "sbin")},
    "usr/lib/ssl/cert.pem": "/etc/ssl/certs/ca-certificates.crt",
    "usr/lib/ssl/certs": "/etc/ssl/certs",
}
_ARCHITECTURES = {"i386": "386", "ppc64el": "ppc64le"}


def _output(*argv: str) -> str:
    return subprocess.check_output(argv, text=True)


def _add_data(root: pathlib.Path, target: Target) -> None:
    for path, content in _FILES.items():
        stage.new_file(root / path).write_text(content)
    for path in ("root", "run", "tmp", "var/lib", "var/tmp"):
        (root / path).mkdir(parents=True)
    for path in ("tmp", "var/tmp"):
        (root / path).chmod(0o1777)
    shutil.copyfile(target.file("/etc/os-release"), root / "etc/os-release")
    for path in ("usr/share/common-licenses", "usr/share/zoneinfo"):
        shutil.copytree(target.file(path), root / path, symlinks=True)
    # Not this machine's own bundle, which may have local authorities.
    authorities = target.file("/usr/share/ca-certificates/mozilla").iterdir()
    stage.new_file(root / "etc/ssl/certs/ca-certificates.crt").write_text(
        "\n".join(file.read_text() for file in sorted(authorities)))


def _lay_out_system(root: pathlib.Path, ours: pathlib.Path,
                    target: Target) -> None:
    """Has what the programs below `ours` and the tools need."""
    files = set(map(target.file, _TOOLS))
    directory = programs.DIRECTORY.replace("usr", tarball.PREFIX, 1)
    for program in (*files, *(ours / directory).iterdir()):
        if program.suffix == ".sh":
            continue
        loaded = libraries.loaded_by(program, target).values()
        files.update(file for file in loaded
                     if not file.resolve().is_relative_to(ours.resolve()))
    for file in files:
        path = "usr" + str(target.path(file)).removeprefix("/usr")
        shutil.copy(file, stage.new_file(root / path))
    busybox = str(target.file(_BUSYBOX))
    for applet in _output(*target.emulator, busybox, "--list").split():
        if applet != _BUSYBOX.name:
            (root / "usr/bin" / applet).symlink_to(_BUSYBOX.name)
    for path, destination in _LINKS.items():
        stage.new_file(root / path).symlink_to(destination)
    _add_data(root, target)
    packages = libraries.describe(
        [*libraries.owners(files, target), "ca-certificates", "tzdata"], target)
    libraries.write_notices(packages, root / "usr/share/doc/system", target)
    # Vulnerability scanners read this directory in images that lack dpkg.
    for package in packages:
        status = root / "var/lib/dpkg/status.d" / package.name
        stage.new_file(status).write_text(
            _output(*target.dpkg_query, "--status", package.name))


class _Layout:
    """An OCI image layout in a directory."""

    def __init__(self, directory: pathlib.Path) -> None:
        self._directory = directory
        self.write("oci-layout", {"imageLayoutVersion": "1.0.0"})

    def write(self, name: str, document: object) -> None:
        stage.new_file(self._directory / name).write_text(json.dumps(document))

    def add(self, kind: str, content: bytes) -> dict[str, Any]:
        """Stores a blob, and returns its descriptor."""
        descriptor = {"mediaType": _MEDIA + kind, "size": len(content),
                      "digest": "sha256:" + hashlib.sha256(content).hexdigest()}
        stage.new_file(self._directory / self.path(descriptor)).write_bytes(
            content)
        return descriptor

    @staticmethod
    def path(descriptor: dict[str, Any]) -> str:
        return "blobs/" + str(descriptor["digest"]).replace(":", "/")


def _configuration(layers: list[bytes], built: version.Version,
                   architecture: str) -> bytes:
    return json.dumps({
        "created": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(built.time)),
        "os": "linux",
        "architecture": _ARCHITECTURES.get(architecture, architecture),
        "config": {
            "Env": ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"],
            "Cmd": ["mesos-local"],
            "Labels": {"org.opencontainers.image.version": built.number,
                       "org.opencontainers.image.revision": built.git_sha}},
        "rootfs": {"type": "layers", "diff_ids": [
            "sha256:" + hashlib.sha256(gzip.decompress(layer)).hexdigest()
            for layer in layers]},
    }).encode()


def _write_layout(directory: pathlib.Path, layers: list[bytes],
                  built: version.Version, architecture: str) -> None:
    layout = _Layout(directory)
    config = layout.add("config.v1+json",
                        _configuration(layers, built, architecture))
    blobs = [layout.add("layer.v1.tar+gzip", layer) for layer in layers]
    manifest = layout.add("manifest.v1+json", json.dumps({
        "schemaVersion": 2, "mediaType": _MEDIA + "manifest.v1+json",
        "config": config, "layers": blobs}).encode())
    # A tag cannot have a plus sign. The name has a host, so that no runtime
    # looks for it in a public registry.
    name = "localhost/quorate:" + built.number.replace("+", "_")
    manifest["annotations"] = {"io.containerd.image.name": name,
                               "org.opencontainers.image.ref.name": name}
    layout.write("index.json", {"schemaVersion": 2, "manifests": [manifest]})
    # Docker before version 25 reads only this.
    layout.write("manifest.json", [{
        "Config": layout.path(config), "RepoTags": [name],
        "Layers": [layout.path(blob) for blob in blobs]}])


def build(source: pathlib.Path, staged: pathlib.Path, output: pathlib.Path,
          built: version.Version, fast: bool = False,
          target: Target = NATIVE) -> pathlib.Path:
    file = output / ("quorate-%s-image.tar" % built.number)
    with tempfile.TemporaryDirectory() as directory:
        system, ours, layer, layout = (
            pathlib.Path(directory, name)
            for name in ("system", "ours", "layer", "layout"))
        tarball.merge(source, staged, ours)
        _lay_out_system(system, ours, target)
        layers = []
        for root in (system, ours):
            tarball.write_archive(root, layer, built.time, fast)
            layers.append(layer.read_bytes())
        _write_layout(layout, layers, built, target.architecture)
        with tarfile.open(file, "w") as archive:
            tarball.add_files(archive, layout, built.time)
    return file

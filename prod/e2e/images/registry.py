"""Builds images offline and serves them with docker-registry on loopback."""
import dataclasses
import gzip
import hashlib
import io
import json
import pathlib
import shutil
import struct
import subprocess
import tarfile
import tempfile
from typing import Any

from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.local import cluster, processes

USER, PASSWORD = "ann", "open sesame"
HTPASSWD = "ann:$2y$04$aPngM2eO.kmhZsnooivnxuhuI9bjax5dnm87.Ciqdi.vDvC6XY4g2\n"
MEDIA = "application/vnd.oci.image."


@dataclasses.dataclass
class Entry:
    """A member of a tar archive."""

    name: str
    data: bytes = b""
    mode: int = 0o644
    kind: bytes = tarfile.REGTYPE
    link: str = ""
    uid: int = 0


def directory(name: str, mode: int = 0o755) -> Entry:
    return Entry(name, kind=tarfile.DIRTYPE, mode=mode)


def symlink(name: str, target: str) -> Entry:
    return Entry(name, kind=tarfile.SYMTYPE, link=target)


def tar(*entries: Entry) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for entry in entries:
            info = tarfile.TarInfo(entry.name)
            info.size, info.mode = len(entry.data), entry.mode
            info.type, info.linkname = entry.kind, entry.link
            info.uid = info.gid = entry.uid
            archive.addfile(info, io.BytesIO(entry.data))
    return out.getvalue()


def busybox_layer() -> bytes:
    """A root file system from the package busybox-static."""
    program = pathlib.Path("/bin/busybox")
    applets = subprocess.check_output([program, "--list"], text=True).split()
    return tar(
        directory("bin"),
        directory("etc"),
        directory("tmp", 0o1777),
        Entry("bin/busybox", program.read_bytes(), 0o755),
        *(symlink("bin/" + a, "busybox") for a in applets if a != "busybox"),
        Entry(
            "etc/passwd",
            b"root:x:0:0::/root:/bin/sh\n"
            b"app:x:1234:1235::/home/app:/bin/sh\n",
        ),
        Entry("etc/group", b"root:x:0:\napp:x:1235:\nstaff:x:50:app\n")
    )


def program(code: bytes) -> bytes:
    """An ELF file for x86-64 that runs this machine code."""
    base, headers = 0x400000, 120
    size = headers + len(code)
    return (struct.pack("<16sHHIQQQI6H", b"\x7fELF\2\1\1", 2, 62, 1,
                        base + headers, 64, 0, 0, 64, 56, 1, 0, 0, 0)
            + struct.pack("<II6Q", 1, 5, 0, base, base, size, size, 4096)
            + code)


def socket_probe(family: int, kind: int = 1) -> bytes:
    """A program that opens such a socket, and exits with the error, or 0."""
    return program(
        bytes.fromhex("b829000000 48bf")
        + struct.pack("<QBI", family, 0xbe, kind)
        + bytes.fromhex("31d2 0f05 31ff 85c0 7904 f7d8 89c7 b83c000000 0f05"))


def socketcall_probe(family: int, kind: int = 1) -> bytes:
    """Like socket_probe, through the call that 32-bit programs use."""
    arguments = struct.pack("<III", family, kind, 0)
    # It jumps over the arguments, which the kernel reads at their address.
    return program(
        bytes([0xeb, len(arguments)]) + arguments
        + bytes.fromhex("b866000000 bb01000000 b9")
        + struct.pack("<I", 0x400000 + 120 + 2)
        + bytes.fromhex("cd80 31ff 85c0 7904 f7d8 89c7 b83c000000 0f05"))


def _write_layout(
    path: pathlib.Path, layers: list[bytes], config: dict[str, Any]
) -> None:
    blobs = path / "blobs" / "sha256"
    blobs.mkdir(parents=True)

    def add(kind: str, content: bytes) -> dict[str, Any]:
        digest = hashlib.sha256(content).hexdigest()
        (blobs / digest).write_bytes(content)
        return {
            "mediaType": MEDIA + kind,
            "digest": "sha256:" + digest,
            "size": len(content),
        }

    ids = ["sha256:" + hashlib.sha256(layer).hexdigest() for layer in layers]
    document = {
        "os": "linux",
        "architecture": config.pop("architecture", "amd64"),
        "config": config,
        "rootfs": {"type": "layers", "diff_ids": ids},
        "history": [{"created": "2020-01-01T00:00:00Z"} for _ in layers],
    }
    manifest = {
        "schemaVersion": 2,
        "mediaType": MEDIA + "manifest.v1+json",
        "config": add("config.v1+json", json.dumps(document).encode()),
        "layers": [
            add("layer.v1.tar+gzip", gzip.compress(layer, 1, mtime=0))
            for layer in layers
        ],
    }
    (path / "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')
    (path / "index.json").write_text(
        json.dumps(
            {
                "schemaVersion": 2,
                "manifests": [
                    add("manifest.v1+json", json.dumps(manifest).encode())
                ],
            }
        )
    )


class Registry:
    """A registry over plain HTTP. A private one needs USER and PASSWORD."""

    def __init__(self, folder: pathlib.Path, private: bool = False,
                 bind: str = HOST, port: int = 0) -> None:
        folder.mkdir()
        port = port or free_base_port(1)
        self.address = "%s:%d" % (HOST, port)
        self._folder = folder
        config: dict[str, Any] = {
            "version": "0.1",
            "http": {"addr": "%s:%d" % (bind, port)},
            "log": {"level": "error"},
            "compatibility": {"schema1": {"enabled": True}},
            "storage": {"filesystem": {"rootdirectory": str(folder / "data")}},
        }
        if private:
            (folder / "users").write_text(HTPASSWD)
            config["auth"] = {
                "htpasswd": {"realm": "test", "path": str(folder / "users")}
            }
        (folder / "config.yml").write_text(json.dumps(config))
        self.process = processes.Process("registry", folder)
        self.process.start(
            [
                shutil.which("docker-registry") or "docker-registry",
                "serve",
                str(folder / "config.yml"),
            ]
        )
        await_true(
            "the registry listens", lambda: not cluster.port_is_free(port)
        )

    def push(
        self, name: str, layers: list[bytes], *skopeo_flags: str, **config: Any
    ) -> str:
        """Returns the image's full name."""
        reference = "%s/%s" % (self.address, name)
        with tempfile.TemporaryDirectory(dir=self._folder) as layout:
            _write_layout(pathlib.Path(layout), layers, config)
            subprocess.run(
                [
                    "skopeo",
                    "copy",
                    "--quiet",
                    "--dest-tls-verify=false",
                    "--dest-creds=%s:%s" % (USER, PASSWORD),
                    *skopeo_flags,
                    "oci:" + layout,
                    "docker://" + reference,
                ],
                check=True,
            )
        return reference

    def stop(self) -> None:
        self.process.stop(0)

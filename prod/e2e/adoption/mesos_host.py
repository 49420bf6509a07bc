"""A work directory as a Mesos agent leaves it, and the Marathon that knows it.

The protobufs are encoded here, by their field numbers in Mesos, so that the
fixture shares no code with the product.
"""

import dataclasses
import http.server
import json
import pathlib
import struct
import threading
import uuid

FRAMEWORK_ID = "old-marathon"
ROLE = "db"
PATH, MOUNT = 1, 2
VOLUME_MB = 8


def varint(value: int) -> bytes:
    low, rest = value & 0x7F, value >> 7
    return bytes([low | 0x80]) + varint(rest) if rest else bytes([low])


def field(number: int, value: int | float | str | bytes) -> bytes:
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    if isinstance(value, float):
        return varint(number << 3 | 1) + struct.pack("<d", value)
    data = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(data)) + data


def record(message: bytes) -> bytes:
    return struct.pack("=I", len(message)) + message


@dataclasses.dataclass
class Instance:
    """A stopped instance of an app or pod with one volume, "data"."""

    name: str  # Its id is /db/NAME.
    separator: str  # Between the app and the uuid in its label.
    root: pathlib.Path
    source: int = 0  # PATH, MOUNT, or 0 for the root disk.
    refined: bool = False  # The form of its resources.

    def __post_init__(self) -> None:
        self.label = f"db_{self.name}{self.separator}{uuid.uuid4()}"
        self.volume_id = f"db_{self.name}#data#{uuid.uuid4()}"
        self.directory = self.root if self.source == MOUNT else (
            self.root / "volumes/roles" / ROLE / self.volume_id)

    def records(self, port: int) -> bytes:
        labels = b"".join(
            field(1, field(1, key) + field(2, value)) for key, value in (
                ("marathon_framework_id", FRAMEWORK_ID),
                ("marathon_task_id", self.label)))
        info = field(1, "marathon") + field(2, labels)
        reserved = (field(13, info + field(3, ROLE) + field(4, 2))
                    if self.refined else field(6, ROLE) + field(8, info))
        disk = (field(1, field(1, self.volume_id) + field(2, "marathon"))
                + field(2, field(1, "data") + field(3, 1)))
        if self.source:
            disk += field(3, field(1, self.source)
                          + field(1 + self.source, field(1, str(self.root))))

        def scalar(name: str, value: float) -> bytes:
            return (field(1, name) + field(2, 0)
                    + field(3, field(1, float(value))))

        ports = (field(1, "ports") + field(2, 1)
                 + field(4, field(1, field(1, port) + field(2, port))))
        return b"".join(record(each + reserved) for each in (
            scalar("cpus", 0.2), scalar("mem", 64), scalar("disk", 10), ports,
            scalar("disk", VOLUME_MB) + field(7, disk)))


def write_work_dir(work: pathlib.Path, instances: list[Instance],
                   first_port: int) -> pathlib.Path:
    """Returns an old sandbox."""
    (work / "meta/resources").mkdir(parents=True)
    (work / "meta/resources/resources.info").write_bytes(b"".join(
        each.records(first_port + i) for i, each in enumerate(instances)))
    agent = work / "meta/slaves/old-S0"
    agent.mkdir(parents=True)
    (agent / "slave.info").write_bytes(record(field(1, "old-host")))
    (work / "meta/slaves/latest").symlink_to(agent)
    (work / "meta/boot_id").write_text(str(uuid.uuid4()))
    (work / "provisioner/containers").mkdir(parents=True)
    for each in instances:
        each.directory.mkdir(parents=True)
    sandbox = work / "slaves/old-S0/frameworks/old/executors/e/runs/c"
    (sandbox / "data").mkdir(parents=True)
    return sandbox


class OldMarathon(http.server.ThreadingHTTPServer):
    """Answers reads about `instances`, whose name "pod" stands for a pod."""

    def __init__(self, host: str, instances: list[Instance]) -> None:
        super().__init__((host, 0), _Handler)
        self.instances = list(instances)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def answers(self) -> dict[str, object]:
        answers: dict[str, object] = {"/v2/info": {"frameworkId": FRAMEWORK_ID}}
        for each in self.instances:
            items = [{"localVolumes": [{"persistenceId": each.volume_id}]}]
            if each.name == "pod":
                answers["/v2/pods/db/pod::status"] = {"instances": items}
            else:
                answers[f"/v2/apps/db/{each.name}/tasks"] = {"tasks": items}
        return answers


class _Handler(http.server.BaseHTTPRequestHandler):
    server: OldMarathon

    def do_GET(self) -> None:
        answer = self.server.answers().get(self.path)
        body = json.dumps(answer or {"message": "not found"}).encode()
        self.send_response(200 if answer else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        pass

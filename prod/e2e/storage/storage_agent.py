"""An agent with three kinds of disks, and a framework of the role "db"."""
import json
import signal
from typing import Any

from prod.e2e.harness.framework import get_json
from prod.e2e.harness.harness import await_true
from prod.e2e.images.single_agent import Json, SingleAgent
from prod.local import http_client

ROLE = "db"


def scalar(name: str, value: float, **fields: Any) -> Json:
    return {"name": name, "type": "SCALAR", "scalar": {"value": value},
            **fields}


def reserved(megabytes: float, source: Json | None = None) -> Json:
    return scalar("disk", megabytes,
                  reservations=[{"type": "DYNAMIC", "role": ROLE}],
                  **({"disk": {"source": source}} if source else {}))


def as_volume(disk: Json, name: str) -> Json:
    return {**disk, "disk": {
        **disk.get("disk", {}),
        "persistence": {"id": name},
        "volume": {"container_path": "data", "mode": "RW"}}}


def post(address: tuple[str, int], path: str, body: Any) -> tuple[int, str]:
    response = http_client.request(address, "POST", path, body)
    return response.status, response.text


class StorageAgent(SingleAgent):
    def __init__(self) -> None:
        super().__init__()
        self.framework.info["roles"] = [ROLE]
        self.path_root = self.folder / "path-disk"
        self.mount_root = self.folder / "mount-disk"
        self.path_disk = {"type": "PATH",
                          "path": {"root": str(self.path_root)}}
        self.mount_disk = {"type": "MOUNT",
                           "mount": {"root": str(self.mount_root)}}
        self.path_root.mkdir()
        self.mount_root.mkdir()
        self.resources = json.dumps([
            scalar("cpus", 64), scalar("mem", 65536), scalar("disk", 1000),
            scalar("disk", 1000, disk={"source": self.path_disk}),
            scalar("disk", 50, disk={"source": self.mount_disk})])
        self._operations = 0

    @property
    def agent_id(self) -> str:
        return self._agent_id

    def task(self, command: str | Json, port: int = 0, **fields: Any) -> Json:
        """As SingleAgent's. The field `volume` adds a persistent volume."""
        volume = fields.pop("volume", None)
        task = super().task(command, port, **fields)
        if volume:
            task["resources"].append(dict(volume))
        for resource in task["resources"]:
            resource["allocation_info"] = {"role": ROLE}
        return task

    def await_offer(self, needed: list[Json]) -> None:
        """Declines offers until one holds all free resources and `needed`."""
        def holds(offer: Json, wanted: Json) -> bool:
            return any(
                all(resource.get(key) == wanted.get(key)
                    for key in ("name", "reservations", "disk"))
                and resource["scalar"]["value"] >= wanted["scalar"]["value"]
                for resource in offer["resources"] if "scalar" in resource)

        def found() -> bool:
            offers = list(self.framework.offers.values())
            if len(offers) == 1 and all(holds(offers[0], r) for r in needed):
                return True
            for offer in offers:
                self.framework.offers.pop(offer["id"]["value"], None)
            if offers:
                self.framework.call({"type": "DECLINE", "decline": {
                    "offer_ids": [offer["id"] for offer in offers],
                    "filters": {"refuse_seconds": 0}}})
            return False

        await_true("an offer of %s" % needed, found)

    def accept(self, operation: Json, tasks: list[Json]) -> float:
        if tasks:
            self.await_offer([r for task in tasks for r in task["resources"]])
        return super().accept(operation, tasks)

    def operate(self, kind: str, needed: list[Json], **fields: Any) -> None:
        """Performs an operation and acknowledges its OPERATION_FINISHED."""
        self._operations += 1
        name = {"value": "operation%d" % self._operations}
        self.await_offer(needed)
        self.accept({"type": kind, "id": name, kind.lower(): fields}, [])

        def status_of(event: Json) -> Any:
            return event.get("update_operation_status", {}).get("status", {})

        status = status_of(self.framework.await_event(
            lambda event: status_of(event).get("operation_id") == name))
        assert status["state"] == "OPERATION_FINISHED", status
        answer = self.framework.call({
            "type": "ACKNOWLEDGE_OPERATION_STATUS",
            "acknowledge_operation_status": {
                "agent_id": status["agent_id"],
                "operation_id": name,
                "uuid": status["uuid"]["value"]}})
        assert answer == 202, answer

    def create(self, name: str, source: Json | None = None) -> Json:
        """Reserves 50 MB and returns the persistent volume made of them."""
        disk = reserved(50, source)
        free = {key: disk[key] for key in disk if key != "reservations"}
        self.operate("RESERVE", [free], resources=[disk])
        self.operate("CREATE", [disk], volumes=[as_volume(disk, name)])
        return as_volume(disk, name)

    def destroy(self, volume: Json) -> None:
        disk = reserved(volume["scalar"]["value"], volume["disk"].get("source"))
        self.operate("DESTROY", [volume], volumes=[volume])
        self.operate("UNRESERVE", [disk], resources=[disk])

    @property
    def flags(self) -> tuple[str, ...]:
        return tuple(self._flags)

    def restart_agent(self, *flags: str) -> None:
        self.kill_agent()
        self._flags = flags
        self.start_agent()

    def restart_all(self) -> None:
        """Kills agent and master, and starts them again."""
        master = self._cluster.masters[0]
        self.kill_agent()
        master.signal(signal.SIGKILL)
        await_true("the master is dead", lambda: not master.running())
        self._cluster.start_master(0)
        self.start_agent()
        self.framework.subscribe()

    def master_state(self) -> Any:
        """The agent as the master's /slaves shows it."""
        return get_json(self.master, "/slaves")["slaves"][0]

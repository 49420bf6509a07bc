"""The part of a fixture that needs logins: tokens and stored secrets."""

import base64
import pathlib
from typing import Any

from prod.e2e.harness.harness import HOST
from prod.local import cluster as local
from prod.local import http_client

PORT = 19070
ADMIN = "Basic " + base64.b64encode(b"admin:pw").decode()
SECRET = "pässword\n".encode()
ARCHIVED = ("secured/master1/work", "secured/agent1/work", "secured/backup")


def new_cluster(folder: pathlib.Path, programs: pathlib.Path) -> Any:
    """One master and one agent, which are not started yet."""
    def flag(name: str, text: str) -> str:
        (folder / name).touch(0o600)
        (folder / name).write_text(text)
        return "--%s=%s" % (name, folder / name)

    folder.mkdir(exist_ok=True)
    return local.LocalCluster(folder, programs, local.Layout(
        masters=1, agents=1, base_port=PORT,
        master_flags=(flag("credentials", "admin pw\nagent pw\n"),
                      flag("secrets_key", "5e" * 32),
                      "--authenticate_agents", "--authenticate_http_readwrite"),
        agent_flags=(flag("credential", "agent pw"),)))


def ask(method: str, path: str, body: object = None, login: str = ADMIN) -> Any:
    return http_client.request((HOST, PORT), method, path, body,
                               {"Authorization": login})


def write(folder: pathlib.Path, programs: pathlib.Path) -> dict[str, object]:
    """Returns what a later release has to find."""
    cluster = new_cluster(folder, programs)
    try:
        cluster.up()
        token, revoked = (
            ask("POST", "/tokens", {"description": name}).check().json
            for name in ("kept", "revoked"))
        child = ask("POST", "/tokens",
                    login="Bearer " + token["token"]).check().json
        ask("DELETE", "/tokens/" + revoked["id"]).check()
        for name in "shop/db", "shop/deleted":
            ask("PUT", "/secrets/" + name, SECRET).check()
        ask("DELETE", "/secrets/shop/deleted").check()
        agent, = ask("GET", "/slaves").check().json["slaves"]
        return {"token": token, "child": child, "revoked": revoked,
                "agent": agent["id"], **ask("GET", "/secrets").check().json}
    finally:
        cluster.down()

"""Writes a fixture of what Marathon and Chronos store.

    python3 -m prod.e2e.marathon_formats.write_fixture PROGRAMS OUTPUT.tar.xz

The archive has each framework's work directory and backup, a ZooKeeper with the
same state, and in contents.json the answers that a later release must give.
An export of the cluster goes to OUTPUT.jsonl, for
core/cli/migration/file/testdata.
"""

import json
import pathlib
import subprocess
import sys
import tarfile
import tempfile
from typing import Any

from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.local import cluster as local
from prod.local import frameworks, http_client, zookeeper

SMALL = {"cpus": 0.01, "mem": 16}
MASTERS_PATH = "/stored/mesos"
READS = {
    "marathon": ["/v2/apps?embed=apps.tasks", "/v2/pods", "/v2/groups/versions",
                 "/v2/apps/db/store/versions", "/v2/deployments",
                 "/v2/quorate/reservations", "/v2/quorate/revisions/undone"],
    "chronos": ["/v1/scheduler/jobs", "/v1/scheduler/job/first/runs"],
}


def call(port: int, method: str, path: str, body: Any = None) -> Any:
    return http_client.call((HOST, port), method, path, body)


def zookeeper_flags(program: str, port: int) -> list[str]:
    if program == "marathon":
        return ["--zk=zk://%s:%d/marathon" % (HOST, port)]
    return ["--zk_hosts=%s:%d" % (HOST, port)]


def start(program: pathlib.Path, folder: pathlib.Path,
          *flags: str) -> frameworks.Framework:
    """Without a master, nothing changes the state after it is loaded."""
    framework = frameworks.Framework(program.name, folder / program.name,
                                     free_base_port(1))
    framework.start([str(program), "--config_dir=", "--http_address=" + HOST,
                     "--http_port=%d" % framework.port, *flags])
    return framework


def record_owner(program: pathlib.Path, folder: pathlib.Path,
                 port: int) -> None:
    """A store in ZooKeeper belongs to the masters of its first instance."""
    framework = start(program, folder, *zookeeper_flags(program.name, port),
                      "--master=zk://%s:%d%s" % (HOST, port, MASTERS_PATH))
    try:
        await_true(program.name + " serves", framework.serves)
    finally:
        framework.stop(10)


def copy_to_zookeeper(programs: pathlib.Path, folder: pathlib.Path) -> None:
    server = zookeeper.Server("zookeeper", folder / "zookeeper",
                              free_base_port(1))
    server.launch()
    try:
        await_true("ZooKeeper serves", server.serves)
        for program in READS:
            subprocess.run(
                [programs / program, "restore", folder / program / "backup",
                 "--config_dir=", *zookeeper_flags(program, server.port)],
                check=True)
            record_owner(programs / program, folder, server.port)
    finally:
        server.stop(10)


def populate_marathon(port: int) -> None:
    def deploy(method: str, path: str, body: Any) -> None:
        call(port, method, path, body)
        await_true("it is deployed",
                   lambda: not call(port, "GET", "/v2/deployments"))

    deploy("PUT", "/v2/apps/db/store", {
        **SMALL, "cmd": "exec sleep 600", "role": "db", "instances": 2,
        "container": {"type": "MESOS", "volumes": [
            {"containerPath": "data", "mode": "RW",
             "persistent": {"size": 8}}]}})
    deploy("PUT", "/v2/apps/db/store", {"instances": 1})
    deploy("POST", "/v2/pods", {"id": "/pod", "containers": [
        {"name": "only", "resources": SMALL,
         "exec": {"command": {"shell": "exec sleep 600"}}}]})
    # A tree of revisions: one has failed, and a user has undone another.
    for command in "exec sleep 600", "exit 1", "exec sleep 601":
        deploy("PUT", "/v2/apps/undone?verify=true", {**SMALL, "cmd": command})
    deploy("POST", "/v2/quorate/rollback/undone", {})
    web = {**SMALL, "instances": 2,
           "labels": {"QUORATE_CANARY_INSTANCES": "1"}}
    deploy("PUT", "/v2/apps/web", {**web, "cmd": "exec sleep 600"})
    call(port, "PUT", "/v2/apps/web?verify=true",
         {**web, "cmd": "exec sleep 601"})
    await_true("the canary runs", lambda: call(
        port, "GET", "/v2/apps/web")["app"]["tasksRunning"] == 3)
    call(port, "PUT", "/v2/apps/waiting", {
        **SMALL, "cmd": "true", "constraints": [["rack", "IS", "none"]],
        "dependencies": ["/db"], "labels": {"owner": "Zoë"}})


def populate_chronos(port: int) -> None:
    call(port, "POST", "/v1/scheduler/iso8601", {
        **SMALL, "name": "first", "command": "true",
        "schedule": "R/2100-01-01T00:00:00Z/P1D"})
    call(port, "POST", "/v1/scheduler/dependency", {
        **SMALL, "name": "second", "command": "true", "parents": ["first"]})
    call(port, "PUT", "/v1/scheduler/job/first")
    await_true("both have run", lambda: all(
        job["successCount"] for job in call(port, "GET", "/v1/scheduler/jobs")))
    call(port, "POST", "/v1/scheduler/iso8601", {
        **SMALL, "name": "shop-report", "command": "true",
        "schedule": "R/2100-01-01T00:00:00Z/P1D",
        "environmentVariables": [{"name": "PASSWORD", "secret": "shop/db"}]})


def main(programs: str, output: str) -> None:
    base = free_base_port(4)
    layout = local.Layout(masters=1, agents=1, base_port=base,
                          marathon_port=base + 2, chronos_port=base + 3)
    with tempfile.TemporaryDirectory(prefix="fixture") as name:
        cluster = local.LocalCluster(name, programs, layout,
                                     with_frameworks=tuple(READS))
        try:
            cluster.up()
            populate_marathon(layout.marathon_port)
            populate_chronos(layout.chronos_port)
            subprocess.run(
                [cluster.bin / "mesos", "export", "--master=" + layout.url,
                 output.removesuffix(".tar.xz") + ".jsonl"], check=True)
            contents = {
                framework.name: {path: call(framework.port, "GET", path)
                                 for path in READS[framework.name]}
                for framework in cluster.frameworks}
            for framework in cluster.frameworks:
                framework.stop(grace=10)
        finally:
            cluster.down()
        folder = pathlib.Path(name)
        (folder / "contents.json").write_text(json.dumps(contents, indent=2))
        with tarfile.open(output, "w:xz") as archive:
            archive.add(folder / "contents.json", "contents.json")
            for program in READS:
                own = folder / program
                subprocess.run(
                    [cluster.bin / program, "backup", own / "backup",
                     "--config_dir=", "--work_dir=%s/work" % own], check=True)
                for part in program + "/work", program + "/backup":
                    archive.add(folder / part, part)
            copy_to_zookeeper(cluster.bin, folder)
            archive.add(folder / "zookeeper/data", "zookeeper/data")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(sys.argv[1], sys.argv[2])

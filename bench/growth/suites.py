"""The work that the benchmark measures, by the thing whose number varies."""

import dataclasses
import itertools
import subprocess
from typing import Any

from bench.growth import coverage
from bench.growth.rig import IMAGE, Rig
from bench.growth.steps import (
    Step, Suite, call, command, constant, covering, operator_call, prepare,
    remember, rewriting, views)
from prod.e2e.harness.harness import HOST

_AGENT = {"agent_id": {"value": "$agent"}}
_NEVER = "R/2100-01-01T00:00:00Z/P1D"
_SMALL = {"cpus": 0.01, "mem": 32}


def _lists(operations: list[str], server: str) -> list[Step]:
    """Reads each route and call of the server that needs no parameter."""
    with_parameters = {"master GET " + path for path in (
        "/why", "/teardown", "/ui/agent", "/ui/agent/containers", "/ui/task",
        "/ui/agent/flags", "/ui/agent/metrics", "/ui/framework")} | {
        "chronos GET /preview", "master GET_METRICS", "agent GET_METRICS"}
    skipped = with_parameters | set(coverage.left_out())
    steps = []
    for each in operations:
        if each in skipped or "{" in each or "*" in each:
            continue
        if each.startswith(server + " GET /"):
            steps.append(call(each))
        elif each.startswith(server + " GET_"):
            steps.append(operator_call(*each.split()))
    return steps


def _project(count: int = 0, chained: bool = False, **keys: Any) -> Step:
    """Writes the project shop, by default with a service for each thing."""
    def write(rig: Rig) -> None:
        rig.write("shop/compose.yaml", {"services": {
            f"s{i}": {"image": IMAGE, "stop_signal": "SIGKILL",
                      "command": ["sh", "-c", "echo ready; exec sleep 1d"],
                      "depends_on": [f"s{i - 1}"] if chained and i else [],
                      **keys}
            for i in range(count or rig.size)}})

    return prepare(write)


def _switch(verb: str, line: str) -> Step:
    """A command that sends the project's route `verb`."""
    return covering(command(line),
                    "marathon POST /v2/quorate/projects{id}::" + verb)


def _backup(name: str) -> list[Step]:
    """A trial is restored beside the running cluster."""
    return [prepare(lambda rig: (rig.folder / "trial").mkdir()),
            command(f"backup {name}.backup"),
            *views(f"restore --trial {name}.backup --work-dir=$folder/trial")]


def _services(operations: list[str]) -> Suite:
    def name_all(rig: Rig) -> None:
        rig.names["all"] = " ".join(f"shop/s{i}" for i in range(rig.size))

    return Suite("services", 15, [
        _project(volumes=["/usr/share:/shared:ro"]),
        covering(command("deploy shop --dry-run", "host paths", changes=False),
                 "marathon POST /v2/quorate/host-paths{id}"),
        _project(),
        *views("deploy shop --print", "deploy shop --dry-run"),
        command("deploy shop"),
        command("deploy shop", "unchanged"),
        *views("ps shop", "logs shop", "logs shop -t", "stats shop", "projects",
               "files shop", "history shop", "why shop", "events shop",
               "status", "apps", "show shop/s0", "names", "follow",
               "exec shop/s0 true", "run shop/s0 true",
               "cp shop/s0:/etc/passwd $folder/copy"),
        *_lists(operations, "marathon"),
        call("marathon GET /v2/quorate/projects{id}",
             "/v2/quorate/projects/shop?embed=definitions"),
        call("marathon GET /v2/quorate/revisions{id}",
             "/v2/quorate/revisions/shop"),
        _project(environment={"RELEASE": "2"}, pull_policy="always"),
        command("deploy shop", "upgrade"),
        call("marathon GET /v2/quorate/rollback{id}",
             "/v2/quorate/rollback/shop"),
        _switch("restart", "restart shop"),
        _switch("stop", "stop shop"),
        _switch("start", "start shop"),
        prepare(name_all),
        *views("logs $all"),
        _switch("restart-services", "restart $all"),
        _switch("keep-stopped", "stop --keep-stopped $all"),
        _switch("start-services", "start $all"),
        command("rollback shop"),
        command("down shop"),
    ])


def _stubborn_services() -> Suite:
    """Process 1 of a container ignores SIGTERM unless it handles it."""
    return Suite("services that ignore SIGTERM", 15, [
        _project(stop_signal="SIGTERM", stop_grace_period="1s"),
        command("deploy shop"),
        command("down shop"),
    ])


def _apps_without_cgroups() -> Suite:
    def apps(rig: Rig) -> list[dict[str, Any]]:
        return [{"id": f"/plain/a{i}", "cmd": "exec sleep 1d", **_SMALL,
                 "portDefinitions": []} for i in range(rig.size)]

    return Suite("apps without cgroups", 100, [
        call("marathon PUT /v2/apps", body=apps),
        command("delete --group plain"),
    ], agent_flags=("--launcher=posix",))


def _chain() -> Suite:
    """Without the label, each service waits 3 s before it stops."""
    return Suite("chained services", 20, [
        _project(chained=True, labels={"QUORATE_DRAIN_SECONDS": "0"}),
        # Each link of the chain changes the zone.
        *rewriting("marathon-dns", command("deploy shop"),
                   command("down shop")),
    ])


def _other_processes() -> Suite:
    def crowd(rig: Rig) -> None:
        subprocess.run(["sh", "-c", f"for _ in $(seq {rig.size}); do "
                        "sleep 1d >/dev/null 2>&1 & done"], check=True)

    return Suite("other processes", 200, [
        prepare(crowd),
        _project(10, stop_signal="SIGTERM", stop_grace_period="1s"),
        *constant(command("deploy shop"),
                  *views("ps shop", "stats shop", "exec shop/s0 true"),
                  command("down shop")),
    ])


def _site(number: object, **keys: Any) -> dict[str, Any]:
    return {"id": f"/sites/a{number}", "cmd": "exec sleep 1d", "instances": 0,
            **_SMALL, "portDefinitions": [{"port": 0}],
            "labels": {"HAPROXY_GROUP": "external", "HAPROXY_0_PATH": "/api",
                       "HAPROXY_0_VHOST": f"a{number}.test"}, **keys}


def _sites(operations: list[str]) -> Suite:
    def write(rig: Rig) -> None:
        for i in range(rig.size):
            rig.write(f"sites/{i}.json", _site(i))

    def all_with(**keys: Any) -> Any:
        return lambda rig: [_site(i, **keys) for i in range(rig.size)]

    app, group = "/v2/apps/sites/a$i", "/v2/groups/sites"
    return Suite("sites", 100, [
        prepare(write),
        command("deploy sites"),
        prepare(lambda rig: rig.await_site(f"a{rig.size - 1}.test")),
        *constant(Step("2,000 requests to the last site",
                       lambda rig: rig.visit(f"a{rig.size - 1}.test", 2000))),
        *views("apps", "status", "names", "events", "https", "balancer"),
        *_backup("sites"),
        command("export sites.jsonl"),
        *views("simulate sites.jsonl --wait=1mins",
               "migrate check sites.jsonl"),
        *_lists(operations, "marathon"),
        remember("version", "marathon", "/v2/apps/sites/a0", "app", "version"),
        call("marathon GET /v2/apps/*"),
        call("marathon GET /v2/apps{id}/*", "/v2/apps/sites/*"),
        call("marathon GET /v2/apps{id}", app),
        call("marathon GET /v2/apps{id}/versions", app + "/versions"),
        call("marathon GET /v2/apps{id}/versions/{name}",
             app + "/versions/$version"),
        call("marathon GET /v2/quorate/apps{id}", "/v2/quorate/apps/sites/a$i"),
        call("marathon GET /v2/groups{id}", group),
        call("marathon GET /v2/groups{id}/versions", group + "/versions"),
        call("marathon PUT /v2/apps", body=all_with(mem=33)),
        call("marathon PATCH /v2/apps", body=all_with(mem=34)),
        call("marathon GET /v2/groups/versions/{name}",
             "/v2/groups/versions/$version"),
        call("marathon GET /v2/groups{id}/versions/{name}",
             group + "/versions/$version"),
        call("marathon PUT /v2/groups{id}/versions/{name}",
             group + "/versions/$version"),
        call("marathon PUT /v2/groups{id}", group,
             lambda rig: {"apps": all_with(mem=35)(rig)}),
        call("marathon PATCH /v2/groups{id}", group, {"enforceRole": False}),
        call("marathon PUT /v2/apps{id}", app, {"mem": 36}),
        call("marathon PATCH /v2/apps{id}", app, {"mem": 37}),
        call("marathon POST /v2/apps{id}/restart", app + "/restart"),
        # HAProxy gets a new configuration several times a second.
        *rewriting("marathon-haproxy",
                   call("marathon DELETE /v2/apps{id}", app),
                   call("marathon POST /v2/apps", body=_site("$i"))),
        call("marathon POST /v2/groups{id}", group + "/g$i", {}),
        call("marathon DELETE /v2/groups{id}", group),
    ])


def _pod(name: str, instances: object, **keys: Any) -> dict[str, Any]:
    return {"id": name, "scaling": {"kind": "fixed", "instances": instances},
            "containers": [{"name": "c", "resources": _SMALL, "exec": {
                "command": {"shell": "exec sleep 1d"}}}], **keys}


def _pods(operations: list[str]) -> Suite:
    pod = "/v2/pods/p$i"
    return Suite("pods", 100, [
        call("marathon POST /v2/pods", body=_pod("/p$i", 0)),
        *_lists([each for each in operations if "/pods" in each], "marathon"),
        remember("version", "marathon", "/v2/pods/p0", "version"),
        call("marathon GET /v2/pods{id}", pod),
        call("marathon GET /v2/pods{id}::status", pod + "::status"),
        call("marathon GET /v2/pods{id}::versions", pod + "::versions"),
        call("marathon GET /v2/pods{id}::versions/{name}",
             "/v2/pods/p0::versions/$version"),
        call("marathon PUT /v2/pods{id}", pod,
             _pod("/p$i", 0, labels={"release": "2"})),
        call("marathon DELETE /v2/pods{id}", pod),
    ])


def _instances(operations: list[str]) -> Suite:
    def write(release: str, **labels: str) -> Step:
        return prepare(lambda rig: rig.write("web.json", {
            "id": "/web", "cmd": "exec sleep 1d", "instances": rig.size,
            **_SMALL, "portDefinitions": [], "env": {"RELEASE": release},
            "labels": labels}))

    def task_ids(rig: Rig) -> dict[str, list[str]]:
        tasks = rig.ask("marathon", "GET", "/v2/apps/web/tasks").json["tasks"]
        return {"ids": [each["id"] for each in tasks]}

    task = remember("task", "marathon", "/v2/apps/web/tasks", "tasks", 0, "id")
    return Suite("instances", 20, [
        write("1"),
        command("deploy web.json --no-verify"),
        task,
        *views("tasks", "agents", "frameworks", "roles", "masters", "quorum",
               "version --daemons", "status", "ps web", "logs web",
               "stats web", "show web", "why web", "alerts", "operations",
               "export web.jsonl"),
        *itertools.chain(*(_lists(operations, server)
                           for server in ("master", "agent", "marathon"))),
        operator_call("master", "GET_METRICS", {}),
        operator_call("agent", "GET_METRICS", {}),
        call("master GET /why", "/why?framework=$framework"),
        call("master GET /ui/framework", "/ui/framework?id=$framework"),
        call("master GET /ui/task",
             "/ui/task?framework_id=$framework&id=$task"),
        call("master GET /ui/agent", "/ui/agent?id=$agent"),
        *(call(f"master GET /ui/agent/{part}",
               f"/ui/agent/{part}?agent_id=$agent")
          for part in ("containers", "flags", "metrics")),
        call("marathon GET /v2/apps{id}/tasks", "/v2/apps/web/tasks"),
        call("marathon DELETE /v2/apps{id}/tasks/{name}",
             "/v2/apps/web/tasks/$task?scale=true"),
        operator_call("master", "DEACTIVATE_AGENT", _AGENT),
        operator_call("master", "REACTIVATE_AGENT", _AGENT),
        command("drain $agent"),
        command("drain $agent --reactivate"),
        command("rebalance web"),
        command("maintain $agent --in=1w"),
        command("maintain $agent --cancel"),
        write("2", QUORATE_CANARY_INSTANCES="1"),
        dataclasses.replace(command("deploy web.json --no-verify", "canary"),
                            settles=False),
        command("promote web"),
        call("marathon POST /v2/tasks/delete", "/v2/tasks/delete?scale=true",
             task_ids),
        command("scale web $n --no-verify"),
        call("marathon DELETE /v2/apps{id}/tasks",
             "/v2/apps/web/tasks?scale=true"),
        command("scale web $n --no-verify", "again"),
        command("delete web"),
        call("marathon POST /v2/pods", body=lambda rig: _pod("/pod", rig.size)),
        remember("victim", "marathon", "/v2/pods/pod::status", "instances", 0,
                 "id"),
        call("marathon DELETE /v2/pods{id}::instances/{name}",
             "/v2/pods/pod::instances/$victim"),
        call("marathon DELETE /v2/pods{id}::instances",
             "/v2/pods/pod::instances", _other_pod_instances),
        Step("master POST /teardown", lambda rig: rig.ask(
            "master", "POST", "/teardown",
            rig.expand("frameworkId=$framework").encode()),
            ("master GET /teardown",), changes=False),
    ])


def _lost_instances() -> Suite:
    machines = [{"hostname": HOST, "ip": HOST}]
    window = {"machine_ids": machines,
              "unavailability": {"start": {"nanoseconds": 1}}}
    return Suite("lost instances", 20, [
        call("marathon POST /v2/apps", body=lambda rig: {
            "id": "/web", "cmd": "exec sleep 1d", "instances": rig.size,
            **_SMALL, "portDefinitions": []}),
        prepare(Rig.stop_measuring_agents),
        operator_call("master", "MARK_AGENT_GONE", _AGENT),
        call("master POST /maintenance/schedule", body={"windows": [window]}),
        call("master POST /machine/down", body=machines),
        call("master POST /machine/up", body=machines),
    ])


def _other_pod_instances(rig: Rig) -> list[str]:
    status = rig.ask("marathon", "GET", "/v2/pods/pod::status").json
    return [each["id"] for each in status["instances"]
            if each["id"] != rig.names["victim"]]


def _waiting_apps() -> Suite:
    """No agent has room, so the deployment stays."""
    def begin(rig: Rig) -> None:
        rig.names["deployment"] = rig.ask("marathon", "PUT", "/v2/apps", [
            _site(i, instances=1, cpus=1000) for i in range(rig.size)
        ]).json["deploymentId"]

    return Suite("waiting apps", 100, [
        Step("marathon PUT /v2/apps", begin, settles=False),
        *views("why sites/a0", "apps"),
        *map(call, ("marathon GET /v2/queue", "marathon GET /v2/deployments",
                    "master GET /ui/problems")),
        call("marathon GET /v2/deployments/{name}",
             "/v2/deployments/$deployment"),
        call("marathon GET /v2/quorate/deployments/{name}",
             "/v2/quorate/deployments/$deployment"),
        dataclasses.replace(call("marathon DELETE /v2/queue{id}/delay",
                                 "/v2/queue/sites/a$i/delay"), settles=False),
        call("marathon DELETE /v2/deployments/{name}",
             "/v2/deployments/$deployment"),
    ])


def _job(name: str, **keys: Any) -> dict[str, Any]:
    when = {} if "parents" in keys else {"schedule": _NEVER}
    return {"name": name, "command": "true", **_SMALL, **when, **keys}


def _jobs(operations: list[str]) -> Suite:
    def write(rig: Rig) -> None:
        for i in range(rig.size):
            rig.write(f"jobs/{i}.json",
                      _job(f"job{i}", container={"image": IMAGE}))

    job = "/job/job$i"
    return Suite("jobs", 100, [
        prepare(write),
        *views("deploy jobs --dry-run"),
        command("deploy jobs"),
        command("run job0"),
        *views("jobs", "history job0", "why job0", "status", "names",
               "export jobs.jsonl"),
        *_backup("jobs"),
        *_lists(operations, "chronos"),
        call("chronos GET /preview", "/preview?schedule=" + _NEVER),
        call("chronos GET /stats/{figure}", "/stats/median"),
        call("chronos GET /job/{job}", job),
        call("chronos GET /job/{job}/next", job + "/next"),
        call("chronos GET /job/{job}/runs", job + "/runs"),
        call("chronos GET /job/stat/{job}", "/job/stat/job$i"),
        call("chronos POST /dry-run", body=_job("job$i")),
        call("chronos POST /iso8601", body=_job("job$i", cpus=1000)),
        call("chronos POST /dependency", note="a child of all",
             body=lambda rig: _job(
                 "last", parents=[f"job{i}" for i in range(rig.size)])),
        call("chronos PUT /job/{job}", job),
        call("chronos DELETE /task/kill/{job}", "/task/kill/job$i"),
        call("chronos PUT /job/success/{job}", "/job/success/job$i"),
        # Each deletion stores the child with its remaining parents.
        *rewriting("chronos", call("chronos DELETE /job/{job}", job,
                                   note="the parents of one job")),
        call("chronos POST /dependency",
             body=_job("child$i", parents=["last"])),
        command("delete last --force"),
    ])


def _secrets() -> Suite:
    secret = "/secrets/shop/key$i"
    return Suite("secrets", 100, [
        call("master PUT /secrets/*", secret, "first"),
        call("master PUT /secrets/*", secret, "second", "replacing"),
        call("master POST /secrets/*", secret, "third"),
        call("master GET /secrets"),
        call("master POST /secrets"),
        *views("secret list", "secret list --deleted", "registry list"),
        *_backup("secrets"),
        command("secret set shop/key0", stdin="third"),
        command("secret rekey"),
        command("secret delete shop/key0"),
        command("secret restore shop/key0"),
        call("master DELETE /secrets/*", secret),
        call("master DELETE /secrets/*", secret + "?purge=true"),
    ])


def _teams() -> Suite:
    def revoke(rig: Rig) -> None:
        for each in rig.ask("master", "GET", "/tokens").json["tokens"]:
            if each["principal"].startswith("u"):
                rig.ask("master", "DELETE", "/tokens/" + each["id"])

    team, user = "/ui/teams/t$i", "/ui/users/u$i"
    weights = [{"role": "t$i", "weight": 2}]
    # All users and teams are one record, which each server stores.
    servers = "master agents marathon chronos"
    return Suite("teams", 20, [
        *rewriting(
            servers, call("master POST /ui/teams/*", team, {}),
            call("master PUT /ui/teams/*", team, {"groups+": ["/more$i"]}),
            call("master POST /ui/users/*", user,
                 {"generate_password": True, "teams": {"t$i": "deploy"}}),
            call("master PUT /ui/users/*", user, {"teams": {"t$i": "read"}})),
        call("master POST /tokens", body={"principal": "u$i"}),
        call("master PUT /weights", body=weights),
        operator_call("master", "UPDATE_WEIGHTS", {"weight_infos": weights}),
        call("master POST /quota", body={"role": "q$i", "guarantee": [
            {"name": "cpus", "type": "SCALAR", "scalar": {"value": 0.01}}]}),
        operator_call("master", "UPDATE_QUOTA", {"quota_configs": [
            {"role": "q$i", "limits": {"cpus": {"value": 1}}}]}),
        *views("team list", "user list", "security token list", "roles"),
        *(call("master GET " + path) for path in (
            "/ui/teams", "/ui/users", "/ui/changes", "/tokens", "/roles",
            "/quota", "/weights")),
        call("master DELETE /quota/*", "/quota/q$i"),
        Step("master DELETE /tokens/* for each", revoke,
             ("master DELETE /tokens/*",)),
        *rewriting(servers, call("master DELETE /ui/users/*", user),
                   call("master DELETE /ui/teams/*", team)),
    ])


def _volumes() -> Suite:
    def write(rig: Rig) -> None:
        rig.write("db/compose.yaml", {"services": {"db": {
            "image": IMAGE, "command": "sleep 1d", "stop_signal": "SIGKILL",
            "volumes": ["/data"], "deploy": {"replicas": rig.size}}}})

    volume = "/v2/quorate/named-volumes/shop/v$i"
    return Suite("volumes", 5, [
        call("marathon POST /v2/quorate/named-volumes{id}",
             volume + "?agentId=$agent"),
        prepare(write),
        command("deploy db"),
        *views("volume list", "replicas db/db"),
        call("marathon GET /v2/quorate/volumes{id}",
             "/v2/quorate/volumes/db?usage=true"),
        call("marathon GET /v2/quorate/replicas{id}",
             "/v2/quorate/replicas/db/db"),
        call("marathon GET /v2/quorate/transfers{id}",
             "/v2/quorate/transfers/db"),
        call("marathon GET /v2/quorate/reservations"),
        call("marathon DELETE /v2/quorate/named-volumes{id}", volume),
        prepare(lambda rig: rig.mesos("secret set db/password", "password")),
        covering(command("volume backup db --repository=$folder/backups "
                         "--secret=db/password"),
                 "marathon POST /v2/quorate/transfers{id}"),
        *views("volume backups db", "volume transfers"),
        covering(command("replace db/db-1"),
                 "marathon POST /v2/quorate/replicas{id}::replace"),
        command("down db"),
    ])


def all_suites(operations: list[str]) -> list[Suite]:
    return [_services(operations), _chain(), _stubborn_services(),
            _apps_without_cgroups(), _other_processes(),
            _sites(operations), _pods(operations), _instances(operations),
            _lost_instances(), _waiting_apps(), _jobs(operations), _secrets(),
            _teams(), _volumes()]

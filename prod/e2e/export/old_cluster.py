"""A mock of Mesos, Marathon and Chronos on the loopback interface.

The answers have the shapes of two installations: Mesos 1.4 with Marathon 1.4
and Chronos 2.5, and Mesos 1.11 with Marathon 1.11 and Chronos 3. They were
written from the descriptions of those APIs, not recorded.
"""

import http.server
import json
import threading
import urllib.parse
from typing import Any

Json = dict[str, Any]
HOST = "127.0.0.1"
MARATHON_ID = "0a1b2c3d-0000-4000-8000-000000000001-0000"
CHRONOS_ID = "0a1b2c3d-0000-4000-8000-000000000001-0001"
POSTED = "2024-03-01T08:00:00.000Z"
POSTED_SECONDS = 1709280000.0
YEAR_2100_NS = 4102444800 * 10**9


def uuid(number: int) -> str:
    return "%08x-1111-11ee-8000-020000000001" % number


def scalar(name: str, value: float) -> Json:
    return {"name": name, "type": "SCALAR", "scalar": {"value": value}}


class Server(http.server.ThreadingHTTPServer):
    """Answers by path. An answer is JSON, bytes or an HTTP status."""

    request_queue_size = 1024

    def __init__(self) -> None:
        super().__init__((HOST, 0), _Handler)
        self.address = "%s:%d" % (HOST, self.server_port)
        self.answers: dict[str, Any] = {}
        self.leader = ""  # Where the paths without an answer are redirected.
        self.authorization: str | None = None
        self.methods: set[str] = set()
        threading.Thread(target=self.serve_forever, args=(0.02,),
                         daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Server

    def parse_request(self) -> bool:
        parsed = super().parse_request()
        self.server.methods.add(self.command)
        return parsed

    def do_GET(self) -> None:
        path = urllib.parse.urlsplit(self.path).path
        answer = self.server.answers.get(
            path, 307 if self.server.leader else 404)
        if self.headers["Authorization"] != self.server.authorization:
            answer = 401
        status = answer if isinstance(answer, int) else 200
        body = (b"" if status != 200 else answer if isinstance(answer, bytes)
                else json.dumps(answer).encode())
        self.send_response(status)
        if status == 307:
            self.send_header("Location",
                             f"//{self.server.leader}/master{path}")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass


class OldCluster:
    """Its lists and dictionaries may be changed while it serves."""

    def __init__(self, version: str) -> None:
        self.old = version == "1.4"
        self.version = version + ".0"
        self.servers = [Server() for _ in range(5)]
        (self.leader, self.follower, self.agent, self.marathon,
         self.chronos) = self.servers
        self.follower.leader = self.leader.address
        self.agents: list[Json] = []
        self.jobs: list[Json] = []
        self.groups: dict[str, Json] = {}
        self.frameworks = [
            self.framework(MARATHON_ID, "marathon", self.marathon.address),
            self.framework(CHRONOS_ID, "chronos-2.5.0" if self.old
                           else "chronos", self.chronos.address)]
        self._tasks = 0
        self._serve_mesos()
        self._serve_roles()
        self._serve_marathon()
        self.chronos.answers = {
            ("" if self.old else "/v1") + "/scheduler/jobs": self.jobs}

    def close(self) -> None:
        for server in self.servers:
            server.close()

    def framework(self, id_: str, name: str, address: str) -> Json:
        return {"id": id_, "name": name, "role": "*", "user": "root",
                "pid": f"scheduler-{id_}@{HOST}:1", "active": True,
                "checkpoint": True, "failover_timeout": 604800.0,
                "webui_url": "http://" + address, "tasks": [], "executors": [],
                "unreachable_tasks": [], "offers": [],
                "completed_tasks": [{"id": "gone", "state": "TASK_KILLED"}]}

    def _serve_mesos(self) -> None:
        self.master_flags = {
            "allocator": "HierarchicalDRF" if self.old else "hierarchical",
            "agent_ping_timeout": "15secs", "max_agent_ping_timeouts": "5",
            "authenticators": "crammd5", "framework_sorter": "drf",
            "help": "false", "quorum": "2", "registry_strict": "false",
            "webui_dir": "/usr/share/mesos/webui",
            "work_dir": "/var/lib/mesos", "zk": "zk://zk1:2181/mesos"}
        self.agent_flags = {
            "containerizers": "docker,mesos", "docker": "docker",
            "cgroups_limit_swap": "false", "hadoop_home": "",
            "isolation": "cgroups/cpu,cgroups/mem", "port": "5051",
            "master": "zk://zk1:2181/mesos", "work_dir": "/var/lib/mesos"}
        local = {"/version": {"version": self.version, "build_user": "root"},
                 "/flags": {"flags": self.master_flags}}
        self.follower.answers = dict(local)
        self.agent.answers = {"/flags": {"flags": self.agent_flags}}
        self.leader.answers = {
            **local,
            "/state": {"version": self.version, "build_user": "root",
                       "leader": "master@" + self.leader.address,
                       "activated_slaves": 3.0, "flags": self.master_flags,
                       "slaves": self.agents, "frameworks": self.frameworks,
                       "completed_frameworks": [], "orphan_tasks": []},
            "/slaves": {"slaves": self.agents, "recovered_slaves": []},
            "/maintenance/status": {},
            "/maintenance/schedule": {"windows": [
                {"machine_ids": [{"hostname": name}],
                 "unavailability": {"start": {"nanoseconds": start}}}
                for name, start in (("retired", 1), ("node2", YEAR_2100_NS))]}}

    def _serve_roles(self) -> None:
        quota: Json = {"infos": [
            {"role": "batch", "guarantee": [scalar("cpus", 2.0)]}]}
        if not self.old:
            quota["configs"] = [
                {"role": "batch", "guarantees": {"cpus": {"value": 2.0}},
                 "limits": {"cpus": {"value": 6.0}}}]
        self.leader.answers.update({
            "/quota": quota,
            "/weights": [{"role": "batch", "weight": 2.5}],
            "/roles": {"roles": [{"name": "batch", "weight": 2.5},
                                 {"name": "shop", "weight": 1.0}]}})

    def _serve_marathon(self) -> None:
        self.marathon.answers = {
            "/v2/info": {
                "name": "marathon", "frameworkId": MARATHON_ID,
                "version": "1.4.13" if self.old else "1.11.24",
                "marathon_config": {"mesos_role": "shop", "features": [],
                                    "local_port_min": 10000,
                                    "local_port_max": 20000}},
            "/v2/groups": self.group("/"),
            "/v2/deployments": [],
            "/v2/plugins": {"plugins": []},
            "/v2/pods/::status": []}

    def group(self, id_: str) -> Json:
        """Creates the group if it is missing."""
        if id_ not in self.groups:
            self.groups[id_] = {"id": id_, "apps": [], "pods": [], "groups": [],
                                "dependencies": [], "version": POSTED}
            if id_ != "/":
                self._parent(id_)["groups"].append(self.groups[id_])
        return self.groups[id_]

    def _parent(self, id_: str) -> Json:
        return self.group(id_.rpartition("/")[0] or "/")

    def add_agent(self) -> Json:
        number = len(self.agents)
        total = {"cpus": 8.0, "mem": 16384.0, "disk": 50000.0, "gpus": 0.0,
                 "ports": "[31000-32000]"}
        self.agents.append({
            "id": f"{MARATHON_ID[:-5]}-S{number}", "hostname": f"node{number}",
            "pid": "slave(1)@" + self.agent.address, "port": 5051,
            "attributes": {"rack": f"r{number % 2}", "level": 3.0},
            "version": self.version, "active": True, "resources": total,
            "unreserved_resources": dict(total), "reserved_resources_full": {},
            "used_resources": {"cpus": 0.0, "mem": 0.0, "disk": 0.0}})
        return self.agents[-1]

    def add_app(self, id_: str, port: int, **fields: Any) -> Json:
        app: Json = {
            "id": id_, "cmd": "sleep 1000", "instances": 0, "cpus": 0.5,
            "mem": 128, "disk": 0, "gpus": 0, "executor": "", "env": {},
            "labels": {}, "constraints": [], "dependencies": [], "fetch": [],
            "portDefinitions": [{"port": port, "protocol": "tcp"}],
            "healthChecks": [{"protocol": "TCP", "portIndex": 0}],
            "requirePorts": False, "version": POSTED, "deployments": [],
            "versionInfo": {"lastScalingAt": POSTED}, "tasksRunning": 0,
            "tasksStaged": 0, **fields}
        if self.old:
            app = {"args": None, "user": None, "container": None,
                   "ipAddress": None, "acceptedResourceRoles": None,
                   "residency": None, "storeUrls": [], "ports": [port],
                   "uris": [each["uri"] for each in app["fetch"]], **app}
        else:
            app = {"role": "shop", "networks": [{"mode": "host"}], **app}
        self._parent(id_)["apps"].append(app)
        self.marathon.answers[f"/v2/apps{id_}/tasks"] = {"tasks": []}
        return app

    def add_task(self, app: Json, agent: Json) -> Json:
        self._tasks += 1
        app["instances"] += 1
        prefix = app["id"][1:].replace("/", "_")
        id_ = (f"{prefix}.{uuid(self._tasks)}" if self.old
               else f"{prefix}.instance-{uuid(self._tasks)}._app.1")
        port = 31000 + self._tasks % 1000
        used: Json = {name: float(app[name])
                      for name in ("cpus", "mem", "disk")}
        for name, amount in used.items():
            agent["used_resources"][name] += amount
        self.frameworks[0]["tasks"].append({
            "id": id_, "name": prefix, "framework_id": MARATHON_ID,
            "executor_id": "", "slave_id": agent["id"], "role": "shop",
            "state": "TASK_RUNNING",
            "resources": {**used, "ports": f"[{port}-{port}]"},
            "statuses": [{"state": "TASK_RUNNING",
                          "timestamp": POSTED_SECONDS + 2}]})
        task = {"id": id_, "appId": app["id"], "slaveId": agent["id"],
                "host": agent["hostname"], "state": "TASK_RUNNING",
                "ports": [port], "stagedAt": POSTED, "version": POSTED,
                "startedAt": "2024-03-01T08:00:02.000Z",
                "healthCheckResults": [
                    {"alive": True,
                     "firstSuccess": "2024-03-01T08:00:07.000Z"}]}
        self.marathon.answers[f"/v2/apps{app['id']}/tasks"]["tasks"].append(
            task)
        return task

    def reserve(self, agent: Json, label: str, resources: list[Json],
                role: str = "shop") -> None:
        reservation = {"principal": "marathon", "labels": {"labels": [
            {"key": "marathon_framework_id", "value": MARATHON_ID},
            {"key": "marathon_task_id", "value": label}]}}
        for resource in resources:
            resource.update(role=role, reservation=reservation)
            if not self.old:
                resource["reservations"] = [
                    {"type": "DYNAMIC", "role": role, **reservation}]
            if "scalar" in resource:
                agent["unreserved_resources"][resource["name"]] -= (
                    resource["scalar"]["value"])
        agent["reserved_resources_full"].setdefault(role, []).extend(resources)

    def add_resident(self, app: Json, agent: Json, role: str = "shop") -> Json:
        """Adds a task with a volume of 100 MiB, and returns the volume."""
        task = self.add_task(app, agent)
        prefix = app["id"][1:].replace("/", "_")
        id_ = f"{prefix}#data#{uuid(self._tasks + 0x1000)}"
        task["localVolumes"] = [
            {"runSpecId": app["id"], "containerPath": "data",
             "uuid": id_[-36:], "persistenceId": id_}]
        volume = {**scalar("disk", 100.0), "disk": {
            "persistence": {"id": id_, "principal": "marathon"},
            "volume": {"container_path": "data", "mode": "RW"}}}
        port = task["ports"][0]
        agent["unreserved_resources"]["ports"] = (
            f"[31000-{port - 1}, {port + 1}-32000]")
        self.reserve(agent, task["id"].removesuffix("._app.1"), [
            scalar("cpus", app["cpus"]), scalar("mem", app["mem"]), volume,
            {"name": "ports", "type": "RANGES",
             "ranges": {"range": [{"begin": port, "end": port}]}}], role)
        return volume

    def add_resident_app(self, id_: str, port: int) -> Json:
        return self.add_app(
            id_, port, residency={"taskLostBehavior": "WAIT_FOREVER"},
            unreachableStrategy="disabled",
            upgradeStrategy={"minimumHealthCapacity": 0.5,
                             "maximumOverCapacity": 0},
            container={"type": "MESOS", "volumes": [
                {"containerPath": "data", "mode": "RW",
                 "persistent": {"type": "root", "size": 100}}]})

    def add_job(self, name: str, **fields: Any) -> Json:
        job = {"name": name, "command": "true", "shell": True, "cpus": 0.1,
               "mem": 64.0, "disk": 16.0, "retries": 2, "owner": "",
               "executor": "", "disabled": False, "runAsUser": "root",
               "successCount": 412, "errorCount": 3, "lastError": "",
               "errorsSinceLastSuccess": 0, "lastSuccess": POSTED, "uris": [],
               "fetch": [], "environmentVariables": [], "constraints": [],
               **({"epsilon": "PT60S", "async": False} if self.old else {}),
               **({} if "parents" in fields else
                  {"schedule": "R/2024-03-01T08:05:00.000Z/PT5M",
                   "scheduleTimeZone": ""}), **fields}
        self.jobs.append(job)
        return job

    def add_shop(self) -> None:
        """Adds a small installation that has no blocker."""
        nodes = [self.add_agent() for _ in range(3)]
        mappings = [{"containerPort": 80, "hostPort": 0, "servicePort": 10080}]
        docker: Json = {"image": "registry.shop.test/web:7"}
        bridged: Json = (
            {"container": {"type": "DOCKER", "docker": {
                **docker, "network": "BRIDGE", "portMappings": mappings}}}
            if self.old else
            {"container": {"type": "DOCKER", "docker": docker,
                           "portMappings": mappings},
             "networks": [{"mode": "container/bridge"}],
             "portDefinitions": None})
        web = self.add_app("/shop/front/web", 10080, **bridged,
                           dependencies=["/shop/db"])
        api = self.add_app("/api", 10007, env={"PASSWORD": "sesame"},
                           fetch=[{"uri": "http://files.shop.test/api.tgz"}])
        for node in nodes[:2]:
            self.add_task(web, node)
            self.add_task(api, node)
        self.add_resident(self.add_resident_app("/shop/db", 15432), nodes[2])
        self.group("/shop/front")["dependencies"] = ["/api"]
        self.group("/empty")
        if not self.old:
            self.group("/shop")["enforceRole"] = True
        pod = {"id": "/shop/cache", "version": POSTED,
               "scaling": {"kind": "fixed", "instances": 0},
               "containers": [
                   {"name": "main", "resources": {"cpus": 1, "mem": 64},
                    "exec": {"command": {"shell": "sleep 1000"}}}]}
        status = {"id": pod["id"], "spec": pod, "status": "STABLE",
                  "instances": []}
        self.group("/shop")["pods"].append(status)
        self.marathon.answers["/v2/pods/::status"].append(status)
        self.add_job("report", parents=["collect"], owner="ops@shop.test")
        self.add_job("collect")

"""A local cluster with what `mesos security init` writes, and more users."""
import base64
import functools
import json
import os
import pathlib
import shutil
import ssl
import subprocess
import tempfile
import unittest
from typing import Any, Callable, Mapping, Optional

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.local import cluster as local
from prod.local import http_client

PROGRAMS = RUNFILES / "prod"
Json = dict[str, Any]
Headers = Mapping[str, str]

ANONYMOUS: Headers = {}
# `guest` may do nothing. `viewer` may see what runs as the user nobody.
VIEWER_ACTIONS = ("view_frameworks", "view_tasks", "view_executors",
                  "view_containers", "access_sandboxes")


def basic(principal: str, secret: str) -> Headers:
    token = base64.b64encode(f"{principal}:{secret}".encode()).decode()
    return {"Authorization": "Basic " + token}


GUEST = basic("guest", "secret of guest")
VIEWER = basic("viewer", "secret of viewer")


def edit_json(path: pathlib.Path) -> tuple[Json, Callable[[], int]]:
    """The file's content, and a function that writes it back."""
    content: Json = json.loads(path.read_text())
    return content, lambda: path.write_text(json.dumps(content))


class SecuredClusterTest(unittest.TestCase):
    MASTERS = 1
    SERVERS = PROGRAMS
    FRAMEWORKS: tuple[str, ...] = ()
    AGENT_FLAGS: tuple[str, ...] = ()
    folder: pathlib.Path
    files: pathlib.Path
    layout: local.Layout
    cluster: local.LocalCluster
    admin: Headers
    agent: int

    @classmethod
    def setUpClass(cls) -> None:
        # Not below TEST_TMPDIR, which the user nobody cannot reach.
        cls.folder = pathlib.Path(tempfile.mkdtemp(dir="/tmp"))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.folder.chmod(0o755)
        base = free_base_port(8)
        cls.layout = local.Layout(
            masters=cls.MASTERS, agents=1, base_port=base, secure=True,
            marathon_port=base + 6, chronos_port=base + 7,
            master_flags=("--proxy_to_leader",
                          f"--audit_log={cls.folder}/audit.log"),
            agent_flags=("--registration_backoff_factor=10ms",
                         "--no-switch_user", *cls.AGENT_FLAGS))
        cls.agent = cls.layout.agent_port(0)
        cls.cluster = local.LocalCluster(
            cls.folder, cls.SERVERS, cls.layout, report=lambda _: None,
            with_frameworks=cls.FRAMEWORKS)
        cls.cluster.access.prepare(cls.SERVERS)
        cls.files = cls.folder / "security"
        cls.admin = basic(**json.loads(
            (cls.files / "admin/credential.json").read_text()))
        cls._add_users()
        cls.addClassCleanup(cls.cluster.down)
        cls.cluster.up()
        cls.addClassCleanup(cls.cluster.shut_agents_down)

    @classmethod
    def _add_users(cls) -> None:
        for name in "master/credentials.json", "agent/http_credentials.json":
            content, save = edit_json(cls.files / name)
            content["credentials"] += [
                {"principal": user, "secret": "secret of " + user}
                for user in ("guest", "viewer")]
            save()
        for name in "master/acls.json", "agent/acls.json":
            content, save = edit_json(cls.files / name)
            for action in VIEWER_ACTIONS:
                content[action].append({"principals": {"values": ["viewer"]},
                                        "users": {"values": ["nobody"]}})
            save()

    @property
    def master(self) -> int:
        """The port of the leader."""
        return int(self.layout.master_port(self.cluster.await_leader()))

    def connect(self, port: int) -> http_client.Connection:
        context = ssl.create_default_context(cafile=self.files / "admin/ca.pem")
        connection = http_client.connect((HOST, port), tls=context)
        self.addCleanup(connection.close)
        return connection

    def ask(self, port: int, path: str, caller: Headers, method: str = "GET",
            body: Any = None, **headers: str) -> http_client.Response:
        """The body is empty if the response is an endless stream."""
        connection = self.connect(port)
        payload = body.encode() if isinstance(body, str) else body
        response = http_client.send(connection, method, path, payload, {
            "Accept": "application/json", **caller,
            **{name.replace("_", "-"): headers[name] for name in headers}})
        endless = response.status == 200 and response.length is None and (
            "events" in path or path == "/token-hashes"
            or "SUBSCRIBE" in str(body))
        content = b"" if endless else response.read()
        connection.close()
        return http_client.Response(response.status, response.headers, content)

    def call(self, port: int, caller: Headers, kind: str,
             body: Optional[Json] = None,
             **headers: str) -> http_client.Response:
        """One call of the operator API."""
        call: Json = {"type": kind}
        if body is not None:
            call[kind.lower()] = body
        return self.ask(port, "/api/v1", caller, "POST", call, **headers)

    @classmethod
    def client_environment(cls) -> dict[str, str]:
        flags = json.loads((cls.files / "flags.json").read_text())
        return {"PATH": os.environ["PATH"], **flags["client"]}

    @functools.cached_property
    def client(self) -> Client:
        """Has the administrator's variables, and names no server."""
        return Client(variables=self.client_environment(), inherit=False)

    @functools.cached_property
    def mesos(self) -> Client:
        return self.client.but(MESOS_MASTER=self.layout.url, output="answer")

    def start_task(self, name: str, *flags: str) -> Json:
        """Runs a task until the end of the test. Returns it as in /tasks."""
        if not any(flag.startswith("--task") for flag in flags):
            flags += (f"--name={name}", "--command=env; sleep 1000",
                      "--resources=cpus:0.1;mem:32")
        process = subprocess.Popen(
            [str(PROGRAMS / "mesos-execute"), "--master=" + self.layout.url,
             *flags], env=self.client_environment(), stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait, 60)
        self.addCleanup(process.terminate)
        await_true(name + " runs", lambda: self.running(name))
        return self.running(name)[0]

    def running(self, name: str) -> list[Json]:
        tasks = self.ask(self.master, "/tasks", self.admin).json["tasks"]
        return [task for task in tasks
                if task["name"] == name and task["state"] == "TASK_RUNNING"]

    def executor_of(self, task: Json) -> Json:
        """As in the agent's /state."""
        state = self.ask(self.agent, "/state", self.admin).json
        [executor] = [executor for framework in state["frameworks"]
                      for executor in framework["executors"]
                      if framework["id"] == task["framework_id"]]
        result: Json = executor
        return result

    def audit(self) -> list[Json]:
        lines = (self.folder / "audit.log").read_text().split("\n")[:-1]
        return [json.loads(line) for line in lines]

    def await_audit(self, **fields: Any) -> None:
        await_true(f"an audit record with {fields}", lambda: any(
            fields.items() <= record.items() for record in self.audit()))

"""The cluster of `./dev up --secure`, with the work of two teams on it."""

import base64
import dataclasses
import json
import pathlib
import ssl
import subprocess
import sys
import tempfile
import unittest
import urllib.parse
from collections.abc import Callable
from typing import Any

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.local import http_client

Json = dict[str, Any]
JOBS = "/v1/scheduler"


@dataclasses.dataclass(frozen=True)
class Team:
    name: str
    member: str  # The principal that administers the team.
    user: str  # An account that every Debian system has.
    word: str  # In the names of all of the team's work, and nowhere else.

    @property
    def app(self) -> str:
        return f"/{self.name}/{self.word}"

    @property
    def job(self) -> str:
        return f"{self.name}-{self.word}"

    @property
    def private(self) -> str:
        """In its environments, secrets, output and files, but in no request
        of another team."""
        return "private-" + self.name

    def rule(self) -> Json:
        return {"groups": ["/" + self.name], "jobs": [self.name + "-"],
                "administer": [self.member], "users": [self.user],
                "roles": ["*", self.name], "secrets": [self.name],
                "host_names": [self.word + ".test"]}

    def definition(self, **fields: Any) -> Json:
        return {"user": self.user, "cpus": 0.05, "mem": 32,
                "cmd": "sleep 1000", "env": {"KEY": self.private}, **fields}

    def job_definition(self, **fields: Any) -> Json:
        return {"name": self.job, "runAsUser": self.user, "mem": 32, "disk": 1,
                "command": "echo $KEY $SECRET", "schedule": "R1//PT1H",
                "environmentVariables": [
                    {"name": "KEY", "value": self.private},
                    {"name": "SECRET", "secret": self.name + "/key"}],
                **fields}


SHOP = Team("shop", "alice", "games", "basket")
PAY = Team("pay", "bob", "nobody", "ledger")
TEAMS = SHOP, PAY
# Rita may read the team shop's work. No rule names Eve.
PRINCIPALS = "alice", "bob", "rita", "eve"


def edit_json(path: pathlib.Path, change: Callable[[Json], object]) -> None:
    content = json.loads(path.read_text())
    change(content)
    path.write_text(json.dumps(content))


class SharedClusterTest(unittest.TestCase):
    folder: pathlib.Path
    files: pathlib.Path
    logins: dict[str, str]  # Authorization headers, by principal.
    tls: ssl.SSLContext
    master: int
    agent: int
    marathon: int
    chronos: int
    haproxy: int

    @classmethod
    def setUpClass(cls) -> None:
        rights.require("containers")
        # Not below TEST_TMPDIR, which the teams' users cannot reach.
        top = pathlib.Path(
            cls.enterClassContext(tempfile.TemporaryDirectory(dir="/tmp")))
        top.chmod(0o755)
        cls.folder = top / ".local"
        cls.files = cls.folder / "security"
        base = free_base_port(6)
        (cls.master, cls.agent, cls.marathon, cls.chronos,
         cls.haproxy) = range(base, base + 5)
        cls.addClassCleanup(cls._dev, "down", "--wipe")
        cls._dev("up", "--secure", "--masters=1", "--agents=1",
                 f"--base-port={base}", f"--marathon-port={cls.marathon}",
                 f"--chronos-port={cls.chronos}",
                 f"--haproxy-port={cls.haproxy}", "--dns-port=0")
        cls.tls = ssl.create_default_context(cafile=cls.files / "admin/ca.pem")
        cls._add_teams()
        for team in TEAMS:
            cls._deploy(team)
        for team in TEAMS:
            cls._await_work(team)

    @classmethod
    def _dev(cls, *arguments: str) -> None:
        subprocess.run(
            [sys.executable, "-B", "-m", "prod.local.cluster",
             f"--folder={cls.folder}", f"--binaries={RUNFILES / 'prod'}",
             *arguments], check=True, stdout=subprocess.DEVNULL,
            env={"PATH": "/usr/bin:/bin", "PYTHONPATH": str(RUNFILES)})

    @classmethod
    def _add_teams(cls) -> None:
        """The members also get logins on the master and the agent."""
        added = [{"principal": name, "secret": "secret of " + name}
                 for name in PRINCIPALS]
        logins = added + [
            json.loads((cls.files / name / "credential.json").read_text())
            for name in ("admin", "marathon-haproxy")]
        cls.logins = {
            login["principal"]: "Basic " + base64.b64encode(
                "{principal}:{secret}".format(**login).encode()).decode()
            for login in logins}
        for name in ("master/", "agent/http_", "marathon/http_",
                     "chronos/http_"):
            edit_json(cls.files / (name + "credentials.json"),
                      lambda file: file["credentials"].extend(added))
        teams = {team.name: team.rule() for team in TEAMS}
        teams["shop"]["read"] = ["rita"]
        for name in "marathon", "chronos":
            edit_json(cls.files / name / "rights.json",
                      lambda file: file.update(teams=teams))
        for port, path in ((cls.master, "/state"), (cls.agent, "/state"),
                           (cls.marathon, "/v2/apps"),
                           (cls.chronos, JOBS + "/jobs")):
            await_true(f"{path} knows the teams", lambda: cls.ask(
                "bob", port, "GET", path).status == 200)

    @classmethod
    def _deploy(cls, team: Team) -> None:
        """An app with a volume and a secret, a pod, a job, and an app whose
        deployment never ends."""
        cls.ask("admin", cls.master, "PUT", f"/secrets/{team.name}/key",
                (team.private + "-secret").encode()).check()
        app = team.definition(
            id=team.app, role=team.name,
            cmd="echo $KEY $SECRET | tee data/file; echo $PWD >&2; "
                "exec python3 -m http.server -b 127.0.0.1 -d data $PORT0",
            mem=64, secrets={"key": {"source": team.name + "/key"}},
            env={"KEY": team.private, "SECRET": {"secret": "key"}},
            labels={"HAPROXY_GROUP": "external",
                    "HAPROXY_0_VHOST": team.word + ".test"},
            portDefinitions=[{"port": free_base_port(1)}],
            container={"type": "MESOS", "volumes": [
                {"containerPath": "data", "mode": "RW",
                 "persistent": {"size": 1}}]})
        pod = {"id": team.app + "-pod", "user": team.user,
               "environment": {"KEY": team.private},
               "containers": [{
                   "name": "main", "resources": {"cpus": 0.05, "mem": 32},
                   "exec": {"command": {"shell": "echo $KEY; sleep 1000"}}}]}
        stuck = team.definition(id=team.app + "-stuck", cpus=1000)
        for port, path, body in (
                (cls.marathon, "/v2/apps", app),
                (cls.marathon, "/v2/pods", pod),
                (cls.marathon, "/v2/apps", stuck),
                (cls.chronos, JOBS + "/iso8601", team.job_definition())):
            cls.ask(team.member, port, "POST", path, body).check()

    @classmethod
    def _await_work(cls, team: Team) -> None:
        await_true("only the endless deployment is left", lambda: len(
            cls.get(team.member, cls.marathon, "/v2/deployments")) == 1)
        await_true("the job has run", lambda: cls.get(
            team.member, cls.chronos, f"{JOBS}/job/{team.job}")["successCount"])

    @classmethod
    def send(cls, principal: str, port: int, method: str, target: str,
             body: Any = None, **headers: str) -> Any:
        """The unread response; closing it closes the connection."""
        return http_client.send(
            http_client.connect((HOST, port), tls=cls.tls), method, target,
            body, {"Authorization": cls.logins[principal],
                   "Accept": "application/json", "Connection": "close",
                   **headers})

    @classmethod
    def ask(cls, principal: str, port: int, method: str, target: str,
            body: Any = None) -> http_client.Response:
        with cls.send(principal, port, method, target, body) as response:
            return http_client.Response(
                response.status, response.headers, response.read())

    @classmethod
    def get(cls, principal: str, port: int, target: str) -> Any:
        return cls.ask(principal, port, "GET", target).check().json

    def app_of(self, team: Team, suffix: str = "") -> Any:
        target = "/v2/apps" + team.app + suffix
        return self.get(team.member, self.marathon, target)["app"]

    def tasks_of(self, team: Team) -> list[tuple[int, str]]:
        """The framework's port and the id, for the app, the pod and the job."""
        pod = self.get(team.member, self.marathon,
                       f"/v2/pods{team.app}-pod::status")
        runs = self.get(team.member, self.chronos,
                        f"{JOBS}/job/{team.job}/runs")["runs"]
        return [
            (self.marathon, self.app_of(team)["tasks"][0]["id"]),
            (self.marathon,
             pod["instances"][0]["containers"][0]["containerId"]),
            (self.chronos, runs[-1]["attempts"][0]["taskId"])]

    def of_task(self, principal: str, port: int, task: str,
                what: str) -> http_client.Response:
        return self.ask(principal, port, "GET", "/quorate/tasks/%s/%s" % (
            urllib.parse.quote(task, safe=""), what))

    def await_output(self, principal: str, port: int, task: str, text: str,
                     stream: str = "stdout") -> str:
        def read() -> http_client.Response:
            return self.of_task(principal, port, task, stream + "?offset=0")
        await_true(f"{task} prints {text}", lambda: text in read().text)
        return str(read().check().json["data"])

"""Two teams share a cluster, and neither reads or changes the other's work.

The routes come from the servers' own tables, so a new one is tried too.
"""

import json
import pathlib
import re
import unittest
import urllib.parse

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.teams.shared_cluster import (
    JOBS, PAY, SHOP, TEAMS, SharedClusterTest, edit_json)
from prod.local import http_client, processes

PAIRS = (SHOP, PAY), (PAY, SHOP)
EMBEDS = "?" + "&".join("embed=" + name for name in (
    "group.groups", "group.pods", "apps.tasks", "apps.failures",
    "lastUnusedOffers", "instances"))
# What the load balancer's login may use.
MONITORED = {"GET /v2/quorate/services", "GET /v2/info", "GET /v2/leader",
             "GET /v2/plugins", "PUT /v2/quorate/balancers/{name}",
             "GET /v2/quorate/balancers", "GET /v2/quorate/certificates"}
STREAMS = {"/ui/events", "/token-hashes", "SUBSCRIBE"}
MARATHON_ROUTES = ("core/marathon/api/routes.cc",
                   "core/marathon/projects/routes/routes.cc",
                   "core/marathon/volumes/routes/routes.cc",
                   "core/marathon/ingress/routes.cc")


def routes_in(*sources):
    text = "".join((RUNFILES / source).read_text() for source in sources)
    routes = re.findall(r'\{"([A-Z]+)",\s+"(/[^"]*)",', text)
    assert len(routes) > 15, sources
    return routes


class BusyTeamTest(SharedClusterTest):
    def create(self, team, number):
        return self.ask(team.member, self.marathon, "POST", "/v2/apps", {
            "id": f"/{team.name}/busy{number}", "cmd": "true", "cpus": 99,
            "user": team.user, "role": self.app_of(team)["role"]})

    def test_a_team_fills_100_deployments_and_blocks_no_other(self):
        running = len(self.get("admin", self.marathon, "/v2/deployments"))
        for number in range(running, 100):
            response = self.create(SHOP, number)
            self.assertEqual(response.status, 201, response.text)
        # A deployment of the setup may have ended meanwhile.
        answers = [self.create(SHOP, 100 + n) for n in range(running + 1)]
        self.assertIn("running deployments", answers[-1].text)
        self.assertEqual(self.create(PAY, 0).status, 201)


class TeamsTest(SharedClusterTest):
    def marathon_requests(self, team):
        """Each route's name, and a request that is aimed at the team's work."""
        app = self.app_of(team)
        task = app["tasks"][0]
        pod = team.app + "-pod"
        status = self.get(team.member, self.marathon, f"/v2/pods{pod}::status")
        instance = status["instances"][0]["id"]
        upload = self.ask(
            team.member, self.marathon, "POST", "/v2/quorate/files" + team.app,
            [{"path": "", "mode": "0644", "data": ""}])
        names = {
            "/tasks": task["id"], "/versions": app["version"],
            "::versions": status["spec"]["version"],
            "::instances": instance, "/drains": task["slaveId"],
            "/deployments": self.app_of(team, "-stuck")["deployments"][0]["id"],
            "/reservations": instance, "/detach": instance,
            "/balancers": "edge"}
        bodies = {
            "POST /v2/apps": {"id": team.app, "cmd": "true"},
            "PUT /v2/apps": [{"id": team.app}],
            "PATCH /v2/apps": [{"id": team.app}],
            "POST /v2/pods": {"id": pod},
            "POST /v2/groups": {"id": "/" + team.name},
            "POST /v2/tasks/delete": {"ids": [task["id"]]},
            "DELETE /v2/pods{id}::instances": [instance],
            "PUT /v2/quorate/balancers/{name}": {"problems": []}}
        for method, pattern in routes_in(*MARATHON_ROUTES):
            owned = team.app
            if "/groups" in pattern or pattern.endswith("*"):
                owned = "/" + team.name
            elif "/pods" in pattern:
                owned = pod
            target = pattern.replace("{id}", owned)
            if named := re.search(r"((/|::)\w+)/\{name}", pattern):
                target = target.replace("{name}", names[named[1]])
            elif "/files" in pattern:
                target = target.replace("{name}", upload.json["digest"])
            name = f"{method} {pattern}"
            if method == "GET":
                yield name, (self.marathon, method, target + EMBEDS)
            else:
                yield name, (self.marathon, method, target + "?force=true",
                             bodies.get(name, {}))

    def chronos_requests(self, team):
        job = {"name": team.job, "command": "true", "runAsUser": team.user}
        bodies = {"/iso8601": {**job, "schedule": "R1//PT1H"},
                  "/dependency": {**job, "parents": ["a"]}, "/dry-run": job}
        for method, pattern in routes_in("core/chronos/http/api.cc"):
            target = JOBS + pattern.format(job=team.job, figure="mean")
            yield f"{method} {pattern}", (
                self.chronos, method, target + "?cron=@daily",
                bodies.get(pattern))

    def requests(self, team):
        return [*self.marathon_requests(team), *self.chronos_requests(team)]

    def work(self):
        """What an administrator sees of both teams."""
        return (self.get("admin", self.marathon, "/v2/groups")["version"],
                self.get("admin", self.chronos, JOBS + "/jobs"),
                [each["id"] for each in self.get(
                    "admin", self.marathon, "/v2/deployments")],
                [self.tasks_of(team) for team in TEAMS])

    def assert_refused(self, reason, *request):
        response = self.ask(*request)
        self.assertEqual(response.status, 403, response.text)
        self.assertIn(reason, response.json["message"])

    def test_no_route_of_the_frameworks_reaches_the_other_team(self):
        before = self.work()
        for own, other in PAIRS:
            for name, request in self.requests(other):
                with self.subTest(route=name, team=own.name):
                    response = self.ask(own.member, *request)
                    self.assertNotIn(other.private, response.text)
                    if "/deployments/" in name:
                        self.assertEqual(response.status, 404)
                    elif re.fullmatch(r"GET (?!.*\{(id|job)}).*", name):
                        self.assertIn(response.status, (200, 403))
                        self.assertNotIn(other.word, response.text)
                    else:
                        self.assertEqual(response.status, 403, response.text)
        self.assertEqual(self.work(), before)

    def test_each_right_has_its_routes(self):
        before = self.work()
        for name, request in self.requests(SHOP):
            with self.subTest(route=name):
                self.assertEqual(self.ask("eve", *request).status, 403)
                of_cluster = re.search("/bundle|/drains|/balancers", name)
                reads = name.startswith("GET") and not of_cluster
                # The team follows no repository.
                found = 404 if name.endswith("/sources{id}") else 200
                self.assertEqual(self.ask("rita", *request).status,
                                 found if reads else 403)
                if request[0] != self.marathon:
                    continue
                response = self.ask("marathon-haproxy", *request)
                self.assertEqual(response.status < 300, name in MONITORED)
                self.assertNotIn(SHOP.private, response.text)
        self.assertEqual(self.work(), before)
        self.assertIn(SHOP.private,
                      self.ask("rita", self.marathon, "GET", "/v2/groups").text)
        for team in TEAMS:
            await_true("HAProxy serves the app", lambda: team.private in (
                http_client.try_request(
                    (HOST, self.haproxy), "GET", "/file",
                    headers={"Host": team.word + ".test"}).text))

    def test_routes_of_each_instance(self):
        for port, page in (self.marathon, "/ui/"), (self.chronos, "/"):
            for path in "/metrics", "/metrics/prometheus", "/quorate/backup":
                self.assert_refused("whole cluster", "alice", port, "GET", path)
                self.ask("admin", port, "GET", path).check()
            self.assertIn("<html", self.ask("alice", port, "GET", page).text)
            self.assertEqual(self.get("eve", port, "/quorate/rights"), {
                "enforced": True, "principal": "eve", "right": "none",
                "teams": []})
            [team] = self.get("rita", port, "/quorate/rights")["teams"]
            self.assertEqual((team["right"], team["groups"], team["jobs"]),
                             ("read", ["/shop"], ["shop-"]))
        self.assert_refused('"administer"', "marathon-haproxy", self.marathon,
                            "GET", "/config")

    def test_events_reach_only_the_owner(self):
        streams = {
            name: self.enterContext(self.send(
                name, self.marathon, "GET", "/v2/events",
                Accept="text/event-stream"))
            for name in ("alice", "bob", "marathon-haproxy")}
        for team in PAY, SHOP:
            check = {"protocol": "COMMAND",
                     "command": {"value": "test " + team.private}}
            self.ask(team.member, self.marathon, "PUT",
                     f"/v2/apps{team.app}-idle",
                     team.definition(instances=0, healthChecks=[check])).check()

        def until(name, word):
            text = ""
            while f'"app":"{word}-idle"' not in text:
                line = streams[name].readline().decode()
                self.assertTrue(line, text)
                text += line
            return text + streams[name].readline().decode()

        self.assertNotIn(PAY.word, until("alice", SHOP.app))
        self.assertIn(PAY.word, until("bob", PAY.app))
        monitored = until("marathon-haproxy", SHOP.app)
        self.assertIn(PAY.word, monitored)
        self.assertNotIn(PAY.private, monitored)

    def test_logs_and_usage_are_for_the_owner(self):
        for own, other in PAIRS:
            for port, task in self.tasks_of(own):
                self.await_output(own.member, port, task, own.private)
                for what in ("stdout?offset=0", "stderr", "usage",
                             "usage-history"):
                    self.assertEqual(self.of_task(
                        other.member, port, task, what).status, 403)
                self.assertEqual(self.of_task(
                    own.member, port, task, "stdout?host=" + HOST).status, 403)
                usage = self.of_task(own.member, port, task, "usage")
                if port == self.chronos:
                    self.assertEqual(usage.status, 404)
                else:
                    self.assertGreater(
                        usage.check().json["statistics"]["mem_limit_bytes"], 0)
        port, task = self.tasks_of(SHOP)[0]
        start = self.await_output("rita", port, task, "private-shop-secret"
                                  ).index("private")
        self.assertEqual(self.of_task(
            "rita", port, task, f"stdout?offset={start}&length=3&base64=true"
        ).json, {"base64": "cHJp", "offset": start})
        for what, status in ("stdout?offset=x", 400), ("data%2Ffile", 404):
            self.assertEqual(
                self.of_task("rita", port, task, what).status, status)

    def test_the_history_has_the_events_of_the_own_team(self):
        for port, own, other in (
                (self.marathon, SHOP.app, PAY.app),
                (self.chronos, "job:" + SHOP.job, "job:" + PAY.job)):
            def read(name):
                return self.ask(
                    "rita", port, "GET", "/quorate/history?name=" + name)
            self.assertIn(("created", SHOP.member), [
                (event["kind"], event.get("by"))
                for event in read(own).check().json["events"]])
            self.assertEqual(read(other).status, 403)
            for name in "", "host:" + HOST:
                self.assertNotIn(other, read(name).check().text)

    def as_alice(self, *words):
        return Client(inherit=False).run(
            *words, status=None, MESOS_MASTER=f"https://{HOST}:{self.master}",
            MESOS_MARATHON=f"https://{HOST}:{self.marathon}",
            MESOS_CHRONOS=f"https://{HOST}:{self.chronos}",
            LIBPROCESS_SSL_CA_FILE=self.files / "admin/ca.pem",
            MESOS_CREDENTIAL=json.dumps(
                {"principal": "alice", "secret": "secret of alice"}))

    def test_the_command_line_reads_logs_through_the_frameworks(self):
        def logs(name):
            return self.as_alice("logs", name)
        for name in SHOP.app, SHOP.app + "-pod", SHOP.job:
            await_true("the output of " + name,
                       lambda: SHOP.private in logs(name).stdout)
        for name in PAY.app, PAY.job:
            done = logs(name)
            self.assertEqual((done.returncode, done.stdout), (1, ""))

    def test_a_udp_port_is_a_host_port_for_a_team_without_the_privilege(self):
        file = self.folder / "compose.yaml"
        file.write_text(
            f"name: shop\nservices:\n  tftp: {{user: {SHOP.user}, image: "
            f"'{HOST}:{free_base_port(1)}/unused', scale: 0, "
            "ports: ['6969:69/udp']}")
        errors = self.as_alice("deploy", "--dry-run", file).stderr
        self.assertIn("open only where their service runs", errors)
        self.assertNotIn("'udp_ports'", errors)

    def test_only_an_administrator_chooses_where_backups_go(self):
        path = "/v2/quorate/transfers" + SHOP.app
        self.ask("admin", self.master, "PUT", "/secrets/backups/key",
                 b"of the repository").check()
        first = {"kind": "backup", "settings": {
            "repository": str(self.folder / "backups"), "secret": "backups/key",
            "before": f'test "$(id -un) $KEY" = "{SHOP.user} {SHOP.private}"'}}
        self.assert_refused("administer", "alice", self.marathon, "POST", path,
                            first)

        def last():
            return self.get("alice", self.marathon, path)["transfers"][-1]

        for principal, body in ("admin", first), ("alice", {"kind": "backup"}):
            self.ask(principal, self.marathon, "POST", path, body).check()
            await_true("the backup ends", lambda: "finishedAt" in last())
            self.assertEqual(last()["error"], "")
        self.assertEqual(
            self.get("bob", self.marathon, "/v2/quorate/transfers"),
            {"transfers": [], "backups": []})
        task = "quorate-volume.%s.seal" % last()["id"]
        self.assertIn(self.of_task("bob", self.marathon, task, "stdout").status,
                      (403, 404))

    def test_the_master_and_the_agent_show_a_member_nothing(self):
        before = self.work()
        [task] = [each for each in self.get("admin", self.master, "/tasks")[
            "tasks"] if each["id"] == self.tasks_of(PAY)[0][1]]
        file = "/frameworks/{framework_id}/executors/{id}/runs/latest/stdout"
        path = file.format(**task)
        query = "?" + urllib.parse.urlencode({
            "path": path, "offset": 0, "agent_id": task["slave_id"],
            "id": task["id"], "framework_id": task["framework_id"]})
        self.assertIn(PAY.private, self.ask(
            "admin", self.agent, "GET", "/files/read" + query).text)
        for port in self.master, self.agent:
            listed = self.get("alice", port, "/help?format=json")
            requests = [
                ("GET", route["path"] + query) for route in listed["routes"]
                if route["path"] and route["path"] not in STREAMS]
            requests += [
                ("POST", "/api/v1", {"type": call["type"], "read_file": {
                    "path": path, "offset": 0}})
                for call in listed["calls"] if call["type"] not in STREAMS]
            for request in requests:
                with self.subTest(request=request):
                    text = self.ask("alice", port, *request).text
                    self.assertNotIn(PAY.private, text)
                    if task["id"] not in text:  # An error may quote the query.
                        self.assertNotIn(PAY.word, text)
        for path in "/state", "/tasks":
            self.assertNotIn(
                PAY.word, self.ask("alice", self.master, "GET", path).text)
        container = task["statuses"][-1]["container_status"]["container_id"]
        session = {"container_id": {"parent": container, "value": "a"},
                   "command": {"value": "env"}}
        for port, kind, body in (
                (self.master, "TEARDOWN",
                 {"framework_id": {"value": task["framework_id"]}}),
                (self.agent, "KILL_CONTAINER", {"container_id": container}),
                (self.agent, "LAUNCH_NESTED_CONTAINER_SESSION", session)):
            self.assertEqual(self.ask("alice", port, "POST", "/api/v1", {
                "type": kind, kind.lower(): body}).status, 403, kind)
        self.assertEqual(
            self.ask("alice", self.master, "PUT", "/secrets/pay/key",
                     b"new").status, 403)
        self.assertEqual(self.work(), before)

    def test_a_task_reaches_nothing_of_the_other_team(self):
        for own, other in PAIRS:
            _, task = self.tasks_of(other)[0]
            output = self.await_output(
                other.member, self.marathon, task, "/runs/", "stderr")
            [sandbox] = re.findall(r"^/.*/runs/\S+$", output, re.M)
            [volume] = self.folder.glob(
                f"agent1/work/volumes/roles/{other.name}/*")
            handles = processes.handles_by_environment(
                lambda env: env.get("MESOS_TASK_ID") == task)
            [*_, pid] = [self.enterContext(each).pid for each in handles]
            for path in f"{sandbox}/stdout", volume / "file":
                self.assertIn(other.private, pathlib.Path(path).read_text())
            attempts = [
                f"cat {sandbox}/stdout", f"touch {sandbox}/new",
                f"cat '{volume}/file'", f"touch '{volume}/new'",
                f"cat /proc/{pid}/environ", f"kill -0 {pid}",
                f"ls {self.folder}/agent1/work/meta",
                "grep NoNewPrivs:.0 /proc/self/status",
                f"cat {self.files}/admin/credential.json",
                f"grep -rsa 'private-[{other.name[0]}]' {self.folder}"
                " --exclude-dir=bin | grep -a .",
                f"curl -fsk https://{HOST}:{self.agent}/state",
                f"curl -fsk https://{HOST}:{self.marathon}/v2/apps"]
            script = "".join(f"({attempt}) >/dev/null && echo reached {index}; "
                             for index, attempt in enumerate(["ls", *attempts]))
            # It fails, so that its output is that of the last failed task.
            self.ask(own.member, self.marathon, "PUT",
                     f"/v2/apps{own.app}-probe", own.definition(
                         cmd=script + "echo end; exit 1", mem=128,
                         backoffSeconds=300)).check()
            await_true("the probe has run", lambda: (
                "lastTaskFailure" in self.app_of(own, "-probe")))
            probe = self.app_of(own, "-probe")["lastTaskFailure"]["taskId"]
            output = self.await_output(own.member, self.marathon, probe, "end")
            self.assertEqual(re.findall(r"reached (\d+)", output), ["0"])
            self.ask(own.member, self.marathon, "DELETE",
                     f"/v2/apps{own.app}-probe").check()
            await_true("the probe is gone", lambda: "probe" not in self.ask(
                own.member, self.marathon, "GET", "/v2/deployments").text)

    def test_definitions_stay_within_the_bounds(self):
        for reason, fields in (
                ("'root'", {"user": None}),
                ("'nobody'", {"user": PAY.user}),
                ("'pay/key'", {"secrets": {"a": {"source": "pay/key"}}}),
                ("'ledger.test'",
                 {"labels": {"HAPROXY_0_VHOST": "ledger.test"}})):
            self.assert_refused(reason, "alice", self.marathon, "PUT",
                                "/v2/apps/shop/new", SHOP.definition(**fields))
        docker = {"type": "DOCKER", "image": "a"}
        for reason, fields in (
                ("'root'", {"runAsUser": None}),
                ("'custom_executors'", {"executor": "/bin/a"}),
                ("'local_files'", {"uris": ["file:///etc/hostname"]}),
                ("'local_files'", {"fetch": [{"uri": "/etc/hostname"}]}),
                ("'pay/key'", {"environmentVariables": [
                    {"name": "A", "secret": "pay/key"}]}),
                ("'docker'", {"container": docker}),
                ("'pid=host'", {"container": {**docker, "parameters": [
                    {"key": "pid", "value": "host"}]}}),
                ("'/srv'", {"container": {**docker, "volumes": [
                    {"hostPath": "/srv", "containerPath": "/a"}]}})):
            self.assert_refused(
                reason, "alice", self.chronos, "POST", JOBS + "/iso8601",
                SHOP.job_definition(name="shop-new", disabled=True, **fields))

    def test_what_an_administrator_sets_up_is_no_way_around(self):
        child = SHOP.job_definition(name="shop-child", schedule=None,
                                    parents=[PAY.job], disabled=True)
        request = self.chronos, "POST", JOBS + "/dependency"
        self.assert_refused('"read"', "alice", *request, child)
        self.ask("admin", *request, {**child, "runAsUser": "root"}).check()
        self.addCleanup(self.ask, "admin", self.chronos, "DELETE",
                        JOBS + "/job/shop-child")
        self.assert_refused("'root'", "alice", self.chronos, "PUT",
                            JOBS + "/job/shop-child?arguments=a")
        self.assert_refused("another team", "bob", self.chronos, "DELETE",
                            f"{JOBS}/job/{PAY.job}")
        self.assertNotIn("child", self.ask(
            "bob", self.chronos, "GET", JOBS + "/graph/dot").text)

        both = [team.definition(id=team.app + "-both", cpus=1000, labels={
            "HAPROXY_GROUP": "none", "HAPROXY_0_VHOST": "both.test"})
            for team in TEAMS]
        deployment = self.ask("admin", self.marathon, "PUT", "/v2/apps",
                              both).check().json["deploymentId"]
        self.addCleanup(await_true, "the apps are gone", lambda: (
            "-both" not in self.ask(
                "admin", self.marathon, "GET", "/v2/deployments").text))
        self.addCleanup(self.ask, "admin", self.marathon, "DELETE",
                        "/v2/deployments/" + deployment)
        self.assert_refused("locked", "alice", self.marathon, "DELETE",
                            f"/v2/apps{SHOP.app}-both")
        summaries = self.ask("alice", self.marathon, "GET", "/v2/quorate/apps")
        self.assertIn("(another team's app)", summaries.text)
        self.assertNotIn(PAY.word, summaries.text)

    def test_a_token_has_the_rights_of_its_principal(self):
        created = self.ask("bob", self.master, "POST", "/tokens",
                           {"lifetime_seconds": 600}).check().json
        self.logins["token"] = "Bearer " + created["token"]
        for port, path in (self.marathon, "/v2/apps"), (self.chronos,
                                                        JOBS + "/jobs"):
            await_true("the token is known", lambda: PAY.word in self.ask(
                "token", port, "GET", path).text)
            self.assertNotIn(
                SHOP.word, self.ask("token", port, "GET", path).text)

    def test_the_audit_log_names_what_changed(self):
        def await_record(program, **fields):
            def records():
                log = (self.folder / program / "log").read_text()
                for line in re.findall(r"audit: (\{.*\})\n", log):
                    record = json.loads(line)
                    yield {**record, **record.get("details", {})}
            await_true(f"a record with {fields}", lambda: any(
                fields.items() <= record.items() for record in records()))

        apps = [SHOP.definition(id=name, instances=0)
                for name in ("shop/a", "shop/b")]
        self.ask("alice", self.marathon, "PUT", "/v2/apps?dryRun=true", apps)
        deployed = self.ask("alice", self.marathon, "PUT", "/v2/apps", apps)
        self.ask("bob", self.marathon, "PUT", "/v2/apps", apps)
        self.ask("eve", self.marathon, "GET", "/v2/apps")
        both = {"object": "/v2/apps", "ids": "/shop/a /shop/b"}
        await_record("marathon", **both, query="dryRun=true")
        await_record("marathon", **both, principal="alice",
                     deployment=deployed.json["deploymentId"])
        await_record("marathon", principal="bob", ids="/shop/a", status=403)
        await_record("marathon", principal="eve", action="GET", status=403)
        await_record("chronos", principal="bob", ids=PAY.job, outcome="ok")
        for name in "marathon", "chronos":
            # It logs in with the replicas' credential.
            self.run_program(name, "backup", str(self.folder / (name + ".bak")),
                             f"--work_dir={self.folder / name / 'work'}")
            await_record(name, action="BACKUP", outcome="ok")

    def run_program(self, name, *arguments, status=0):
        flags = json.loads((self.files / "flags.json").read_text())[name]
        return Client(self.folder / "bin" / name, seconds=60)(
            *arguments, *flags, f"--config_dir={self.folder / name / 'conf'}",
            status=status)

    def test_a_mistake_in_the_file_changes_nothing(self):
        path = self.files / "marathon/rights.json"
        self.addCleanup(path.write_text, path.read_text())
        edit_json(path, lambda file: file.update(administer="eve", tems={}))
        self.assertIn('did you mean "teams"', self.run_program(
            "marathon", "--check_config", f"--master={HOST}:{self.master}",
            f"--work_dir={self.folder / 'unused'}", status=1))
        await_true("the error is logged", lambda: "cannot reload the rights" in
                   (self.folder / "marathon/log").read_text())
        self.assert_refused("'eve'", "eve", self.marathon, "GET", "/v2/apps")
        self.app_of(SHOP)


if __name__ == "__main__":
    unittest.main()

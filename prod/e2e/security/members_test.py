"""One login and the rights file serve a team, and no agent sees a password."""
import http.server
import json
import os
import signal
import ssl
import subprocess
import threading

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.e2e.security.secured_cluster import (
    PROGRAMS, SecuredClusterTest, basic, edit_json)
from prod.local import http_client

TEAMS = {
    "eu-shop": {"groups": ["/eu-shop"], "jobs": ["eu-shop-"], "read": ["sam"],
                "deploy": ["alice", "leaver"], "users": ["nobody", "daemon"],
                "roles": ["*"], "secrets": ["eu-shop", "common"]},
    "walled": {"groups": ["/walled"], "deploy": ["erin"], "users": ["daemon"],
               "roles": ["*"], "networks": ["/walled"]},
    "pay": {"groups": ["/pay"], "deploy": ["bob"], "users": ["daemon"],
            "roles": ["*"], "secrets": ["pay"]}}
USERS = ("alice", "bob", "sam", "leaver", "erin")
COMMAND = "while echo hello; do sleep 1; done"


def login_of(user):
    return basic(user, "pw-" + user)


class MembersTest(SecuredClusterTest):
    FRAMEWORKS = ("marathon", "chronos")

    @classmethod
    def _add_users(cls):
        """The recipe of secure.md, with an agent that has no logins."""
        for program in "master", "marathon", "chronos":
            content, save = edit_json(cls.files / program / (
                "credentials.json" if program == "master"
                else "http_credentials.json"))
            content["credentials"] += [
                {"principal": user, "secret": "pw-" + user} for user in USERS]
            save()
            content, save = edit_json(cls.files / program / "rights.json")
            content["teams"] = TEAMS
            save()
        flags, save = edit_json(cls.files / "flags.json")
        flags["agent"] = [flag for flag in flags["agent"]
                          if not flag.startswith("--http_credentials")]
        save()

    def mesos_of(self, user):
        return Client(inherit=False).but(PATH=os.environ["PATH"],
                                         HOME=self.folder / user)

    def log_in(self, user, *flags, password=None, status=0):
        return self.mesos_of(user)(
            "login", self.layout.url, "--user=" + user, *flags,
            f"--ca_file={self.files}/admin/ca.pem", status=status,
            stdin=(password or "pw-" + user) + "\n")

    def setUp(self):
        self.admin_secret = json.loads(
            (self.files / "admin/credential.json").read_text())["secret"]
        if (self.folder / "admin").exists():
            return
        self.log_in("admin", password=self.admin_secret)
        for user in USERS:
            self.log_in(user)
        for user, name, account in (("alice", "/eu-shop/web", "nobody"),
                                    ("alice", "/eu-shop/shared", "daemon"),
                                    ("bob", "/pay/web", "daemon"),
                                    ("admin", "/eu-shop/mighty", "root")):
            self.deploy(user, {"id": name, "cmd": COMMAND, "user": account,
                               "cpus": 0.1, "mem": 32})

    def deploy(self, user, definition):
        path = self.folder / "definition.json"
        path.write_text(json.dumps(definition))
        self.mesos_of(user)("deploy --detach", str(path))
        if "id" in definition:
            await_true(definition["id"] + " runs",
                       lambda: "TASK_RUNNING" in self.task_states(definition))

    def task_states(self, definition):
        """Asks Marathon, which hears of a start after the master does.

        A member's commands look there for the tasks that the master hides.
        """
        name, port = definition["id"], self.layout.marathon_port
        if "containers" in definition:
            pod = self.ask(port, f"/v2/pods{name}::status", self.admin).json
            return [task["status"] for instance in pod["instances"]
                    for task in instance["containers"]]
        app = self.ask(port, f"/v2/apps{name}/tasks", self.admin).json
        return [task["state"] for task in app["tasks"]]

    def start(self, user, *arguments):
        process = subprocess.Popen(
            self.mesos_of(user).argv(*arguments), text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def task_of(self, prefix):
        tasks = self.ask(self.master, "/tasks", self.admin).json["tasks"]
        return next((task for task in tasks if task["id"].startswith(prefix)
                     and task["state"] == "TASK_RUNNING"), None)

    def record_logins(self, port):
        """Serves 404 with an agent's certificate. Returns a growing list."""
        seen = []

        class Recorder(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                seen.append(self.headers.get("Authorization", ""))
                self.send_error(404)

            do_POST = do_GET

            def log_message(self, *_):
                pass

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.files / f"agent/{HOST}.pem",
                                self.files / f"agent/{HOST}.key")
        server = http.server.ThreadingHTTPServer((HOST, port), Recorder)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return seen

    def test_login_keeps_no_password_and_overwrites_no_other_profile(self):
        folder = self.folder / "alice/.config/mesos"
        self.log_in("alice")
        self.assertEqual((folder / "default.conf").stat().st_mode & 0o77, 0)
        for path in folder.iterdir():
            self.assertNotIn("pw-alice", path.read_text())
        self.assertIn("user or password",
                      self.log_in("alice", password="wrong", status=1))
        (folder / "other.conf").write_text("MESOS_MASTER=elsewhere\n")
        self.assertIn("another --profile",
                      self.log_in("alice", "--profile=other", status=1))
        self.assertIn("--ca_file", self.mesos_of("alice")(
            "login", self.layout.url, "--user=alice", "--ca_hash=" + "0" * 64,
            status=1))
        self.mesos_of("alice")("login", self.layout.url, "--user=a", status=2)
        self.assertIn("mesos login",
                      self.mesos_of("alice")("security", "token", "list"))

    def test_a_member_has_the_commands_of_the_team(self):
        self.deploy("alice", {
            "id": "/eu-shop/pod", "user": "nobody", "containers": [{
                "name": "one", "resources": {"cpus": 0.1, "mem": 32},
                "exec": {"command": {"shell": COMMAND}}}]})
        for name in "/eu-shop/web", "/eu-shop/shared", "/eu-shop/pod":
            self.assertEqual(self.mesos_of("alice")(
                "exec", "-i", name, "cat", stdin="typed"), "typed")
            self.assertIn("hello", self.mesos_of("sam")("logs", name))
        usage = self.mesos_of("sam").but(output="both").json("stats")
        memory = {each["name"]: each["now"]["mem_bytes"]
                  for each in usage["services"]}
        for name in "/eu-shop/web", "/eu-shop/pod":
            self.assertGreater(memory[name], 0)
        self.assertNotIn("/pay/web", memory)
        self.assertEqual(usage["hosts"], [])
        self.mesos_of("sam")("stats /eu-shop/web --since=1h")
        self.mesos_of("sam")("stats /pay/web", status=1)
        self.mesos_of("alice")("status")
        self.mesos_of("alice")("rebalance --dry-run /eu-shop")
        self.assertIn("/eu-shop/web",
                      self.mesos_of("alice")("logs", "/eu-shop/wbe", status=1))
        tasks = self.mesos_of("sam")("tasks")
        self.assertIn("eu-shop_web", tasks)
        self.assertNotIn("pay", tasks)

        self.mesos_of("alice")("secret set eu-shop/db", stdin="value")
        self.deploy("alice", {
            "name": "eu-shop-load", "schedule": "R0//P1D", "cpus": 0.1,
            "runAsUser": "nobody", "command": 'test "$DB" = value',
            "retries": 0,
            "environmentVariables": [{"name": "DB", "secret": "eu-shop/db"}]})
        self.assertIn("succeeded", self.mesos_of("alice")("run eu-shop-load"))

    def test_a_member_has_no_more(self):
        self.assertIn('"deploy"', self.mesos_of("sam")("exec /eu-shop/web true",
                                                       status=125))
        self.assertIn("'root'", self.mesos_of("alice")(
            "exec /eu-shop/mighty true", status=125))
        self.assertEqual(self.ask(
            self.master, "/tickets/exec?task_id=" + self.task_of("pay_")["id"],
            login_of("alice")).status, 403)
        self.mesos_of("alice")("logs /pay/web", status=1)
        for user, name in (("alice", "pay/db"), ("alice", "common/key"),
                           ("sam", "eu-shop/db")):
            self.assertIn("Not authorized", self.mesos_of(user)(
                "secret set", name, stdin="x", status=1))

    def test_exec_opens_no_network_beyond_the_bounds(self):
        self.deploy("admin", {"id": "/walled/proxy", "cmd": COMMAND,
                              "user": "daemon", "cpus": 0.1, "mem": 32})
        self.assertIn("'host' in \"networks\"", self.mesos_of("erin")(
            "exec /walled/proxy true", status=125))

    def test_a_member_reads_only_the_sandboxes_of_the_team(self):
        def status(user, prefix, verb, file):
            task = self.task_of(prefix)
            return self.ask(
                self.master,
                f"/ui/agent/files/{verb}?agent_id={task['slave_id']}&offset=0"
                f"&path=/frameworks/{task['framework_id']}/executors/"
                f"{task['id']}/runs/latest{file}", login_of(user)).status

        other = self.task_of("pay_")["id"]
        for expected, *request in (
                (200, "alice", "eu-shop_web", "browse", ""),
                (200, "alice", "eu-shop_web", "read", "/stdout"),
                (404, "alice", "eu-shop_web", "read", "/data"),
                (200, "sam", "eu-shop_web", "download", "/stderr"),
                (403, "sam", "eu-shop_web", "read", "/data"),
                (200, "alice", "eu-shop_mighty", "read", "/stdout"),
                (403, "alice", "eu-shop_mighty", "read", "/data"),
                (403, "alice", "pay_", "browse", ""),
                (403, "alice", "pay_", "read", "/stdout"),
                (403, "alice", "eu-shop_web", "read",
                 f"/../../../{other}/runs/latest/stdout")):
            self.assertEqual(status(*request), expected, request)

    def test_a_ticket_has_one_purpose(self):
        def ticket(target):
            answer = self.ask(self.master, target, self.admin).json
            return ({"Authorization": "Bearer " + answer["ticket"]},
                    answer["container"])

        def enter(caller, parent, **command):
            return self.call(
                self.agent, caller, "LAUNCH_NESTED_CONTAINER_SESSION", {
                    "container_id": {"value": "x", "parent": {"value": parent}},
                    "command": {"value": "true", **command}}).status

        task = self.task_of("eu-shop_web")
        logs, _ = ticket("/tickets/logs?agent_id=" + task["slave_id"])
        own, container = ticket("/tickets/exec?task_id=" + task["id"])
        other, _ = ticket("/tickets/exec?task_id=" + self.task_of("pay_")["id"])
        self.assertEqual(self.ask(self.agent, "/state", logs).status, 200)
        self.assertEqual(self.ask(self.agent, "/flags", logs).status, 403)
        self.assertEqual(self.ask(self.agent, "/state", own).status, 403)
        self.assertEqual(self.ask(self.agent, "/state", self.admin).status, 401)
        self.assertEqual(self.ask(self.master, "/state", logs).status, 401)
        self.assertEqual(enter(logs, container), 403)
        self.assertEqual(enter(other, container), 403)
        self.assertEqual(enter(own, container, user="root"), 403)
        self.assertEqual(enter(own, container), 200)
        scraper = basic("prometheus", (
            self.files / "prometheus/password").read_text().strip())
        for path, status in ("metrics", 200), ("flags", 403):
            self.assertEqual(self.ask(
                self.master, f"/ui/agent/{path}?agent={HOST}:{self.agent}",
                scraper).status, status)

    def test_a_session_ends_with_its_right(self):
        session = self.start("leaver", "exec", "/eu-shop/web", "sh", "-c",
                             "echo in; sleep 1000")
        self.assertEqual(session.stdout.readline(), "in\n")
        content, save = edit_json(self.files / "master/rights.json")
        content["teams"]["eu-shop"]["deploy"].remove("leaver")
        content["teams"]["eu-shop"]["read"].append("leaver")
        save()
        self.assertEqual(session.wait(60), 125)

    def test_logs_follow_through_a_restart_of_the_agent(self):
        logs = self.start("admin", "logs", "-f", self.task_of("pay_")["id"])
        self.assertEqual(logs.stdout.readline(), "hello\n")
        self.cluster.agents[0].stop(30)
        self.cluster.start_agent(0)
        self.cluster.await_agents()
        await_true("the agent takes tickets", lambda: self.ask(
            self.master, f"/ui/agent/flags?agent={HOST}:{self.agent}",
            self.admin).status == 200)
        self.mesos_of("bob")("exec /pay/web sh -c", "echo mark >> stderr")
        self.assertIn("mark\n", logs.stdout)

    def test_a_framework_of_another_principal_gets_no_login(self):
        port = free_base_port(1)
        seen = self.record_logins(port)
        for name in self.FRAMEWORKS:
            stream = http_client.send(
                self.connect(self.master), "POST", "/api/v1/scheduler",
                {"type": "SUBSCRIBE", "subscribe": {"framework_info": {
                    "user": "nobody", "name": name,
                    "webui_url": f"https://{HOST}:{port}"}}}, self.admin)
            self.assertEqual(stream.status, 200)
        self.assertIn("/pay/web", self.mesos_of("admin")("names"))
        self.assertEqual(seen, [])

    def test_what_an_agent_receives_opens_nothing(self):
        port = free_base_port(2)
        seen = self.record_logins(port + 1)
        agent = subprocess.Popen(
            [PROGRAMS / "mesos-agent", f"--ip={HOST}", f"--port={port}",
             f"--advertise_port={port + 1}", "--hostname=curious",
             "--master=" + self.layout.url, "--no-switch_user",
             f"--work_dir={self.folder}/curious", "--resources=cpus:1;mem:64",
             f"--runtime_dir={self.folder}/curious-run",
             *self.cluster.access.flags("agent")])
        self.addCleanup(agent.wait)
        self.addCleanup(agent.send_signal, signal.SIGUSR1)
        self.deploy("bob", {"id": "/pay/watched", "cmd": COMMAND, "cpus": 0.1,
                            "mem": 32, "user": "daemon",
                            "constraints": [["hostname", "IS", "curious"]]})
        for command in (("bob", "logs", "/pay/watched"),
                        ("bob", "exec", "/pay/watched", "true"),
                        ("admin", "logs", "/pay/watched"),
                        ("admin", "version", "--daemons"),
                        ("admin", "export", self.folder / "export")):
            before = len(seen)
            output, _ = self.start(*command).communicate()
            self.assertGreater(len(seen), before, (command, output))
        for login in set(seen) - {""}:
            self.assertRegex(login, "^Bearer qtt_")
            for server in self.master, self.agent, self.layout.marathon_port:
                self.assertEqual(self.ask(
                    server, "/state", {"Authorization": login}).status, 401)

"""Access tokens and stored secrets, used as the manual describes."""
import base64
import concurrent.futures
import json
import signal
import subprocess

from prod.e2e.harness import rights
from prod.e2e.harness.client import PROGRAMS
from prod.e2e.harness.harness import await_true, free_base_port
from prod.e2e.security.secured_cluster import (
    GUEST, SecuredClusterTest, edit_json)

# Tasks compare it with its reverse, so that no definition contains it.
VALUE = "correct-horse-battery-staple"
IS_VALUE = f'test "$(echo %s | rev)" = {VALUE[::-1]}'


def bearer(token):
    return {"Authorization": "Bearer " + token}


class SecretsTest(SecuredClusterTest):
    MASTERS = 3
    FRAMEWORKS = ("marathon", "chronos")

    @classmethod
    def _add_users(cls):
        """`guest` is of the team shop."""
        super()._add_users()
        content, save = edit_json(cls.files / "master/acls.json")
        content["manage_secrets"].append({
            "principals": {"values": ["guest"]},
            "scopes": {"values": ["shop"]}})
        save()
        (cls.files / "guest").write_text("guest:secret of guest\n")

    def setUp(self):
        self.guest = self.mesos.but(MESOS_CREDENTIAL=self.files / "guest")

    def create_token(self, *flags, **options):
        return self.mesos.json("security token create", *flags, **options)

    def await_status_everywhere(self, token, status):
        layout = self.layout
        routes = {layout.master_port(i): "/flags" for i in range(3)} | {
            self.agent: "/state", layout.marathon_port: "/v2/apps",
            layout.chronos_port: "/v1/scheduler/jobs"}
        for port, path in routes.items():
            await_true(f"status {status} on port {port}", lambda: self.ask(
                port, path, bearer(token["token"])).status == status)

    def assert_nowhere(self, text, sample):
        """Searches all files that outlast a reboot. One must have `sample`."""
        forms = (text.encode(), base64.b64encode(text.encode())[:-4])
        found = set()
        for path in self.folder.rglob("*"):
            if path.is_symlink() or not path.is_file() or (
                    self.cluster.bin in path.parents):
                continue
            content = path.read_bytes()
            self.assertFalse(any(form in content for form in forms), path)
            if sample.encode() in content:
                found.add(path.name)
        return found

    def test_tokens(self):
        token = self.create_token("--expires=1hrs", "--description=CI é")
        self.await_status_everywhere(token, 200)
        text = token["token"]
        self.assertIn("CI é",
                      self.mesos("security", "token", "list", MESOS_TOKEN=text))
        self.mesos("agents", MESOS_TOKEN="qtk_cut-short", status=2)
        self.assertIn("outlives", self.mesos(
            "security token create --expires=2hrs", MESOS_TOKEN=text, status=1))
        child = self.create_token(MESOS_TOKEN=text)
        self.assertEqual(child["expires"], token["expires"])

        self.assertIn("manage_tokens", self.guest(
            "security token create --principal=admin", status=1))
        self.assertNotIn(token["id"], self.guest("security token list"))
        self.guest("security token revoke", token["id"], status=1)
        text_of_guest = self.guest("security token create")
        (self.files / "token").write_text(text_of_guest)
        self.assertIn("guest", self.mesos(
            "security", "token", "list", f"--credential={self.files}/token"))
        own = bearer(text_of_guest.strip())
        self.assertEqual(self.ask(self.master, "/flags", own).status, 403)
        marathon = self.layout.marathon_port
        await_true("Marathon does not know the guest", lambda: (
            "credentials file" in self.ask(marathon, "/v2/apps", own).text))
        for body in ("[]", "{", {"lifetime": 1}, {"lifetime_seconds": 0},
                     {"lifetime_seconds": 2 ** 62}, {"principal": ""},
                     {"description": "a\nb"}, {"description": "x" * 257}):
            self.assertEqual(self.ask(
                self.master, "/tokens", GUEST, "POST", body).status, 400, body)

        balancer = bearer(
            self.create_token("--principal=marathon-haproxy")["token"])
        await_true("the load balancer may read", lambda: self.ask(
            marathon, "/v2/quorate/services", balancer).status == 200)
        self.assertEqual(self.ask(marathon, "/v2/apps", balancer, "POST", {
            "id": "/x", "cmd": "true"}).status, 403)

        self.mesos("security", "token", "revoke", token["id"])
        self.await_status_everywhere(token, 401)
        self.await_status_everywhere(child, 401)
        self.await_audit(principal="admin", action="REVOKE_TOKEN", outcome="ok")
        self.assertIn("audit.log", self.assert_nowhere(text, token["id"]))

    def marathon(self, path, method="GET", body=None):
        answer = self.ask(self.layout.marathon_port, path, self.admin, method,
                          body)
        self.assertLess(answer.status, 300, answer.text)
        return answer.text

    def test_compose_stores_a_secret_once(self):
        path = self.folder / "compose.yaml"
        path.write_text(
            "name: blog\nsecrets: {key: {environment: KEY}}\nservices:\n"
            "  web: {image: unused, scale: 0, network_mode: host,"
            " secrets: [key]}\n")
        deploy = ("deploy", str(path),
                  f"--marathon=127.0.0.1:{self.layout.marathon_port}")
        self.mesos(*deploy, "--dry-run", KEY=VALUE)
        self.assertIn("store secret", self.mesos(*deploy, KEY=VALUE))
        app = self.marathon("/v2/apps/blog/web")
        name = json.loads(app)["app"]["secrets"]["secret0"]["source"]
        self.assertNotIn(VALUE, app)
        self.assertEqual(self.mesos(*deploy, KEY=VALUE), "nothing to change\n")
        self.check_that_a_deletion_can_be_undone(name)

    def check_that_a_deletion_can_be_undone(self, name):
        self.assertIn("is used by /blog/web,",
                      self.mesos("secret delete", name, status=1))
        done = self.mesos.run("secret delete --force", name)
        self.assertIn("secret restore", done.stderr)
        self.assertNotIn(name, self.mesos("secret", "list"))
        deleted = ("secret", "list", "--deleted")
        self.assertIn(name, self.mesos(*deleted))
        self.assertNotIn(name, self.guest(*deleted))
        restore = ("secret", "restore", name)
        self.guest(*restore, status=1)
        self.mesos(*restore)
        self.assertIn("would overwrite", self.mesos(*restore, status=1))
        (self.folder / "other").write_text("other")
        done = self.mesos.run("secret set", name, f"--file={self.folder}/other")
        self.assertIn(f"'mesos secret restore {name} 2'", done.stderr)
        self.assertIn("is used by /blog/web", done.stderr)
        self.mesos(*restore, "7", status=1)
        self.mesos(*restore, "2")
        self.mesos("secret", "purge", name)
        self.assertNotIn(name, self.mesos(*deleted))
        self.mesos("secret", "delete", name, "--force")
        self.mesos("secret", "delete", name, "--purge")
        self.assertIn("No deleted secret", self.mesos(*restore, status=1))

    def test_each_of_several_concurrent_values_is_kept(self):
        def put(value):
            return self.ask(self.master, "/secrets/race/key", self.admin,
                            "PUT", value).check().text

        self.addCleanup(self.mesos, "secret", "delete", "race/key", "--purge")
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(put, "abcdefgh"))
        self.assertCountEqual(
            [json.loads(each).get("replaced", 0) for each in answers], range(8))

    def test_an_app_warns_as_soon_as_its_secret_is_deleted(self):
        def change(method, warns, body=None, query=""):
            self.ask(self.master, "/secrets/wiki/key" + query, self.admin,
                     method, body).check()
            await_true("the warning follows the secret", lambda: warns == (
                remedy in self.marathon("/v2/quorate/apps/wiki")), seconds=10)

        remedy = "mesos secret set wiki/key"
        path = self.folder / "wiki.compose.yaml"
        path.write_text(
            "name: wiki\nsecrets: {key: {external: true}}\nservices:\n"
            "  web: {image: unused, scale: 0, network_mode: host,"
            " secrets: [key]}\n")
        deploy = ("deploy", str(path),
                  f"--marathon=127.0.0.1:{self.layout.marathon_port}")
        self.assertIn(remedy, self.mesos(*deploy, "--strict", status=1))
        self.assertIn(remedy, self.mesos(*deploy))
        change("PUT", False, "x")
        change("DELETE", True)
        change("PUT", False, query="?restore=true")
        change("DELETE", True)

    def start_app(self, name):
        """It also has the secret in a volume, if the agent can mount one."""
        value, volumes = "$PASSWORD", []
        if rights.has("mounts"):
            value = "$(cat password)"
            volumes = [{"containerPath": "password", "secret": "db"}]
        self.marathon("/v2/apps", "POST", {
            "id": name, "cpus": 0.1, "mem": 32, "backoffSeconds": 3600,
            "cmd": IS_VALUE % value + " && sleep 1000",
            "env": {"PASSWORD": {"secret": "db"}},
            "container": {"type": "MESOS", "volumes": volumes},
            "secrets": {"db": {"source": "shop/db"}},
            "healthChecks": [{"protocol": "COMMAND", "intervalSeconds": 2,
                              "timeoutSeconds": 1, "delaySeconds": 0,
                              "command": {"value": IS_VALUE % "$PASSWORD"}}]})

    def check_commands(self):
        self.guest("secret set shop/db", stdin=VALUE)
        self.mesos("secret", "set", "pay/db", f"--file={self.files}/guest")
        for verb in "set", "delete":
            self.assertIn("manage_secrets", self.guest("secret", verb, "pay/db",
                                                       stdin="x", status=1))
        self.guest("secret rekey", status=1)
        listed = json.loads(self.guest("secret list --json"))["secrets"]
        self.assertEqual([each["name"] for each in listed], ["shop/db"])
        self.assertNotIn("shop/db", self.mesos("secret", "list", "pay"))
        self.assertIn("standard input",
                      self.mesos("secret", "set", "a/b", "value", status=2))
        self.assertIn("512 KiB", self.mesos(
            "secret", "set", "a/b", stdin="x" * 600000, status=1))
        self.assertIn("empty", self.mesos("secret", "set", "a/b", status=1))
        for name in "db", "shop/../pay/db", "shop//db", "shop/%C3%A9":
            self.assertEqual(self.ask(
                self.master, "/secrets/" + name, GUEST, "PUT", "x").status, 400)
        self.mesos("secret", "delete", "pay/db")
        self.mesos("secret", "delete", "pay/db", status=1)

    def rotate_key(self):
        path = self.files / "master/secrets.key"
        new = "5a" * 32 + "\n"
        old = path.read_text()
        large = [f"/secrets/large/{i}" for i in range(30)]
        port = self.master
        for name in large:
            self.ask(port, name, self.admin, "PUT", "x" * 500000).check()

        def set_keys(text, reloads):
            path.write_text(text)
            await_true("each master has reloaded the file", lambda: all(
                master.log.read_text().count("reloaded the keys") == reloads
                for master in self.cluster.masters))

        set_keys(new, 1)
        status = self.client.run("status --master=" + self.layout.url, status=3)
        self.assertIn("Add the former key", status.stdout)
        self.assertIn("keep the old key", self.mesos("secret rekey", status=1))
        set_keys(new + old, 2)
        self.assertEqual(json.loads(
            self.mesos("secret", "rekey", "--json"))["rekeyed"], 31)
        path.write_text(new)
        for port in map(self.layout.master_port, range(3)):
            await_true("each master has the new key", lambda: self.ask(
                port, "/metrics/snapshot", self.admin,
            ).json["master/secrets_unreadable"] == 0)

    def back_up_and_restart_the_leader(self):
        index = self.cluster.await_leader()
        master = self.cluster.masters[index]
        master.signal(signal.SIGKILL)
        await_true("the leader ends", lambda: not master.running())
        self.client.but(program=PROGRAMS / "mesos-log")(
            "backup", f"--to={self.folder}/backup",
            f"--path={master.folder}/work/replicated_log")
        self.cluster.start_master(index)
        self.cluster.await_leader()

    def check_that_a_used_secret_stays(self):
        delete = ("secret", "delete", "shop/db", "--purge")
        users = "is used by /shop/pod, /shop/web, job:shop-report,"
        self.assertIn(users, self.mesos(*delete, status=1))
        # The new versions find no room, so the old instances stay.
        self.marathon("/v2/apps/shop/web?force=true&partialUpdate=false", "PUT",
                      {"cmd": "true", "cpus": 1000})
        self.marathon("/v2/pods/shop/pod?force=true", "PUT", {
            "id": "/shop/pod", "containers": [{
                "name": "in-pod", "resources": {"cpus": 1000, "mem": 32},
                "exec": {"command": {"shell": "true"}}}]})
        self.assertIn(users, self.mesos(*delete, status=1))
        output = self.mesos(
            *delete, f"--chronos=127.0.0.1:{free_base_port(1)}", status=1)
        self.assertIn("not all apps and jobs were searched", output)
        self.assertIn("is used by /shop/pod, /shop/web, whose", output)

    def test_secrets(self):
        self.check_commands()
        self.rotate_key()
        self.back_up_and_restart_the_leader()

        with self.subTest("in a volume"):
            rights.require("mounts")  # Reports what start_app leaves out.
        self.start_app("/shop/web")
        self.start_app("/pay/web")
        self.marathon("/v2/pods", "POST", {
            "id": "/shop/pod", "secrets": {"db": {"source": "/shop/db"}},
            "containers": [{
                "name": "in-pod", "resources": {"cpus": 0.1, "mem": 32},
                "environment": {"PASSWORD": {"secret": "db"}},
                "exec": {"command": {
                    "shell": IS_VALUE % "$PASSWORD" + " && sleep 1000"}}}]})
        chronos = self.layout.chronos_port
        variables = [{"name": "PASSWORD", "secret": "shop/db"}]
        self.assertEqual(self.ask(
            chronos, "/v1/scheduler/iso8601", self.admin, "POST", {
                "name": "shop-report", "schedule": "R1//PT1H",
                "command": IS_VALUE % "$PASSWORD",
                "environmentVariables": variables}).status, 204)

        def job():
            return self.ask(
                chronos, "/v1/scheduler/job/shop-report", self.admin).json

        await_true("the job succeeds", lambda: job()["successCount"])
        self.assertEqual(job()["environmentVariables"], variables)
        await_true("the app is healthy", lambda: json.loads(
            self.marathon("/v2/apps/shop/web"))["app"]["tasksHealthy"])
        await_true("the other team's app fails", lambda: (
            "not for a task of the scope 'pay/web'"
            in self.marathon("/v2/apps/pay/web")))
        await_true("the pod runs", lambda: self.running("in-pod"))
        self.mesos("exec", self.running("in-pod")[0]["id"], "sh", "-c",
                   IS_VALUE % "$PASSWORD")

        for port, paths in (
                (self.master, ("/state", "/secrets", "/flags", "/metrics")),
                (self.agent, ("/state", "/containers")),
                (self.layout.marathon_port,
                 ("/v2/groups", "/v2/pods/::status", "/quorate/backup")),
                (chronos, ("/v1/scheduler/jobs", "/quorate/backup"))):
            for path in paths:
                answer = self.ask(port, path, self.admin)
                self.assertEqual(answer.status, 200, path)
                self.assertNotIn(VALUE.encode(), answer.body, path)
        for port in self.master, self.agent:
            self.assertNotIn(base64.b64encode(VALUE.encode()),
                             self.call(port, self.admin, "GET_STATE").body)
        self.assertLessEqual({"backup", "audit.log"},
                             self.assert_nowhere(VALUE, "shop/db"))
        self.check_that_a_used_secret_stays()


class PersistentRuntimeDirectoryTest(SecuredClusterTest):
    @classmethod
    def _add_users(cls):
        """The cluster keeps a runtime directory that exists."""
        (cls.folder / "agent1/run").mkdir(parents=True)

    def execute(self, **fields):
        task = {
            "name": "t", "task_id": {"value": "t"}, "agent_id": {"value": ""},
            "labels": {"labels": [
                {"key": "QUORATE_SECRET_SCOPE", "value": "shop"}]},
            "resources": [
                {"name": name, "type": "SCALAR", "scalar": {"value": value}}
                for name, value in (("cpus", 0.1), ("mem", 32))], **fields}
        (self.files / "task.json").write_text(json.dumps(task))
        return self.client.but(program=PROGRAMS / "mesos-execute").run(
            "--master=" + self.layout.url,
            f"--task=file://{self.files}/task.json", status=None)

    def test_many_references_with_a_long_scope_are_explained(self):
        variables = [
            {"name": f"V{i}", "type": "SECRET", "secret": {
                "type": "REFERENCE", "reference": {"name": f"shop/{i}"}}}
            for i in range(400)]
        done = self.execute(
            command={"value": "true", "environment": {"variables": variables}},
            labels={"labels": [
                {"key": "QUORATE_SECRET_SCOPE", "value": "x" * 100000}]})
        self.assertIn("is not for a task", done.stdout + done.stderr)

    def test_limits(self):
        for _ in range(100):
            self.assertEqual(
                self.ask(self.master, "/tokens", self.admin, "POST").status,
                200)
        self.assertIn("may have 100 tokens", self.ask(
            self.master, "/tokens", self.admin, "POST").text)

        def put(name):
            return self.ask(self.master, "/secrets/" + name, self.admin, "PUT",
                            "x" * (512 << 10))

        for i in range(32):
            self.assertEqual(put(f"full/{i}").status, 200)
        self.assertIn("16 MiB in all", put("full/below/more").text)
        self.assertEqual(put("full/0").status, 200)
        self.assertEqual(put("fuller/0").status, 200)

    def test_a_variable_is_delivered_and_a_volume_is_refused(self):
        if subprocess.check_output(
                ["stat", "-f", "--printf=%T", self.folder / "agent1/run"]
        ) in (b"tmpfs", b"ramfs"):
            self.skipTest("/tmp is in memory")
        self.assertEqual(self.ask(self.master, "/secrets/shop/db", self.admin,
                                  "PUT", VALUE).status, 200)
        secret = {"type": "REFERENCE",
                  "reference": {"name": "shop", "key": "db"}}
        done = self.execute(command={
            "value": IS_VALUE % "$PASSWORD"
            + f' && ! grep -rl "$PASSWORD" {self.folder}/agent1',
            "environment": {"variables": [
                {"name": "PASSWORD", "type": "SECRET", "secret": secret}]}})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        done = self.execute(command={"value": "true"}, container={
            "type": "MESOS", "volumes": [{
                "container_path": "password", "mode": "RO",
                "source": {"type": "SECRET", "secret": secret}}]})
        self.assertIn("--runtime_dir on a tmpfs", done.stdout + done.stderr)

"""Stored users, teams and registry logins, and the sessions of the web UI."""
import concurrent.futures
import contextlib
import json
import time
import unittest

from prod.e2e.harness.harness import HOST, await_true, free_base_port
from prod.e2e.security.secured_cluster import (
    GUEST, VIEWER, SecuredClusterTest, basic, edit_json)
from prod.local import http_client


def bearer(answer):
    return {"Authorization": "Bearer " + answer.json["token"]}


def login(principal, secret):
    return {"MESOS_CREDENTIAL": json.dumps(
        {"principal": principal, "secret": secret})}


class AccountsTest(SecuredClusterTest):
    MASTERS = 3
    FRAMEWORKS = ("marathon", "chronos")

    def setUp(self):
        self.mesos = self.mesos.but(output="both")

    def add(self, name, flags=""):
        return name, self.mesos(f"user add {name} {flags}").split()[-1]

    def servers(self):
        return {**{self.layout.master_port(i): "/ui/session" for i in range(3)},
                self.layout.marathon_port: "/quorate/rights",
                self.layout.chronos_port: "/quorate/rights"}

    def await_status(self, caller, status, servers=None):
        for port, path in (servers or self.servers()).items():
            await_true(f"{port}{path} answers {status}", lambda: self.ask(
                port, path, caller).status == status, 20)

    def token(self, caller):
        return bearer(self.ask(self.master, "/tokens", caller, "POST"))

    def test_a_namesake_inherits_nothing(self):
        self.mesos("team add shop")
        bob = basic(*self.add("bob", "--team=shop"))
        token = self.token(bob)
        self.await_status(token, 200)
        for port, path in self.servers().items():
            self.assertIn('"shop"', self.ask(port, path, bob).text)
        self.assertRegex(self.mesos("user list"), "bob +none +shop:deploy +1")
        self.mesos("user remove bob")
        other = basic(*self.add("bob"))
        self.await_status(other, 200)
        self.await_status(bob, 401)
        self.await_status(token, 401)
        for port, path in self.servers().items():
            self.assertNotIn("shop", self.ask(port, path, other).text)
        self.assertRegex(self.mesos("events user:bob"),
                         "(?s)deploy in the team shop.*removed.*added")

    def test_a_second_administrator_may_do_everything(self):
        ann = self.add("ann", "--right=administer")
        self.await_status(basic(*ann), 200,
                          {**self.servers(), self.agent: "/flags"})
        self.mesos(f"backup {self.folder}/ann.backup", **login(*ann))
        self.assertNotIn("refuses", self.mesos("status", **login(*ann)))
        for_other = bearer(self.ask(self.master, "/tokens", basic(*ann), "POST",
                                    {"principal": "admin"}))
        self.mesos("user set ann --right=read")
        self.await_status(basic(*ann), 403, {self.master: "/flags"})
        self.await_status(basic(*ann), 401, {self.agent: "/flags"})
        self.await_status(for_other, 200)
        self.assertIn("for other users (1)", self.mesos("user remove ann"))
        self.await_status(for_other, 401)

    def test_users_change_their_own_password(self):
        old = self.add("cat")
        token = self.token(basic(*old))["Authorization"].split()[1]
        session = bearer(
            self.ask(self.master, "/ui/session", basic(*old), "POST"))
        for line, stdin in (("passwd cat", ""), ("passwd", "no\nlong enough")):
            self.assertIn("current password", self.mesos(
                "user " + line, status=1, stdin=stdin, MESOS_TOKEN=token))
        self.mesos("user passwd", stdin=f"{old[1]}\nmy n\u00e9w: one\n",
                   MESOS_TOKEN=token)
        new = basic("cat", "my n\u00e9w: one")
        self.await_status(new, 200)
        self.await_status(basic(*old), 401)
        self.await_status(session, 401)
        for caller, gets_hash in (new, False), (self.admin, True):
            stream = http_client.send(self.connect(self.master), "GET",
                                      "/token-hashes", None, caller)
            update = stream.read(int(stream.readline()))
            self.assertEqual(b"SCRAM-SHA-256$600000" in update, gets_hash)

    def test_a_slow_hash_delays_only_its_own_requests(self):
        self.mesos("user add ivy --password_stdin", stdin="long enough")
        ivy, master = basic("ivy", "long enough"), self.master
        for port in master, self.layout.marathon_port:
            for caller, status in (basic("ivy", "typo"), 401), (ivy, 200):
                self.assertEqual(status, self.ask(
                    port, "/ui/session", caller, "POST", {}).status)

        def timed(caller):
            start = time.monotonic()
            return (self.ask(master, "/ui/session", caller).status,
                    time.monotonic() - start)

        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            typos = [pool.submit(timed, basic("ivy", f"typo {number}"))
                     for number in range(6)]
            next(concurrent.futures.as_completed(typos))
            status, seconds = timed(ivy)
        answers = sorted(each.result() for each in typos)
        print(f"remembered: {seconds:.3f} s; wrong: {answers}")
        self.assertEqual({code for code, _ in answers}, {401, 429})
        self.assertEqual(status, 200)
        self.assertLess(seconds, max(each for _, each in answers) / 2)

    def test_sessions(self):
        dan = basic(*self.add("dan"))
        self.await_status(dan, 200)
        for port, path in self.servers().items():
            session = bearer(self.ask(port, "/ui/session", dan, "POST"))
            self.assertEqual(self.ask(port, path, session).status, 200)
            self.await_status(session, 200)
            for origin, status in (("https://other.test", 403),
                                   (f"https://{HOST}:{port}", 200)):
                self.assertEqual(status, self.ask(
                    port, "/ui/session", session, "DELETE",
                    Origin=origin).status)
            self.await_status(session, 401)
            wrong = self.ask(port, "/ui/session", basic("dan", "x"), "POST",
                             X_Requested_With="quorate")
            self.assertIn("Bearer", wrong.headers["WWW-Authenticate"])
        first, *_, last = [
            bearer(self.ask(self.master, "/ui/session", dan, "POST"))
            for _ in range(21)]
        self.await_status(first, 401)
        self.await_status(last, 200)

    def test_mistakes_change_nothing(self):
        self.mesos("team add lab")
        eve = self.add("eve", "--team=lab")
        self.mesos("secret set backups/password", stdin="x")
        before = self.mesos("user list") + self.mesos("team list")
        for line, error in {
                "user remove admin": "last administrator",
                "user set admin --right=read": "must be administer",
                "user remove marathon": "own programs",
                "user add eve": "exists",
                "user set eve": "nothing to change",
                "user add A:b": "lower-case",
                "user passwd nobody": "no user",
                "user add new --team=typo": "no team",
                "user add new --team=lab:boss": "one of",
                "user add new --password_stdin": "8 to",
                "team add two groups=/lab/two": "includes",
                "team add backups": "backups/password",
                "team set lab hostnames=a.test": "host_names",
                "team set lab roles-=typo": "no entry",
                "team set lab users=nobody": "root on the hosts",
                "team set lab deploy=eve": "mesos user set",
                "registry login a.test/app --username=u": "HOST[:PORT]",
                "registry login a.test --username=u --team=x": "No such team",
                "registry logout a.test": "No such login"}.items():
            with self.subTest(line):
                self.assertIn(error, self.mesos(line, status=1, stdin="short"))
        for line in ("user set eve --right=administer", "user passwd admin",
                     "team set lab privileges+=privileged", "user add new",
                     "registry login a.test --username=u"):
            with self.subTest(line):
                error = self.mesos(line, status=1, stdin="pw", **login(*eve))
                self.assertIn("administrator", error)
                self.assertNotIn("MESOS_CREDENTIAL", error)
        self.assertEqual(
            self.mesos("user list") + self.mesos("team list"), before)
        self.assertNotIn("admin", self.mesos("user list", **login(*eve)))
        self.assertNotIn("refuses", self.mesos("status", **login(*eve)))

    def test_a_registry_login_ends_with_its_team(self):
        self.mesos("team add pay")
        closed = f"{HOST}:{free_base_port(1)}"
        fay = self.add("fay", "--team=pay")
        line = f"registry login {closed} --username=robot --team=pay"
        self.assertRegex(self.mesos(line, status=1, stdin="pw", **login(*fay)),
                         "not stored.*no-check")
        self.assertNotIn(closed, self.mesos("registry list"))
        self.mesos(line + " --no-check", stdin="pw", **login(*fay))
        self.assertRegex(self.mesos("registry list"), closed + " +pay +robot")
        self.assertNotIn(closed, self.mesos("secret list") + self.ask(
            self.master, "/ui/registries", VIEWER).text)
        self.mesos("team remove pay")
        self.mesos("team add pay")
        self.assertNotIn(closed, self.mesos("registry list"))
        self.assertNotIn("fay", self.mesos("team list"))

    def test_files_are_edited_later(self):
        leader = {self.master: "/ui/session"}
        rights, save_rights = edit_json(self.files / "master/rights.json")
        rights["teams"]["old"] = {"groups": ["/old"], "read": ["gil"]}
        save_rights()
        logins, save = edit_json(self.files / "master/credentials.json")
        entry, gil = {"principal": "gil", "secret": "pw"}, basic("gil", "pw")
        logins["credentials"].append(entry)
        save()
        self.await_status(gil, 200, leader)
        token = self.token(gil)
        self.mesos("team set old host_names+=old.test")
        rights["teams"]["old"]["jobs"] = ["old-"]
        save_rights()
        logins["credentials"].remove(entry)
        save()
        self.await_status(gil, 401, leader)
        logins["credentials"].append(entry)
        save()
        self.await_status(gil, 200, leader)
        self.await_status(token, 401)
        self.assertRegex(self.mesos("team list"),
                         "(?s)gil:read.*old.test.*jobs: old-")

    def test_root_resets_the_password_of_admin(self):
        path = self.cluster.masters[0].folder
        self.mesos("user passwd admin")
        self.await_status(self.admin, 401,
                          {**self.servers(), self.agent: "/flags"})
        await_true("root has a login", lambda: any(path.rglob("root*.json")))
        [file] = path.rglob("root_login.json")
        self.assertEqual(file.stat().st_mode & 0o077, 0)
        root = tuple(json.loads(file.read_text()).values())
        self.await_status(basic(*root), 200)
        self.mesos("user passwd admin --password_stdin", stdin="long enough",
                   **login(*root))
        self.mesos("user revert admin", **login("admin", "long enough"))
        self.await_status(self.admin, 200)
        self.await_status(basic(*root), 401)

    def test_without_a_leader_a_restart_revives_nobody(self):
        self.mesos("user remove guest")
        hal = basic(*self.add("hal", "--right=administer"))
        alone = {self.layout.master_port(0): "/ui/session",
                 self.agent: "/flags"}
        self.await_status(hal, 200, alone)
        await_true("all have their copy", lambda: all(
            b"hal" in copy.read_bytes()
            for copy in self.folder.rglob("accounts")))
        for process in *self.cluster.masters, *self.cluster.agents:
            process.stop(10)
        self.cluster.start_master(0)
        self.cluster.start_agent(0)

        def refuses_guest(port, path):
            for process in self.cluster.masters[0], self.cluster.agents[0]:
                self.assertTrue(process.running(), process.log_tail())
            with contextlib.suppress(ConnectionError):  # It is starting.
                self.assertEqual(self.ask(port, path, GUEST).status, 401)
                return True

        for port, path in alone.items():
            await_true("it answers", lambda: refuses_guest(port, path))
            self.await_status(hal, 200, {port: path})


if __name__ == "__main__":
    unittest.main()

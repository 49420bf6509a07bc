"""Scripts that delete, rename and create apps again lose no data."""

import json
import os
import subprocess
import sys
import unittest

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.e2e.marathon.fixture import ERROR, FAILED, MarathonTest, sleeper
from prod.local import cluster as local


def database(name, path="data", size=8):
    """Each task appends an x to a file on the volume."""
    return sleeper(
        "/db/" + name, role="db",
        cmd=f"printf x >> {path}/rows; exec sleep 600",
        container={"type": "MESOS", "volumes": [
            {"containerPath": path, "mode": "RW",
             "persistent": {"size": size}}]})


class ScriptsTest(MarathonTest):
    def command(self, *arguments, **options):
        return self.mesos(*arguments, "--master=" + self.cluster.layout.url,
                          **options)

    def await_rows(self, name, *expected):
        def rows():
            try:
                return sorted(
                    path.read_text() for path in self.cluster.folder.glob(
                        f"agent*/work/volumes/roles/db/db_{name}*/rows"))
            except FileNotFoundError:
                return None

        await_true(f"the rows {expected}", lambda: rows() == list(expected))

    def test_an_app_is_created_again_with_other_volumes(self):
        self.deploy_file(database("a"))
        self.await_rows("a", "x")
        first = self.get("/v2/quorate/volumes")["volumes"][0]["instanceId"]
        self.mesos("delete", "/db/a")
        answer = self.deploy("POST", "/v2/apps", database("a", "other"))
        self.assertIn(f"mesos volume restore /db/a --instance={first}",
                      answer.headers["Warning"])
        self.await_rows("a", "x", "x")
        self.mesos("delete", "/db/a")

        export = str(self.cluster.folder / "export")
        self.command("export", export)
        self.assertIn("its app was deleted",
                      self.mesos("migrate", "check", export))

        restore = "volume", "restore", "/db/a", "--no-verify"
        self.mesos(*restore, "--instance=none", status=ERROR)
        self.assertNotIn("To start afresh",
                         self.mesos(*restore, "--instance=" + first))
        self.await_rows("a", "x", "xx")
        self.assertIn("data/rows", self.get("/v2/apps/db/a")["app"]["cmd"])

    def test_a_deployment_says_that_it_has_the_old_rows(self):
        self.assertNotIn("warning", self.deploy_file(database("b")))
        self.await_rows("b", "x")
        self.mesos("delete", "/db/b")
        self.assertRegex(
            self.deploy_file(database("b"), "--strict"),
            "mesos volume delete /db/b.*--volume_retention_seconds=0")
        self.await_rows("b", "xx")

    def test_a_kept_volume_in_the_way_is_named(self):
        self.deploy_file({**database("pr1", size=3000), "instances": 2})
        self.mesos("delete", "/db/pr1")
        self.deploy_file(database("pr2", size=3000), "--detach")
        await_true("the cause is named", lambda: (
            "'mesos volume delete /db/pr1'" in self.command("why", "/db/pr2")))
        self.mesos("volume", "delete", "/db/pr1")
        self.await_rows("pr2", "x")

    def test_an_app_that_binds_its_own_port_is_deleted_before_a_rename(self):
        serve = (f"exec {sys.executable} -m http.server --bind {HOST} "
                 f"{free_base_port(1)}")

        def group(name):
            return {"id": "/o", "apps": [
                sleeper(name, cmd=serve, mem=64, portDefinitions=[])]}

        self.deploy_file(group("a"))
        tasks = self.task_ids("o/a")
        self.assertIn("/o/a runs on that host, and may hold port", self.mesos(
            "deploy -", stdin=group("b"), status=FAILED))
        self.assertEqual(self.task_ids("o/a"), tasks)
        self.mesos("delete /o/a")
        self.mesos("deploy -", stdin=group("b"))
        self.assertEqual([app["id"] for app in self.get("/v2/apps")["apps"]],
                         ["/o/b"])

    def test_only_a_literal_root_deletes_apps(self):
        self.deploy_file(sleeper("/idle", instances=0))
        for root, flags in (("//", ()), ("${var.g}", ("--var=g=/",)),
                            ("/${var.g}", ("--var=g=",))):
            self.deploy_file({"id": root, "apps": []}, *flags, status=ERROR)
        self.get("/v2/apps/idle")
        self.assertIn("warning: the file defines the root group",
                      self.deploy_file({"id": "/", "apps": []}, "--strict"))
        self.assertEqual(self.get("/v2/apps")["apps"], [])

    def on_terminal(self, answer, status, words, definition=None):
        """Returns what the command prints up to its question."""
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        command = subprocess.Popen(
            ["setsid", "--ctty", "sh", "-c", 'echo "$1" | "$0" ' + words,
             RUNFILES / "prod/mesos", json.dumps(definition)],
            stdin=terminal, stdout=subprocess.DEVNULL, stderr=terminal,
            env={"MARATHON_URL": f"http://{HOST}:{self.port}",
                 "MESOS_MASTER": self.cluster.layout.url})
        os.close(terminal)
        question = b""
        while b"[y/N]" not in question:
            question += os.read(keyboard, 4096)
        os.write(keyboard, answer)
        self.assertEqual(command.wait(90), status)
        return question.decode()

    def test_a_terminal_is_asked_before_an_outage_or_a_loss(self):
        self.deploy_file(database("c"))
        agent = self.get("/v2/quorate/volumes")["volumes"][0]["agentId"]
        self.assertIn("/db/c will be down",
                      self.on_terminal(b"\n", ERROR, "drain " + agent))
        self.mesos("delete", "/db/c")
        self.on_terminal(b"\n", ERROR, "volume delete /db/c")
        self.await_rows("c", "x")
        mount = {"containerPath": "d", "mode": "RW", "external": {"name": "v"}}
        self.on_terminal(b"\n", ERROR, "deploy -", {"id": "/two", "apps": [
            sleeper(name, container={"type": "MESOS", "volumes": [mount]})
            for name in "ab"]})
        self.assertEqual(self.get("/v2/apps")["apps"], [])

    def test_a_terminal_is_asked_before_the_root_deletes_apps(self):
        self.deploy_file(sleeper("/idle", instances=0))
        for answer, status in (b"\n", ERROR), (b"y\n", 0):
            self.get("/v2/apps/idle")
            self.assertIn("/idle", self.on_terminal(
                answer, status, "deploy -", {"id": "/", "apps": []}))
        self.assertEqual(self.get("/v2/apps")["apps"], [])

    def test_a_pod_keeps_its_files_on_the_host_despite_external(self):
        self.deploy("POST", "/v2/pods", {
            "id": "/pod", "scaling": {"instances": 0},
            "volumes": [{"name": "a", "host": "/srv", "external": {}}],
            "containers": [{"name": "c", "resources": {},
                            "exec": {"command": {"shell": "true"}}}]})
        self.assertEqual(self.get("/v2/pods/pod")["volumes"],
                         [{"name": "a", "host": "/srv"}])


class OwnPrincipalTest(unittest.TestCase):
    def test_marathon_is_found_where_principals_prove_nothing(self):
        folder = new_folder()
        base = free_base_port(9)
        layout = local.Layout(masters=1, agents=1, base_port=base,
                              marathon_port=base + 7)
        cluster = local.LocalCluster(folder, RUNFILES / "prod", layout,
                                     with_frameworks=("marathon",))
        conf = folder / "marathon/conf"
        conf.mkdir(parents=True)
        (conf / "mesos_authentication_principal").write_text("prod-marathon")
        (folder / "login").write_text("alice:secret\n")
        self.addCleanup(cluster.down)
        cluster.up()
        await_true("Marathon has subscribed", lambda: "prod-marathon" in str(
            local.get_json(layout.master_port(0), "/frameworks")))
        mesos = Client(inherit=False, seconds=90, flags=[
            "--master=" + layout.url, f"--credential={folder}/login"])
        mesos("apps", HOME=folder)
        mesos("export", folder / "export", HOME=folder)


if __name__ == "__main__":
    unittest.main()

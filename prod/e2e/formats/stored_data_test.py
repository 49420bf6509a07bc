"""Data that earlier releases stored opens whole in this one."""

import json
import os
import pathlib
import pwd
import re
import subprocess
import tempfile
import unittest

from prod.e2e.formats import answers, forks, secured, write_fixture
from prod.e2e.formats.write_fixture import BASE_PORT, ZK_PORT, agent_ids, send
from prod.e2e.harness import rights
from prod.e2e.harness.framework import Framework
from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.images import single_agent
from prod.e2e.packages.webhook import Webhook
from prod.local import cluster as local


def setUpModule():
    global ISOLATED
    ISOLATED = single_agent.isolate()


class Format1Test(unittest.TestCase):
    """Written by commit fceb72f. A later format is a subclass."""

    FIXTURE = "format1.tar.xz"
    AGENTS = ("agent",)

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        subprocess.run(
            ["tar", "-C", self.folder, "--no-same-owner", "-xf",
             RUNFILES / "prod/e2e/formats" / self.FIXTURE], check=True)
        self.stored = json.loads((self.folder / "contents.json").read_text())

    def start_masters(self, folder, masters=3, zookeeper=False):
        """Returns the cluster, without agents, and its leader's port."""
        layout = local.Layout(masters=masters, agents=3, zookeeper=zookeeper,
                              base_port=BASE_PORT, zk_port=ZK_PORT)
        cluster = local.LocalCluster(folder, None, layout, report=print)
        cluster.bin = RUNFILES / "prod"
        self.addCleanup(cluster.down)
        if zookeeper:
            cluster.start_zookeeper()
        for index in range(masters):
            cluster.start_master(index)
        return cluster, layout.master_port(cluster.await_leader())

    def expect_registry(self, port):
        def get(call):
            return send(port, "POST", "/api/v1", {"type": call})[call.lower()]

        self.assertEqual(
            {a["id"]["value"] for a in get("GET_AGENTS")["recovered_agents"]},
            {self.stored[key] for key in self.AGENTS})
        frameworks = get("GET_FRAMEWORKS")["frameworks"]
        self.assertEqual(
            [(f["framework_info"]["id"]["value"], f["framework_info"]["name"])
             for f in frameworks],
            [(self.stored["framework"], "kept")])
        self.assertEqual(
            {w["role"]: w["weight"]
             for w in get("GET_WEIGHTS")["weight_infos"]},
            self.stored["weights"])
        self.assertEqual(get("GET_QUOTA")["status"]["configs"],
                         [self.stored["quota"]])
        removed = Framework([(HOST, port)], "removed")
        removed.id = self.stored["removed_framework"]
        with self.assertRaisesRegex(AssertionError, "has been removed"):
            removed.subscribe(timeout=0.5)

    def subscribe(self, port):
        framework = Framework([(HOST, port)], "kept", failover_timeout=1e8)
        framework.id = self.stored["framework"]
        framework.subscribe()
        self.addCleanup(framework.close)
        return framework

    def expect_gone_agent(self, framework):
        framework.call({"type": "RECONCILE", "reconcile": {"tasks": [{
            "task_id": {"value": "elsewhere"},
            "agent_id": {"value": self.stored["gone_agent"]}}]}})
        framework.await_state("elsewhere", "TASK_GONE_BY_OPERATOR")

    def test_masters_zookeeper_and_agent(self):
        cluster, port = self.start_masters(self.folder, zookeeper=True)
        self.expect_registry(port)
        framework = self.subscribe(port)
        self.expect_gone_agent(framework)

        # An upgrade restarts the agent without a reboot of its machine.
        boot_id = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text()
        (self.folder / "agent1/work/meta/boot_id").write_text(boot_id.strip())
        cluster.start_agent(0)
        await_true("the agent registers", lambda: agent_ids(port))
        self.assertEqual(list(agent_ids(port).values()),
                         [self.stored["agent"]])
        # The unacknowledged update is delivered. The running task's process
        # is gone, and the agent reports that.
        framework.await_state("finished", "TASK_FINISHED")
        await_true("the end of the running task is reported",
                   lambda: {"TASK_GONE", "TASK_FAILED", "TASK_LOST"}
                   & set(framework.states("running")))
        self.expect_agents(cluster, port)

    def expect_agents(self, cluster, port):
        """What later formats add on agents."""

    def restore(self, folder):
        """Returns a cluster's folder with the backup that `folder` holds."""
        restored = self.folder / "restored"
        restore = [RUNFILES / "prod/mesos-log", "restore",
                   "--from=%s/backup" % folder,
                   "--path=%s/master1/work/replicated_log" % restored]
        (restored / "master1/work").mkdir(parents=True)
        refusal = subprocess.run(restore, capture_output=True, text=True)
        confirm = re.search(r"--confirm=[\w-]+", refusal.stderr)
        self.assertIsNotNone(confirm, refusal.stderr)
        subprocess.run([*restore, confirm.group()], check=True)
        return restored

    def test_backup(self):
        _, port = self.start_masters(self.restore(self.folder), masters=1)
        self.expect_registry(port)
        self.expect_gone_agent(self.subscribe(port))


class Format2Test(Format1Test):
    """Written by commit 04fff84."""

    FIXTURE = "format2.tar.xz"
    AGENTS = ("agent", "drained_agent")

    def expect_registry(self, port):
        super().expect_registry(port)
        self.assertEqual(send(port, "GET", "/maintenance/schedule", None),
                         write_fixture.SCHEDULE)

    def expect_agents(self, cluster, port):
        agent, = local.get_json(port, "/slaves")["slaves"]
        self.assertCountEqual(
            [(r["scalar"]["value"], r.get("disk"))
             for r in agent["reserved_resources_full"]["db"]],
            [(20, None), (10, write_fixture.VOLUME["disk"])])
        self.assertEqual((self.folder / write_fixture.VOLUME_FILE).read_text(),
                         "kept")
        (self.folder / "agent3/low-ports").touch()  # See local.task_ports.
        cluster.start_agent(2)
        await_true("the drained agent returns as such",
                   lambda: write_fixture.drain_states(port)
                   == {self.stored["drained_agent"]: "DRAINED"})

    def test_an_image_runs_without_its_registry(self):
        if not ISOLATED:
            self.skipTest(rights.why_skip("containers"))
        self.assertEqual(
            write_fixture.read_in_image(RUNFILES / "prod",
                                        self.folder / "images",
                                        self.stored["image"]), "upper layer")


class Format3Test(Format2Test):
    """The agent keeps the logs of its runs in one journal."""

    FIXTURE = "format3.tar.xz"


class Format4Test(Format3Test):
    """Written by commit 6e3436c6."""

    FIXTURE = "format4.tar.xz"
    HAS_RIGHTS = False

    def knows(self, token):
        """The fixture's tokens expire, and the master then says so."""
        answer = secured.ask(
            "GET", "/secrets",
            login="Bearer " + self.stored["secured"][token]["token"])
        self.assertIn(answer.status, (200, 401), answer.body)
        return answer.status == 200 or b"The token has expired" in answer.body

    def read_secret(self, name):
        """Returns what a task gets as its value."""
        framework = Framework([(HOST, secured.PORT)], "reader")
        framework.subscribe()
        self.addCleanup(framework.close)
        await_true("there is an offer", lambda: framework.offers)
        offer, = framework.offers.values()
        file = self.folder / "value"
        task = {
            "name": "read", "task_id": {"value": "read"},
            "agent_id": offer["agent_id"], "resources": offer["resources"],
            "labels": {"labels": [
                {"key": "QUORATE_SECRET_SCOPE", "value": "shop"}]},
            "command": {
                "value": 'printf %%s "$VALUE" > %s' % file,
                "user": pwd.getpwuid(os.geteuid()).pw_name,
                "environment": {"variables": [{
                    "name": "VALUE", "type": "SECRET", "secret": {
                        "type": "REFERENCE", "reference": {"name": name}}}]}}}
        framework.call({"type": "ACCEPT", "accept": {
            "offer_ids": [offer["id"]], "operations": [
                {"type": "LAUNCH", "launch": {"task_infos": [task]}}]}})
        framework.await_state("read", "TASK_FINISHED")
        return file.read_bytes()

    def expect_records(self, restored):
        """What later formats add to the cluster with logins."""

    def expect_tokens_and_secrets(self, folder, restored=False):
        stored = self.stored["secured"]
        cluster = secured.new_cluster(folder, RUNFILES / "prod",
                                      self.HAS_RIGHTS)
        self.addCleanup(cluster.down)
        cluster.up()
        self.expect_records(restored)
        self.assertEqual(list(agent_ids(secured.PORT).values()),
                         [stored["agent"]])
        secrets = secured.ask("GET", "/secrets").json["secrets"]
        for each in secrets:
            del each["stamp"]  # It is derived from the time of the update.
        self.assertEqual(secrets, stored["secrets"])
        self.assertEqual(self.read_secret("shop/db"), secured.SECRET)
        self.assertEqual(list(map(self.knows, ("token", "child", "revoked"))),
                         [True, True, False])
        secured.ask("DELETE", "/tokens/" + stored["token"]["id"]).check()
        self.assertFalse(self.knows("child"))

    def test_tokens_and_secrets(self):
        self.expect_tokens_and_secrets(self.folder / "secured")

    def test_tokens_and_secrets_of_a_backup(self):
        restored = self.restore(self.folder / "secured")
        (self.folder / "secured/agent1").rename(restored / "agent1")
        self.expect_tokens_and_secrets(restored, restored=True)


class Format5Test(Format4Test):
    """Written by release 3.2."""

    FIXTURE = "format5.tar.xz"
    HAS_RIGHTS = True

    def expect_records(self, restored):
        stored = self.stored["secured"]
        answers.assert_kept(secured.LISTINGS, stored["answers"], secured.get)
        for login, status in ((("alice", secured.PASSWORD), 200),
                              (("alice", "pw"), 401), (("former", "pw"), 401)):
            self.assertEqual(secured.ask(
                "POST", "/ui/session", login=secured.basic(*login)).status,
                status, login)

        webhook = Webhook(self.addCleanup, HOST, port=secured.WEBHOOK_PORT)
        secured.ask("POST", "/ui/alerts?name=pager").check()
        webhook.first("test", 0)

        # A restore fails the operations that were running.
        ends = ["succeeded", "failed" if restored else "succeeded"]
        await_true("the unfinished drain ends",
                   lambda: secured.drain_states() == ends)
        secured.reactivate(stored["agent"])


class Format6Test(Format5Test):
    """Written by release 3.3."""

    FIXTURE = "format6.tar.xz"


class Format7Test(Format6Test):
    """Written by release 3.4."""

    FIXTURE = "format7.tar.xz"

    def test_marks_decide_between_two_histories(self):
        for name in forks.PORTS:
            master = forks.start(self.folder, RUNFILES / "prod", name)
            self.addCleanup(master.stop, 10)
        await_true("the clone gives way", lambda: (
            "no user's change" in forks.ask("clone", "GET", "/quorum").text))
        await_true("the original leads", lambda: forks.leads("original"))
        self.assertFalse(forks.leads("clone"))
        self.assertCountEqual(
            [each["role"]
             for each in forks.ask("original", "GET", "/weights").json],
            forks.ROLES)


class Format8Test(Format7Test):
    """Written by release 3.5."""

    FIXTURE = "format8.tar.xz"

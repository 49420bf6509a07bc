"""Moves volumes between real agents, with rsync."""

import mmap
import os
import re
import subprocess
import tempfile
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.marathon.fixture import ERROR, FAILED, USAGE
from prod.e2e.marathon.transfer_fixture import (NAMED, PERSISTENT,
                                                TransferTest, writer)
from prod.local import cluster as local

ROOT = os.geteuid() == 0


class MovesTest(TransferTest):
    def transfer(self):
        return self.get("/v2/quorate/transfers")["transfers"][-1]

    def test_a_move_keeps_every_kind_of_file_and_can_be_undone(self):
        self.start(data=PERSISTENT, other=PERSISTENT)
        source = self.directory()
        (source / "a\nb").write_text("text")
        (source / "hard").hardlink_to(source / "a\nb")
        (source / "soft").symlink_to("/nowhere")
        (source / "hard").chmod(0o640)
        if ROOT:
            os.chown(source / "hard", 1234, 5678)
        output = self.mesos("volume", "move", "db/store")
        self.assertRegex(self.mesos("events", "/db/store"),
                         "transferred .* volume move")
        self.await_log("+-+")
        target = self.directory()
        self.assertNotEqual(target.parent, source.parent)
        self.assertTrue((target / "hard").samefile(target / "a\nb"))
        self.assertEqual(os.readlink(target / "soft"), "/nowhere")
        for field in "st_uid", "st_gid", "st_mode", "st_mtime_ns":
            self.assertEqual(*(getattr((each / "hard").stat(), field)
                               for each in (source, target)))
        self.assertEqual((source / "log").read_text(), "+-")
        self.mesos(*re.search("'mesos (.*)'", output)[1].split())
        self.assertEqual(self.directory(), source)
        self.await_log("+-+")
        self.assertEqual((target / "log").read_text(), "+-+-")

    def test_only_the_target_reads_the_source_and_it_misses_no_write(self):
        app = {**writer(data=PERSISTENT), "taskKillGracePeriodSeconds": 120,
               "cmd": "trap '' TERM; until rm data/stop; do sleep 0.1; done"}
        self.deploy("PUT", "/v2/apps/db/store", app)
        source = self.directory()
        (source / "mapped").write_text("old")
        with open(source / "mapped", "r+b") as file, \
                mmap.mmap(file.fileno(), 3) as page:
            page[:] = b"mid"
            times = (source / "mapped").stat()
            self.mesos("volume", "move", "db/store", "--detach")
            await_true("the first copy is done",
                       lambda: self.transfer()["step"] == "stopping its users")
            page[:] = b"new"
        os.utime(source / "mapped", ns=(times.st_atime_ns, times.st_mtime_ns))
        self.assertIn("has not ended",
                      self.mesos("volume", "move", "db/store", status=ERROR))

        tasks = local.get_json(self.cluster.layout.master_port(0), "/tasks")
        (server,) = (task for task in tasks["tasks"]
                     if task["id"].endswith(self.transfer()["id"] + ".serve"))
        address = HOST + ":" + server["resources"]["ports"][1:6]
        for client, refusal in (
                (["rsync", f"rsync://{address}/data0/"], "rsync error"),
                (["openssl", "s_client", "-connect", address, "-psk", "ab" * 32,
                  "-psk_identity", "volume"], "bad record mac")):
            done = subprocess.run(client, input="", capture_output=True,
                                  text=True, timeout=60)
            self.assertIn(refusal, done.stderr)
            self.assertNotIn("mapped", done.stdout)

        (source / "stop").touch()
        await_true("it ends", lambda: self.transfer()["state"] == "succeeded")
        self.assertEqual((self.directory() / "mapped").read_text(), "new")
        self.call("DELETE", "/v2/apps/db/store", status=200)
        (self.directory(self.copies("kept")[0]) / "stop").touch()

    @rights.needs("mounts")
    def test_a_drain_moves_the_named_volumes_of_an_app_together(self):
        self.start(data=NAMED, other={"external": {"name": "index"}})
        agent = self.current()["agentId"]
        self.assertIn("still has the named volume", self.command(
            "drain", agent, "--mark_gone", status=ERROR))
        self.assertIn("(with /db/",
                      self.command("drain", agent, "--move_volumes"))
        self.command("drain", agent, "--reactivate")
        self.assertNotEqual(self.current()["agentId"], agent)
        self.await_log("+-+")

    @rights.needs("mounts")
    def test_a_full_target_leaves_the_app_running_on_its_source(self):
        self.start(data=PERSISTENT)
        source = self.directory()
        (source / "big").write_bytes(b"x" * (30 << 20))
        (small,) = (agent.folder / "work/volumes/roles/db"
                    for agent in self.cluster.agents
                    if agent.folder not in source.parents)
        with self.small_disk(small, "20m"):
            self.assertRegex(
                self.mesos("volume", "move", "db/store", status=FAILED),
                "is unchanged.*target disk is too full.* 20 MiB free")
            await_true("the copy is gone", lambda: not any(small.iterdir()))
        self.assertEqual(self.directory(), source)
        self.await_log("+")

    def test_all_instances_move_and_so_do_those_of_a_deleted_app(self):
        def agents(state):
            return {(self.directory(each) / "first").read_text():
                    each["agentId"] for each in self.copies(state)}

        self.deploy("PUT", "/v2/apps/db/store",
                    {**writer(data=PERSISTENT), "instances": 2})
        for each in self.copies("in-use"):
            (self.directory(each) / "first").write_text(each["instanceId"])
        before = agents("in-use")
        self.mesos("volume", "move", "db/store", "--all")
        self.assertFalse(before.items() & agents("in-use").items())
        self.mesos("delete", "/db/store")
        agent = self.copies("kept")[0]["agentId"]
        self.command("drain", agent, "--move_volumes")
        self.mesos("volume", "restore", "db/store", "--no-verify")
        self.command("drain", agent, "--reactivate")
        self.assertEqual(agents("in-use").keys(), before.keys())

    @rights.needs("mounts")
    def test_a_pod_gets_its_backup_back_after_a_move(self):
        self.deploy("POST", "/v2/pods", {
            "id": "/db/pod", "role": "db",
            "volumes": [{"name": "data", **PERSISTENT}],
            "containers": [{
                "name": name, "resources": {"cpus": 0.1, "mem": 32},
                "exec": {"command": {"shell": "exec sleep 600"}},
                "volumeMounts": [{"name": "data", "mountPath": name}]}
                for name in ("one", "two")]})
        password = self.cluster.folder / "password"
        password.write_text("secret")
        backup = ("volume", "backup", "db/pod", f"--password_file={password}",
                  f"--repository={self.cluster.folder}/backups",
                  "--before=printf rows > two/dump")
        self.assertIn("with --in", self.mesos(*backup, status=FAILED))
        self.mesos(*backup, "--in=two")
        self.mesos("volume", "move", "db/pod")
        (self.directory() / "content/dump").unlink()
        self.mesos("volume", "restore", "db/pod", "--backup=latest")
        self.assertEqual((self.directory() / "content/dump").read_text(),
                         "rows")

    def test_mistakes_are_refused(self):
        self.deploy("PUT", "/v2/apps/db/store",
                    {**writer(data=PERSISTENT), "instances": 2})
        for words, status, text in (
                ("move db/none", ERROR, "no volume"),
                ("move db/store", ERROR, "--instance or --all"),
                ("move db/store --instance=", ERROR, "must not be empty"),
                ("move db/store --all --to=", ERROR, "must not be empty"),
                ("move db/store --keep=3", USAGE, "does not apply"),
                ("move", USAGE, "VOLUME is missing"),
                ("restore db/store --copy=x", ERROR, "no such"),
                ("backup db/store", ERROR, "give --repository"),
                ("backup db/store --repository=here", ERROR, "absolute"),
                ("backup db/store --keep=0", ERROR, "at least 1"),
                ("backup db/store --repository=/b", ERROR, "needs a password"),
                ("backup db/store --at=03:00", USAGE, "needs --every"),
                ("backup db/store --every=1d --at=3pm", USAGE, "03:30"),
                ("backup db --every=7h --at=03:00", ERROR, "divide a day"),
                ("backup db --before=true", ERROR, "name of a service"),
                ("restore db --backup=latest", ERROR, "give --repository"),
                ("restore db --lost", USAGE, "takes no VOLUME"),
                ("restore / --backup=latest", USAGE, "VOLUME is missing"),
                ("cancel db/store", ERROR, "No transfer")):
            self.assertIn(
                text, self.mesos("volume", *words.split(), status=status))


@rights.needs("mounts")
class StunnelWithoutDebiansNameTest(TransferTest):
    @classmethod
    def prepare_mounts(cls):
        layer = cls.enterClassContext(tempfile.TemporaryDirectory())
        subprocess.run(["sh", "-ec", """
            mount -t tmpfs layer "$0"; mkdir "$0/upper" "$0/work"
            mount -t overlay programs /usr/bin \\
              -o "lowerdir=/usr/bin,upperdir=$0/upper,workdir=$0/work"
            rm -f /usr/bin/stunnel; mv /usr/bin/stunnel4 /usr/bin/stunnel
            """, layer], check=True)
        cls.addClassCleanup(subprocess.check_call,
                            ["umount", "--lazy", "/usr/bin", layer])

    def test_a_volume_moves(self):
        self.start(data=PERSISTENT)
        source = self.directory()
        self.mesos("volume", "move", "db/store")
        self.await_log("+-+")
        self.assertNotEqual(self.directory(), source)


if __name__ == "__main__":
    unittest.main()

"""Reservations and persistent volumes on a real master and agent."""
import json
import os
import pwd
import subprocess
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.framework import get_json
from prod.e2e.harness.harness import await_true
from prod.e2e.images import registry
from prod.e2e.images.single_agent import docker, isolate, mesos
from prod.e2e.storage.storage_agent import (
    ROLE, StorageAgent, post, reserved, scalar)


def setUpModule():
    global AGENT, IMAGE, WITH_USER
    has_root = isolate()
    AGENT = StorageAgent()
    unittest.addModuleCleanup(AGENT.stop)
    flags = ["--isolation=disk/du", "--container_disk_watch_interval=1secs"]
    IMAGE = None
    if has_root:
        server = registry.Registry(AGENT.folder / "registry")
        unittest.addModuleCleanup(server.stop)
        IMAGE = server.push("busybox", [registry.busybox_layer()])
        WITH_USER = server.push("user", [registry.busybox_layer()], User="app")
        flags += ["--containerizers=docker,mesos",
                  "--docker_registry=http://" + server.address]
    AGENT.start(*flags)


def sandbox_path(kind, path, target):
    return {"mode": "RW", "container_path": target, "source": {
        "type": "SANDBOX_PATH", "sandbox_path": {"type": kind, "path": path}}}


def launch_pod(name, tasks, volumes=()):
    resources = [scalar("cpus", 0.1), scalar("mem", 64), scalar("disk", 10),
                 *volumes]
    AGENT.await_offer(resources)
    AGENT.accept({"type": "LAUNCH_GROUP", "launch_group": {
        "executor": {"type": "DEFAULT", "executor_id": {"value": name},
                     "framework_id": {"value": AGENT.framework.id},
                     "resources": resources},
        "task_group": {"tasks": tasks}}}, tasks)


class Commands(unittest.TestCase):
    def test_data_survives_restarts_until_destroy(self):
        below = "volumes/roles/" + ROLE
        volumes = {
            AGENT.work / below / "root": AGENT.create("root"),
            AGENT.path_root / below / "path":
                AGENT.create("path", AGENT.path_disk),
            AGENT.mount_root: AGENT.create("mount", AGENT.mount_disk)}
        for directory, volume in volumes.items():
            AGENT.output("echo %s >data/file" % directory.name, volume=volume)
            self.assertEqual(directory.name + "\n",
                             (directory / "file").read_text())
        AGENT.restart_all()
        for state in (get_json(AGENT.address, "/state"), AGENT.master_state()):
            self.assertEqual(150, state["reserved_resources"][ROLE]["disk"])
        for directory, volume in volumes.items():
            self.assertEqual(directory.name,
                             AGENT.output("cat data/file", volume=volume))
            AGENT.destroy(volume)
            await_true("the data is deleted", lambda: (
                not (directory / "file").exists()
                and directory.exists() == (directory == AGENT.mount_root)))
        self.assertEqual(
            {}, get_json(AGENT.address, "/state")["reserved_resources"])

    def test_no_task_starts_on_a_disk_that_is_no_longer_mounted(self):
        if not IMAGE:
            self.skipTest(rights.why_skip("containers"))
        disk, root = AGENT.folder / "device", AGENT.mount_root
        disk.mkdir()
        subprocess.run(["mount", "-n", "--bind", disk, root], check=True)
        volume = AGENT.create("mount", AGENT.mount_disk)
        self.addCleanup(AGENT.destroy, volume)
        AGENT.output("echo rows >data/file", volume=volume)
        subprocess.run(["umount", "-nl", root], check=True)
        AGENT.restart_agent(*AGENT.flags)
        (record,) = AGENT.work.glob("meta/resources/mounted*")
        error = "no longer mounted; mount it, or remove %s" % record
        self.assertIn(error, AGENT.refusal("true", volume=volume))
        self.assertIn(error, AGENT.refusal({
            "shell": False, "value": "ls", "arguments": ["ls", str(root)]}))
        record.unlink()
        self.assertEqual("", AGENT.output("ls data/", volume=volume))

    def test_an_operator_grows_a_volume_whose_usage_is_measured(self):
        volume = AGENT.create("measured")
        self.addCleanup(AGENT.destroy, volume)
        agent_id = {"value": AGENT.agent_id}
        for kind, fields in (
                ("RESERVE_RESOURCES", {"resources": [reserved(10)]}),
                ("GROW_VOLUME", {"volume": volume, "addition": reserved(10)})):
            status, body = post(AGENT.master, "/api/v1", {
                "type": kind, kind.lower(): {"agent_id": agent_id, **fields}})
            self.assertIn(status, (200, 202), body)
        volume["scalar"] = {"value": 60}
        name = AGENT.launch("head -c 2000000 /dev/urandom >data/f; sleep 600",
                            volume=volume)
        self.addCleanup(AGENT.kill, name)

        def measured():
            return [disk for entry in get_json(AGENT.address, "/containers")
                    for disk in entry.get("statistics", {}).get(
                        "disk_statistics", [])
                    if disk.get("used_bytes", 0) >= 2000000]

        await_true("the volume is measured", measured)
        self.assertEqual(60 << 20, measured()[0]["limit_bytes"])
        _, body = post(AGENT.address, "/api/v1", {"type": "GET_OPERATIONS"})
        self.assertEqual([], json.loads(body)["get_operations"].get(
            "operations", []))
        _, body = post(AGENT.address, "/api/v1", {"type": "GET_STATE"})
        tasks = json.loads(body)["get_state"]["get_tasks"]
        self.assertEqual(([], name), (tasks["queued_tasks"],
                                      tasks["launched_tasks"][0]["name"]))

    def test_a_nested_container_cannot_name_the_volume_of_another_task(self):
        volume = AGENT.create("foreign")
        self.addCleanup(AGENT.destroy, volume)
        name = AGENT.launch("sleep 600")
        self.addCleanup(AGENT.kill, name)
        parent = AGENT.await_running(name)["container_status"]["container_id"]
        status, body = post(AGENT.address, "/api/v1", {
            "type": "LAUNCH_CONTAINER", "launch_container": {
                "container_id": {"value": "child", "parent": parent},
                "command": {"value": "true"}, "resources": [volume]}})
        self.assertEqual(403, status, body)
        self.assertIn("Persistent volume 'foreign'", body)


class Containers(unittest.TestCase):
    def setUp(self):
        if IMAGE is None:
            self.skipTest(rights.why_skip("containers"))

    def test_a_volume_passes_between_users_images_and_pods(self):
        volume = AGENT.create("shared")
        self.addCleanup(AGENT.destroy, volume)
        directory = AGENT.work / "volumes/roles" / ROLE / "shared"
        AGENT.output({"value": "touch data/command", "user": "nobody"},
                     volume=volume)
        self.assertEqual(pwd.getpwnam("nobody").pw_uid, directory.stat().st_uid)
        AGENT.output({"value": "touch data/image", "user": "daemon"},
                     volume=volume, container=mesos(IMAGE))
        # As Marathon gives a persistent volume an absolute path.
        absolute = {"mode": "RW", "host_path": "data", "container_path": "/db"}
        AGENT.output("touch /db/docker", volume=volume, container={
            **docker(IMAGE, "user=1234"), "volumes": [absolute]})

        own = AGENT.task("touch data/pod-task", volume=volume)
        launch_pod("pod1", [own])
        self.assertEqual("TASK_FINISHED", AGENT.await_end(own["name"]).state)
        tasks = [
            AGENT.task("touch /db/pod-image", container={
                **mesos(IMAGE),
                "volumes": [sandbox_path("PARENT", "data", "/db")]}),
            AGENT.task("touch db/pod-command", container={
                "type": "MESOS",
                "volumes": [sandbox_path("PARENT", "data", "db")]})]
        launch_pod("pod2", tasks, [volume])
        for task in tasks:
            result = AGENT.await_end(task["name"])
            self.assertEqual("TASK_FINISHED", result.state, result)
        self.assertEqual(
            ["command", "docker", "image", "pod-command", "pod-image",
             "pod-task"], sorted(os.listdir(directory)))

    def test_the_user_of_an_image_owns_its_volume(self):
        volume = AGENT.create("owned")
        self.addCleanup(AGENT.destroy, volume)
        directory = AGENT.work / "volumes/roles" / ROLE / "owned"
        task = AGENT.task("chmod 700 /db", container={
            **mesos(WITH_USER),
            "volumes": [sandbox_path("PARENT", "data/content", "/db")]})
        task["command"]["user"] = "app"
        launch_pod("pod3", [task], [volume])
        result = AGENT.await_end(task["name"])
        self.assertEqual("TASK_FINISHED", result.state, result)
        self.assertEqual(1234, (directory / "content").stat().st_uid)
        absolute = {"mode": "RW", "host_path": "data", "container_path": "/db"}
        for user in "root", "app":
            AGENT.output({"value": "chmod 700 /db", "user": user},
                         volume=volume,
                         container={**docker(WITH_USER), "volumes": [absolute]})
            self.assertEqual(1234, directory.stat().st_uid)

    def test_a_source_that_becomes_a_link_is_not_mounted(self):
        """The runtime is a script that swaps the source just before runc."""
        outside = AGENT.folder / "outside"
        outside.mkdir()
        (outside / "secret").touch()
        runtime = AGENT.folder / "swapping-runc"
        runtime.write_text(
            '#!/bin/sh\n'
            'if [ "$5" = run ]; then mv shared moved; ln -s %s shared; fi\n'
            'exec runc "$@"\n' % outside)
        runtime.chmod(0o755)
        flags = AGENT.flags
        self.addCleanup(AGENT.restart_agent, *flags)
        AGENT.restart_agent(*flags, "--oci_runtime=%s" % runtime)
        result = AGENT.run("touch /v/own; ls /v", container={
            **mesos(IMAGE), "volumes": [sandbox_path("SELF", "shared", "/v")]})
        self.assertEqual("own\n", result.read("stdout"), result)
        self.assertTrue((result.sandbox / "shared").is_symlink())
        self.assertTrue((result.sandbox / "moved/own").exists())


if __name__ == "__main__":
    unittest.main()

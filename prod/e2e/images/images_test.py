"""Containers with images on a real agent, with runc, skopeo and overlayfs."""
import base64
import errno
import platform
import subprocess
import unittest

from prod.e2e.harness.harness import await_true
from prod.e2e.images import registry
from prod.e2e.images.registry import Entry, directory, symlink, tar
from prod.e2e.images.single_agent import (
    agent_and_registry,
    docker,
    mesos,
    secret,
)

IMAGE_COMMAND = {"shell": False}
STATUS = "grep -E '^(CapEff|NoNewPrivs|Seccomp):' /proc/$$/status | cut -f2"


def setUpModule():
    global AGENT, PUBLIC, BASE, BUSYBOX, APP
    AGENT, PUBLIC = agent_and_registry()
    BASE = registry.busybox_layer()
    BUSYBOX = PUBLIC.push("busybox", [BASE])
    APP = PUBLIC.push(
        "team/app:1",
        [BASE, tar(directory("srv"))],
        "--format=v2s2",
        Entrypoint=["echo", "entry"],
        Cmd=["cmd"],
        WorkingDir="/srv",
        User="app",
        Env=["PATH=/bin", "A=image", "B=image"],
    )
    (AGENT.folder / "secrets").mkdir()
    AGENT.start(
        "--secrets_dir=%s/secrets" % AGENT.folder,
        "--containerizers=docker,mesos",
        "--isolation=cgroups/mem",
        "--docker_registry=http://" + PUBLIC.address,
    )


class Configuration(unittest.TestCase):
    def test_entrypoint_and_cmd(self):
        for command, container, expected in (
            (IMAGE_COMMAND, docker(APP), "entry cmd"),
            (IMAGE_COMMAND, mesos("team/app:1"), "entry cmd"),
            (
                {"shell": False, "arguments": ["a  b"]},
                docker(APP),
                "entry a  b",
            ),
            (
                {"shell": False, "value": "echo", "arguments": ["echo", "own"]},
                mesos(APP),
                "own",
            ),
        ):
            with self.subTest(expected):
                self.assertEqual(
                    expected, AGENT.output(command, container=container)
                )

    def test_a_secret_variable_stays_out_of_the_work_directory(self):
        (AGENT.folder / "secrets/db").write_text("open-sesame")
        is_value = 'test "$(echo $PASSWORD | rev)" = emases-nepo'
        variable = {
            "name": "PASSWORD", "type": "SECRET",
            "secret": {"type": "REFERENCE", "reference": {"name": "db"}}}
        wait = " && touch $MESOS_SANDBOX/%s && sleep 1000"
        task = AGENT.launch(
            {"value": is_value + wait % "task",
             "environment": {"variables": [variable]}},
            container=mesos(BUSYBOX),
            health_check={"type": "COMMAND", "delay_seconds": 0,
                          "timeout_seconds": 1000,
                          "command": {"value": is_value + wait % "check"}})
        self.addCleanup(AGENT.kill, task)
        for name in "task", "check":
            await_true(f"the {name} has the value",
                       (AGENT.sandbox(task) / name).exists)
        found = subprocess.run(
            ["grep", "-rl", "open-sesame", AGENT.work, AGENT.run_dir],
            capture_output=True, text=True).stdout.split()
        self.assertEqual(len(found), 2, found)
        for path in found:
            self.assertTrue(path.startswith(str(AGENT.run_dir)), path)

    def test_env_workdir_user_and_sandbox(self):
        command = {
            "value": "echo $A $B $PATH $HOME $PWD $(id -u) $(id -G)"
            " $MESOS_SANDBOX > $MESOS_SANDBOX/out",
            "environment": {"variables": [{"name": "B", "value": "task"}]},
        }
        for container in (docker(APP), mesos(APP)):
            self.assertEqual(
                "image task /bin /home/app /srv 1234 1235 50 "
                "/mnt/mesos/sandbox\n",
                AGENT.run(command, container=container).read("out"),
            )

    def test_the_commands_user_overrides_the_images(self):
        self.assertEqual(
            "65534 /mnt/mesos/sandbox",
            AGENT.output(
                {"value": "touch file && echo $(id -u) $PWD", "user": "nobody"},
                container=mesos(BUSYBOX),
            ),
        )

    def test_a_custom_executor_runs_inside_its_image(self):
        task = AGENT.task("")
        del task["command"]
        task["executor"] = {
            "executor_id": task["task_id"],
            "command": {"value": "echo $A $MESOS_EXECUTOR_ID $MESOS_DIRECTORY"},
            "container": docker(APP),
            "resources": task["resources"],
        }
        AGENT.accept(
            {"type": "LAUNCH", "launch": {"task_infos": [task]}}, [task]
        )
        self.assertEqual(
            "image %s /mnt/mesos/sandbox\n" % task["name"],
            AGENT.await_end(task["name"]).read("stdout"),
        )

    def test_docker_parameters(self):
        self.assertEqual(
            "x=1 /tmp 7 8 box 99 20 ro 10.1.2.3",
            AGENT.output(
                "touch /scratch/a && test -c /dev/other && "
                "echo $V $PWD $(id -u) $(id -g) $(hostname) $(ulimit -n) "
                "$(cat /sys/fs/cgroup/pids/pids.max "
                "/sys/fs/cgroup/pids.max 2>/dev/null) "
                "$(awk '$2 == \"/\" {print substr($4, 1, 2)}' /proc/mounts) "
                "$(awk '$2 == \"db\" {print $1}' /etc/hosts)",
                container=docker(
                    BUSYBOX,
                    "env=V=x=1",
                    "workdir=/tmp",
                    "user=7:8",
                    "hostname=box",
                    "ulimit=nofile=99",
                    "pids-limit=20",
                    "read-only=true",
                    "tmpfs=/scratch:mode=1777",
                    "add-host=db:10.1.2.3",
                    "device=/dev/null:/dev/other",
                    "label=MESOS_TASK_ID=1",
                ),
            ),
        )

    def test_what_cannot_run_is_named(self):
        for command, container, expected in (
            ("true", docker(BUSYBOX, "log-driver=gelf"), "'log-driver'"),
            ("true", docker(BUSYBOX, "user=nemo"), "no user 'nemo'"),
            ("true", docker("Busybox"), "Invalid image name"),
            ("true", docker("busybox:absent"), "manifest unknown"),
            (IMAGE_COMMAND, docker(BUSYBOX), "neither an ENTRYPOINT nor a CMD"),
            ({"shell": False, "value": "/absent"}, docker(BUSYBOX), "/absent"),
        ):
            with self.subTest(expected):
                self.assertIn(
                    expected, AGENT.refusal(command, container=container)
                )


class Confinement(unittest.TestCase):
    def test_capabilities_and_seccomp(self):
        self.assertEqual(
            "00000000a80425fb\n0\n2",
            AGENT.output(STATUS, container=mesos(BUSYBOX)),
        )
        self.assertEqual(
            "0000000000001000\n1\n0",
            AGENT.output(
                STATUS,
                container=docker(
                    BUSYBOX,
                    "cap-drop=ALL",
                    "cap-add=net_admin",
                    "security-opt=no-new-privileges",
                    "security-opt=seccomp=unconfined",
                ),
            ),
        )

    @unittest.skipUnless(platform.machine() == "x86_64", "needs x86-64")
    def test_a_program_that_probes_for_x32_is_not_killed(self):
        # An ELF file that calls x32's getpid(), and then exit(0).
        code = bytes.fromhex("b827000040 0f05 b83c000000 31ff 0f05")
        program = base64.b64encode(registry.program(code)).decode()
        self.assertEqual("0", AGENT.output(
            f"echo {program} | busybox base64 -d > /probe; "
            "busybox chmod +x /probe; /probe; echo $?",
            container=mesos(BUSYBOX)))

    @unittest.skipUnless(platform.machine() == "x86_64", "needs x86-64")
    def test_the_sockets_that_docker_denies_are_denied(self):
        # The kernel would read the last family as AF_ALG.
        errors = {(2, 1): 0, (16, 3): 0, (38, 5): errno.EPERM,
                  (40, 1): errno.EPERM, (1 << 32 | 38, 5): errno.ENOSYS}
        script = "".join(
            f"echo {base64.b64encode(registry.socket_probe(*each)).decode()} | "
            "busybox base64 -d >/p; busybox chmod +x /p; /p; echo $?; "
            for each in errors)
        for container in mesos(BUSYBOX), docker(BUSYBOX, "cap-drop=ALL"):
            self.assertEqual(list(map(str, errors.values())),
                             AGENT.output(script, container=container).split())

    @unittest.skipUnless(platform.machine() == "x86_64", "needs x86-64")
    def test_a_confined_team_gets_no_denied_socket_through_socketcall(self):
        on_host = AGENT.folder / "probe"
        on_host.write_bytes(registry.socketcall_probe(2))
        on_host.chmod(0o755)
        if subprocess.run([on_host], check=False).returncode != 0:
            self.skipTest("this kernel has no 32-bit system calls")

        def error(probe, *variables):
            script = (f"echo {base64.b64encode(probe).decode()} | busybox "
                      "base64 -d >/p; busybox chmod +x /p; /p; echo $?")
            return int(AGENT.output(
                {"value": script, "environment": {"variables": [
                    {"name": name, "value": "1"} for name in variables]}},
                container=mesos(BUSYBOX)))

        self.assertEqual(error(registry.socketcall_probe(2)), 0)
        self.assertEqual(error(registry.socket_probe(2), "QUORATE_CONFINED"), 0)
        # Seccomp answers with the first error, and AppArmor with the second.
        self.assertIn(
            error(registry.socketcall_probe(38, 5), "QUORATE_CONFINED"),
            (errno.EPERM, errno.EACCES))

    def test_only_a_privileged_container_may_mount(self):
        script = "mount -t tmpfs none /tmp 2>/dev/null; echo $?; " + STATUS
        self.assertNotEqual(
            "0", AGENT.output(script, container=docker(BUSYBOX)).split()[0]
        )
        words = AGENT.output(
            script, container=docker(BUSYBOX, privileged=True)
        ).split()
        self.assertEqual(("0", "0"), (words[0], words[-1]))

    def test_memory_limit(self):
        result = AGENT.run(
            "dd if=/dev/zero of=/dev/null bs=400M count=1",
            container=docker(BUSYBOX),
        )
        self.assertEqual(
            "REASON_CONTAINER_LIMITATION_MEMORY", result.reason, result
        )

    def test_volumes(self):
        host = AGENT.folder / "volume"
        host.mkdir()
        (host / "given").write_text("host ")
        volumes = [
            {"mode": "RW", "container_path": "/rw", "host_path": str(host)},
            {"mode": "RO", "container_path": "ro", "host_path": str(host)},
            {
                "mode": "RW",
                "container_path": "/var/data",
                "source": {
                    "type": "SANDBOX_PATH",
                    "sandbox_path": {"type": "SELF", "path": "data"},
                },
            },
            {
                "mode": "RO",
                "container_path": "key",
                "source": {"type": "SECRET", "secret": secret("hidden")},
            },
        ]
        result = AGENT.run(
            "cat ro/given key && touch /rw/made /var/data/made && ! touch ro/x",
            container={**mesos(BUSYBOX), "volumes": volumes},
        )
        self.assertEqual(
            ("TASK_FINISHED", "host hidden"),
            (result.state, result.read("stdout")),
        )
        self.assertEqual({"given", "made"}, {p.name for p in host.iterdir()})
        self.assertTrue((result.sandbox / "data/made").exists())
        self.assertEqual("", result.read("key"))
        # The same without an image.
        self.assertEqual(
            "host hidden",
            AGENT.output(
                "cat ro/given key && ! touch ro/no",
                container={
                    "type": "MESOS",
                    "volumes": [volumes[1], volumes[3]],
                },
            ),
        )

    def test_a_sandbox_volume_does_not_follow_a_link(self):
        archive = AGENT.folder / "link.tar"
        archive.write_bytes(tar(symlink("data", str(AGENT.folder))))
        self.assertIn(
            "symbolic link",
            AGENT.refusal(
                {"value": "true", "uris": [{"value": str(archive)}]},
                container={
                    **mesos(BUSYBOX),
                    "volumes": [
                        {
                            "mode": "RW",
                            "container_path": "/data",
                            "host_path": "data",
                        }
                    ],
                },
            ),
        )


class Lifecycle(unittest.TestCase):
    def test_exit_status(self):
        result = AGENT.run("exit 42", container=docker(BUSYBOX))
        self.assertEqual("TASK_FAILED", result.state)
        self.assertIn("42", result.message)

    def test_every_process_gets_the_grace_period(self):
        task = AGENT.launch(
            "(trap 'sleep 0.3; echo done; exit' TERM; touch ready; "
            "while :; do sleep 0.05; done) & wait",
            container=mesos(BUSYBOX),
            kill_policy={"grace_period": {"nanoseconds": 30 * 10**9}},
        )
        AGENT.await_running(task)
        await_true("the trap is set", (AGENT.sandbox(task) / "ready").exists)
        result = AGENT.kill(task)
        self.assertEqual(
            ("TASK_KILLED", "done\n"), (result.state, result.read("stdout"))
        )

    def test_a_health_check_runs_inside_the_container(self):
        task = AGENT.launch(
            "touch /tmp/up; sleep 1000",
            container=docker(APP),
            health_check={
                "type": "COMMAND",
                "delay_seconds": 0,
                "interval_seconds": 0.1,
                "grace_period_seconds": 60,
                "command": {
                    "value": "test -O /tmp/up -a $A = image -a $PWD = /srv"
                },
            },
        )
        await_true(
            "the task is healthy",
            lambda: any(
                s.get("healthy")
                for s in AGENT.framework.updates
                if s["task_id"]["value"] == task
            ),
        )
        self.assertEqual("TASK_KILLED", AGENT.kill(task).state)

    def test_a_terminal(self):
        self.assertIn(
            "/dev/pts/0",
            AGENT.output("tty", container={**mesos(BUSYBOX), "tty_info": {}}),
        )

    def test_a_container_keeps_the_runtime_that_made_it(self):
        def restart(*flags):
            AGENT.kill_agent()
            AGENT.start_agent(*flags)

        def start():
            task = AGENT.launch("sleep 1000", container=mesos(BUSYBOX))
            AGENT.await_running(task)
            return task

        def calls():
            words = (AGENT.folder / "other.log").read_text().split()
            return [word for word in words if word in ("run", "delete")]

        other = AGENT.folder / "other"
        other.write_text('#!/bin/sh\necho "$@" >>"$0.log"\nexec runc "$@"\n')
        other.chmod(0o755)
        first = start()
        restart("--oci_runtime=%s" % other)
        AGENT.kill(first)
        await_true("everything is released", lambda: not AGENT.leftovers())
        second = start()
        restart()
        self.assertEqual(["run"], calls())
        AGENT.kill(second)
        await_true("everything is released", lambda: not AGENT.leftovers())
        self.assertEqual(["run", "delete"], calls())

    def test_containers_survive_a_restart_and_orphans_are_removed(self):
        wait = "until [ -e go ]; do sleep 0.02; done; exit 3"
        tasks = [AGENT.launch(wait, container=mesos(BUSYBOX)) for _ in range(2)]
        for task in tasks:
            AGENT.await_running(task)
        orphan = AGENT.work / "provisioner/bundles/orphan/rootfs"
        orphan.mkdir(parents=True)
        subprocess.run(
            ["mount", "-n", "-t", "tmpfs", "none", orphan], check=True
        )
        AGENT.kill_agent()
        (AGENT.sandbox(tasks[0]) / "go").touch()
        AGENT.start_agent()
        (AGENT.sandbox(tasks[1]) / "go").touch()
        for task in tasks:
            self.assertIn("status 3", AGENT.await_end(task).message)
        await_true("everything is released", lambda: not AGENT.leftovers())


class Store(unittest.TestCase):
    def test_layers_are_shared_and_whiteouts_apply(self):
        lower = tar(Entry("d/old"), Entry("gone"), Entry("kept"), Entry("é"))
        upper = tar(Entry("d/new"), Entry("d/.wh..wh..opq"), Entry(".wh.gone"))
        AGENT.output("true", container=docker(BUSYBOX))
        layers = AGENT.work / "provisioner/store/layers"
        before = {p.name: p.stat().st_ino for p in layers.iterdir()}
        image = PUBLIC.push("layered", [BASE, lower, upper])
        for _ in range(2):  # The first container's changes must not stay.
            self.assertEqual(
                "/d/new /kept /é",
                AGENT.output(
                    "find /d/* /gone /kept /é | xargs; rm /kept",
                    container=docker(image),
                ),
            )
        after = {p.name: p.stat().st_ino for p in layers.iterdir()}
        self.assertLessEqual(before.items(), after.items())
        self.assertEqual(len(before) + 2, len(after))

    def test_zstd_and_many_layers(self):
        layers = [tar(Entry("f/%d" % i)) for i in range(8)]
        image = PUBLIC.push(
            "zstd", [BASE, *layers, layers[0]], "--dest-compress-format=zstd"
        )
        self.assertEqual(
            "8", AGENT.output("ls /f | wc -l", container=docker(image))
        )

    def test_a_layer_cannot_write_to_the_host(self):
        outside = AGENT.folder / "outside"
        outside.mkdir()
        (outside / "file").touch()
        for i, layer in enumerate(
            (
                tar(Entry("../" * 20 + "%s/new" % outside)),
                tar(
                    symlink("l", str(outside)),
                    Entry("l/new"),
                    Entry("l/.wh.other"),
                ),
            )
        ):
            self.assertIn(
                "cannot unpack layer",
                AGENT.refusal(
                    "true",
                    container=docker(PUBLIC.push("bad:%d" % i, [BASE, layer])),
                ),
            )
        self.assertEqual(["file"], [p.name for p in outside.iterdir()])

    def test_force_pull_follows_a_moved_tag(self):
        image = PUBLIC.push("moving", [BASE], Cmd=["echo", "old"])
        self.assertEqual(
            "old", AGENT.output(IMAGE_COMMAND, container=docker(image))
        )
        PUBLIC.push("moving", [BASE], Cmd=["echo", "new"])
        for force, expected in ((False, "old"), (True, "new"), (False, "new")):
            self.assertEqual(
                expected,
                AGENT.output(
                    IMAGE_COMMAND,
                    container=docker(image, force_pull_image=force),
                ),
            )


if __name__ == "__main__":
    unittest.main()

"""Container networks with the real CNI plugins, in a network namespace of the
test's own."""
import json
import os
import pathlib
import subprocess
import unittest

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.images.registry import Entry, busybox_layer, tar
from prod.e2e.images.single_agent import agent_and_registry, docker, mesos
from prod.local import http_client

SERVE = "exec httpd -f -p 80 -h /www"
INTERFACES = "ls /sys/class/net | grep -E '^(lo|eth.)$' | xargs"


def setUpModule():
    global AGENT, IMAGE
    AGENT, registry = agent_and_registry()
    IMAGE = registry.push(
        "web", [busybox_layer(), tar(Entry("www/index.html", b"hi"))]
    )
    (AGENT.folder / "cni").mkdir()
    define(
        "blue",
        dns={"nameservers": ["10.88.0.53"]},
        **bridge("blue0", "10.88.0.0/24")
    )
    AGENT.start(
        "--containerizers=docker,mesos",
        "--network_bridge_subnet=10.77.0.0/24",
        "--network_cni_config_dir=%s/cni" % AGENT.folder,
    )


def bridge(name, subnet):
    return {
        "type": "bridge",
        "bridge": name,
        "isGateway": True,
        "ipam": {
            "type": "host-local",
            "subnet": subnet,
            "dataDir": "/run/cni/networks",
        },
    }


def define(name, **fields):
    (AGENT.folder / "cni" / (name + ".conf")).write_text(
        json.dumps({"cniVersion": "1.0.0", "name": name, **fields})
    )


def get(address):
    return http_client.fetch("http://%s/" % address, timeout=5).body


def address_of(status):
    return status["container_status"]["network_infos"][0]["ip_addresses"][0][
        "ip_address"
    ]


def held():
    """Address leases, and the firewall rules that name a container."""
    rules = subprocess.check_output(["iptables", "-t", "nat", "-S"], text=True)
    return (
        [line for line in rules.splitlines() if " id: " in line]
        + list(pathlib.Path("/run/cni/networks").glob("*/10.*"))
        + AGENT.leftovers()
    )


class Networks(unittest.TestCase):
    def tearDown(self):
        await_true("everything is released", lambda: not held())

    def test_host(self):
        self.assertEqual(
            os.readlink("/proc/self/ns/net"),
            AGENT.output("readlink /proc/self/ns/net", container=docker(IMAGE)),
        )

    def test_none(self):
        self.assertEqual(
            "lo",
            AGENT.output(
                "ping -c1 localhost > /dev/null && " + INTERFACES,
                container=docker(IMAGE, network="NONE"),
            ),
        )

    def test_bridge_with_a_port_mapping_across_an_agent_restart(self):
        task = AGENT.launch(
            SERVE,
            port=31000,
            container=docker(
                IMAGE,
                network="BRIDGE",
                port_mappings=[{"host_port": 31000, "container_port": 80}],
            ),
            health_check={
                "type": "HTTP",
                "http": {"port": 80},
                "delay_seconds": 0,
                "interval_seconds": 0.2,
                "grace_period_seconds": 60,
            },
        )
        address = address_of(AGENT.await_running(task))
        self.assertRegex(address, r"^10\.77\.0\.")
        await_true(
            "the task is healthy",
            lambda: any(
                s.get("healthy")
                for s in AGENT.framework.updates
                if s["task_id"]["value"] == task
            ),
        )
        self.assertEqual(b"hi", get(address))
        self.assertEqual(b"hi", get("%s:31000" % HOST))
        AGENT.kill_agent()
        AGENT.start_agent()
        self.assertEqual(b"hi", get("%s:31000" % HOST))
        self.assertEqual("TASK_KILLED", AGENT.kill(task).state)
        self.assertEqual(
            address, address_of(AGENT.await_status(task, ["TASK_KILLED"]))
        )

    def test_named_networks(self):
        networks = [
            {"name": "blue", "ip_addresses": [{"ip_address": "10.88.0.42"}]},
            {"name": "mesos-bridge"},
        ]
        self.assertEqual(
            ["eth0 eth1 lo", "10.88.0.42", "nameserver 10.88.0.53"],
            AGENT.output(
                INTERFACES
                + "; awk '$2 == \"box\" {print $1; exit}' /etc/hosts; "
                "grep nameserver /etc/resolv.conf",
                container={
                    **mesos(IMAGE),
                    "hostname": "box",
                    "network_infos": networks,
                },
            ).splitlines(),
        )

    def test_a_task_keeps_its_name_server_when_the_host_replaces_the_file(self):
        folder = AGENT.folder / "etc"
        self.addCleanup(subprocess.check_call, ["umount", "-l", "/etc"])
        subprocess.run(["sh", "-ec", f"""
            mkdir {folder}; mount -t tmpfs none {folder}; cp -aT /etc {folder}
            mount --move {folder} /etc; cd /etc
            echo nameserver 127.0.0.53 >stub; ln -sf stub resolv.conf
            """], check=True)
        task = AGENT.launch(
            "while sleep 0.1; do mv ask asked && cat /etc/resolv.conf >new "
            "&& mv new seen; done",
            container={"type": "MESOS", "network_infos": [{"name": "blue"}]})
        AGENT.await_running(task)
        sandbox = AGENT.sandbox(task)
        for change in ("cp stub new; mv new stub",
                       "cp stub new; mv new resolv.conf",
                       "rm resolv.conf; sleep 0.3; ln -s stub resolv.conf"):
            subprocess.run(["sh", "-ec", change], cwd="/etc", check=True)
            (sandbox / "seen").write_text("")

            def has_own_server():
                (sandbox / "ask").touch()
                return "10.88.0.53" in (sandbox / "seen").read_text()

            await_true("it has its name server after " + change, has_own_server)
            self.assertIn("127.0.0.53",
                          pathlib.Path("/etc/resolv.conf").read_text())
        self.assertEqual("TASK_KILLED", AGENT.kill(task).state)

    def test_a_volume_replaces_a_name_file_for_good(self):
        (AGENT.folder / "hosts").write_text("own")
        self.assertEqual("own2", AGENT.output(
            "sleep 1; cat /etc/hosts; grep -c ' /etc/hosts ' /proc/mounts",
            container={"type": "MESOS", "network_infos": [{"name": "blue"}],
                       "volumes": [{"container_path": "/etc/hosts",
                                    "mode": "RO",
                                    "host_path": f"{AGENT.folder}/hosts"}]}))

    def test_plugins_in_the_directory_that_fedora_uses(self):
        self.addCleanup(subprocess.check_call,
                        ["umount", "-Rl", "/usr/lib/cni", "/usr/libexec"])
        subprocess.run(["sh", "-ec", """
            mount -t tmpfs none /usr/libexec; mkdir /usr/libexec/cni
            mount --bind /usr/lib/cni /usr/libexec/cni
            mount -t tmpfs none /usr/lib/cni"""], check=True)
        self.assertEqual("eth0 lo", AGENT.output(
            INTERFACES, container=docker(IMAGE, network="BRIDGE")))

    def test_a_network_without_an_image(self):
        self.assertIn(
            "10.88.0.",
            AGENT.output(
                "ip -4 -o address show eth0",
                container={
                    "type": "MESOS",
                    "network_infos": [{"name": "blue"}],
                },
            ),
        )

    def test_the_tasks_of_a_pod_share_its_network_and_a_volume(self):
        shared = {
            "volumes": [
                {
                    "mode": "RW",
                    "container_path": "/shared",
                    "source": {
                        "type": "SANDBOX_PATH",
                        "sandbox_path": {"type": "PARENT", "path": "shared"},
                    },
                }
            ]
        }
        server = AGENT.task(
            "httpd -p 8080 -h /www; "
            "until [ -s /shared/page ]; do sleep 0.02; done; touch /shared/end",
            container={**mesos(IMAGE), **shared},
        )
        client = AGENT.task(
            "until wget -qO /shared/page localhost:8080; do sleep 0.02; done",
            container={**mesos(IMAGE), **shared},
        )
        # Each has another user, and both write to the volume.
        server["command"]["user"], client["command"]["user"] = (
            "daemon",
            "nobody",
        )
        disk = {**server["resources"][0], "name": "disk"}
        executor = {
            "type": "DEFAULT",
            "executor_id": {"value": "pod"},
            "framework_id": {"value": AGENT.framework.id},
            "resources": [*server["resources"], disk],
            "container": {"type": "MESOS", "network_infos": [{"name": "blue"}]},
        }
        AGENT.accept(
            {
                "type": "LAUNCH_GROUP",
                "launch_group": {
                    "executor": executor,
                    "task_group": {"tasks": [server, client]},
                },
            },
            [server, client],
        )
        for task in (server, client):
            self.assertRegex(
                address_of(AGENT.await_running(task["name"])), r"^10\.88\.0\."
            )
            self.assertEqual(
                "TASK_FINISHED", AGENT.await_end(task["name"]).state
            )
        self.assertEqual(
            "hi", (AGENT.sandbox("pod") / "shared/page").read_text()
        )

    def test_failures_are_named_and_undone(self):
        define(
            "half",
            plugins=[
                bridge("half0", "10.99.0.0/24"),
                {"type": "tuning", "sysctl": {"net.absent": "1"}},
            ],
        )
        define("typo", type="brigde")
        mapping = [{"host_port": 31001, "container_port": 80}]
        for container, expected in (
            (
                {"type": "MESOS", "network_infos": [{"name": "red"}]},
                "known networks",
            ),
            (
                {"type": "MESOS", "network_infos": [{"name": "half"}]},
                "plugin 'tuning'",
            ),
            (
                {"type": "MESOS", "network_infos": [{"name": "typo"}]},
                "plugin 'brigde'",
            ),
            (docker(IMAGE, port_mappings=mapping), "need the BRIDGE network"),
            (
                docker(IMAGE, network="BRIDGE", port_mappings=mapping),
                "Host port 31001",
            ),
        ):
            with self.subTest(expected):
                self.assertIn(
                    expected, AGENT.refusal("true", container=container)
                )


if __name__ == "__main__":
    unittest.main()

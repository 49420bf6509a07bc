"""Restarts, hooks and the process of a Compose service, in real containers."""

import os
import unittest

from prod.e2e.cluster_network.fixture import NetworkCluster, RANGE
from prod.e2e.cluster_network import network_test
from prod.e2e.harness.harness import await_true
from prod.e2e.images.registry import Registry, busybox_layer

setUpModule = network_test.setUpModule

# Each start adds a line to a file of its root, and shows that file on the host.
SCRIPT = """
trap 'echo signal >>/host/hooks; echo stop >>/stops; exit' TERM
echo $(hostname) $(hostname -i) $(cat /run/secrets/key) >>/kept
cat /kept >/host/starts
echo start $(wc -l </kept)
[ -z "$PORT" ] || httpd
until rm /host/crash 2>/dev/null; do sleep 0.1; done
exit 1
"""
# The registry is on the loopback interface of one agent.
FILE = """secrets: {key: {environment: WORD}}
services:
  web:
    image: $IMAGE
    command: sh /script
    restart: always
    volumes: ["./script:/script:ro", "$SHARED:/host"]
    secrets: [key]
    deploy:
      placement: {constraints: [node.hostname == $AGENT]}
      labels: {QUORATE_DEPLOY_MIN_UPTIME_SECONDS: 1, QUORATE_DRAIN_SECONDS: 0}
"""


class RestartTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ["MESOS_CONTAINERIZERS"] = "mesos,docker"
        os.environ["MESOS_NO_NEW_PRIVILEGES"] = "true"
        cls.net = NetworkCluster(cls.addClassCleanup)
        cls.agent = cls.net.agents[0]
        with network_test.inside(cls.agent.host):
            registry = Registry(cls.net.folder / "registry")
            cls.addClassCleanup(registry.stop)
            cls.image = registry.push(
                "busybox", [busybox_layer()], Env=["HOST=0.0.0.0"])

    def deploy(self, name, keys=""):
        self.folder = self.net.folder / name
        self.shared = self.net.folder / f"shared-{name}"
        self.folder.mkdir(exist_ok=True)
        self.shared.mkdir(exist_ok=True)
        self.shared.chmod(0o777)
        (self.folder / "script").write_text(SCRIPT)
        (self.folder / "compose.yaml").write_text(FILE + keys)
        self.mesos = self.net.mesos.but(cwd=self.folder, IMAGE=self.image,
                                        SHARED=self.shared, WORD="word")
        self.mesos("deploy .")

    def await_starts(self, count):
        file = self.shared / "starts"
        await_true(f"it has {count} starts", lambda: file.exists()
                   and file.read_text().count("\n") == count)
        return file.read_text().splitlines()

    def crash(self):
        (self.shared / "crash").touch()
        await_true("it exits", lambda: not (self.shared / "crash").exists())

    def test_without_a_master_a_crash_keeps_name_address_and_files(self):
        self.deploy("crash")
        self.net.master.stop()
        self.crash()
        self.await_starts(2)
        self.agent.stop()
        self.crash()
        self.agent.start()
        address = self.net.addresses("/crash/web")
        self.assertEqual(self.await_starts(3),
                         [f"crash-web-1 {address} word"] * 3)
        self.net.master.start(cluster_network=RANGE)
        await_true("Marathon has counted them", lambda: self.net.tasks(
            "/crash/web")[0].get("restarts") == 2)
        self.assertIn("2 restarts", self.mesos("show web"))
        self.assertIn("start 1\nstart 2\nstart 3", self.mesos("logs web"))

    def test_commands_keep_the_files_until_the_definition_changes(self):
        self.deploy("kept", "    tty: true\n")
        self.crash()
        self.await_starts(2)
        self.mesos("restart web")
        self.await_starts(3)
        order = "      update_config: {order: start-first}\n"
        self.deploy("kept", order + "    tty: true\n")
        self.mesos("exec web rm /bin/vi")
        self.mesos("stop web")
        self.mesos("restart web")
        self.await_starts(4)
        self.mesos("restart web")
        self.assertEqual(self.mesos("exec web cat /stops"), "stop\n" * 3)
        self.assertEqual({line.split()[0] for line in self.await_starts(5)},
                         {"kept-web-1"})
        self.mesos("exec web test ! -e /bin/vi")
        self.deploy("kept")
        self.await_starts(1)
        self.deploy("kept", order +
                    "    labels: [QUORATE_RESTART_ORDER=start-first]\n")
        for _ in range(2):
            self.mesos("exec web touch /mark")
            self.mesos("restart web")
            self.mesos("exec web test ! -e /mark")

    def test_hooks_run_inside_with_their_own_settings(self):
        self.deploy("hooks", """    post_start:
      - command: sh -c 'echo $$(id -u) $$PWD $$A >>/host/hooks'
        user: "7"
        working_dir: /bin
        environment: [A=b]
    pre_stop: [{command: sh -c 'sleep 1; echo pre_stop >>/host/hooks'}]
""")
        self.crash()
        self.await_starts(2)
        self.mesos("stop web")
        self.assertEqual((self.shared / "hooks").read_text(),
                         "7 /bin b\npre_stop\nsignal\n")

    def test_the_process_has_dockers_variables_and_groups(self):
        self.deploy("plain", "    ports: ['8085:80']\n")
        variables = self.mesos("exec web cat /proc/1/environ").split("\0")
        self.assertEqual(
            [each for each in variables if each and not each.startswith(
                ("MESOS_", "MARATHON_", "QUORATE_", "PATH=", "HOME=", "PORT"))],
            ["HOST=0.0.0.0", "HOSTNAME=plain-web-1"])
        self.assertIn("QUORATE_PORT=80", variables)
        self.assertIn("PORT=80", variables)
        status = self.mesos("exec web cat /proc/1/status")
        self.assertIn("Groups:\t0", status)
        self.assertIn("NoNewPrivs:\t1", status)
        if os.path.exists("/sys/fs/cgroup/cpu/cpu.shares"):
            self.assertEqual("1024\n", self.mesos(
                "exec web cat /sys/fs/cgroup/cpu/cpu.shares"))
        self.deploy("plain", "    ports: ['8085:80']\n"
                    "    security_opt: [no-new-privileges=false]\n")
        self.assertIn("NoNewPrivs:\t0",
                      self.mesos("exec web cat /proc/1/status"))


if __name__ == "__main__":
    unittest.main()

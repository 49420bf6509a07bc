"""The agent under systemd on pure cgroup v2, which Debian 12 boots with."""
import pathlib
import platform
import re
import shutil
import tempfile
import unittest

from prod.e2e.cgroup_v2 import virtual_machine
from prod.e2e.harness.harness import RUNFILES
from prod.e2e.images import registry

PROGRAMS = ("mesos-master", "mesos-agent", "mesos-executor", "mesos-execute",
            "mesos-containerizer", "mesos-unpack", "mesos-init", "mesos")
UNITS = RUNFILES / "prod/packaging/deb/systemd"
SCRIPTS = RUNFILES / "prod/e2e/cgroup_v2"
# Emulation is slow, so executors get longer to come back.
FLAGS = """
MESOS_MASTER=127.0.0.1:5050
MESOS_IP=127.0.0.1
MESOS_HOSTNAME=localhost
MESOS_EXECUTOR_REREGISTRATION_TIMEOUT=15secs
MESOS_CGROUPS_ENABLE_CFS=true
MESOS_DOCKER_REGISTRY=http://127.0.0.1:5000
"""
REGISTRY = """
version: 0.1
http: {addr: "127.0.0.1:5000"}
storage: {filesystem: {rootdirectory: /registry}}
"""


@unittest.skipUnless(platform.machine() == "x86_64", "the guest is x86-64")
class CgroupV2Test(unittest.TestCase):
    def test_every_check_of_the_guest_passes(self):
        self.check("guest.sh")

    def test_the_host_has_a_reserve(self):
        self.check("reserve.sh")

    def test_crun(self):
        self.check("crun.sh")

    def check(self, name):
        script = "".join((SCRIPTS / each).read_text()
                         for each in ("checks.sh", name))
        self.assertEqual(virtual_machine.missing_tools(), [],
                         "./dev test --all installs them")
        with tempfile.TemporaryDirectory() as folder:
            machine = virtual_machine.VirtualMachine(pathlib.Path(folder))
            self.install_quorate(machine)
            self.install_image(machine, pathlib.Path(folder) / "registry")
            console = machine.run(script, seconds=780)
        print(console)
        checks = re.findall(r'^check "([^"]+)"', script, re.M)
        self.assertEqual(re.findall(r"^passed: (.*)", console, re.M), checks)
        self.assertEqual(console.count("SKIPPED"), 0)

    def install_image(self, machine, folder):
        """The guest has no network, so it gets a registry of its own."""
        server = registry.Registry(folder)
        try:
            server.push("test/busybox:1", [registry.busybox_layer()])
        finally:
            server.stop()
        machine.copy_tree(folder / "data", "/registry")
        machine.write("/registry.yml", REGISTRY)
        for tool in ("docker-registry", "skopeo", "runc"):
            machine.install(
                shutil.which(tool, path=virtual_machine.SEARCH_PATH),
                "/usr/bin/" + tool)
        machine.install(shutil.which("crun"), "/crun")
        for path in ("/etc/containers/policy.json",
                     "/usr/share/containers/seccomp.json"):
            machine.write(path, pathlib.Path(path).read_text())
        machine.write("/etc/hosts", "127.0.0.1 localhost\n")
        machine.write("/etc/resolv.conf", "")

    def install_quorate(self, machine):
        for name in PROGRAMS:
            machine.install(RUNFILES / "prod" / name, "/usr/sbin/" + name)
        machine.install(RUNFILES / "prod/containers/isolation_test",
                        "/test/isolation_test")
        for path in "prod/mesos-containerizer", "prod/local/probe.sh":
            machine.install(RUNFILES / path, "/test/" + path)
        machine.install("/bin/bash", "/usr/bin/bash")
        machine.install("/usr/bin/du", "/usr/bin/du")  # Not that of BusyBox.
        for unit in UNITS.glob("*.service"):
            machine.write("/etc/systemd/system/" + unit.name, unit.read_text())
        machine.write("/etc/systemd/system/system.slice.d/quorate.conf",
                      (UNITS / "system-slice.conf").read_text())
        machine.write("/etc/default/mesos-agent",
                      (UNITS / "mesos-agent.default").read_text() + FLAGS)
        machine.write("/etc/default/mesos-master",
                      "MESOS_IP=127.0.0.1\nMESOS_HOSTNAME=localhost\n")


if __name__ == "__main__":
    unittest.main()

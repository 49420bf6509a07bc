"""A small server with Debian 13's own kernel, AppArmor and a public address."""
import contextlib
import platform
import re
import shutil
import unittest

from prod.e2e.cgroup_v2 import virtual_machine
from prod.e2e.harness.harness import RUNFILES
from prod.e2e.images import registry
from prod.e2e.packages import debian_trees, machine, support

SCRIPT = "".join((RUNFILES / "prod/e2e/cgroup_v2" / each).read_text()
                 for each in ("checks.sh", "first_server.sh"))
FILES = {
    "main.sh": SCRIPT,
    "etc/hostname": "server\n",
    "etc/hosts": "127.0.0.1 localhost server\n",
    "etc/resolv.conf": "",
    "etc/systemd/network/card.network":
        "[Match]\nDriver=virtio_net\n[Network]\nAddress=203.0.113.10/24\n"
        "Gateway=203.0.113.2\n",
    "etc/systemd/system/main.service": """[Unit]
Wants=systemd-networkd-wait-online.service systemd-networkd.service
Wants=network-online.target
After=network-online.target
[Service]
Environment=HOME=/root
ExecStart=/bin/sh -c 'sh /main.sh >/dev/ttyS0 2>&1; systemctl poweroff'
""",
    "root/registry.yml": """version: 0.1
http: {addr: "127.0.0.1:5000"}
storage: {filesystem: {rootdirectory: /root/registry}}
""",
    # The service becomes healthy only if its check has the containers' profile.
    "root/shop/compose.yaml": """services:
  web:
    image: 127.0.0.1:5000/web
    command: httpd -f -p 8000 -h /site
    ports: ["8000:8000"]
    restart: always
    stop_grace_period: 1s
    healthcheck:
      test: [CMD, grep, -q, quorate-container, /proc/self/attr/current]
      interval: 5s
      start_period: 2m
  tools:
    image: 127.0.0.1:5000/web
    command: sleep 1000000
    cap_add: [SYS_ADMIN]
    security_opt: [no-new-privileges, "seccomp=unconfined"]
    stop_grace_period: 1s
""",
}
# Debian's profile for this path would deny it the file.
APP = registry.tar(
    registry.Entry("site/index.html", b"hello"),
    registry.Entry("usr/sbin/unbound", b"#!/bin/sh\ncat /site/index.html\n",
                   0o755),
    *(registry.Entry("probes/" + name, registry.socketcall_probe(*kind), 0o755)
      for name, kind in {"inet": (2, 1), "alg": (38, 5),
                         "vsock": (40, 1)}.items()))
MASKED = "unbound", "docker-registry", "serial-getty@ttyS0"


@unittest.skipUnless(platform.machine() == "x86_64", "the guest is x86-64")
class FirstServerTest(unittest.TestCase):
    def prepare(self, folder, root):
        for name, text in FILES.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        units = root / "etc/systemd/system"
        (units / "multi-user.target.wants/main.service").symlink_to(
            "../main.service")
        for name in MASKED:
            (units / f"{name}.service").symlink_to("/dev/null")
        (root / "usr/sbin/policy-rc.d").unlink(missing_ok=True)
        (root / "root/packages").mkdir()
        for package in support.packages():
            shutil.copy(package, root / "root/packages")
        server = registry.Registry(folder / "registry")
        try:
            server.push("web", [registry.busybox_layer(), APP])
        finally:
            server.stop()
        shutil.copytree(folder / "registry/data", root / "root/registry")

    def test_a_project_is_served_through_a_reboot(self):
        support.require_root()
        folder = self.enterContext(debian_trees.scratch_directory())
        tree = self.enterContext(contextlib.closing(machine.Machine(
            "server", debian_trees.tree("kernel"), folder / "tree")))
        self.prepare(folder, tree.root)
        virtual_machine.make_disk(tree.root, folder / "disk", "8G")
        console = ""
        for seconds in 2300, 1100:
            console += virtual_machine.boot_disk(
                folder / "disk", seconds,
                # The guest's time counts instructions, so that its time limits
                # hold on a busy machine.
                "-icount", "shift=0", "-rtc", "clock=vm",
                # This socket gives a root shell for debugging.
                "-serial", f"unix:{folder}/shell,server,nowait",
                "-nic", "user,restrict=on,model=virtio,net=203.0.113.0/24",
                "-kernel", next(tree.root.glob("boot/vmlinuz-*")),
                "-initrd", next(tree.root.glob("boot/initrd.img-*")),
                "-append",
                virtual_machine.KERNEL_FLAGS + " systemd.debug_shell=ttyS1")
        print(console)
        self.assertEqual(re.findall(r"passed: ([^\r\n]*)", console),
                         re.findall(r'^ *check "([^"]+)"', SCRIPT, re.M))


if __name__ == "__main__":
    unittest.main()

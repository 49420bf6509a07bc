"""Systemd hosts that `mesos init` and `mesos join` set up, with a registry.

    with founded.Site() as site:
        first, second, third = site.found(masters=3)
        founded.write(first, {"shop/compose.yaml": text})
        founded.run(first, "mesos deploy shop")

The hosts are 10.0.0.1 and up. Their network has no route to the outside.
"""

import contextlib
import json
import os
import pathlib
import re
import sys
from typing import Any

from prod.e2e.harness import hosts
from prod.e2e.images import registry
from prod.e2e.packages import debian_trees, machine, support

# Stored definitions name the registry, so its address never changes.
_REGISTRY_PORT = 5000
REGISTRY = f"{hosts.OPERATOR_IP}:{_REGISTRY_PORT}"
BUSYBOX = REGISTRY + "/busybox"
# A test host's root is an overlay, which cannot hold the builder's.
BUILDER = """\
export CONTAINERS_STORAGE_CONF=/root/storage.conf BUILDAH_ISOLATION=chroot
test -e /root/storage.conf || echo '[storage]
driver = "vfs"
graphroot = "/root/storage"
runroot = "/run/storage"' > /root/storage.conf
"""


def layers(name: str = "host") -> list[pathlib.Path]:
    """One of debian_trees.TREES. Skips the test where no host can boot."""
    support.require_root()
    return debian_trees.tree(name)


def _configure_docker(host: machine.Machine) -> None:
    # Docker requests /dev/console, which a test host does not have.
    runtime = host.root / "opt/runtime"
    runtime.write_text(r"""#!/bin/sh
console='{"allow":true,"type":"c","major":5,"minor":1,"access":"rwm"},'
for word; do
  [ "$last" != --bundle ] || sed -i "s/$console//g" "$word/config.json"
  last=$word
done
exec runc "$@"
""")
    runtime.chmod(0o755)
    host.mount_disk("/srv/docker")
    (host.root / "etc/docker").mkdir(exist_ok=True)
    # Without `dns`, Docker would fall back to public name servers.
    (host.root / "etc/docker/daemon.json").write_text(json.dumps({
        "data-root": "/srv/docker", "dns": ["127.0.0.1"],
        "insecure-registries": [REGISTRY], "default-runtime": "test",
        "runtimes": {"test": {"path": "/opt/runtime"}}}))
    # Docker drops forwarded packets only if it has turned forwarding on.
    unit = host.root / "etc/systemd/system/docker.service.d"
    unit.mkdir(parents=True)
    (unit / "test.conf").write_text(
        "[Service]\nExecStartPre=sysctl net.ipv4.ip_forward=0\n")


def run(host: machine.Machine, script: str) -> str:
    """Returns both output streams, and shows them in the test's log."""
    output = host.run("exec 2>&1\n" + script)
    print(f"{host}$ {script}\n{output}", file=sys.stderr)
    return output


def write(host: machine.Machine, files: dict[str, str]) -> None:
    """Writes text files, whose names are relative to /root."""
    for name, text in files.items():
        file = host.root / "root" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)


def mirror_hub(host: machine.Machine, address: str = REGISTRY) -> None:
    """That registry's hub/ stands for Docker Hub."""
    (host.root / "etc/containers/registries.conf.d/hub.conf").write_text(
        '[[registry]]\nprefix = "docker.io"\ninsecure = true\n'
        f'location = "{address}/hub"\n')


def push_debian(hub: registry.Registry, root: bytes) -> None:
    """Tests cannot download, so the apt-get of this debian:12 only checks that
    `root` has the packages."""
    apt = b'#!/bin/bash\n[ $1 = update ] || dpkg -s "${@:4}" >/dev/null\n'
    hub.push("hub/library/debian:12", [
        root, registry.tar(registry.Entry("usr/bin/apt-get", apt, 0o755))])


def install(host: machine.Machine, packages: list[pathlib.Path]) -> None:
    host.upload(packages, "/root/packages")
    host.run("apt-get install -y --no-install-recommends ./packages/*.deb; "
             "rm -r packages")


def ask(host: machine.Machine, port: int, path: str) -> Any:
    """Sends a GET to a daemon of the host, as the administrator."""
    return json.loads(host.run(
        "cd /etc/mesos-security; curl -fsS --location-trusted --cacert ca.pem "
        "-m 60 -u admin:$(jq -r .secret admin/credential.json) "
        f"https://$(cat /etc/marathon/conf/hostname):{port}'{path}'"))


def _save_journal(host: machine.Machine) -> None:
    outputs = os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR")
    if outputs and host.running:
        pathlib.Path(outputs, host.name + ".log").write_text(
            host.run("journalctl --no-pager --output=short-precise"))


class Site(contextlib.ExitStack):
    """Owns the hosts, their network and the registry, which has BUSYBOX.

    The process moves into that network, so it can download nothing afterwards.
    """

    def __init__(self, host_layers: list[pathlib.Path] | None = None) -> None:
        super().__init__()
        self._layers = host_layers or layers()
        hosts.require()
        self.directory = self.enter_context(debian_trees.scratch_directory())
        # The hosts that boot later have these directories, by their paths.
        self.shared: dict[str, pathlib.Path] = {}
        self.network = hosts.Network()
        self.callback(self.network.close)
        self.callback(self.network.unplug_all)
        self.registry = registry.Registry(
            self.directory / "registry", bind="0.0.0.0", port=_REGISTRY_PORT)
        self.callback(self.registry.stop)
        self.registry.push("busybox", [registry.busybox_layer()])

    def ip(self, host: machine.Machine) -> str:
        return str(self.network.hosts[host.name].ip)

    def boot(self, number: int,
             packages: list[pathlib.Path] | None = None) -> machine.Machine:
        """Returns the host 10.0.0.NUMBER, ready for `mesos init` or `join`. It
        has today's packages by default."""
        if packages is None:
            packages = support.packages()
        name = f"host{number}"
        host = machine.Machine(name, self._layers, self.directory / name)
        self.callback(host.close)
        self.callback(_save_journal, host)
        host.mount_disk("/var/lib/mesos-agent")
        for path, source in self.shared.items():
            host.mount_shared(source, path)
        if (host.root / "usr/sbin/dockerd").exists():
            _configure_docker(host)
        host.boot(self.network.host(name, f"10.0.0.{number}").path)
        if packages:
            install(host, packages)
            host.run(f"echo {REGISTRY} > /etc/mesos-agent/insecure_registries")
        return host

    def found(self, packages: list[pathlib.Path] | None = None,
              masters: int = 1) -> list[machine.Machine]:
        """Boots hosts, and makes one cluster of them with default settings."""
        first, *others = (self.boot(n + 1, packages) for n in range(masters))
        join = re.findall(r"mesos join \S+", first.run("mesos init"))[0]
        for host in others:
            host.run(join)
        return [first, *others]

    def cut_power(self, host: machine.Machine) -> None:
        """The link goes first, so that the host closes no connection."""
        self.network.unplug(host.name)
        host.power_off()

    def shut_down(self, host: machine.Machine) -> None:
        host.shut_down()
        self.cut_power(host)

    def power_on(self, host: machine.Machine) -> None:
        """The host gets a new namespace, without its devices and rules."""
        self.network.hosts[host.name].close()
        host.boot(self.network.host(host.name, self.ip(host)).path)

"""Hosts from `mesos init`, with one of everything that such a cluster stores.

The registry and the ACME server run in the test's own network, which has no
route to the outside.
"""

import contextlib
import json
import pathlib
import sys
from typing import Any

from prod.e2e.harness import hosts
from prod.e2e.images import registry
from prod.e2e.marathon_haproxy.acme import Pebble
from prod.e2e.packages import debian_trees, machine
from prod.e2e.packages.support import eventually

SITE = "shop.test"
PORT = 8001
_NEEDED = ("conntrack containernetworking-plugins curl haproxy iptables "
           "iputils-ping jq lego libarchive13 libcurl4 nftables restic rsync "
           "runc skopeo stunnel4 tzdata unbound")
# Stored definitions name the registry, so its address never changes.
_REGISTRY_PORT = 5000
_REGISTRY = f"{hosts.OPERATOR_IP}:{_REGISTRY_PORT}"
# A fixture's certificate and kept volume must not expire.
_DECADES = 1_000_000_000

_FILES = {
    "shop/compose.yaml": f"""
x-image: &image {{image: "{_REGISTRY}/busybox", init: true}}
services:
  web:
    <<: *image
    command: httpd -f -p 80 -h /site
    ports: ["{PORT}:80"]
    volumes: [./site:/site:ro]
    secrets: [password]
    deploy: {{replicas: 3}}
    healthcheck: {{test: "wget -qO- 127.0.0.1", interval: 5s}}
    depends_on:
      migrate: {{condition: service_completed_successfully}}
    labels: {{HAPROXY_0_VHOST: {SITE}, HAPROXY_0_ACME: "true"}}
  migrate:
    <<: *image
    command: sh -c 'echo migrated >> /data/rows'
    volumes: [rows:/data]
    depends_on: [db]
  db:
    <<: *image
    command: httpd -f -p 80 -h /data
    volumes: [rows:/data]
volumes:
  rows:
secrets:
  password: {{external: true}}
""",
    "shop/site/index.html": "uploaded\n",
    "shop/site/cgi-bin/rows": """#!/bin/sh -e
rows=$(wget -qO- db/rows)
printf 'Content-Type: text/plain\\r\\n\\r\\n'
echo $(cat /site/index.html /run/secrets/password) $rows
""",
    "store.json": json.dumps({
        "id": "/db/store", "role": "db", "cpus": 0.1, "mem": 32,
        "cmd": "echo start >> data/starts; exec sleep 100000",
        "container": {"type": "MESOS", "volumes": [{
            "containerPath": "data", "mode": "RW",
            "persistent": {"size": 10}}]}}),
    "tick.json": json.dumps(
        {"name": "tick", "command": "date", "schedule": "R1//P1D"}),
}
# This page needs an upload, a secret, the network's names and a named volume.
PAGE = "/cgi-bin/rows"
BACKED_UP = "uploaded sesame migrated\n"
CURRENT = "uploaded sesame migrated later\n"


def layers() -> list[pathlib.Path]:
    """Call this before hosts.require(), since it may download packages."""
    return debian_trees.with_packages(debian_trees.fresh(), _NEEDED.split())


def run(host: machine.Machine, script: str) -> str:
    """Returns both output streams, and shows them in the test's log."""
    output = host.run("exec 2>&1\n" + script)
    print(f"{host}$ {script}\n{output}", file=sys.stderr)
    return output


def install(host: machine.Machine, packages: list[pathlib.Path]) -> None:
    host.upload(packages, "/root/packages")
    host.run("apt-get install -y --no-install-recommends ./packages/*.deb; "
             "rm -r packages")


def ask(host: machine.Machine, port: int, path: str) -> Any:
    """Sends a GET to a daemon of the host, as the administrator."""
    return json.loads(host.run(
        "cd /etc/mesos-security; curl -fsS --location-trusted --cacert ca.pem "
        "-u admin:$(jq -r .secret admin/credential.json) "
        f"https://$(cat /etc/marathon/conf/hostname):{port}'{path}'"))


def fetch(host: machine.Machine) -> str:
    """Gets PAGE over HTTPS from the host's load balancer."""
    return host.run(
        f"curl -fsS -m 20 --cacert root.pem https://{SITE}{PAGE} "
        f"--resolve {SITE}:443:$(cat /etc/marathon/conf/hostname)")


class Shop(contextlib.ExitStack):
    def __init__(self) -> None:
        super().__init__()
        self._directory = self.enter_context(debian_trees.scratch_directory())
        self._network = hosts.Network()
        self.callback(self._network.close)
        self.callback(self._network.unplug_all)
        images = registry.Registry(self._directory / "registry", bind="0.0.0.0",
                                   port=_REGISTRY_PORT)
        self.callback(images.stop)
        images.push("busybox", [registry.busybox_layer()])

    def boot(self, number: int,
             packages: list[pathlib.Path]) -> machine.Machine:
        """Returns the host 10.0.0.NUMBER, ready for `mesos init` or `join`."""
        name = f"host{number}"
        host = machine.Machine(name, layers(), self._directory / name)
        self.callback(host.close)
        host.mount_disk("/var/lib/mesos-agent")
        host.boot(self._network.host(name, f"10.0.0.{number}").path)
        install(host, packages)
        host.run(f"""echo 10.0.0.1 {SITE} >> /etc/hosts
            mkdir /srv/backups
            echo {_REGISTRY} > /etc/mesos-agent/insecure_registries
            echo {_DECADES} > /etc/marathon/conf/volume_retention_seconds""")
        return host

    def populate(self, *masters: machine.Machine) -> None:
        """Works on the first of the masters, which is host 1."""
        pebble = Pebble(self.callback, self._directory / "pebble",
                        ("10.0.0.1", 80), _DECADES, hosts.OPERATOR_IP)
        for host in masters:
            host.upload([pebble.ca_file, pebble.root_file])
            host.run("cat server.pem >> /etc/ssl/certs/ca-certificates.crt")
        first = masters[0]
        for name, text in _FILES.items():
            file = first.root / "root" / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
        run(first, f"""chmod +x shop/site/cgi-bin/rows
            mesos https enable --server={pebble.url} --email=ops@{SITE}
            printf sesame | mesos secret set shop/password
            printf restic | mesos secret set backups/password
            mesos deploy shop
            mesos deploy tick.json
            mesos deploy store.json
            mesos delete /db/store
            mesos volume backup /shop/rows --live --repository=/srv/backups \\
                --secret=backups/password --every=366days
            mesos exec shop/db sh -c 'echo later >> /data/rows'""")
        for host in masters:
            eventually(lambda: fetch(host))

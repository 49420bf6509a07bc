"""Hosts from `mesos init`, with one of everything that such a cluster stores.

The registry and the ACME server run in the test's own network, which has no
route to the outside.
"""

import json
import pathlib

from prod.e2e.harness import hosts
from prod.e2e.marathon_haproxy.acme import Pebble
from prod.e2e.packages import founded, machine
from prod.e2e.packages.support import eventually

SITE = "shop.test"
PORT = 8001
# A fixture's certificate and kept volume must not expire.
_DECADES = 1_000_000_000

_FILES = {
    "shop/compose.yaml": f"""
x-image: &image {{image: "{founded.BUSYBOX}", init: true}}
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


def fetch(host: machine.Machine) -> str:
    """Gets PAGE over HTTPS from the host's load balancer."""
    return host.run(
        f"curl -fsS -m 20 --cacert root.pem https://{SITE}{PAGE} "
        f"--resolve {SITE}:443:$(cat /etc/marathon/conf/hostname)")


class Shop(founded.Site):
    def __init__(self) -> None:
        super().__init__(founded.layers())

    def boot(self, number: int,
             packages: list[pathlib.Path]) -> machine.Machine:
        host = super().boot(number, packages)
        host.run(f"""echo 10.0.0.1 {SITE} >> /etc/hosts
            mkdir /srv/backups
            echo {_DECADES} > /etc/marathon/conf/volume_retention_seconds""")
        return host

    def populate(self, *masters: machine.Machine) -> None:
        """Works on the first of the masters, which is host 1."""
        pebble = Pebble(self.callback, self.directory / "pebble",
                        ("10.0.0.1", 80), _DECADES, hosts.OPERATOR_IP)
        for host in masters:
            host.upload([pebble.ca_file, pebble.root_file])
            host.run("cat server.pem >> /etc/ssl/certs/ca-certificates.crt")
        first = masters[0]
        founded.write(first, _FILES)
        founded.run(first, f"""chmod +x shop/site/cgi-bin/rows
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

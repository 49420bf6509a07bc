"""Writes the files of a host from `mesos init`, with one release's packages.

    python3 -m prod.e2e.released.host_fixture COMMIT OUTPUT.tar.xz

The archive has the host's settings and state as a power cut would leave them,
the restic repository, and root's files. Those include the cluster's backup, and
answers.json with the release's own description of its state. It needs root.
"""

import json
import lzma
import sys

from prod.e2e.formats import released
from prod.e2e.harness import hosts
from prod.e2e.packages import debian_trees, founded
from prod.e2e.released import shop

_ROUTES = {
    5050: "/hosts /network /secrets /slaves",
    8080: "/v2/apps /v2/quorate/certificates /quorate/history "
          "/v2/quorate/transfers /v2/quorate/volumes",
    4400: "/v1/scheduler/jobs",
}
# Images are large, and prod/e2e/formats has a fixture of their store.
_ARCHIVE = """
systemctl kill --signal=STOP --kill-whom=main mesos-{master,agent,renew} \
    marathon{,-haproxy,-dns} chronos
cd /
tar -cf fixture.tar --one-file-system \
    --exclude=var/lib/mesos-agent/provisioner/store \
    etc/{mesos,marathon,chronos}* var/lib/{mesos,marathon,chronos}* \
    etc/systemd/system/multi-user.target.wants/{mesos,marathon,chronos}* \
    var/lib/unbound/marathon-dns srv/backups root/*
"""


def main(commit: str, output: str) -> None:
    founded.layers()
    with debian_trees.scratch_directory() as directory:
        packages = released.packages(commit, directory)
        hosts.require()
        with shop.Shop() as site:
            host = site.boot(1, packages)
            host.run("mesos init")
            site.populate(host)
            host.run("mesos backup cluster.backup")
            (host.root / "root/answers.json").write_text(json.dumps({
                path: founded.ask(host, port, path)
                for port, paths in _ROUTES.items() for path in paths.split()}))
            host.run(_ARCHIVE)
            with lzma.open(output, "wb") as archive:
                archive.write((host.root / "fixture.tar").read_bytes())


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(sys.argv[1], sys.argv[2])

"""Writes the files of a host from `mesos init`, with the previous release.

    python3 -m prod.e2e.released.host_fixture OUTPUT.tar.xz

The archive has the host's settings and state as a power cut would leave them,
the restic repositories, and root's files. Those include the cluster's backup,
and the release's own description of its state in answers.json, logs and usage.
OUTPUT-trial.tar.xz has a second host, which restored that backup as a trial.
It needs root.
"""

import functools
import json
import lzma
import sys
from collections.abc import Iterable

from prod.e2e.formats import answers, released
from prod.e2e.packages import debian_trees, founded, machine
from prod.e2e.packages.support import eventually
from prod.e2e.released import blog, failures, records

# Without the image store, the host needs its registry login again.
# prod/e2e/formats has a fixture of that store.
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


def _archive(host: machine.Machine, listings: Iterable[answers.Listing],
             output: str) -> None:
    (host.root / "root/answers.json").write_text(json.dumps(
        answers.read(listings, functools.partial(founded.ask, host))))
    host.run(_ARCHIVE)
    with lzma.open(output, "wb") as archive:
        archive.write((host.root / "fixture.tar").read_bytes())


def _start_trial(original: machine.Machine, spare: machine.Machine) -> None:
    spare.upload([original.root / "fixture.tar"])
    founded.run(spare, f"""tar -C / -xf fixture.tar srv; rm fixture.tar
        printf restic > password
        mesos restore --trial --repository={blog.REPOSITORY} \\
            --password_file=/root/password""")


def main(output: str) -> None:
    with debian_trees.scratch_directory() as directory:
        packages = released.packages(directory)
        with blog.Blog() as site:
            host = site.boot(1, packages)
            host.run("mesos init")
            site.populate(host)
            site.add_blog(host)
            site.add_wiki(host)
            host.run("mesos keys rotate")
            failures.add(site, host)
            eventually(lambda: host.run(
                "grep -rq --include=usage_history blog /var/lib/mesos-agent"),
                360)
            host.run(f"mesos {blog.LOGS} > logs; mesos {blog.USAGE} > usage")
            blog.schedule_backups(host)
            host.run("mesos backup cluster.backup")
            _archive(host, (*records.OF_RELEASE[released.RELEASE],
                            records.SCHEDULE, records.VERDICTS,
                            *records.OF_THE_HOSTS), output)
            spare = site.boot(2, packages)
            _start_trial(host, spare)
            _archive(spare, (*records.OF_A_TRIAL, records.AGENTS),
                     output.removesuffix(".tar.xz") + "-trial.tar.xz")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])

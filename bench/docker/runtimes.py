"""Compares the programs that can start a health check in a container."""

import sys
from collections.abc import Callable

from bench.docker import systems
from bench.figures import Row, by_turns, spread_lines
from prod.e2e.packages import founded, support

# The values of --oci_runtime. The agent leaves checks to a runtime whose name
# it does not know, and a link with such a name adds no cost.
_RUNTIMES = {"mesos-init --enter": "runc", "runc exec": "/opt/via-runc",
             "crun exec": "/opt/via-crun"}
_INIT = """#!/bin/sh -e
umount --recursive /sys/fs/cgroup
mount -t cgroup2 cgroup2 /sys/fs/cgroup
exec /usr/lib/systemd/systemd
"""
_FALLBACKS = """journalctl _PID=$(systemctl show -P MainPID mesos-agent) |
    grep 'which is slower' || true"""


def _reboot_with_cgroup_v2(site: founded.Site, system: systems.System) -> None:
    """The agent uses crun only there. The controllers that the real machine
    has given to cgroup v1 are missing afterwards."""
    site.shut_down(system.host)
    init = system.host.root / "usr/sbin/init"
    init.unlink()
    init.write_text(_INIT)
    init.chmod(0o755)
    site.power_on(system.host)


def measure(rounds: int, check_cpu: Callable[[systems.System], float]) -> None:
    row: Row = {name: [] for name in (*_RUNTIMES, "Docker")}
    with founded.Site(founded.layers("crun")) as site:
        docker = systems.Docker(site, 1)
        quorate = systems.Quorate(site, 2, support.packages())
        for system in docker, quorate:
            _reboot_with_cgroup_v2(site, system)
        docker.start()
        quorate.host.run("""mesos init --no-check-kernel
            for name in runc crun; do
              ln -s $(command -v $name) /opt/via-$name
            done""")
        for name in by_turns(list(row), rounds):
            if runtime := _RUNTIMES.get(name):
                quorate.host.run(f"""
                    echo {runtime} >/etc/mesos-agent/oci_runtime
                    systemctl restart mesos-agent""")
                row[name].append(check_cpu(quorate))
                fallbacks = quorate.host.run(_FALLBACKS)
                assert bool(fallbacks) == name.endswith(" exec"), fallbacks
            else:
                row[name].append(check_cpu(docker))
            print(f"{name}: {row[name][-1]:.3f}", file=sys.stderr)
    print("\n".join(spread_lines("CPU of the host, %", row)))

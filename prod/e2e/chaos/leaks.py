"""Finds what containers have left on a host."""

from prod.e2e.packages.machine import Machine

_LISTINGS = {
    "devices": "ip -o link show type veth | cut -d: -f2 | cut -d@ -f1",
    "mounts": "findmnt -rno TARGET -N $(pidof -s mesos-agent) | "
              "sed -n '/mesos.*[0-9a-f-]\\{36\\}/p'",
    "cgroups": "find /sys/fs/cgroup -type d -name '*-????-????-????-*'",
    "processes": "ps -eo comm | sed -nE "
                 "'/nginx|python|postgres|patroni|etcd|restic|rsync|runc/p'",
    "volumes": "find /var/lib/mesos-agent -maxdepth 3 -path '*/named/*'",
}


def inventory(host: Machine) -> set[str]:
    return {f"{host}: {kind}: {name}" for kind, script in _LISTINGS.items()
            for name in host.run(script).split()}


def check_listings_work(while_running: set[str]) -> None:
    """A listing that misses running containers would miss their leaks too."""
    for kind in _LISTINGS:
        assert any(f": {kind}: " in each for each in while_running), (
            f"the search for leaks finds no {kind} of running containers")

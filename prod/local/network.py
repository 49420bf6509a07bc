"""The cluster network of a local cluster."""

import ipaddress
import json
import pathlib
import subprocess

from prod.local import probe

REMOVE_SCRIPT = "cluster-network/remove.sh"  # In an agent's --runtime_dir.
_CANDIDATES = ("10.200.0.0/16", "172.23.0.0/16", "100.80.0.0/16")
_FIRST_PORT = 4799
_SAVED = "network-flags"


def obstacle() -> str:
    """Returns why agents could not join the network, or "" if they can."""
    return probe.why_no("cluster-network")


def _routes() -> list[ipaddress.IPv4Network]:
    listed = json.loads(subprocess.check_output(["ip", "-j", "-4", "route"]))
    routes = [ipaddress.IPv4Network(route["dst"])
              for route in listed if route["dst"] != "default"]
    return [route for route in routes if route.prefixlen >= 8]


def _flags(folder: pathlib.Path) -> tuple[str, ...]:
    """The saved flags, or else those for a range that is free, or none."""
    if (folder / _SAVED).exists():
        return tuple((folder / _SAVED).read_text().split())
    routes = _routes()
    for index, text in enumerate(_CANDIDATES):
        if not any(map(ipaddress.IPv4Network(text).overlaps, routes)):
            return ("--cluster_network=" + text,
                    "--cluster_network_port=%d" % (_FIRST_PORT + 2 * index))
    return ()


def why_off(folder: pathlib.Path) -> str:
    """Why the cluster in `folder` gets no network, or "" if it gets one."""
    if reason := obstacle():
        return reason
    return "" if _flags(folder) else (
        "routes overlap %s, and %s has no --cluster_network=RANGE"
        % (", ".join(_CANDIDATES), folder / _SAVED))


def master_flags(folder: pathlib.Path) -> tuple[str, ...]:
    """Turns the network on if it can work, with a range that is free.

    The choice is kept in `folder`. Each range has its own port, so that
    several clusters fit on one machine.
    """
    if reason := why_off(folder):
        print("The cluster network is off, because %s.\n"
              "docs/using/networking.md lists what it needs." % reason)
        return ()
    flags = _flags(folder)
    (folder / _SAVED).write_text("\n".join(flags) + "\n")
    return flags


def remove(runtime_dir: pathlib.Path) -> bool:
    """Removes the devices, tables and resolver of an agent that has stopped.

    Returns whether that worked. The script prints the reason if it did not.
    """
    script = runtime_dir / REMOVE_SCRIPT
    return not script.exists() or subprocess.call(["sh", script]) == 0

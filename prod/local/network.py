"""The cluster network of a local cluster."""

import ipaddress
import json
import os
import pathlib
import subprocess

REMOVE_SCRIPT = "cluster-network/remove.sh"  # In an agent's --runtime_dir.
_CANDIDATES = ("10.200.0.0/16", "172.23.0.0/16", "100.80.0.0/16")
_FIRST_PORT = 4799


def _routes() -> list[ipaddress.IPv4Network]:
    listed = json.loads(subprocess.check_output(["ip", "-j", "-4", "route"]))
    routes = [ipaddress.IPv4Network(route["dst"])
              for route in listed if route["dst"] != "default"]
    return [route for route in routes if route.prefixlen >= 8]


def master_flags(folder: pathlib.Path) -> tuple[str, ...]:
    """Turns the network on, for root, with a range that no route overlaps.

    The choice is kept in `folder`. Each range has its own port, so that
    several clusters fit on one machine.
    """
    if os.geteuid() != 0:
        return ()
    saved = folder / "network-flags"
    if saved.exists():
        return tuple(saved.read_text().split())
    routes = _routes()
    for index, text in enumerate(_CANDIDATES):
        if not any(map(ipaddress.IPv4Network(text).overlaps, routes)):
            flags = ("--cluster_network=" + text,
                     "--cluster_network_port=%d" % (_FIRST_PORT + 2 * index))
            saved.write_text("\n".join(flags) + "\n")
            return flags
    print("The cluster network is off, because routes overlap %s. Write "
          "--cluster_network=RANGE into %s." % (", ".join(_CANDIDATES), saved))
    return ()


def remove(runtime_dir: pathlib.Path) -> None:
    """Removes the devices, tables and resolver of an agent that has stopped."""
    script = runtime_dir / REMOVE_SCRIPT
    if script.exists():
        subprocess.run(["sh", script], check=True)

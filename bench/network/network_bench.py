"""Measures the cluster network between two hosts in namespaces, as root:
throughput against a hand-made VXLAN, a launch against one on the bridge, and
the cost of one instance's change with few and with many apps."""

import argparse
import contextlib
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import time
from typing import Any

from prod.e2e.cluster_network.fixture import NetworkCluster, Shell
from prod.e2e.harness import cluster_on_hosts, hosts
from prod.e2e.harness.harness import await_true
from prod.e2e.images.single_agent import isolate

SLEEP = "exec sleep 100000"


def configure(host: Any, commands: str) -> None:
    subprocess.run(host.argv(["ip", "-batch", "-"]), input=commands, text=True,
                   check=True)


def hand_made(net: NetworkCluster) -> list[Any]:
    """Two containers, each behind a veth pair, on hosts without any rules."""
    ends = [net.cluster.network.host(name) for name in ("left", "right")]
    containers = []
    for own, other in ((0, 1), (1, 0)):
        container = hosts.Host("container", f"192.168.{own}.2")
        configure(ends[own], f"""
            link add vx type vxlan id 1 remote {ends[other].ip} dstport 4789
            address add 192.168.9.{own + 1}/24 dev vx
            link set vx mtu 1450 up
            route add 192.168.{other}.0/24 via 192.168.9.{other + 1}
            link add inner type veth peer name eth0 netns {container.path}
            address add 192.168.{own}.1/24 dev inner
            link set inner mtu 1450 up""")
        configure(container, f"""
            address add {container.ip}/24 dev eth0
            link set eth0 mtu 1450 up
            route add default via 192.168.{own}.1""")
        ends[own].run(["sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"]
                      ).check_returncode()
        containers.append(container)
    return containers


def gigabits(client: list[str], server: list[str], target: str) -> float:
    with subprocess.Popen([*server, "iperf3", "-s", "-1", "--forceflush"],
                          stdout=subprocess.PIPE) as listener:
        assert listener.stdout
        listener.stdout.readline()  # It listens by now.
        try:
            result = json.loads(subprocess.check_output(
                [*client, "iperf3", "-J", "-t", "2", "-c", target]))
        finally:
            listener.kill()
    return float(result["end"]["sum_received"]["bits_per_second"]) / 1e9


def launch_ms(net: NetworkCluster, network: dict[str, str]) -> float:
    """From the request to the first instruction of the task."""
    stamp = net.folder / "stamp"
    stamp.unlink(missing_ok=True)
    time.sleep(1)  # Marathon paces its requests for offers.
    began = time.time()
    net.deploy(net.app(
        "/bench/launch", 1, cmd=f"date +%s.%N >{stamp}; {SLEEP}",
        networks=[network], labels={"QUORATE_DRAIN_SECONDS": "0"}))
    await_true("it starts", lambda: stamp.exists() and stamp.read_text())
    net.call("DELETE", "/v2/apps/bench/launch")
    await_true("it ends", lambda: not net.deploying())
    return (float(stamp.read_text()) - began) * 1000


def cpu_ms(net: NetworkCluster) -> float:
    """The time used by the master, and by the first agent with its tools."""
    agent = net.agents[0].folder
    ticks = 0
    for file in (net.master.folder / "pid", agent / "pid",
                 agent / "run/cluster-network/resolver.pid"):
        stat = pathlib.Path("/proc", file.read_text().split()[0], "stat")
        ticks += sum(map(int, stat.read_text().split(")")[-1].split()[11:15]))
    return ticks * 1000 / os.sysconf("SC_CLK_TCK")


def change_ms(net: NetworkCluster, caller: Shell, apps: range,
              rounds: int) -> float:
    """Adds idle apps; then adds and removes an instance on the other host."""
    for first in apps[::100]:
        net.deploy(*(net.app(f"/bench/idle{i}", 1, "/bench", cmd=SLEEP,
                             instances=0)
                     for i in range(first, min(first + 100, apps.stop))))
    await_true("they have names",
               lambda: "." in caller.resolve(f"idle{apps[-1]}"))
    before = cpu_ms(net)
    for count in [2, 1] * rounds:
        net.deploy({"id": "/bench/server", "instances": count})
        await_true("the change arrives", lambda: len(
            caller.resolve("tasks.server").split()) == count)
    return (cpu_ms(net) - before) / (2 * rounds)


def compare(what: str, names: tuple[str, str],
            pairs: list[tuple[float, float]]) -> None:
    base, ours = (statistics.median(pair[i] for pair in pairs) for i in (0, 1))
    print(f"{what}: {names[0]} {base:.1f}, {names[1]} {ours:.1f}, "
          f"ratio {ours / base:.2f}", flush=True)


def measure(net: NetworkCluster, apps: int, rounds: int) -> None:
    net.deploy(net.app("/bench/client", 0, "/bench", cmd=SLEEP),
               net.app("/bench/server", 1, "/bench", cmd=SLEEP,
                       labels={"QUORATE_DRAIN_SECONDS": "0"}))
    client, server = net.shell("/bench/client"), net.shell("/bench/server")
    await_true("it is listed", lambda: "." in client.resolve("tasks.server"))
    left, right = hand_made(net)
    compare("throughput in Gbit/s", ("hand-made VXLAN", "cluster network"), [
        (gigabits(left.argv([]), right.argv([]), right.ip),
         gigabits(client.prefix, server.prefix, "server"))
        for _ in range(rounds)])
    compare("launch in ms", ("bridge", "cluster network"), [
        (launch_ms(net, {"mode": "container/bridge"}),
         launch_ms(net, {"name": "/bench"})) for _ in range(rounds)])
    few = apps // 10
    compare("one change in CPU ms", (f"{few} apps", f"{apps} apps"), [
        (change_ms(net, client, range(few), rounds),
         change_ms(net, client, range(few, apps), rounds))])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path)
    parser.add_argument("--apps", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=9)
    options = parser.parse_args()
    if not 10 <= options.apps <= 2000 or options.rounds < 1:
        parser.error("--apps must be 10 to 2000, and --rounds at least 1")
    if not isolate():
        sys.exit("this benchmark needs root")
    hosts.require()
    cluster_on_hosts.BINARIES = options.programs.resolve()
    with contextlib.ExitStack() as stack:
        net = NetworkCluster(stack.callback)
        measure(net, options.apps, options.rounds)
    shutil.rmtree(net.folder)


if __name__ == "__main__":
    main()

"""Measures the same Compose files under Docker and Quorate, by turns.

Each engine has a systemd host of its own, and default settings. Needs root.
"""

import argparse
import collections
import concurrent.futures
import io
import json
import pathlib
import re
import socket
import statistics
import subprocess
import sys
import tarfile
import time
import uuid
from collections.abc import Callable
from typing import Any

from bench.docker import growth, runtimes, systems, timeline, wakeups
from bench.figures import Rows, by_turns, markdown
from prod.e2e.formats import released
from prod.e2e.harness import hosts
from prod.e2e.packages import debian_trees, founded, support
from prod.local import http_client

Figures = dict[str, float]  # By the name of the row, which ends with the unit.

PORT = 8001
ROLL_CALL_PORT = 8002
REPLICAS = 30
SITE = "shop.test"
SITES = 1000
PATIENCE_SECONDS = 180
NGINX = b"""daemon off; user root; events { worker_connections 1000; }
http { access_log off; server { listen 80; return 200 ok; } }"""


def _worker(script: str, **keys: Any) -> dict[str, Any]:
    return {"image": founded.BUSYBOX, "command": ["sh", "-c", script],
            "stop_signal": "SIGKILL", "restart": "always", **keys}


def check_cpu(system: systems.System, seconds: float) -> float:
    """The host's CPU use with REPLICAS health checks, in % of one core."""
    system.write(_worker(
        "exec sleep 1d", deploy={"replicas": REPLICAS},
        healthcheck={"test": "true", "interval": "5s"}))
    system.time(system.commands.deploy)
    time.sleep(5)
    system.take_overhead()
    used = system.cpu_seconds(seconds) - system.take_overhead()
    system.time(system.commands.remove)
    return 100 * used / seconds


class Bench:
    """Each public method is one round of some rows, on an empty host."""

    def __init__(self, site: founded.Site, layer: bytes,
                 flags: argparse.Namespace) -> None:
        self._site = site
        self._layer = layer
        self._flags = flags
        self._pool = site.enter_context(concurrent.futures.ThreadPoolExecutor())
        self._nginx = self._push_new_image()
        self._certificate = subprocess.check_output(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
             "ec_paramgen_curve:P-256", "-nodes", "-keyout", "-", "-subj",
             "/CN=" + SITE], text=True, stderr=subprocess.DEVNULL)

    def _push_new_image(self) -> str:
        """Returns an image of nginx whose only layer no host has seen."""
        name = "nginx-" + uuid.uuid4().hex
        layer = io.BytesIO(self._layer)
        with tarfile.open(fileobj=layer, mode="a") as archive:
            member = tarfile.TarInfo(name)
            member.size = len(NGINX)
            archive.addfile(member, io.BytesIO(NGINX))
        self._site.registry.push(name, [layer.getvalue()], StopSignal="SIGQUIT",
                                 Cmd=["/usr/sbin/nginx", "-c", "/" + name])
        return f"{founded.REGISTRY}/{name}"

    def _web(self, image: str = "", release: int = 1) -> dict[str, Any]:
        return {"image": image or self._nginx, "ports": [f"{PORT}:80"],
                "restart": "always", "environment": [f"RELEASE={release}"]}

    def _answer_time(self, system: systems.System) -> float:
        """Requests overlap, because one that comes just before the server
        listens gets no answer, and its timeout must not count."""
        def ask() -> float | None:
            response = http_client.try_request((system.ip, PORT), "GET", "/",
                                               timeout=0.03)
            return time.time() if response.status == 200 else None

        deadline = time.time() + PATIENCE_SECONDS
        requests: list[concurrent.futures.Future[float | None]] = []
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            while not any(each.done() and each.result() for each in requests):
                assert time.time() < deadline, system.name + " does not answer"
                requests.append(pool.submit(ask))
                time.sleep(0.005)
        return min(filter(None, (each.result() for each in requests)))

    def _start(self, system: systems.System,
               service: dict[str, Any]) -> tuple[float, float]:
        """The seconds until the first answer, and until the command ends."""
        system.write(service)
        system.take_overhead()
        answered = self._pool.submit(self._answer_time, system)
        timing = system.time(system.commands.deploy)
        began = timing.began + system.take_overhead()
        return answered.result() - began, timing.ended - began

    def _crash(self, system: systems.System) -> float:
        system.take_overhead()
        killed = system.time("""pids=$(pgrep -x nginx); kill -KILL $pids
            echo $EPOCHREALTIME >/run/killed""")
        answered = self._answer_time(system)
        assert answered > killed.ended
        return (answered - float(system.host.run("cat /run/killed"))
                - system.take_overhead())

    def _duration(self, system: systems.System, command: str) -> float:
        system.take_overhead()
        timing = system.time(command)
        return timing.ended - timing.began - system.take_overhead()

    def prepare(self, system: systems.System) -> None:
        for service in self._web(), _worker("exec sleep 1d"):
            system.write(service)
            system.time(f"{system.commands.deploy}; {system.commands.remove}")

    def idle(self, system: systems.System) -> Figures:
        seconds = self._flags.seconds
        return {"CPU of an empty host, %":
                100 * system.cpu_seconds(seconds) / seconds,
                "memory of an empty host, MiB": system.memory()}

    def deploy(self, system: systems.System) -> Figures:
        answered, returned = self._start(system, self._web())
        figures = {
            "a first deployment answers, s": answered,
            "a first deployment returns, s": returned,
            "exec, s": statistics.median(
                self._duration(system, system.commands.execute)
                for _ in range(5))}
        system.write(self._web(release=2))
        figures["an upgrade returns, s"] = self._duration(
            system, system.commands.deploy)
        self._answer_time(system)
        # Both engines restart a container sooner if it has run for 10 s.
        time.sleep(11)
        figures["a killed container answers again, s"] = self._crash(system)
        system.time(system.commands.remove)
        return figures

    def pull(self, system: systems.System) -> Figures:
        answered, _ = self._start(system, self._web(self._push_new_image()))
        system.time(system.commands.remove)
        return {"a first deployment with a cold pull answers, s": answered}

    def _rate(self, url: str, *flags: str) -> float:
        output = subprocess.check_output(
            ["wrk", "--threads=1", "--connections=32", "--duration=5s", *flags,
             url], text=True)
        assert "errors" not in output and "Non-2xx" not in output, output
        return float(re.findall(r"Requests/sec: +(\S+)", output)[0])

    def _port_rates(self, system: systems.System, service: dict[str, Any],
                    name: str) -> Figures:
        self._start(system, service)
        url = f"http://{system.ip}:{PORT}/"
        figures = {
            f"requests through {name}, 1/s": self._rate(url),
            f"new connections through {name}, 1/s":
            self._rate(url, "--header=Connection: close")}
        system.time(system.commands.remove)
        return figures

    def port(self, system: systems.System) -> Figures:
        return self._port_rates(system, self._web(), "a published port")

    def host_port(self, system: systems.System) -> Figures:
        ports = [{"target": 80, "published": PORT, "mode": "host"}]
        return self._port_rates(system, self._web() | {"ports": ports},
                                "a port with `mode: host`")

    def _route_rate(self, system: systems.System, others: list[str]) -> float:
        system.write_route(self._nginx, SITE, self._certificate, others)
        system.time(system.commands.deploy)
        url, header = f"https://{system.ip}/", "--header=Host: " + SITE
        subprocess.run(
            ["curl", "--fail", "--insecure", "--silent", "--retry-all-errors",
             "--retry", "8", "--header", "Host: " + SITE, url],
            check=True, stdout=subprocess.DEVNULL)
        rate = self._rate(url, header)
        system.time(system.commands.remove)
        system.remove_other_sites(others)
        return rate

    def route(self, system: systems.System) -> Figures:
        return {"requests through an HTTPS route, 1/s":
                self._route_rate(system, [])}

    def sites(self, system: systems.System) -> Figures:
        """The other sites precede SITE in each proxy's configuration."""
        others = [f"other{i}.test" for i in range(SITES - 1)]
        return {f"requests through an HTTPS route among {SITES:,} sites, 1/s":
                self._route_rate(system, others)}

    def scale(self, system: systems.System) -> Figures:
        """A replica counts when it has connected to this process."""
        def await_replicas(count: int) -> float:
            for _ in range(count):
                server.accept()[0].close()
            return time.time()

        system.write(_worker(
            f"nc {hosts.OPERATOR_IP} {ROLL_CALL_PORT}; exec sleep 1d"))
        address = hosts.OPERATOR_IP, ROLL_CALL_PORT
        with socket.create_server(address) as server:
            server.settimeout(PATIENCE_SECONDS)
            system.time(system.commands.deploy)
            await_replicas(1)
            system.take_overhead()
            arrived = self._pool.submit(await_replicas, REPLICAS - 1)
            timing = system.time(system.commands.scale.format(REPLICAS))
            seconds = arrived.result() - timing.began - system.take_overhead()
        system.time(system.commands.remove)
        return {f"scale from 1 to {REPLICAS}, until all run, s": seconds}

    def checks(self, system: systems.System) -> Figures:
        return {f"CPU with {REPLICAS} health checks every 5 s, %":
                check_cpu(system, self._flags.seconds)}


# The first needs hosts that have never run a container, and the last two leave
# a certificate in the load balancer.
MEASURES: dict[str, Callable[[Bench, systems.System], Figures]] = {
    each.__name__: each for each in (Bench.idle, Bench.deploy, Bench.pull,
                                     Bench.port, Bench.host_port, Bench.scale,
                                     Bench.checks, Bench.route, Bench.sites)}


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser("./dev bench docker", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=20,
                        help="for which each round measures CPU use")
    parser.add_argument("--only", nargs="+", choices=MEASURES,
                        default=list(MEASURES))
    parser.add_argument("--against", choices=[released.RELEASE],
                        help="the previous release, which takes Docker's place")
    parser.add_argument("--also", choices=[released.RELEASE],
                        help="the previous release, on a third host")
    parser.add_argument("--json", action="store_true", help="print all samples")
    parser.add_argument("--growth", type=int, nargs="+", metavar="COUNT",
                        help="instead measures Quorate's memory and disk "
                             "after so many deployments and job runs")
    parser.add_argument("--wakeups", action="store_true",
                        help="instead measures each program of an empty host")
    parser.add_argument("--runtimes", action="store_true",
                        help="instead measures health checks that start "
                             "through mesos-init, runc, crun and Docker")
    parser.add_argument("--trace", type=pathlib.Path, metavar="/PATH",
                        help="instead writes a trace for Perfetto of a first "
                             "deployment, a killed container, an upgrade and "
                             "scaling")
    return parser.parse_args()


def measure(bench: Bench, engines: list[systems.System],
            flags: argparse.Namespace) -> None:
    rows: Rows = collections.defaultdict(lambda: collections.defaultdict(list))
    turns = by_turns(engines, flags.rounds)
    for name, method in MEASURES.items():
        for system in turns if name in flags.only else ():
            for row, figure in method(bench, system).items():
                print(f"{system.name}: {row}: {figure:.3f}", file=sys.stderr)
                rows[row][system.name].append(figure)
        if method is Bench.idle:
            for system in engines:
                bench.prepare(system)
    names = [each.name for each in engines]
    lines = []
    for row, samples in rows.items():
        medians = [statistics.median(samples[name]) for name in names]
        lines.append([row, *(f"{each:.5g}" for each in medians),
                      f"{medians[1] / medians[0]:.2f}"])
    print(json.dumps(rows) if flags.json
          else markdown(["work", *names, f"Quorate / {names[0]}"], lines))


def boot_peer(site: founded.Site, release: str | None,
              number: int = 1) -> systems.System:
    if release is None:
        return systems.Docker(site, number)
    directory = site.directory / f"release{number}"
    directory.mkdir()
    peer = systems.Quorate(site, number, released.packages(directory))
    peer.name = release
    return peer


def main() -> None:
    flags = parse()
    if flags.wakeups:
        wakeups.measure(flags.seconds)
        return
    if flags.runtimes:
        runtimes.measure(flags.rounds,
                         lambda system: check_cpu(system, flags.seconds))
        return
    if flags.trace:
        timeline.measure(flags.trace)
        return
    if flags.growth:
        growth.measure(sorted(flags.growth))
        return
    image = debian_trees.image("nginx-light", declared_as="nginx").read_bytes()
    with founded.Site(founded.layers("docker")) as site:
        # Behind a proxy the client closes first, and would run out of ports.
        # This process is in the site's own network namespace.
        pathlib.Path("/proc/sys/net/ipv4/tcp_max_tw_buckets").write_text("0")
        engines = [boot_peer(site, flags.against),
                   systems.Quorate(site, 2, support.packages())]
        if flags.also:
            engines.append(boot_peer(site, flags.also, 3))
        for system in engines:
            system.note_bare_memory()
        for system in engines:
            system.start()
        bench = Bench(site, image, flags)
        # The daemons finish their start.
        time.sleep(10)
        measure(bench, engines, flags)


if __name__ == "__main__":
    main()

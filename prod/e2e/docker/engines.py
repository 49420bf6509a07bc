"""Runs a project under Docker or Quorate, and collects what its probes see.

The probes are found among the host's processes, so that neither engine reports
on itself.
"""

import collections
import dataclasses
import json
import pathlib
import re
import time

from prod.e2e.docker import cases
from prod.e2e.images import registry
from prod.e2e.packages import founded, machine, support

# The facts of each service that runs.
Facts = dict[str, dict[str, str]]

# Prints "PID SERVICE" for each probe that has set its traps.
_FIND = r"""
for pid in $(ps -eo ppid=,args= | awk '$3 == 100000 { print $1 }'); do
  while read -rd '' each; do
    [[ $each != PROBE=* ]] || echo $pid ${each#*=}
  done </proc/$pid/environ || true
done"""
# Says whether the caller has the address of the name in the query.
# Debian's Docker is too old to deny AF_ALG.
_SOCKETS = {"inet": (2, 1), "netlink": (16, 3), "vsock": (40, 1)}
_CALLER = b"""#!/bin/sh
address=${REMOTE_ADDR##*:}
printf '\\nknown by its name: '
nslookup -type=a "$QUERY_STRING" | grep -cwF "${address%]}"
"""
# At a boot, Docker gives up a container that shares the network of one which it
# has not started yet.
_START_JOINERS = """
docker inspect -f '{{.Id}} {{.HostConfig.NetworkMode}}' $(docker ps -aq) |
  awk '$2 ~ /^container:/ { print $1 }' | xargs -r docker start"""
_QUIET_SECONDS = 5
_PATIENCE_SECONDS = 180


@dataclasses.dataclass(frozen=True)
class Commands:
    check: str
    deploy: str
    restart: str


DOCKER = Commands("docker compose config -q", "docker compose up -d",
                  "docker compose restart")
QUORATE = Commands("mesos deploy --dry-run .", "mesos deploy .",
                   "mesos restart")


def push_images(site: founded.Site) -> None:
    script = pathlib.Path(__file__).with_name("probe.sh").read_bytes()
    layers = [registry.busybox_layer(), registry.tar(
        registry.Entry("probe", script, 0o755),
        registry.Entry("probe-caller", _CALLER, 0o755),
        *(registry.Entry(f"socket.{name}", registry.socket_probe(*call), 0o755)
          for name, call in _SOCKETS.items()),
        registry.directory("state", 0o777), registry.directory("seeded", 0o777),
        # Two spellings of one name, which must stay two files.
        registry.Entry("name.caf\u00e9"), registry.Entry("name.cafe\u0301"),
        registry.Entry("seeded/file", b"from the image", uid=1234))]
    config = {"Cmd": ["/probe"], "Env": ["HOST=0.0.0.0", "UNSET=image"]}
    site.registry.push("probe", layers, **config)
    site.registry.push("probe-volume", layers, **config,
                       Volumes={"/seeded": {}})


def _parse(lines: list[str]) -> dict[str, str]:
    """Joins the different values of a fact, as those of several replicas."""
    values = collections.defaultdict(set)
    for fact, *words in filter(None, map(str.split, lines)):
        values[fact].add(" ".join(words))
    return {fact: " | ".join(sorted(each)) for fact, each in values.items()}


class Engine:
    def __init__(self, site: founded.Site, host: machine.Machine,
                 commands: Commands) -> None:
        self._site = site
        self._host = host
        self._commands = commands
        self._last_names: dict[str, str] = {}

    def _write(self, chosen: list[cases.Case], release: int) -> None:
        project = {"name": cases.PROJECT}
        files = {".env": "OUTER=replaced\nIGNORED=replaced\n",
                 "first.env": "OUTER=outer\nLATER=first\nCOMPOSE_PROFILES=on\n",
                 "later.env": "LATER=later\n"}
        for case in chosen:
            project = cases.merge(project, case.project(release))
            files |= case.further_files()
        files["compose.yaml"] = json.dumps(project, indent=1)
        founded.write(self._host, {"p/" + n: t for n, t in files.items()})
        self._run("find . -name '*.key' -exec chown 4321:50 {} + "
                  "-exec chmod 600 {} +")

    def _run(self, command: str) -> None:
        self._host.run("cd p; export COMPOSE_ENV_FILES=first.env,later.env; "
                       + command, seconds=1200)

    def refusal(self, chosen: list[cases.Case]) -> str:
        self._write(chosen, 1)
        try:
            self._run(self._commands.check)
        except machine.CommandError as error:
            return str(error)
        return ""

    def deploy(self, chosen: list[cases.Case], release: int) -> None:
        self._write(chosen, release)
        self._run(self._commands.deploy)
        self._last_names.clear()

    def crash(self) -> None:
        """A probe's peer survives, as when one service fails."""
        doomed = {pid for pid, name in self._probes().items()
                  if not name.endswith("-peer")}
        self._host.run("kill -HUP " + " ".join(doomed))

        def have_ended() -> None:
            assert not doomed & self._probes().keys(), "a probe has survived"
        support.eventually(have_ended)

    def restart(self) -> None:
        self._run(self._commands.restart)

    def reboot(self) -> None:
        self._site.cut_power(self._host)
        self._site.power_on(self._host)
        if self._commands == DOCKER:
            support.eventually(lambda: self._run(_START_JOINERS),
                               _PATIENCE_SECONDS)

    def _probes(self) -> dict[str, str]:
        return dict(map(str.split, self._host.run(_FIND).splitlines()))

    def _settle(self, expected: set[str]) -> dict[str, str]:
        """Returns the probes once they have stopped coming and going."""
        deadline = time.monotonic() + _PATIENCE_SECONDS
        probes = self._probes()
        while True:
            time.sleep(_QUIET_SECONDS)
            before, probes = probes, self._probes()
            if time.monotonic() > deadline or (
                    probes == before and expected <= set(probes.values())):
                return probes

    def observe(self, expected: set[str]) -> Facts:
        probes = self._settle(expected)
        paths = {pid: f"/proc/{pid}/root/dev/shm/{name}/report"
                 for pid, name in probes.items()}
        lines = collections.defaultdict(list)
        for line in self._host.run(f"""
                set -- {" ".join(paths.values())}
                rm -f "$@"; kill -USR2 {" ".join(paths)}
                for file; do
                  until [ -e $file -o ! -e ${{file%/*}} ]; do sleep 0.2; done
                done
                grep -H . "$@" """).splitlines():
            path, _, fact = line.partition(":")
            lines[path.split("/")[-2]].append(fact)
        facts = {name: _parse(own) for name, own in lines.items()}
        for name, own in facts.items():
            own["running"] = str(list(probes.values()).count(name))
            self._hide_generated_name(name, own)
            # Only the test's daemon.json names this server.
            if own.get("resolver.nameserver") == "127.0.0.1":
                del own["resolver.nameserver"]
        if "ports" in facts:
            facts["ports"] |= self._ask_ports()
        return facts

    def _hide_generated_name(self, service: str, facts: dict[str, str]) -> None:
        name = facts["hostname"]
        facts["hostname_kept"] = str(self._last_names.get(service) == name)
        self._last_names[service] = name
        generated = rf"\b([0-9a-f-]{{12,13}}|{cases.PROJECT}-\S+-\d|host\d)\b"
        for fact in ("hostname", "env.HOSTNAME"):
            facts[fact] = re.sub(generated, "generated", facts.get(fact, ""))
        facts.pop("hosts." + name, None)

    def _ask_ports(self) -> dict[str, str]:
        address = self._site.ip(self._host)
        self._host.run("curl -s --retry 60 --retry-delay 1 --retry-all-errors "
                       f"{address}:7001 || true")
        return {
            f"client.{side}.{port}": self._host.run(
                f"curl -sm 20 {ip}:{port} || true").strip()
            for side, ip in (("public", address), ("local", "127.0.0.1"))
            for port in (7001, 7002, 8080, 9090, 1883)}

"""A project for each key of the Compose specification, and their combinations.

In every string, "@" stands for the name of the case's main service. A file
whose name ends in .key is private to the user 4321.
"""

import dataclasses
import json
import random
from collections.abc import Iterator
from typing import Any

from prod.e2e.harness import hosts
from prod.e2e.packages import founded

IMAGE = founded.REGISTRY + "/probe"
PROJECT = "both"
Tree = dict[str, Any]


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    service: Tree
    # Variables that direct probe.sh.
    probe: dict[str, str]
    top: Tree
    files: dict[str, str]
    # "mixes" with other cases, runs "alone", or is only "read", because a test
    # host lacks what Docker would need for it.
    use: str
    parts: tuple[str, ...] = ()

    def _named(self, value: Tree) -> Tree:
        named: Tree = json.loads(json.dumps(value).replace("@", self.name))
        return named

    def project(self, release: int = 1) -> Tree:
        main = merge({"environment": {"NAMES": "self @"} | self.probe},
                     self.service)
        project = merge(self.top, {"services": {"@": main}})
        project["services"] = {
            name: merge({
                "image": IMAGE, "restart": "always",
                "environment": {"PROBE": name, "RELEASE": str(release)}}, own)
            for name, own in project["services"].items()}
        for service in project["services"].values():
            if service["restart"] is None:
                del service["restart"]
        return self._named(project)

    def names(self) -> list[str]:
        """What a pattern of the manual may call this case."""
        return [self.name, *self.parts]

    def further_files(self) -> dict[str, str]:
        return self._named(self.files)

    def keys(self) -> set[str]:
        """The keys that it uses, as DEFINITION.KEY of the JSON schema."""
        project = merge(self.project(), {"name": PROJECT})
        used = {"top." + key for key in project}
        for kind in ("service", "network", "volume", "secret", "config"):
            for entry in project.get(kind + "s", {}).values():
                used |= {f"{kind}.{key}" for key in entry}
                used |= {"deployment." + key for key in entry.get("deploy", {})}
        return used


def merge(base: Tree, more: Tree) -> Tree:
    return base | {
        key: merge(base[key], value)
        if isinstance(value, dict) and isinstance(base.get(key), dict)
        else value for key, value in more.items()}


def _case(name: str = "", *, top: Tree | None = None, use: str = "mixes",
          files: dict[str, str] | None = None, **keys: Any) -> Case:
    """Keys in upper case are variables of the probe."""
    return Case((name or next(iter(keys))).replace("_", "-"),
                {k: v for k, v in keys.items() if not k.isupper()},
                {k: v for k, v in keys.items() if k.isupper()},
                top or {}, files or {}, use)


def _each(use: str, **keys: Any) -> Iterator[Case]:
    return (_case(use=use, **{key: value}) for key, value in keys.items())


def _peer(**keys: Any) -> Tree:
    return {"services": {"@-peer": keys}}


def _entries(kind: str, use: str, base: Tree, **keys: Any) -> Iterator[Case]:
    """A case for each key of a top-level entry that the service uses."""
    uses: Tree = {
        "network": {"networks": ["@-network"]},
        "volume": {"volumes": ["@-volume:/seeded"], "KEEP": "/seeded",
                   "FILES": "/seeded /seeded/file"},
        "secret": {"secrets": ["@-secret"], "FILES": "/run/secrets/@-secret"},
        "config": {"configs": ["@-config"], "FILES": "/@-config"}}
    for key, value in keys.items():
        yield _case(f"{kind}-{key}", use=use, files={"@.txt": "text"},
                    **uses[kind],
                    top={kind + "s": {"@-" + kind: base | {key: value}}})


_LABELS = {"com.example.note": "x"}

CASES = [
    _case("plain", NAMES=f"self @ {PROJECT}-@-1 @.{PROJECT}_default"),
    # Keys that cannot hide each other's effects share a service.
    _case("passive", annotations=_LABELS, attach=False, cgroup="private",
          cpu_count=1, cpu_percent=50, expose=[8000], isolation="default",
          develop={"watch": [{"path": ".", "action": "rebuild"}]},
          labels=_LABELS, platform="linux/amd64", profiles=["on"],
          logging={"driver": "local", "options": {"max-size": "1m"}},
          pull_policy="always", userns_mode="host"),
    _case("tuning", cpu_shares=512, cpuset="0", mem_swappiness=10,
          oom_score_adj=500),
    _case("limits", pids_limit=100, shm_size="8m", mem_limit="100m", cpus=0.5,
          mem_reservation="80m", sysctls={"net.core.somaxconn": 99},
          ulimits={"nofile": {"soft": 500, "hard": 600}, "core": 4096}),
    _case("pids-zero", pids_limit=0),
    _case("greedy-child", mem_limit="64m", GREEDY="1", use="alone"),
    _case("rights", cap_add=["NET_ADMIN"], cap_drop=["CHOWN", "NET_RAW"],
          devices=["/dev/zero:/dev/nothing:r"], group_add=["staff", "77"],
          security_opt=["no-new-privileges:true", "seccomp:unconfined"]),
    _case("names", dns_opt=["attempts:1"], dns_search=["example.test"],
          domainname="example.test", extra_hosts=["other.test:192.0.2.1"],
          hostname="@-host", FULL_NAME="1"),
    _case("gateway", extra_hosts=["host.test:host-gateway"], PINGS="host.test",
          use="alone"),
    _case(stdin_open=True, INPUT="1", use="alone"),
    _case("one-address", top=_peer(), CALLS="@-peer", use="alone"),
    _case("dnsrr", COUNTS="@-peer", use="alone",
          top=_peer(deploy={"replicas": 3, "endpoint_mode": "dnsrr"})),
    *_each(
        "mixes", command="/probe 'a b' $$c", entrypoint=["/probe", "first"],
        environment={"A": "x y", "EMPTY": "", "NUMBER": 1.5, "UNSET": None,
                     "OUTER": "${OUTER:-none}", "PORT": "7",
                     "LATER": "${LATER:-none}", "IGNORED": "${IGNORED:-none}"},
        healthcheck={"test": "true", "interval": "10s"}, init=True,
        read_only=True, stop_signal="SIGUSR1", tty=True, user="app",
        working_dir="/made/here"),
    *_each("alone", scale=2, ipc="host",
           mac_address="02:00:00:00:00:01", uts="host"),
    *_each(
        "read", blkio_config={"weight": 300}, cgroup_parent="own",
        cpu_rt_period=1000, cpu_rt_runtime=100, credential_spec={"file": "x"},
        device_cgroup_rules=["c 1:3 r"], external_links=["elsewhere"],
        gpus="all", oom_kill_disable=True, pid="host", privileged=True,
        runtime="runc", storage_opt={"size": "1G"}),
    _case(build=".", image=founded.BUSYBOX, use="read"),
    _case("user-number", user="4321:50"),
    _case(cpu_quota=50000, cpu_period=100000, use="alone"),
    *(_case("swap-" + name, memswap_limit=limit, mem_limit="100m", use="alone")
      for name, limit in (("some", "150m"), ("none", "100m"), ("all", -1))),
    _case(container_name="@-given", NAMES="@-given"),
    _case(dns=[hosts.OPERATOR_IP]),
    _case("rights-dns", cap_add=["NET_ADMIN"], dns=[hosts.OPERATOR_IP],
          use="alone"),
    _case(env_file=["@.env"], files={"@.env": "B='q $x'\nC=\"a\\tb\" # c\n"}),
    _case(label_file=["@.labels"], files={"@.labels": "a=b\n"}),
    _case(extends={"file": "@-base.yaml", "service": "base"}, files={
        "@-base.yaml": "services: {base: {environment: [FROM=base]}}"}),
    _case("null-command", command=None, entrypoint=None, use="alone",
          extends={"file": "@-base.yaml", "service": "base"}, files={
              "@-base.yaml":
              "services: {base: {entrypoint: [/probe, a], command: [b]}}"}),
    _case("include", top={"include": ["@-more.yaml"], "version": "3"},
          volumes=["@:/seeded"], KEEP="/seeded", use="alone",
          files={"@-more.yaml": "volumes: {@: {}}"}),
    _case(image=IMAGE + "-volume", KEEP="/seeded", FILES="/seeded/file",
          use="alone"),
    _case(depends_on=["@-peer"], top=_peer(), NAMES="@-peer"),
    _case(links=["@-peer:@-link"], top=_peer(), NAMES="@-link"),
    _case(networks={"@": {"aliases": ["@-alias"]}}, NAMES="@-alias @-peer",
          top=_peer() | {"networks": {"@": {}}}),
    _case("network-none", network_mode="none", NAMES="localhost", use="alone"),
    _case("network-host", network_mode="host", NAMES="localhost", use="alone"),
    _case("network-service", network_mode="service:@-peer", top=_peer(),
          LISTEN="8001", NAMES="localhost", use="alone"),
    _case(use="alone", ports=[
        "7001:8000", "127.0.0.1:7002:8000", "8080:8000", "9090:8000",
        {"target": 8000, "published": 1883, "mode": "host"}]),
    _case("port-of-cluster", ports=["5050:8000"], use="read"),
    # Debian's Compose accepts hooks, but does not run them.
    *_each("read", post_start=[{"command": "true"}],
           pre_stop=[{"command": "true"}]),
    _case("restart-absent", restart=None, use="alone"),
    _case("restart-no", restart="no", use="alone"),
    _case("restart-on-failure", restart="on-failure", use="alone"),
    _case("restart-success", restart="on-failure", EXIT="0", use="alone"),
    _case("restart-unless", restart="unless-stopped", EXIT="0"),
    _case(stop_grace_period="4s", LINGER="9"),
    _case("lingering", LINGER="1"),
    _case(tmpfs=["/scratch:size=1m,mode=1777"], KEEP="/scratch"),
    _case("anonymous", volumes=["/seeded"], KEEP="/seeded"),
    _case("bind-host", volumes=["/srv/@:/data"], KEEP="/data", FILES="/data"),
    _case("bind-missing", volumes=["./@:/data"], KEEP="/data", use="alone"),
    _case("bind-files", volumes=["./@:/data:ro"], files={"@/a": "text"},
          FILES="/data /data/a"),
    _case("bind-writable", volumes=["./@:/data"], files={"@/a": "text"},
          KEEP="/data", FILES="/data/a", use="alone"),
    _case("bind-private", volumes=["./@.key:/key:ro"], files={"@.key": "text"},
          user="4321", FILES="/key", use="alone"),
    _case("bind-file", volumes=["./@.key:/key"], files={"@.key": "text"},
          CHMOD="/key", FILES="/key", use="alone"),
    _case("bind-import", files={"@/a": "text"}, KEEP="/data", use="alone",
          FILES="/data/a", volumes=[{"type": "bind", "source": "./@",
                                     "target": "/data", "x-import": True}]),
    _case("subpath", depends_on=["@-peer"], FILES="/part", use="alone",
          volumes=[{"type": "volume", "source": "@", "target": "/part",
                    "volume": {"subpath": "file"}}],
          top=_peer(volumes=["@:/seeded"]) | {"volumes": {"@": {}}}),
    _case("replicas-sharing", image=IMAGE + "-volume", scale=2, use="alone",
          volumes=["@:/data", "/more"], top={"volumes": {"@": {}}},
          KEEP="/seeded /more"),
    _case("bind-data", volumes=["./@:/seeded"], files={"@/a": "text"},
          image=IMAGE + "-volume", KEEP="/seeded", FILES="/seeded/a"),
    _case(volumes_from=["@-peer"], KEEP="/seeded", use="alone",
          top=_peer(volumes=["@:/seeded"]) | {"volumes": {"@": {}}}),
    _case("deploy-global", deploy={"mode": "global"}, use="alone"),
    _case(use="alone", deploy={
        "endpoint_mode": "vip", "replicas": 2, "labels": _LABELS,
        "rollback_config": {"order": "stop-first"},
        "update_config": {"order": "start-first"},
        "resources": {"limits": {"cpus": "0.5", "memory": "90m", "pids": 90}},
        "restart_policy": {"condition": "any"},
        "placement": {"constraints": ["node.platform.os == linux"]}}),
    *_entries("network", "alone", {
        "driver": "bridge", "attachable": True, "labels": _LABELS,
        "driver_opts": {"com.docker.network.driver.mtu": "1400"},
        "ipam": {"config": [{"subnet": "172.29.0.0/24"}]}}, name="@-net"),
    *_entries("network", "alone", {}, internal=True),
    *_entries("network", "read", {}, external=True, enable_ipv4=True,
              enable_ipv6=True),
    *_entries("volume", "mixes", {
        "driver": "local", "labels": _LABELS, "external": False},
        name="@-data"),
    *_entries("volume", "alone", {},
              driver_opts={"type": "tmpfs", "device": "tmpfs"}),
    *_entries("config", "alone", {}, content="a ${OUTER}"),
    *_entries("secret", "read", {"file": "@.txt"}, driver="x", driver_opts={}),
    *(case for kind in ("secret", "config") for case in (
        *_entries(kind, "mixes", {}, file="@.txt"),
        *_entries(kind, "alone", {}, environment="OUTER"),
        *_entries(kind, "read", {"file": "@.txt"}, name="n", external=False,
                  labels=_LABELS, template_driver="golang"))),
]


def combine(seed: int, pool: list[Case]) -> Case:
    """Merges up to six cases of the pool that have no key in common."""
    pool = [case for case in pool if case.use == "mixes"]
    mix = Case(f"seed-{seed}", {}, {}, {}, {}, "alone")
    for case in random.Random(seed).sample(pool, min(6, len(pool))):
        if (case.service | case.probe).keys() & (mix.service | mix.probe):
            continue
        mix = Case(mix.name, mix.service | case.service, mix.probe | case.probe,
                   merge(mix.top, case.top), mix.files | case.files, mix.use,
                   (*mix.parts, case.name))
    return mix

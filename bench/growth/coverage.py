"""Which commands and routes exist, and why the benchmark leaves some out."""

import pathlib
import re
import subprocess
from collections.abc import Iterable

from bench.growth.steps import Suite

# `./dev docs` writes this page from the lists that master and agent serve.
_REFERENCE = pathlib.Path("docs/reference/routes.md")

# For each reason, the operations, separated by commas. There are no patterns,
# because one would also excuse a later operation.
_LEFT_OUT = {
    "It sets up or removes one systemd host, whatever runs on the cluster": """
        mesos init, mesos join, mesos leave, master DELETE /hosts/*,
        master POST /join, master GET /join/authority, master POST /join/check,
        master GET /join/recovery, master POST /join/recovery,
        master POST /join/renew""",
    "It grows with the hosts, and only a cluster from `mesos init` has it": """
        mesos hosts, mesos keys, mesos label, mesos settings, master GET /hosts,
        master GET /join-tokens, master POST /join-tokens,
        master DELETE /join-tokens/*, master GET /ui/keys, master POST /ui/keys,
        master GET /ui/labels, master POST /ui/labels, master GET /ui/settings,
        master POST /ui/settings""",
    "It grows with the logs, but needs systemd hosts without a quorum": """
        mesos recover""",
    "It shows the members of one log, and needs a replica's certificate": """
        mesos log""",
    "It needs ZooKeeper, and makes an empty log": """
        mesos reinitialize""",
    "It checks one password, and makes or ends one token": """
        mesos login, master POST /ui/session, master DELETE /ui/session""",
    "It changes one small setting, of which a cluster has a few": """
        marathon PUT /v2/quorate/acme, marathon DELETE /v2/quorate/acme,
        marathon PUT /v2/quorate/floating-address,
        marathon DELETE /v2/quorate/floating-address,
        marathon PUT /v2/quorate/balancers/{name},
        marathon DELETE /v2/quorate/balancers/{name},
        master GET /logging/toggle, master DELETE /ui/alerts,
        master POST /ui/alerts, master PUT /ui/alerts,
        master PUT /ui/backup-schedule, master DELETE /ui/registries/*,
        master PUT /ui/registries/*, master SET_LOGGING_LEVEL,
        agent GET /logging/toggle, agent SET_LOGGING_LEVEL""",
    "Its answer is fixed, or is about one process": """
        master GET /, master GET /help/*, master GET /quorum/reach,
        master GET /registrar(1)/registry, master GET /ui/scrape,
        master GET /redirect, master GET /static/icon.svg,
        master GET /static/ui.css, master GET /static/ui.js, master GET /v2""",
    "It streams events or the bytes of one file or terminal": """
        marathon POST /v2/quorate/files{id},
        marathon GET /v2/quorate/files{id}/{name}, master GET /files/browse,
        master GET /files/download, master GET /files/read,
        master GET /token-hashes, master GET /ui/agent/files/browse,
        master GET /ui/agent/files/download, master GET /ui/agent/files/read,
        master GET /ui/events, master POST /ui/terminal,
        master POST /ui/terminal/input, master LIST_FILES, master READ_FILE,
        agent GET /files/browse, agent GET /files/download,
        agent GET /files/read, agent LIST_FILES, agent READ_FILE""",
    "It streams events after the answer of GET_STATE, which has a row": """
        master SUBSCRIBE""",
    "It carries other requests, which have rows of their own": """
        master GET /api/v1, master GET /api/v1/scheduler,
        master GET /ui/chronos/*, master GET /ui/marathon/*, agent POST /api/v1,
        agent POST /api/v1/executor""",
    "It acts on one nested container, as in the row of `mesos exec`": """
        master GET /tickets/exec, master GET /tickets/logs,
        agent ATTACH_CONTAINER_INPUT, agent ATTACH_CONTAINER_OUTPUT,
        agent KILL_CONTAINER, agent KILL_NESTED_CONTAINER,
        agent LAUNCH_CONTAINER, agent LAUNCH_NESTED_CONTAINER,
        agent LAUNCH_NESTED_CONTAINER_SESSION, agent REMOVE_CONTAINER,
        agent REMOVE_NESTED_CONTAINER, agent WAIT_CONTAINER,
        agent WAIT_NESTED_CONTAINER""",
    "It grows with one repository or image; see push_bench": """
        marathon POST /v2/quorate/sources{id}::deploy,
        marathon POST /v2/quorate/sources{id}::pause,
        marathon DELETE /v2/quorate/sources{id}::pause,
        marathon PUT /v2/quorate/sources{id}::report,
        marathon GET /v2/quorate/sources{id},
        marathon PUT /v2/quorate/sources{id},
        marathon DELETE /v2/quorate/sources{id}, master POST /hooks/*,
        master POST /images, master GET /images/*, master POST /images/*,
        master PUT /images/*, master GET /v2/*""",
    "It grows with one volume's data; see the benchmarks move and restore": """
        marathon DELETE /v2/quorate/transfers{id},
        marathon POST /v2/quorate/imports{id},
        marathon POST /v2/quorate/exports{id},
        marathon DELETE /v2/quorate/backup-schedules{id}""",
    "It changes one reservation or volume on one agent": """
        marathon POST /v2/quorate/volumes{id}::restore,
        marathon DELETE /v2/quorate/volumes{id},
        marathon POST /v2/quorate/named-volumes{id}::restore,
        marathon POST /v2/quorate/named-volumes{id}::expect,
        marathon DELETE /v2/quorate/volume-search,
        marathon DELETE /v2/quorate/volume-search{id},
        marathon PUT /v2/quorate/reservations/{name},
        marathon POST /v2/quorate/detach/{name}, master POST /create-volumes,
        master POST /destroy-volumes, master POST /reserve,
        master POST /unreserve, master CREATE_VOLUMES, master DESTROY_VOLUMES,
        master GROW_VOLUME, master RESERVE_RESOURCES, master SHRINK_VOLUME,
        master UNRESERVE_RESOURCES""",
    "It is another form of a request that has a row": """
        marathon POST /v2/groups, marathon PUT /v2/groups,
        marathon DELETE /v2/groups, marathon POST /v2/quorate/promote{id},
        marathon POST /v2/quorate/rebalance,
        marathon POST /v2/quorate/rebalance{id},
        marathon GET /v2/quorate/drains/{name},
        marathon PUT /v2/quorate/drains/{name},
        marathon DELETE /v2/quorate/drains/{name},
        marathon POST /v2/quorate/images{id},
        marathon POST /v2/quorate/transfers,
        marathon PUT /v2/quorate/projects{id},
        marathon POST /v2/quorate/rollback{id}, master POST /maintenance/drains,
        master DRAIN_AGENT,
        master REMOVE_QUOTA, master SET_QUOTA, master START_MAINTENANCE,
        master STOP_MAINTENANCE, master TEARDOWN,
        master UPDATE_MAINTENANCE_SCHEDULE, chronos PUT /iso8601,
        chronos PUT /dependency""",
    "It needs an ACME server": """
        marathon GET /v2/quorate/certificates/bundle""",
    "It ends or renews one operation": """
        marathon DELETE /v2/quorate/rebalance,
        marathon DELETE /v2/quorate/rebalance{id},
        marathon DELETE /v2/quorate/operations,
        marathon DELETE /v2/quorate/operations{id},
        marathon POST /v2/quorate/leases{id},
        master DELETE /maintenance/drains""",
    "It ends a server, and so the measurement; see marathon_failover": """
        marathon DELETE /v2/leader""",
}


def _commands(mesos: pathlib.Path) -> list[str]:
    """The help has a line for each row of the table of commands."""
    text = subprocess.check_output([mesos, "--help"], text=True)
    return re.findall(r"^  ([a-z-]+) ", text.split("\nflags\n")[0], re.M)


def operations(binaries: pathlib.Path) -> list[str]:
    """Such as "mesos ps", "marathon GET /v2/apps" and "agent GET_STATE"."""
    found = ["mesos " + name for name in _commands(binaries / "prod/mesos")]
    found += subprocess.check_output([binaries / "bench/growth/routes"],
                                     text=True).splitlines()
    for server, table in re.findall(r"<!-- begin (\w+) \w+ -->(.*?)<!-- end",
                                    _REFERENCE.read_text(), re.S):
        # A route that takes any method is used with GET.
        found += [f"{server} {'GET ' if name[0] == '/' else ''}{name}"
                  for name in re.findall(r"^\| `(.+?)` ", table, re.M)]
    return found


def left_out() -> dict[str, str]:
    """The reason for each operation that has one."""
    return {each.strip(): reason for reason, text in _LEFT_OUT.items()
            for each in text.split(",")}


def gaps(existing: list[str], suites: Iterable[Suite]) -> list[str]:
    """Describes what has neither a row nor a reason, and what is stale."""
    known = {each for suite in suites for step in suite.steps
             for each in step.covers} | set(left_out())
    return [
        *(f"{each} is not measured; add a step to bench/growth/suites.py, or "
          "a reason to bench/growth/coverage.py"
          for each in existing if each not in known),
        *(f"bench/growth names {each}, which does not exist; remove it"
          for each in sorted(known - set(existing)))]

"""Which commands and routes exist, and why the benchmark leaves some out."""

import fnmatch
import pathlib
import re
import subprocess
from collections.abc import Iterable

from bench.growth.steps import Suite

# `./dev docs` writes this page from the lists that master and agent serve.
_REFERENCE = pathlib.Path("docs/reference/routes.md")

# For each reason, the operations as patterns for fnmatch, separated by commas.
_LEFT_OUT = {
    "It sets up or removes one systemd host, whatever runs on the cluster": """
        mesos init, mesos join, mesos leave, mesos hosts, mesos keys,
        master * /join*, master * /hosts*, master * /ui/keys""",
    "It grows only with the hosts that `mesos init` and `join` set up": """
        mesos label, mesos settings, master * /ui/labels,
        master * /ui/settings""",
    "It replaces a log with the state that `mesos backup` reads": """
        mesos restore, mesos recover, mesos reinitialize""",
    "It changes one small setting, of which a cluster has a few": """
        marathon PUT /v2/quorate/acme, marathon DELETE /v2/quorate/acme,
        marathon * /v2/quorate/floating-address,
        marathon * /v2/quorate/balancers/{name}, master [!G]* /ui/alerts,
        master PUT /ui/backup-schedule, master * /ui/registries/[*],
        master [!G]* /ui/session, mesos login, * SET_LOGGING_LEVEL,
        * /logging/toggle""",
    "Its answer is fixed, or is about one process": """
        master GET /, master GET /static/*, master GET /help/[*],
        master * /redirect, master * /registrar*, master GET /v2,
        master GET /quorum/reach, master GET /ui/scrape, mesos log""",
    "It streams events or the bytes of one file or terminal": """
        * /files/browse, * /files/download, * /files/read, * LIST_FILES,
        * READ_FILE, master * /ui/agent/files/*, master * /ui/terminal*,
        master GET /ui/events, master GET /token-hashes, master SUBSCRIBE,
        marathon * /v2/quorate/files{id}*""",
    "It carries other requests, which have rows of their own": """
        * /api/v1*, master * /ui/chronos/[*], master * /ui/marathon/[*]""",
    "It acts on one nested container, as in the row of `mesos exec`": """
        agent *_CONTAINER, agent *_CONTAINER_SESSION, agent ATTACH_*,
        master GET /tickets/*""",
    "It grows with one repository or image; see push_bench": """
        marathon * /v2/quorate/sources{id}*, master * /hooks/[*],
        master * /images*, master GET /v2/[*]""",
    "It grows with one volume's data; see the benchmarks move and restore": """
        mesos replace, marathon * /v2/quorate/replicas{id}::replace,
        marathon POST /v2/quorate/transfers*,
        marathon DELETE /v2/quorate/transfers{id},
        marathon * /v2/quorate/??ports{id},
        marathon * */backup-schedules{id}""",
    "It changes one reservation or volume on one agent": """
        master * /*reserve, master * /*-volumes, master *RESERVE_RESOURCES,
        master *_VOLUME, master *_VOLUMES, marathon * */reservations/{name},
        marathon * */detach/{name}, marathon * */volume-search*,
        marathon POST /v2/quorate/volumes{id}::restore,
        marathon DELETE /v2/quorate/volumes{id},
        marathon POST /v2/quorate/named-volumes{id}::*""",
    "It is another form of a request that has a row": """
        master TEARDOWN, master SET_QUOTA, master REMOVE_QUOTA,
        master ST*_MAINTENANCE, master UPDATE_MAINTENANCE_SCHEDULE,
        marathon [PD]* /v2/groups, chronos PUT /iso8601,
        chronos PUT /dependency, marathon PUT /v2/quorate/projects{id},
        marathon POST /v2/quorate/projects{id}::*,
        marathon POST /v2/quorate/images{id}, marathon POST */host-paths{id},
        marathon POST */rollback{id}, marathon POST */promote{id},
        marathon POST */rebalance*, marathon * */drains/{name},
        master POST /maintenance/drains, master DRAIN_AGENT,
        master POST /maintenance/schedule""",
    "It needs an ACME server": "marathon GET /v2/quorate/certificates/bundle",
    "It ends or renews one operation": """
        marathon DELETE */operations*, marathon DELETE */rebalance*,
        master DELETE /maintenance/drains, marathon POST */leases{id}""",
    "It ends a server, and so the measurement; see the benchmark scale": """
        marathon DELETE /v2/leader, master POST /machine/*,
        master MARK_AGENT_GONE""",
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


def _patterns() -> dict[str, str]:
    return {each.strip(): reason for reason, text in _LEFT_OUT.items()
            for each in text.split(",")}


def left_out(existing: Iterable[str]) -> dict[str, str]:
    """The reason for each operation that has one."""
    patterns = _patterns()
    return {each: reason for each in existing
            for pattern, reason in patterns.items()
            if fnmatch.fnmatchcase(each, pattern)}


def gaps(existing: list[str], suites: Iterable[Suite]) -> list[str]:
    """Describes what has neither a row nor a reason, and what is stale."""
    covered = {step.covers for suite in suites for step in suite.steps} - {""}
    known = covered | set(left_out(existing))
    return [
        *(f"{each} is not measured; add a step to bench/growth/suites.py, or "
          "a reason to bench/growth/coverage.py"
          for each in existing if each not in known),
        *(f"bench/growth names {each}, which does not exist; remove it"
          for each in sorted(covered - set(existing))
          + [each for each in _patterns()
             if not any(fnmatch.fnmatchcase(name, each) for name in existing)])]

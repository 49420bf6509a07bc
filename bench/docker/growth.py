"""Measures the daemons of one host while it deploys and runs jobs.

Each deployment changes a secret. Ended containers' files are kept for a minute
instead of a week, because the run stands for years.
"""

import concurrent.futures
import json
import subprocess
import sys
import time

from prod.e2e.packages import founded, machine

DAEMONS = ("mesos-master", "mesos-agent", "marathon", "chronos",
           "marathon-haproxy")
SETTLING_SECONDS = 150
# A deployment mostly waits for its verification, so several run at once.
PROJECTS = 20
MAX_FAILURES = 20


def _sizes(host: machine.Machine) -> dict[str, float]:
    sizes = {}
    for daemon in DAEMONS:
        memory, disk = host.run(f"""
            pid=$(systemctl show --value -p MainPID {daemon})
            grep ^RssAnon: /proc/$pid/status | tr -dc '0-9\\n'
            du -skx /var/lib/{daemon}/ | cut -f1""").split()
        sizes[f"{daemon}, anonymous memory"] = int(memory) / 1024
        sizes[f"{daemon}, disk"] = int(disk) / 1024
    return sizes


def _processes(host: machine.Machine) -> str:
    return host.run("systemctl show -p Id -p MainPID " + " ".join(DAEMONS))


def _use(host: machine.Machine, numbers: range, failed: list[int]) -> None:
    """Adds to `failed`, because a few failures must not cost the figures."""
    def use(project: int) -> None:
        for number in numbers[project::PROJECTS]:
            if len(failed) > MAX_FAILURES:
                sys.exit(f"more than {MAX_FAILURES} deployments or runs failed")
            try:
                host.run(f"""cd shop{project} && KEY={number} mesos deploy . &&
                             mesos run report@shop{project}""")
            except (machine.CommandError, subprocess.TimeoutExpired) as error:
                print(error, file=sys.stderr)
                failed.append(number)
            if number % 100 == 0:
                print(time.strftime("%X"), "reached", number, file=sys.stderr)

    with concurrent.futures.ThreadPoolExecutor(PROJECTS) as pool:
        list(pool.map(use, range(PROJECTS)))


def measure(counts: list[int]) -> None:
    """Prints a column for each of the ascending `counts`."""
    service: dict[str, object] = {
        "image": founded.BUSYBOX, "init": True, "secrets": ["key"]}
    project: dict[str, dict[str, dict[str, object]]] = {
        "services": {
            "web": {**service, "command": "sleep 1000000"},
            "report": {**service, "command": "true",
                       "x-schedule": "0 3 1 1 *"}},
        "secrets": {"key": {"environment": "KEY"}}}
    columns = []
    failed: list[int] = []
    with founded.Site() as site:
        (host,) = site.found()
        host.run("""echo 1mins >/etc/mesos-agent/gc_delay
                    systemctl restart mesos-agent""")
        founded.write(host, {f"shop{each}/compose.yaml": json.dumps(project)
                             for each in range(PROJECTS)})
        processes = _processes(host)
        print(f"at first: {_sizes(host)}", file=sys.stderr)
        for done, count in zip([0, *counts], counts):
            _use(host, range(done, count), failed)
            time.sleep(SETTLING_SECONDS)
            if _processes(host) != processes:
                sys.exit("a daemon has restarted, so its size means nothing")
            columns.append(_sizes(host))
            print(f"after {count}: {columns[-1]}", file=sys.stderr)
    print("| MiB after |", *(f"{count} |" for count in counts), "ratio |")
    print("|---" * (len(counts) + 2) + "|")
    for row, first in columns[0].items():
        print(f"| {row} |", *(f"{each[row]:.1f} |" for each in columns),
              f"{columns[-1][row] / first:.2f} |")
    if failed:
        sys.exit(f"{len(failed)} of these deployments or runs failed")

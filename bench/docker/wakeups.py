"""Lists what each program of an empty host from `mesos init` costs.

A wake-up is a voluntary context switch of a thread. Programs that start and
end during the measurement count only in the CPU time of their parents.
"""

import collections
import os
import time

from prod.e2e.packages import founded, machine

SETTLING_SECONDS = 30
# Prints a program, a counter and a part of its value in each line.
_COUNTERS = """cd /proc; for pid in [0-9]*; do
  [ $pid != $$ ] && path=$(readlink $pid/exe) || continue
  awk -v name=${path##*/} '
    /^(voluntary_ctxt_switches|Pss|Pss_Anon):/ { print name, $1, $2 }
    FILENAME ~ /schedstat/ { print name, "nanoseconds", $1 }
    FILENAME ~ "/stat$" { sub(/.*\\) /, ""); print name, "ticks", $14 + $15 }
    ' $pid/task/*/{status,schedstat} $pid/{stat,smaps_rollup} || [ ! -e $pid ]
done"""


def _read(host: machine.Machine) -> collections.Counter[tuple[str, str]]:
    counters: collections.Counter[tuple[str, str]] = collections.Counter()
    for name, counter, value in map(
            str.split, host.run(_COUNTERS).splitlines()):
        counters[name, counter] += int(value)
        counters["total", counter] += int(value)
    return counters


def report(host: machine.Machine, seconds: float) -> None:
    before, began = _read(host), time.monotonic()
    time.sleep(seconds)
    after, seconds = _read(host), time.monotonic() - began
    used = after - before
    print("| program | wake-ups, 1/s | CPU, % | PSS, MiB | anonymous, MiB |")
    print("|---" * 5 + "|")
    for name in sorted({name for name, _ in after}):
        cpu = (used[name, "nanoseconds"] / 1e9
               + used[name, "ticks"] / os.sysconf("SC_CLK_TCK"))
        print(f"| {name}",
              f"| {used[name, 'voluntary_ctxt_switches:'] / seconds:.1f}",
              f"| {100 * cpu / seconds:.3f} | {after[name, 'Pss:'] / 1024:.1f}",
              f"| {after[name, 'Pss_Anon:'] / 1024:.1f} |")


def measure(seconds: float) -> None:
    with founded.Site() as site:
        (host,) = site.found()
        time.sleep(SETTLING_SECONDS)
        report(host, seconds)

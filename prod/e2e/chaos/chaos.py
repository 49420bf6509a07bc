"""Disturbs a cluster of systemd hosts while clients use it.

It prints the failed requests and the outage for each kind of event. It fails
on a lost row, a false exit status, a leak, or a cluster that does not recover.
The seed fixes the events, but not the timing. It needs root.
"""

import argparse
import itertools
import os
import random
import sys
import tempfile
import time
from collections.abc import Iterator

from prod.e2e.chaos import clients, events, leaks, report
from prod.e2e.chaos.cluster import Cluster, say
from prod.e2e.packages import debian_trees, founded, postgres, support


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev chaos", description=__doc__)
    parser.add_argument("--minutes", type=float, default=10,
                        help="no event begins after this time (default: 10)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--only", nargs="+", choices=list(events.EVENTS),
                        default=list(events.EVENTS), help="the kinds of event")
    flags = parser.parse_args()
    if not flags.minutes > 0:
        parser.error("--minutes must be more than 0")
    if os.geteuid() != 0:
        parser.error("the test hosts need root; use sudo")
    return flags


def draw_kinds(kinds: list[str], seed: int) -> Iterator[str]:
    """Each kind has its turn before any is repeated."""
    draw = random.Random(seed)
    while True:
        yield from draw.sample(kinds, len(kinds))


def disturb(cluster: Cluster, flags: argparse.Namespace) -> None:
    traffic = clients.Traffic()
    run = events.Run(cluster, traffic)
    deadline = time.monotonic() + 60 * flags.minutes
    try:
        with traffic:
            cluster.add_clients(traffic)
            for number, kind in enumerate(itertools.takewhile(
                    lambda _: time.monotonic() < deadline,
                    draw_kinds(flags.only, flags.seed))):
                events.EVENTS[kind](
                    run, random.Random(f"{flags.seed} {number}"))
    finally:
        print(report.table(traffic.samples, run.events))
        if run.replacements:
            print("A dead host's instances ran elsewhere after",
                  ", ".join(f"{each:.1f}" for each in run.replacements), "s.")
        if run.alerts:
            print("A power cut reached the webhook after",
                  ", ".join(f"{each:.1f}" for each in run.alerts), "s.")
    cluster.await_sound()
    for database in cluster.databases:
        assert database.acknowledged, f"the {database.name} took no row"
        print(f"The {database.name} has all {len(database.acknowledged)} "
              "acknowledged rows.")


def exercise(cluster: Cluster, flags: argparse.Namespace) -> None:
    def inventory() -> set[str]:
        return set().union(*map(leaks.inventory, cluster.hosts))

    def check_nothing_is_left() -> None:
        left = sorted(inventory() - before)
        assert not left, "these have leaked:\n" + "\n".join(left)

    support.eventually(lambda: cluster.mesos("status"))
    before = inventory()
    say("deploying")
    cluster.set_up()
    leaks.check_listings_work(inventory() - before)
    disturb(cluster, flags)
    cluster.tear_down()
    support.eventually(check_nothing_is_left, 120)


def main() -> None:
    flags = parse()
    logs = os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR") or tempfile.mkdtemp(
        prefix="quorate-chaos-")
    os.environ["TEST_UNDECLARED_OUTPUTS_DIR"] = logs
    say(f"seed {flags.seed}; the hosts' journals go to {logs}")
    layers = founded.layers("keepalived")
    image = debian_trees.site_image().read_bytes()
    patroni = postgres.layer()
    say("founding the cluster")
    with founded.Site(layers) as site:
        try:
            exercise(Cluster(site, image, patroni), flags)
        except (AssertionError, OSError) as error:
            sys.exit(f"FAILED with --seed={flags.seed}: {error}")
    print("PASSED: no lost row, no false exit status and no leak.")


if __name__ == "__main__":
    main()

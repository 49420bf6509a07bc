"""What happens to the cluster. Each event begins and ends with a sound one.

To add an event, write a function and list it in EVENTS.
"""

import contextlib
import random
import re
import time
from collections.abc import Callable, Iterator

from prod.e2e.chaos import clients, report
from prod.e2e.chaos.cluster import IMAGE, REPLICAS, REPOSITORY, Cluster, say
from prod.e2e.chaos.database import Database
from prod.e2e.harness.client import ANY_FAILURE
from prod.e2e.packages import postgres
from prod.e2e.packages.machine import Machine
from prod.e2e.packages.support import eventually


class Run:
    def __init__(self, cluster: Cluster, traffic: clients.Traffic) -> None:
        self.cluster = cluster
        self.events: list[report.Event] = []
        # The seconds until a dead host's instances ran elsewhere.
        self.replacements: list[float] = []
        # The seconds from a power cut to its message at the webhook.
        self.alerts: list[float] = []
        self._traffic = traffic

    @contextlib.contextmanager
    def phase(self, kind: str, subject: object = "") -> Iterator[None]:
        say(f"{kind}: {subject}")
        began = time.monotonic()
        try:
            yield
            time.sleep(clients.TIMEOUT)
        finally:
            self.events.append(report.Event(kind, began, time.monotonic()))
            self._say_failures(self.events[-1])

    def _say_failures(self, event: report.Event) -> None:
        for samples in report.by_client(self._traffic.samples, event).values():
            if failed := [sample for sample in samples if sample.error]:
                first, last = failed[0], failed[-1]
                say(f"  {first.client}: {len(failed)} failed from "
                    f"{first.began - event.began:.1f} to "
                    f"{last.began - event.began:.1f} s, first at "
                    f"{first.address} with {first.error}")


def deploy(run: Run, draw: random.Random) -> None:
    cluster = run.cluster
    services = draw.sample(sorted(REPLICAS), draw.randint(1, len(REPLICAS)))
    with run.phase("deployment", ", ".join(services)):
        cluster.versions.update(dict.fromkeys(services, f"v{len(run.events)}"))
        cluster.deploy()
        cluster.check_answers()
        cluster.await_sound()


def deploy_broken(run: Run, draw: random.Random) -> None:
    cluster = run.cluster
    service = draw.choice(["api", "plain"])
    with run.phase("broken deployment", service):
        cluster.deploy(ANY_FAILURE, **{service: "broken"})
        cluster.await_sound()


def upgrade_database(run: Run, _: random.Random) -> None:
    cluster = run.cluster
    with run.phase("deployment of the database"):
        cluster.versions["postgres"] = f"v{len(run.events)}"
        cluster.deploy()
        cluster.await_sound()


def _check_restored(cluster: Cluster, image: str, rows: set[str]) -> None:
    cluster.mesos("deploy shop/trial.yaml", IMAGE=image)
    trial, ip = Database("restored backup", 5434), cluster.balancers()[0]
    damage = eventually(lambda: trial.damage(ip, rows))
    assert not damage, damage
    trial.run(ip, "pg_amcheck", "--install-missing", "--heapallindexed")
    cluster.mesos("delete --group /trial")
    eventually(lambda: cluster.mesos("volume delete /trial/rows"))


def back_up(run: Run, draw: random.Random) -> None:
    """Backs both databases up, and tries the backups under another name."""
    cluster = run.cluster
    volumes = "/shop/rows", f"/shop/postgres-{draw.randint(1, 3)}"
    for database, volume, image in zip(cluster.databases, volumes,
                                       (IMAGE, postgres.IMAGE)):
        with run.phase("backup", volume):
            rows = set(database.acknowledged)
            cluster.mesos("volume backup", volume, f"--repository={REPOSITORY}",
                          "--secret=backups/password")
            cluster.mesos("volume restore", volume, "--backup=latest",
                          "--as=/trial/rows")
            _check_restored(cluster, image, rows)
    cluster.await_sound()


def rotate_keys(run: Run, draw: random.Random) -> None:
    with run.phase("new keys"):
        run.cluster.mesos("keys rotate")
        run.cluster.read_keys()
    run.cluster.await_sound()


def change_settings(run: Run, draw: random.Random) -> None:
    number = draw.randint(1000, 9999)
    with run.phase("new settings"):
        run.cluster.mesos(
            f"settings set agent.gc_delay={number}mins "
            f"haproxy.max_connections={number} master.cluster=c{number} "
            f"marathon.max_running_deployments={number}")
    run.cluster.await_sound()


def _draw_host(cluster: Cluster, draw: random.Random) -> Machine:
    """Half of the draws aim at the database's primary."""
    primary = eventually(cluster.primary)
    say(f"the primary is on {primary}")
    return draw.choice([primary, draw.choice(cluster.hosts)])


def drain(run: Run, draw: random.Random) -> None:
    cluster = run.cluster
    host = _draw_host(cluster, draw)
    command = "drain " + cluster.site.ip(host)
    with run.phase("drain", host):
        cluster.mesos(command + draw.choice(["", " --move_volumes"]))
        left = cluster.running(host)
        assert not left, f"the drain has succeeded, and left {dict(left)}"
        cluster.mesos(command, "--reactivate")
        cluster.mesos("rebalance")
        cluster.await_sound()


def _await_replacements(cluster: Cluster) -> None:
    def check() -> None:
        found = cluster.running(*set(cluster.hosts) - cluster.away)
        assert found == REPLICAS, f"the other hosts run {dict(found)}"

    eventually(check)


def _stay_away(cluster: Cluster, host: Machine, draw: random.Random) -> None:
    time.sleep(draw.uniform(15, 30))

    def check_that_failures_are_listed() -> None:
        status = cluster.mesos("status", status=ANY_FAILURE)
        assert f"the agent on {host.name} does not" in status, status
        try:
            cluster.databases[0].run(cluster.balancers()[0], "pg_isready")
        except (AssertionError, OSError):
            assert "/shop/db is down" in status, status

    eventually(check_that_failures_are_listed, 15)


def _await_all_resolved(cluster: Cluster) -> None:
    """A host that fails again before this gets no new message."""
    def check() -> None:
        text = "".join(each.text for each in cluster.webhook.since(0))
        last = {host: state for state, host
                in re.findall(r"\[(\w+)\] the agent on (\w+)", text)}
        assert set(last.values()) <= {"resolved"}, f"the webhook has {last}"

    eventually(check)


def _boot(run: Run, host: Machine) -> None:
    cluster = run.cluster
    # These connections ended when the host went down, and no client has used
    # them since. The next request would report that as a failure of the boot.
    for database in cluster.databases:
        database.disconnect(cluster.site.ip(host))
    with run.phase("boot", host):
        cluster.site.power_on(host)
        _take_back(cluster, host)


def _take_back(cluster: Cluster, host: Machine) -> None:
    """Clients return when an outside balancer would send them."""
    if host in cluster.masters:
        eventually(lambda: clients.check_balancer(cluster.site.ip(host)))
    cluster.away.remove(host)
    cluster.await_sound()
    cluster.mesos("rebalance")
    cluster.await_sound()


def shut_down(run: Run, draw: random.Random) -> None:
    cluster = run.cluster
    host = _draw_host(cluster, draw)
    with run.phase("shutdown", host):
        cluster.away.add(host)
        cluster.site.shut_down(host)
        _await_replacements(cluster)
        _stay_away(cluster, host, draw)
    _boot(run, host)


def cut_power(run: Run, draw: random.Random) -> None:
    cluster = run.cluster
    host = _draw_host(cluster, draw)
    _await_all_resolved(cluster)
    had_instances = bool(cluster.running(host))
    with run.phase("power cut", host):
        began = time.monotonic()
        cluster.away.add(host)
        cluster.site.cut_power(host)
        _await_replacements(cluster)
        if had_instances:
            run.replacements.append(time.monotonic() - began)
        run.alerts.append(eventually(lambda: cluster.webhook.first(
            "[critical] the agent on " + host.name, began)).time - began)
        _stay_away(cluster, host, draw)
    _boot(run, host)


def break_link(run: Run, draw: random.Random) -> None:
    network = run.cluster.site.network
    one, other = (network.hosts[host.name]
                  for host in draw.sample(run.cluster.hosts, 2))
    with run.phase("broken link", f"{one} and {other}"):
        network.cut([one], [other])
        time.sleep(draw.uniform(10, 40))
    with run.phase("healing"):
        network.heal()
        run.cluster.await_sound()


def partition(run: Run, draw: random.Random) -> None:
    cluster = run.cluster
    network = cluster.site.network
    host = _draw_host(cluster, draw)
    with run.phase("partition", host):
        cluster.away.add(host)
        network.isolate(network.hosts[host.name])
        _await_replacements(cluster)
        _stay_away(cluster, host, draw)
    with run.phase("healing"):
        network.heal()
        _take_back(cluster, host)


def crash_without_masters(run: Run, draw: random.Random) -> None:
    cluster = run.cluster
    host = draw.choice(
        [each for each in cluster.hosts if cluster.running(each)["api"]])
    with run.phase("crash without masters", host):
        for master in cluster.masters:
            master.run("systemctl stop mesos-master")
        host.run("kill -KILL $(pgrep -of '^python3 /server.py api')")
        _await_replacements(cluster)
        cluster.mesos("status", status=ANY_FAILURE)
        for master in cluster.masters:
            master.run("systemctl start --no-block mesos-master")
        cluster.await_sound()


def slow_hosts(run: Run, draw: random.Random) -> None:
    cluster = run.cluster
    hosts = draw.sample(cluster.hosts, draw.choice([1, len(cluster.hosts)]))
    with run.phase("slow hosts", hosts), contextlib.ExitStack() as limits:
        for host in hosts:
            limits.callback(host.limit_cpu, None)
            host.limit_cpu(1 / 25)
        time.sleep(draw.uniform(20, 60))
    with run.phase("return of the CPU"):
        cluster.await_sound()
        cluster.mesos("rebalance")
        cluster.await_sound()


EVENTS: dict[str, Callable[[Run, random.Random], None]] = {
    event.__name__: event for event in (
        deploy, deploy_broken, upgrade_database, back_up, drain, shut_down,
        rotate_keys, change_settings, slow_hosts,
        cut_power, break_link, partition, crash_without_masters)}

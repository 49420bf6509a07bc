"""A highly available cluster on this machine: masters, agents, Marathon,
Chronos, HAProxy, DNS and, if asked for, a real ZooKeeper, each a process of its
own, all on the loopback address.

As a program, run from the repository's root as `python3 -m prod.local.cluster`,
it is `./dev up` and `./dev down`. As a library:

    cluster = LocalCluster(folder, binaries, Layout(masters=3, agents=2))
    cluster.up()
    leader = cluster.leader()
    cluster.masters[leader].signal(signal.SIGKILL)
    cluster.await_leader(30)
    cluster.down()

Everything it writes is in one folder; the data in it stays until `wipe`.
"""

import argparse
import contextlib
import dataclasses
import fcntl
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

from prod.local import (cgroups, demo, frameworks, network, processes,
                        security, welcome, zookeeper)

HOST = zookeeper.HOST
BINARIES = ("mesos-master", "mesos-agent", "mesos-executor", "mesos-execute",
            "mesos-log", "mesos")
# Programs that an agent starts for some tasks; copied if they were built.
AGENT_PROGRAMS = ("mesos-containerizer", "mesos-fetcher", "mesos-unpack",
                  "mesos-init", "mesos-resolver")
# How long `down` waits after TERM.
GRACE = 5
# How long `up` waits for ZooKeeper, for a leader, and for the agents.
START_SECONDS = 60
POLL_SECONDS = 0.1
MEMORY = pathlib.Path("/dev/shm")


class ClusterError(Exception):
    """What went wrong, in words for the person who ran the command."""


@dataclasses.dataclass(frozen=True)
class Layout:
    """How many of each, and where.

    Masters and agents alternate from base_port on, so that the first agent
    has the port 5051, where people expect it.
    """

    masters: int = 3
    agents: int = 2
    # Who elects the leader: a ZooKeeper, or else the masters themselves.
    zookeeper: bool = False
    base_port: int = 5050
    zk_port: int = 2181
    # Further flags for every master, every agent.
    master_flags: tuple = ()
    agent_flags: tuple = ()
    # What each agent offers besides its ports.
    agent_resources: str = "cpus:2;mem:1024;disk:4096"
    # 0 leaves the framework out.
    marathon_port: int = 8080
    chronos_port: int = 4400
    haproxy_port: int = 8000
    # TLS, authentication and ACLs on every port but HAProxy's.
    secure: bool = False
    dns_port: int = 53 if os.geteuid() == 0 else 8053
    # As --forwarders of marathon-dns; empty for this machine's name servers.
    dns_forwarders: str = ""
    # Moves the agents' ports away from that of an installed agent.
    agent_port_offset: int = 0
    # Whether a cluster that is not `secure` stores secrets too.
    secrets: bool = False

    @property
    def quorum(self):
        return self.masters // 2 + 1

    @property
    def url(self):
        """What agents and frameworks take as --master."""
        if self.zookeeper:
            return "zk://%s:%d/mesos" % (HOST, self.zk_port)
        return ",".join("%s:%d" % (HOST, self.master_port(i))
                        for i in range(self.masters))

    def master_port(self, index):
        return self.base_port + 2 * index

    def agent_port(self, index):
        return self.base_port + self.agent_port_offset + 2 * index + 1


def say(text):
    print(text, flush=True)


def task_ports(index, folder):
    """The first and the last port that the agent in `folder` offers.

    The ranges count down, because from 32768 on the kernel picks the source
    ports of connections. An agent refuses to change its resources, so one that
    an earlier release has started keeps its range.
    """
    marker = folder / "low-ports"
    if index == 0 or ((folder / "work").exists() and not marker.exists()):
        return 31000 + 1000 * index, 31999 + 1000 * index
    folder.mkdir(parents=True, exist_ok=True)
    marker.touch()
    return 31000 - 250 * index, 31249 - 250 * index


def port_is_free(port, host=HOST):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((host, port))
            return True
        except OSError:
            return False


def get_json(port, path, access=security.Plain()):
    """The answer's body, or None: not there, not ready, or a redirect."""
    try:
        return json.loads(access.get(port, path) or "")
    except ValueError:
        return None


def mounts_below(folder: pathlib.Path, table: bytes) -> list[str]:
    """The mount points in `folder`, latest first. `table` is in the format of
    /proc/self/mounts, which writes a space as \\040."""
    points = [
        os.fsdecode(re.sub(rb"\\([0-7]{3})", lambda m: bytes([int(m[1], 8)]),
                           line.split()[1]))
        for line in table.splitlines()
    ]
    return [p for p in reversed(points) if p.startswith("%s/" % folder)]


def unmount_below(*folders: pathlib.Path) -> None:
    table = pathlib.Path("/proc/self/mounts").read_bytes()
    for folder in folders:
        for point in mounts_below(folder, table):
            subprocess.run(["umount", "-n", "-l", point], check=True)


class LocalCluster:
    """See the top of the file. Processes are told apart by index, from 0."""

    def __init__(self, folder, binaries, layout, report=say,
                 with_frameworks=()):
        """`binaries` is a folder with all of BINARIES, and with the programs
        that `with_frameworks` names; they are copied."""
        self.folder = pathlib.Path(folder).resolve()
        self.layout = layout
        self._source = pathlib.Path(binaries) if binaries else None
        self._report = report
        self.bin = self.folder / "bin"
        self.zookeeper = zookeeper.Server(
            "zookeeper", self.folder / "zookeeper", layout.zk_port)
        self.masters = [
            self._process("master%d" % (i + 1)) for i in range(layout.masters)
        ]
        self.agents = [
            self._process("agent%d" % (i + 1)) for i in range(layout.agents)
        ]
        self.access = (security.Secure(self.folder / "security")
                       if layout.secure
                       else security.PlainWithSecrets(self.folder / "security")
                       if layout.secrets else security.Plain())
        ports = {name: getattr(layout, name + "_port")
                 for name in with_frameworks if name in frameworks.READY_PATHS}
        self.frameworks = [
            frameworks.Framework(name, self.folder / name, port, self.access)
            for name, port in ports.items() if port
        ]
        if (frameworks.LOAD_BALANCER in with_frameworks
                and layout.haproxy_port and ports.get("marathon")):
            self.frameworks.append(frameworks.LoadBalancer(
                self.folder / "haproxy", layout.haproxy_port,
                layout.marathon_port, self.access))
        self._dns_flags = []
        if (frameworks.NAME_SERVER in with_frameworks
                and layout.dns_port and ports.get("marathon")):
            self.frameworks.append(frameworks.NameServer(
                self.folder / "dns", layout.dns_port, layout.marathon_port,
                self.access, layout.dns_forwarders))
            self._dns_flags = self.frameworks[-1].agent_flags()

    def _process(self, name):
        return processes.Process(name, self.folder / name)

    def processes(self):
        first = [self.zookeeper] if self.layout.zookeeper else []
        return [*first, *self.masters, *self.agents, *self.frameworks]

    # Starting.

    def up(self):
        """Starts what does not run and waits until the cluster is whole.

        Returns the index of the leading master. Raises ClusterError.
        """
        if not all(p.running() for p in self.processes()):
            self._copy_binaries()
            self.check_ports()
        self.access.prepare(self.bin)
        if self.layout.zookeeper:
            self.start_zookeeper()
        for i in range(self.layout.masters):
            self.start_master(i)
        for i in range(self.layout.agents):
            self.start_agent(i)
        for framework in self.frameworks:
            framework.launch(self.bin, self.layout.url)
        leader = self.await_leader()
        self.await_agents()
        for framework in self.frameworks:
            self._await(framework.name + " to serve", framework.serves,
                        [framework], 1)
            self._report("  %-10s %s" % (framework.label, framework.url))
        self.await_frameworks()
        for process in self.processes():
            if not process.running():
                raise ClusterError(
                    "%s has ended.%s" % (process.name, _log_of(process))
                )
        return leader

    def _copy_binaries(self):
        """A later build must not pull the programs from under the cluster."""
        self.bin.mkdir(parents=True, exist_ok=True)
        built = [name for name in (*AGENT_PROGRAMS, "mesos-simulate")
                 if (self._source / name).exists()]
        for name in (*BINARIES, *built, *(f.name for f in self.frameworks)):
            new = self.bin / (name + ".new")
            shutil.copyfile(self._source / name, new)
            new.chmod(0o755)
            new.rename(self.bin / name)

    def _ports(self):
        layout = self.layout
        if layout.zookeeper:
            yield self.zookeeper, layout.zk_port, "--zk-port"
        for i, process in enumerate(self.masters):
            yield process, layout.master_port(i), "--base-port"
        for i, process in enumerate(self.agents):
            yield process, layout.agent_port(i), "--base-port"
        for framework in self.frameworks:
            for port in framework.ports:
                yield framework, port, "--%s-port" % framework.label

    def check_ports(self):
        """Raises ClusterError if another program has one of its ports."""
        for process, port, option in self._ports():
            host = getattr(process, "host", HOST)
            if not process.running() and not port_is_free(port, host):
                raise ClusterError(
                    "port %d, for %s, is in use by another program.\n"
                    "Choose another one: ./dev up %s=PORT"
                    % (port, process.name, option)
                )

    def start_zookeeper(self):
        """Starts it, unless it runs, and waits until it serves."""
        self.zookeeper.launch()
        self._await("ZooKeeper to serve", self.zookeeper.serves,
                    [self.zookeeper], 1)
        self._report("  zookeeper  %s:%d" % (HOST, self.layout.zk_port))

    def start_master(self, index):
        process, port = self.masters[index], self.layout.master_port(index)
        if not process.running():
            process.start(
                [
                    str(self.bin / "mesos-master"),
                    "--ip=" + HOST,
                    "--port=%d" % port,
                    "--hostname=" + HOST,
                    ("--zk=" if self.layout.zookeeper else "--masters=")
                    + self.layout.url,
                    "--quorum=%d" % self.layout.quorum,
                    "--work_dir=%s" % (process.folder / "work"),
                    *self.access.flags("master"),
                    *self.layout.master_flags,
                ],
                # Marathon and Chronos listen on the same address, and nothing
                # restarts a master that exits. These are no flags, so that the
                # user's environment can override them.
                {"MESOS_RELAY_WITHOUT_LOGINS": "true",
                 "MESOS_ON_LOST_LEADERSHIP": "standby", **os.environ},
            )
        self._report("  %s    %s" % (process.name, self.access.url(port)))

    def _runtime_dir(self, agent):
        """In memory if the cluster has secrets, which are written there."""
        path = agent.folder / "run"
        if ((self.layout.secure or self.layout.secrets)
                and not path.exists() and MEMORY.is_dir()):
            path.unlink(missing_ok=True)  # A link from before a reboot.
            agent.folder.mkdir(parents=True, exist_ok=True)
            path.symlink_to(tempfile.mkdtemp(prefix="mesos-run-", dir=MEMORY))
            path.chmod(0o755)
        return path.resolve()

    def start_agent(self, index):
        process, port = self.agents[index], self.layout.agent_port(index)
        if not process.running():
            process.start(
                [
                    str(self.bin / "mesos-agent"),
                    "--ip=" + HOST,
                    "--port=%d" % port,
                    "--hostname=" + HOST,
                    "--master=" + self.layout.url,
                    "--work_dir=%s" % (process.folder / "work"),
                    "--runtime_dir=%s" % self._runtime_dir(process),
                    "--launcher_dir=%s" % self.bin,
                    "--resources=%s;ports:[%d-%d]"
                    % (self.layout.agent_resources,
                       *task_ports(index, process.folder)),
                    "--attributes=rack:r%d" % (index + 1),
                    # The default deletes the logs of ended tasks at once on a
                    # disk that is 90% full, as a developer's often is.
                    "--gc_disk_headroom=0",
                    *self.access.flags("agent"),
                    *self._dns_flags,
                    *self.layout.agent_flags,
                ]
            )
        self._report("  %s     %s" % (process.name, self.access.url(port)))

    # Looking.

    def leader(self):
        """The index of the master that leads, or None."""
        for i in range(self.layout.masters):
            if self._leader_state(i) is not None:
                return i
        return None

    def _leader_state(self, index):
        """/state of that master if it leads: others redirect."""
        port = self.layout.master_port(index)
        state = get_json(port, "/state", self.access)
        if state and state.get("leader") == "master@%s:%d" % (HOST, port):
            return state
        return None

    def _registered_ports(self):
        leader = self.leader()
        state = None if leader is None else self._leader_state(leader)
        agents = state.get("slaves", []) if state else []
        return {int(a["port"]) for a in agents
                if a.get("active") or a.get("deactivated")}

    def await_leader(self, seconds=START_SECONDS):
        """The index of the leading master."""
        self._await(
            "a leading master",
            lambda: self.leader() is not None,
            self.masters,
            self.layout.quorum,
            seconds,
        )
        index = self.leader()
        self._report("  leader     %s" % self.masters[index].name)
        return index

    def await_agents(self, seconds=START_SECONDS):
        """Waits until all agents are registered with the leader."""
        ports = {self.layout.agent_port(i) for i in range(self.layout.agents)}
        self._await(
            "the agents to register",
            lambda: ports <= self._registered_ports(),
            self.agents,
            len(self.agents),
            seconds,
        )
        self._report("  registered %d agents" % len(ports))

    def await_frameworks(self, seconds=30):
        """Marathon and Chronos serve before they register, but clients find
        them through the leader. Its ACLs may hide them, so a timeout is only
        reported."""
        due = {f.name for f in self.frameworks} & set(frameworks.READY_PATHS)
        deadline = time.monotonic() + seconds
        while due and (due := due - self._active_frameworks()):
            if time.monotonic() > deadline:
                self._report("  the leader does not list %s"
                             % " or ".join(sorted(due)))
                return
            time.sleep(POLL_SECONDS)

    def _active_frameworks(self):
        return {f["name"] for i in range(self.layout.masters)
                for f in (self._leader_state(i) or {}).get("frameworks", [])
                if f.get("active")}

    def _await(self, what, condition, watched, needed, seconds=START_SECONDS):
        """Polls until the condition holds.

        Gives up early when fewer than `needed` of the watched processes run.
        """
        deadline = time.monotonic() + seconds
        while not condition():
            dead = [p for p in watched if not p.running()]
            if len(watched) - len(dead) < needed:
                raise ClusterError(
                    "%s ended while waiting for %s.%s"
                    % (dead[0].name, what, _log_of(dead[0]))
                )
            if time.monotonic() > deadline:
                raise ClusterError(
                    "still waiting for %s after %d s.%s"
                    % (what, seconds, "".join(map(_log_of, watched)))
                )
            time.sleep(POLL_SECONDS)

    # Stopping.

    def executors(self):
        """Handles on the executors, and their tasks, of these agents.

        They outlive their agent by design. The environment that an agent
        gives them names its work directory.
        """
        roots = tuple(str(p.folder / "work") + "/" for p in self.agents)
        return processes.handles_by_environment(
            lambda env: env.get("MESOS_DIRECTORY", "").startswith(roots)
        )

    def down(self):
        """Stops the processes it started, and the agents' executors.

        Returns the names of what it stopped.
        """
        # In this order nobody complains of another's absence.
        stopped = processes.stop(self.frameworks, GRACE)
        stopped += processes.stop(self.agents, GRACE)
        executors = self.executors()
        processes.stop_all(executors, GRACE)
        for handle in executors:
            with handle:
                stopped.append("executor or task, pid %d" % handle.pid)
        with_network = []
        for agent in self.agents:
            run = agent.folder / "run"
            cgroups.remove(run)
            if not network.remove(run):
                with_network.append(agent.name)
                continue  # The next attempt needs the runtime directory.
            unmount_below(agent.folder / "work", run.resolve())
            if run.is_symlink():
                shutil.rmtree(run.resolve(), ignore_errors=True)
                run.unlink()
            elif self.layout.secrets:  # The next one is in memory.
                shutil.rmtree(run, ignore_errors=True)
        stopped += processes.stop(self.masters, GRACE)
        stopped += processes.stop([self.zookeeper], GRACE)
        if with_network:
            raise ClusterError(
                "the cluster has stopped, but the network of %s remains; "
                "correct the error above and repeat ./dev down"
                % ", ".join(with_network))
        return stopped

    def shut_agents_down(self):
        """Has the agents end their tasks and release the tasks' networks.

        Only an agent can do that, now or at its next start.
        """
        for agent in self.agents:
            agent.signal(signal.SIGUSR1)
        deadline = time.monotonic() + 2 * GRACE
        while (any(agent.running() for agent in self.agents)
               and time.monotonic() < deadline):
            time.sleep(POLL_SECONDS)

    def wipe(self):
        """Removes everything it wrote. Only after `down`."""
        shutil.rmtree(self.folder, ignore_errors=True)
        if self.folder.exists():
            raise ClusterError("cannot remove all of %s; remove it as root"
                               % self.folder)


def _log_of(process):
    return "\n\nThe end of %s:\n%s" % (process.log, process.log_tail())


# The commands.

# What the command line can choose; kept beside the data between runs.
_CHOICES = ("masters", "agents", "zookeeper", "base_port", "zk_port",
            "marathon_port", "chronos_port", "haproxy_port", "secure",
            "dns_port", "dns_forwarders", "agent_port_offset")


def _layout_file(folder):
    return folder / "layout.json"


def save_layout(folder, layout):
    choices = {name: getattr(layout, name) for name in _CHOICES}
    _layout_file(folder).write_text(json.dumps(choices) + "\n")


def saved_layout(folder):
    """The layout of the last `up` there, or None."""
    try:
        return Layout(**json.loads(_layout_file(folder).read_text()))
    except (OSError, ValueError, TypeError):
        return None


@contextlib.contextmanager
def _only_one(folder):
    """One `up` or `down` at a time."""
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def chosen_layout(options):
    """The saved layout, changed by what the command line asks for."""
    saved = saved_layout(options.folder)
    changes = {
        name: getattr(options, name)
        for name in _CHOICES
        if getattr(options, name, None) is not None
    }
    # An agent's port is part of its identity, so only a new one can move.
    if (not saved and "base_port" not in changes
            and not port_is_free(Layout().agent_port(0))):
        changes["agent_port_offset"] = 100
    chosen = dataclasses.replace(saved or Layout(), **changes)
    if chosen.masters < 1 or chosen.agents < 1:
        raise ClusterError("--masters and --agents must each be at least 1")
    ports = [chosen.marathon_port, chosen.chronos_port, chosen.dns_port]
    if not all(0 <= port <= 65535 for port in ports):
        raise ClusterError("a port is a number from 1 to 65535, or 0 for none")
    if not 0 <= chosen.haproxy_port < 65535:
        raise ClusterError("--haproxy-port must be from 1 to 65534, or 0")
    if saved and saved != chosen:
        old = LocalCluster(options.folder, None, saved,
                           with_frameworks=frameworks.ALL)
        if any(p.running() for p in old.processes()):
            raise ClusterError(
                "a cluster with other options is running: ./dev down first"
            )
    return chosen


# Whatever isolation this machine and this user can have.
_UP_AGENT_FLAGS = ("--isolation=auto,posix/rlimits",
                   "--containerizers=docker,mesos")


def _chosen_demo(options, layout):
    """The demo, if it is asked for or an earlier `up` has deployed it."""
    if options.demo_port is not None and not options.demo:
        raise ClusterError("--demo-port needs --demo")
    if options.demo_port is not None and not 0 < options.demo_port < 65535:
        raise ClusterError("--demo-port must be from 1 to 65534")
    if not options.demo and not demo.Demo(options.folder).saved_port:
        return None
    chosen = demo.choose(options.folder, options.demo_port, options.obstacle)
    if chosen.saved_port not in (None, chosen.port):
        raise ClusterError("the demo has port %d: ./dev down --wipe first"
                           % chosen.saved_port)
    if options.demo and not (layout.marathon_port and layout.haproxy_port):
        raise ClusterError("--demo needs Marathon and HAProxy: give "
                           "--marathon-port and --haproxy-port other than 0")
    ports = [] if chosen.saved_port else [chosen.port]
    # HAProxy holds the second port of a plain demo that is deployed.
    if not (chosen.saved_port if chosen.notice else chosen.registry.running()):
        ports.append(chosen.port + 1)
    for port in ports:
        if not port_is_free(port):
            raise ClusterError(
                "port %d, for the demo, is in use by another program.\n"
                "Choose another one: %s./dev up --demo --demo-port=PORT"
                % (port, "./dev down --wipe && " if chosen.saved_port else ""))
    return chosen


def _welcome(cluster, leader, project, owner):
    """Deploys `project` unless it is None, and prints what to try. `owner` is
    the user and the group that have called sudo, or None."""
    servers = {"MESOS_" + f.name.upper(): f.url for f in cluster.frameworks
               if f.name in frameworks.READY_PATHS}
    variables = welcome.write_variables(
        cluster.folder, {"MESOS_MASTER": cluster.layout.url, **servers},
        cluster.access.login())
    if owner:
        cluster.access.give_login_to(*owner)
    if project:
        project.deploy(variables, owner)
    # A master that does not lead keeps its page when the leader is killed.
    shown = min(set(range(cluster.layout.masters)) - {leader}, default=leader)
    say(welcome.closing_text(
        variables, cluster.access.url(cluster.layout.master_port(shown)),
        cluster.access.advice(), cluster.layout.masters,
        cluster.masters[leader].folder,
        project and (project.url, project.await_answer()),
        project.notice if project else "", sudo=bool(owner)))


def up(options):
    """Without --binaries, only checks the arguments, before the long build."""
    if options.for_user:
        os.umask(0o022)  # That user reads the variables and runs the programs.
    with _only_one(options.folder):
        layout = chosen_layout(options)
        project = _chosen_demo(options, layout)
        if not options.binaries:
            LocalCluster(options.folder, None, layout,
                         with_frameworks=frameworks.ALL).check_ports()
            if options.demo and project.notice:
                say(project.notice)
            return
        save_layout(options.folder, layout)
        say("%s, %d masters with quorum %d, %d agents:" % (
            layout.url, layout.masters, layout.quorum, layout.agents))
        built = [name for name in frameworks.ALL
                 if pathlib.Path(options.binaries, name).exists()]
        layout = dataclasses.replace(
            layout, agent_flags=_UP_AGENT_FLAGS, secrets=True,
            master_flags=network.master_flags(options.folder))
        cluster = LocalCluster(options.folder, options.binaries, layout,
                               with_frameworks=built)
        if all(p.running() for p in cluster.processes()):
            say("It is running already.")
        if project:
            project.start_registry()
        _welcome(cluster, cluster.up(), project if options.demo else None,
                 options.for_user)


def down(options):
    if not options.folder.exists():
        say("Nothing is running.")
        return
    with _only_one(options.folder):
        layout = dataclasses.replace(
            saved_layout(options.folder) or Layout(), secrets=True)
        cluster = LocalCluster(options.folder, None, layout,
                               with_frameworks=frameworks.ALL)
        stopped = processes.stop([demo.Demo(options.folder).registry], GRACE)
        if options.wipe:
            stopped += [a.name for a in cluster.agents if a.running()]
            cluster.shut_agents_down()
        stopped += [name for name in cluster.down() if name not in stopped]
        for name in stopped:
            say("  stopped %s" % name)
        if not stopped:
            say("Nothing is running.")
        if options.wipe:
            cluster.wipe()
            say("  removed %s" % options.folder)
        elif stopped:
            say("The data stays in %s: ./dev down --wipe removes it."
                % os.path.relpath(options.folder))


def parse_arguments(argv):
    parser = argparse.ArgumentParser(prog="./dev", description=__doc__.split(
        "\n\n", maxsplit=1)[0], allow_abbrev=False)
    parser.add_argument("--folder", type=lambda p: pathlib.Path(p).resolve(),
                        required=True, help=argparse.SUPPRESS)
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    # From ./dev: why there can be no containers, and UID:GID of sudo's caller.
    parser.add_argument("--obstacle", default="", help=argparse.SUPPRESS)
    parser.add_argument("--for-user", help=argparse.SUPPRESS,
                        type=lambda ids: tuple(map(int, ids.split(":"))))
    commands = parser.add_subparsers(required=True, metavar="up|down")
    start = commands.add_parser("up", help="start the cluster",
                                allow_abbrev=False)
    default = Layout()
    start.add_argument("--demo", action="store_true",
                       help="also deploy a Compose project, or plain processes "
                       "where containers are impossible")
    start.add_argument("--demo-port", type=int, metavar="PORT",
                       help="that project's (%d); it also takes the next one"
                       % demo.DEFAULT_PORT)
    start.add_argument("--masters", type=int, metavar="N",
                       help="how many (%d)" % default.masters)
    start.add_argument("--agents", type=int, metavar="N",
                       help="how many (%d)" % default.agents)
    start.add_argument("--zookeeper", action=argparse.BooleanOptionalAction,
                       help="whether a ZooKeeper elects the leader, instead of "
                       "the masters themselves")
    start.add_argument("--base-port", type=int, metavar="PORT",
                       help="the first master's (%d); then agents and masters "
                       "alternate" % default.base_port)
    start.add_argument("--zk-port", type=int, metavar="PORT",
                       help="ZooKeeper's (%d)" % default.zk_port)
    for name in frameworks.READY_PATHS:
        start.add_argument(
            "--%s-port" % name, type=int, metavar="PORT",
            help="%s's (%d); 0 leaves it out"
            % (name.title(), getattr(default, name + "_port")))
    start.add_argument("--haproxy-port", type=int, metavar="PORT",
                       help="HAProxy's for virtual hosts (%d); the next one "
                       "serves its statistics; 0 leaves it out"
                       % default.haproxy_port)
    start.add_argument("--dns-port", type=int, metavar="PORT",
                       help="that of marathon-dns (%d); containers use it "
                       "only on 53; 0 leaves it out" % default.dns_port)
    start.add_argument("--dns-forwarders", metavar="SERVERS",
                       help="its servers for other names, or none "
                       "(this machine's)")
    start.add_argument("--secure", action=argparse.BooleanOptionalAction,
                       help="whether to use TLS, authentication and ACLs")
    start.set_defaults(run=up)
    stop = commands.add_parser("down", help="stop it", allow_abbrev=False)
    stop.add_argument("--wipe", action="store_true",
                      help="remove its data as well")
    stop.set_defaults(run=down)
    return parser.parse_args(argv)


def main(argv):
    options = parse_arguments(argv)
    # As any filter: `./dev up | head` ends quietly.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    try:
        options.run(options)
        return 0
    except (ClusterError, demo.DemoError, security.SecurityError) as error:
        print("./dev: %s" % error, file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("\n./dev: interrupted; ./dev down stops what was started",
              file=sys.stderr)
        return 130


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Follows both quick starts on a fresh Debian 12, outside the checkout.

    python3 -m prod.e2e.packages.fresh_machine packages [DIRECTORY]
    python3 -m prod.e2e.packages.fresh_machine clone [--cold]
    python3 -m prod.e2e.packages.fresh_machine readme

`packages` runs `apt install ./*.deb` on the packages in DIRECTORY (dist), and
then `mesos-local` as an ordinary user. `clone` clones the committed state of
this repository and runs `./dev up`; unless --cold is given, its build reads
this user's Bazel disk cache. Both then deploy the manual's web.json and
request it through HAProxy. `readme` times the README's commands in their order,
from an empty cache and on this machine's default ports. All need root and the
network.

Incremental builds leave gaps in that cache, because they skip files whose
declared inputs changed but whose included headers did not. To fill the gaps,
first build //prod:all_programs in a new clone of the same commit.
"""

import argparse
import contextlib
import pathlib
import subprocess

from prod.e2e.harness import harness, hosts
from prod.e2e.packages import cache, debian_trees, machine, support, tutorial

# As Debian's installer sets them up; debootstrap leaves out the last two.
SOURCES = """\
deb http://deb.debian.org/debian bookworm main
deb http://deb.debian.org/debian bookworm-updates main
deb http://deb.debian.org/debian-security bookworm-security main
"""
README_COMMANDS = (
    "sim --scenario=SplitBrain.MinorityLeaderStepsDown --seed=1", "test",
    "up --demo --dns-forwarders=none", "down --wipe", "build",
    "sim --scenario=Members.ThreeBecomeFive", "fuzz log")


def _show(host: machine.Machine, script: str) -> None:
    print("$ " + script, flush=True)
    subprocess.run(host.argv(script), stdin=subprocess.DEVNULL, check=True)


def _check_service(host: machine.Machine, mesos: str, marathon_port: int,
                   service_port: int) -> None:
    (host.root / "root/web.json").write_text(
        tutorial.file_content("web.json").replace("10000", str(service_port)))
    marathon = "127.0.0.1:%d" % marathon_port
    support.eventually(lambda: host.run("curl -fsS %s/v2/apps" % marathon))
    _show(host, "%s deploy web.json --wait=5mins --marathon=%s"
          % (mesos, marathon))

    def three_instances() -> set[str]:
        answers = set(host.run(
            "for i in {1..9}; do curl -fsS 127.0.0.1:%d; done"
            % service_port).splitlines())
        assert len(answers) == 3, answers
        return answers

    print("HAProxy answers:", *sorted(support.eventually(three_instances)),
          sep="\n  ")


def _from_packages(host: machine.Machine, directory: pathlib.Path) -> None:
    host.upload(sorted(directory.glob("quorate*.deb")))
    host.start_online()
    _show(host, "apt update && apt install -y ./*.deb busybox")
    # A network of its own, so that the default ports are free.
    host.power_off()
    hosts.require()
    host.boot(hosts.Network().host(host.name).path)
    _show(host, "useradd visitor && systemd-run --uid=visitor --unit=local "
          "mesos-local")
    try:
        _check_service(host, "mesos", 8080, 10000)
        support.eventually(lambda: host.run("mesos jobs"))
    finally:
        _show(host, "journalctl --no-pager --unit=local")


def clone(host: machine.Machine, checkout: pathlib.Path, cold: bool) -> None:
    """Starts the host online, with the last commit in /root/quorate."""
    subprocess.run(["git", "clone", "--quiet", "--bare", "--no-hardlinks",
                    checkout, host.root / "srv/quorate.git"], check=True)
    if not cold:
        host.share(cache.ROOT / "bazel",
                   "/root/.cache/quorate/bazel")
    host.start_online()
    # npm's registry may be behind a proxy with a local certificate authority.
    authorities = "/usr/local/share/ca-certificates"
    host.upload(list(pathlib.Path(authorities).glob("*.crt")), authorities)
    host.run("update-ca-certificates")
    _show(host, "apt-get update && apt-get install -y --no-install-recommends "
          "git && git clone file:///srv/quorate.git")


def _from_clone(host: machine.Machine, cold: bool) -> None:
    clone(host, pathlib.Path.cwd(), cold)
    # This machine's network is shared, so the ports must be free here.
    port = harness.free_base_port(12)
    _show(host, "cd quorate && ./dev up --base-port=%d --marathon-port=%d "
          "--chronos-port=%d --haproxy-port=%d --dns-port=%d "
          "--dns-forwarders=none"
          % (port, port + 6, port + 7, port + 8, port))
    _check_service(host, "quorate/.local/bin/mesos", port + 6, port + 10)
    _show(host, "cd quorate && ./dev down --wipe")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    ways = parser.add_subparsers(dest="way", required=True)
    ways.add_parser("packages").add_argument(
        "directory", type=pathlib.Path, nargs="?", default="dist")
    ways.add_parser("clone").add_argument("--cold", action="store_true")
    ways.add_parser("readme")
    options = parser.parse_args()
    layers = debian_trees.fresh()
    with debian_trees.scratch_directory() as directory, contextlib.closing(
            machine.Machine("fresh", layers, directory)) as host:
        (host.root / "etc/apt/sources.list").write_text(SOURCES)
        if options.way == "packages":
            _from_packages(host, options.directory)
        elif options.way == "readme":
            clone(host, pathlib.Path.cwd(), cold=True)
            for command in README_COMMANDS:
                _show(host, "cd quorate; time ./dev " + command)
        else:
            _from_clone(host, options.cold)
    print("Passed.")


if __name__ == "__main__":
    main()

"""A host with Docker and one from `mesos init`, behind one interface.

Commands are timed inside the host, by the clock that it shares with the
clients, so that entering the host is not counted.
"""

import abc
import dataclasses
import json
import pathlib
from typing import Any

from prod.e2e.packages import founded, machine

_CPU_SECONDS = """
cpu() {
  if [ -e /sys/fs/cgroup/cpu.stat ]; then
    read -r _ used </sys/fs/cgroup/cpu.stat; echo ${used}e-6
  else
    read -r used </sys/fs/cgroup/cpuacct/cpuacct.usage; echo ${used}e-9
  fi
}
"""
# As in nginx's image, it has a worker for each core and logs each request. It
# also keeps its connections to the service open, as HAProxy does.
_PROXY = """daemon off; user root; worker_processes auto; events {}
http {
  access_log /dev/stdout;
  upstream web { server web; keepalive 64; }
  server_names_hash_max_size 8192;
  ssl_protocols TLSv1.2 TLSv1.3;
  ssl_certificate /proxy/site.pem; ssl_certificate_key /proxy/site.pem;
%s}"""
_SERVER = """  server {
    listen 443 ssl; server_name %s;
    location / {
      proxy_pass http://web; proxy_http_version 1.1;
      proxy_set_header Connection ""; proxy_set_header Host $host;
      proxy_set_header X-Forwarded-For $remote_addr;
    }
  }
"""
_CALLS = "run/runtime-calls"
_TRIALS = 200


@dataclasses.dataclass(frozen=True)
class Commands:
    """All but the first run in the project's directory."""

    start: str
    deploy: str
    scale: str  # With the number of replicas at {}.
    execute: str
    remove: str


@dataclasses.dataclass(frozen=True)
class Timing:
    began: float
    ended: float


class System(abc.ABC):
    def __init__(self, name: str, site: founded.Site, host: machine.Machine,
                 commands: Commands) -> None:
        self.name = name
        self.host = host
        self.ip = site.ip(host)
        self.commands = commands
        self._bare_memory = 0.0

    def note_bare_memory(self) -> None:
        """The hosts share pages, so call this when both run, and no engine."""
        self._bare_memory += self.memory()

    def start(self) -> None:
        self.host.run(self.commands.start)

    def write(self, service: dict[str, Any], **others: dict[str, Any]) -> None:
        founded.write(self.host, {"shop/compose.yaml": json.dumps(
            {"services": {"web": service, **others}})})

    @abc.abstractmethod
    def write_route(self, nginx: str, name: str, certificate: str,
                    others: list[str]) -> None:
        """Serves the image as https://NAME. `certificate` includes its key.
        The proxy also has a route for each name in `others`."""

    def remove_other_sites(self, others: list[str]) -> None:
        """Removes those of write_route, unless they are part of the project."""

    def time(self, command: str) -> Timing:
        return Timing(*map(float, self.host.run(f"""cd shop
            echo $EPOCHREALTIME; {{ {command}; }} >&2; echo $EPOCHREALTIME
            """).split()))

    def cpu_seconds(self, seconds: float) -> float:
        """The CPU time of the whole host during the next `seconds`."""
        before, after = map(float, self.host.run(
            f"{_CPU_SECONDS}cpu; sleep {seconds}; cpu").split())
        return after - before

    def memory(self) -> float:
        """The PSS, in MiB, beyond that of the host before the engine began."""
        lines = self.host.run("grep -hs ^Pss: /proc/*/smaps_rollup || true")
        kibibytes = sum(int(line.split()[1]) for line in lines.splitlines())
        return kibibytes / 1024 - self._bare_memory

    def take_overhead(self) -> float:
        """The seconds that the test host has added since the last call."""
        return 0.0


class Quorate(System):
    def __init__(self, site: founded.Site, number: int,
                 packages: list[pathlib.Path]) -> None:
        super().__init__(
            "Quorate", site, _boot(site, number, packages),
            Commands(start="mesos init", deploy="mesos deploy .",
                     scale="mesos scale web {}",
                     execute="mesos exec web true", remove="mesos down"))

    def write_route(self, nginx: str, name: str, certificate: str,
                    others: list[str]) -> None:
        (self.host.root / "etc/site.pem").write_text(certificate)
        self.host.run("""
            echo /etc/site.pem >/etc/marathon-haproxy/conf/ssl_certs
            systemctl restart marathon-haproxy""")
        self.write({"image": nginx, "expose": [80],
                    "labels": {"HAPROXY_0_VHOST": name}})
        if not others:
            return
        founded.write(self.host, {"others.json": json.dumps({
            "id": "/others", "apps": [
                {"id": each, "cmd": "true", "instances": 0,
                 "portDefinitions": [{"port": 0}],
                 "labels": {"HAPROXY_GROUP": "external",
                            "HAPROXY_0_VHOST": each}} for each in others]})})
        self.host.run(f"""mesos deploy others.json
            timeout 60 sh -c 'until grep -rqF {others[-1]} \
                /var/lib/marathon-haproxy/; do sleep 1; done'""")

    def remove_other_sites(self, others: list[str]) -> None:
        if others:
            self.host.run("mesos delete --group others")


class Docker(System):
    """A test host starts Docker's containers through a script around runc. Its
    calls are counted, and priced by running it around a program that does
    nothing."""

    def __init__(self, site: founded.Site, number: int) -> None:
        up = "docker compose up --detach --wait"
        super().__init__(
            "Docker", site, _boot(site, number, []),
            Commands(start="systemctl start docker", deploy=up,
                     scale=up + " --scale web={}",
                     execute="docker compose exec -T web true",
                     remove="docker compose down"))
        script = self.host.root / "opt/runtime"
        script.write_text(script.read_text().replace(
            "exec runc", f'echo "$*" >>/{_CALLS}\nexec runc'))
        self.host.run("""sed 's|exec runc|exec /bin/true|' /opt/runtime >trial
                         chmod +x trial; runc spec""")
        bare = self._seconds_of("/bin/true")
        self._with_bundle = self._seconds_of("./trial --bundle .") - bare
        self._without_bundle = self._seconds_of("./trial state") - bare

    def write_route(self, nginx: str, name: str, certificate: str,
                    others: list[str]) -> None:
        servers = "".join(_SERVER % each for each in (*others, name))
        founded.write(self.host, {"shop/proxy/site.pem": certificate,
                                  "shop/proxy/nginx.conf": _PROXY % servers})
        self.write({"image": nginx}, proxy={
            "image": nginx, "command": "nginx -c /proxy/nginx.conf",
            "depends_on": ["web"], "ports": ["443:443"],
            "volumes": ["./proxy:/proxy:ro"]})

    def _seconds_of(self, command: str) -> float:
        began, ended = map(float, self.host.run(f"""echo $EPOCHREALTIME
            for _ in {{1..{_TRIALS}}}; do {command}; done
            echo $EPOCHREALTIME""").split())
        return (ended - began) / _TRIALS

    def take_overhead(self) -> float:
        calls = self.host.run(f"cat /{_CALLS}; : >/{_CALLS}").splitlines()
        return sum(self._with_bundle if "--bundle" in call
                   else self._without_bundle for call in calls)


def _boot(site: founded.Site, number: int,
          packages: list[pathlib.Path]) -> machine.Machine:
    """Returns a host on which no engine runs, and Docker has left no rule."""
    host = site.boot(number, packages)
    host.run("systemctl disable docker.socket docker containerd 2>&1")
    site.shut_down(host)
    site.power_on(host)
    return host

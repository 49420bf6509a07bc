"""A cluster with Marathon, and a new marathon-haproxy for each test."""

import pathlib
import subprocess
import sys
import tempfile

from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.marathon import fixture
from prod.e2e.marathon_haproxy.bridge import Bridge, fetch

WEB = RUNFILES / "prod/e2e/marathon_haproxy/web.py"
# Marathon kills an app's instance when its drain time ends. A change that needs
# a reload of HAProxy can take longer than the default 3 s on a busy machine.
RELOAD_DRAIN = "10"


def make_certificate(folder: pathlib.Path) -> pathlib.Path:
    pem = folder / "site.pem"
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
         "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=site", "-addext",
         "subjectAltName=IP:" + HOST, "-keyout", pem, "-out", pem],
        check=True, capture_output=True)
    return pem


class BridgeTest(fixture.MarathonTest):
    def setUp(self) -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.folder))
        self.certificate = make_certificate(self.folder)
        base = free_base_port(8)
        self.ports = list(range(base + 4, base + 8))
        # Nothing listens at the first address.
        self.bridge = Bridge(
            self.folder / "bridge", base, "--ssl_certs=%s" % self.certificate,
            "--marathon=%s:%d,http://localhost:%d"
            % (HOST, base + 3, self.port))
        self.addCleanup(self.bridge.shut_down)
        self.bridge.launch()

    def relaunch(self, *flags: str) -> None:
        """Restarts the bridge and HAProxy with these flags added or changed."""
        self.bridge.shut_down()
        names = tuple(flag.partition("=")[0] + "=" for flag in flags)
        self.bridge.command = [flag for flag in self.bridge.command
                               if not flag.startswith(names)] + list(flags)
        self.bridge.launch()

    def command(self, revision: str) -> str:
        return "exec %s %s %s %s" % (sys.executable, WEB.resolve(), self.folder,
                                     revision)

    def put(self, name: str, port: int, revision: str = "1", instances: int = 1,
            drain: str | None = "0", **labels: str) -> None:
        """A label without the prefix HAPROXY_ belongs to port 0."""
        labels = {key if key.startswith("HAPROXY_") else "HAPROXY_0_" + key:
                  value for key, value in labels.items()}
        labels["HAPROXY_GROUP"] = "external"
        if drain is not None:
            labels["QUORATE_DRAIN_SECONDS"] = drain
        answer = self.call("PUT", "/v2/apps/%s?force=true" % name, {
            "cmd": self.command(revision),
            "cpus": 0.01, "mem": 64, "instances": instances, "labels": labels,
            "portDefinitions": [{"port": port}],
            "healthChecks": [{"path": "/health", "intervalSeconds": 1,
                              "maxConsecutiveFailures": 0}]})
        self.assertLess(answer.status, 300, answer.text)

    def await_service(self, port: int, instances: int = 1) -> set[int]:
        """Returns the ports of the instances that answer."""
        seen: set[int] = set()

        def all_answer() -> bool:
            seen.clear()
            for _ in range(2 * instances + 2):
                reply = fetch(port)
                if reply.status != 200:
                    return False
                seen.add(reply.json["port"])
            return len(seen) == instances

        await_true("%d instances answer" % instances, all_answer)
        return seen

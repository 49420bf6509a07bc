"""What the web UI offers works on the cluster of `./dev up --demo`."""

import shutil
import subprocess
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, RUNFILES, await_true
from prod.e2e.images.single_agent import isolate
from prod.e2e.web import demo_fixture
from prod.local import cluster, http_client

GIT_PORT = 9418
PASTED = """
services:
  web:
    image: ${IMAGE}
    command: sh -c 'echo "got $$(cat /run/secrets/key)"; exec sleep 6000'
    init: true
    secrets: [key]
secrets:
  key: {external: true}
"""
DOCKERFILE = """
FROM scratch
COPY busybox /bin/sh
RUN echo built from Git > /note
CMD ["/bin/sh", "-c", "read line < /note; echo $line; sleep 6000"]
"""


def setUpModule():
    isolate()


@rights.needs("containers")
@rights.needs("cluster-network")
class DemoTest(demo_fixture.OnDemo):

    def serve_repository(self):
        """Returns its URL."""
        tree = self.home / "git/blog"
        tree.mkdir(parents=True)
        shutil.copy("/bin/busybox", tree)
        (tree / "Dockerfile").write_text(DOCKERFILE)
        (tree / "compose.yaml").write_text(
            "services: {web: {build: ., init: true}}\n")
        subprocess.run(
            "git init -q -b main && git add . && "
            "git -c user.name=a -c user.email=a@test commit -q -m Begin",
            shell=True, cwd=tree, check=True)
        # `git daemon` would run this as a child, which outlives it.
        programs = subprocess.check_output(["git", "--exec-path"], text=True)
        server = subprocess.Popen(
            [programs.strip() + "/git-daemon", "--export-all", "--reuseaddr",
             f"--base-path={tree.parent}", "--listen=" + HOST])
        self.addCleanup(server.wait)
        self.addCleanup(server.terminate)
        await_true("the Git server", lambda: not cluster.port_is_free(GIT_PORT))
        return f"git://{HOST}/blog"

    def deploy(self, project, fields, line):
        self.walk("planProject", project=project, fields=fields,
                  expected="What the deployment will do")
        self.walk("deployPlan")
        self.walk("seeLogs", project=project, line=line)

    def use_everything(self):
        self.walk("storeSecret", secret="pasted/key", value="correct horse")
        self.deploy("pasted", {
            "Compose file": PASTED,
            "Variables": "IMAGE=" + demo_fixture.IMAGE,
        }, "got correct horse")
        self.deploy("blog", {"Repository": self.serve_repository()},
                    "built from Git")
        self.walk("storeSecret", secret="demo/restic", value="battery staple")
        self.walk("backUpAndRestore", volume="demo/visits",
                  repository=str(self.home / "backups"), secret="demo/restic")

    def test_plain(self):
        self.open_demo()
        self.use_everything()

    def test_secure(self):
        self.open_demo("--secure")
        self.use_everything()
        # A team's confined builds must not get the host's network.
        refused = subprocess.run(
            ["sh", "-ec", ". .local/env; mesos team add wiki; "
             f"mesos follow wiki git://{HOST}/blog"],
            cwd=self.home, text=True, capture_output=True, timeout=60)
        self.assertIn("listens only on loopback", refused.stderr)
        self.assertIn("needs 'builds'", refused.stderr)

    def test_secrets_need_a_login_beyond_loopback(self):
        key = self.home / "key"
        key.write_text("5e" * 32)
        master = subprocess.Popen(
            [RUNFILES / "prod/mesos-master", "--ip=0.0.0.0", "--port=5050",
             "--advertise_ip=" + HOST, f"--secrets_key={key}",
             f"--work_dir={self.home}/master"])
        self.addCleanup(master.wait)
        self.addCleanup(master.terminate)
        await_true("a leader", lambda: cluster.get_json(5050, "/state"))
        answer = http_client.request((HOST, 5050), "GET", "/secrets")
        self.assertEqual(answer.status, 401)

    def test_a_plan_that_cannot_start_says_why(self):
        self.open_demo()
        (self.home / ".local/bin/mesos").write_text(
            "#!/bin/sh\necho this program is damaged >&2\nexit 1\n")
        self.walk("planCannotStart", cause="this program is damaged")


if __name__ == "__main__":
    unittest.main()

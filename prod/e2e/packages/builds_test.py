"""From source code to a running service, on three hosts from `mesos init`."""

import json
import shutil
import sys
import time
import unittest

from prod.e2e.packages import founded, git_server, machine
from prod.e2e.packages.support import eventually

DOCKERFILE = """FROM scratch
COPY busybox /bin/
RUN ["/bin/busybox", "--install", "/bin"]
COPY release /
CMD ["sleep", "100000"]
"""
COMPOSE = """services:
  web:
    build: .
    init: true
    environment: [WORD, QUORATE_COMMIT]
    deploy:
      labels: {QUORATE_DEPLOY_MIN_UPTIME_SECONDS: 1}
"""
# A test host's root is an overlay, which cannot hold another.
BUILDER = "CONTAINERS_STORAGE_CONF=/root/storage.conf BUILDAH_ISOLATION=chroot"
STORAGE = """[storage]
driver = "vfs"
graphroot = "/root/storage"
runroot = "/run/storage"
"""
LIMIT = "cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/*.limit_in_bytes"


class BuildsTest(unittest.TestCase):
    MASTERS = 3

    def test_builds(self):
        for step in (self.found,
                     self.build_without_a_registry,
                     self.remember_the_build,
                     self.keep_teams_apart,
                     self.follow_without_the_privilege,
                     self.build_each_commit,
                     self.fail_a_build,
                     self.overrule_a_build,
                     self.drain_during_a_build,
                     self.plan_and_deploy_a_pasted_file,
                     self.lose_the_first_host,
                     self.follow_on_two_hosts):
            began = time.monotonic()
            step()
            print(f"{step.__name__}: {time.monotonic() - began:.0f} s",
                  file=sys.stderr)

    def run_as(self, team, script):
        return founded.run(
            self.host, f"export MESOS_PROFILE={team} {BUILDER}\n{script}")

    def refused(self, team, script):
        with self.assertRaises(machine.CommandError) as caught:
            self.run_as(team, script)
        return str(caught.exception).split(script)[-1]

    def release(self, project):
        return self.host.mesos(f"exec {project}/web cat /release").strip()

    def source(self, project):
        return json.loads(self.host.mesos(f"follow {project} --json"))

    def await_source(self, project, state, commit=None):
        def has_state():
            source = self.source(project)
            self.assertEqual((source["state"], source.get("commit")),
                             (state, commit), source)
            return source

        return eventually(has_state)

    def curl(self, words):
        return self.host.run("curl -sS --cacert /etc/mesos-security/ca.pem "
                             "-H Content-Type:application/json " + words)

    def found(self):
        self.site = self.enterContext(founded.Site(founded.layers("builds")))
        self.hosts = self.site.found(masters=self.MASTERS)
        self.host = self.hosts[-1]
        self.ip = self.site.ip(self.host)
        for team in "shop", "blog":
            founded.run(self.host, f"""
                mesos team add {team}
                echo a-long-password |
                  mesos user add {team} --team={team} --password_stdin""")
            eventually(lambda: self.host.run(f"""echo a-long-password |
                mesos login {self.ip} --user={team} --profile={team} \\
                  --ca_file=/etc/mesos-security/ca.pem"""))
        # Debian's own registry was started before our packages were there.
        self.assertNotIn(":5000 ", self.host.run(
            "systemctl restart docker-registry; ss -ltn"))

    def build_without_a_registry(self):
        founded.write(self.host, {
            "storage.conf": STORAGE,
            "shop/Dockerfile": DOCKERFILE, "shop/release": "1",
            "shop/compose.yaml":
                COMPOSE + "      placement: {constraints: "
                          "[node.hostname == host1]}\n"})
        shutil.copy("/bin/busybox", self.host.root / "root/shop")
        self.assertIn("send 3 of 3 layers",
                      self.run_as("shop", "mesos deploy shop"))
        self.assertIn("send 1 of 3 layers", self.run_as(
            "shop", "echo 2 >shop/release; mesos deploy shop"))
        self.assertEqual(self.release("shop"), "2")

    def remember_the_build(self):
        """The file's `image` has no release, and the sources have a third."""
        self.run_as("shop", f"""cp -r shop pulled; echo 3 >pulled/release
            sed -i 's,build: .,&\\n    image: {founded.BUSYBOX},' pulled/*.yaml
            echo 'name: shop' >>pulled/compose.yaml""")
        self.assertIn("2", self.run_as(
            "shop", "cd pulled; mesos run --rm web cat /release").split())
        self.assertIn("would build and push",
                      self.run_as("shop", "mesos deploy pulled --dry-run"))
        self.assertIn(founded.BUSYBOX, self.run_as(
            "shop", "mesos deploy pulled --dry-run --no-build"))
        self.run_as("shop", "mesos deploy pulled")
        self.assertEqual(self.release("shop"), "3")
        self.run_as("shop", "mesos rollback shop")
        self.assertEqual(self.release("shop"), "2")

    def keep_teams_apart(self):
        image = founded.ask(self.host, 8080, "/v2/apps/shop/web")[
            "app"]["container"]["docker"]["image"]
        read = f"https://{self.ip}:5050/v2/shop/web/manifests/{image[-71:]}"
        self.assertIn("layers", self.curl(f"-u shop:a-long-password {read}"))
        self.assertIn("Not authorized",
                      self.curl(f"-u blog:a-long-password {read}"))
        self.assertIn("Not authorized", self.refused(
            "blog", "mesos deploy pulled"))
        founded.write(self.host, {
            "blog/compose.yaml": f"services: {{web: {{image: '{image}'}}}}"})
        self.assertIn("only for the team",
                      self.refused("blog", "mesos deploy blog"))

    def follow_without_the_privilege(self):
        self.git = self.enterContext(
            git_server.GitServer(self.site.directory / "blog"))
        shutil.copy("/bin/busybox", self.git.tree)
        self.git.commit({"Dockerfile": DOCKERFILE, "release": "1",
                         "compose.yaml": COMPOSE, ".env": "WORD=committed"})
        founded.write(self.host, {"login": git_server.LOGIN,
                                  "variables": "WORD=stored"})
        self.follow = f"mesos follow blog {self.git.url} --every=1h"
        self.assertIn("cannot fetch", self.refused("blog", self.follow))
        self.assertIn("/blog: deployed", self.run_as(
            "blog",
            "mesos follow blog --git-credentials=login --env-file=variables"))
        self.assertIn("QUORATE_COMMIT=" + self.source("blog")["commit"],
                      self.host.mesos("exec blog/web env"))
        for host in self.hosts:
            host.run("mkdir -m 700 /srv/other; echo 9 >/srv/other/release")
        self.assertIn("/srv/other", self.push({
            "Dockerfile": DOCKERFILE + "COPY --from=other release /\n",
            "compose.yaml": COMPOSE.replace(
                "build: .", "build: {additional_contexts: [other=/srv/other]}")
        }, "failed")["log"])
        self.assertEqual(self.release("blog"), "1")
        self.push({"Dockerfile": DOCKERFILE, "compose.yaml": COMPOSE},
                  "deployed")
        self.assertIn("Not authorized", self.refused(
            "blog", "mesos exec /blog/source.follower id"))

    def push(self, files, state):
        commit = self.git.commit(files)
        hook = self.source("blog")["hook"]
        self.curl(f"-d push https://{self.ip}:5050{hook}")
        return self.await_source("blog", state, commit)

    def build_each_commit(self):
        self.host.mesos("team set blog privileges+=builds")
        self.run_as("blog", self.follow)
        self.assertIn("WORD=stored", self.host.mesos("exec blog/web env"))
        for host in self.hosts:  # An upgrade replaces the follower's program.
            host.run("m=$(which mesos); cp -p $m $m.new; mv $m.new $m")
        self.push({"release": "1.1"}, "deployed")  # It fills the cache.
        source = self.push({"release": "2"}, "deployed")
        self.assertIn("send 1 of 3 layers", source["log"])
        self.assertEqual(self.release("blog"), "2")
        self.assertIn(source["commit"][:7], self.host.mesos("history blog"))

    def fail_a_build(self):
        source = self.push(
            {"Dockerfile": DOCKERFILE + f"RUN {LIMIT}; false\n"}, "failed")
        self.assertIn(str(2 << 30), source["log"])
        eventually(lambda: self.assertIn(
            "/blog is not deployed from commit " + source["commit"][:12],
            self.host.mesos("status")))
        source = self.push(
            {"Dockerfile": DOCKERFILE, "compose.yaml":
             COMPOSE + "    privileged: true\n"}, "failed")
        self.assertIn("Not authorized", source["log"])
        source = self.push(
            {"compose.yaml": COMPOSE + "    env_file: /etc/hostname\n"},
            "failed")
        self.assertIn("/etc/hostname", source["log"])
        self.assertEqual(self.release("blog"), "2")
        self.push({"compose.yaml": COMPOSE}, "deployed")

    def start_a_build(self, seconds):
        source = self.push({"Dockerfile": DOCKERFILE + (
            f"RUN echo $((6 * 7))nd; sleep {seconds}\n")}, "deploying")
        eventually(lambda: self.assertIn("42nd", self.source("blog")["log"]))
        return source["commit"]

    def overrule_a_build(self):
        good = self.source("blog")["commit"]
        self.start_a_build(3000)
        self.assertIn("the running version stays",
                      self.run_as("blog", "mesos rollback blog"))
        source = self.source("blog")
        self.assertEqual((source["status"], source["runningCommit"]),
                         ("cancelled", good))
        for host in self.hosts:
            eventually(lambda: self.assertNotIn("sleep\0" "3000", host.run(
                "cat /proc/[0-9]*/cmdline 2>/dev/null || true")))

    def drain_during_a_build(self):
        commit = self.start_a_build(15)
        name = founded.ask(self.host, 8080, "/v2/apps/blog/source.follower")[
            "app"]["tasks"][0]["host"]
        self.host.mesos(f"drain {name} --now")
        self.await_source("blog", "deployed", commit)
        self.host.mesos(f"drain {name} --reactivate")
        # The successor has no cache, and still builds no unchanged image.
        source = self.push({"Dockerfile": DOCKERFILE, "README": "new"},
                           "deployed")
        self.assertNotIn("STEP", source["log"])

    def plan_and_deploy_a_pasted_file(self):
        founded.write(self.host, {"pasted.json": json.dumps({
            "hold": True, "file": COMPOSE.replace(
                "build: .",
                f"image: {founded.BUSYBOX}\n    command: sleep 100000")})})
        url = ("-u shop:a-long-password "
               f"https://{self.ip}:8080/v2/quorate/sources/shop-eu")
        self.curl(f"-X PUT -d @pasted.json {url}")
        self.assertIn("/shop-eu/web",
                      self.await_source("shop-eu", "planned")["log"])
        self.assertNotIn("/shop-eu/web", self.host.mesos("apps"))
        self.curl(f"-X POST {url}::deploy")
        self.await_source("shop-eu", "deployed")
        eventually(lambda: self.assertNotIn("/shop-eu/source",
                                            self.host.mesos("apps")))

    def lose_the_first_host(self):
        """It has the leaders, and has alone run the image of the shop."""
        self.site.cut_power(self.hosts.pop(0))
        self.run_as("shop", "sed -i /placement/d shop/compose.yaml")
        eventually(lambda: self.run_as(
            "shop", "mesos deploy shop --no-build --force"))
        eventually(lambda: self.assertEqual(self.release("shop"), "2"))

    def follow_on_two_hosts(self):
        commit = self.git.commit({"release": "4"})
        eventually(lambda: self.run_as("blog", "mesos follow blog --now"), 400)
        self.assertEqual(self.source("blog")["commit"], commit)
        self.run_as("blog", "mesos down blog")
        self.assertNotIn("/blog", self.host.mesos("follow"))


if __name__ == "__main__":
    unittest.main()

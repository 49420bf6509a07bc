"""Compose files, with real containers, HAProxy, buildah and a registry."""

import json
import os
import shutil
import subprocess
import unittest

from prod.e2e.cluster_network.fixture import NetworkCluster
from prod.e2e.cluster_network import network_test
from prod.e2e.harness.harness import await_true
from prod.e2e.images.registry import Registry, busybox_layer
from prod.local import http_client

setUpModule = network_test.setUpModule

# The registry is on the loopback interface of one agent.
COMMON = """x-common: &common
  image: $IMAGE
  stop_grace_period: 1s
  init: true
  deploy:
    placement: {constraints: [node.hostname == $AGENT]}
    labels: {QUORATE_DEPLOY_MIN_UPTIME_SECONDS: 1, QUORATE_DRAIN_SECONDS: 0}
services:
"""
DB = """  %s:
    <<: *common
    command: sh -c 'echo $$WORD | tee -a /data/log; exec httpd -f -h /data'
    environment: [WORD=$WORD]
    volumes: ["./data:/data"]
    healthcheck: {test: [CMD, wget, -qO-, 127.0.0.1/log], interval: 1s,
                  start_period: 1m}
"""
WEB = """  web:
    <<: *common
    command: httpd -f -h /www
    pre_start: [{command: wget -qO- my_db/log}]
    depends_on: {my_db: {condition: service_healthy}}
    volumes: ["./www:/www", /www/cache, "$SHARED:/host"]
    secrets: [key]
    ports: ["8081:80", "127.0.0.1:8082:80", "31053:53/udp",
            {target: 80, published: "${DIRECT:-31080}", mode: host}]
    labels:
      traefik.http.routers.a.rule: Host(`shop.test`) && PathPrefix(`/page`)
secrets: {key: {environment: WORD}}
"""
TOOL = """  tool:
    <<: *common
    command: sleep 600
    tty: true
    network_mode: none
    profiles: [debug]
"""


class ComposeTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ["MESOS_CONTAINERIZERS"] = "mesos,docker"
        cls.net = net = NetworkCluster(cls.addClassCleanup)
        with network_test.inside(net.agents[0].host):
            cls.registry = Registry(net.folder / "registry")
            cls.addClassCleanup(cls.registry.stop)
            image = cls.registry.push("busybox", [busybox_layer()])
            cls.database = cls.registry.push(
                "rows", [busybox_layer()], Volumes={"/data": {}, "/more": {}})
        net.start("marathon-haproxy", f"--marathon={net.ip}:8080")
        storage = net.folder / "storage.conf"
        storage.write_text(
            f'[storage]\ndriver="vfs"\ngraphroot="{net.folder}/graph"\n'
            f'runroot="{net.folder}/runroot"\n')
        cls.variables = {"IMAGE": image, "SHARED": net.folder / "shared",
                         "CONTAINERS_STORAGE_CONF": storage}

    def enter(self, name, services):
        self.folder = self.net.folder / name
        self.mesos = self.net.mesos.but(cwd=self.folder, **self.variables)
        self.write(".env", "WORD=one")
        self.write("compose.yaml", COMMON + services)

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def get(self, port, path="/page", ip=None):
        return http_client.try_request(
            (ip or self.net.ip, port), "GET", path,
            headers={"Host": "shop.test"})

    def test_a_stack_serves_what_its_file_says(self):
        self.enter("shop", DB % "my_db" + WEB)
        self.write("www/page", "hello")
        self.write("www/private", "no")
        self.assertNotIn("offers", self.mesos("deploy compose.yaml"))
        for port in (80, 8081, 31080):
            await_true("it is served", lambda: self.get(port).body == b"hello")
        self.assertNotEqual(self.get(80, "/private").status, 200)
        with network_test.inside(self.net.agents[0].host):
            await_true("loopback is served",
                       lambda: self.get(8082, ip="127.0.0.1").status == 200)
        self.assertFalse(self.get(8082).status)
        self.assertIn("one", self.mesos("exec web cat /run/secrets/key"))
        await_true("it has logged", lambda: "one" in self.mesos("logs my_db"))
        for verb in ("show", "why", "events"):
            self.assertIn("/shop/my-db", self.mesos(verb + " my_db"))
        again = json.loads(self.mesos("deploy --json .").splitlines()[-1])
        self.assertEqual(again["message"], "nothing to change")
        self.write(".env", "WORD=one\nDIRECT=81")
        self.mesos("deploy .")
        await_true("any port is mapped", lambda: self.get(81).body == b"hello")
        self.mesos("stop")
        self.assertIn("one", self.mesos("logs --previous my_db"))

    def test_new_policies_and_routes_keep_the_container(self):
        cache = ("  cache:\n    <<: *common\n"
                 "    command: httpd -f -h /tmp\n    tmpfs: /tmp\n")
        self.enter("kept", cache + '    ports: ["8083:80"]\n')
        self.mesos("deploy .")
        self.mesos("exec cache touch /tmp/mark")
        await_true("it is served",
                   lambda: self.get(8083, "/mark").status == 200)
        self.enter("kept", cache + """    ports: ["8084:80"]
    restart: on-failure:5
    labels:
      traefik.http.routers.a.rule: Host(`shop.test`) && PathPrefix(`/mark`)
  user: {<<: *common, command: sleep 600, links: ["cache:store"]}
""")
        self.assertIn("update /kept/cache (no restart)", self.mesos("deploy ."))
        for port in (80, 8084):
            await_true("the new route is served",
                       lambda: self.get(port, "/mark").status == 200)
        await_true("the old port is closed", lambda: not self.get(8083).status)
        self.mesos("exec user wget -qO- store/mark")
        self.mesos("delete --group kept")

    def test_everyday_habits_keep_the_data(self):
        self.enter("blog", DB % "db" + TOOL)
        self.mesos("deploy --compose-profile debug .")
        tool = self.net.tasks("/blog/tool")[0]["id"]
        self.assertIn("nothing to change",
                      self.mesos("deploy --service=db --remove-orphans ."))
        (self.folder / ".env").unlink()
        self.assertIn("restore .env", self.mesos("deploy .", status=1))
        self.enter("other/blog", DB % "sql" + TOOL)
        self.assertIn("--project=blog", self.mesos("deploy .", status=1))
        self.assertIn("beside /blog/db",
                      self.mesos("deploy --project=blog .", status=1))
        self.write(".env", "WORD=two")
        self.mesos("deploy --project=blog --remove-orphans .")
        self.assertEqual(self.net.tasks("/blog/tool")[0]["id"], tool)
        self.mesos("delete --group blog")
        self.write("data/local", "from a run on this machine")
        self.mesos("deploy .")
        self.assertIn("one\ntwo\ntwo\n", self.mesos("exec sql cat /data/log"))

    def push(self, name, registry=None, **config):
        with network_test.inside(self.net.agents[0].host):
            return (registry or self.registry).push(
                name, [busybox_layer()], **config)

    def test_the_volumes_of_an_image_keep_and_share_their_data(self):
        self.enter("rows", (DB % "db").replace('"./data:/data"', "") + f"""\
    image: {self.database}
  reader: {{<<: *common, command: sleep 600, volumes_from: ["db:ro"]}}
""")
        self.mesos("deploy .")
        self.write(".env", "WORD=two")
        self.mesos("deploy .")
        self.assertIn("one\ntwo\n", self.mesos("exec reader cat /data/log"))
        self.assertIn("Read-only",
                      self.mesos("exec reader touch /more/a", status=1))
        self.mesos("delete --group rows")

    def test_scaling_keeps_the_data_in_the_volume_of_an_image(self):
        self.enter("keys", (DB % "db").replace('"./data:/data"', "")
                   + f"    image: {self.database}\n")
        self.mesos("deploy .")
        self.mesos("exec db touch /data/key")
        self.mesos("scale db 2")
        self.assertCountEqual(
            ["key" in self.mesos(f"exec {task['id']} ls /data")
             for task in self.net.tasks("/keys/db")], [True, False])
        self.mesos("deploy .")
        self.mesos("exec db test -e /data/key")
        self.mesos("delete --group keys")

    def test_replicas_that_share_a_volume_keep_those_of_their_image(self):
        def marked(path):
            return sorted(
                "mark" in self.mesos(f"exec {task['id']} ls {path}")
                for task in self.net.tasks("/mixed/db"))

        self.enter("mixed", DB % "db"
                   + f"    image: {self.database}\n    scale: 2\n")
        self.mesos("deploy .")
        task = self.net.tasks("/mixed/db")[0]["id"]
        self.mesos(f"exec {task} touch /data/mark /more/mark")
        self.write(".env", "WORD=two")
        self.mesos("deploy .")
        self.assertEqual(marked("/more"), [False, True])
        for index in (1, 2):
            self.mesos(f"replace --force mixed/db-{index}")
        self.assertEqual(marked("/more"), [False, False])
        self.assertEqual(marked("/data"), [True, True])
        self.mesos("delete --group mixed")

    def test_an_agent_refuses_an_image_for_another_architecture(self):
        image = self.push("foreign", architecture="s390x")
        service = (f"  app: {{<<: *common, image: '{image}',"
                   " platform: linux/s390x, command: %s}\n")
        self.enter("foreign", service % "/etc/passwd")
        self.assertIn("image is for linux/s390x",
                      self.mesos("deploy .", status=3))
        # Only the label is wrong, as after a cross-compilation.
        self.enter("foreign", service % "busybox sleep 600")
        self.mesos("deploy .")
        self.mesos("delete --group foreign")

    def test_a_tag_is_resolved_once_and_pulled_on_request(self):
        def use(image):
            self.enter("tags", f"  app: {{<<: *common, image: '{image}',"
                       " command: sleep 600, environment: [UNSET]}\n")

        with network_test.inside(self.net.agents[0].host):
            own = Registry(self.net.folder / "own")
            self.addCleanup(own.stop)
            private = Registry(self.net.folder / "private", private=True)
            self.addCleanup(private.stop)
        image = self.push("app", own, Env=["V=one", "UNSET=image"])
        use(image)
        self.mesos("deploy .")
        self.assertNotIn("UNSET=image", self.mesos("exec app env"))
        self.push("app", own, Env=["V=two"])
        self.assertIn("nothing to change", self.mesos("deploy ."))
        self.mesos("deploy --pull .")
        self.assertIn("V=two", self.mesos("exec app env"))
        task = self.net.tasks("/tags/app")[0]["id"]
        for other, cause in (
                (image + ":absent", "no such image"),
                (self.push("app", private), "requires a login"),
                (self.push("big", architecture="s390x"), "for linux/s390x")):
            use(other)
            self.assertIn(cause, self.mesos("deploy --dry-run .", status=1))
        own.stop()
        use(image + ":next")
        for command in "deploy --dry-run .", "deploy .":
            self.assertIn("cannot reach the registry",
                          self.mesos(command, status=1))
        self.assertEqual(self.net.tasks("/tags/app")[0]["id"], task)
        self.mesos("rollback tags")
        self.assertIn("V=one", self.mesos("exec app env"))
        self.mesos("delete --group tags")

    def test_a_build_uses_the_images_of_other_services(self):
        self.enter("parts", """  app:
    <<: *common
    command: /busybox sleep 600
    build:
      additional_contexts: {notes: ./notes, more: "service:more"}
      secrets: [{source: key, target: other}]
  base: {image: localhost/base, scale: 0, build: {dockerfile: Base}}
  more: {scale: 0, build: {dockerfile: Base}}
secrets: {key: {file: notes/a}}
""")
        shutil.copy("/bin/busybox", self.folder)
        self.write("notes/a", "noted")
        self.write("Base", "FROM scratch\nCOPY busybox /\n")
        self.write("Dockerfile", "FROM localhost/base\nCOPY --from=notes a /\n"
                   "COPY --from=more busybox /cat\n")
        self.mesos(f"deploy . --registry={self.registry.address}")
        self.assertIn("noted", self.mesos("exec app /cat /a"))
        self.mesos("delete --group parts")

    def test_only_changed_sources_or_a_pulled_base_give_a_new_image(self):
        self.enter("kept", "  app: {<<: *common, build: {pull: true}}\n")
        base = self.push("moving")
        self.write("registries.conf", "[[registry]]\ninsecure = true\n"
                   f'location = "{self.registry.address}"\n')
        mesos = self.mesos.but(
            BUILDAH_ISOLATION="chroot",
            CONTAINERS_REGISTRIES_CONF=self.folder / "registries.conf")
        self.write("Dockerfile", f'FROM {base}\nCMD ["sleep", "600"]\n'
                   "RUN --mount=type=bind,source=in,target=/in cat /in/a >/a\n")
        deploy = f"deploy . --registry={self.registry.address}"
        for text in "first", "second":
            self.write("in/a", text)
            mesos(deploy)
            self.assertIn(text, mesos("exec app cat /a"))
            again = mesos(deploy)
            self.assertIn("nothing to change", again)
            self.assertNotIn("build and push", again)
        self.push("moving", Env=["PATH=/bin", "BASE=moved"])
        mesos(deploy)
        self.assertIn("BASE=moved", mesos("exec app env"))
        mesos("delete --group kept")

    def test_a_base_that_only_the_builder_has_counts_by_its_id(self):
        self.enter("local", "  app: {<<: *common, build: .}\n")
        shutil.copy("/bin/busybox", self.folder)
        self.write("Dockerfile", 'FROM mybase\nCMD ["/busybox","sleep","600"]')
        deploy = f"deploy . --registry={self.registry.address}"
        for word in "first", "second":
            self.write("Base", f"FROM scratch\nCOPY busybox /\nENV WORD={word}")
            subprocess.run(
                ["buildah", "build", "-q", "-f", "Base", "-t", "mybase", "."],
                cwd=self.folder, env=os.environ | self.variables, check=True)
            self.mesos(deploy)
            self.assertIn(word, self.mesos("exec app /busybox env"))
            self.assertNotIn("build and push", self.mesos(deploy))

        # With containerd's store, Docker lists a digest for every image.
        image = self.net.call("GET", "/v2/apps/local/app")[
            "app"]["container"]["docker"]["image"]
        name, digest = image.split("@")
        self.write("Dockerfile", f"FROM {name}")
        self.write("docker", f"""#!/bin/sh
            case $1 in
              info) echo '[[driver-type io.containerd.snapshotter.v1]]' ;;
              images) echo {name}:latest $BASE $BASE ;;
              push) echo v: digest: {digest} size: 1 ;;
            esac""")
        (self.folder / "docker").chmod(0o755)
        for base, builds in (("sha256:" + "1" * 64, True),
                             ("sha256:" + "1" * 64, False),
                             ("sha256:" + "2" * 64, True), (digest, True),
                             (digest, False)):
            said = self.mesos.but(BASE=base)(deploy + " --builder=./docker")
            self.assertEqual("build and push" in said, builds, said)
        self.write("Dockerfile", "FROM mybase\nCOPY --chmod=u+x busybox /")
        self.assertIn("--builder=docker", self.mesos(deploy, status=1))
        self.mesos("delete --group local")

    def test_an_image_is_built_pushed_and_deployed_by_its_digest(self):
        self.enter("made", "  app: {<<: *common, build: {args: [WORD]}}\n")
        shutil.copy("/bin/busybox", self.folder)
        self.write("Dockerfile", "FROM scratch\nCOPY busybox /\nARG WORD\n"
                   'ENV BUILT=$WORD\nCMD ["/busybox", "sleep", "600"]\n')
        deploy = f"deploy . --registry={self.registry.address} --builder="
        self.mesos(deploy + "buildah")
        self.assertIn("BUILT=one", self.mesos("exec app /busybox env"))
        app = self.net.call("GET", "/v2/apps/made/app")["app"]
        digest = app["container"]["docker"]["image"].split("@")[1]
        self.assertIn("nothing to change", self.mesos(deploy + "buildah"))
        self.write("Dockerfile", "FROM scratch\n")
        # A stand-in that prints the last line of `docker push`.
        self.write("docker", f"#!/bin/sh\necho v: digest: {digest} size: 1")
        (self.folder / "docker").chmod(0o755)
        self.assertIn("nothing to change", self.mesos(deploy + "./docker"))
        self.write("Dockerfile", "FROM scratch\nCOPY absent /\n")
        self.assertIn("absent", self.mesos(deploy + "buildah", status=1))


if __name__ == "__main__":
    unittest.main()

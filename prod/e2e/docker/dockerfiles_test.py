"""Builds the same Dockerfiles on the cluster and with Debian 13's Docker.

No service has an instance. The files in the images are compared. That Docker
also runs Quorate's own image.
"""

import json
import subprocess
import unittest

from prod.e2e.docker import dockerfiles
from prod.e2e.harness import hosts
from prod.e2e.images import registry
from prod.e2e.packages import founded, git_server, support, tutorial
from prod.e2e.packages.support import eventually

CASES = dockerfiles.PLAIN | dockerfiles.NEWER
PRIVATE = f"{hosts.OPERATOR_IP}:5001"
# Only the cluster builds these.
PULLS = {
    "short-name": "FROM own",
    "login": f"FROM {PRIVATE}/base",
    "docker-login": f"FROM {PRIVATE}/base\nCOPY --link package.json /",
}
LIST_FILES = r"""
cd $(mktemp -d); docker export $(docker create seen:it true) | tar -xp out
find out -printf '%p %y %m %U:%G %l\n' -type f -exec md5sum {} + | sort"""


class DockerfilesTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        site = self.enterContext(founded.Site(founded.layers("builders")))
        site.registry.push("hub/library/own", [registry.busybox_layer()])
        private = registry.Registry(site.directory / "private", private=True,
                                    bind="0.0.0.0", port=5001)
        site.callback(private.stop)
        private.push("base", [registry.busybox_layer()])
        self.git = self.enterContext(
            git_server.GitServer(site.directory / "all"))
        self.host = site.boot(1)
        self.master = f"{site.ip(self.host)}:5050"
        founded.write(self.host, {"login": git_server.LOGIN,
                                  "variables": "TOKEN=word"})
        founded.mirror_hub(self.host)
        founded.run(self.host, f"""
            rm /etc/mesos-agent/insecure_registries
            mesos init
            mkdir trust; cp /etc/mesos-security/ca.pem trust/ca.crt
            mesos settings set \\
              agent.insecure_registries={founded.REGISTRY},{PRIVATE}
            mesos team add all
            mesos team set all privileges+=builds
            echo '{registry.PASSWORD}' | mesos registry login {PRIVATE} \\
              --username={registry.USER} --team=all""")

    def write_project(self):
        files = {"app/" + n: text for n, text in dockerfiles.FILES.items()}
        services = {}
        for name, text in (CASES | PULLS).items():
            files[name] = text.replace("BASE", founded.BUSYBOX) + "\n"
            services[name] = {"scale": 0, "command": "true", "build": {
                "context": "app", "dockerfile": "../" + name,
                "secrets": ["token"],
                "additional_contexts": {"sources": "./app/src"}}}
        files["compose.yaml"] = json.dumps({
            "services": services,
            "secrets": {"token": {"environment": "TOKEN"}}})
        (self.git.tree / "app/src/lib").mkdir(parents=True)
        self.git.commit(files)

    def images(self, project="all"):
        apps = founded.ask(self.host, 8080, "/v2/groups/" + project)["apps"]
        return {app["id"].split("/")[2]: app["container"]["docker"]["image"]
                for app in apps if "docker" in app["container"]}

    def deploy(self, script, flags="--now"):
        subprocess.run(script, shell=True, check=True,
                       cwd=self.git.tree / "app")
        self.git.commit({})
        self.host.run("mesos follow all " + flags, seconds=1800)
        return self.images()

    def files_of(self, image):
        source = image.replace("built.internal", "docker://" + self.master)
        return self.host.run(f"""
            secret=$(jq -r .secret /etc/mesos-security/admin/credential.json)
            skopeo copy -q --src-cert-dir=trust --src-creds="admin:$secret" \\
              {source} docker-daemon:seen:it""" + LIST_FILES)

    def compare(self, images):
        url = self.git.url.replace("//", f"//{git_server.LOGIN}@")
        self.host.run(f"""rm -rf own
            git -c http.proactiveAuth=basic clone -q {url} own""")
        found = {name: self.files_of(images[name]) for name in CASES}
        for name, files in found.items():
            with self.subTest(name):
                self.assertEqual(files, self.host.run(f"""cd own
                    TOKEN=word docker build -t seen:it -f {name} \\
                      --network=host --secret=id=token,env=TOKEN \\
                      --build-context=sources=app/src app >&2""" + LIST_FILES))
        return found

    def cached_layers(self):
        return int(self.host.run("""jq length $(find /var/lib/mesos-agent \\
            -path '*/buildah/*-images/images.json' -print -quit)"""))

    def test_the_images_have_the_same_files(self):
        self.write_project()
        before = self.compare(self.deploy(
            dockerfiles.PREPARE, f"{self.git.url} --every=1h "
            "--git-credentials=login --env-file=variables"))
        layers = self.cached_layers()
        images = self.deploy(f"{dockerfiles.EDIT}; {dockerfiles.PREPARE}")
        after = self.compare(images)
        self.assertEqual([n for n in CASES if before[n] == after[n]], [])
        self.assertLessEqual(self.cached_layers(), layers)

        # A successor has no cache.
        eventually(lambda: self.host.mesos("restart /all/source.follower"))
        self.assertEqual(self.deploy("echo text >../README.md"), images)

        self.host.mesos("deploy own --builder=docker --service=copy-link "
                        "--env-file=variables")
        self.assertEqual(self.files_of(self.images("own")["copy-link"]),
                         after["copy-link"])


class OwnImageTest(unittest.TestCase):
    def test_a_new_container_serves_the_app_from_the_volume(self):
        site = self.enterContext(founded.Site(founded.layers("builders")))
        host = site.boot(1, packages=[])
        host.upload([support.image()])
        founded.write(host, {"web.json": tutorial.file_content("web.json")})
        image = host.run("docker load -qi quorate-*-image.tar").split()[-1]

        def start():
            founded.run(host, f"""docker run -d --name=quorate --pull=never \\
                --network=host -v state:/state {image} \\
                mesos-local --work_dir=/state""")
            eventually(lambda: host.run("""docker logs quorate
                docker exec quorate sh -ec 'mesos apps; mesos jobs'"""))

        def assert_served():
            pages = {host.run("curl -fsS -m 20 127.0.0.1:10000")
                     for _ in range(9)}
            self.assertEqual(len(pages), 3, pages)

        start()
        founded.run(host, """docker exec -i quorate \\
            sh -ec 'cat > web.json; mesos deploy web.json' < web.json""")
        eventually(assert_served)
        host.run("docker stop -t 120 quorate")
        self.assertEqual(host.run("docker wait quorate"), "0\n")
        host.run("docker rm quorate")
        start()
        eventually(assert_served)


if __name__ == "__main__":
    unittest.main()

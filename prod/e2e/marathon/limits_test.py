"""Reaches each limit of docs/reference/limits.md on a project, and passes it.

Most projects are deployed without instances, or in a dry run.
"""

import json
import os
import pathlib
import shutil
import tempfile
import unittest
from collections.abc import Callable
from typing import Any

from prod.e2e.harness.harness import HOST, await_true, new_folder
from prod.e2e.images.registry import Entry, Registry, busybox_layer, tar
from prod.e2e.images.single_agent import isolate_or_skip
from prod.e2e.marathon.fixture import FAILED, MarathonTest
from prod.local import http_client

Json = dict[str, Any]
# Only a project with an instance gets versions.
RUNNING: Json = {
    "scale": 1, "network_mode": "none", "stop_grace_period": "0s",
    "labels": {"QUORATE_DEPLOY_MIN_UPTIME_SECONDS": "0"}}


def setUpModule() -> None:
    isolate_or_skip()


def named(prefix: str, count: int) -> list[str]:
    return [f"{prefix}{number}" for number in range(count)]


class LimitsTest(MarathonTest):
    AGENT_FLAGS = ("--containerizers=docker,mesos",)
    STORES_SECRETS = True
    registry: Registry
    image: str

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.registry = Registry(cls.cluster.folder / "registry")
        cls.addClassCleanup(cls.registry.stop)
        cls.image = cls.registry.push(
            "web", [busybox_layer()], Cmd=["sleep", "600"])

    def setUp(self) -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.folder))

    def write(self, name: str, content: Any) -> str:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(
            content if isinstance(content, str) else json.dumps(content))
        return "./" + name

    def service(self, **keys: Any) -> Json:
        return {"image": self.image, "scale": 0, **keys}

    def project(self, **keys: Any) -> Json:
        """One service with these keys."""
        return {"services": {"web": self.service(**keys)}}

    def run_deploy(self, project: Any, *flags: str, status: int = 0) -> str:
        self.write("compose.yaml", project)
        storage = self.write("storage.conf", (
            f'[storage]\ndriver="vfs"\ngraphroot="{self.folder}.graph"\n'
            f'runroot="{self.folder}.run"\n'))
        return self.mesos.but(cwd=self.folder, seconds=600)(
            "deploy . --project=shop", *flags, status=status,
            MESOS_MASTER=f"{HOST}:{self.cluster.layout.master_port(0)}",
            CONTAINERS_STORAGE_CONF=self.folder / storage)

    def check(self, limit: int, make: Callable[[int], Any], refusal: str,
              *flags: str) -> None:
        """`make` returns a project of a given size."""
        self.run_deploy(make(limit), *flags)
        self.assertIn(refusal,
                      self.run_deploy(make(limit + 1), *flags, status=1))

    def master(self, method: str, target: str,
               body: bytes | None = None) -> http_client.Response:
        return http_client.request(
            (HOST, self.cluster.layout.master_port(0)), method, target, body)

    def test_built_services(self) -> None:
        shutil.copy("/bin/busybox", self.folder)
        self.write("Dockerfile", 'FROM scratch\nCOPY busybox /\n'
                   'CMD ["/busybox", "sleep", "600"]\n')

        def make(count: int) -> Json:
            services = {name: self.service(image="worker")
                        for name in named("queue-worker-", count)}
            services["queue-worker-0"].update(RUNNING, build=".")
            return {"services": services}

        self.check(500, make, "1 to 500 services", "--builder=buildah",
                   f"--registry={self.registry.address}")
        origins = self.get("/v2/quorate/projects/shop?embed=origins")[
            "projects"][0]["origins"].values()
        self.assertEqual(
            sum(each["built"] and "@" in each["sources"] for each in origins),
            500)

    def test_services_with_images_of_their_own(self) -> None:
        tags = (self.cluster.folder / "registry/data/docker/registry/v2"
                / "repositories/web/_manifests/tags")
        for name in named("t", 500):
            shutil.copytree(tags / "latest", tags / name)
        self.run_deploy({"services": {
            name: self.service(image=f"{self.image}:{name}")
            for name in named("t", 500)}})

    def test_secrets(self) -> None:
        self.check(100, lambda count: {
            "services": {name: self.service(secrets=[name])
                         for name in named("s", count)},
            "secrets": {name: {"file": self.write(name, name)}
                        for name in named("s", count)}}, "100 secrets")

    def test_the_size_of_a_secret(self) -> None:
        self.check(512 << 10, lambda size: {
            **self.project(secrets=["key"]),
            "secrets": {"key": {"file": self.write("key", "x" * size)}}},
            "512 KiB")

    def test_the_secrets_of_a_task(self) -> None:
        def make(size: int) -> Json:
            sizes = [min(size - at, 512 << 10)
                     for at in range(0, size, 512 << 10)]
            files = dict(zip(named("s", len(sizes)), sizes))
            return {**self.project(**RUNNING, secrets=list(files)), "secrets": {
                name: {"file": self.write(name, "x" * files[name])}
                for name in files}}

        self.run_deploy(make(2 << 20))
        self.assertIn("2 MiB in all",
                      self.run_deploy(make((2 << 20) + 1), status=FAILED))

    def test_the_secrets_of_a_scope(self) -> None:
        for scope, count, size, refusal in (("many", 1000, 1, "1000"),
                                            ("large", 32, 512 << 10, "16 MiB")):
            for name in named(f"/secrets/{scope}/s", count):
                answer = self.master("PUT", name, b"x" * size)
                self.assertLess(answer.status, 300, name + answer.text)
            answer = self.master("PUT", f"/secrets/{scope}/more", b"x")
            self.assertGreaterEqual(answer.status, 400)
            self.assertIn(refusal, answer.text)

    def test_versions(self) -> None:
        for number in range(11):
            self.run_deploy(self.project(**RUNNING, environment={"N": number}))
        project, = self.get("/v2/quorate/projects/shop")["projects"]
        self.assertEqual(len(project["versions"]), 10)

    def test_the_size_of_a_file(self) -> None:
        self.check(1 << 20, lambda size: (
            json.dumps(self.project()) + "\n#").ljust(size, "x"), "1 MiB")

    def test_the_size_of_a_pasted_file(self) -> None:
        def paste(size: int, status: int) -> str:
            text = (json.dumps(self.project()) + "\n#").ljust(size, "x")
            return self.call("PUT", "/v2/quorate/sources/pasted",
                             {"file": text, "hold": True}, status).text

        paste(256 << 10, 200)
        self.assertIn("262144 bytes", paste((256 << 10) + 1, 422))
        self.call("DELETE", "/v2/quorate/sources/pasted", status=200)

    def test_files(self) -> None:
        self.check(2000, lambda count: self.project(env_file=[
            self.write(name, "A=1") for name in named("env/", count - 1)]),
            "2,000 files")

    def test_values_and_bytes(self) -> None:
        def repeating(item: str) -> Callable[[int], Json]:
            self.write("base.yaml", {"services": {"base": self.service(
                **{"x-data": json.loads(item)})}})
            return lambda count: {"services": {
                name: {"extends": {"file": "base.yaml", "service": "base"}}
                for name in named("s", count)}}

        # The rest of the project takes the place of one or two repeats.
        self.check(98, repeating(json.dumps([0] * 2000)), "200,000 values",
                   "--dry-run")
        self.check(62, repeating(json.dumps("x" * (511 << 10))), "32 MiB",
                   "--dry-run")

    def test_levels_of_includes(self) -> None:
        def make(levels: int) -> Json:
            project = self.project()
            for level in range(levels):
                project = {"include": [self.write(f"{level}.yaml", project)]}
            return project

        self.check(16, make, "16 deep", "--dry-run")

    def test_levels_of_extends(self) -> None:
        self.check(16, lambda levels: {"services": {
            "s0": self.service(),
            **{f"s{n + 1}": {"extends": f"s{n}"} for n in range(levels)}}},
            "16 deep", "--dry-run")

    def test_levels_of_defaults(self) -> None:
        self.check(16, lambda levels: self.project(
            environment={"A": "${B:-" * levels + "}" * levels}),
            "nested 16 deep", "--dry-run")

    def test_variables(self) -> None:
        self.check(10_000, lambda count: self.project(env_file=self.write(
            "env", "".join(name + "=1\n" for name in named("V", count)))),
            "10,000 variables")

    def test_inserted_bytes(self) -> None:
        self.write(".env", f"ONE=x\nMANY={'x' * (64 << 10)}\n")

        def make(size: int) -> Json:
            uses = ["$MANY"] * (size >> 16) + ["$ONE"] * (size & 0xffff)
            return {"x-data": uses, **self.project()}

        self.check(16 << 20, make, "insert 16 MiB", "--dry-run")

    def test_the_ports_of_a_service(self) -> None:
        self.check(256, lambda count: self.project(
            ports=[f"{2000 + n}:{2000 + n}" for n in range(count)]),
            "256 ports")

    def test_the_ports_of_a_file(self) -> None:
        def make(count: int) -> Json:
            end = 2000 + count
            ranges = [f"{first}-{min(first + 256, end) - 1}"
                      for first in range(2000, end, 256)]
            return {"services": {"s" + each: self.service(
                ports=[f"{each}:{each}"]) for each in ranges}}

        self.check(4096, make, "4,096 ports")

    def test_mounts(self) -> None:
        self.check(100, lambda count: {
            **self.project(volumes=[
                f"{name}:/{name}" for name in named("v", count)]),
            "volumes": dict.fromkeys(named("v", count))}, "100 items")

    def test_named_volumes(self) -> None:
        agent = self.master("GET", "/slaves").json["slaves"][0]["id"]
        path = "/v2/quorate/named-volumes/many/"

        def count(state: str) -> int:
            return sum(each["state"] == state for each in self.get(
                "/v2/quorate/volumes/many?deleted=true")["volumes"])

        for name in named("v", 1000):
            self.call("POST", f"{path}{name}?agentId={agent}", status=200)
        self.assertIn("has 1000 named volumes", self.call(
            "POST", f"{path}more?agentId={agent}", status=409).text)
        await_true("the agent has them all", lambda: count("idle") == 1000)
        for name in named("v", 201):
            self.call("DELETE", f"{path}{name}?keep=true", status=200)
        await_true("the oldest is destroyed", lambda: count("deleted") == 200)

    def test_replicas_with_a_volume_each(self) -> None:
        self.check(50, lambda count: {
            **self.project(
                **{**RUNNING, "scale": count}, cpus=0.01, mem_limit="8m",
                deploy={"placement": {"max_replicas_per_node": count}},
                volumes=["rows:/data"]),
            "volumes": {"rows": {"name": "rows-{{.Task.Slot}}"}}},
            "at most 50")

    def test_the_volumes_of_an_image(self) -> None:
        def make(count: int) -> Json:
            return self.project(**RUNNING, image=self.registry.push(
                f"volumes{count}", [busybox_layer()], Cmd=["sleep", "600"],
                Volumes={name: {} for name in named("/v", count)}))

        self.check(100, make, "100 VOLUMEs")

    def test_the_layers_of_an_image(self) -> None:
        def make(count: int) -> Json:
            layers = [tar(Entry(name)) for name in named("f", count - 1)]
            return self.project(**RUNNING, image=self.registry.push(
                f"layers{count}", [busybox_layer(), *layers],
                Cmd=["sleep", "600"]))

        self.run_deploy(make(190))
        self.assertIn("190", self.run_deploy(make(191), status=FAILED))

    def test_host_paths(self) -> None:
        shared = new_folder()
        for name in named("d", 101):
            (shared / name).mkdir()
        self.check(100, lambda count: self.project(**RUNNING, volumes=[
            f"{shared}/{name}:/{name}:ro" for name in named("d", count)]),
            "100 items")

    def test_uploads(self) -> None:
        self.check(64, lambda count: self.project(volumes=[
            f"{self.write(name, name)}:/{name}:ro"
            for name in named("f", count)]), "most 64")

    def test_the_size_of_an_upload(self) -> None:
        def make(size: int) -> Json:
            (self.folder / "big").write_bytes(os.urandom(size))
            return self.project(volumes=["./big:/big:ro"])

        self.check(8 << 20, make, "8 MiB")

    def test_the_entries_of_an_upload(self) -> None:
        def make(count: int) -> Json:
            for name in named("site/", count - 1):  # The directory counts.
                self.write(name, "")
            return self.project(volumes=["./site:/site:ro"])

        self.check(4096, make, "4,096")

    def test_levels_of_an_upload(self) -> None:
        def make(levels: int) -> Json:
            self.write("site" + "/d" * (levels - 1) + "/file", "")
            return self.project(volumes=["./site:/site:ro"])

        self.check(32, make, "at most 32 names")

    def test_private_files_of_an_upload(self) -> None:
        def make(count: int) -> Json:
            for name in named("keys/", count):
                (self.folder / self.write(name, name)).chmod(0o600)
            return self.project(volumes=["./keys:/keys:ro"])

        self.check(32, make, "32 private files")

    def test_steps(self) -> None:
        self.check(16, lambda count: self.project(
            **RUNNING, pre_start=[{"command": "true"}] * count), "16 steps")

    def test_hooks(self) -> None:
        for kind in ("post_start", "pre_stop"):
            self.check(16, lambda count: self.project(
                **{kind: [{"command": "true"}] * count}), "16 hooks")

    def test_the_size_of_hooks(self) -> None:
        def make(size: int) -> Json:
            stored = '{"postStart":[{"command":[""]}]}'
            return self.project(
                post_start=[{"command": ["x" * (size - len(stored))]}])

        self.check(64 << 10, make, "64 KiB")

    def test_alternatives_of_a_rule(self) -> None:
        self.check(50, lambda count: self.project(expose=[80], labels={
            "traefik.http.routers.a.rule": " || ".join(
                f"Host(`{name}.test`)" for name in named("h", count))}),
            "50 alternatives")

    def test_parentheses_of_a_rule(self) -> None:
        self.check(8, lambda levels: self.project(expose=[80], labels={
            "traefik.http.routers.a.rule":
            "(" * levels + "Host(`a.test`)" + ")" * levels}), "8 levels")

    def test_durations(self) -> None:
        self.check(365 * 86400, lambda seconds: self.project(
            stop_grace_period=f"{seconds}s"), "at most a year")

    def test_the_name_of_a_service(self) -> None:
        self.check(63, lambda size: {"services": {"w" * size: self.service()}},
                   "63 bytes")

    def test_the_id_of_a_service(self) -> None:
        self.check(180 - len("/shop/"), lambda size: {"services": {
            "w" * size: self.service(network_mode="none")}}, "180")

    def test_a_link_in_an_upload(self) -> None:
        def make(size: int) -> Json:
            self.write("site/file", "")
            link = self.folder / "site/link"
            link.unlink(missing_ok=True)
            link.symlink_to(".".ljust(size - len("file"), "/") + "file")
            return self.project(volumes=["./site:/site:ro"])

        self.check(1024, make, "1,024 bytes")

    def test_the_size_of_a_service(self) -> None:
        self.write(".env", "PART=" + "x" * (32 << 10))
        # The rest of the service takes the place of one part.
        self.check(63, lambda parts: self.project(
            labels=dict.fromkeys(named("l", parts), "$PART")), "2 MiB")

    def test_the_size_of_all_apps(self) -> None:
        # JSON doubles each quote, so an app has 1.75 MiB from half as much.
        # The app that passes the limit is the last one to be accepted.
        self.write(".env", "PART='" + '"' * (32 << 10) + "'")
        first = self.service(labels=dict.fromkeys(named("l", 28), "$PART"))
        self.check(19, lambda count: {"services": {"first": first, **{
            name: {"extends": "first"} for name in named("s", count - 1)}}},
            "apps exceed 32 MiB")

    def test_the_variables_of_a_followed_repository(self) -> None:
        def follow(size: int, status: int) -> str:
            return self.call("PUT", "/v2/quorate/sources/pasted", {
                "file": json.dumps(self.project()), "hold": True,
                "variables": "A=".ljust(size, "x")}, status).text

        follow(256 << 10, 200)
        self.assertIn("262144 bytes", follow((256 << 10) + 1, 422))
        self.call("DELETE", "/v2/quorate/sources/pasted", status=200)

    def test_pairs_of_host_and_path(self) -> None:
        hosts = ",".join(name + ".test" for name in named("h", 50))

        def make(pairs: int) -> Json:
            labels = {}
            for port, first in enumerate(range(0, pairs, 2500)):
                is_full = pairs - first >= 2500
                labels[f"HAPROXY_{port}_VHOST"] = hosts if is_full else "a.test"
                labels[f"HAPROXY_{port}_PATH"] = ",".join(
                    named(f"/{port}/", 50 if is_full else pairs - first))
            return self.project(expose=[80, 81, 82], labels=labels)

        self.check(5000, make, "may have 5,000")

    def test_labels_for_traefik(self) -> None:
        self.check(200, lambda count: self.project(expose=[80], labels={
            "traefik.http.routers.a.rule": "Host(`a.test`)",
            **{f"traefik.http.middlewares.{name}.compress": "true"
               for name in named("m", count - 1)}}), "200 labels")

    def test_a_service_outlives_a_child_beyond_its_memory(self) -> None:
        self.run_deploy(self.project(
            **RUNNING, mem_limit="32m", memswap_limit="32m",
            command=["sh", "-c", "tail /dev/zero; sleep 600"]))
        tasks = self.task_ids("shop/web")
        for command in ("events", "why"):
            await_true("the kill is shown", lambda: "killed a process" in
                       self.mesos(command, "/shop/web"))
        self.assertEqual(self.task_ids("shop/web"), tasks)

    def test_networks(self) -> None:
        self.check(8, lambda count: {
            **self.project(networks=named("n", count)),
            "networks": dict.fromkeys(named("n", count))},
            "8 cluster networks")

    def test_aliases(self) -> None:
        self.check(16, lambda count: self.project(
            networks={"default": {"aliases": named("a", count)}}), "most 16")


if __name__ == "__main__":
    unittest.main()

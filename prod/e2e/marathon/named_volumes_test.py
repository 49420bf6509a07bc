"""Named volumes of apps and jobs, in images on real agents."""

import shutil
import subprocess
import tarfile
import unittest

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.images.registry import Entry, Registry, busybox_layer, tar
from prod.e2e.images.single_agent import isolate_or_skip
from prod.e2e.marathon.fixture import ERROR, USAGE, MarathonTest, sleeper
from prod.local import http_client


def setUpModule():
    isolate_or_skip()


def mount(name, path="/db", mode="RW", **external):
    return {"containerPath": path, "mode": mode,
            "external": {"name": name, **external}}


class NamedVolumesTest(MarathonTest):
    AGENT_FLAGS = ("--containerizers=docker,mesos",)
    FRAMEWORKS = ("marathon", "chronos")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        registry = Registry(cls.cluster.folder / "registry")
        cls.addClassCleanup(registry.stop)
        files = tar(Entry("db", kind=tarfile.DIRTYPE, mode=0o700, uid=1234),
                    Entry("db/rows", b"image\n", uid=1234))
        cls.image = registry.push("db", [busybox_layer(), files], User="app")
        cls.with_volumes = registry.push(
            "declares", [busybox_layer(), files],
            Volumes={"/db": {}, "/other": {}, "/tmp": {}})

    def app(self, name, command, *volumes, **fields):
        return sleeper(
            "/shop/" + name, cmd=command + "; exec sleep 600",
            container={"docker": {"image": self.image}, "volumes": volumes},
            **fields)

    def command(self, *arguments, **options):
        layout = self.cluster.layout
        return self.mesos(
            *arguments, "--master=%s:%d" % (HOST, layout.master_port(0)),
            "--chronos=http://%s:%d" % (HOST, layout.chronos_port), **options)

    def run_job(self, name, volume):
        self.command("deploy", "-", stdin={
            "name": name, "schedule": "R0//P1D", "disk": 1,
            "command": "echo job >> /db/rows",
            "container": {"image": self.image, "volumes": [mount(volume)]}})
        self.command("run", name)

    def await_rows(self, name, *expected):
        """Returns the volume's directory."""
        (volume,) = self.get("/v2/quorate/volumes" + name)["volumes"]
        (data,) = self.cluster.folder.glob(
            "agent*/work/volumes/named/%s/data" % volume["copyId"])
        rows = data / "rows"
        await_true("the rows are %s" % (expected,), lambda: rows.exists()
                   and tuple(rows.read_text().split()) == expected)
        return data

    def test_a_volume_begins_as_the_image_and_outlives_its_users(self):
        db = self.app("db", "echo app >> /db/rows", mount("pg_data"))
        self.deploy_file(db, "--strict")
        data = self.await_rows("/shop/pg_data", "image", "app")
        self.deploy_file({**db, "mem": 32})
        self.await_rows("/shop/pg_data", "image", "app", "app")
        self.run_job("dump", "/shop/pg_data")
        self.assertEqual((data.stat().st_uid, data.stat().st_mode & 0o777,
                          data.parent.stat().st_mode & 0o777),
                         (1234, 0o700, 0o700))
        self.assertRegex(self.mesos("show", "/shop/db"),
                         r"/shop/pg_data .* 0\.0 MiB +- +in-use")
        self.assertIn("A task is using", self.mesos(
            "volume", "delete", "shop/pg_data", "--force", status=ERROR))
        (volume,) = self.get("/v2/quorate/volumes")["volumes"]
        self.assertIn("named volume /shop/pg_data", self.command(
            "drain", volume["agentId"], "--mark_gone", status=ERROR))

        self.mesos("delete", "/shop/db")
        await_true("it is idle", lambda: "idle" in self.mesos(
            "volume", "show", "shop/pg_data"))
        self.mesos("volume", "delete", "shop//pg_data", status=USAGE)
        self.mesos("volume", "delete", "shop", status=ERROR)
        self.mesos("volume", "delete", "shop/pg_data", "--dry-run")
        self.await_rows("/shop/pg_data", "image", "app", "app", "job")
        self.mesos("volume", "delete", "shop/pg_data")
        self.assertNotIn("pg_data", self.mesos("volume", "list"))
        self.assertRegex(self.mesos("volume", "list", "--deleted"),
                         "pg_data .* deleted until")
        self.mesos("volume", "restore", "shop/pg_data")
        self.await_rows("/shop/pg_data", "image", "app", "app", "job")
        self.mesos("volume", "delete", "shop/pg_data")
        self.mesos("volume", "delete", "shop/pg_data", "--purge")
        await_true("its files are deleted", lambda: not data.parent.exists())

    def test_nocopy_a_new_path_and_a_read_only_mount(self):
        self.deploy_file(self.app(
            "web", "echo a >> /db/rows; touch /ro/x || echo b >> /new/rows",
            mount("bare", options={"nocopy": "true"}, shared=True),
            mount("new", "/new", shared=True), mount("new", "/ro", "RO"),
            instances=2))
        self.await_rows("/shop/bare", "a", "a")
        self.await_rows("/shop/new", "b", "b")

    def test_an_unmounted_volume_of_the_image_gets_a_warning(self):
        db = self.app("db", "true")
        db["container"]["docker"]["image"] = self.with_volumes
        warning = "VOLUME /db, /other is lost"
        self.assertIn(warning, self.deploy_file(db))
        self.cluster.frameworks[0].stop(5)
        self.cluster.up()
        self.assertIn(warning, self.mesos("apps"))
        self.assertNotIn(warning, self.deploy_file(
            {**db, "labels": {"QUORATE_IMAGE_VOLUMES": "discard"}}))

    def test_a_job_uses_a_volume_that_was_created_for_it(self):
        self.deploy_file(sleeper("/any"))
        (task,) = self.get("/v2/tasks")["tasks"]
        create = "volume", "create", "/shop/dumps", "--host=" + task["slaveId"]
        self.assertIn("on " + task["host"], self.command(*create))
        self.command(*create, status=ERROR)
        self.run_job("alone", "/shop/dumps")
        self.await_rows("/shop/dumps", "image", "job")

    def test_a_restored_marathon_waits_for_the_agents(self):
        marathon = self.cluster.frameworks[0]

        def tool(*arguments):
            subprocess.run([self.cluster.bin / "marathon", *arguments,
                            marathon.folder / "backup",
                            "--work_dir=%s/work" % marathon.folder], check=True)

        tool("backup")
        db = self.app("db", "echo app >> /db/rows", mount("late"))
        self.deploy_file(db)
        self.await_rows("/shop/late", "image", "app")
        marathon.stop(5)
        tool("restore", "--force")
        self.cluster.up()
        self.deploy_file(db)
        self.await_rows("/shop/late", "image", "app", "app")
        self.assertIn("not searching",
                      self.mesos("volume", "allow-empty", status=ERROR))

    def test_an_imported_app_finds_its_data(self):
        self.deploy_file(self.app("db", "echo app >> /db/rows", mount("old")))
        self.await_rows("/shop/old", "image", "app")
        self.mesos("stop", "/shop/db")
        export = str(self.cluster.folder / "export")
        self.command("export", export)
        self.assertIn("named volume /shop/old",
                      self.mesos("migrate", "check", export))
        # New frameworks with the old agents stand for another cluster.
        for process in self.cluster.frameworks:
            process.stop(5)
            shutil.rmtree(process.folder / "work")
        master = HOST, self.cluster.layout.master_port(0)
        for old in http_client.call(master, "GET", "/state")["frameworks"]:
            http_client.request(master, "POST", "/teardown",
                                b"frameworkId=" + old["id"].encode()).check()
        self.cluster.up()
        self.command("migrate", "import", export)
        self.mesos("scale", "/shop/db", "1", "--no-verify")
        self.await_rows("/shop/old", "image", "app", "app")

    def test_definitions_that_would_lose_data_are_refused(self):
        for volume, fields, error in (
                (mount(""), {}, "must be a path"),
                (mount("../pay/db"), {}, "must be a path"),
                (mount("a", size=1), {}, "has no size"),
                (mount("a", options={"type": "nfs"}), {}, "nocopy"),
                (mount("a"), {"instances": 2}, "at most 1"),
                (mount("a"), {"upgradeStrategy": {"maximumOverCapacity": 1}},
                 "must be 0")):
            self.assertIn(error, self.call(
                "POST", "/v2/apps", self.app("a", "true", volume, **fields),
                status=422).text)
        self.assertIn("only for apps and jobs", self.call("POST", "/v2/pods", {
            "id": "/pod", "volumes": [{"name": "a", **mount("a")}]}).text)


if __name__ == "__main__":
    unittest.main()

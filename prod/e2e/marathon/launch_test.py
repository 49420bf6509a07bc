"""What a definition gives to its tasks: files, variables, secrets, volumes."""

import os
import tarfile
import unittest
from unittest import mock

from prod.e2e.harness import rights
from prod.e2e.harness.harness import await_true, new_folder
from prod.e2e.marathon.fixture import MarathonTest, sleeper


class LaunchTest(MarathonTest):

    @classmethod
    def setUpClass(cls):
        cls.root = new_folder()
        flags = {"MARATHON_ENABLE_FEATURES": "secrets",
                 "MESOS_SECRETS_DIR": str(cls.root)}
        with mock.patch.dict(os.environ, flags):
            super().setUpClass()

    def await_line(self, name):
        path = self.root / name
        await_true(name, lambda: path.exists() and "\n" in path.read_text())
        return path.read_text().strip()

    def test_a_task_gets_its_files_variables_and_secrets(self):
        (self.root / "password").write_text("sesame")
        (self.root / "greeting").write_text("hello")
        with tarfile.open(self.root / "files.tgz", "w:gz") as archive:
            archive.add(self.root / "greeting", "greeting")
        self.deploy("POST", "/v2/apps", sleeper(
            "/shop/web",
            cmd='echo $(cat greeting) $KEY $PORT_HTTP $MARATHON_APP_ID '
                '"$TEXT" > $OUT; exec sleep 600',
            fetch=[{"uri": (self.root / "files.tgz").as_uri()}],
            portDefinitions=[{"name": "http"}],
            secrets={"key": {"source": "password"}},
            env={"KEY": {"secret": "key"}, "TEXT": "$(a) 'b'",
                 "OUT": str(self.root / "app.out")}))
        (task,) = self.get("/v2/apps/shop/web/tasks")["tasks"]
        self.assertEqual(
            self.await_line("app.out"),
            "hello sesame %d /shop/web $(a) 'b'" % task["ports"][0])

    def test_a_missing_secret_is_the_last_failure(self):
        self.call("POST", "/v2/apps", sleeper(
            "locked", secrets={"key": {"source": "absent"}},
            env={"KEY": {"secret": "key"}}), status=201)
        await_true("the failure names the secret", lambda: "absent" in str(
            self.get("/v2/apps/locked")["app"].get("lastTaskFailure")))

    @rights.needs("mounts")
    def test_the_containers_of_a_pod_share_a_volume(self):
        commands = {
            "writer": "echo $MARATHON_CONTAINER_ID > shared/name",
            "reader": "until test -s shared/name; do sleep 0.1; done; "
                      "cat shared/name > $OUT; exec sleep 600",
        }
        self.deploy("POST", "/v2/pods", {
            "id": "pod",
            "environment": {"OUT": str(self.root / "pod.out")},
            "volumes": [{"name": "scratch"}],
            "containers": [{
                "name": name,
                "resources": {"cpus": 0.01, "mem": 32},
                "exec": {"command": {"shell": command}},
                "volumeMounts": [{"name": "scratch", "mountPath": "shared"}],
            } for name, command in commands.items()]})
        self.assertEqual(self.await_line("pod.out"), "writer")

    def test_output_and_usage_need_no_security_and_output_outlives_a_task(self):
        self.deploy("POST", "/v2/apps",
                    sleeper("talker", cmd="echo hello; exec sleep 600"))
        [task] = self.task_ids("talker")
        base = "/quorate/tasks/" + task
        output = base + "/stdout?offset=0"
        await_true("the output", lambda: "hello" in self.get(output)["data"])
        self.assertIn("mem_limit_bytes",
                      self.get(base + "/usage")["statistics"])
        self.deploy("DELETE", "/v2/apps/talker")
        self.assertIn("hello", self.get(output)["data"])
        self.call("GET", output.replace("talker", "other"), status=404)
        self.assertEqual(self.get("/quorate/rights"), {
            "enforced": False, "principal": None, "right": "administer",
            "teams": []})


if __name__ == "__main__":
    unittest.main()

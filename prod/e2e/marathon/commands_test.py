"""`mesos apps` and `mesos deploy`, on real processes."""
import json
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.harness import HOST, free_base_port
from prod.e2e.marathon.fixture import (
    ERROR,
    FAILED,
    USAGE,
    MarathonTest,
    sleeper,
)


class CommandsTest(MarathonTest):
    def test_deploy_waits_and_is_idempotent(self):
        app = sleeper("/shop/web", instances=2)
        self.assertRegex(
            self.deploy_file(app), r"(?s)create /shop/web\n.* succeeded\n$"
        )
        tasks = self.task_ids("shop/web")
        self.assertEqual(len(tasks), 2)
        self.assertRegex(self.mesos("apps"), r"/shop/web +app +Running +2/2 ")
        self.assertEqual(self.deploy_file(app), "nothing to change\n")
        self.assertEqual(
            self.deploy_file(self.get("/v2/apps/shop/web")),
            "nothing to change\n",
        )
        self.assertEqual(
            self.deploy_file({**app, "env": {"A": "sesame"},
                              "labels": {"B": "\x1b[2J"}}, "--dry-run"),
            "update /shop/web (replaces all instances)\n"
            "  /env/A: added\n"
            '  /labels/B: (unset) -> "\\u001b[2J"\n'
            "step 1: RestartApplication /shop/web\n"
            "dry run: nothing was changed\n",
        )
        self.assertEqual(self.task_ids("shop/web"), tasks)

    def test_groups_arrays_and_pods(self):
        self.deploy_file({"id": "g", "apps": [sleeper("a", instances=0)]})
        self.deploy_file([sleeper("b", instances=0)])
        self.deploy_file(
            {
                "id": "p",
                "scaling": {"instances": 0},
                "containers": [
                    {
                        "name": "c",
                        "resources": {},
                        "exec": {"command": {"shell": "true"}},
                    }
                ],
            }
        )
        apps = json.loads(self.mesos("apps", "--json"))["apps"]
        self.assertEqual(
            [(a["id"], a["kind"]) for a in apps],
            [("/b", "app"), ("/g/a", "app"), ("/p", "pod")],
        )
        self.assertIn("top-level", self.deploy_file({"apps": []}, status=ERROR))
        self.assertNotIn("/b", self.mesos("apps", "g"))

    def test_a_missed_deadline_is_rolled_back_and_fails(self):
        self.deploy_file(sleeper("a"))
        tasks = self.task_ids("a")
        late = sleeper(
            "a", cpus=99, labels={"QUORATE_DEPLOY_DEADLINE_SECONDS": "1"}
        )
        output = self.deploy_file(late, status=FAILED)
        self.assertIn("not deployed within 1 s", output)
        self.assertIn("the rollback succeeded", output)
        self.assertEqual(self.task_ids("a"), tasks)

    @rights.needs("mounts")
    def test_a_one_shot_app_prepares_a_volume_or_fails_with_its_output(self):
        mount = {
            "containerPath": "data",
            "mode": "RW",
            "external": {"name": "schema"},
        }
        self.check_one_shot_app("data/table", [mount])

    def test_a_one_shot_app_prepares_a_file_or_fails_with_its_output(self):
        self.check_one_shot_app(self.cluster.folder / "table", [])

    def check_one_shot_app(self, table, volumes):
        def shop(migration):
            common = {
                "container": {"type": "MESOS", "volumes": volumes},
                "env": {"RELEASE": migration, "TABLE": str(table)},
            }
            once = {"QUORATE_MODE": "once"}
            return [
                sleeper("migrate", cmd=migration, labels=once, **common),
                sleeper(
                    "web",
                    cmd='test -e "$TABLE" && sleep 1000',
                    dependencies=["/migrate"],
                    **common,
                ),
            ]

        broken = shop("echo step $((1 + 1)); echo row $((3 + 4)) >&2; exit 7")
        printed = r"(?s)\n  step 2\n.*  row 7\n"
        self.assertRegex(self.deploy_file(broken, status=FAILED), printed)
        self.deploy_file(shop('touch "$TABLE"; echo created'))
        self.assertRegex(self.mesos("apps"), r"/migrate +app +Completed +0/0")
        self.assertIn("Completed", self.mesos("why", "/migrate"))
        tasks = self.task_ids("web")
        self.assertRegex(self.deploy_file(broken, status=FAILED), printed)
        self.assertEqual(self.task_ids("web"), tasks)

    def test_a_failed_upgrade_prints_the_output_of_its_task(self):
        self.deploy_file(sleeper("a"))
        for status in 0, 7:
            app = sleeper("a", cmd=f"echo row $((3 + 4)) >&2; exit {status}")
            self.assertIn("\n  row 7\n",
                          self.mesos("deploy -", stdin=app, status=FAILED))
        self.assertIn("the rollback has succeeded", self.mesos("events", "/a"))

    def test_a_crash_loop_fails_with_the_last_failure(self):
        app = sleeper(
            "a",
            cmd="echo row $((3 + 4)); exit 7",
            backoffSeconds=0,
            labels={"QUORATE_MAX_FAILURES": "2"},
            healthChecks=[{"protocol": "TCP"}],
        )
        output = self.deploy_file(app, status=FAILED)
        self.assertRegex(output, r"Suspended .* 7")
        self.assertIn("\n  row 7\n", output)
        self.assertRegex(self.mesos("apps"), r"/a +app +Failed .* 7")
        self.assertIn("not in effect", self.deploy_file(app, status=FAILED))

    def test_a_stuck_deployment_is_explained_and_can_be_forced(self):
        big = sleeper("a", cpus=99)
        self.assertIn(
            "waiting for offers",
            self.deploy_file(big, "--wait=1secs", status=FAILED),
        )
        self.assertIn(
            "stored already",
            self.deploy_file(big, "--wait=1secs", status=FAILED),
        )
        self.assertIn("--force", self.deploy_file(sleeper("a"), status=ERROR))
        self.deploy_file(sleeper("a"), "--force")

    def test_errors(self):
        self.assertIn(
            "/cpus: must be a number",
            self.deploy_file(sleeper("a", cpus="1"), status=ERROR),
        )
        self.assertIn("No such file",
                      self.mesos("deploy none.json", status=ERROR))
        self.mesos("deploy", status=USAGE)
        self.mesos("apps", "--force", status=USAGE)
        dead = "%s:%d" % (HOST, free_base_port(1))
        self.assertIn("no answer from Marathon at " + dead,
                      self.mesos("apps", "--marathon=" + dead, status=ERROR))
        self.mesos("apps", "--marathon=%s,%s:%d" % (dead, HOST, self.port))


if __name__ == "__main__":
    unittest.main()

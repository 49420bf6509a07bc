"""What a user of `docker compose` types in a project's directory."""

import os
import re
import subprocess
import unittest

from prod.e2e.cluster_network import network_test, project_test
from prod.e2e.harness.harness import await_true

setUpModule = network_test.setUpModule

FILE = """x-common: &common
  image: $IMAGE
  init: true
  deploy: &deploy
    placement:
      constraints: [node.hostname == $AGENT]
      max_replicas_per_node: 2
    labels: {QUORATE_DEPLOY_MIN_UPTIME_SECONDS: 1, QUORATE_DRAIN_SECONDS: 0}
volumes:
  pages: {}
  rows: {name: "{{.Service.Name}}-{{.Task.Slot}}"}
services:
  web:
    <<: *common
    command: sh -c 'echo release $RELEASE; exec sleep 600'
    volumes: ["pages:/pages"]
  db:
    <<: *common
    command: sh -c 'echo I am $$MEMBER; exec sleep 600'
    environment: {MEMBER: "db-{{.Task.Slot}}"}
    volumes: ["rows:/data"]
    healthcheck: {test: "true", interval: 1s}
    x-primary: {command: test $$MEMBER = db-2}
    deploy: {<<: *deploy, replicas: 2}
"""


class HabitsTest(project_test.ProjectCase):
    def on_terminal(self, words, **variables):
        """Returns the rows that stay on the screen."""
        ours, theirs = os.openpty()
        argv = self.mesos.but(TERM="xterm").argv(words, **variables)
        environment = {k: v for k, v in os.environ.items() if k != "CI"}
        with subprocess.Popen(argv, stdout=theirs, stderr=theirs,
                              env=environment) as command:
            os.close(theirs)
            with open(ours, "rb", buffering=0) as screen:
                text = b""
                try:
                    while piece := screen.read(4096):
                        text += piece
                except OSError:  # The command has closed the terminal.
                    pass
        self.assertEqual(command.returncode, 0, text)
        rows = []
        plain = re.sub(r"\x1b\[\?7[lh]|\r", "", text.decode())
        for erased, row in re.findall(r"(?:\x1b\[(\d+)F\x1b\[J)?(.*)\n", plain):
            rows[len(rows) - int(erased or 0):] = [row]
        return rows

    def test_the_commands_of_a_day(self):
        self.assertIn("no compose.yaml", self.mesos("deploy", status=2))
        (self.folder / "compose.yaml").write_text(FILE)
        self.mesos("deploy", RELEASE="one")
        rows = self.on_terminal("deploy -f compose.yaml", RELEASE="two")
        self.assertFalse([row for row in rows if row.startswith("step")], rows)
        for command in "ps", "events", "show", "show web", "stats", "volume ls":
            # A path is never broken, however long it is.
            rows = [row for row in self.on_terminal(command)
                    if str(self.folder) not in row]
            self.assertLessEqual(max(map(len, rows)), 100, rows)
        self.assertIn(self.image, self.mesos("ps"))
        for command in "ps web", "why web":
            self.assertNotIn("healthy", self.mesos(command))
        self.assertEqual(self.mesos("ps db-1").count("(healthy)"), 1)
        self.assertRegex(self.mesos("logs web --search=release"),
                         r"^\[.*\] release one\n\[.*\] release two\n$")
        self.assertIn("net_rx_bytes_per_sec",
                      self.mesos.json("stats web")["services"][0]["now"])
        self.assertIn("/shop/pages", self.mesos("volume inspect pages"))
        self.assertIn("write /shop/pages", self.mesos(
            "volume delete pages --purge", status=1))
        self.assertIn("is missing", self.mesos("scale web", status=2))
        self.assertIn("its number", self.mesos("scale web=1 db", status=2))
        self.assertIn("current", self.mesos("history"))
        self.assertIn("version 1", self.mesos("rollback --dry-run"))
        self.assertIn("mesos rollback /shop", self.mesos("rollback", status=2))

        self.assertRegex(self.mesos("logs db-1 --search=I"),
                         r"^(\[db .*\] I am db-1\n)+$")
        await_true("a primary", lambda: "primary" in self.mesos("replicas db"))
        for name, member in ("db-1", "db-1\n"), ("db", "db-2\n"):
            self.assertEqual(self.mesos(f"exec {name} sh -c", "echo $MEMBER"),
                             member)
        self.assertIn("is one replica", self.mesos("stop db-1", status=1))
        before = {task["id"] for task in self.net.tasks("/shop/db")}
        self.assertIn("/shop/db-1 is healthy", self.mesos("restart db-1"))
        after = {task["id"] for task in self.net.tasks("/shop/db")}
        self.assertEqual((len(after), len(before & after)), (2, 1))
        self.assertRegex(self.mesos("logs --previous db-1"),
                         r" ended at .*\nI am db-1\n$")

        (self.folder / "prod.yaml").write_text(FILE)
        self.mesos("deploy -f prod.yaml", RELEASE="two")
        self.assertIn("from prod.yaml", self.mesos("deploy", status=2))
        self.mesos("volume rm pages", status=1)
        self.mesos("down")
        await_true("an idle volume",
                   lambda: "idle" in self.mesos("volume inspect pages"))
        self.mesos("volume rm pages")
        self.assertNotIn("/shop/pages", self.mesos("volume list"))


if __name__ == "__main__":
    unittest.main()

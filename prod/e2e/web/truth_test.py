"""No page says what it cannot know, or offers what the server would refuse."""

import re
import signal
import unittest

from prod.e2e.harness.harness import RUNFILES, await_true
from prod.e2e.web import fixture

# Buttons that these users must have, so that hiding all would not pass.
CHANGES = {"shop-member": ["Restart", "Run now", "New secret"],
           "shop-admin": ["Restart", "Delete"]}


def sections() -> dict[str, str]:
    """The program of each section of the UI, on a master's port."""
    source = (RUNFILES / "prod/web/src/app/sections.tsx").read_text()
    found = re.findall(r'section\(\s*"([\w-]+)",\s*"?(\w+)', source)
    return {path: program.replace("HOME", "master") for path, program in found}


class TruthTest(fixture.TeamsTest):
    def add_objects(self) -> None:
        agent = self.ask("GET", "/ui/agents")["rows"][0]["id"]
        for team in "shop", "pay":
            self.ask("PUT", f"/ui/chronos/v1/scheduler/job/{team}-report")
            self.ask("POST", "/ui/marathon/v2/quorate/named-volumes/"
                     f"{team}/data?agentId={agent}")
        await_true("the runs end", lambda: self.ask(
            "GET", "/ui/tasks?state=TASK_FINISHED")["total"] >= 2)

    def visit_without_marathon(self) -> None:
        self.cluster.frameworks[0].stop(0)
        try:
            self.walk("visitInOutage", down=["marathon"])
        finally:
            self.cluster.up()

    def visit_without_quorum(self) -> None:
        self.enter("admin")
        leader = self.cluster.await_leader()
        for index in leader, (leader + 2) % 3:
            self.cluster.masters[index].signal(signal.SIGKILL)
        try:
            self.walk("visitInOutage", down=["master", "marathon", "chronos"])
        finally:
            self.cluster.up()

    def break_a_service_of_pay(self) -> None:
        self.ask("PUT", "/ui/marathon/v2/apps/pay/broken",
                 {"cmd": "exit 1", "cpus": 0.1, "mem": 32})
        await_true("its problem is listed", lambda: "/pay/broken" in str(
            self.ask("GET", "/ui/problems")["problems"]))

    def test_every_page_is_true_in_each_outage_and_for_each_user(self) -> None:
        self.add_objects()
        self.enter("admin")
        self.walk("findPages", sections=sections())
        with self.subTest("old data"):
            self.walk("loseServerOnEveryPage")
        with self.subTest("without Marathon"):
            self.visit_without_marathon()
        with self.subTest("without a quorum"):
            self.visit_without_quorum()
        self.break_a_service_of_pay()
        for user in self.USERS:
            with self.subTest(user):
                self.enter(user)
                self.walk("visitAs", user=user, changes=CHANGES.get(user, []))
        self.walk("sendHeldChanges")


if __name__ == "__main__":
    unittest.main()

"""A pasted project is planned, deployed and edited by several users."""

import unittest

from prod.e2e.harness import rights
from prod.e2e.images.single_agent import isolate
from prod.e2e.web import demo_fixture

FILE = """services:
  web:
    image: ${IMAGE}
    command: sh -c 'echo says ${WORD}; exec sleep 6000'
    init: true
    volumes: [data:/data]
volumes: {data: {}}
"""
VARIABLES = f"IMAGE={demo_fixture.IMAGE}\nWORD=hush"
NEVER_HEALTHY = FILE.replace(
    "init: true", "init: true\n    healthcheck: "
    "{test: 'false', start_period: 1h, interval: 1s}")
CRASHING = FILE.replace("exec sleep 6000", "exit 3").replace(
    "init: true", "restart: always")
PASSWORD = "correct horse"


def setUpModule():
    isolate()


@rights.needs("containers")
@rights.needs("cluster-network")
class PastedTest(demo_fixture.OnDemo):

    def add_user(self, name, right):
        self.shell(f"printf '{PASSWORD}' | "
                   f"mesos user add {name} --right={right} --password-stdin")
        return {"name": name, "password": PASSWORD}

    def test_a_pasted_project(self):
        self.open_demo("--secure")
        self.walk("twoPlans", file=FILE, variables=VARIABLES,
                  other=self.add_user("bea", "administer"))
        self.assertRegex(self.shell("mesos history shop"), r"\badmin\b")
        self.walk("editPasted", file=FILE, variables=VARIABLES)
        self.walk("readVersions", reader=self.add_user("rea", "read"))
        self.walk("discardWhileDeploying", file=NEVER_HEALTHY)

        self.walk("pasteFailing", file=CRASHING, variables=VARIABLES)
        (self.home / "shop").mkdir()
        (self.home / "shop/compose.yaml").write_text(FILE)
        (self.home / "shop/.env").write_text(VARIABLES)
        self.shell("mesos deploy shop --project=shop")
        self.walk("failureIsForgotten")

        self.walk("refusedPlan", file=FILE.replace("${IMAGE}", "${IMAGE}-no"),
                  variables=VARIABLES, expected="busybox-no")
        self.walk("refusedPlan", file=FILE.replace("data: {", "other: {")
                  .replace("[data:", "[other:"), variables=VARIABLES,
                  expected="“Use new volumes”")
        self.walk("useNewVolumes")

    def test_edit_does_not_bring_back_variables_that_were_rolled_back(self):
        self.open_demo()
        for word in "one", "two":
            self.walk("pasteWith", file=FILE,
                      variables=VARIABLES.replace("hush", word))
        self.shell("mesos rollback shop")
        self.walk("editReplaced", file=FILE)

    def test_a_stopped_project_and_an_app_with_an_image(self):
        self.open_demo()
        self.walk("startPartlyStopped")
        self.walk("appFromImage", image=demo_fixture.IMAGE)


if __name__ == "__main__":
    unittest.main()

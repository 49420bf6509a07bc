"""The pages of the cluster and of Mesos, with refusals, rights and failures."""

import signal
import unittest

from prod.e2e.harness.harness import HOST, await_true
from prod.e2e.web import fixture


class MasterTest(fixture.TeamsTest):
    def agents(self) -> list[dict[str, str]]:
        """In the order of the cluster's own list."""
        return list(self.ask("GET", "/ui/agents?sort=address")["rows"])

    def test_a_refusal_is_shown_at_its_field(self) -> None:
        self.enter("admin")
        self.walk("refusalsAtFields")
        self.walk("scheduleMaintenance", address=self.agents()[0]["address"])

    def test_cancel_says_that_the_request_was_sent(self) -> None:
        self.enter("admin")
        self.walk("cancelAfterSending")

    def test_a_secret_that_may_be_in_use_is_deleted_only_by_force(self) -> None:
        self.ask("POST", "/ui/chronos/v1/scheduler/iso8601", {
            "name": "shop-dump", "command": "true",
            "schedule": "R/2100-01-01T00:00:00Z/P1D",
            "environmentVariables": [{"name": "KEY", "secret": "shop/key"}]})
        self.enter("admin")
        self.walk("deleteSecretAnyway", secret="shop/key",
                  cause="is used by job:shop-dump")
        self.addCleanup(self.cluster.up)
        self.cluster.frameworks[0].stop(0)
        self.walk("deleteSecretAnyway", secret="pay/key",
                  cause="marathon does not answer")

    def test_a_member_sees_the_output_and_roles_of_only_the_team(self) -> None:
        self.enter("shop-member")
        self.walk("ownOutputAndRoles")

    def test_a_lost_right_is_noticed_and_is_not_health(self) -> None:
        self.enter("reader")
        self.walk("seeText", path="secrets", text="not allowed to see this")
        self.walk("seeText", path="users", text="shop-member (deploy)")
        self.ask("PUT", "/ui/users/reader", {"right": "none"})
        self.walk("seeText", text="not allowed to see the other users")
        self.walk("seeText", path="problems",
                  text="not allowed to see the cluster's health")

    def test_draining_the_last_agent_is_no_success(self) -> None:
        self.enter("admin")
        self.walk("drainLastAgent",
                  agents=[each["id"] for each in self.agents()])

    def test_one_of_two_agents_with_one_name_stops_answering(self) -> None:
        other, silent = self.agents()
        self.enter("admin")
        self.addCleanup(self.cluster.await_agents)
        self.addCleanup(self.cluster.agents[1].signal, signal.SIGCONT)
        self.cluster.agents[1].signal(signal.SIGSTOP)
        self.walk("oneOfTwoAgentsIsSilent", silent=silent["id"],
                  other=other["id"], title=other["address"])
        await_true("it is unreachable", lambda: self.ask(
            "GET", "/ui/agents?state=unreachable")["total"], 180)
        self.walk("unreachableAgent", agent=silent["id"], title=HOST)


if __name__ == "__main__":
    unittest.main()

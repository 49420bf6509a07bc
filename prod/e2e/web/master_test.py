"""The pages of the cluster and of Mesos, with refusals, rights and failures."""

import signal
import socket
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

    def test_a_stale_quota_is_refused_and_keeps_the_later_limit(self) -> None:
        def limit(**amounts: int) -> None:
            limits = {name: {"value": each} for name, each in amounts.items()}
            self.ask("POST", "/api/v1", {
                "type": "UPDATE_QUOTA", "update_quota": {
                    "quota_configs": [{"role": "batch", "limits": limits}]}})

        limit(cpus=1, mem=100)
        self.addCleanup(limit)
        self.enter("admin")
        self.walk("openDialog", path="roles", table="Roles", row="batch",
                  button="Quota", inputs={"CPUs limit": "2"})
        limit(cpus=1, mem=200)
        self.walk("isRefused", verb="Save",
                  text="changed meanwhile: cpus limit 1, mem limit 200")
        self.walk("closeWith", verb="Save anyway")
        roles = {each["name"]: each
                 for each in self.ask("GET", "/roles")["roles"]}
        self.assertEqual(roles["batch"]["quota"]["limit"],
                         {"cpus": 2, "mem": 200})

    def test_a_stale_weight_is_refused(self) -> None:
        def weigh(weight: float) -> None:
            self.ask("PUT", "/weights", [{"role": "heavy", "weight": weight}])

        weigh(2)
        self.addCleanup(weigh, 1)
        self.enter("admin")
        self.walk("openDialog", path="roles", table="Roles", row="heavy",
                  button="Weight", inputs={"Weight": "4"})
        weigh(2.5)
        self.walk("isRefused", verb="Save", text="meanwhile: it is 2.5")
        self.assertEqual(self.ask("GET", "/weights")[0]["weight"], 2.5)
        self.walk("closeWith", verb="Save anyway")
        self.assertEqual(self.ask("GET", "/weights")[0]["weight"], 4)
        self.assertNotIn("stamp", str(self.ask("GET", "/roles")))

    def test_a_machine_that_was_scheduled_anew_is_not_taken_down(self) -> None:
        def schedule(start: int) -> None:
            self.ask("POST", path, {"windows": [{
                "machine_ids": [{"hostname": "spare.test"}],
                "unavailability": {"start": {"nanoseconds": start}}}]})

        path = "/maintenance/schedule"
        schedule(10**18)
        self.addCleanup(self.ask, "POST", path, {})
        shown = self.ask("GET", path + "?embed=stamp")["stamp"]
        self.enter("admin")
        self.walk("openDialog", path="maintenance", table="Schedule",
                  row="spare.test", button="Take down")
        schedule(4 * 10**18)
        self.walk("isRefused", verb="Take down",
                  text="changed meanwhile: it has spare.test from 2096")
        self.walk("closeWith", verb="Cancel")
        self.assertEqual(
            self.request("POST", f"{path}?ifVersion={shown}", {}).status, 409)
        self.assertEqual(list(self.ask("GET", path)), ["windows"])

    def test_a_stale_change_of_a_secret_is_refused(self) -> None:
        path = "/secrets/shop/stale"
        self.ask("PUT", path, b"first")
        self.enter("admin")
        for button, verb, inputs in (("Replace", "Store", {"Value": "mine"}),
                                     ("Delete", "Delete", {})):
            self.walk("openDialog", path="secrets", table="Secrets",
                      row="shop/stale", button=button, inputs=inputs)
            self.ask("PUT", path, b"theirs")
            self.walk("isRefused", verb=verb,
                      text="has changed meanwhile: admin has stored")
            self.walk("closeWith", verb=verb + " anyway")
        self.assertEqual(self.request("DELETE", path).status, 404)

    def test_turning_on_https_does_not_replace_later_settings(self) -> None:
        path = "/ui/marathon/v2/quorate/acme"
        silent = self.enterContext(socket.create_server((HOST, 0)))
        server = f"https://{HOST}:{silent.getsockname()[1]}"
        theirs = server + "/theirs"
        self.enter("admin")
        self.walk("openDialog", path="certificates", button="Turn on", inputs={
            "ACME server": server + "/mine", "Contact": "a@example.com"})
        self.ask("PUT", path, {"server": theirs, "email": "b@example.com"})
        self.addCleanup(self.ask, "DELETE", path)
        self.walk("isRefused", verb="Turn on",
                  text="it is on, with certificates from " + theirs)
        self.walk("closeWith", verb="Cancel")
        self.walk("seeText", text="Certificates come from " + theirs)
        self.walk("openDialog", path="certificates", button="Turn off")
        self.ask("PUT", path, {"server": theirs, "email": "c@example.com"})
        self.walk("isRefused", verb="Turn off", text="contact is c@example.com")
        self.walk("closeWith", verb="Turn off anyway")
        self.walk("seeText", text="Automatic HTTPS is off")

    def test_a_reader_sees_the_definitions_in_the_versions(self) -> None:
        self.enter("shop-reader")
        self.walk("seeText", path="apps/shop/web?tab=versions",
                  text="echo shop is open")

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

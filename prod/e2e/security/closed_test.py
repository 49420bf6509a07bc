"""A cluster without logins serves no public address that it was not given."""
import json
import unittest

from prod.e2e.harness import hosts
from prod.e2e.harness.client import PROGRAMS
from prod.e2e.harness.harness import await_true
from prod.e2e.security import public_cluster as public

FLAG = "--trusted_networks"


def setUpModule():
    hosts.require()


class ClosedTest(unittest.TestCase):
    def test_one_flag_of_the_masters_decides_who_is_served(self):
        cluster = public.PublicCluster(self)
        friend = public.Machine(cluster.network, "203.0.113.100")
        cluster.up(PROGRAMS, FLAG + "=203.0.113.0/25")
        for server in cluster.servers():
            with self.subTest(server=server):
                status, text = cluster.stranger.ask(*server)
                self.assertEqual(status, 403, text)
                self.assertIn(f"{FLAG}={cluster.stranger.ip}", text)
                self.assertEqual(friend.ask(*server)[0], 200)
        self.check_changes_are_refused(cluster)
        self.check_commands_name_the_flag(cluster)
        self.check_an_agent_is_refused(cluster, friend)
        self.check_status_ports(cluster, friend)

    def check_changes_are_refused(self, cluster):
        first, stranger = cluster.masters[0], cluster.stranger
        app = {"id": "intruder", "cmd": "true"}
        self.assertEqual(
            stranger.ask(first.ip, public.MARATHON, "/v2/apps", app)[0], 403)
        # The same host, from its private address.
        self.assertEqual(stranger.ask(
            first.host.ip, public.MARATHON, "/v2/apps/intruder")[0], 404)
        self.assertEqual(
            stranger.ask(cluster.worker.ip, public.WEB, "/")[0], 200)

    def check_commands_name_the_flag(self, cluster):
        masters = public.addresses(public.MASTER)
        for command in (
                [PROGRAMS / "mesos", "agents", "--master=" + masters],
                [PROGRAMS / "mesos-log", "status", "--server=" + masters]):
            done = cluster.stranger.host.run(command)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(FLAG, done.stderr)

    def check_an_agent_is_refused(self, cluster, friend):
        first, stranger = cluster.masters[0], cluster.stranger
        cluster.start(PROGRAMS, "mesos-agent", stranger).await_log(
            f"{FLAG}={stranger.ip}")
        await_true("mesos status reports the agent", lambda: (
            stranger.ip in friend.host.run([
                PROGRAMS / "mesos", "status",
                "--master=" + public.addresses(public.MASTER)]).stdout))
        agents = json.loads(friend.ask(first.ip, public.MASTER, "/slaves")[1])
        self.assertEqual([each["hostname"] for each in agents["slaves"]],
                         [cluster.worker.ip])
        self.assertEqual(stranger.ask(first.ip, public.MASTER, "/state")[0],
                         403)

    def check_status_ports(self, cluster, friend):
        worker, stranger = cluster.worker, cluster.stranger
        cluster.start(PROGRAMS, "marathon-haproxy", worker,
                      f"{FLAG}={friend.ip}")
        for port, path in ((public.STATS, "/haproxy?stats"),
                           (public.METRICS, "/metrics")):
            await_true(f"port {port} admits the trusted address",
                       lambda port=port, path=path:
                       friend.ask(worker.ip, port, path)[0] == 200)
            status, text = stranger.ask(worker.ip, port, path)
            self.assertEqual(status, 403, text)
            self.assertIn(FLAG, text)
            self.assertEqual(worker.ask(worker.ip, port, path)[0], 200)
            self.assertEqual(stranger.ask(worker.host.ip, port, path)[0], 200)
        # A provider's load balancer checks from addresses of its own.
        self.assertEqual(stranger.ask(
            worker.ip, public.STATS, "/_haproxy_health_check")[0], 200)


if __name__ == "__main__":
    unittest.main()

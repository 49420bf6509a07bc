"""Tests of the local cluster's layout: what `up` remembers and refuses."""

import contextlib
import io
import ipaddress
import pathlib
import signal
import socket
import tempfile
import unittest
from unittest import mock

from prod.local import cluster, demo, frameworks, network, probe


class LayoutTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def choose(self, *arguments):
        # A cluster from `./dev up` may have the default ports.
        with mock.patch.object(cluster, "port_is_free", return_value=True):
            return cluster.chosen_layout(cluster.parse_arguments(
                ["--folder=%s" % self.folder, "up", *arguments]))

    def test_ports_alternate(self):
        layout = cluster.Layout()
        self.assertEqual([layout.master_port(i) for i in range(3)],
                         [5050, 5052, 5054])
        self.assertEqual([layout.agent_port(i) for i in range(2)],
                         [5051, 5053])
        self.assertEqual(layout.quorum, 2)
        self.assertEqual(cluster.Layout(masters=5).quorum, 3)

    def test_task_ports_are_not_ephemeral(self):
        folder = pathlib.Path(self.folder)
        ports = []
        for index in range(10):
            first, last = cluster.task_ports(index, folder / str(index))
            ports += range(first, last + 1)
        self.assertEqual(len(ports), len(set(ports)))
        self.assertLess(max(ports), 32768)
        for name, expected in (("1", 30750), ("of-a-release", 32000)):
            (folder / name / "work").mkdir(parents=True)
            self.assertEqual(cluster.task_ports(1, folder / name)[0], expected)

    def test_remembers_what_was_chosen(self):
        self.assertEqual(self.choose(), cluster.Layout())
        chosen = self.choose("--zookeeper", "--zk-port=2182", "--agents=1")
        self.assertEqual(chosen, cluster.Layout(
            zookeeper=True, zk_port=2182, agents=1))
        cluster.save_layout(self.folder, chosen)
        self.assertEqual(self.choose(), chosen)
        self.assertEqual(self.choose("--agents=2"),
                         cluster.Layout(zookeeper=True, zk_port=2182))
        self.assertEqual(self.choose("--agents=2", "--no-zookeeper"),
                         cluster.Layout(zk_port=2182))

    def test_where_the_masters_are(self):
        layout = cluster.Layout(masters=2)
        self.assertEqual(layout.url, "127.0.0.1:5050,127.0.0.1:5052")
        layout = cluster.Layout(zookeeper=True)
        self.assertEqual(layout.url, "zk://127.0.0.1:2181/mesos")

    def test_refuses_to_change_what_runs(self):
        cluster.save_layout(self.folder, cluster.Layout())
        running = cluster.LocalCluster(self.folder, None, cluster.Layout())
        running.agents[1].start(["sleep", "1000"])
        self.addCleanup(running.agents[1].signal, signal.SIGKILL)
        self.assertEqual(self.choose("--agents=2"), cluster.Layout())
        with self.assertRaisesRegex(cluster.ClusterError, "down first"):
            self.choose("--agents=1")
        self.assertEqual(running.down(), ["agent2"])
        self.assertEqual(running.down(), [])
        self.choose("--agents=1")

    def test_frameworks_can_be_moved_or_left_out(self):
        layout = self.choose("--marathon-port=9090", "--chronos-port=0")
        local = cluster.LocalCluster(
            self.folder, None, layout, with_frameworks=["marathon", "chronos"])
        self.assertEqual([(f.name, f.port) for f in local.frameworks],
                         [("marathon", 9090)])
        local.frameworks[0].start(["sleep", "1000"])
        self.addCleanup(local.frameworks[0].signal, signal.SIGKILL)
        self.assertEqual(local.down(), ["marathon"])
        with self.assertRaisesRegex(cluster.ClusterError, "65535"):
            self.choose("--marathon-port=70000")

    def test_waits_for_registration_and_reports_a_hidden_framework(self):
        said = []
        local = cluster.LocalCluster(
            self.folder, None, cluster.Layout(masters=1), said.append,
            ["marathon", "marathon-haproxy"])
        local._leader_state = mock.Mock(side_effect=[
            {"frameworks": [{"name": "marathon", "active": active}]}
            for active in (False, True, False)])
        local.await_frameworks()
        self.assertEqual(local._leader_state.call_count, 2)
        local.await_frameworks(seconds=-1)
        self.assertEqual(said, ["  the leader does not list marathon"])

    def test_refuses_a_taken_port(self):
        with socket.socket() as taken:
            taken.bind((cluster.HOST, 0))
            taken.listen()
            port = taken.getsockname()[1]
            self.assertFalse(cluster.port_is_free(port))
            binaries = self.folder / "binaries"
            binaries.mkdir()
            for name in cluster.BINARIES:
                (binaries / name).touch()
            local = cluster.LocalCluster(
                self.folder, binaries, cluster.Layout(zookeeper=True, zk_port=port))
            with self.assertRaisesRegex(cluster.ClusterError, "--zk-port"):
                local.up()
            self.assertFalse(any(p.running() for p in local.processes()))


class DemoTest(unittest.TestCase):
    def refusal(self, *arguments):
        """What `up` says before the build. It must have saved nothing."""
        with (tempfile.TemporaryDirectory() as folder,
              mock.patch("signal.signal"),
              contextlib.redirect_stderr(io.StringIO()) as printed):
            self.assertEqual(
                cluster.main(["--folder=" + folder, "up", *arguments]), 1)
            self.assertIsNone(cluster.saved_layout(pathlib.Path(folder)))
        return printed.getvalue()

    def notice(self, folder, containers="", cluster_network=""):
        """What `up --demo` says before the build, on one line."""
        causes = {"containers": containers, "cluster-network": cluster_network}
        with (mock.patch.object(probe, "why_no", causes.get),
              mock.patch.object(cluster, "port_is_free", return_value=True),
              contextlib.redirect_stdout(io.StringIO()) as printed):
            cluster.up(cluster.parse_arguments(
                ["--folder=" + folder, "up", "--demo"]))
        return " ".join(printed.getvalue().split())

    def test_names_the_missing_right_before_the_build(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.assertRegex(self.notice(folder, containers="no mounts"),
                         "plain processes, because no mounts.*--privileged")
        self.assertIn("because no VXLAN",
                      self.notice(folder, cluster_network="no VXLAN"))
        for routes, expected in (([], "^$"), (network._CANDIDATES, "overlap")):
            with mock.patch.object(network, "_routes", return_value=list(
                    map(ipaddress.IPv4Network, routes))):
                self.assertRegex(self.notice(folder), expected)

    def test_deployed_containers_do_not_become_processes(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        pathlib.Path(folder, "demo").mkdir()
        pathlib.Path(folder, "demo/.env").write_text("PORT=8800\n")
        with self.assertRaisesRegex(demo.DemoError, "(?s)no mounts.*--wipe"):
            self.notice(folder, containers="no mounts")

    def test_refuses_a_masters_taken_port_before_the_build(self):
        with socket.create_server((cluster.HOST, 0)) as taken:
            self.assertIn("--base-port=PORT", self.refusal(
                "--base-port=%d" % taken.getsockname()[1]))

    def test_refuses_options_that_cannot_work(self):
        self.assertIn("needs --demo", self.refusal("--demo-port=9000"))
        self.assertIn("65534", self.refusal("--demo", "--demo-port=0"))
        self.assertIn("HAProxy", self.refusal("--demo", "--haproxy-port=0"))

    def test_refuses_a_taken_port(self):
        with socket.create_server((cluster.HOST, 0)) as taken:
            port = taken.getsockname()[1]
            for first in port, port - 1:
                self.assertIn("--demo-port=PORT",
                              self.refusal("--demo", "--demo-port=%d" % first))


class NetworkTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))

    def test_up_says_why_the_network_is_off(self):
        with (mock.patch.object(probe, "why_no", return_value="no VXLAN"),
              contextlib.redirect_stdout(io.StringIO()) as printed):
            self.assertEqual(network.master_flags(self.folder), ())
        self.assertIn("off, because no VXLAN", printed.getvalue())

    def test_down_stops_the_masters_although_the_network_remains(self):
        local = cluster.LocalCluster(self.folder, None, cluster.Layout())
        script = local.agents[0].folder / "run" / network.REMOVE_SCRIPT
        script.parent.mkdir(parents=True)
        script.write_text("exit 1\n")
        master = local.masters[0]
        master.start(["sleep", "60"])
        self.addCleanup(master.stop, 5)
        with self.assertRaisesRegex(cluster.ClusterError, "repeat ./dev down"):
            local.down()
        self.assertFalse(master.running())


class MountsTest(unittest.TestCase):
    def test_finds_only_what_is_below_the_folder(self):
        table = (b"a /my\\040work ext4 rw 0 0\n"
                 b"b /my\\040work/root overlay rw 0 0\n"
                 b"c /my\\040work2/root overlay rw 0 0\n"
                 b"d /my\\040work/root/proc proc rw 0 0\n")
        self.assertEqual(cluster.mounts_below(pathlib.Path("/my work"), table),
                         ["/my work/root/proc", "/my work/root"])


if __name__ == "__main__":
    unittest.main()

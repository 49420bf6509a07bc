"""`mesos simulate` on the exports of two versions of Mesos."""

import json
import os
import pty
import shutil
import subprocess
import unittest

from prod.e2e.export.old_cluster import OldCluster
from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import new_folder

FINE, ERROR, USAGE, BELOW_MINIMUM, DEGRADED, INCOMPLETE = range(6)


class CommandTest(unittest.TestCase):
    mesos = Client()

    def setUp(self):
        self.folder = new_folder()
        self.file = self.folder / "cluster.jsonl"

    def export(self, version="1.11", change=lambda old: None, status=0):
        """The servers are closed before anything is simulated."""
        old = OldCluster(version)
        try:
            old.add_shop()
            # No run is due, whatever the time of day.
            old.jobs[-1]["schedule"] = "R/2100-01-01T00:00:00Z/PT5M"
            change(old)
            self.mesos("export", self.file, "--force",
                       "--master=" + old.leader.address,
                       "--marathon=" + old.marathon.address,
                       "--chronos=" + old.chronos.address, status=status)
        finally:
            old.close()

    def simulate(self, *arguments, status=FINE):
        return self.mesos("simulate", self.file, *arguments, status=status)

    def report(self, *arguments, status=FINE):
        return json.loads(self.simulate(*arguments, "--json", status=status))

    def test_finds_the_single_points_of_failure_of_a_mesos_cluster(self):
        for version in "1.4", "1.11":
            with self.subTest(version):
                self.export(version)
                report = self.report("--each=hostname", status=BELOW_MINIMUM)
                self.assertNotIn("gaps", report)
                self.assertEqual(
                    [(each["name"], each["verdict"])
                     for each in report["outcomes"]],
                    [("node2", "BELOW_MINIMUM"), ("zk1", "DEGRADED"),
                     ("node0", "FINE"), ("node1", "FINE")])
                volume, = report["outcomes"][0]["volumes"]
                self.assertEqual(volume["app"], "/shop/db")

    def test_events_from_a_file_and_the_three_reports(self):
        self.export()
        events = self.folder / "events.yaml"
        events.write_text("- scale: /shop/db=0\n- wait: 1mins\n"
                          "- scale: /shop/db=1\n- lose: rack:r1\n")
        page = self.folder / "page.html"
        text = self.simulate("--events", events, "--html", page)
        self.assertRegex(text, r"\n/api +2 +1 +[-\d]+ s +1 +2 of 2 +after")
        self.assertIn("stand-ins", text)
        self.assertIn("<svg", page.read_text())
        self.assertEqual(self.report("--events", events, "--parallel=1"),
                         self.report("--events", events, "--parallel=3"))
        self.assertIn("2 MISSED", self.simulate(
            "--lose=rack:r1", "--minimum=100%", "--html", page,
            status=BELOW_MINIMUM))
        self.assertIn("<td>below 2</td>", page.read_text())
        self.simulate("--scale=api=1000", status=DEGRADED)

    def test_a_last_wait_follows_each_loss(self):
        self.export()
        arguments = "--wait=1mins", "--each=rack"
        for outcome in self.report(*arguments,
                                   status=BELOW_MINIMUM)["outcomes"]:
            self.assertEqual(
                [(event["time"], event["text"].split()[0])
                 for event in outcome["events"]], [(0, "lose"), (0, "wait")])
        self.assertIn("What if: lose each rack; wait 1mins\n",
                      self.simulate(*arguments, status=BELOW_MINIMUM))

    def test_an_incomplete_export_is_never_fine(self):
        self.export(change=lambda old: old.leader.answers.update(
            {"/weights": 403}), status=3)
        self.assertIn("Result: Unknown",
                      self.simulate("--lose=node0", status=INCOMPLETE))

    def test_refusals(self):
        self.export()
        for arguments, status, cause in [
                ((), USAGE, "name an event"),
                (("--loose=node0",), USAGE, "--lose"),
                (("--lose=node0", "--seeds=0"), USAGE, "1 to 1000"),
                (("--lose=node9",), ERROR, "no connected agent matches"),
                (("--each=room",), ERROR, "no agent has 'room'"),
                (("--events=/none",), ERROR, "cannot read /none")]:
            self.assertIn(cause, self.simulate(*arguments, status=status))
        self.file.write_bytes(self.file.read_bytes()[:-100])
        self.assertIn("truncated", self.simulate("--lose=node0", status=ERROR))
        alone = shutil.copy(self.mesos.program, self.folder)
        self.assertIn("bazel build", Client(alone)("simulate", status=ERROR))

    def test_a_terminal_shows_progress(self):
        self.export()
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        subprocess.run(self.mesos.argv("simulate", self.file, "--each=rack"),
                       stdout=subprocess.DEVNULL, stderr=theirs, timeout=120)
        self.assertIn(b"1 of 2 simulations", os.read(ours, 4096))

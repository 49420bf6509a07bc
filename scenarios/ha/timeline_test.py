"""The page of --html, as Chromium shows it."""

import os
import re
import subprocess
import tempfile
import unittest


class TimelineTest(unittest.TestCase):
    def test_the_highlights_have_the_times_of_the_narration(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        narration = subprocess.check_output(
            ["scenarios/ha/sim", "--seed=1", f"--html={folder}/run.html",
             "--scenario=SplitBrain.MinorityLeaderStepsDown"],
            stderr=subprocess.STDOUT, text=True)
        page = subprocess.check_output(
            ["chromium", "--headless", "--disable-gpu", "--no-first-run",
             "--disable-background-networking", "--disable-component-update",
             *["--no-sandbox"] * (os.geteuid() == 0),
             f"--user-data-dir={folder}/profile", "--dump-dom",
             f"file://{folder}/run.html"], text=True,
            env={**os.environ, "HOME": folder, "TMPDIR": "/tmp"})
        for told, shown in (("are cut", "cut off from"), ("exits", "exits"),
                            ("are healed", "links heal")):
            self.assertAlmostEqual(
                float(re.search(rf"([\d.]+) s .*{told}", narration)[1]),
                float(re.search(rf">([\d.]+) s</span><span[^>]*>[^<]*{shown}",
                                page)[1]), delta=0.001, msg=shown)


if __name__ == "__main__":
    unittest.main()

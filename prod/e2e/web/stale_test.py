"""A click does only what the page has shown, and its outcome is true."""

import sys
import unittest

from prod.e2e.harness.harness import HOST
from prod.e2e.web import fixture


class StaleTest(fixture.BrowserTest):

    def test_an_apps_form_names_its_version_and_keeps_the_later_one(self):
        self.walk("staleAppForm", marathon=self.marathon)

    def test_a_dialog_is_refused_after_a_change_and_names_it(self):
        self.walk("staleDialogs", marathon=self.marathon)

    def test_a_jobs_form_names_its_version_and_shows_warnings(self):
        self.walk("staleJobForm", master=self.follower(), chronos=self.chronos)

    def test_run_now_starts_one_run_or_says_why_not(self):
        self.walk("runNow", chronos=self.chronos)

    def test_the_keys_go_to_the_chosen_instance(self):
        self.walk("terminalFollowsItsInstance", master=self.follower(),
                  marathon=self.marathon)

    def test_a_wrong_path_of_a_health_check_is_shown_at_once(self):
        self.walk("wrongHealthPath", marathon=self.marathon, server=(
            f"exec {sys.executable} -m http.server -b {HOST} $PORT0"))

    def test_a_pod_is_created_scaled_edited_and_destroyed(self):
        self.walk("pod", marathon=self.marathon)


if __name__ == "__main__":
    unittest.main()

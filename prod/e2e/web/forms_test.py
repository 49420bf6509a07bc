"""A form changes only what its user has changed, and loses nothing.

    --test_env=SEEDS='7 8'    draws other apps and jobs
"""

import os
import unittest
from unittest import mock

from prod.e2e.web import fixture

SEEDS = [int(seed) for seed in os.environ.get("SEEDS", "1").split()]


class FormsTest(fixture.BrowserTest):

    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(
            mock.patch.dict(os.environ, QUORATE_TIME_ZONE="America/New_York"))
        super().setUpClass()

    def test_editing_a_field_of_a_drawn_app_changes_no_other(self):
        for seed in SEEDS:
            self.walk("drawnApps", marathon=self.marathon, seed=seed)

    def test_editing_a_field_of_a_drawn_job_changes_no_other(self):
        for seed in SEEDS:
            self.walk("drawnJobs", chronos=self.chronos, seed=seed)

    def test_saving_a_job_keeps_what_has_changed_meanwhile(self):
        self.walk("jobChangedMeanwhile", chronos=self.chronos)

    def test_the_browsers_time_zone_does_not_move_an_interval(self):
        self.walk("intervalInNewYork", chronos=self.chronos)

    def test_a_name_that_is_given_twice_is_an_error(self):
        self.walk("repeatedNames", master=self.follower())

    def test_a_filled_form_is_kept_unless_its_user_gives_it_up(self):
        self.walk("leaveFilledForms", master=self.follower())


if __name__ == "__main__":
    unittest.main()

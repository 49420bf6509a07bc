"""The UI shows how a certificate from pebble is issued and renewed."""

import sys
import unittest

from prod.e2e.marathon_haproxy import acme_test
from prod.e2e.marathon_haproxy.acme_test import NAME
from prod.e2e.web import fixture


class CertificateTest(acme_test.Cluster, fixture.WalkTest):

    def test_the_page_follows_the_issue_the_renewal_and_the_expiry(self):
        self.start_pebble(lifetime_seconds=30)
        self.pebble.trust.verify_flags |= acme_test.NO_CHECK_TIME
        login = (self.files / "admin/login").read_text().strip()
        self.walk("login", url=f"{self.cluster.access.url(self.base)}/",
                  password=login.partition(":")[2])
        self.walk("appWithHostName", host=NAME, command=(
            f"exec {sys.executable} {acme_test.WEB} {self.folder} 1"))
        # The dialog has no check address, and no name server knows NAME.
        self.enable()
        first = self.await_served(self.first)
        self.walk("certificateIsRenewed", host=NAME)
        self.await_served(self.first, other_than=first)
        self.pebble.names.target = "127.0.0.2"  # Nothing listens there.
        self.walk("renewalFails", host=NAME)


if __name__ == "__main__":
    unittest.main()

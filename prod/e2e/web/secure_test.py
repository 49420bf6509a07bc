"""The web UI of a cluster with TLS, authentication and ACLs."""

import json
import unittest

from prod.e2e.web import fixture


class SecureTest(fixture.BrowserTest):
    secure = True

    def test_pages_work_only_with_the_right_password(self):
        self.walk("signIn", username="admin", password="wrong")
        self.walk("signedOut", url=self.follower())
        path = self.cluster.folder / "security/admin/credential.json"
        admin = json.loads(path.read_text())
        self.walk("signIn", username=admin["principal"],
                  password=admin["secret"])
        self.walk("tutorial", marathon=self.marathon)
        self.walk("jobs", chronos=self.chronos)
        self.walk("masterPages", master=self.follower())


if __name__ == "__main__":
    unittest.main()

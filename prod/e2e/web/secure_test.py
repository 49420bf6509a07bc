"""The web UI of a cluster with TLS, authentication and ACLs."""

import json
import unittest

from prod.e2e.web import fixture


class SecureTest(fixture.BrowserTest):
    secure = True

    def test_pages_work_only_with_the_right_password(self):
        path = self.cluster.folder / "security/admin/credential.json"
        password = json.loads(path.read_text())["secret"]
        master = self.follower()
        for url in self.marathon, self.chronos, master:
            self.walk("login", url=url, password=password)
            self.walk("logout", master=master, password=password)
        self.walk("jobs", chronos=self.chronos)
        self.walk("masterPages", master=master)
        self.walk("waitingApp", marathon=master)
        self.walk("download", master=master)
        self.walk("terminal")
        self.walk("crossSite", master=master, other=self.chronos + "ping",
                  password=password)


if __name__ == "__main__":
    unittest.main()

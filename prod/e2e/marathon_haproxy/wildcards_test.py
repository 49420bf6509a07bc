"""What a repeated `mesos https enable` does to the wildcards."""

import unittest

from prod.e2e.marathon_haproxy.acme import serve_dns_api
from prod.e2e.marathon_haproxy.acme_test import Cluster


class WildcardsTest(Cluster):
    def test_they_stay_until_they_are_removed(self):
        self.start_pebble()
        api = serve_dns_api(self.addCleanup, self.pebble.names, "t0ken")
        file = self.folder / "dns.env"
        file.write_text(
            f"HTTPREQ_POLLING_INTERVAL=1\nHTTPREQ_ENDPOINT={api}/t0ken")
        self.enable(wildcards="*.shop.test", dns="httpreq", dns_env=file,
                    dns_resolver="%s:%d" % self.pebble.names.server_address,
                    dns_unchecked="true")
        self.assertIn("with *.shop.test", self.enable())
        self.deploy()
        self.await_served(self.first)
        self.assertNotEqual(self.pebble.names.text, b"")
        self.assertNotIn("*.shop.test", self.enable(wildcards="none"))


if __name__ == "__main__":
    unittest.main()

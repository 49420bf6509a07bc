"""ZooKeeper's own tools can list a large store after many small changes."""

import json
import re
import unittest
from http.client import HTTPConnection

from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness.harness import (
    HOST, await_true, free_base_port, new_folder)
from prod.local import http_client, processes, zookeeper

JOB = {"command": "true", "schedule": "R/2099-01-01T00:00:00Z/PT1H"}


class ManyRecordsTest(DaemonTest):
    def test_a_snapshot_replaces_many_small_records(self):
        [server] = zookeeper.ensemble(
            new_folder(), free_base_port(3), 1, "forceSync=no\n")
        self.addCleanup(processes.stop, [server], 0)
        server.launch()
        await_true("ZooKeeper serves", server.serves, 120)
        port = free_base_port(1)
        self.start("chronos", [
            f"--master=zk://{HOST}:{server.port}/mesos",
            f"--http_address={HOST}", f"--http_port={port}"], port)
        await_true("Chronos serves", lambda: http_client.try_request(
            (HOST, port), "GET", "/v1/scheduler/jobs").status == 200)
        connection = HTTPConnection(HOST, port, timeout=60)
        self.addCleanup(connection.close)

        def store(name, description):
            connection.request(
                "POST", "/v1/scheduler/iso8601",
                json.dumps({"name": name, "description": description, **JOB}),
                {"Content-Type": "application/json"})
            answer = connection.getresponse()
            self.assertEqual((answer.status, answer.read()), (204, b""))

        # The changes are too small for their bytes to start a snapshot.
        for number in range(240):
            store(f"large{number}", "x" * 50_000)
        for number in range(40_000):
            store("small", str(number))
        [children] = re.findall(r"numChildren = (\d+)",
                                server.shell("stat /chronos/state/store"))
        self.assertLess(int(children), 31_000)
        self.assertNotRegex(
            server.shell("setAcl -R /chronos world:anyone:cdrwa"),
            "Packet len|KeeperErrorCode")


if __name__ == "__main__":
    unittest.main()

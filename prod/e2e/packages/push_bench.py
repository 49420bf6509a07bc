"""The time from a push until the new version answers, beyond its one build.

    ./dev test --all --test_output=all //prod/e2e/packages:push_bench

Only `buildah build` is subtracted. The export and the upload count.
"""

import json
import re
import shutil
import ssl
import statistics
import time
import unittest
import urllib.request
from typing import Any

from prod.e2e.packages import founded, git_server
from prod.e2e.packages.support import eventually
from prod.local import http_client

PUSHES = 5
DOCKERFILE = "FROM scratch\nCOPY busybox /\nCOPY release /\n"
# The labels shorten the rest of a deployment, which the next push waits for.
PLAIN = """services:
  web:
    build: .
    init: true
    command: /busybox httpd -f -h /
    ports: ["8088:80"]
    labels: {QUORATE_DEPLOY_MIN_UPTIME_SECONDS: 1, QUORATE_DRAIN_SECONDS: 0}
"""
MIGRATING = PLAIN + """\
    depends_on: {migrate: {condition: service_completed_successfully}}
  migrate: {build: ., command: /busybox cat /release}
"""
TIMED_BUILDAH = """#!/bin/bash
[[ " $* " == *" build "* ]] || exec /usr/lib/buildah "$@"
TIMEFORMAT='the build took %R s'
{ time /usr/lib/buildah "$@"; } 2>&1
"""


class PushBench(unittest.TestCase):
    def test_pushes(self) -> None:
        site = self.enterContext(founded.Site(founded.layers("builds")))
        hosts = site.found(masters=3)
        for host in hosts:
            founded.write(host, {"buildah": TIMED_BUILDAH,
                                 "login": git_server.LOGIN})
            host.run("mv /usr/bin/buildah /usr/lib; install buildah /usr/bin")
        self.host, self.ip = hosts[0], site.ip(hosts[0])
        self.tls = ssl.create_default_context(
            cadata=self.host.run("cat /etc/mesos-security/ca.pem"))
        self.git = self.enterContext(
            git_server.GitServer(site.directory / "blog"))
        shutil.copy("/bin/busybox", self.git.tree)
        for name, text in ("without", PLAIN), ("with", MIGRATING):
            self.git.commit({"Dockerfile": DOCKERFILE, "release": name,
                             "compose.yaml": text})
            founded.run(self.host, "mesos follow blog " + (
                f"{self.git.url} --every=1h --git-credentials=login"
                if text == PLAIN else "--now"))
            median = statistics.median(
                self.push(f"{name}-{n}") for n in range(PUSHES))
            print(f"median {name} a migration: {median:.2f} s", flush=True)

    def source(self) -> Any:
        return json.loads(self.host.mesos("follow blog --json"))

    def push(self, release: str) -> float:
        hook = f"https://{self.ip}:5050{self.source()['hook']}"
        commit = self.git.commit({"release": release})
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=self.tls))
        began = time.monotonic()
        opener.open(urllib.request.Request(
            hook, b"{}", {"Content-Type": "application/json"}),
            timeout=30).close()
        while http_client.try_request(
                (self.ip, 8088), "GET", "/release").body != release.encode():
            if time.monotonic() - began > 60:
                self.fail(self.source())
            time.sleep(0.03)
        total = time.monotonic() - began

        def finished_log() -> str:
            source = self.source()
            self.assertEqual((source["state"], source["commit"]),
                             ("deployed", commit), source)
            return str(source["log"])

        log = eventually(finished_log, 60)
        builds = re.findall(r"the build took ([\d.]+) s", log)
        self.assertEqual(len(builds), 1, log)
        print(f"{release}: {total:.2f} s, build {builds[0]} s", flush=True)
        return total - float(builds[0])


if __name__ == "__main__":
    unittest.main()

"""Runs each command of kRemediesOnHosts as a message has it, in the state that
printed the message."""

import pathlib
import re
import unittest

from prod.e2e.harness.client import ANY_FAILURE
from prod.e2e.packages import founded
from prod.e2e.packages.support import eventually

HEADER = pathlib.Path(__file__).resolve().parents[3] / (
    "core/protocol/problems/remedies.h")
PATTERNS = dict(re.findall(r'\{Remedy::(\w+),\s+"([^"]+)"\}',
                           HEADER.read_text().split("kRemediesOnHosts[]")[1]))
FILE = f"""
x-service: &service
  image: {founded.BUSYBOX}
  init: true
services:
  web:
    <<: *service
    command: sleep 100000
    volumes: ['./conf:/conf']
  hello:
    <<: *service
    command: echo hello
    profiles: [tools]
  reader:
    <<: *service
    command: cat /data/row
    profiles: [tools]
    volumes:
      - {{type: bind, source: ./data, target: /data, x-import: true}}
"""
OTHER_FILES = {
    "shop/conf": "old",
    "shop/data/row": "first row",
    "shop/volume.yaml": "services: {web: {volumes: ['kept:/kept']}}\n"
                        "volumes: {kept: }",
    "shop/host.yaml": "services: {web: {network_mode: host}}",
    "shop/port.yaml":
        "services: {web: {command: httpd -f, ports: ['$PORT:80']}}"}
JOB = {"name": "report", "schedule": "R/2100-01-01T00:00:00Z/P1D",
       "command": "echo the-cause; exit 1", "retries": 0}


class RemediesTest(unittest.TestCase):
    def test_each_works_in_the_state_that_advises_it(self):
        self.site = self.enterContext(founded.Site())
        self.host, = self.site.found()
        self.mesos = self.host.mesos.but(cwd="/root/shop")
        self.followed = set()
        founded.write(self.host, {"shop/compose.yaml": FILE, **OTHER_FILES})
        self.mesos("deploy .")
        for step in (self.save_files, self.read_logs, self.run_services,
                     self.log_in, self.free_a_port, self.remove_hosts):
            with self.subTest(step.__name__):
                step()
        self.assertEqual(self.followed, set(PATTERNS))

    def follow(self, remedy, message, **words):
        """Returns the output. `words` replace those in capitals."""
        pattern = re.sub(r"\\\$\d", "[^' ]+", re.escape(PATTERNS[remedy]))
        advice = re.search(f"'mesos ({pattern})'", message)
        self.assertIsNotNone(advice, message)
        output = self.mesos(
            *(words.get(word, word) for word in advice[1].split()))
        self.followed.add(remedy)
        return output

    def fails(self, *words):
        return self.mesos(*words, status=ANY_FAILURE)

    def read_logs(self):
        self.follow("kListEndedTasks",
                    self.fails("logs web --previous --container=other"))
        self.mesos("deploy -", stdin=JOB)
        self.assertIn("the-cause",
                      self.follow("kShowOutput", self.fails("run report")))
        self.mesos("delete report")

    def save_files(self):
        self.mesos("exec web sh -c",
                   "echo new >/conf; mkdir /kept; echo mine >/kept/file")
        plan = "deploy compose.yaml volume.yaml --dry-run"
        self.follow("kSaveFiles", self.mesos(plan), DIRECTORY="saved")
        self.assertEqual(self.host.run("cat /root/shop/saved/file").strip(),
                         "mine")
        eventually(lambda: self.follow(
            "kSaveWrittenFile", self.mesos("status", status=None), FILE="conf"),
            120)
        self.mesos("deploy --import=conf .")
        self.assertIn("new", self.mesos("exec web cat /conf"))

    def run_services(self):
        self.assertIn("hello",
                      self.follow("kRunService", self.fails("run hello")))
        self.follow("kImportFirst", self.fails("run --rm reader"))
        self.assertIn("first row", self.mesos("run --rm reader"))
        self.follow("kRollBack", self.fails("rollback"))

    def log_in(self):
        password = self.host.run(
            "jq -j .secret /etc/mesos-security/admin/credential.json")
        login = ("login 10.0.0.1 --user=admin "
                 "--ca_file=/etc/mesos-security/ca.pem")
        self.follow("kUseProfile",
                    self.mesos(login, "--profile=work", stdin=password))
        printed = self.mesos.run(login, "--print", stdin=password)
        script = self.mesos.but(MESOS_LOGIN=printed.stdout.strip())
        script("ps")
        self.follow("kRevokeToken", printed.stderr)
        eventually(lambda: script("ps", status=ANY_FAILURE))

    def free_a_port(self):
        self.assertIn("takes one of the cluster's ports, such as 8080",
                      self.mesos("deploy compose.yaml host.yaml --dry-run"))
        deploy = "deploy compose.yaml port.yaml"
        refusal = self.mesos(deploy, PORT="53", status=ANY_FAILURE)
        self.follow("kChangeSetting", refusal)
        self.assertIn("address before the port", refusal)
        self.mesos(deploy, PORT="10.0.0.1:53")

    def remove_hosts(self):
        leaving, dead = self.site.boot(2), self.site.boot(3)
        token = self.mesos.run("hosts token agent").stdout.strip()
        for host in leaving, dead:
            self.assertIn("'mesos status' reports a blocked UDP port",
                          host.mesos("join", token))
        self.follow("kRemoveHost", leaving.mesos("leave", status=ANY_FAILURE))
        self.site.cut_power(dead)
        eventually(lambda: self.follow(
            "kRemoveDeadHost", self.fails("status")), 120)
        self.assertNotRegex(self.mesos("hosts"), "host[23]")


if __name__ == "__main__":
    unittest.main()

"""Systemd hosts go by their names, keep their volumes at new addresses, and
are protected from their tasks."""

import json
import re
import unittest

from prod.e2e.packages import founded, support
from prod.e2e.packages.founded import run

BASE = f"image: {founded.BUSYBOX}, stop_grace_period: 1s"
# dd fills its buffer, and then waits for a reader.
HOLD = "sh -c 'dd if=/dev/zero bs=%dM count=1 | sleep 9999'"
# A service ends only with its main process.
LEAK = "dd if=/dev/zero of=/dev/null bs=130M"
FORK = "sh -c '(while :; do sleep 9999 & done); exec sleep 9999'"


def store(host, port):
    return f"""
services:
  db: {{{BASE}, command: httpd -f -h /data, ports: ['{port}:80'],
       volumes: ['data:/data', './note:/etc/note:ro'],
       deploy: {{placement: {{constraints: ['node.hostname == {host}']}}}}}}
volumes: {{data: }}
"""


FILES = {
    "one/compose.yaml": store("10.0.0.1", 8001), "one/note": "1",
    "two/compose.yaml": store("host2", 8002), "two/note": "1",
    "job.json": json.dumps({
        "name": "pinned", "command": "true", "schedule": "R1//PT1H",
        "constraints": [["hostname", "EQUALS", "host2"]]}),
    "kept.json": json.dumps({
        "id": "/old/kept", "role": "old", "cpus": 0.1, "mem": 32,
        "cmd": "echo start >>data/log; exec sleep 9999",
        "constraints": [["hostname", "LIKE", "host[2-5]"]],
        "container": {"type": "MESOS", "volumes": [{
            "containerPath": "data", "mode": "RW",
            "persistent": {"size": 8}}]}}),
    "big/compose.yaml": f"""
services:
  db: {{{BASE}, mem_limit: 200m, command: "{HOLD % 150}", healthcheck:
    {{test: 'true | true', interval: 2s, timeout: 20s, retries: 2}}}}
""",
    "free/compose.yaml": f"""
services: {{db: {{{BASE}, command: sleep 9999, volumes: ['data:/data']}}}}
volumes: {{data: }}
""",
    "everywhere/compose.yaml": f"""
services:
  app: {{{BASE}, command: sh -c 'echo up; sleep 9999',
        deploy: {{mode: global}}}}
""",
    "leak/compose.yaml":
        f'services: {{app: {{{BASE}, command: "{LEAK}"}}}}',
    "fork/compose.yaml": f'services: {{app: {{{BASE}, command: "{FORK}"}}}}',
}


class HostsTest(unittest.TestCase):
    def sees(self, script, pattern, host=None):
        support.eventually(lambda: self.assertRegex(
            (host or self.first).run("exec 2>&1\n" + script), pattern), 60)

    def refused(self, host, command, text):
        self.assertIn(text, run(host, "! " + command))

    def renumber(self, host, ip, reboot=False):
        record = self.site.network.hosts[host.name]
        former, record.ip = record.ip, ip
        if reboot:
            self.site.cut_power(host)
            self.site.power_on(host)
        else:
            run(host, f"ip address delete {former}/8 dev eth0; "
                      f"ip address add {ip}/8 dev eth0")

    def agent_ids(self):
        return {each["name"]: each["agent_ids"] for each in json.loads(
            self.first.run("mesos hosts --json"))["hosts"]}

    def deploy_store(self, name):
        run(self.first, f"mesos deploy {name} --wait=2mins; mesos exec "
                        f"{name}/db sh -c 'echo {name} >/data/index.html'")

    def the_host_has_a_reserve(self):
        limit = "systemctl set-property --runtime "
        run(self.first, f"""{limit} mesos-containers MemoryMax=260M
            {limit} system.slice TasksMax=800
            mesos deploy big --wait=2mins; mesos deploy leak --detach""")
        try:
            self.sees("mesos events /leak",
                      r"machine ran out of memory.* big_db 15\dMB")
            run(self.first, f"""mesos delete --group --force /leak
                {limit} mesos-containers MemoryMax=infinity
                mesos deploy fork --wait=2mins""")
            self.sees("systemctl show -p TasksCurrent mesos-containers",
                      r"=3\d\d")
            run(self.first, "mesos exec big/db true")
            run(self.first, limit + "system.slice TasksMax=100")
            self.sees("journalctl -u mesos-agent -n 40", "skipping checks")
            run(self.first, "sleep 8")  # Four checks are due in this time.
        finally:
            run(self.first, f"""{limit} system.slice TasksMax=infinity
                {limit} mesos-containers MemoryMax=infinity""")
        self.assertNotRegex(run(self.first, "mesos events /big"),
                            "memory|failed|unhealthy")
        self.refused(self.first, "mesos delete /big", "--group /big")
        run(self.first, "mesos delete --group /big; mesos delete --group /fork")

    def the_only_host_moves(self):
        self.deploy_store("one")
        ids = self.agent_ids()
        self.renumber(self.first, "10.0.0.11", reboot=True)
        self.refused(self.first, "mesos init --ip=10.0.0.11", "readdress")
        self.refused(self.first, "mesos hosts readdress --ip=10.0.0.12",
                     "choose one with --ip: 10.0.0.11")
        run(self.first, "mesos hosts readdress")
        self.sees("curl -fsm 3 10.0.0.11:8001", "one")
        self.assertEqual(self.agent_ids(), ids)
        run(self.first, "mesos backup cluster.backup")

    def join(self, role):
        token = self.first.run("mesos hosts token " + role).strip()
        return run(self.second, "mesos join " + token)

    def commands_use_names(self):
        self.second = self.site.boot(2)
        run(self.second, "mv /usr/bin/skopeo .")
        self.assertIn("apt install skopeo", self.join("agent"))
        run(self.second, "mv skopeo /usr/bin; systemctl restart mesos-agent")
        self.deploy_store("two")
        run(self.first, "mesos deploy job.json kept.json --wait=2mins")
        self.sees("mesos jobs pinned", "host2")
        for command in ("tasks", "ps /two", "show /two/db", "logs /two",
                        "volume list", "volume show /two/data",
                        "events host:host2", "events host:10.0.0.2",
                        "drain host2 --deactivate", "drain",
                        "drain host2 --reactivate", "maintain host2 --in=9days",
                        "volume create /spare --host=host2",
                        "volume move /spare --to=host1"):
            with self.subTest(command):
                output = run(self.first, "mesos " + command)
                self.assertIn("host2", output)
                self.assertNotRegex(output, r"10\.0\.0\.2\b(?!:)")
        run(self.first, "mesos maintain host2 --cancel")
        self.sees("mesos masters", "host1")
        release = re.search(r"\d+\.\d+\.\d+", support.packages()[0].name)[0]
        self.sees("mesos agents", f"host2 .* {release} ")
        self.sees("mesos ps /two --json", '"host":"10.0.0.2"')
        self.sees("echo 2 >two/note; mesos deploy two --dry-run",
                  "new content in /etc/note")

    def labels_change_in_files(self):
        ids = self.agent_ids()
        for value in "hdd", "ssd":
            run(self.second, f"echo disk:{value} >/etc/mesos-agent/attributes;"
                             " systemctl restart mesos-agent")
            self.sees("mesos agents --json", f'"{value}"')
        self.assertEqual(self.agent_ids(), ids)

    def an_agent_moves_during_a_drain(self):
        ids = self.agent_ids()
        run(self.first, "mesos drain host2 --deactivate")
        self.renumber(self.second, "10.0.0.22")
        run(self.second, "mesos hosts readdress; mesos hosts readdress")
        self.sees("mesos drain", "host2 +deactivated")
        run(self.first, "mesos drain host2 --reactivate")
        self.sees("curl -fsm 3 10.0.0.11:8002", "two")
        self.sees("mesos ps /two --json", '"host":"10.0.0.22"')
        self.sees("mesos exec /old/kept cat data/log", "start\nstart")
        self.sees("mesos events host:host2", "from 10.0.0.2 to 10.0.0.22")
        self.assertNotIn('"10.0.0.2"',
                         self.first.run("mesos volume list --json"))
        self.assertEqual(self.agent_ids(), ids)

    def one_of_two_masters_moves(self):
        self.assertIn("Join one more master", self.join("master"))
        self.renumber(self.second, "10.0.0.32")
        run(self.second, "mesos hosts readdress")
        self.sees("mesos ps /two --json", '"host":"10.0.0.32"')
        self.sees("curl -fsm 3 10.0.0.32:8001 10.0.0.11:8002", "one\ntwo")
        self.sees("mesos balancer --json", "dns@10.0.0.32")
        self.assertNotRegex(self.first.run("mesos balancer --json"),
                            r'dns@10\.0\.0\.[12]"')
        self.sees("mesos status", "healthy")

    def a_cleared_host_starts_anew(self):
        self.assertIn("veth", self.second.run("ip -4 address"))
        run(self.second, "mesos leave --force")
        self.assertNotIn("veth", self.second.run("ip -4 address"))
        self.second.run("mesos init --cluster_network=172.20.0.0/14", 80)

    def a_drain_names_the_hosts_of_a_volume(self):
        self.second = self.site.boot(2)
        self.join("agent")
        run(self.first, """mesos drain host1 --deactivate
            mesos deploy free; mesos drain host1 --reactivate""")
        self.assertIn("is now on host1. Its former data stays on host2",
                      run(self.first, "mesos drain host2 --move_volumes"))
        run(self.first, "mesos drain host2 --reactivate")

    def a_silent_host_is_shown_and_avoided(self):
        run(self.first, "mesos deploy everywhere")
        self.sees("mesos logs everywhere/app", r"\[\w+ host2\] up")
        # `exec` prefers the instance with the lowest id.
        tasks = founded.ask(self.first, 8080, "/v2/apps/everywhere/app/tasks")
        while min(tasks["tasks"], key=lambda t: t["id"])["host"] != "10.0.0.2":
            run(self.first, "mesos down everywhere; mesos deploy everywhere")
            tasks = founded.ask(self.first, 8080,
                                "/v2/apps/everywhere/app/tasks")
        self.site.cut_power(self.second)
        self.sees("mesos ps everywhere", "host2 +host is silent")
        self.sees("mesos hosts", "host2 .* silent")
        self.assertIn("host2 does not answer",
                      run(self.first, "mesos exec everywhere/app true"))

    def steps(self, *steps):
        self.site = self.enterContext(founded.Site())
        self.first, = self.site.found()
        founded.write(self.first, FILES)
        for step in steps:
            with self.subTest(step.__name__):
                step()

    def test_reserve(self):
        self.steps(self.the_host_has_a_reserve)

    def test_a_drained_and_a_silent_host(self):
        self.steps(self.a_drain_names_the_hosts_of_a_volume,
                   self.a_silent_host_is_shown_and_avoided)

    def test_names_and_addresses(self):
        self.steps(self.the_only_host_moves, self.commands_use_names,
                   self.labels_change_in_files,
                   self.an_agent_moves_during_a_drain,
                   self.one_of_two_masters_moves,
                   self.a_cleared_host_starts_anew)


if __name__ == "__main__":
    unittest.main()

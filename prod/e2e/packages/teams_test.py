"""What a new team may do and reach, and which ports of a host are open."""

import json
import re
import subprocess
import time
import unittest

from prod.e2e.harness.harness import await_true
from prod.e2e.packages import founded, machine

# The second host has only this address, which is not a private one.
PUBLIC = "192.0.2.2"
COMPOSE = f"""
services:
  web:
    image: {founded.BUSYBOX}
    command: sh -c 'echo started; exec httpd -f -h /www'
    init: true
    user: "1000"
    ports: ["PORT:80"]
    volumes: ["./www:/www:ro"]
    tmpfs: [/tmp]
  db:
    image: {founded.BUSYBOX}
    command: sh -c 'cp /run/secrets/key /data/key; exec httpd -f -h /data'
    init: true
    volumes: ["rows:/data"]
    secrets: [key]
    healthcheck: {{test: test -s /data/key, interval: 2s}}
volumes: {{rows: {{}}}}
secrets: {{key: {{file: key.txt}}}}
"""
SERVE = "echo page >/index.html; httpd -p 9000 -h /; exec httpd -f -h /"


def container(app_id, **fields):
    return {"id": app_id, "cmd": "sleep 100000", "cpus": 0.01, "mem": 32,
            "networks": [{"name": "/%s/default" % app_id.split("/")[1]}],
            "container": {"docker": {"image": founded.BUSYBOX}}, **fields}


class TeamsTest(unittest.TestCase):
    def root(self, script):
        return founded.run(self.host, script)

    def member(self, team, script):
        return self.root(f"export MESOS_PROFILE={team}\n{script}")

    def refused(self, team, script, *parts):
        with self.assertRaises(machine.CommandError) as caught:
            self.member(team, script)
        print(caught.exception)
        for part in parts:
            self.assertIn(part, str(caught.exception).split(script)[-1])

    def write(self, definition):
        founded.write(self.host, {"one.json": json.dumps(definition)})

    def outside(self, script):
        """Runs on a machine beside the hosts, which is not in the cluster."""
        return subprocess.run(self.neighbour.argv(["sh", "-ec", script]),
                              capture_output=True, text=True).stdout

    def page(self, address, source="10.0.0.9"):
        return self.outside(f"curl -s --noproxy '*' -m 3 --interface {source} "
                            f"http://{address}/").strip()

    def task(self, app_id):
        return founded.ask(self.host, 8080,
                           f"/v2/apps{app_id}/tasks")["tasks"][0]

    def found(self):
        site = self.enterContext(founded.Site())
        self.host, self.second = (site.boot(n) for n in (1, 2))
        self.neighbour = site.network.host("neighbour", "10.0.0.9")
        for host in (self.host, self.second):
            host.run("echo 0 >/proc/sys/net/ipv4/ip_forward")
        self.second.run(f"ip address add {PUBLIC}/32 dev eth0\n"
                        f"ip route add 10.0.0.1 dev eth0 src {PUBLIC}")
        self.root(f"ip route add {PUBLIC} dev eth0\n"
                  "ip route add 172.31.16.0/20 dev eth0\n"
                  "echo 0 | tee /proc/sys/net/ipv4/conf/*/send_redirects")
        self.root("mesos init")
        for team in ("shop", "blog"):
            self.root(f"""
                mesos team add {team}
                echo a-long-password |
                  mesos user add {team}-dev --team={team} --password_stdin
                echo a-long-password |
                  mesos login 10.0.0.1 --user={team}-dev --profile={team} \\
                    --ca_file=/etc/mesos-security/ca.pem""")

    def deploy_compose_files(self):
        for team, project, port in (("shop", "shop", 8001),
                                    ("blog", "blog-eu", 8002)):
            founded.write(self.host, {
                f"{project}/compose.yaml": COMPOSE.replace("PORT", str(port)),
                f"{project}/key.txt": f"key of {team}",
                f"{project}/www/index.html": team})
            self.member(team, f"mesos deploy {project}")
            self.assertEqual(self.page(f"10.0.0.1:{port}"), team)
            app = founded.ask(self.host, 8080, f"/v2/apps/{project}/db")
            self.assertEqual(app["app"]["role"], team)

    def use_daily_commands(self):
        for command, expected in (
                ("ps shop", "web"), ("tasks", "db"), ("apps", "/shop/db"),
                ("logs /shop/web", "started"), ("volume list", "/shop/rows"),
                ("secret list", "shop/key"), ("events", "/shop/web"),
                ("exec /shop/web -- id -u", "1000"),
                ("exec /shop/web -- wget -qO- db/key", "key of shop"),
                ("run shop/web id -u", "1000"),
                ("restart /shop/web", "succeeded"),
                ("exec /shop/db -- id", "uid=0")):
            with self.subTest(command):
                output = self.member("shop", "mesos " + command)
                self.assertIn(expected, output)
                self.assertNotIn("blog", output)

    def make_mistakes(self):
        for name, keys in (("wide", "cap_add: [MKNOD], ports: ['80:80']"),
                           ("named", 'hostname: "a\\nb"')):
            founded.write(self.host, {f"shop-{name}/compose.yaml": (
                f"services: {{a: {{image: {founded.BUSYBOX}, {keys}}}}}")})
        self.refused("shop", "mesos deploy shop-wide", "MKNOD",
                     "low_ports", "mesos team set shop")
        self.refused("shop", "mesos deploy --dry-run shop-named", "host name")
        self.refused("shop", "mesos deploy blog-eu", "/shop-*")
        self.refused("shop", "mesos exec /blog-eu/db -- true")
        self.refused("shop", "mesos logs /blog-eu/web")
        self.write(container("/shop/bare", container={"type": "MESOS"}))
        self.refused("shop", "mesos deploy one.json", "'root' in")

    def keep_logs_in_the_sandbox(self):
        founded.write(self.host, {"private": "not for teams"})
        self.member("shop", "mesos exec /shop/db -- "
                    "ln -sf /root/private /mnt/mesos/sandbox/stdout")
        self.assertNotIn("not for teams",
                         self.member("shop", "mesos logs /shop/db || true"))

    def keep_device_files_from_the_host(self):
        def has_mknod(status):
            return int(re.search(r"CapBnd:\s*(\w+)", status)[1], 16) >> 27 & 1

        plain = container("/shop/plain", env={"QUORATE_CONFINED": "0"})
        plain["container"]["type"] = "MESOS"
        pod = {"id": "/shop/pod", "networks": plain["networks"],
               "containers": [{
                   "name": "main", "resources": {"cpus": 0.01, "mem": 32},
                   "image": {"kind": "DOCKER", "id": founded.BUSYBOX},
                   "exec": {"command": {"shell": "sleep 100000"}}}]}
        for definition in plain, pod:
            self.write(definition)
            self.member("shop", "mesos deploy one.json")
        status = "cat /proc/self/status"
        for command in ("exec /shop/db --", "exec --user=0 /shop/web --",
                        "exec /shop/plain --", "exec /shop/pod --",
                        "run shop/db"):
            with self.subTest(command):
                self.assertFalse(has_mknod(
                    self.member("shop", f"mesos {command} {status}")))
        self.write(container("/own/app"))
        self.assertTrue(has_mknod(self.root(
            f"mesos deploy one.json; mesos exec /own/app -- {status}")))
        self.assertIn("root on the hosts",
                      self.root("! mesos team set shop users=nobody"))
        self.write({
            "id": "/own/bare", "cmd": "sleep 100000", "cpus": 0.01, "mem": 32,
            "user": "nobody", "container": {"type": "MESOS", "volumes": [{
                "containerPath": "data", "mode": "RW",
                "external": {"name": "files"}}]}})
        mounts = self.root("""
            mesos deploy one.json
            mesos exec /own/bare -- touch data/file
            mesos exec /own/bare -- grep /data /proc/self/mounts""")
        self.assertRegex(mounts, "/data .*nosuid,nodev")

    def run_a_job(self):
        def write_job(network):
            self.write({
                "name": "shop-report", "schedule": "R/2999-01-01T00:00:00Z/P1D",
                "command": "wget -qO- db/key", "cpus": 0.01, "mem": 32,
                "container": {"type": "MESOS", "image": founded.BUSYBOX,
                              "networkInfos": [{"name": network}]}})
        write_job("/blog-eu/default")
        self.refused("shop", "mesos deploy --dry-run one.json", '"networks"')
        write_job("/shop/default")
        self.assertIn("key of shop", self.member("shop", """
            mesos deploy --dry-run one.json
            mesos deploy one.json
            mesos run shop-report
            mesos logs shop-report"""))

    def download(self):
        address = self.task("/shop/db")["ipAddresses"][0]["ipAddress"]
        by_address = {"uri": f"http://{address}/key", "cache": True}
        self.write(container(
            "/shop/copy", fetch=[by_address, {"uri": "http://web/index.html"}]))
        self.assertIn("key of shopshop", self.member("shop", """
            mesos deploy one.json
            mesos exec /shop/copy -- sh -c \\
              'cd $MESOS_SANDBOX; cat key index.html'"""))
        self.write(container("/blog/copy", fetch=[by_address]))
        self.member("blog", "mesos deploy --detach one.json")
        self.write(container(
            "/blog/local", fetch=[{"uri": "http://127.0.0.1:9090/metrics"}]))
        self.refused("blog", "mesos deploy one.json", "Failed to fetch")

    def await_the_foreign_download(self):
        await_true("the download has failed", lambda: time.sleep(2)
                   or "Failed to fetch" in self.host.run(
                       "mesos events /blog/copy"), 120)

    def open_only_published_ports(self):
        app = container(
            "/admin", cmd=SERVE, networks=[{"mode": "container/bridge"}],
            labels={"HAPROXY_GROUP": "external", "HAPROXY_0_PORT": "8003",
                    "HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL": "10.0.0.10"})
        app["container"]["portMappings"] = [{"containerPort": 80}] * 2
        self.write(app)
        self.root("mesos deploy one.json")
        task = self.task("/admin")
        address = task["ipAddresses"][0]["ipAddress"]
        self.assertRegex(address, r"^172\.30\.")
        self.listed, public = (f"10.0.0.1:{port}" for port in task["ports"])
        self.outside(f"""ip address add 10.0.0.10/8 dev eth0
                         ip route add {address} via 10.0.0.1
                         ip route add 10.0.0.2 via 10.0.0.1""")
        self.assertEqual(self.page(public), "page")
        self.assertEqual(self.page(self.listed), "")
        for allowed in (self.listed, "10.0.0.1:8003"):
            self.assertEqual(self.page(allowed, source="10.0.0.10"), "page")
        self.assertIn("page", self.root(f"curl -sm 5 {address}:9000"))
        self.assertEqual(self.page(f"{address}:9000"), "")
        self.refused("shop", "mesos exec /shop/db -- "
                     f"timeout 3 wget -qO- {address}:9000")
        self.root(f"mesos exec /admin -- wget -qO- {founded.REGISTRY}/v2/")
        ping = "busybox ping -c 1 -W 2 10.0.0.2"
        self.assertIn("0 packets received", self.outside(ping))
        self.assertIn("1 packets received",
                      self.outside("ip route del 10.0.0.2; " + ping))
        self.root("systemctl restart mesos-agent")
        await_true("the agent is back", lambda: time.sleep(1) or "page" in
                   self.root("mesos exec /admin -- cat /index.html || true"))
        self.assertEqual(self.page(self.listed), "")

    def admit_a_host_with_a_public_address(self):
        def resolves():
            return "10.0.0.1" in self.second.run(
                "getent ahostsv4 leader.mesos || true")
        self.second.run("echo nameserver 10.0.0.1 >/etc/resolv.conf")
        self.assertFalse(resolves())
        token = self.root("mesos hosts token agent 2>/dev/null").strip()
        founded.run(self.second, f"mesos join {token} --ip={PUBLIC}")
        await_true("the name resolves", lambda: time.sleep(1) or resolves())
        self.assertIn("page", self.second.run(f"curl -sm 5 {self.listed}"))

    def test_teams_and_open_ports(self):
        self.found()
        for step in (self.deploy_compose_files, self.use_daily_commands,
                     self.make_mistakes, self.download, self.run_a_job,
                     self.keep_logs_in_the_sandbox,
                     self.keep_device_files_from_the_host,
                     self.await_the_foreign_download,
                     self.open_only_published_ports,
                     self.admit_a_host_with_a_public_address):
            with self.subTest(step.__name__):
                step()


if __name__ == "__main__":
    unittest.main()

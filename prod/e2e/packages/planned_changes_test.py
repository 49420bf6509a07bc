"""Upgrades, restarts and shutdowns on systemd hosts lose no request, and the
floating address follows the load balancers that work."""

import concurrent.futures
import re
import unittest

from prod.e2e.harness.harness import await_true
from prod.e2e.packages import founded, support
from prod.e2e.packages.founded import run
from prod.local import http_client

FLOATING = "10.0.0.77"
HOOK = "/etc/marathon-haproxy/floating-address-hook"
# No service has a health check, and only `front` declares its port.
FILES = {
    "shop/compose.yaml": f"""
x-slow: &slow
  image: {founded.BUSYBOX}
  init: true
  environment: [RELEASE=1]
  volumes: ['./www:/www:ro']
  command: sh -c 'sleep 9; exec httpd -f -h /www'
services:
  front: {{<<: *slow, ports: ['8001:80'], depends_on: [api]}}
  api: {{<<: *slow}}
  db:
    image: {founded.BUSYBOX}
    volumes: ['data:/data']
    stop_signal: SIGINT
    command: sh -c 'trap "sleep 2; echo INT >>/data/log; exit" INT;
      while sleep 1; do :; done'
volumes: {{data: }}
""",
    "shop/www/index.html": "ok",
    "shop/www/cgi-bin/call":
        '#!/bin/sh\necho; wget -qO- "http://api/$QUERY_STRING" 2>&1\n',
    "shop/www/cgi-bin/slow": "#!/bin/sh\nsleep 7; echo; echo -n ok\n",
    "direct/compose.yaml": f"""
services:
  web:
    image: {founded.BUSYBOX}
    network_mode: host
    restart: always
    command: sh -c '$SCRIPT'
    stop_grace_period: 1s
    deploy: {{labels: {{QUORATE_DEPLOY_DEADLINE_SECONDS: $SECONDS_LEFT}}}}
""",
}


def call(ip, path=""):
    return http_client.try_request(
        (ip, 8001), "GET", "/cgi-bin/call?" + path, timeout=20).text


class PlannedChangesTest(unittest.TestCase):
    def under_load(self, host, change):
        """Sends quick requests, and some that take 7 s, during `change`."""
        ip = self.site.ip(host)
        support.eventually(lambda: self.assertEqual(call(ip), "ok"), 90)
        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            changed, replies = pool.submit(change), []
            while not concurrent.futures.wait([changed], 0.4).done:
                path = "" if len(replies) % 4 else "cgi-bin/slow"
                replies.append(pool.submit(call, ip, path))
        changed.result()
        self.assertEqual({each.result() for each in replies}, {"ok"})

    def await_clean_stops(self, host, count):
        log = support.eventually(
            lambda: host.run("mesos exec shop/db cat /data/log"))
        self.assertEqual(log.split(), ["INT"] * count)

    def await_holder(self, among):
        def holders():
            return [host for host in among
                    if FLOATING in host.run("ip -4 address")]

        await_true("one host has the address", lambda: len(holders()) == 1)
        await_true("it answers there", lambda: http_client.try_request(
            (FLOATING, 80), "GET", "/_quorate/health", timeout=1).status)
        return holders()[0]

    def check_one_host(self, host):
        founded.write(host, FILES)
        run(host, "chmod +x shop/www/cgi-bin/*; mesos deploy shop")
        self.under_load(host, lambda: run(host, """
            sed -i s/RELEASE=1/RELEASE=2/ shop/compose.yaml; mesos deploy shop
            systemctl restart mesos-agent marathon-haproxy"""))
        self.site.shut_down(host)
        self.site.power_on(host)
        self.await_clean_stops(host, 1)
        run(host, "systemctl stop mesos-master marathon")
        self.site.shut_down(host)
        self.site.power_on(host)
        self.await_clean_stops(host, 2)

    def check_the_hosts_network(self, host):
        def deploy(script, seconds=120):
            return (f"env SCRIPT='{script}' SECONDS_LEFT={seconds} "
                    "mesos deploy direct")

        def status(port):
            return http_client.try_request(
                (self.site.ip(host), port), "GET", "/bin/sh", timeout=5).status

        serve = "exec httpd -f -h / -p "
        run(host, deploy(serve + "8090"))
        run(host, deploy("sleep 12; " + serve + "8090"))
        self.assertEqual(status(8090), 200)
        self.assertIn(
            "port 8090", run(host, "! " + deploy("exec sleep 999", 20)))
        await_true("the old version is back", lambda: status(8090) == 200)

        run(host, deploy(serve + "8080") + " --force --detach --no-verify")
        await_true("it fails", lambda: "in use" in host.run(
            "sleep 1; mesos logs /direct/web 2>&1 || true"))
        run(host, "systemctl stop marathon")
        await_true("the task has the port", lambda: status(8080) == 200)
        run(host, "systemctl start --no-block marathon")
        support.eventually(
            lambda: run(host, "mesos delete --force --group /direct"))
        self.assertIn("has taken port 8080", host.run("journalctl -u marathon"))

    def check_setting_the_address(self, host):
        command = "mesos balancer --floating_address="
        for bad, message in ("10.0.0.1", "unused"), ("a.test", "IPv4"):
            self.assertIn(message, run(host, f"! {command}{bad}"))
        # The hook fails once.
        host.run(f"""cat >{HOOK} <<'END'
#!/bin/sh
echo "$@" >>/run/claims; [ $(wc -l </run/claims) -gt 1 ]
END
            chmod +x {HOOK}""")
        self.assertIn("holds", run(host, command + FLOATING))
        self.assertEqual(host.run("cat /run/claims"),
                         f"{FLOATING} 10.0.0.1\n" * 2)

    def check_the_address_without_the_socket(self, host):
        """The HAProxy of release 3.5 has only the port."""
        claims = host.run("cat /run/claims")
        # Two failed checks, a second apart, would end the claim.
        host.run("rm /var/lib/marathon-haproxy/health.sock; sleep 5")
        self.assertIn(FLOATING, host.run(
            "test ! -e /var/lib/marathon-haproxy/health.sock; ip -4 address"))
        self.assertEqual(host.run("cat /run/claims"), claims)

    def test_from_one_host_to_three(self):
        site = self.site = self.enterContext(
            founded.Site(founded.layers("keepalived")))
        first = site.boot(1)
        join = re.findall(r"mesos join \S+", first.run("mesos init"))[0]
        self.check_one_host(first)
        with self.subTest("the host's network"):
            self.check_the_hosts_network(first)
        self.check_setting_the_address(first)
        self.check_the_address_without_the_socket(first)

        others = [site.boot(number) for number in (2, 3)]
        for host in others:
            host.run(join)
        await_true("the new hosts stand by", lambda: 2 == first.run(
            "mesos balancer || true").count("stands by"))
        self.under_load(others[0], lambda: site.shut_down(first))
        self.assertIn("shutting down", run(others[0], "mesos events"))
        holder = self.await_holder(others)
        site.power_on(first)
        self.await_clean_stops(first, 3)

        site.cut_power(holder)
        others.remove(holder)
        holder = self.await_holder([first, *others])
        run(first, "mesos balancer --floating_address=none || true")
        await_true("the address is gone",
                   lambda: FLOATING not in holder.run("ip -4 address"))


if __name__ == "__main__":
    unittest.main()

"""The UI's actions on a cluster from `mesos init`, as clients experience them.

The test's outputs have a screenshot of each page and dialog, at two widths.
"""

import concurrent.futures
import json
import os
import pathlib
import socket
import tempfile
import unittest

from prod.e2e.harness import hosts
from prod.e2e.images import registry
from prod.e2e.marathon_haproxy.acme import Pebble
from prod.e2e.packages import founded, git_server, support
from prod.e2e.packages.founded import run
from prod.e2e.web import fixture
from prod.local import http_client

MASTER = "10.0.0.1"
REPOSITORY = "/srv/backups"
IMAGES = f"{founded.REGISTRY}/shop"
FILES = {
    "shop/compose.yaml": f"""
x-service: &service
  init: true
  restart: always
  command: sh -c 'echo "<b>$$NAME starts"; mkdir -p /www; cd /www;
    echo $$NAME $$RELEASE $$(cat /run/secrets/key 2>&-) > index.html;
    cat /proc/sys/kernel/random/uuid > instance; exec httpd -f'
services:
  web:
    <<: *service
    image: {IMAGES}-web
    environment: [NAME=web, RELEASE]
    deploy: {{replicas: 2}}
    mem_limit: 128m
    secrets: [key]
    expose: [80]
    labels: {{HAPROXY_0_VHOST: shop.test}}
    depends_on: [api]
  api:
    <<: *service
    image: {IMAGES}-api
    environment: [NAME=api]
    depends_on: [db, cache]
  cache:
    <<: *service
    image: {IMAGES}-cache
  db:
    <<: *service
    image: {IMAGES}-db
    environment: [NAME=db]
    ports: ['8002:80']
    volumes: ['orders:/www']
    deploy: {{placement: {{constraints: [node.hostname == 10.0.0.2]}}}}
volumes: {{orders: }}
secrets: {{key: {{external: true}}}}
""",
    "blog/compose.yaml": f"""
services:
  site:
    image: {founded.BUSYBOX}
    init: true
    command: httpd -f -h /www
    ports: ['8003:80']
    volumes: ['notes:/www']
volumes: {{notes: }}
""",
    "news/compose.yaml": f"""
services:
  site:
    image: {founded.BUSYBOX}
    init: true
    command: httpd -f
    expose: [80]
    labels: {{HAPROXY_0_VHOST: news.test, HAPROXY_0_ACME: "true"}}
""",
}
PASTED = f"""
services:
  migrate-the-database:
    image: {founded.BUSYBOX}
    command: echo migrated
  site:
    image: {founded.BUSYBOX}
    init: true
    command: sh -c 'for i in 1 2; do echo request $$i; sleep 1;
      echo error $$i >&2; sleep 1; done; echo ${{TEXT}} > /index.html;
      exec httpd -f -h /'
    ports: ['${{PORT}}:80']
    depends_on:
      migrate-the-database: {{condition: service_completed_successfully}}
  report:
    image: {founded.BUSYBOX}
    init: true
    command: sh -c 'seq 2500 | sed "s/.*/row &./"; exec sleep 600'
    x-schedule: 0 3 29 2 *
"""


def page_at(port):
    return http_client.try_request((MASTER, port), "GET", "/")


def web(path="/"):
    return http_client.try_request((MASTER, 80), "GET", path, None,
                                   {"Host": "shop.test"}, timeout=20)


def database():
    return page_at(8002)


def answers(path="/"):
    return {web(path).check().text.strip() for _ in range(30)}


class ProjectTest(fixture.WalkTest):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(founded.Site(founded.layers("builds")))
        for name in "web", "api", "cache", "db":
            cls.site.registry.push("shop-" + name, [registry.busybox_layer()])
        # A repository must not be on the disk of its volume.
        cls.site.shared[REPOSITORY] = pathlib.Path(cls.enterClassContext(
            tempfile.TemporaryDirectory(dir="/dev/shm")))
        [cls.first] = cls.site.found()
        cls.second = cls.site.boot(2)
        run(cls.second,
            "mesos join " + cls.first.run("mesos hosts token agent"))
        os.environ.setdefault("QUORATE_SCREENSHOTS",
                              os.environ["TEST_UNDECLARED_OUTPUTS_DIR"])
        super().setUpClass()

    def under_load(self, name, **arguments):
        """Runs a walk, during which no request to the shop may fail."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            walked, statuses = pool.submit(self.walk, name, **arguments), set()
            while not concurrent.futures.wait([walked], 0.1).done:
                statuses.add(web().status)
        walked.result()
        self.assertEqual(statuses, {200})

    def read_the_project(self):
        self.under_load("project")

    def read_every_page(self):
        self.under_load("everyPage")

    def roll_back(self):
        self.assertEqual(answers(), {"web 2 old"})
        self.under_load("rollBack")
        self.assertEqual(answers(), {"web 1 old"})

    def replace_a_secret(self):
        self.under_load("secrets", value="new")
        self.under_load("restartService", service="web")
        self.assertEqual(answers(), {"web 1 new"})

    def edit(self):
        self.under_load("editService")
        self.assertEqual(answers(), {"web 3 new"})
        app = founded.ask(self.first, 8080, "/v2/apps/shop/web")["app"]
        self.assertEqual(app["resourceLimits"]["mem"], 512)
        self.assertEqual(app["labels"]["QUORATE_COMPOSE_SERVICE"], "web")

    def use_a_terminal(self):
        self.under_load("serviceTerminal")
        self.assertEqual(http_client.request(
            (MASTER, 8002), "GET", "/typed").text, "typed\n")
        for host, action in ((self.first, "OPEN_TERMINAL"),
                             (self.second, "LAUNCH_NESTED_CONTAINER_SESSION")):
            self.assertIn('"principal":"admin"', host.run(
                f"journalctl -o cat | grep '\"action\":\"{action}'"))

    def paste_a_project(self):
        fields = {"Compose file": "services: [<b>", "Variables": ""}
        self.walk("planProject", project="pasted", fields=fields,
                  expected="Failed")
        fields = {"Compose file": PASTED, "Variables": "TEXT=hi\nPORT=8004"}
        self.walk("planProject", project="Pasted !", fields=fields,
                  expected="Planned")
        self.assertNotEqual(page_at(8004).status, 200)
        self.walk("deployPlan")
        self.assertEqual(page_at(8004).text, "hi\n")
        self.walk("timedLogs")

    def run_a_scheduled_service(self):
        self.walk("scheduledService")

    def preview_a_rollback(self):
        for release in 1, 2:
            app = {"id": "/alone", "cmd": f"exec sleep 60{release}",
                   "cpus": 0.01, "mem": 16, "requirePorts": True,
                   "portDefinitions": [{"port": 31999}],
                   "upgradeStrategy": {"minimumHealthCapacity": 0,
                                       "maximumOverCapacity": 0}}
            run(self.first, f"echo '{json.dumps(app)}' | mesos deploy -")
        self.walk("rollBackWithOutage")
        self.assertEqual(
            founded.ask(self.first, 8080, "/v2/apps/alone")["app"]["cmd"],
            "exec sleep 601")
        run(self.first, "mesos delete /alone")

    def send_logs_to_syslog(self):
        with socket.socket(type=socket.SOCK_DGRAM) as server:
            server.bind((hosts.OPERATOR_IP, 0))
            server.settimeout(60)
            run(self.first, "mesos settings set agent.container_log_syslog="
                            "udp://%s:%d" % server.getsockname())
            self.under_load("restartService", service="api")
            self.assertRegex(server.recv(999).decode(),
                             r" shop_api\.\w{8}\[\d+\]: <b>api starts")

    def follow_a_repository(self):
        git = self.enterContext(
            git_server.GitServer(self.site.directory / "site"))
        git.commit({"compose.yaml": PASTED})
        fields = {"Repository": git.url,
                  "Variables": "TEXT=from-git\nPORT=8005"}
        self.walk("planProject", project="followed", fields=fields,
                  expected="cannot fetch")
        fields["Credentials"] = git_server.LOGIN
        self.walk("planProject", project="followed", fields=fields,
                  expected="Planned")
        self.walk("deployPlan")
        self.walk("stopFollowing")
        self.assertEqual(page_at(8005).text, "from-git\n")

    def kill(self):
        before = answers("/instance")
        self.under_load("killInstance")
        self.assertEqual(len(before & answers("/instance")), 1)

    def scale(self):
        self.under_load("scale")
        self.assertEqual(len(answers("/instance")), 3)

    def restart(self):
        before = answers("/instance")
        self.under_load("restartWithOutage")
        self.under_load("changeProject", button="Restart")
        self.assertFalse(before & answers("/instance"))

    def drain(self):
        database().check()
        self.under_load("drainHostWithVolume")
        self.assertNotEqual(database().status, 200)

    def reactivate(self):
        self.under_load("reactivateHost")
        support.eventually(lambda: self.assertEqual(database().status, 200))

    def stop_and_start(self):
        self.walk("changeProject", button="Stop")
        self.assertNotEqual(web().status, 200)
        self.walk("changeProject", button="Start")
        self.assertEqual(len(answers("/instance")), 3)

    def destroy(self):
        self.walk("changeProject", button="Destroy")
        self.assertNotEqual(web().status, 200)
        self.assertIn("/shop/orders", run(self.first, "mesos volume list"))

    def change_users(self):
        self.under_load("users", password=self.password)

    def write_note(self, text):
        script = f"mesos exec blog/site sh -c 'echo {text} > /www/index.html'"
        support.eventually(lambda: run(self.first, script))

    def expect_note(self, text):
        support.eventually(lambda: self.assertEqual(http_client.request(
            (MASTER, 8003), "GET", "/").text.strip(), text))

    def back_up_and_restore(self):
        run(self.first, "printf restic | mesos secret set blog/restic")
        self.write_note("first")
        self.under_load("backUp", repository=REPOSITORY)
        self.write_note("second")
        self.under_load("restoreBackup")
        self.expect_note("first")
        self.under_load("restoreCopy")
        self.expect_note("second")
        self.assertIn("replaced", run(self.first, "mesos volume list"))
        self.under_load("destroyCopy")
        self.assertNotIn("replaced", run(self.first, "mesos volume list"))
        self.expect_note("second")

    def schedule_backups(self):
        self.under_load("schedule")
        self.assertIn("every 6hrs", run(self.first, "mesos volume backups"))
        self.under_load("unschedule")
        self.assertNotIn("every", run(self.first, "mesos volume backups"))

    def move_a_volume(self):
        self.write_note("moved")
        was_first = "host1" in run(self.first, "mesos volume show blog/notes")
        to = "host2" if was_first else "host1"
        self.under_load("moveVolume", to=to)
        self.expect_note("moved")
        self.assertIn(to, run(self.first, "mesos ps blog"))

    def delete_and_undelete(self):
        self.write_note("kept")
        self.under_load("deleteUsedVolume")
        self.expect_note("kept")
        run(self.first, "mesos delete --group /blog")
        support.eventually(lambda: self.assertIn(
            "idle", run(self.first, "mesos volume show blog/notes")))
        self.under_load("deleteVolume")
        self.assertNotIn("/blog/notes", run(self.first, "mesos volume list"))
        self.under_load("undeleteVolume")
        run(self.first, "mesos deploy blog")
        self.expect_note("kept")

    def turn_https_on_and_off(self):
        pebble = Pebble(self.addCleanup, self.site.directory / "pebble",
                        (MASTER, 80), ip=hosts.OPERATOR_IP)
        run(self.first, f"echo {MASTER} news.test >> /etc/hosts\n"
                        "mesos deploy news")
        self.under_load("turnOnHttps", server=pebble.url,
                        authority=pebble.ca_file.read_text())

        def shake_hands():
            with socket.create_connection((MASTER, 443), 5) as plain:
                pebble.trust.wrap_socket(
                    plain, server_hostname="news.test").close()

        support.eventually(shake_hands)
        self.under_load("turnOffHttps")
        self.assertIn("no certificates are ordered",
                      run(self.first, "mesos https || true"))
        shake_hands()

    def lose_a_host(self):
        run(self.first, "RELEASE=2 mesos deploy shop")
        self.site.cut_power(self.second)
        self.walk("deadHost")

    def test_each_action_has_its_effect_on_requests(self):
        self.password = self.first.run(
            "jq -r .secret /etc/mesos-security/admin/credential.json").strip()
        self.walk("login", url=f"https://{MASTER}:5050/",
                  password=self.password)
        founded.write(self.first, FILES)
        run(self.first, "printf old | mesos secret set shop/key\n"
                        "mesos deploy blog\n"
                        "RELEASE=1 mesos deploy shop\n"
                        "echo '# Release 2' >> shop/compose.yaml\n"
                        "RELEASE=2 mesos deploy shop")
        for step in (self.read_the_project, self.read_every_page,
                     self.roll_back, self.replace_a_secret, self.edit,
                     self.use_a_terminal, self.paste_a_project,
                     self.run_a_scheduled_service, self.preview_a_rollback,
                     self.follow_a_repository, self.kill, self.scale,
                     self.restart, self.drain, self.reactivate,
                     self.back_up_and_restore, self.schedule_backups,
                     self.move_a_volume, self.delete_and_undelete,
                     self.turn_https_on_and_off, self.send_logs_to_syslog,
                     self.change_users, self.stop_and_start, self.destroy,
                     self.lose_a_host):
            with self.subTest(step.__name__):
                step()


if __name__ == "__main__":
    unittest.main()

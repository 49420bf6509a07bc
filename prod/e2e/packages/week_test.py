"""A user's week, on three hosts from `mesos init` with default settings.

The project is in the directory `week`. To add a step, write a method and list
it in test_the_week. What a step does inside `with self.customers()` may cost no
request and no row.
"""

import concurrent.futures
import contextlib
import itertools
import pathlib
import shutil
import sys
import tempfile
import threading
import time
import unittest

from prod.e2e.packages import founded, git_server
from prod.e2e.packages.founded import run
from prod.e2e.packages.support import eventually
from prod.local import http_client

PROJECT = pathlib.Path("prod/e2e/packages/week")
PORT = 8088
SHARED = "/mnt/shared"
# Each host answers this often before and after a change.
REQUESTS = 6


class WeekTest(unittest.TestCase):
    def test_the_week(self):
        for step in (self.set_up_a_host,
                     self.deploy,
                     self.add_two_hosts,
                     self.deploy_again,
                     self.fail_a_migration,
                     self.run_the_job,
                     self.migrate_and_upgrade,
                     self.read_the_logs,
                     self.push_to_git,
                     self.back_up,
                     self.roll_back,
                     self.lose_the_first_host):
            began = time.monotonic()
            step()
            print(f"{step.__name__}: {time.monotonic() - began:.0f} s",
                  file=sys.stderr)

    # The steps.

    def set_up_a_host(self):
        self.site = self.enterContext(founded.Site(founded.layers("builds")))
        # A repository must not be on the disk of its volume.
        self.site.shared[SHARED] = pathlib.Path(self.site.enter_context(
            tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.operator, = self.site.found()
        self.hosts = {self.site.ip(self.operator): self.operator}
        self.numbers = itertools.count(1)
        # The version that has acknowledged each order, by the order's number.
        self.orders = {}

    def deploy(self):
        shutil.copytree(PROJECT, self.operator.root / "root/shop")
        run(self.operator, f"echo IMAGE={founded.BUSYBOX} >shop/.env\n"
                           "mesos deploy shop")
        self.await_service()

    def add_two_hosts(self):
        for host in self.site.boot(2), self.site.boot(3):
            host.mesos("join", self.operator.run(
                "mesos hosts token master").strip())
            self.hosts[self.site.ip(host)] = host
        self.await_service()

    def deploy_again(self):
        before = self.tasks("web"), self.tasks("db")
        with self.customers(version=1):
            run(self.operator, "mesos deploy shop")
        self.assertEqual((self.tasks("web"), self.tasks("db")), before)

    def fail_a_migration(self):
        before = self.tasks("web")
        run(self.operator, """cp -r shop bad
            echo 'wget -qO- db/cgi-bin/table/missing?1' >>bad/schema.sh
            sed -i s/^VERSION=1/VERSION=2/ bad/order.sh""")
        with self.customers(version=1):
            self.assertIn("No such table",
                          self.operator.mesos("deploy bad", status=3))
        self.assertEqual(self.tasks("web"), before)

    def run_the_job(self):
        """The deployment that has failed has changed neither job nor files."""
        self.assertEqual(self.report(), 1)
        self.assertEqual(self.operator.mesos("files shop"),
                         self.operator.run("cat shop/compose.yaml"))

    def migrate_and_upgrade(self):
        """Version 2 fails every request unless the migration has run."""
        database = self.tasks("db")
        with self.customers(version=2):
            run(self.operator, """
                echo 'wget -qO- db/cgi-bin/table/receipts' >>shop/schema.sh
                sed -i -e s/^VERSION=1/VERSION=2/ \\
                    -e 's/^TABLES=.*/TABLES="receipts orders"/' shop/order.sh
                mesos deploy shop""")
        self.assertEqual(self.tasks("db"), database)
        self.assertEqual(self.report(), 2)

    def read_the_logs(self):
        self.assertIn("done with /receipts",
                      self.operator.mesos("logs shop/migrate"))
        numbers = [self.order(ip)[0] for ip in REQUESTS * list(self.hosts)]

        def has_all_orders():
            log = self.operator.mesos("logs shop/web")
            for number in numbers:
                self.assertIn(f"stored order {number}.", log)

        eventually(has_all_orders, 60)

    def push_to_git(self):
        """The cluster builds a second project, and the shop goes on."""
        git = self.enterContext(
            git_server.GitServer(self.site.directory / "help"))
        shutil.copy("/bin/busybox", git.tree)
        git.commit({
            "compose.yaml": "services: {web: {build: ., init: true}}",
            "Dockerfile": 'FROM scratch\nCOPY . /\n'
                          'CMD ["/busybox", "sleep", "100000"]'})
        with self.customers(version=2):
            run(self.operator, f"""echo {git_server.LOGIN} >git
                mesos follow help {git.url} --git-credentials=git --every=2s""")
            git.commit({"page": "new"})
            eventually(self.shows_the_new_page)

    def shows_the_new_page(self):
        self.assertEqual(
            self.operator.mesos("exec help/web /busybox cat /page"), "new")

    def back_up(self):
        with self.customers(version=2):
            self.backed_up = dict(self.orders)
            run(self.operator, f"""
                printf sesame | mesos secret set backups/password
                mesos volume backup /shop/rows --repository={SHARED}/volumes \\
                    --secret=backups/password
                mesos backup {SHARED}/cluster.backup""")

    def roll_back(self):
        database = self.tasks("db")
        with self.customers(version=1):
            run(self.operator, "mesos rollback shop")
        self.assertEqual(self.tasks("db"), database)
        self.assertEqual(self.report(), 1)

    def lose_the_first_host(self):
        """It has the leaders and the database, so this loses the orders since
        the backup, and no others."""
        lost = self.operator
        ip = self.site.ip(lost)
        self.assertEqual(list(self.tasks("db").values()), [ip])
        self.site.cut_power(self.hosts.pop(ip))
        self.operator = self.hosts[min(self.hosts)]
        self.orders = self.backed_up

        def the_cluster_has_noticed():
            self.assertIn(lost.name, self.operator.mesos("status", status=3))
            places = list(self.tasks("web").values())
            self.assertEqual(len(places) - places.count(ip), 3)

        eventually(the_cluster_has_noticed)
        run(self.operator,
            "mesos volume restore /shop/rows --backup=latest --host_is_off")
        self.await_service()
        eventually(self.shows_the_new_page)
        with self.customers(version=1):
            run(self.operator, "mesos ps shop; mesos status || true")

    # What the customers and the operator see.

    def tasks(self, service):
        """The addresses of the running tasks' hosts, by task id."""
        answer = founded.ask(self.operator, 8080,
                             f"/v2/apps/shop/{service}/tasks")
        return {task["id"]: task["host"] for task in answer["tasks"]
                if task["state"] == "TASK_RUNNING"}

    def report(self):
        """Runs the project's job, and returns the version that it has."""
        self.operator.mesos("run report@shop")
        log = self.operator.mesos("logs report@shop")
        return int(log.rpartition("VERSION=")[2].split()[0])

    def order(self, ip):
        """Returns the order's number and the version that has stored it."""
        number = next(self.numbers)
        reply = http_client.try_request(
            (ip, PORT), "GET", f"/cgi-bin/order?{number}")
        self.assertEqual(reply.status, 200, f"{time.strftime('%X')}: order "
                         f"{number} at {ip} has failed: {reply.text}")
        self.orders[number] = int(reply.text.removeprefix("version "))
        return number, self.orders[number]

    def versions(self):
        return {self.order(ip)[1] for ip in REQUESTS * list(self.hosts)}

    def await_service(self):
        eventually(self.versions)

    def rows(self, table):
        text = self.operator.run(f"mesos exec shop/db cat /db/tables/{table}")
        return set(map(int, text.split()))

    @contextlib.contextmanager
    def customers(self, version):
        """One customer orders at each host, and never retries. Afterwards only
        `version` serves, and the database has all acknowledged orders."""
        stop = threading.Event()

        def customer(ip):
            while not stop.wait(0.1):
                self.order(ip)

        self.versions()
        with concurrent.futures.ThreadPoolExecutor(len(self.hosts)) as pool:
            customers = [pool.submit(customer, ip) for ip in self.hosts]
            try:
                yield
                self.assertEqual(self.versions(), {version})
            finally:
                stop.set()
        for each in customers:
            each.result()
        self.assertEqual(self.orders.keys() - self.rows("orders"), set())
        if receipts := {n for n, served in self.orders.items() if served == 2}:
            self.assertEqual(receipts - self.rows("receipts"), set())


if __name__ == "__main__":
    unittest.main()

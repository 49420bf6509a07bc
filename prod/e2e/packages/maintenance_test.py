"""The procedures of docs/operating/maintenance.md, on one systemd host.

Each image that the page names is the same PostgreSQL.
"""

import pathlib
import re
import textwrap
import unittest

from prod.e2e.packages import founded, postgres

PAGE = pathlib.Path("docs/operating/maintenance.md")
COMPOSE = f"""\
services:
  db:
    image: {founded.REGISTRY}/redis:7.0
    user: postgres
    command: sh -c 'test -d $$PGDATA || initdb -A trust; exec postgres -k /tmp'
    environment:
      PATH: /usr/lib/postgresql/15/bin:/usr/bin:/bin
      PGDATA: /var/lib/postgresql/data
      PGHOST: /tmp
    stop_signal: SIGINT
    healthcheck: {{test: pg_isready, interval: 1s, start_period: 1m}}
    volumes: [pgdata:/var/lib/postgresql]
  web:
    image: {founded.BUSYBOX}
    command: sleep 1d
    stop_signal: SIGKILL
    depends_on: [db]
volumes:
  pgdata:
"""


class MaintenanceTest(unittest.TestCase):
    def setUp(self):
        layer = postgres.layer()
        site = self.enterContext(founded.Site())
        for name in "redis:7.0", "redis:7.2", "postgres:15", "postgres:16":
            site.registry.push(name, [layer])
        [self.host] = site.found()
        founded.write(self.host, {"shop/compose.yaml": COMPOSE})

    def shell(self, script):
        return founded.run(self.host, "cd shop\n" + script)

    def sql(self, statement):
        return self.shell(f"mesos exec db psql -Atc '{statement}'").split()

    def assert_runs(self, image, rows):
        self.assertIn(image, self.shell("mesos ps"))
        self.assertEqual(self.sql("table orders"), rows)
        self.shell("mesos exec web true")

    def test_the_procedures_keep_the_data(self):
        window, in_place, way_back, through_dump = map(
            textwrap.dedent, re.findall(r"(?:^    .*\n)+", PAGE.read_text(),
                                        re.M))
        self.shell("mesos deploy .")
        self.sql("create table orders as select 1")
        self.shell("echo password | mesos secret set backups/password\n"
                   "mesos volume backup shop --repository=/srv/backups "
                   "--secret=backups/password")

        self.shell(window)
        self.assert_runs("redis:7.0", ["1"])

        self.shell(in_place)
        self.sql("insert into orders values (2)")
        self.assert_runs("redis:7.2", ["1", "2"])

        self.shell(way_back.replace("=ID", "=latest"))
        self.assert_runs("redis:7.0", ["1"])

        self.shell("sed -i s/redis:7.2/postgres:15/ compose.yaml\n"
                   "mesos deploy .")
        [project] = founded.ask(self.host, 8080,
                                "/v2/quorate/projects/shop")["projects"]
        self.shell(through_dump)
        self.sql("insert into orders values (3)")
        self.assert_runs("postgres:16", ["1", "3"])

        version = max(each["version"] for each in project["versions"])
        self.shell(f"mesos rollback shop {version} --replace-volumes")
        self.assert_runs("postgres:15", ["1"])


if __name__ == "__main__":
    unittest.main()

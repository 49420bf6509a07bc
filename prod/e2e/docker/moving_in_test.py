"""Follows the manual's move from Docker, and tries Docker's habits after it."""

import pathlib
import re
import unittest

from prod.e2e.images import registry
from prod.e2e.packages import debian_trees, founded, support

PAGE = pathlib.Path("docs/using/compose.md")
POSTGRES = """export PATH=$PATH:/usr/lib/postgresql/15/bin
export PGDATA=/var/lib/postgresql/data
as() { exec setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
[ -e $PGDATA/PG_VERSION ] || { chown postgres: $PGDATA; (as initdb -N); }
as postgres -k /tmp"""
SQL = "exec -T -u postgres db psql -h /tmp -Atc"
APP = f"""
services:
  web:
    image: {founded.REGISTRY}/no-tar
    command: sh -c 'echo web is up; echo >> /data/starts; exec httpd -f -h /www'
    init: true
    user: app
    environment: [COLOUR=red]
    ports: ["8090:80"]
    volumes: ["data:/data", "./www:/www:ro"]
  worker:
    image: {founded.BUSYBOX}
    command: sh -c 'echo worker is up; exec sleep 9999'
    init: true
    tty: true
  tool:
    image: {founded.BUSYBOX}
    profiles: [tools]
    depends_on: [web]
    entrypoint: [wget, -qO-]
    command: [web/index.html]
volumes:
  data:
"""
LISTING = r"find . -printf '%p %y %U:%G %m %n %Ts %l\n' | sort | cat -v"


def setUpModule():
    global HOST
    site = unittest.enterModuleContext(founded.Site(founded.layers("docker")))
    postgres = debian_trees.site_image().read_bytes()
    site.registry.push("postgres", [postgres], Cmd=["sh", "-ec", POSTGRES],
                       Volumes={"/var/lib/postgresql/data": {}})
    site.registry.push(
        "no-tar", [registry.busybox_layer(),
                   registry.tar(registry.Entry("bin/.wh.tar"))],
        Entrypoint=["env", "ENTERED=yes"])
    HOST, = site.found()


class Case(unittest.TestCase):
    directory = "."

    def sh(self, script):
        return HOST.run(f"cd {self.directory}\n{script}").strip()

    def gives(self, script, output):
        self.assertEqual(self.sh(script), output)

    def fails(self, script, status, text):
        self.assertRegex(self.sh(f"({script}) 2>&1 || echo status $?"),
                         f"(?s){text}.*status {status}$")


class MoveTest(Case):
    directory = "shop"

    def test_the_page(self):
        section = PAGE.read_text().split("## Moving in from Docker\n")[1]
        project, move, finish, go_back = re.findall(
            r"^```\w+\n(.*?)^```", section, re.M | re.S)
        founded.write(HOST, {
            "shop/uploads/a": "old", "shop/compose.yaml": re.sub(
                r"image: (\w+):.*", rf"image: {founded.REGISTRY}/\1", project)})
        self.sh("docker compose up -d")
        support.eventually(lambda: self.sh(
            f"docker compose {SQL} 'select generate_series(1, 999) into t'"))
        count = SQL + " 'select count(*) from t'"

        founded.run(HOST, move + finish)
        support.eventually(lambda: self.gives("mesos " + count, "999"))
        self.sh(f"mesos {SQL} 'insert into t values (0)'\n"
                "mesos exec web sh -c 'echo new > /uploads/b'")
        self.assertIn("nothing to change", self.sh("mesos deploy ."))
        self.gives("curl -sS localhost:8088/{a,b}", "oldnew")

        self.sh(go_back)
        support.eventually(
            lambda: self.gives("docker compose " + count, "1000"))
        self.gives("curl -sS localhost:8088/b", "new")

        self.fails("mesos deploy .", 3, "port does not reach it.*8088")
        self.sh("docker compose down; mesos deploy .")
        self.gives("curl -sS localhost:8088/b", "new")


class VolumeTest(Case):
    @classmethod
    def setUpClass(cls):
        HOST.run(r"""mkdir -p tree/empty; cd tree; echo a > a; ln a hard
            ln -s /nowhere soft; mkfifo fifo; touch $'caf\xe9 \n'
            head -c 20M /dev/urandom > large
            chown -hR 70:71 .; chmod 4750 a; chmod 700 .""")

    def test_a_round_trip_keeps_everything(self):
        self.sh("""mesos volume import /v/one tree
            mesos volume export /v/one - | gzip -1 > one.tgz
            mesos volume import /v/two one.tgz
            mesos volume export /v/two back; cmp {tree,back}/large""")
        self.gives("cd back;" + LISTING, self.sh("cd tree;" + LISTING))
        self.fails("mesos volume export /v/two back", 1, "back exists")
        self.fails("mesos volume import /v/two tree", 1, "--replace")
        self.fails("mesos volume export /v/none x", 1, "no named volume")

    def test_a_broken_stream_opens_no_volume(self):
        self.sh("tar -C tree -cf whole.tar a large")
        # The second one ends between two files, which tar itself accepts.
        for size in (0, 1024, 500000):
            self.fails(f"head -c {size} whole.tar | "
                       "mesos volume import /v/cut -", 3, "is unchanged")
            self.assertRegex(self.sh("mesos volume list"), "/v/cut .* closed")
        self.sh("mesos volume import /v/cut - < whole.tar")
        for source, text in (("tar -c missing", "has no files"),
                             ("cat whole.tar whole.tar", "one archive")):
            self.fails(source + " | mesos volume import --replace /v/cut -",
                       3, text)
        self.gives("mesos volume export /v/cut - | tar -xO ./a", "a")

    def test_an_upload_becomes_a_volume(self):
        founded.write(HOST, {"pics/up/a": "a", "pics/compose.yaml": f"""
            services:
              web: {{image: "{founded.BUSYBOX}", command: sleep 999, init: true,
                    volumes: ["./up:/up", "../tree:/large"]}}"""})
        self.directory = "pics"
        self.assertIn("--import=up", self.sh("mesos deploy ."))
        self.sh("mesos exec web rm /large/large")
        self.fails("mesos deploy . --import=typo", 1, "no service mounts")
        self.sh("mkfifo idle; mesos volume import /pics/local.d/up - "
                "<> idle &> import.log &")
        support.eventually(lambda: self.assertRegex(
            self.sh("mesos volume list"), "local.d/up .* incomplete"))
        self.assertIn("up is copied into",
                      self.sh("mesos deploy --dry-run . --import=up 2>&1 || :"))
        self.sh("mesos volume cancel /pics/local.d/up")
        support.eventually(lambda: self.sh("grep unchanged import.log"))
        self.sh("mesos deploy . --import=up; mesos exec web mv /up/a /up/b")
        self.assertIn("nothing to", self.sh("mesos deploy . --import=up"))
        self.gives("mesos exec web ls /up", "b")

    def test_a_terminal_asks_whether_a_directory_is_written(self):
        founded.write(HOST, {"ask/up/a": "a", "ask/compose.yaml": f"""
            services:
              web: {{image: "{founded.BUSYBOX}", command: sleep 999, init: true,
                    volumes: ["./up:/up"]}}"""})
        self.directory = "ask"
        # `script` holds back a line if its input ends right after that.
        self.sh("""see() {
              timeout 60 sh -c "until grep -qsF '$1' log; do sleep 0.2; done"
            }
            script -qefc 'env -u CI mesos deploy .' log < <(
              see y/N; echo y; see 'N] y')
            mesos exec web mv /up/a /up/b""")
        self.assertIn("nothing to change", self.sh("mesos deploy ."))


class HabitsTest(Case):
    directory = "app"

    def setUp(self):
        founded.write(HOST, {"app/compose.yaml": APP,
                             "app/www/index.html": "hello"})
        self.sh("mesos deploy .")

    def test_exec(self):
        show = "web sh -c 'echo $(id -u):$(id -g) $PWD $COLOUR $B'"
        self.gives("mesos exec " + show, "1234:1235 / red")
        self.gives("B=b mesos exec -u 0:staff -w /tmp -eCOLOUR=a=1 -e B "
                   + show, "0:50 /tmp a=1 b")
        self.fails("mesos exec -u nobody2 web id", 125, "nobody2")
        self.fails("mesos exec -w tmp web id", 125, "absolute path")

    def test_cp(self):
        self.sh("""mkdir -p src/sub; echo a > src/sub/a; ln -s /etc src/link
            ln src/sub/a src/hard; chown -hR 70:71 src
            mesos cp -a src web:/data/new; mesos cp -a web:/data/new back
            mesos cp src web:/tmp; mesos cp src/. worker:/tmp
            mesos cp src/hard web:/data/new/link/inside""")
        self.gives("cd back;" + LISTING, self.sh("cd src;" + LISTING))
        self.gives("mesos exec web stat -c %u /tmp/src /etc/inside", "0\n0")
        self.gives("mesos cp worker:/tmp/sub - | mesos cp - web:/tmp\n"
                   "mesos exec web cat /tmp/sub/a", "a")
        self.fails("mesos cp web:/none .", 1, "No such file")
        self.fails("mesos cp src web:/www", 1, "Read-only")
        self.fails("mesos cp src web:/etc/inside", 1, "cannot replace")
        self.fails("seq 9999 > inside; tar -c inside | head -c 2000 | "
                   "mesos cp - web:/etc", 1, "did not complete")
        self.gives("mesos exec web cat /etc/inside", "a")

    def test_run(self):
        self.gives("echo in | mesos run --rm -e B=b web sh -c "
                   "'cat > /data/run; echo $ENTERED $COLOUR $B'", "yes red b")
        self.gives("cd /; mesos run app/web cat /www/index.html /data/run",
                   "helloin")
        self.gives("mesos run --rm tool", "hello")
        self.fails("mesos run tool web/none", 1, "404")
        self.fails("mesos run --rm web", 125, "a second /app/web would write")
        self.fails("mesos run app/web", 125, "a second /app/web would write")
        self.assertNotIn("-run-", self.sh("mesos apps"))

    def test_a_slow_reader_outlasts_the_lease_of_a_run(self):
        self.gives("set -o pipefail; mesos run worker head -c 50000000 "
                   "/dev/zero | { sleep 75; wc -c; }", "50000000")
        self.fails("set -o pipefail; mesos run worker yes | head -1", 141, "y")
        self.assertNotIn("-run-", self.sh("mesos apps"))

    def test_a_deployment_fails_while_docker_has_port_80(self):
        self.sh(f"""systemctl stop marathon-haproxy
            docker run -d --name old -p 80:80 {founded.BUSYBOX} sleep 999
            systemctl start --no-block marathon-haproxy""")
        try:
            support.eventually(lambda: self.fails("mesos status", 3, "silent"))
            self.fails("mesos deploy .", 3, "does not reach it.*:80")
        finally:
            self.sh("docker rm -f old")
        self.sh("mesos deploy .")
        support.eventually(
            lambda: self.gives("curl -sS localhost:8090", "hello"))

    def test_replacing_a_volume_in_use(self):
        self.fails("mesos volume export /app/data out", 1, "--stop")
        self.sh("""mesos volume export --stop /app/data out; echo b > out/b
            mesos volume import --replace /app/data out""")
        self.gives("mesos exec web cat /data/b", "b")
        self.gives("mesos volume export --live /app/data - | tar -xO ./b", "b")

    def test_whole_project(self):
        self.assertRegex(self.sh("mesos ps"), "/app/web .* up .* 8090->80/tcp")
        self.assertRegex(self.sh("mesos logs"),
                         r"(?s)\[web .*\] web is up.*\[worker .*\] worker is")
        starts = "mesos exec web cat /data/starts | wc -l"
        before = int(self.sh(starts))
        self.sh("mesos restart; mesos stop")
        self.assertRegex(self.sh("mesos ps -a"), "/app/worker .* stopped")
        self.fails("mesos restart", 1, "mesos start")
        self.fails("mesos run --rm tool", 125, "depends on /app/web")
        self.fails("mkdir app; cp *.yaml app; cd app; mesos down", 1,
                   "was deployed from")
        self.fails("mesos down web", 2, "takes a project")
        self.sh("mesos start; mesos down -v")
        self.assertNotIn("/app/", self.sh("mesos apps; mesos volume list"))
        self.sh("mesos volume restore /app/data; mesos deploy .")
        self.gives(starts, str(before + 3))
        self.fails("mesos compose up -d", 2, "did you mean 'mesos deploy .'")


if __name__ == "__main__":
    unittest.main()

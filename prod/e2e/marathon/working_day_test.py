"""A working day with nothing but `mesos` and a profile that names a master."""

import json
import os
import re
import shutil
import subprocess
import unittest

from prod.e2e.harness.client import Client
from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.local import cluster as local
from prod.packaging.manual import formats, help_text

MESOS = RUNFILES / "prod/mesos"
OK, ERROR, USAGE, FAILED, DOWN = range(5)
SMALL = {"cpus": 0.01, "mem": 16,
         "labels": {"QUORATE_DEPLOY_MIN_UPTIME_SECONDS": "1"}}
FILES = {
    "api.yaml": """\
id: /shop/api
cmd: echo $COUNTRY $RELEASE; exec ${var.program} 600
instances: ${var.count}
cpus: 0.01
mem: 16
memory: 2048
env: {COUNTRY: NO, RELEASE: 1.10}
labels: {QUORATE_DEPLOY_MIN_UPTIME_SECONDS: 1}
""",
    "db-prod.json": json.dumps(
        {"id": "db-prod", "cmd": "echo I am db-prod; exec sleep 600", **SMALL}),
    "jobs/all.yml": """\
name: mail
command: echo cannot send; exit 4
parents: [weekly]
retries: 0
---
name: weekly
command: 'true'
schedule: R/2099-01-01T00:00:00Z/P1W
---
name: report
command: echo reported
cron: 0 0 29 2 *
""",
    "README": "Not a definition.",
}
POD = {"id": "pod", "labels": SMALL["labels"], "containers": [
    {"name": name, "resources": {"cpus": 0.01, "mem": 16},
     "exec": {"command": {"shell": "echo %s; exec sleep 600" % name}}}
    for name in ("main", "side")]}


class WorkingDayTest(unittest.TestCase):
    def setUp(self):
        self.folder = new_folder()
        base = free_base_port(12)
        self.layout = local.Layout(
            masters=1, base_port=base, marathon_port=base + 7,
            chronos_port=base + 8, haproxy_port=base + 9,
            master_flags=("--allocation_interval=50ms",))
        self.cluster = local.LocalCluster(
            self.folder / "cluster", RUNFILES / "prod", self.layout,
            with_frameworks=("marathon", "chronos", "marathon-haproxy"))
        self.addCleanup(self.cluster.down)
        self.cluster.up()
        self.env = {"PATH": "%s:%s" % (MESOS.parent, os.environ["PATH"]),
                    "HOME": str(self.folder)}
        self.mesos = Client(variables=self.env, inherit=False, cwd=self.folder)
        self.write(".config/mesos/default.conf",
                   "MESOS_MASTER=http://%s/\n" % self.layout.url)
        self.write(".config/mesos/empty.conf", "")
        self.marathon = "%s:%d" % (HOST, self.layout.marathon_port)
        self.chronos = "%s:%d" % (HOST, self.layout.chronos_port)
        self.write(".config/mesos/team.conf",
                   "MESOS_MARATHON=%s\nMESOS_CHRONOS=%s\n"
                   % (self.marathon, self.chronos))

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def await_text(self, line, pattern):
        await_true("`mesos %s` says %s" % (line, pattern), lambda: re.search(
            pattern, self.mesos.run(line, status=None).stdout))

    def tasks(self, app):
        return {task["id"] for task in self.mesos.json("show " + app)["tasks"]
                if task["state"] == "TASK_RUNNING"}

    def test_a_working_day(self):
        self.await_text("status", r"(?s)chronos +healthy.*marathon +healthy")
        for step in (self.deploy_a_directory, self.survive_a_typo,
                     self.read_the_right_logs, self.follow_through_changes,
                     self.explain_what_waits, self.operate_a_pod,
                     self.warn_of_kept_volumes,
                     self.run_jobs, self.complete_names, self.get_told_the_way,
                     self.maintain_hosts, self.see_the_status):
            with self.subTest(step.__name__):
                step()

    def test_the_failures_of_the_night_are_found_after_a_restart(self):
        self.await_text("status", r"(?s)chronos +healthy.*marathon +healthy")
        self.mesos("deploy -", status=FAILED, stdin={
            "id": "/shop/web", "cmd": "echo last words; exit 7", **SMALL,
            "labels": {"QUORATE_DEPLOY_MIN_UPTIME_SECONDS": "60"}})
        self.mesos("deploy -", stdin=POD)
        self.await_text("logs pod", r"(?s)(?=.*\] main\n).*\] side\n")
        self.mesos("delete pod")
        self.mesos("deploy -", stdin={
            "name": "mail", "command": "echo cannot send; exit 4",
            "retries": 0, "schedule": "R/2099-01-01T00:00:00Z/P1W"})
        for _ in range(2):
            self.mesos("run mail", status=FAILED)
        self.mesos("delete mail")
        self.await_text("events --tasks pod", "(?s)stopped.*stopped")
        for process in reversed(self.cluster.processes()):
            process.stop(10)
        self.cluster.up()
        self.await_text("status", r"(?s)chronos +healthy.*marathon +healthy")

        self.assertRegex(
            self.mesos("events --since 1d"),
            r"(?s)/shop/web +created.* failed [^\n]*status 7.*not-deployed.*"
            r"/pod +deleted.*job:mail +failed [^\n]*status 4 \(2 times since")
        self.assertNotIn("mail", self.mesos("events /shop --since=90m"))
        self.assertIn("job:mail", self.mesos("events host:" + HOST))
        self.assertIn("no events", self.mesos("events mail --since=2099-01-01"))
        self.assertIn("left out", self.mesos("events --limit=1"))
        self.assertIn("12h", self.mesos("events --since=night", status=USAGE))
        self.assertIn("no event has this",
                      self.mesos("events mial", status=ERROR))

        self.assertRegex(self.mesos("logs --previous pod"),
                         r"(?s)(?=.*\] main\n).*\] side\n")
        self.assertIn("cannot send\n", self.mesos("logs --previous mail"))
        task = next(each["taskId"]
                    for each in self.mesos.json("events /shop/web")["events"]
                    if each["kind"] == "failed")
        short = task.partition("instance-")[2][:8]
        for words in task, "--previous shop/web " + short:
            self.assertIn("last words\n", self.mesos("logs " + words))
        self.assertIn("--tasks",
                      self.mesos("logs --previous mail 1", status=ERROR))
        self.assertIn("spelling", self.mesos("events host:nod2"))
        self.read_tasks_that_the_history_lacks()

    def read_tasks_that_the_history_lacks(self):
        """Renamed copies of sandboxes stand for such tasks."""
        ids = list(self.folder.glob("cluster/*/work/slaves/*"))
        for name, output in ("mail", "cannot send\n"), ("pod", "side\n"):
            task = max(each["taskId"] for each in
                       self.mesos.json("events --tasks " + name)["events"])
            part = re.search(r"[0-9a-f]{12,}", task)[0]
            unknown = task.replace(part, "1" * len(part))
            (home, source), = (
                (each, found) for each in ids
                for found in each.glob(f"frameworks/*/executors/*{part}*"))
            below = str(source.relative_to(home)).replace(part, "1" * len(part))
            for each in ids:
                shutil.copytree(source, each / below, symlinks=True)
                for link in (each / below).glob("runs/latest/tasks/" + task):
                    link.rename(link.with_name(unknown))
            line = "logs --previous " + unknown
            self.assertIn("--host", self.mesos(line, status=ERROR))
            for host in HOST, f"{HOST}/{home.name}":
                self.assertIn(output, self.mesos(f"{line} --host={host}"))
        self.assertIn("No such agent",
                      self.mesos(line + " --host=a", status=ERROR))
        self.assertIn("whole id",
                      self.mesos("logs --previous mail --host=a", status=USAGE))

    def deploy_a_directory(self):
        for name, text in FILES.items():
            self.write("site/" + name, text)
        deploy = "deploy site --var count=2 --var=program=sleep"
        self.assertIn("--strict",
                      self.mesos(deploy + " --strict", status=ERROR))
        self.assertRegex(self.mesos(deploy + " - --var=x=1", status=ERROR,
                                    stdin={"id": "bad"}), "var.x")
        self.assertRegex(
            self.mesos(deploy + " -", status=ERROR,
                       stdin={"id": "bad", "mem": "512M"}),
            r"/bad: /mem: must be a number of MiB")
        self.assertEqual(self.mesos.json("names"), {"names": []})
        output = self.mesos(deploy)
        self.assertIn("the key 'memory' is ignored; did you mean 'mem'?",
                      output)
        self.assertRegex(output, r"(?s)job weekly created; next run at 2099.*"
                                 r"job mail created")
        self.assertIn("job weekly is unchanged",
                      self.mesos(deploy + " --dry-run"))
        edited = {**self.mesos.json("show weekly"), "mem": 77}
        self.assertRegex(self.mesos("deploy - --dry-run", stdin=edited),
                         r"replace job weekly\n  /mem: \d+ -> 77\ndry run")
        self.assertRegex(self.mesos("show shop/api"),
                         r"(?s)2 of 2 running.*mem +16\n.*TASK_RUNNING")
        for name in "/shop/api", "report":
            again = self.mesos.json("deploy - --strict",
                                    stdin=self.mesos.json("show " + name))
            self.assertRegex(again["message"], "nothing to change|replaced")

    def survive_a_typo(self):
        before = self.tasks("shop/api")
        output = self.mesos(
            "deploy site/api.yaml --var count=2 --var program=slep",
            status=FAILED)
        self.assertRegex(output, "status 127.*the rollback succeeded")
        self.assertEqual(self.tasks("shop/api"), before)
        self.assertRegex(self.mesos("logs shop/api"), "slep: not found")
        self.assertIn("has no earlier definition",
                      self.mesos("rollback shop/api", status=ERROR))

    def read_the_right_logs(self):
        self.assertIn("did you mean /db-prod?",
                      self.mesos("logs db", status=ERROR))
        self.mesos("deploy - --no-verify --detach", stdin={
            "id": "db", "cmd": "echo I am db; exit 1", "backoffSeconds": 200,
            **SMALL})
        self.await_text("why db", "last failed .* status 1")
        for flags in "", " --profile=team":
            self.assertEqual(
                self.mesos.run("logs db" + flags, status=None).stdout,
                "I am db\n")
            lines = re.findall(r"^\[(\w{8}) \S+\] NO 1\.10$",
                               self.mesos("logs /shop/api" + flags), re.M)
            self.assertGreaterEqual(len(set(lines)), 2)
        self.assertIn("/db has no running task",
                      self.mesos("exec db true", status=125))
        self.assertEqual(self.mesos("exec db-prod printenv MARATHON_APP_ID"),
                         "/db-prod\n")
        self.assertEqual(self.mesos.json("logs db")["line"], "I am db")
        self.assertIn("TASK_FAILED", self.mesos(
            "why " + self.mesos.json("why db")["lastTaskFailure"]["taskId"]))
        self.mesos("delete db --force")
        self.assertIn("did you mean /db-prod?",
                      self.mesos("stop db", status=ERROR))

    def follow_through_changes(self):
        logs = [self.folder / "by-master", self.folder / "by-marathon"]
        for log, flags in zip(logs, ([], ["--profile=team"])):
            with log.open("w") as file:
                follower = subprocess.Popen(
                    [MESOS, "logs", "-f", "db-prod", *flags], env=self.env,
                    stdout=file, stderr=subprocess.DEVNULL)
            self.addCleanup(follower.wait)
            self.addCleanup(follower.kill)

        def await_lines(text, count):
            for log in logs:
                await_true("%s has %d times %s" % (log.name, count, text),
                           lambda: log.read_text().count(text) == count)

        await_lines("] I am db-prod\n", 1)
        self.mesos("restart db-prod")
        await_lines("] I am db-prod\n", 2)
        self.mesos("deploy -", stdin={
            "id": "db-prod", "cmd": "echo new; exec sleep 600", **SMALL})
        await_lines("] new\n", 1)
        self.assertTrue(self.mesos.json("scale db-prod 2")["succeeded"])
        self.assertRegex(self.mesos("history db-prod"),
                         r"/instances: 1 -> 2 +current .*\n"
                         r".*/cmd: .*\n.*restart  ")
        self.mesos("rollback db-prod")
        await_lines("] I am db-prod\n", 4)
        self.mesos("stop db-prod")
        self.assertEqual(self.tasks("db-prod"), set())

    def explain_what_waits(self):
        self.mesos("deploy - --detach", stdin={
            "id": "big", "cmd": "true", "cpus": 640,
            "constraints": [["rack", "CLUSTER", "a"]]})
        self.await_text("why /big",
                        r"constraint \[rack, CLUSTER, a\] excludes 2 agents; "
                        r"an instance needs 640 cpus, .* at most \d")
        self.assertIn("framework marathon", self.mesos("why marathon"))
        self.assertIn("undo deployment", self.mesos("rollback big"))
        self.assertRegex(self.mesos("why big", status=ERROR),
                         "(?s)'mesos apps'.*'mesos frameworks'")

    def operate_a_pod(self):
        self.mesos("deploy -", stdin=POD)
        for flags in "", " --profile=team":
            self.assertRegex(self.mesos("logs pod" + flags),
                             r"\[\w{8}/side \S+\] side\n")
        self.assertIn("--container=main",
                      self.mesos("exec pod true", status=125))
        self.assertIn('"exitStatus":1', self.mesos(
            "exec --json --container side pod false", status=1))
        self.assertRegex(self.mesos("show pod"), r"\.side\.1 .* TASK_RUNNING")
        self.mesos("stop pod")
        self.mesos("restart pod")
        self.assertEqual(len(self.mesos.json("history pod")["versions"]), 3)
        self.mesos("delete pod")

    def warn_of_kept_volumes(self):
        store = {"id": "/g/store", "role": "g", "cmd": "sleep 600", **SMALL,
                 "container": {"type": "MESOS", "volumes": [
                     {"containerPath": "data", "mode": "RW",
                      "persistent": {"size": 1}}]}}
        self.mesos("deploy - --detach", stdin={**store, "cpus": 640})
        self.assertIn("volumes are kept", self.mesos("rollback g/store"))
        self.mesos("deploy -", stdin=store)
        self.assertNotIn("volumes", self.mesos("stop g/store"))
        self.assertIn("its persistent volumes are kept for 7 d",
                      self.mesos("delete g/store --dry-run"))
        self.assertRegex(
            self.mesos("deploy -", status=FAILED, stdin={"id": "g", "apps": [
                {"id": "web", "cmd": "false", **SMALL}]}),
            r"(?s)warning: /g/store: .*the rollback succeeded\n")
        self.mesos("delete g/store")

    def run_jobs(self):
        self.assertEqual(self.mesos.json("run report")["outcome"], "succeeded")
        self.assertRegex(self.mesos("run mail", status=FAILED),
                         "failed .* status 4")
        for flags in "", " --profile=team":
            self.assertEqual(
                self.mesos.run("logs mail" + flags, status=None).stdout,
                "cannot send\n")
        self.assertIn("after its parents", self.mesos("why mail"))
        self.assertRegex(self.mesos("history report"), "manual +succeeded")
        self.mesos("deploy -", stdin={"id": "report", "cmd": "true",
                                      "instances": 0})
        self.assertIn("write /report or job:report",
                      self.mesos("delete report", status=ERROR))
        self.mesos("stop job:report")
        self.mesos("delete job:report")
        self.assertIn("is a parent of mail",
                      self.mesos("delete weekly", status=ERROR))

    def complete_names(self):
        page = help_text.read(MESOS)
        self.write("bash", formats.bash_completion(page) + """
            COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMP_LINE="$*"
            COMP_POINT=${#COMP_LINE}
            _quorate_mesos mesos "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
            echo "${COMPREPLY[@]}"
        """)
        self.write("zsh", """
            words=("$@") CURRENT=$# PREFIX=$words[-1]
            compset() { return 1 }
            compadd() { print -r -- ${(M)argv:#$PREFIX*} }
            _mesos() {\n%s\n}
            _mesos
        """ % formats.zsh_completion(page))
        for shell in "bash", "zsh":
            for line, offered in (("logs -f sh", "shop/api"),
                                  ("scale /sh", "/shop/api"),
                                  ("run we", "weekly"), ("rollb", "rollback"),
                                  ("deploy --js", "--json")):
                self.assertEqual(subprocess.check_output(
                    [shell, self.folder / shell, "mesos", *line.split()],
                    env=self.env, text=True).split(), [offered], (shell, line))

    def get_told_the_way(self):
        for line, status, text in (
                ("taks", USAGE, "did you mean 'mesos tasks'?"),
                ("kill web", USAGE, "did you mean 'mesos stop'?"),
                ("log web", USAGE, "use 'mesos logs NAME'"),
                ("scale web", USAGE, "write the number of instances"),
                ("scale shop/api +1", USAGE, "not a number of instances"),
                ("help deploy", OK, "usage: mesos deploy"),
                ("apps --master " + self.layout.url, OK, "/shop/api"),
                ("apps --marathon=" + self.chronos, ERROR, "is Chronos; check"),
                ("jobs --chronos=" + self.marathon, ERROR, "is Marathon; "),
                ("apps --profile=none", ERROR, "none.conf"),
                ("apps --profile=empty", ERROR, "names no server"),
                ("apps --master=", USAGE, "needs a value"),
                ("tasks", OK, "  marathon\n")):
            self.assertIn(text, self.mesos(line, status=status))
        ids = [re.search(r"\b[0-9a-f]{32}\b", self.mesos(view)).group()
               for view in ("masters", "quorum")]
        self.assertEqual(ids[0], ids[1])

    def maintain_hosts(self):
        self.assertIn("'mesos agents'",
                      self.mesos("maintain typo", status=ERROR))
        self.assertRegex(
            self.mesos("maintain %s --in=2hrs --duration=30mins" % HOST),
            r"scheduled +\S+ +30 min")
        self.assertIn("active, scheduled", self.mesos("agents"))
        self.assertIn("still has tasks",
                      self.mesos("maintain --down " + HOST, status=ERROR))
        self.assertIn("no maintenance", self.mesos("maintain --cancel " + HOST))

    def see_the_status(self):
        self.await_text("status", "balancers +healthy +1 reporting")
        self.assertRegex(
            self.mesos("status"),
            r"masters +healthy .*\nagents +healthy +2 active.*\n"
            r"chronos +healthy .*1 of 1 replica voting.*\n"
            r" +the last run failed: mail")
        self.mesos("maintain " + HOST)
        self.assertIn("down", self.mesos("maintain --down --force " + HOST))
        self.assertRegex(self.mesos("agents"), r" down ")
        self.await_text("status", "agents +degraded +0 active")
        self.assertEqual(self.mesos.json("status", status=FAILED)["status"],
                         "degraded")
        self.assertIn("no maintenance", self.mesos("maintain --up " + HOST))
        [marathon] = [each for each in self.cluster.frameworks
                      if each.name == "marathon"]
        marathon.stop(10)
        self.assertRegex(self.mesos("status", status=DOWN),
                         "marathon +unavailable")


if __name__ == "__main__":
    unittest.main()

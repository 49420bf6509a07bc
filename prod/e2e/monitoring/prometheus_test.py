"""Debian's Prometheus with the shipped files, on a cluster of all programs."""

import json
import re
import shutil
import subprocess
import unittest
import urllib.parse

from prod.e2e.harness.harness import (
    HOST, RUNFILES, await_true, free_base_port, new_folder)
from prod.e2e.marathon.fixture import sleeper
from prod.e2e.security import secured_cluster
from prod.local import cluster as local
from prod.local import http_client, processes

FILES = RUNFILES / "prod/packaging/monitoring"
SCRAPER = {"Accept": "text/plain;version=0.0.4;q=0.5,*/*;q=0.1"}
# promtool's exit status for text that it parses, but would name otherwise.
LINT_ONLY = 3
# Released names keep their form; these are new.
NEW_NAME = re.compile(
    r"mesos_tasks_|marathon_(app_|dns_|haproxy_)|chronos_(job|runs)_")


def promtool(*arguments, text=None):
    done = subprocess.run(["promtool", *arguments], input=text, cwd=FILES,
                          text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT)
    return done.returncode, done.stdout


class FilesTest(unittest.TestCase):
    def test_promtool_accepts_the_files(self):
        for arguments in ("check config prometheus.yml",
                          "test rules rules_test.yml"):
            status, output = promtool(*arguments.split())
            self.assertEqual(status, 0, output)

    def test_every_alert_has_a_test_and_is_in_the_manual(self):
        alerts = re.findall(r"alert: (\w+)", (FILES / "rules.yml").read_text())
        self.assertCountEqual(alerts, re.findall(
            r'alertname="(\w+)"', (FILES / "rules_test.yml").read_text()))
        manual = (RUNFILES / "docs/operating/monitor.md").read_text()
        self.assertEqual([a for a in alerts if "`%s`" % a not in manual], [])


class WithPrometheus:
    """For a test that has `folder`, the targets' `ports` and a free `port`."""

    def start(self, name, *arguments):
        process = processes.Process(name, self.folder / name)
        self.addCleanup(process.stop, 10)
        process.start(arguments)

    def start_prometheus(self, secured=False):
        """Only the targets and the two intervals differ from the package."""
        shutil.copy(FILES / "rules.yml", self.folder)
        config = self.folder / "prometheus.yml"
        text = (FILES / config.name).read_text().replace(": 15s", ": 1s")
        if secured:
            text = re.sub(r"^    #(\w|  )", r"    \1", text, flags=re.M)
            text = text.replace(":5050", ":%d" % self.ports["mesos-master"])
        config.write_text(text)
        (self.folder / "targets.yml").write_text(json.dumps([
            {"labels": {"job": job}, "targets": ["%s:%d" % (HOST, port)]}
            for job, port in self.ports.items()]))
        self.start("prometheus", shutil.which("prometheus"),
                   "--config.file=%s" % config,
                   "--storage.tsdb.path=%s/data" % self.folder,
                   "--web.listen-address=%s:%d" % (HOST, self.port))

    def await_prometheus(self):
        await_true("Prometheus is ready", lambda: http_client.try_request(
            (HOST, self.port), "GET", "/-/ready").status == 200)

    def api(self, target):
        return http_client.request(
            (HOST, self.port), "GET", "/api/v1/" + target).check().json["data"]

    def query(self, expression):
        return self.api(
            "query?query=" + urllib.parse.quote(expression))["result"]

    def await_result(self, expression):
        await_true(expression, lambda: self.query(expression))


class SecuredTest(WithPrometheus, secured_cluster.SecuredClusterTest):
    FRAMEWORKS = ("marathon", "chronos")

    def test_the_generated_login_reads_all_metrics_and_nothing_else(self):
        marathon = self.layout.marathon_port
        self.ports = {"mesos-master": self.master, "mesos-agent": self.agent,
                      "marathon": marathon, "chronos": self.layout.chronos_port}
        self.port = free_base_port(1)
        own = shutil.copytree(self.files / "prometheus",
                              self.folder / "prometheus")
        self.start_prometheus(secured=True)
        self.ask(marathon, "/v2/apps", self.admin, "POST",
                 sleeper("/web")).check()
        self.await_prometheus()
        for expression in ("sum(up) == 4", "chronos_leader == 1",
                           'marathon_app_instances_available{app="/web"} == 1',
                           'mesos_tasks_containers{app="/web"} == 1'):
            self.await_result(expression)
        login = secured_cluster.basic(
            "prometheus", (own / "password").read_text().strip())
        for port, path in ((marathon, "/v2/apps/web"), (self.master, "/flags"),
                           (self.agent, "/containers")):
            self.assertEqual(self.ask(port, path, login).status, 403, path)
        self.assertEqual(
            self.ask(self.master, "/tasks", login).json["tasks"], [])


class PrometheusTest(WithPrometheus, unittest.TestCase):
    def setUp(self):
        self.folder = new_folder()
        base = free_base_port(10)
        self.ports = dict(zip(
            ("mesos-master", "mesos-agent", "marathon", "chronos", "haproxy",
             "marathon-haproxy", "marathon-dns"), range(base, base + 7)))
        self.port = base + 7
        cluster = local.LocalCluster(
            self.folder, RUNFILES / "prod",
            local.Layout(masters=1, agents=1, base_port=base,
                         marathon_port=base + 2, chronos_port=base + 3,
                         master_flags=("--allocation_interval=50ms",)),
            with_frameworks=("marathon", "chronos"))
        self.addCleanup(cluster.down)
        self.start_prometheus()
        cluster.up()
        self.start_bridge(
            "marathon-haproxy", "--http_port=%d" % (base + 8),
            "--stats_port=%d" % self.ports["haproxy"])
        self.start_bridge(
            "marathon-dns", "--port=%d" % (base + 9), "--forwarders=none",
            "--unbound=" + shutil.copy("/usr/sbin/unbound", str(self.folder)))

    def start_bridge(self, name, *flags):
        self.start(
            name, str(RUNFILES / "prod" / name), "--config_dir=", *flags,
            "--work_dir=%s" % (self.folder / name / "work"),
            "--marathon=%s:%d" % (HOST, self.ports["marathon"]),
            "--bind_address=" + HOST,
            "--metrics_address=%s:%d" % (HOST, self.ports[name]))

    def call(self, program, method, target, body=None, headers=None):
        return http_client.request((HOST, self.ports[program]), method, target,
                                   body, headers).check()

    def test_prometheus_watches_a_cluster(self):
        self.await_prometheus()
        for app in (sleeper("/shop/web", instances=2),
                    sleeper("/crash", cmd="exit 1", backoffSeconds=1,
                            backoffFactor=1)):
            self.call("marathon", "POST", "/v2/apps", app)
        self.call("chronos", "POST", "/v1/scheduler/iso8601", {
            "name": "report", "command": "sleep 600", "schedule": "R//P1D",
            "cpus": 0.01, "mem": 16, "disk": 1})
        self.await_result("sum(up) == %d" % len(self.ports))
        self.check_series_of_workloads()
        self.await_result(
            'ALERTS{alertname="AppFailing", alertstate="firing", app="/crash"}')
        self.assertEqual(self.query(
            'ALERTS{alertstate="firing", app!="/crash", '
            'subject!="app:/crash"}'), [])
        self.await_result('mesos_master_problems_by_severity_kind_subject'
                          '{subject="app:/crash"}')
        self.check_formats()
        self.check_rules_use_exported_series()
        self.check_every_panel_has_data()

    def check_series_of_workloads(self):
        web, job = '{app="/shop/web"}', '{job_name="report"}'
        for expression in (
                "marathon_app_instances_available%s == 2" % web,
                "marathon_app_failures_total%s == 0" % web,
                "mesos_tasks_containers%s == 2" % web,
                "mesos_tasks_memory_bytes%s > 1e5" % web,
                "mesos_tasks_memory_requested_bytes%s >= 32 * 2^20" % web,
                "chronos_job_runs_running%s == 1" % job,
                "mesos_tasks_containers%s == 1" % job,
                "marathon_haproxy_following_marathon == 1",
                "marathon_dns_apps == 2"):
            self.await_result(expression)

    def check_formats(self):
        for program in self.ports.keys() - {"haproxy"}:
            text = self.call(program, "GET", "/metrics", None, SCRAPER).text
            status, output = promtool("check", "metrics", text=text)
            self.assertIn(status, (0, LINT_ONLY), output)
            self.assertEqual(
                [line for line in output.splitlines() if NEW_NAME.match(line)],
                [])
            self.assertCountEqual(re.findall(r"^# HELP (\w+) +\S", text, re.M),
                                  re.findall(r"^# TYPE (\w+)", text, re.M))
        for program in ("marathon", "chronos"):
            self.assertIn("gauges", self.call(program, "GET", "/metrics").json)
            self.assertIn("# TYPE", self.call(
                program, "GET", "/metrics/prometheus").text)

    def check_rules_use_exported_series(self):
        exported = self.api("label/__name__/values")
        for group in self.api("rules")["groups"]:
            for rule in group["rules"]:
                self.assertNotEqual(rule["health"], "err", rule)
                # This cluster has no TLS; //prod/e2e/up checks those names.
                # //prod/e2e/marathon:snapshots_test checks those of backups.
                if rule["name"] in ("CertificateExpiresSoon",
                                    "VolumeBackupOverdue"):
                    continue
                names = re.findall(r"\b(?:mesos|marathon|chronos)_\w+",
                                   rule["query"])
                for before, choices, after in re.findall(
                        r'"(\w*)\(([\w|]+)\)(_\w+)"', rule["query"]):
                    names = [name for name in names if name != before]
                    names += [before + c + after for c in choices.split("|")]
                self.assertTrue(names or "up{" in rule["query"], rule)
                self.assertEqual(set(names).difference(exported), set())

    def check_every_panel_has_data(self):
        dashboard = json.loads((FILES / "dashboard.json").read_text())
        expressions = [target["expr"] for panel in dashboard["panels"]
                       for target in panel.get("targets", [])]
        for variable in dashboard["templating"]["list"]:
            if variable["type"] == "query":
                expressions.append(re.sub(r"label_values\((\w+), (\w+)\)",
                                          r'\1{\2!=""}', variable["query"]))
        self.assertGreater(len(expressions), 20)
        for expression in expressions:
            self.await_result(re.sub(
                r"\$\w+", ".+", expression.replace("$__rate_interval", "1m")))

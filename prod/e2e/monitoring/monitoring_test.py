"""The monitoring endpoints of real processes, and their reference pages."""

import os
import re
import unittest

from prod.e2e.harness.framework import get_json
from prod.e2e.images.single_agent import SingleAgent
from prod.e2e.monitoring import reference

LABEL = r'\w+="(?:\\.|[^"\\])*"'
SAMPLE = re.compile(r"([a-z_]\w*)(\{%s(?:,%s)*\})? (\S+)" % (LABEL, LABEL))


class MonitoringTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = SingleAgent()
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start("--launcher=posix")
        cls.cluster.run("exit 1")
        cls.programs = [cls.cluster.master, cls.cluster.address]

    def test_the_reference_is_current(self):
        for page in reference.PAGES:
            text = page.read_text()
            self.assertEqual(text, reference.regenerate(text, self.cluster),
                             "run ./dev docs")

    def test_every_metric_has_a_description_and_a_name_of_its_own(self):
        for address in self.programs:
            metrics = reference.metrics_of(address)
            self.assertEqual([m.name for m in metrics if not m.help], [])
            names = [m.prometheus_name for m in metrics]
            self.assertEqual([n for n in names if names.count(n) > 1], [])

    def test_prometheus_text_is_well_formed(self):
        for address in self.programs:
            series = []
            for line in reference.get_text(address, "/metrics").splitlines():
                if line.startswith("#"):
                    continue
                sample = SAMPLE.fullmatch(line)
                self.assertTrue(sample, line)
                float(sample[3])
                series.append(sample.group(1, 2))
            self.assertEqual(len(series), len(set(series)))
            self.assertIn(("mesos_system_cpus_total", None), series)

    def test_the_master_counts_what_happened(self):
        metrics = get_json(self.cluster.master, "/metrics/snapshot")
        framework = "master/frameworks/test/%s/" % self.cluster.framework.id
        for name in ("master/tasks_failed", "registrar/log/recovered",
                     framework + "tasks/terminal/task_failed",
                     framework + "operations/launch"):
            self.assertEqual(metrics[name], 1, name)
        for name in ("state_store_ms/count", "state_fetch_ms",
                     "registry_size_bytes"):
            self.assertGreater(metrics["registrar/" + name], 0, name)
        for name in ("event_queue_messages", "event_queue_dispatches",
                     "event_queue_http_requests", "slave_shutdowns_completed"):
            self.assertEqual(metrics["master/" + name], 0, name)
        self.assertGreater(metrics["allocator/mesos/allocation_runs"], 0)

    def test_system_statistics_are_those_of_the_machine(self):
        memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
        for address in self.programs:
            stats = get_json(address, "/system/stats.json")
            self.assertEqual(stats["mem_total_bytes"], memory)
            self.assertLess(stats["mem_free_bytes"], memory)
            self.assertGreaterEqual(stats["cpus_total"], 1)

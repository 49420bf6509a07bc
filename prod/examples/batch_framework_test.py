"""The example framework, against a real master and agent."""
import subprocess
import unittest

from prod.e2e.harness.harness import RUNFILES
from prod.e2e.tasks.task_cluster import TaskTest


class BatchFrameworkTest(TaskTest):
    def run_example(self, *flags):
        return subprocess.run(
            [RUNFILES / "prod/examples/batch_framework", self.master, *flags],
            capture_output=True, text=True, timeout=120)

    def test_runs_the_command_as_often_as_asked(self):
        done = self.run_example("--command=true", "--count=3")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(done.stdout.count("TASK_FINISHED"), 3)

    def test_reports_a_failed_task(self):
        done = self.run_example("--command=exit 7")
        self.assertEqual(done.returncode, 1)
        self.assertIn("task-0 failed", done.stderr)


if __name__ == "__main__":
    unittest.main()

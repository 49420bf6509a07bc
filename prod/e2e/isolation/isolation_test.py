"""Limits, usage and cleanup of tasks on a real agent."""
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import tempfile
import unittest

from prod.e2e.harness import rights
from prod.e2e.harness.framework import Framework, get_json
from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.local import cgroups, http_client, processes
from prod.local import cluster as local

MEGABYTE = 1 << 20
TERMINAL = ("TASK_FINISHED", "TASK_FAILED", "TASK_KILLED", "TASK_LOST",
            "TASK_ERROR", "TASK_DROPPED", "TASK_GONE")
USE_600_MB = "dd if=/dev/zero of=/dev/null bs=600M count=1"
# Leaves the session, loses its parent and drops the task's environment.
DAEMON = ("(setsid env -i /bin/sh -c 'echo $$ > daemon; exec sleep 1000' &); "
          "until [ -s daemon ]; do sleep 0.01; done; ")
AWAIT_GO = "until [ -e go ]; do sleep 0.02; done; "


class AgentTest(unittest.TestCase):
    """One master and one agent, which runs as USER with FLAGS."""

    USER = pwd.getpwuid(os.getuid()).pw_name
    FLAGS = ()

    @classmethod
    def setUpClass(cls):
        # Not below TEST_TMPDIR, which other users cannot reach.
        cls.folder = pathlib.Path(tempfile.mkdtemp(dir="/tmp"))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        for name in ("agent", "executor", "containerizer"):
            shutil.copy(RUNFILES / "prod" / ("mesos-" + name), cls.folder)
        shutil.chown(cls.folder, cls.USER)
        cls.folder.chmod(0o755)
        layout = local.Layout(masters=1, agents=0, base_port=free_base_port(4))
        cls.master = (HOST, layout.master_port(0))
        cls.address = (HOST, layout.agent_port(0))
        cluster = local.LocalCluster(cls.folder, None, layout)
        cluster.bin = RUNFILES / "prod"
        cls.addClassCleanup(cluster.down)
        cluster.start_master(0)
        cls.agent = processes.Process("agent", cls.folder / "agent")
        cls.addClassCleanup(cls.stop_agent)
        cls.start_agent()

    @classmethod
    def agent_command(cls, *flags):
        switch = []
        if pwd.getpwnam(cls.USER).pw_uid != os.getuid():
            switch = ["setpriv", "--reuid", cls.USER, "--regid", "nogroup",
                      "--clear-groups"]
        return switch + [
            str(cls.folder / "mesos-agent"), "--ip=" + HOST,
            "--port=%d" % cls.address[1], "--master=%s:%d" % cls.master,
            "--work_dir=%s/work" % cls.folder,
            "--runtime_dir=%s/run" % cls.folder,
            "--resources=cpus:8;mem:4096;disk:4096",
            "--registration_backoff_factor=10ms",
            "--executor_reregistration_timeout=15secs", *flags]

    @classmethod
    def start_agent(cls):
        cls.agent.start(cls.agent_command(*cls.FLAGS))

        def registered():
            if not cls.agent.running():
                raise AssertionError(cls.agent.log_tail())
            try:
                return get_json(cls.address,
                                "/metrics/snapshot")["slave/registered"]
            except OSError:
                return False
        await_true("the agent registers", registered)

    @classmethod
    def stop_agent(cls):
        cls.agent.signal(signal.SIGUSR1)
        try:
            await_true("the agent ends", lambda: not cls.agent.running())
            assert not cgroups.roots(cls.folder / "run"), "cgroups are left"
        finally:
            cls.agent.stop(0)
            cgroups.remove(cls.folder / "run")

    def setUp(self):
        self.subscribe(checkpoint=True)

    def subscribe(self, checkpoint):
        self.framework = Framework([self.master], self.id(),
                                   checkpoint=checkpoint)
        self.framework.info["user"] = self.USER
        self.framework.subscribe()
        self.addCleanup(self.framework.close)
        self.addCleanup(self.framework.call, {"type": "TEARDOWN"})

    def launch(self, name, command, disk=0, **fields):
        await_true("an offer", lambda: self.framework.offers)
        _, offer = self.framework.offers.popitem()
        amounts = {"cpus": 0.1, "mem": 32, **({"disk": disk} if disk else {})}
        task = {
            "name": name, "task_id": {"value": name},
            "agent_id": offer["agent_id"], "command": {"value": command},
            "resources": [
                {"name": kind, "type": "SCALAR", "scalar": {"value": value},
                 "allocation_info": {"role": "*"}}
                for kind, value in amounts.items()],
            **fields}
        self.assertEqual(202, self.framework.call({
            "type": "ACCEPT", "accept": {
                "offer_ids": [offer["id"]], "filters": {"refuse_seconds": 0},
                "operations": [{"type": "LAUNCH",
                                "launch": {"task_infos": [task]}}]}}))

    def end_of(self, name):
        def ends():
            return [s for s in self.framework.updates
                    if s["task_id"]["value"] == name and s["state"] in TERMINAL]
        await_true("%s ends" % name, ends)
        return ends()[0]

    def file(self, name, path):
        """A file in the task's sandbox, once that exists."""
        pattern = "work/slaves/*/frameworks/%s/executors/%s/runs/latest" % (
            self.framework.id, name)
        await_true("a sandbox", lambda: list(self.folder.glob(pattern)))
        return next(self.folder.glob(pattern)) / path

    def output_of(self, name, command, **fields):
        self.launch(name, command, **fields)
        end = self.end_of(name)
        self.assertEqual(end["state"], "TASK_FINISHED", end)
        return self.file(name, "stdout").read_text()

    def daemon_of(self, name):
        path = self.file(name, "daemon")
        await_true("the daemon starts",
                   lambda: path.exists() and path.read_text().endswith("\n"))
        return int(path.read_text())

    def assert_refused(self, name, reason, **fields):
        self.launch(name, "true", **fields)
        end = self.end_of(name)
        self.assertEqual((end["state"], end["reason"]),
                         ("TASK_FAILED", "REASON_CONTAINER_LAUNCH_FAILED"))
        self.assertIn(reason, end["message"])


class Tracking:
    """What holds with and without cgroups."""

    def test_a_daemon_ends_with_its_task(self):
        self.output_of("daemon", DAEMON + "true")
        self.assertIsNone(processes.start_time(self.daemon_of("daemon")))

    def test_a_restarted_agent_keeps_tasks_and_destroys_orphans(self):
        self.launch("kept", AWAIT_GO + "true")
        self.framework.await_state("kept", "TASK_RUNNING")
        kept = self.framework
        self.subscribe(checkpoint=False)
        kept.call({"type": "SUPPRESS"})
        await_true("an offer", lambda: self.decline(kept))
        self.launch("orphan", DAEMON + "trap '' TERM; sleep 1000")
        daemon = self.daemon_of("orphan")
        self.agent.signal(signal.SIGKILL)
        self.agent.stop(5)
        self.start_agent()
        await_true("the orphan ends", lambda: not processes.start_time(daemon))
        self.framework = kept
        self.file("kept", "go").touch()
        self.assertEqual(self.end_of("kept")["state"], "TASK_FINISHED")

    def decline(self, other):
        """Returns the other framework's offers; True once this one has one."""
        while other.offers:
            other.call({"type": "DECLINE", "decline": {
                "offer_ids": [{"value": other.offers.popitem()[0]}]}})
        return bool(self.framework.offers)

    def test_usage_is_reported(self):
        self.launch("busy", "head -c 2M /dev/urandom > file; "
                    "dd if=/dev/zero bs=20M count=1 | "
                    "while :; do :; done", disk=100)

        def statistics():
            for entry in get_json(self.address, "/monitor/statistics"):
                if entry["executor_id"] == "busy":
                    return entry["statistics"]
            return {}

        def all_used():
            now = statistics()
            return (now.get("cpus_user_time_secs", 0) > 0.1
                    and now["mem_rss_bytes"] > 20 * MEGABYTE
                    and now.get("disk_used_bytes", 0) >= 2 * MEGABYTE)
        await_true("usage shows", all_used)
        self.assertEqual(statistics()["mem_limit_bytes"], 64 * MEGABYTE)
        self.assertEqual(statistics()["disk_limit_bytes"], 100 * MEGABYTE)
        (listed,) = [c for c in get_json(self.address, "/containers")
                     if c["executor_id"] == "busy"]
        self.assertGreater(listed["statistics"]["cpus_user_time_secs"], 0.1)
        containers = http_client.call(self.address, "POST", "/api/v1", {
            "type": "GET_CONTAINERS"})["get_containers"]["containers"]
        (found,) = [c for c in containers
                    if c["container_id"]["value"] == listed["container_id"]]
        self.assertGreater(found["resource_statistics"]["mem_rss_bytes"],
                           20 * MEGABYTE)


@rights.needs("cgroups")
class CgroupsTest(Tracking, AgentTest):
    FLAGS = ("--isolation=cgroups/all,disk/du,posix/rlimits",
             "--enforce_container_disk_quota",
             "--container_disk_watch_interval=100ms")

    def test_a_task_over_its_memory_fails(self):
        # The shell survives the kill and would exit with 0.
        self.launch("greedy", USE_600_MB + "; true")
        end = self.end_of("greedy")
        self.assertEqual((end["state"], end["reason"]),
                         ("TASK_FAILED", "REASON_CONTAINER_LIMITATION_MEMORY"))
        self.assertRegex(end["message"],
                         r"Requested: 64MB Maximum Used: 6[45]MB")
        self.assertEqual(end["limitation"]["resources"][0]["name"], "mem")

    def test_a_limit_lets_a_task_exceed_its_request(self):
        self.output_of("burst", "dd if=/dev/zero of=/dev/null bs=100M count=1",
                       limits={"mem": {"value": 200}})

    def test_a_task_over_its_disk_fails(self):
        self.launch("full", "head -c 3M /dev/urandom > f; sleep 1000", disk=1)
        end = self.end_of("full")
        self.assertEqual((end["state"], end["reason"]),
                         ("TASK_FAILED", "REASON_CONTAINER_LIMITATION_DISK"))
        self.assertIn("exceeds quota (1MB)", end["message"])

    def test_rlimits_apply(self):
        self.assertEqual("50\n", self.output_of(
            "files", "ulimit -n", container={"type": "MESOS", "rlimit_info": {
                "rlimits": [{"type": "RLMT_NOFILE", "soft": 50, "hard": 50}]}}))


@rights.needs("mounts")
class NamespacesTest(AgentTest):
    FLAGS = ("--isolation=namespaces/pid,namespaces/ipc,linux/nnp,"
             "linux/capabilities",
             '--effective_capabilities={"capabilities":["KILL"]}',
             '--bounding_capabilities={"capabilities":["KILL","CHOWN"]}')
    SHOW = "grep -E 'CapEff|NoNewPrivs' /proc/self/status"

    @staticmethod
    def with_capability(name):
        return {"type": "MESOS", "linux_info": {
            "effective_capabilities": {"capabilities": [name]}}}

    def test_a_task_has_namespaces_of_its_own(self):
        links = ["/proc/self/ns/pid", "/proc/self/ns/ipc"]
        inside = self.output_of("ns", "readlink " + " ".join(links)).split()
        self.assertEqual(len(inside), 2)
        self.assertFalse(set(inside) & set(map(os.readlink, links)))

    def test_capabilities_stay_within_the_operators_bounds(self):
        self.assertEqual(self.output_of("default", self.SHOW),
                         "CapEff:\t0000000000000020\nNoNewPrivs:\t1\n")
        self.assertEqual(
            self.output_of("own", self.SHOW,
                           container=self.with_capability("CHOWN")),
            "CapEff:\t0000000000000001\nNoNewPrivs:\t1\n")
        self.assert_refused("more", "do not allow SYS_ADMIN",
                            container=self.with_capability("SYS_ADMIN"))


class NotRootTest(Tracking, AgentTest):
    USER = "nobody" if os.getuid() == 0 else AgentTest.USER
    FLAGS = ("--isolation=auto", "--container_disk_watch_interval=100ms")
    if os.getuid() != 0:
        # A desktop session may have been delegated cgroups.
        FLAGS += ("--launcher=posix",)

    def test_it_says_what_it_cannot_enforce(self):
        self.assertRegex(self.agent.log.read_text(),
                         "cannot provide cpu limits, memory limits.*"
                         "does not run as root")
        self.assert_refused("limit", "does not include cgroups/mem",
                            limits={"mem": {"value": 200}})
        self.assert_refused("name", "hostname: the agent does not run as root",
                            container={"type": "MESOS", "hostname": "x"})

    def test_flags_that_it_cannot_honour_keep_it_from_starting(self):
        for flag, message in (
                ("--isolation=namespaces/pid", "cannot enforce namespaces/pid"),
                ("--isolation=gpu/nvidia", "does not implement the isolator"),
                ("--cgroups_enable_cfs", "requires cgroups/cpu"),
                ('--bounding_capabilities={"capabilities":["CAP_X"]}',
                 "'CAP_X' is not a capability")):
            done = subprocess.run(self.agent_command(flag), timeout=60,
                                  capture_output=True, text=True)
            self.assertEqual(done.returncode, 1, flag)
            self.assertIn(message, done.stderr)


if __name__ == "__main__":
    unittest.main()

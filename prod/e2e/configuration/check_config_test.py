"""--check_config and --config_dir, on real files. Nothing is started."""
import re

from prod.e2e.configuration.daemons import DaemonTest
from prod.e2e.harness.harness import RUNFILES

ZK = b"zk://127.0.0.1:2181,127.0.0.2:2181/mesos"
FRAMEWORK = ("--master=127.0.0.1:1", "--http_address=127.0.0.1",
             "--hostname=h", "--work_dir=work")
LOCAL = ("--ip=127.0.0.1", "--hostname=h", "--work_dir=work")


class CheckConfigTest(DaemonTest):
    def check(self, program, *flags, code=0, **variables):
        return self.client_of(program).run(
            "--check_config", *flags, status=code, **variables)

    def config_dir_of_unit(self, program):
        """The unit's flag, with /etc moved into the test's directory."""
        unit = RUNFILES / f"prod/packaging/deb/systemd/{program}.service"
        flag = re.search(r"--config_dir=\S+", unit.read_text()).group()
        return flag.replace("/etc/", f"{self.directory}/etc/")

    def test_the_master_of_the_tutorial(self):
        zk = self.write("etc/mesos/zk", ZK + b"\n")
        for name, content in {
                "quorum": b"2\n", "ip": b"127.0.0.1\r\n",
                "hostname": b"\xef\xbb\xbfmaster1 \n", "work_dir": b"lib\n",
                "?no-root_submissions": b"", "quorum~": b"1\n",
                ".quorum.swp": b"\0\1", "quorum.dpkg-old": b"1\n"}.items():
            self.write("etc/mesos-master/" + name, content)
        done = self.check(
            "mesos-master", self.config_dir_of_unit("mesos-master"),
            "--port=6050", MESOS_cluster="c", MESOS_WORK_DIR="/unit")
        etc = self.directory / "etc/mesos-master"
        for line in (f"--zk={ZK.decode()}  ({zk})",
                     f"--quorum=2  ({etc}/quorum)",
                     f"--hostname=master1  ({etc}/hostname)",
                     f"--work_dir={self.directory}/lib  ({etc}/work_dir)",
                     f"--root_submissions=false  ({etc}/?no-root_submissions)",
                     "--port=6050  (command line)",
                     "--cluster=c  (MESOS_cluster)",
                     "--agent_ping_timeout=15secs  (default)",
                     f"skipped {etc}/quorum~"):
            self.assertIn(line, done.stdout.splitlines())
        self.assertIn("MESOS_WORK_DIR is ignored", done.stderr)
        self.assertFalse((self.directory / "lib").exists())

    def test_the_defaults_are_the_safe_values(self):
        master = f"--master={ZK.decode()}"
        for program, flags, defaults in (
                ("mesos-master", (*LOCAL, "--registry=in_memory"),
                 ("registry_max_agent_age=520weeks",
                  "block_cloud_metadata=true")),
                ("mesos-agent", (*LOCAL, master),
                 ("recovery_timeout=52weeks", "spare_host_udp_ports=true")),
                ("marathon", FRAMEWORK, ("failover_timeout=314496000",)),
                ("chronos", FRAMEWORK, ("failover_timeout=314496000",))):
            lines = self.check(program, *flags).stdout.splitlines()
            for default in defaults:
                self.assertIn(f"--{default}  (default)", lines)

    def test_a_setting_overrides_a_timer_that_an_earlier_init_wrote(self):
        self.write("etc/registry_max_agent_age", b"520weeks\n")
        self.write("keys/settings", b"master.registry_max_agent_age=4weeks\n"
                   b"master.block_cloud_metadata=false\n")
        done = self.check(
            "mesos-master", *LOCAL, "--registry=in_memory", "--config_dir=etc",
            QUORATE_SETTINGS=str(self.directory / "keys/settings"))
        self.assertIn("--registry_max_agent_age=4weeks ", done.stdout)
        self.assertIn("--block_cloud_metadata=false ", done.stdout)

    def test_the_switches_that_are_always_on_are_accepted(self):
        settings = str(self.directory / "keys/settings")
        for program, flags, name in (
                ("mesos-master", (*LOCAL, "--registry=in_memory"),
                 "master.keyed_secret_names"),
                ("marathon", FRAMEWORK, "marathon.strict_deployments"),
                ("marathon", FRAMEWORK, "marathon.literal_deployments")):
            flag = name.partition(".")[2]
            for value in "true", "false":
                self.write("keys/settings", f"{name}={value}\n".encode())
                given = f"--{flag}" if value == "true" else f"--no-{flag}"
                for done in (self.check(program, *flags, given), self.check(
                        program, *flags, QUORATE_SETTINGS=settings)):
                    self.assertEqual("always" in done.stderr, value == "false",
                                     done.stderr)

    def test_the_agent_of_the_tutorial_under_its_old_name(self):
        self.write("etc/mesos/zk", ZK.replace(b"//", b"//user:hunter2@"))
        for name, content in {
                "attributes/rack": b"r1\n", "attributes/zone": b"z1\r\n",
                "attributes/rack~": b"r0\n", "resources/cpus": b"1.5\n",
                "resources/ports": b"[80-80,1-1024]\n"}.items():
            self.write("etc/mesos-slave/" + name, content)
        done = self.check(
            "mesos-slave", self.config_dir_of_unit("mesos-agent"), *LOCAL)
        self.assertIn("--master=zk://user:****@127.0.0.1:2181", done.stdout)
        self.assertNotIn("hunter2", done.stdout + done.stderr)
        self.assertIn("--attributes=rack:r1;zone:z1  (", done.stdout)
        self.assertRegex(
            done.stdout, r"offers cpus:1.5;ports:\[1-1024\];mem:\d+;disk:\d+")
        self.assertFalse((self.directory / "work").exists())

    def test_mistakes_exit_with_1_and_name_their_place(self):
        self.write("typo/qourum", b"2")
        self.write("wide/cluster", "c".encode("utf-16"))
        self.write("open/?authenticate_agents", b"")
        self.write("nested/cluster/x", b"c")
        for flag, message in {
                "--config_dir=typo": "typo/qourum: unknown flag --qourum; did "
                                     "you mean --quorum?",
                "--config_dir=wide": "wide/cluster: the text is UTF-16",
                "--config_dir=open": "add --credentials",
                "--config_dir=nested": "nested/cluster: Is a directory",
                "--config_dir=none": "cannot read none: No such file",
                "--cluster=file:///dev/zero": "larger than 1048576 bytes",
                "--whitelist=none": "No such file",
                "--quorum=2": "needs --masters or --zk"}.items():
            with self.subTest(flag):
                done = self.check("mesos-master", *LOCAL, flag, code=1)
                self.assertIn(message, done.stderr)

    def test_incomplete_protection_is_refused_in_any_spelling(self):
        for variable, message in (
                ("MESOS_authenticate_http_readwrite", "add --credentials"),
                ("MESOS_acls", "MESOS_acls"),
                ("LIBPROCESS_SSL_ENABLED", "LIBPROCESS_SSL_ENABLED"),
                ("MESOS_CREDENTIALS", "MESOS_CREDENTIALS")):
            done = self.check("mesos-master", *LOCAL, code=1,
                              **{variable: "true"})
            self.assertIn(message, done.stderr)

    def test_warnings_about_addresses(self):
        self.assertEqual(self.check("mesos-master", *LOCAL).stderr, "")
        for program, flags in (("mesos-master", ()),
                               ("mesos-agent", ("--master=127.0.0.1:1",))):
            done = self.check(program, *LOCAL[1:], *flags,
                              LIBPROCESS_ADVERTISE_IP="127.0.0.2")
            self.assertRegex(done.stderr, r"0\.0\.0\.0:505. without authentic")
            self.assertIn("the loopback address 127.0.0.2", done.stderr)

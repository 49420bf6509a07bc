"""Tests what ./dev installs, fetches and runs, with stubs for commands."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

DEV = pathlib.Path(__file__).parent.parent / "dev"
STUBS = {
    "bin/id": "echo 0",
    "bin/dpkg-query": 'echo "installed $INSTALLED"',
    "bin/apt-get": 'echo "apt-get $*" >> calls',
    "bin/grep": """case $* in
        *os-release) echo "VERSION_CODENAME=$SYSTEM" | /bin/grep "$1" "$2" ;;
        *) exec /bin/grep "$@" ;;
    esac""",
    "bin/systemctl": """case $1 in
        show) ;;
        list-unit-files)
            echo "ssh.service enabled"; echo "$UNIT enabled"
            if grep -q 'install.* prometheus' calls; then
                echo "prometheus.service enabled"
                echo "of-a-dependency.socket enabled"
                echo "idle.service static"
            fi ;;
        *) echo "systemctl $*" >> calls ;;
    esac""",
    ".ci/lint/lint.sh": "true",
    ".devcontainer/enter.sh": 'echo "enter $*" >> calls',
    "prod/local/probe.sh": "true",
}


class DevTest(unittest.TestCase):
    def run_dev(self, installed="", unit="", command="fmt", stubs=None,
                system="bookworm", container="none"):
        """Returns the result, and the commands that changed the machine."""
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        files = {name: "#!/bin/sh\n%s\n" % text
                 for name, text in {**STUBS, **(stubs or {})}.items()}
        files["third_party/debian-packages.txt"] = (
            "lint prometheus a\nlint unbound b\nhosts mmdebstrap c\n"
            "library zlib1g-dev d\nbrowser chromium e\n")
        files["calls"] = ""
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
            (root / name).chmod(0o755)
        shutil.copytree(DEV.parent / ".ci/dev", root / ".ci/dev")
        done = subprocess.run(
            [shutil.copy(DEV, root), *command.split()],
            capture_output=True, text=True,
            cwd=root, env={"PATH": "%s/bin:%s" % (root, os.defpath),
                           "HOME": str(root), "INSTALLED": installed,
                           "UNIT": unit, "SYSTEM": system,
                           "QUORATE_CONTAINER": container,
                           "QUORATE_BAZEL": str(root / "bazel-4")})
        return done, (root / "calls").read_text().splitlines()


class ServicesTest(DevTest):
    def test_only_a_new_service_is_disabled(self):
        done, calls = self.run_dev("unbound", "unbound.service")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual([call for call in calls if "systemctl" in call],
                         ["systemctl disable --now of-a-dependency.socket "
                          "prometheus.service"])

    def test_a_service_that_was_set_up_by_hand_is_left_alone(self):
        done, calls = self.run_dev(unit="prometheus.service")
        self.assertEqual(calls, [])
        self.assertEqual(done.returncode, 1)
        self.assertIn("install the package yourself", done.stderr)

    def test_another_system_is_told_where_to_build(self):
        another = {"bin/apt-get": "case $* in *install*) exit 100; esac"}
        for command in "fmt", "package":
            done, _ = self.run_dev(command=command, stubs=another,
                                   system="noble")
            self.assertEqual(done.returncode, 1)
            self.assertIn("Install Docker or Podman", done.stderr)

    def test_only_other_systems_enter_the_container(self):
        for system, command, enters in (
                ("bookworm", "fmt", False), ("trixie", "fmt", False),
                ("trixie", "package", True), ("noble", "up --demo", True),
                ("noble", "help", False)):
            _, calls = self.run_dev(command=command, system=system,
                                    container="", stubs={"bin/podman": "true"})
            self.assertEqual("enter ./dev " + command in calls, enters, system)

    def test_the_container_gets_the_users_key_for_one_command(self):
        stubs = {"bin/podman": "true",
                 "bin/gpg": '[ "$3" != Mine ] || echo secret',
                 ".devcontainer/enter.sh":
                     'echo "$(cat "${2#*=}") $3 $4" >>calls'}
        for key, calls in ("Mine", ["secret ./dev release"]), ("Other", []):
            done, made = self.run_dev(
                command="release --key=" + key, stubs=stubs,
                system="trixie", container="")
            self.assertEqual(made, calls)
        self.assertIn("--quick-generate-key 'Other'", done.stderr)


class UpTest(DevTest):
    USER = {"bin/id": "echo 1000",
            "bin/sudo": 'WHO=root exec "$@"',
            "bin/apt-get": "echo apt-get >> calls",
            "bin/bazel": "echo the Bazel of the PATH >> calls",
            "bazel-4": 'echo "${WHO:-user} bazel $1" >> calls; echo bin',
            "bin/python3": 'shift 4; echo "${WHO:-user} $*" >> calls',
            "prod/local/probe.sh": """echo "${WHO:-user} probe" >> calls
                [ "$WHO" ] || { echo not root; exit 1; }"""}

    def up(self, **stubs):
        done, calls = self.run_dev(command="up --demo",
                                   stubs={**self.USER, **stubs})
        return done.stderr, calls

    def test_checks_come_first_and_only_the_cluster_is_roots(self):
        check = "root --for-user=1000:1000 up --demo"
        self.assertEqual(self.up()[1], [
            "user probe", "root probe", check, "apt-get", "apt-get", check,
            "user bazel build", "user bazel info",
            "root --for-user=1000:1000 --binaries=bin/prod up --demo"])

    def test_without_containers_the_cluster_is_the_users(self):
        said, calls = self.up(
            **{"prod/local/probe.sh": "echo no mounts; exit 1"})
        self.assertRegex(
            said, "(?s)without containers, because no mounts.*Installing")
        self.assertEqual(
            calls[-1],
            "user --obstacle=no mounts --binaries=bin/prod up --demo")

    def test_a_refusal_installs_nothing(self):
        self.assertEqual(self.up(**{"bin/python3": "exit 1"})[1],
                         ["user probe", "root probe"])


class SkipsTest(DevTest):
    def test_a_missing_right_is_named_and_the_summary_can_fail_the_run(self):
        done, calls = self.run_dev(
            "zlib1g-dev", command="test --strict-skips //a:b", stubs={
                "prod/local/probe.sh": "echo mounts: not root",
                "prod/e2e/harness/own_network.sh": "true",
                ".ci/lower_compilers.sh": "true",
                "bazel-4": '[ $1 != test ] || echo "$*" >> calls',
                "bin/python3": '[ $1 = -m ] || { echo $2 >> calls; exit 1; }'})
        self.assertIn("skipped:\nmounts: not root", done.stderr)
        self.assertIn("--test_env=QUORATE_MISSING_RIGHTS=", calls[-2])
        self.assertEqual(calls[-1], "--expected-skips=.ci/expected_skips.txt")
        self.assertEqual(done.returncode, 1)

    def test_a_program_that_gets_installed_is_no_missing_right(self):
        done, calls = self.run_dev(command="test //a:b", stubs={
            "prod/local/probe.sh":
                "grep -q install calls || echo cluster-network: no nft",
            "bin/python3": 'shift 2; echo "$*" >> calls; exit 1'})
        self.assertNotIn("skipped", done.stderr)
        self.assertEqual(calls[-1], "--list //a:b")


class DownloadsTest(DevTest):
    def run_tests(self, arguments: str, listed: str,
                  fetched: int = 0) -> tuple[int, list[str]]:
        """Returns the status, and the calls up to the start of the build."""
        done, calls = self.run_dev(
            "zlib1g-dev", command="test " + arguments, stubs={
                "bazel-4": "echo build >> calls; exit 9",
                "bin/python3": f"""shift 2; IFS='|'; echo "$*" >> calls
                    [ "$1" = --list ] || exit {fetched}
                    echo '{listed}'"""})
        return done.returncode, calls

    def test_a_slow_test_that_is_named_gets_its_downloads(self) -> None:
        _, calls = self.run_tests("//a:b", "package host\nhosts site image")
        self.assertEqual(calls[2], "--list|//a:b")
        self.assertRegex(calls[-3], "install .* mmdebstrap$")
        self.assertEqual(calls[-2:], ["host|site image", "build"])

    def test_each_tier_asks_for_its_own_tests(self) -> None:
        tiers = {"": "-slow,-full", "--full": "-slow", "--all": "-release",
                 "--release": "release"}
        for flag, tags in tiers.items():
            _, calls = self.run_tests(flag, "")
            self.assertEqual(
                calls[-2:],
                [f"--list|--test_tag_filters={tags}|//...", "build"])

    def test_only_the_quick_tier_needs_no_browser(self) -> None:
        for flags in "", "--full", "--all", "//a/...", "--nobuild_tests_only":
            _, calls = self.run_tests(flags, "")
            self.assertEqual("chromium" in str(calls), flags != "", flags)

    def test_a_wildcard_keeps_the_tests_of_the_full_tier(self) -> None:
        _, calls = self.run_tests("//a/...", "")
        self.assertEqual(calls[-2], "--list|//a/...|--test_tag_filters=-slow")

    def test_a_failed_download_prevents_the_build(self) -> None:
        status, calls = self.run_tests("//a:b", "package host", fetched=1)
        self.assertEqual((status, calls[-2:]), (1, ["--list|//a:b", "host"]))


class BuildTest(DevTest):
    def test_it_prints_the_copies(self):
        done, _ = self.run_dev("zlib1g-dev", command="build", stubs={
            "out/prod/b": "", "out/prod/a": "",
            "bazel-4": """case $1 in
                info) echo out ;;
                query) echo //prod:b; echo //prod:a ;;
            esac"""})
        self.assertEqual((done.returncode, done.stdout),
                         (0, "dist/bin/a\ndist/bin/b\n"), done.stderr)


class HuntTest(DevTest):
    def flags(self, arguments, changes=""):
        """Returns the flags that the simulator gets."""
        done, _ = self.run_dev("zlib1g-dev", command=arguments, stubs={
            "bin/git": f"""case $2 in
                --short*) echo abc ;;
                --quiet) [ -z '{changes}' ] ;;
                *) echo {changes} ;;
            esac""",
            "bin/python3": "echo //a:sim",
            "bazel-4": '[ $1 != info ] || echo out',
            "out/a/sim": 'echo "$@"'})
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.strip()

    def test_defaults_yield_to_the_users_flags(self):
        self.assertEqual(self.flags("hunt"),
                         "--commit=abc --hunt=.cache/hunt.tsv --minutes=10")
        given = "--commit=x --hunt=a --seeds=3"
        self.assertEqual(self.flags("hunt " + given), given)

    def test_uncommitted_changes_are_another_commit(self):
        self.assertEqual(
            len({self.flags("hunt", each) for each in ("", "a", "b")}), 3)

    def test_the_report_takes_files(self):
        self.assertEqual(self.flags("hunt --report"),
                         "--commit=abc --report=.cache/hunt.tsv")
        self.assertEqual(self.flags("hunt --report a --shrink_seconds 5 b"),
                         "--commit=abc --shrink_seconds 5 --report=a,b")


if __name__ == "__main__":
    unittest.main()

"""Tests what ./dev installs and fetches, with stubs for other commands."""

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
    "bin/systemctl": """case $1 in
        show) ;;
        cat) [ "$2" = "$UNIT" ] ;;
        *) echo "systemctl $*" >> calls ;;
    esac""",
    ".ci/lint/lint.sh": "true",
}


class DevTest(unittest.TestCase):
    def run_dev(self, installed="", unit="", command="fmt", stubs=None):
        """Returns the result, and the commands that changed the machine."""
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        files = {name: "#!/bin/sh\n%s\n" % text
                 for name, text in {**STUBS, **(stubs or {})}.items()}
        files["third_party/debian-packages.txt"] = (
            "lint prometheus a\nlint unbound b\nhosts mmdebstrap c\n"
            "library zlib1g-dev d\n")
        files["calls"] = ""
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
            (root / name).chmod(0o755)
        done = subprocess.run(
            [shutil.copy(DEV, root), *command.split()],
            capture_output=True, text=True,
            cwd=root, env={"PATH": "%s/bin:%s" % (root, os.defpath),
                           "HOME": str(root), "INSTALLED": installed,
                           "UNIT": unit})
        return done, (root / "calls").read_text().splitlines()


class ServicesTest(DevTest):
    def test_only_a_new_service_is_disabled(self):
        done, calls = self.run_dev("unbound", "unbound.service")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual([call for call in calls if "systemctl" in call],
                         ["systemctl disable --now prometheus.service"])

    def test_a_service_that_was_set_up_by_hand_is_left_alone(self):
        done, calls = self.run_dev(unit="prometheus.service")
        self.assertEqual(calls, [])
        self.assertEqual(done.returncode, 1)
        self.assertIn("install the package yourself", done.stderr)

    def test_another_system_is_told_where_to_build(self):
        another = {"bin/grep": "exit 1",  # Of /etc/os-release.
                   "bin/apt-get": "case $* in *install*) exit 100; esac"}
        for command in "fmt", "package":
            done, _ = self.run_dev(command=command, stubs=another)
            self.assertEqual(done.returncode, 1)
            self.assertIn("Run ./dev in Debian 12", done.stderr)


class DownloadsTest(DevTest):
    def run_tests(self, arguments: str, listed: str,
                  fetched: int = 0) -> tuple[int, list[str]]:
        """Returns the status, and the calls up to the start of the build."""
        done, calls = self.run_dev(
            "zlib1g-dev", command="test " + arguments, stubs={
                "bin/bazel": "echo build >> calls; exit 9",
                "bin/python3": f"""shift 2; IFS='|'; echo "$*" >> calls
                    [ "$1" = --list ] || exit {fetched}
                    echo '{listed}'"""})
        return done.returncode, calls

    def test_a_slow_test_that_is_named_gets_its_downloads(self) -> None:
        _, calls = self.run_tests("//a:b", "package host\nhosts site image")
        self.assertEqual(calls[0], "--list|//a:b")
        self.assertRegex(calls[-3], "install .* mmdebstrap$")
        self.assertEqual(calls[-2:], ["host|site image", "build"])

    def test_each_tier_asks_for_its_own_tests(self) -> None:
        tiers = {"": "-slow", "--all": "-release", "--release": "release"}
        for flag, tags in tiers.items():
            _, calls = self.run_tests(flag, "")
            self.assertEqual(
                calls[-2:],
                [f"--list|--test_tag_filters={tags}|//...", "build"])

    def test_a_failed_download_prevents_the_build(self) -> None:
        self.assertEqual(self.run_tests("//a:b", "package host", fetched=1),
                         (1, ["--list|//a:b", "host"]))


if __name__ == "__main__":
    unittest.main()

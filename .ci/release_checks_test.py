import contextlib
import pathlib
import subprocess
import tempfile
import unittest

import release_checks

# Stands in for Bazel too. A target passes if a file has its name.
DEV = """#!/bin/bash
[ $1 != query ] || exec echo //:dev //:fix
echo "$*" >>.cache/calls
[ $1 != chaos ] || kill $PPID
if [ $1 = hunt ]; then
  [ ! -e fix ] ||
    printf 'c\\tS\\t%s\\t%s\\t\\n' 1 passed 2 stuck 3 crash >>${3#*=}
  exit 1
fi
for label in "${@:3}"; do
  [ ! -e "${label#//:}" ] || echo '{"id": {"testSummary": {"label": "'$label'"\
}}, "testSummary": {"overallStatus": "PASSED"}}'
done >.cache/test-events.json
"""


class RoundTest(unittest.TestCase):
    def commit(self, script):
        subprocess.check_call(["sh", "-ec", script + """; git add .
            git -c user.name=a -c user.email=a@b commit -qm a"""])

    def expect(self, names, status, *calls):
        log = pathlib.Path(".cache/calls")
        log.write_text("")
        self.assertEqual(release_checks.main(names.split()), status)
        self.assertRegex(log.read_text(), "^%s$" % "\n".join(calls))

    def setUp(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(contextlib.chdir(directory))
        release_checks.BAZEL = "./dev"
        pathlib.Path("dev").write_text(DEV)
        self.commit("""git init -q; chmod +x dev
            mkdir -p core/base/build .cache
            echo .cache >.gitignore; echo '"1.0"' >core/base/build/release.h""")

    def test_a_hunt_passes_once_its_failures_are_listed(self):
        self.expect("hunt", 1, "hunt --minutes=30 .*")  # It does not build.
        self.commit("touch fix")
        self.expect("hunt", 1, "hunt --minutes=30 .*")
        self.commit("mkdir scenarios; echo S 2 a=1 >scenarios/seeds.txt")
        self.expect("hunt", 1)
        self.commit("echo S 3 >scenarios/open_seeds.txt")
        self.expect("hunt", 0)
        next(pathlib.Path(".cache").rglob("hunt.tsv")).unlink()
        self.expect("hunt", 0, "hunt --minutes=30 .*")

    def test_only_what_has_not_passed_is_repeated(self):
        self.expect("chaos lint", 1, "chaos .*")  # It is interrupted.
        names, default = "lint all default", "test --full --strict-skips"
        self.expect(names, 1, "lint", "test --all //:dev //:fix", default)
        self.expect("sanitized-tests --only=dev", 1, "test [^ ]+ //:dev")
        pathlib.Path("fix").touch()
        self.assertRaisesRegex(SystemExit, "git status", self.expect, names, 1)
        self.commit("true")
        self.expect(names, 0, "test --all //:fix", default)
        self.expect(names, 0)
        self.expect("--list", 1)

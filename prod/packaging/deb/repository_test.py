"""apt accepts the repository, and a refused change leaves it as it was."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

from prod.packaging.deb import repository, testing


class RepositoryTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.directory.chmod(0o755)  # apt reads as a user of its own.
        self.place = self.directory / "repository"
        self.key = self.enterContext(testing.signing_key())

    def publish(self, version, content=b"", key=None):
        package = testing.stand_in_package(self.directory, "sample", version,
                                           {"usr/share/sample": content})
        repository.publish([package], self.place, key or self.key)

    def apt(self, *arguments):
        root = self.directory / "host"
        for path in "etc/apt", "var/lib/apt/lists/partial", "var/cache/apt":
            (root / path).mkdir(parents=True, exist_ok=True)
        (root / "etc/apt/sources.list").write_text(
            "deb [signed-by=%s] file:%s ./\n"
            % (self.place / repository.PUBLIC_KEY, self.place))
        (root / "apt.conf").write_text('Dir "%s";\n' % root)
        return subprocess.run(
            ["apt-get", *arguments], cwd=root, capture_output=True, text=True,
            env={"PATH": "/usr/bin", "APT_CONFIG": str(root / "apt.conf")})

    def contents(self):
        return {file: file.is_file() and file.read_bytes()
                for file in self.place.rglob("*")}

    def test_earlier_versions_stay_available(self):
        for version in "1", "2", "2":
            self.publish(version)
        for arguments in (["update"], ["download", "sample"],
                          ["download", "sample=1"]):
            done = self.apt(*arguments)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertCountEqual(
            [file.name for file in self.directory.glob("host/*.deb")],
            ["sample_1_all.deb", "sample_2_all.deb"])

    def test_an_update_during_a_change_sees_the_earlier_state(self):
        self.publish("1")
        earlier = (self.place / "InRelease").read_bytes()
        self.publish("2")
        (self.place / "InRelease").write_bytes(earlier)
        for arguments in ["update"], ["download", "sample=1"]:
            done = self.apt(*arguments)
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_apt_refuses_a_changed_index(self):
        self.publish("1")
        index = self.place / "Packages"
        index.write_text(index.read_text().replace("Version: 1", "Version: 9"))
        self.assertIn("Hash Sum mismatch", self.apt("update").stderr)

    def test_a_refused_change_leaves_no_trace(self):
        self.publish("1")
        before = self.contents()
        with self.assertRaisesRegex(repository.RepositoryError, "--rebuild"):
            self.publish("1", b"other")
        with self.assertRaisesRegex(repository.RepositoryError, "gpg failed"):
            self.publish("2", key="0" * 40)
        self.assertEqual(self.contents(), before)

    def test_a_missing_key_is_reported_before_the_build(self):
        for flags, message in (
                (["--repository"], "needs --key"),
                (["--repository", "--key=nobody"], "no valid signing key"),
                (["--key=" + self.key], "add --repository")):
            done = subprocess.run(
                [sys.executable, "-m", "prod.packaging.deb.build", *flags],
                capture_output=True, text=True)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(message, done.stderr)

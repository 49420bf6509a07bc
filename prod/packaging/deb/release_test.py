"""The directory of a release, made from stand-ins for two architectures."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from prod.packaging.deb import release, repository, testing

CONTROL = """\
Package: quorate
Version: %s
Architecture: %s
Maintainer: Nobody <nobody@example.invalid>
Description: stands for the real package
"""


def run(*argv, **options):
    return subprocess.run(argv, capture_output=True, text=True, **options)


class ReleaseTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.directory.chmod(0o755)  # apt reads as a user of its own.
        self.place = self.directory / "release"
        self.key = self.enterContext(testing.signing_key())

    def packed(self, number, architecture, content):
        output = pathlib.Path(tempfile.mkdtemp(dir=self.directory))
        (output / "tree/DEBIAN").mkdir(0o755, parents=True)
        (output / "tree/DEBIAN/control").write_text(
            CONTROL % (number, architecture))
        files = [output / name for name in (
            f"quorate_{number}_{architecture}.deb",
            f"quorate-{number}-linux-{architecture}.tar.gz",
            f"quorate-{number}-image.tar")]
        for file in *files, output / "tree/content":
            file.write_text(architecture + content)
        run("dpkg-deb", "--build", output / "tree", files[0], check=True)
        # The two builds of this package need not have the same bytes.
        return [*files, testing.stand_in_package(
            output, "quorate-all", number, {"built": architecture.encode()})]

    def assemble(self, number, content=""):
        release.assemble({name: self.packed(number, name, content)
                          for name in ("amd64", "arm64")}, self.place, self.key)

    def test_apt_finds_the_packages_of_its_architecture(self):
        self.assemble("1")
        for name in "amd64", "arm64":
            root = self.directory / name
            for path in "etc/apt", "var/lib/apt/lists/partial", "var/cache/apt":
                (root / path).mkdir(parents=True)
            (root / "etc/apt/sources.list").write_text(
                "deb [signed-by=%s] file:%s ./\n"
                % (self.place / repository.PUBLIC_KEY, self.place))
            (root / "apt.conf").write_text(
                f'Dir "{root}"; APT::Architecture "{name}";\n')
            for arguments in ["update"], ["download", "quorate", "quorate-all"]:
                done = run("apt-get", *arguments, cwd=root, env={
                    "PATH": "/usr/bin", "APT_CONFIG": str(root / "apt.conf")})
                self.assertEqual(done.returncode, 0, done.stderr)
            self.assertCountEqual(
                [file.name for file in root.glob("*.deb")],
                [f"quorate_1_{name}.deb", "quorate-all_1_all.deb"])

    def test_signed_checksums_cover_every_release(self):
        self.assemble("1")
        self.assemble("2")
        done = run("gpgv", "--keyring", "./quorate.gpg", "SHA256SUMS.asc",
                   "SHA256SUMS", cwd=self.place)
        self.assertEqual(done.returncode, 0, done.stderr)
        checked = run("sha256sum", "--check", "SHA256SUMS", cwd=self.place)
        self.assertEqual(checked.returncode, 0, checked.stdout)
        for name in ("install.sh", "quorate-1-image-amd64.tar",
                     "quorate-2-image-arm64.tar", "pool/quorate_1_arm64.deb",
                     "quorate-2-linux-arm64.tar.gz"):
            self.assertIn(name + ": OK", checked.stdout)

    def test_a_released_version_is_never_replaced(self):
        def contents():
            return {file: file.is_file() and file.read_bytes()
                    for file in self.place.rglob("*")}

        self.assemble("1")
        before = contents()
        with self.assertRaisesRegex(repository.RepositoryError, "--rebuild"):
            self.assemble("1", "other")
        self.assertEqual(contents(), before)

    def test_mistakes_are_reported_before_the_build(self):
        def check(key):
            return run(sys.executable, "-m", "prod.packaging.deb.release",
                       "--native-only", "--key=" + key, cwd=self.directory,
                       env={**os.environ, "PYTHONPATH": os.getcwd()})

        run("git", "init", cwd=self.directory, check=True)
        self.assertEqual(check(self.key).returncode, 0)
        self.assertIn("no valid signing key", check("nobody").stderr)
        (self.directory / "uncommitted").touch()
        self.assertIn("git status", check(self.key).stderr)


class RecommendationsTest(unittest.TestCase):
    def test_wireguards_tools_bring_no_kernel(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        control = pathlib.Path("prod/packaging/deb/debian/control").read_text()
        ours = re.findall(r"^(?:Recommends|Provides): .*\n",
                          control.split("\n\n")[1], re.M)
        packages = [
            testing.stand_in_package(root, name, "1", fields=fields)
            for name, fields in (
                ("quorate", "".join(ours)),
                ("kernel", "Provides: wireguard-modules\n"),
                ("wireguard-tools", "Recommends: wireguard-modules | "
                 "wireguard-dkms (>= 0.0.20191219)\n"))]
        plan = run("apt-get", "-s", "install", "--install-recommends",
                   "quorate", f"-oDir={root}", "-oDir::State::status=/dev/null",
                   *(f"--with-source={each}" for each in packages))
        self.assertCountEqual(re.findall(r"^Inst (\S+)", plan.stdout, re.M),
                              ["quorate", "wireguard-tools"], plan.stderr)

"""install.sh below a directory of the test's, and the programs that it places.

//prod/e2e/packages has the same on hosts with systemd.
"""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from prod.packaging.deb import libraries, programs, stage, testing

[PREVIOUS] = re.findall(r'kPreviousRelease\[\] = "(.*)"',
                        pathlib.Path("core/base/build/release.h").read_text())
ADVICE = f"Upgrade every host to Quorate {PREVIOUS} first, or stop"


class TarballTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        output = pathlib.Path(
            cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.build = testing.Build(output)
        subprocess.run(["tar", "-xf", cls.build.tarball], cwd=output,
                       check=True)
        cls.unpacked = output / ("quorate-" + cls.build.version.number)

    def setUp(self):
        self.directory = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.root = self.directory / "root"
        self.prefix = self.root / "usr/local"

    def run_script(self, *flags, status=0, place=None):
        done = subprocess.run(
            [(place or self.unpacked) / "install.sh", *flags], text=True,
            capture_output=True,
            env={"PATH": "%s:%s" % (self.directory, os.defpath),
                 "DESTDIR": str(self.root)})
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr

    def stub(self, command, output):
        (self.directory / command).write_text("#!/bin/sh\necho '%s'\n" % output)
        (self.directory / command).chmod(0o755)

    def stub_systemd(self, running):
        """Only the unit `running` is active."""
        (self.root / "run/systemd/system").mkdir(parents=True, exist_ok=True)
        systemctl = self.directory / "systemctl"
        systemctl.write_text(
            f'#!/bin/sh\n[ "$*" = "--quiet is-active {running}" ]\n')
        systemctl.chmod(0o755)

    def files(self):
        return {path for path in self.root.rglob("*")
                if path.is_symlink() or path.is_file()}

    def test_programs_use_their_own_libraries_and_know_their_version(self):
        self.run_script()
        listed = self.prefix / "share/doc/quorate/bundled/versions"
        self.assertIn("\nlibprotobuf", listed.read_text())
        for program in programs.PROGRAMS:
            with self.subTest(program.name):
                file = self.prefix / "libexec/quorate" / program.name
                self.assertRegex(
                    subprocess.check_output([file, "--version"], env={},
                                            stdin=subprocess.DEVNULL).decode(),
                    r"\A%s (1\.12\.0( \(1{40}\))?|\(Quorate %s\))\n\Z"
                    % (program.name, self.build.release))
                for name, path in libraries.loaded_by(file).items():
                    ours = path.resolve().is_relative_to(self.prefix)
                    if name.startswith(("libabsl", "libglog", "libprotobuf")):
                        self.assertTrue(ours, path)
                    if name.startswith(("libc.", "libcrypto", "libssl")):
                        self.assertFalse(ours, path)

    def test_upgrade_repeat_and_uninstall(self):
        earlier = self.unpacked / "usr/local/lib/quorate/libearlier.so"
        earlier.touch()
        self.run_script()
        earlier.unlink()
        edited = self.root / "etc/default/mesos"
        edited.write_text("edited")
        master = self.prefix / "libexec/quorate/mesos-master"
        master.write_text("an earlier version")

        self.run_script()
        self.assertFalse((self.prefix / "lib/quorate/libearlier.so").exists())
        subprocess.check_call([self.prefix / "sbin/mesos-master", "--version"])
        inode = master.stat().st_ino
        self.run_script()
        self.assertEqual(master.stat().st_ino, inode)

        settings = self.files() - set(self.prefix.rglob("*"))
        self.run_script("--uninstall", place=self.prefix / "share/quorate")
        self.assertEqual(self.files(), settings)
        self.assertEqual(list(self.prefix.rglob("quorate*")), [])
        self.assertEqual(edited.read_text(), "edited")

    def test_the_files_of_other_software_stay(self):
        master = stage.new_file(self.prefix / "sbin/mesos-master")
        master.write_text("Apache Mesos")
        self.assertIn(str(master), self.run_script(status=1))
        self.assertEqual(self.files(), {master})
        moved = master.rename(master.with_suffix(".new"))
        self.run_script()
        self.run_script("--uninstall")
        self.assertEqual(moved.read_text(), "Apache Mesos")

    def test_an_unsuitable_system_is_left_unchanged(self):
        self.stub("ldd", "\tlibarchive.so.13 => not found")
        for glibc, message in (("glibc 2.4", "this system has glibc 2.4"),
                               ("glibc 2.35", "needs glibc 2.36 or later"),
                               ("glibc 2.41", "libarchive.so.13")):
            self.stub("getconf", glibc)
            self.assertIn(message, self.run_script(status=1))
        self.assertIn("not installed", self.run_script("--uninstall", status=1))
        self.assertFalse(self.root.exists())
        (self.root / "usr/libexec/quorate").mkdir(parents=True)
        self.assertIn("Debian packages", self.run_script(status=1))

    def test_an_old_release_is_replaced_only_while_it_is_stopped(self):
        self.run_script()
        fetcher = self.prefix / "libexec/quorate/mesos-fetcher"
        for release, running, is_refused in (
                ("3.4.0", "marathon", True), ("3.2.0", "marathon-dns", True),
                ("3.4.0", "nothing", False),
                (PREVIOUS + ".0", "marathon", False),
                ("10.0.0", "marathon", False)):
            with self.subTest(release=release, running=running):
                old = f"#!/bin/sh\necho 'mesos-fetcher (Quorate {release})'\n"
                fetcher.write_text(old)
                self.stub_systemd(running)
                message = self.run_script(status=int(is_refused))
                self.assertEqual(fetcher.read_bytes() == old.encode(),
                                 is_refused)
                if is_refused:
                    self.assertIn(ADVICE, message)
                    self.assertIn(f"'systemctl stop {running}'", message)

    def test_an_old_package_is_replaced_only_while_it_is_stopped(self):
        for package, version, running, is_refused in (
                ("quorate", "3.4.0+git1.abc", "mesos-agent", True),
                ("quorate", "1.12.0+git1.abc", "mesos-master", True),
                ("quorate-marathon", "3.2.0", "marathon", True),
                ("quorate-marathon", "3.2.0", "mesos-master", False),
                ("quorate", "3.4.0", "nothing", False),
                ("quorate", PREVIOUS + ".0", "mesos-master", False)):
            with self.subTest(package, version=version, running=running):
                self.stub_systemd(running)
                done = subprocess.run(
                    ["sh", "prod/packaging/deb/debian/quorate.preinst",
                     "upgrade",
                     version], text=True, capture_output=True,
                    env={"PATH": "%s:%s" % (self.directory, os.defpath),
                         "DPKG_ROOT": str(self.root),
                         "DPKG_MAINTSCRIPT_PACKAGE": package})
                self.assertEqual(done.returncode, is_refused, done.stderr)
                self.assertEqual(ADVICE in done.stderr, is_refused)

    def test_each_package_with_programs_has_the_preinst(self):
        checked = {package.name.partition("_")[0]
                   for package in self.build.packages
                   if b"is-active" in subprocess.run(
                       ["dpkg-deb", "--info", package, "preinst"],
                       capture_output=True).stdout}
        self.assertEqual(checked, {each.package for each in programs.PROGRAMS})

    def test_the_debian_package_is_refused_while_the_tarball_is_installed(self):
        def preinst():
            return subprocess.run(
                ["sh", "prod/packaging/deb/debian/quorate.preinst", "install"],
                text=True,
                env={"DPKG_ROOT": str(self.root)}, capture_output=True)

        self.run_script()
        refused = preinst()
        self.assertEqual(refused.returncode, 1)
        self.assertIn("install.sh --uninstall", refused.stderr)
        self.run_script("--uninstall")
        self.assertEqual(preinst().returncode, 0)

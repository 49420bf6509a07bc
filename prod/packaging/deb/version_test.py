"""Versions of packages order as their commits do."""

import os
import pathlib
import subprocess
import tempfile
import unittest
from unittest import mock

from prod.packaging.deb import version


class VersionTest(unittest.TestCase):
    def setUp(self):
        self.source = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(
            mock.patch.dict(os.environ, SOURCE_DATE_EPOCH="1800000500"))

    def git(self, *arguments, seconds=0):
        return subprocess.check_output(
            ["git", "-c", "user.name=a", "-c", "user.email=a@b.c", *arguments],
            cwd=self.source, text=True,
            env={"PATH": "/usr/bin", "GIT_COMMITTER_DATE": "@%d +0200"
                 % (1800000000 + seconds)}).strip()

    def commit(self, seconds):
        self.git("init", "--quiet")
        self.git("commit", "--allow-empty", "-mx", seconds=seconds)
        return self.git("rev-parse", "HEAD")

    def version(self):
        return version.of_source(self.source, "1.2.0")

    def test_outside_git(self):
        self.assertEqual(self.version(),
                         version.Version("1.2.0", "", 1800000500))

    def test_a_commit_gives_its_time_and_hash(self):
        sha = self.commit(0)
        self.assertEqual(self.version(), version.Version(
            "1.2.0+git20270115080000." + sha[:7], sha, 1800000000))

    def test_each_later_build_is_an_upgrade(self):
        self.commit(0)
        self.git("tag", "v1.2.0")
        numbers = [self.version().number]
        self.assertEqual(numbers, ["1.2.0"])
        sha = self.commit(1)
        numbers.append(self.version().number)
        (self.source / "new").touch()
        self.assertEqual(self.version().git_sha, sha + "-dirty")
        numbers.append(self.version().number)
        self.git("add", "new")
        self.commit(501)
        numbers += [self.version().number, "1.2.1"]
        for earlier, later in zip(numbers, numbers[1:]):
            subprocess.run(["dpkg", "--compare-versions", earlier, "lt", later],
                           check=True)

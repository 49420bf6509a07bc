"""Tests what is downloaded for whom, with a stub for Bazel and no network."""

import contextlib
import io
import json
import os
import pathlib
import tempfile
import unittest
from unittest import mock

from prod.e2e.cgroup_v2 import virtual_machine
from prod.e2e.packages import cache, debian_trees, downloads


class CacheTest(unittest.TestCase):
    def setUp(self) -> None:
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.object(cache, "ROOT", root))
        self.enterContext(mock.patch.dict(os.environ, clear=True))

    def download(self, make: cache.Maker = pathlib.Path.touch) -> pathlib.Path:
        return cache.download("site image", "entry", "an image", make)

    def test_a_test_gets_only_what_it_declares_from_a_warm_cache(self) -> None:
        entry = self.download()  # A program that is no test declares nothing.
        os.environ["TEST_TARGET"] = "//a:test"
        with self.assertRaisesRegex(AssertionError, '//a:test.*"site image"'):
            self.download()
        os.environ["QUORATE_DOWNLOADS"] = "host,site images"
        self.assertRaises(cache.UndeclaredError, self.download)
        os.environ["QUORATE_DOWNLOADS"] = "host,site image"
        self.assertEqual(self.download(), entry)

    def test_a_failure_has_the_remedy_and_leaves_nothing(self) -> None:
        fail = mock.Mock(side_effect=FileNotFoundError("no debootstrap"))
        with self.assertRaisesRegex(cache.DownloadError, "access to Debian"):
            self.download(fail)
        os.environ.update(TEST_TARGET="//a:b", QUORATE_DOWNLOADS="site image")
        with self.assertRaisesRegex(cache.DownloadError, "./dev test //a:b"):
            self.download(fail)
        self.assertEqual(list(cache.ROOT.iterdir()), [])


class DownloadsTest(unittest.TestCase):
    def setUp(self) -> None:
        patch = self.enterContext
        patch(mock.patch.dict(os.environ, clear=True))
        self.entry = patch(mock.patch.object(
            cache, "entry", side_effect=lambda name, _: pathlib.Path(name)))
        self.why_no_hosts = patch(mock.patch.object(
            debian_trees, "why_no_hosts", return_value=""))
        self.machine = patch(mock.patch("platform.machine",
                                        return_value="x86_64"))
        patch(mock.patch.object(
            virtual_machine, "_run", return_value="Depends: linux-image-6"))

    def listed(self, *names: str) -> list[str]:
        """The output of --list for tests that declare one name each."""
        def bazel(argv: list[str], **_: object) -> int:
            events = [{"configured": {"tag": ["slow", "downloads:" + name]}}
                      for name in names]
            pathlib.Path(argv[-1].partition("=")[2]).write_text(
                "\n".join(map(json.dumps, [{}, {"configured": {}}, *events])))
            return 0

        with mock.patch("subprocess.call", bazel), \
                contextlib.redirect_stdout(io.StringIO()) as output:
            downloads.main(["--list", "--test_arg=-k", "//a:all"])
        return output.getvalue().splitlines()

    def test_each_download_needs_exactly_its_own_name(self) -> None:
        os.environ["TEST_TARGET"] = "//a:test"
        for name, download in downloads.DOWNLOADS.items():
            with self.subTest(name):
                os.environ["QUORATE_DOWNLOADS"] = name
                download.fetch()
                os.environ["QUORATE_DOWNLOADS"] = ",".join(
                    downloads.DOWNLOADS.keys() - {name})
                self.assertRaises(cache.UndeclaredError, download.fetch)

    def test_the_selected_tests_decide(self) -> None:
        self.assertEqual(self.listed(), [])
        self.assertEqual(self.listed("builds", "site image", "builds"),
                         ["package builds", "hosts site image"])

    def test_nothing_is_fetched_for_a_test_that_is_skipped(self) -> None:
        self.machine.return_value = "aarch64"
        self.assertEqual(self.listed("kernel", "vmlinuz"), [])
        self.machine.return_value = "x86_64"
        self.why_no_hosts.return_value = "test hosts need root"
        self.assertEqual(self.listed(*downloads.DOWNLOADS), ["vm vmlinuz"])

    def test_an_unknown_name_is_refused(self) -> None:
        with self.assertRaisesRegex(SystemExit, "no download 'hots'"):
            self.listed("hots")

    def test_the_first_failure_ends_the_program(self) -> None:
        self.entry.side_effect = cache.DownloadError("no mirror")
        with self.assertRaisesRegex(SystemExit, "no mirror"):
            downloads.main(["--all"])
        self.entry.assert_called_once()


if __name__ == "__main__":
    unittest.main()

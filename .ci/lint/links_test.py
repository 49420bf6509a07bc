"""The link check reports broken links and accepts working ones."""

import pathlib
import tempfile
import unittest

import links


class LinksTest(unittest.TestCase):
    def broken(self, text):
        with tempfile.TemporaryDirectory() as name:
            folder = pathlib.Path(name)
            (folder / "other.md").write_text("## Backup, and `restore`\n")
            (folder / "page.md").write_text("# Top\n" + text)
            return [message.split(": ", 1)[1]
                    for message in links.broken_links(folder / "page.md")]

    def test_working_links(self):
        self.assertEqual(self.broken(
            "[a](other.md) [b](other.md#backup-and-restore) [c](#top) "
            "[d](https://example.com/x) `[e](code.md)`"), [])

    def test_missing_file(self):
        self.assertEqual(self.broken("[a](gone.md)"),
                         ["gone.md: there is no such file"])

    def test_missing_heading(self):
        self.assertEqual(self.broken("[a](other.md#top)"),
                         ["other.md#top: there is no such heading"])

"""Which files count as changed since the last release."""

import contextlib
import pathlib
import subprocess
import tempfile
import unittest

import clang_tidy

BODY = "".join(f"int {{0}}{number}();\n" for number in range(20))


def git(*arguments):
    return subprocess.check_output(
        ["git", "-c", "user.name=test", "-c", "user.email=test@example.com",
         *arguments], text=True)


def write(name, text):
    pathlib.Path(name).parent.mkdir(exist_ok=True)
    pathlib.Path(name).write_text(text)


class ChangedFilesTest(unittest.TestCase):
    def test_a_file_that_has_only_moved_does_not_count(self):
        self.enterContext(contextlib.chdir(
            self.enterContext(tempfile.TemporaryDirectory())))
        git("init", "--quiet")
        for name in "moved", "edited":
            write(f"a/{name}.cc", '#include "a/x.h"\n' + BODY.format(name))
        git("add", ".")
        git("commit", "--quiet", "--message=release")
        write("CHANGELOG.md",
              f"| [1.0](#10) | {git('rev-parse', 'HEAD').strip()} |\n")
        git("mv", "a", "b")
        for name, more in ("moved", "\n// See b/x.h.\n"), ("edited", "int y;"):
            write(f"b/{name}.cc",
                  '#include "b/x.h"\n' + BODY.format(name) + more)
        write("b/new.cc", "")
        self.assertEqual(clang_tidy.changed_since_release(),
                         {"CHANGELOG.md", "b/edited.cc", "b/new.cc"})


if __name__ == "__main__":
    unittest.main()

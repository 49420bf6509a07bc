import contextlib
import pathlib
import tempfile
import unittest

import compile_commands


class EntriesTest(unittest.TestCase):
    def test_each_file_of_a_unit_gets_the_units_flags(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(contextlib.chdir(folder))
        pathlib.Path("x.unit0.cc").write_text(
            '#line 1 "a.cc"\nint a;\n#line 1 "b.cc"\nint b;\n')
        pathlib.Path("c.cc").write_text("int c;\n")
        entries = compile_commands.entries(
            {"x.unit0.cc": ["-DX"], "c.cc": ["-DC"]})
        self.assertEqual(
            [(each["file"], *each["arguments"][1:]) for each in entries],
            [("a.cc", "-DX", "-c", "a.cc"), ("b.cc", "-DX", "-c", "b.cc"),
             ("c.cc", "-DC", "-c", "c.cc")])

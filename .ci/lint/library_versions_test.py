import unittest

import library_versions

HEADERS = {"core/base/digest.h", "openssl/evp.h", "zlib.h"}
ZLIB = "-DQUORATE_ZLIB1G_DEV=1:1.2"


class LibraryVersionsTest(unittest.TestCase):
    def test_a_library_without_its_macro_is_reported(self):
        [problem] = library_versions.check(HEADERS, ["-O2", ZLIB])
        self.assertIn("openssl/evp.h", problem)

    def test_a_unit_with_all_macros_passes(self):
        flags = [ZLIB, "-DQUORATE_LIBSSL_DEV=3.0"]
        self.assertEqual(list(library_versions.check(HEADERS, flags)), [])

"""Finds code that an upgrade of a library that it uses would not recompile.

third_party/system.bzl explains the macros.
"""

from collections.abc import Collection, Iterator

# The macro of each library, by the beginning of its headers' paths.
_MACROS = {
    "archive": "LIBARCHIVE_DEV",
    "benchmark/": "LIBBENCHMARK_DEV",
    "boost/": "LIBBOOST_DEV",
    "curl/": "LIBCURL4_OPENSSL_DEV",
    "gmock/": "LIBGTEST_DEV",
    "gtest/": "LIBGTEST_DEV",
    "isa-l/": "LIBISAL_DEV",
    "leveldb/": "LIBLEVELDB_DEV",
    "libmnl/": "LIBMNL_DEV",
    "openssl/": "LIBSSL_DEV",
    "rapidjson/": "RAPIDJSON_DEV",
    "re2/": "LIBRE2_DEV",
    "seccomp.h": "LIBSECCOMP_DEV",
    "sys/acl.h": "LIBACL1_DEV",
    "xxhash.h": "LIBXXHASH_DEV",
    "yaml.h": "LIBYAML_DEV",
    "zlib.h": "ZLIB1G_DEV",
    "zookeeper/": "LIBZOOKEEPER_ST_DEV",
}


def check(headers: Collection[str], flags: Collection[str]) -> Iterator[str]:
    """Yields the problems of a unit that includes `headers`."""
    defined = {flag.partition("=")[0] for flag in flags}
    for prefix, macro in _MACROS.items():
        used = [header for header in headers if header.startswith(prefix)]
        if used and "-DQUORATE_" + macro not in defined:
            yield ("it includes %s, but an upgrade of that library would not "
                   "recompile it; add the library of @sys to its deps"
                   % min(used))

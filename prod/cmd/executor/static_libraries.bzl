"""Linker options that halve the start-up time of mesos-executor.

One executor starts for each task, and loading some 40 C++ libraries took more
time than all its work. They are therefore linked statically. The C libraries
stay shared, so that OpenSSL gets Debian's security updates.
"""

_ABSEIL = """
bad_optional_access bad_variant_access base city civil_time cord cord_internal
cordz_functions cordz_handle cordz_info debugging_internal demangle_internal
exponential_biased graphcycles_internal hash hashtablez_sampler int128
log_severity low_level_hash malloc_internal raw_hash_set raw_logging_internal
spinlock_wait stacktrace status statusor str_format_internal strerror strings
strings_internal symbolize synchronization throw_delegate time time_zone
""".replace("\n", " ").strip().split(" ")

# These precede the options of all dependencies. --as-needed then drops the
# shared forms that those name.
STATIC_LIBRARIES = [
    "-Wl,--as-needed,-Bstatic,--start-group",
] + ["-labsl_" + name for name in _ABSEIL] + [
    "-lprotobuf",
    "-lglog",
    "-lgflags",
    "-lstdc++",
    "-Wl,--end-group,-Bdynamic",
    "-lgcc_s",  # First, so that its exception support is used.
] + select({
    "//third_party:arm64": [],
    # For glog. Debian's archive is not position-independent.
    "//conditions:default": ["-lunwind"],
})

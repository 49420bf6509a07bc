"""Downloads what the process tests declare, since they have no network.

./dev test runs this before it builds. What is in ~/.cache/quorate is not
fetched again.
"""

import argparse
import dataclasses
import functools
import json
import platform
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable

from prod.e2e.cgroup_v2 import virtual_machine
from prod.e2e.packages import cache, debian_trees, postgres

# process_test() gives a test one such tag for each of its downloads.
_TAG = "downloads:"


def _has_hosts() -> bool:
    return not debian_trees.why_no_hosts()


def _is_x86() -> bool:
    return platform.machine() == "x86_64"


@dataclasses.dataclass(frozen=True)
class Download:
    fetch: Callable[[], object]
    # The group of third_party/debian-packages.txt to make and use it.
    tools: str = "package"
    # False on a machine where its tests are skipped.
    is_usable: Callable[[], bool] = _has_hosts


DOWNLOADS = {
    **{name: Download(functools.partial(debian_trees.tree, name))
       for name in debian_trees.TREES},
    # The test that installs the packages there also runs lintian.
    "trixie": Download(lambda: debian_trees.tree("trixie"), "hosts"),
    "kernel": Download(lambda: debian_trees.tree("kernel"), "vm",
                       lambda: _is_x86() and _has_hosts()),
    "vmlinuz": Download(virtual_machine.kernel, "vm", _is_x86),
    "postgres image": Download(postgres.image, "hosts"),
    "servers image": Download(debian_trees.servers_image, "hosts"),
    "site image": Download(debian_trees.site_image, "hosts"),
    "stack images": Download(debian_trees.stack_image, "hosts"),
}


def _declared(arguments: list[str]) -> set[str]:
    """The downloads of the tests that `bazel test ARGUMENTS` would run."""
    with tempfile.NamedTemporaryFile("r") as events:
        status = subprocess.call(
            ["/usr/bin/bazel-4", "build", *arguments, "--nobuild",
             "--build_tests_only", "--keep_going", "--noshow_progress",
             "--ui_event_filters=-info",
             "--build_event_json_file=" + events.name], stdout=sys.stderr)
        # With 1, some target is broken, and the other tests can still run.
        if status not in (0, 1):
            sys.exit(status)
        return {tag.removeprefix(_TAG) for line in events
                for tag in json.loads(line).get("configured", {}).get("tag", [])
                if tag.startswith(_TAG)}


def _usable(names: Iterable[str]) -> list[str]:
    for name in names:
        if name not in DOWNLOADS:
            sys.exit(f"There is no download '{name}'. Choose from: "
                     + ", ".join(sorted(DOWNLOADS)))
    return sorted(name for name in names if DOWNLOADS[name].is_usable())


def main(argv: list[str] | None = None) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME",
                        help="default: what the default tests declare")
    parser.add_argument("--all", action="store_true",
                        help="also what the slow tests need")
    parser.add_argument("--list", nargs=argparse.REMAINDER,
                        help="only print the package group and the name of "
                        "each download for these arguments of `bazel test`")
    options = parser.parse_args(argv)
    if options.list is not None:
        for name in _usable(_declared(options.list)):
            print(DOWNLOADS[name].tools, name)
        return
    names = DOWNLOADS if options.all else options.names
    try:
        for name in _usable(
                names or _declared(["--test_tag_filters=-slow", "//..."])):
            DOWNLOADS[name].fetch()
    except cache.DownloadError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()

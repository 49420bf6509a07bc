"""Downloads what the process tests need, since they have no network.

./dev test runs this first. What is in ~/.cache/quorate is not fetched again.
"""

import argparse
import sys

from prod.e2e.cgroup_v2 import virtual_machine
from prod.e2e.packages import cache, debian_trees, postgres


def _download(slow_tests: bool) -> None:
    if slow_tests:
        virtual_machine.kernel()
    if debian_trees.why_no_hosts():
        return  # The tests are skipped, and give the reason.
    debian_trees.tree("host")
    if slow_tests:
        for name in debian_trees.TREES:
            debian_trees.tree(name)
        debian_trees.image(*debian_trees.SITE_IMAGE)
        debian_trees.image(*debian_trees.SERVERS_IMAGE)
        debian_trees.stack_images()
        postgres.image()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--all", action="store_true",
                        help="also what the slow tests need")
    try:
        _download(parser.parse_args().all)
    except cache.DownloadError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()

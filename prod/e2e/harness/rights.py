"""Skips a test on a machine that lacks a right of prod/local/probe.sh.

    @rights.needs("mounts")
    def test_a_pod_shares_a_volume(self): ...

The machine decides a skip. An error of the tested program never does.
"""

import functools
import os
import unittest
from typing import Any

from prod.local import probe


@functools.cache
def why_skip(right: str) -> str:
    cause = probe.why_no(right)
    return cause and f"it needs {right}, but {cause}"


def has(right: str) -> bool:
    return not why_skip(right)


def needs(right: str) -> Any:
    """A decorator for a case or a class."""
    return unittest.skipUnless(has(right), why_skip(right))


def root_needs(right: str) -> Any:
    """For what any other user can do without that right."""
    return needs(right) if os.geteuid() == 0 else lambda test: test


def require(right: str) -> None:
    """For setUpModule, or the middle of a case."""
    if not has(right):
        raise unittest.SkipTest(why_skip(right))

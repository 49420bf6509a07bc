"""Reads of 10,000 agents and 100,000 tasks."""

import unittest

from prod.e2e.scale import large_cluster, reads_test

AGENTS = 10000


@unittest.skipUnless(
    large_cluster.fits(AGENTS),
    "needs `ulimit -Hn` of %d" % large_cluster.descriptors_needed(AGENTS))
class LargeReadsTest(reads_test.ReadsTest):
    agents = AGENTS

"""The process tests of the latest release that expected a wrong result."""

# For each case, as MODULE.CLASS.METHOD, the wrong result. A listed case must
# fail, and today's version of its file tests the right result.
WRONG_RESULTS: dict[str, str] = {
    "prod.e2e.marathon_haproxy.rollout_test.RolloutTest."
    "test_a_drain_without_marathon_warns_and_kills":
        "a drain killed the services of a Marathon that was only restarting",
}

# These compare the programs with the release's own reference pages, so every
# new flag, metric or route fails them. Today's pages have the same tests.
OWN_PAGES: tuple[str, ...] = ()

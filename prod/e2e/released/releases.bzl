"""The releases that the tests compare today's programs with."""

PREVIOUS = "3.5"

# The suffixes of each release's targets.
RELEASES = {
    "3.1": "_3_1",
    "3.2": "_3_2",
    "3.3": "_3_3",
    "3.4": "_3_4",
    PREVIOUS: "",
}

def release_tags(release):
    """Returns the tags of a test that builds `release`.

    A build takes half an hour of CPU, so the tests of releases before the
    previous one run only when they are named.

    Args:
      release: the oldest release that the test builds.
    """
    return ["release", "requires-network", "slow"] + (
        [] if release == PREVIOUS else ["manual"]
    )

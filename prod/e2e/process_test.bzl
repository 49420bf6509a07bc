"""process_test(): a Python test that starts real processes."""

load("//third_party:python.bzl", "python_test")

# The tags of a test that builds the previous release, which takes half an hour.
RELEASE_TAGS = ["release", "requires-network", "slow"]

def process_test(name, data, size = "medium", tags = [], downloads = [], src = None, env = {}, quick = False, **kwargs):
    """Runs NAME.py with the end-to-end harness.

    The test gets a network namespace of its own, and runs beside others, so
    `./dev test` fetches its downloads beforehand. One with the tag
    "requires-network" uses the host's network, and runs alone; that is for
    tests that build the previous release. All are `local`, because the sandbox
    hides what pidfds and /proc show.

    Args:
      name: the test, and the stem of its source file.
      data: the programs and files that it needs.
      size: as for any test.
      tags: further tags; "slow" moves the test to `./dev test --all`.
      downloads: the names of all that it takes from the download cache; see
        DOWNLOADS in prod/e2e/packages/downloads.py.
      src: its source file, if that is not NAME.py.
      env: as for any test.
      quick: whether plain `./dev test` runs it, and not only `--full`. It then
        has no downloads, and only the package groups of `./dev up`.
      **kwargs: as for python_test.
    """
    if quick and downloads:
        fail("%s: a quick test cannot have downloads" % name)
    on_host = "requires-network" in tags
    python_test(
        name = name,
        size = size,
        src = src or name + ".py",
        data = data + ["//prod/e2e/harness"],
        env = dict(env, QUORATE_DOWNLOADS = ",".join(downloads)),
        tags = tags + ["local"] + (["exclusive"] if on_host else []) +
               ([] if quick else ["full"]) +
               ["downloads:" + each for each in downloads],
        wrapper = None if on_host else "//prod/e2e/harness:own_network.sh",
        **kwargs
    )

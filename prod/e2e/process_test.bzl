"""process_test(): a Python test that starts real processes."""

load("//third_party:python.bzl", "python_test")

def process_test(name, data, size = "medium", tags = [], **kwargs):
    """Runs NAME.py with the end-to-end harness.

    The test is `exclusive`, so that other tests cannot slow its processes past
    their timeouts, and `local`, because the sandbox hides what pidfds and /proc
    show.

    Args:
      name: the test, and the stem of its source file.
      data: the programs and files that it needs.
      size: as for any test.
      tags: further tags; "slow" moves the test to `./dev test --all`.
      **kwargs: as for python_test.
    """
    python_test(
        name = name,
        size = size,
        src = name + ".py",
        data = data + ["//prod/e2e/harness"],
        tags = tags + ["exclusive", "local"],
        **kwargs
    )

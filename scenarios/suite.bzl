"""Macros that declare scenarios and the tests that run them."""

load("//third_party:cc.bzl", "cc_binary", "cc_library")

def sim_test(name, args, program = "//scenarios", data = [], long = False):
    """Runs a simulator program as a test.

    Args:
      name: the test.
      args: the program's flags.
      program: the program.
      data: the files that `args` name.
      long: whether only `./dev test --all` runs the test.
    """
    native.sh_test(
        name = name,
        size = "enormous" if long else "large",
        srcs = ["//scenarios/runner:run.sh"],
        args = ["$(location %s)" % program] + args,
        data = data + [program],
        tags = ["slow"] if long else [],
    )

def scenario_suite(
        name,
        srcs,
        deps,
        seeds = 3,
        long_seeds = 40,
        precompiled = "//core/api:precompiled",
        **kwargs):
    """Declares the scenarios of this package, and their tests.

    `:sim` is a simulator program with only these scenarios; it builds faster
    than //scenarios. If the package has a seeds.txt, `:seeds_test` replays it.

    Args:
      name: the library; list it in //scenarios:suites.
      srcs: the files with the scenarios.
      deps: as for cc_library.
      seeds: the seeds per scenario in `./dev test`.
      long_seeds: the seeds per scenario in `./dev test --all`.
      precompiled: as for cc_library.
      **kwargs: as for cc_library.
    """
    cc_library(
        name = name,
        srcs = srcs,
        precompiled = precompiled,
        deps = deps,
        alwayslink = True,
        **kwargs
    )
    cc_binary(
        name = "sim",
        malloc = "@sys//:tcmalloc",
        deps = [":" + name, "//scenarios/runner:main"],
    )
    sim_test(
        name = "few_seeds_test",
        args = ["--scenario=all", "--seeds=%d" % seeds],
        program = ":sim",
    )
    sim_test(
        name = "many_seeds_test",
        args = ["--scenario=all", "--seeds=%d" % long_seeds],
        program = ":sim",
        long = True,
    )
    if native.glob(["seeds.txt"]):
        sim_test(
            name = "seeds_test",
            args = ["--seeds_file=$(location seeds.txt)"],
            program = ":sim",
            data = ["seeds.txt"],
        )

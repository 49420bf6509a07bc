"""Macros that declare scenarios and the tests that run them."""

load("//third_party:cc.bzl", "cc_binary", "cc_library")

def sim_test(name, args, program = "//scenarios", data = [], long = False, full = False):
    """Runs a simulator program as a test.

    Args:
      name: the test.
      args: the program's flags.
      program: the program.
      data: the files that `args` name.
      long: whether only `./dev test --all` runs the test.
      full: whether the test needs at least `./dev test --full`.
    """
    native.sh_test(
        name = name,
        size = "enormous" if long else "large",
        srcs = ["//scenarios/runner:run.sh"],
        args = ["$(location %s)" % program] + args,
        data = data + [program],
        tags = ["slow"] if long else ["full"] if full else [],
    )

def sliced_sim_test(name, first_seed, seeds, args = [], program = "//scenarios"):
    """Runs all scenarios with the slice of the seeds that the commit chooses.

    Args:
      name: the test, which only `./dev test --all` runs.
      first_seed: the first seed of all slices.
      seeds: the number of seeds in all slices.
      args: further flags of the program.
      program: the program.
    """
    commits = "//scenarios/runner:commits"
    native.sh_test(
        name = name,
        size = "enormous",
        srcs = ["//scenarios/runner:slice.sh"],
        args = [
            "$(location %s)" % program,
            "$(location %s)" % commits,
            str(first_seed),
            str(seeds),
            "--scenario=all",
        ] + args,
        data = [program, commits],
        tags = ["slow"],
    )

def scenario_slice_test(name, args):
    """Runs the slice of all scenarios that the commit chooses.

    Args:
      name: the test, which only `./dev test --all` runs.
      args: the flags of //scenarios.
    """
    inputs = ["//scenarios", "//scenarios/runner:commits"]
    native.sh_test(
        name = name,
        size = "enormous",
        srcs = ["//scenarios/runner:scenario_slice.sh"],
        args = ["$(location %s)" % each for each in inputs] + args,
        data = inputs,
        tags = ["slow"],
    )

def scenario_suites(name, suites):
    """Declares a program with the suites that --define=PACKAGE=chosen names.

    Args:
      name: the program.
      suites: the packages of all suites.
    """
    deps = ["//scenarios/runner:main"]
    for suite in suites:
        setting = name + suite.replace("/", "_")
        native.config_setting(name = setting, define_values = {suite.lstrip("/"): "chosen"})
        deps += select({setting: [suite], "//conditions:default": []})
    cc_binary(name = name, malloc = "@sys//:tcmalloc", deps = deps)

def scenario_suite(
        name,
        srcs,
        deps,
        seeds = 3,
        long_seeds = 40,
        quick_kept_seeds = False,
        precompiled = "//core/protocol/api:precompiled",
        **kwargs):
    """Declares the scenarios of this package, and their tests.

    `:sim` is a simulator program with only these scenarios; it builds faster
    than //scenarios. If the package has a seeds.txt, `:seeds_test` replays it.

    Args:
      name: the library; list it in scenarios/BUILD.bazel.
      srcs: the suite's files. Each *_scenarios.cc of the package belongs to it
        without being listed.
      deps: as for cc_library.
      seeds: the seeds per scenario in `./dev test --full`. Plain `./dev test`
        runs the last of them.
      long_seeds: the seeds per scenario that `./dev test --all` runs in
        slices.
      quick_kept_seeds: whether plain `./dev test` runs `:seeds_test`.
      precompiled: as for cc_library.
      **kwargs: as for cc_library.
    """
    cc_library(
        name = name,
        srcs = srcs + native.glob(["*_scenarios.cc"], exclude = srcs),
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
        name = "one_seed_test",
        args = ["--scenario=all", "--first_seed=%d" % seeds, "--seeds=1"],
        program = ":sim",
    )
    native.sh_test(
        name = "few_seeds_test",
        size = "large",
        srcs = ["//scenarios/runner:few_seeds.sh"],
        args = ["$(location :sim)", str(max(seeds - 1, 1))],
        data = [":sim"],
        tags = ["full"],
    )
    sliced_sim_test(
        name = "many_seeds_test",
        first_seed = seeds + 1,
        program = ":sim",
        seeds = long_seeds - seeds,
    )
    if native.glob(["seeds.txt"]):
        sim_test(
            name = "seeds_test",
            args = ["--seeds_file=$(location seeds.txt)"],
            program = ":sim",
            data = ["seeds.txt"],
            full = not quick_kept_seeds,
        )

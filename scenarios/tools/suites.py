"""Prints the smallest simulator program that can run the given flags.

    $ python3 -m scenarios.tools.suites --scenario=SplitBrain --seeds=5
    //scenarios/ha:sim

Further lines are flags for Bazel. Nothing is built yet when this runs, so it
finds the names of scenarios in the sources.
"""

import pathlib
import re
import sys

_ROOT = pathlib.Path("scenarios")
_EVERYTHING = ["//scenarios:scenarios"]
_SCENARIO = re.compile(r"^SCENARIO\(\s*(\w+),\s*(\w+)\)", re.MULTILINE)
_SWARM = re.compile(r'\bRegistration \w+\(\s*\{(?:\.name = )?"([\w.]+)"')
# These flags do not select the swarms by default.
_ANY_SCENARIO = ("--list", "--extra_fault", "--seeds_file")


def suites_by_name() -> dict[str, str]:
    """Returns the package of each scenario, by its name."""
    suites = {}
    for source in _ROOT.rglob("*.cc"):
        package = next(folder for folder in source.parents
                       if (folder / "BUILD.bazel").exists())
        if "scenario_suite(" in (package / "BUILD.bazel").read_text("utf-8"):
            text = source.read_text("utf-8")
            for name in [*map(".".join, _SCENARIO.findall(text)),
                         *_SWARM.findall(text)]:
                suites[name] = str(package)
    return suites


def program(arguments: list[str]) -> list[str]:
    """Returns the program's label, followed by the flags that build it."""
    given = re.findall(r"(?:^| )--scenario[= ](\S+)", " ".join(arguments))
    if not given and any(word.startswith(_ANY_SCENARIO) for word in arguments):
        return _EVERYTHING
    suites, chosen = suites_by_name(), set()
    for wanted in (given[-1] if given else "Swarm.").split(","):
        matching = {suites[wanted]} if wanted in suites else {
            suite for name, suite in suites.items() if name.startswith(wanted)}
        # The whole program knows "all", and explains a wrong name.
        if not matching:
            return _EVERYTHING
        chosen |= matching
    if len(chosen) == 1:
        return ["//%s:sim" % chosen.pop()]
    return ["//scenarios:chosen",
            *("--define=%s=chosen" % suite for suite in sorted(chosen))]


if __name__ == "__main__":
    print("\n".join(program(sys.argv[1:])))

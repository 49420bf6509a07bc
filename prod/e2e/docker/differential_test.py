"""Runs the same services under Docker and on a host from `mesos init`.

    --test_env=CASES='tmpfs|bind-.*'   only the cases with these names
    --test_env=SEEDS='7 8'             these combinations of the chosen cases

The cases' projects are merged, so that each phase takes one command.
"""

import collections
import json
import os
import re
import sys
import unittest

from prod.e2e.docker import cases, differences, engines
from prod.e2e.packages import founded

PLUGIN = "usr/libexec/docker/cli-plugins/docker-compose"


def setUpModule():
    global LAYERS
    LAYERS = founded.layers("docker")


class DifferentialTest(unittest.TestCase):
    maxDiff = None

    def test_each_key_of_the_specification_has_a_case(self):
        # Compose carries the specification's JSON schema.
        program = (LAYERS[-1] / PLUGIN).read_bytes().decode("latin-1")
        title = program.index('"title": "Compose Specification"')
        schema, _ = json.JSONDecoder().raw_decode(
            program, program.rindex("{", 0, title))
        kinds = schema["definitions"] | {"top": schema}
        keys = {f"{kind}.{key}" for kind in (
            "top service deployment network volume secret config").split()
            for key in kinds[kind]["properties"]}
        self.assertEqual(set().union(*(c.keys() for c in cases.CASES)), keys)

    def boot(self):
        site = self.enterContext(founded.Site(LAYERS))
        engines.push_images(site)
        self.docker = engines.Engine(site, site.boot(1, []), engines.DOCKER)
        host = site.boot(2)
        # The services reserve far more than they use.
        host.run("echo 'cpus:32;mem:32000' > /etc/mesos-agent/resources\n"
                 "mesos init")
        self.quorate = engines.Engine(site, host, engines.QUORATE)

    def differ(self, case, fact, phase, theirs, ours):
        if not self.allowed.covers(case, fact, phase):
            name = case.name + "".join("+" + part for part in case.parts)
            text = f"{fact}: Docker has {theirs!r}, and Quorate {ours!r}"
            if text not in self.found:
                print(f"{name}@{phase}: {text}", file=sys.stderr)
            self.found[text].setdefault(name, phase)

    def accepted(self, case):
        """Any case that the manual does not name is checked with the others."""
        if not self.allowed.covers(case, "refused", "check"):
            return True
        with self.subTest(case.name):
            self.assertRegex(self.quorate.refusal([case]),
                             r"compose.yaml:|port \d+ belongs to")
        return False

    def compare(self, phase, chosen):
        services = {name: (case, service) for case in chosen
                    for name, service in case.project()["services"].items()}
        # These must run under Docker, or the comparison would be empty.
        lasting = {name for name, (case, service) in services.items()
                   if phase == "start" or service.get("restart") == "always"}
        theirs = self.docker.observe(lasting)
        self.assertEqual(lasting - theirs.keys(), set())
        ours = self.quorate.observe(lasting)
        for name, (case, _) in services.items():
            a, b = theirs.get(name, {}), ours.get(name, {})
            for fact in a | b if a and b else ["running"]:
                if a.get(fact) != b.get(fact):
                    self.differ(case, fact, phase, a.get(fact), b.get(fact))
        print(f"{phase}: {len(theirs)} services, "
              f"{sum(map(len, theirs.values()))} facts", file=sys.stderr)

    def assert_no_difference(self):
        lines = [
            f"{text} ({len(where)}: " + ", ".join(
                map("@".join, list(where.items())[:4])) + ")"
            for text, where in sorted(self.found.items())]
        if lines:
            self.fail(f"{differences.PAGE} lacks:\n" + "\n".join(lines))

    def test_services_see_the_same(self):
        self.allowed = differences.Allowed()
        self.found = collections.defaultdict(dict)
        chosen = [case for case in cases.CASES
                  if re.fullmatch(os.environ.get("CASES", ".*"), case.name)]
        self.assertTrue(chosen, "CASES matches no case")
        self.boot()
        self.addCleanup(self.assert_no_difference)
        self.assertEqual(self.docker.refusal(chosen), "")
        chosen = list(filter(self.accepted, chosen))
        self.assertEqual(self.quorate.refusal(chosen), "")
        chosen = [case for case in chosen if case.use != "read"]
        seeds = os.environ.get("SEEDS", "1 2 3 4").split()
        chosen += [cases.combine(int(seed), chosen) for seed in seeds]
        for phase, act in (
                ("start", lambda engine: engine.deploy(chosen, release=1)),
                ("restart", engines.Engine.restart),
                ("crash", engines.Engine.crash),
                ("redeploy", lambda engine: engine.deploy(chosen, release=2)),
                ("reboot", engines.Engine.reboot)):
            act(self.docker)
            act(self.quorate)
            self.compare(phase, chosen)
        if "CASES" not in os.environ:
            self.assertEqual(self.allowed.unused, set(), "these are equal now")


if __name__ == "__main__":
    unittest.main()

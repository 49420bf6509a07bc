"""Checks every example of the manual without changing a cluster."""

import functools
import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest
from unittest import mock

from prod.e2e.harness.harness import HOST, RUNFILES, await_true, free_base_port
from prod.e2e.images.registry import Registry, busybox_layer
from prod.e2e.manual import examples
from prod.local import cluster as local

PROGRAMS = RUNFILES / "prod"
# An agent would look the manual's images up outside this machine.
IMAGE = re.compile(r"""(\bimage: *["']?)(?:\$\{[^}]*\}|[\w./:@-])+""")
REQUIRED_FLAGS = {
    "mesos-master": [],
    "mesos-agent": ["--master=127.0.0.1:5050"],
    "marathon": ["--master=127.0.0.1:5050", "--http_credentials=admin:secret"],
}


def run(program, *arguments, **options):
    return subprocess.run(
        [PROGRAMS / program, *arguments], text=True, timeout=60,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)


@functools.cache
def help_of(*command):
    return run(*command, "--help").stdout


class DryRunTest(unittest.TestCase):
    def new_folder(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def assert_works(self, *command, **options):
        done = run(*command, **options)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_each_page_opens_with_an_example(self):
        self.assertGreater(len(examples.pages()), 30)
        for page in examples.pages():
            found = examples.of_page(page)
            with self.subTest(page):
                self.assertLessEqual({each.kind[0] for each in found},
                                     {"sh", "yaml", "json", "text"})
                # by-hand.md is one long example, which tutorial_test runs.
                if page.name != "by-hand.md":
                    self.assertTrue(found and found[0].opens_page)

    def test_commands_and_flags_exist(self):
        for example in examples.of_kinds("sh"):
            with self.subTest(example.place):
                self.assertNotRegex(example.text, r'\A[\[{"]', "needs a fence")
                subprocess.run(["bash", "-n"], input=example.script(),
                               text=True, check=True)
                for program, *words in example.commands():
                    if re.fullmatch(r"(mesos|marathon|chronos)[a-z-]*", program
                                    ) and program != "mesos-local":
                        self.check_command(program, words)

    def check_command(self, program, words):
        text = help_of(program)
        if program in ("mesos", "mesos-log"):
            self.assertRegex(text, r"(?m)^ +%s\b" % words[0])
            text += help_of(program, words[0])
            if re.search("(VERB|STEP) --help", text):
                text += help_of(program, "help", *words[:3])
        if program == "mesos":
            text, *words = (each.replace("_", "-") for each in (text, *words))
        known = set(re.findall(r"--(?:\[no-\]|no-)?([\w-]+)", text))
        for word in words:
            if flag := re.match(r"--(?:no-)?([\w-]+)", word):
                self.assertTrue(flag[1] in known, "unknown flag " + word)

    def test_settings_are_valid(self):
        for example in examples.of_kinds("json"):
            with self.subTest(example.place):
                json.loads(example.text)
                if len(example.kind) == 3:
                    _, program, flag = example.kind
                    value = self.new_folder() / "value"
                    value.write_text(example.text)
                    scheme = "" if flag == "--rights" else "file://"
                    self.assert_works(
                        program, "--check_config", f"{flag}={scheme}{value}",
                        f"--work_dir={value.parent}", *REQUIRED_FLAGS[program])

    def test_definitions_are_accepted(self):
        port = free_base_port(4)
        cluster = local.LocalCluster(
            self.new_folder(), PROGRAMS,
            local.Layout(masters=1, agents=1, base_port=port,
                         marathon_port=port + 2, chronos_port=port + 3),
            with_frameworks=("marathon", "chronos"))
        self.addCleanup(cluster.down)
        registry = Registry(self.new_folder() / "registry")
        self.addCleanup(registry.stop)
        registry.push("example", [busybox_layer()], Cmd=["true"])
        with mock.patch.dict(os.environ,
                             MESOS_DOCKER_REGISTRY="http://" + registry.address,
                             MARATHON_ENABLE_FEATURES="secrets,gpu_resources"):
            cluster.up()
        servers = [f"--master={HOST}:{port}", f"--marathon={HOST}:{port + 2}",
                   f"--chronos={HOST}:{port + 3}"]
        await_true("the cluster is healthy",
                   lambda: not run("mesos", "status", *servers).returncode)
        for example in examples.of_kinds("sh", "yaml", "json"):
            files = example.files()
            deploys = [command for command in example.commands()
                       if command[:2] == ["mesos", "deploy"]
                       and {*files, "."} & {*command}] if files else []
            if example.kind in (["yaml"], ["json"]):
                files = {"example." + example.kind[0]: example.text}
                deploys = [["mesos", "deploy", *files]]
            wanted = {"--dry-run", "--strict"}
            if "./uploads:" in example.text:
                # The reader has this directory, and its import always warns.
                files["uploads/picture"] = "x"
                wanted = {"--dry-run", "--import=uploads"}
            folder = self.new_folder() / "shop"
            folder.mkdir()
            for name, content in files.items():
                # Some examples write to /etc, which the test must not do.
                file = (folder / name.lstrip("/")).resolve()
                self.assertIn(folder.resolve(), file.parents, example.place)
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(IMAGE.sub(r"\1example", content))
            for command in deploys:
                with self.subTest(example.place):
                    flags = wanted - set(command)
                    self.assert_works(*command, *flags, *servers, cwd=folder)


if __name__ == "__main__":
    unittest.main()

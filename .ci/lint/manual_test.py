"""The checks of the manual's terms, length and lists."""

import pathlib
import tempfile
import unittest

import manual


class ManualTest(unittest.TestCase):
    def test_it_finds_each_form_with_its_line(self):
        text = "Frameworks wait.\nIt is offered `--principal`.\nportMappings:\n"
        self.assertEqual(list(manual.foreign_terms(text)), [
            (1, "Frameworks"), (2, "offered"), (2, "principal"),
            (3, "portMappings")])

    def test_it_passes_link_targets_and_longer_names(self):
        text = "[yours](writing-a-framework.md) `framework_down` healthcheck"
        self.assertEqual(list(manual.foreign_terms(text)), [])

    def test_it_limits_the_words_of_all_but_the_uncounted_pages(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "docs/reference").mkdir(parents=True)
        (root / "README.md").write_text("word\n" * 55_996)
        (root / "docs/reference/limits.md").write_text("| a-b  `c` |\n")
        for name in ("flags", "metrics", "routes"):
            (root / f"docs/reference/{name}.md").write_text("generated")
        self.assertEqual(list(manual.length_errors(root)), [])

        (root / "docs/tutorial.md").write_text("more")
        [message] = manual.length_errors(root)
        self.assertIn("56,001 words, and the limit is 56,000", message)

    def tree(self, files: dict[str, str]) -> pathlib.Path:
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        return root

    def test_it_names_a_page_that_the_index_lacks(self) -> None:
        [message] = manual.index_errors(self.tree({
            "docs/README.md": "[volumes](using/volumes.md)",
            "docs/using/volumes.md": "", "docs/mesos/volumes.md": ""}))
        self.assertIn("lacks mesos/volumes.md", message)

    def test_it_names_a_flag_of_init_that_the_list_lacks(self) -> None:
        first, second = manual.init_flag_errors(self.tree({
            "docs/mesos/configuration.md":
                "`--new`\n## What `mesos init` sets\n`--listed=1`",
            "core/hosts/settings.cc": '"--former" PolicyFlags( "--listed=1" '
                                      '"--authenticate_agents" "--new"',
            "core/cli/commands/hosts/services.cc":
                'FlagsBesideSecurity( "--ip=" "--other"'}))
        self.assertIn("lacks --new,", first)
        self.assertIn("lacks --other,", second)

    def test_it_compares_the_table_of_swarms_with_the_code(self) -> None:
        lacking, stale = manual.swarm_errors(self.tree({
            "docs/internals/simulator.md":
                "| swarm | subject |\n|---|---|\n| `Log`, `Gone` | `init` |\n"
                "\n| `New` | in another table |\n",
            "scenarios/a/swarms.cc":
                'const Registration log({"Swarm.Log", nullptr});\n'
                'const Registration kNew(\n    {.name = "Swarm.New"});\n',
            "scenarios/a/runner_test.cc":
                'const Registration fake({"Swarm.Fake", nullptr});\n'}))
        self.assertIn("lacks New;", lacking)
        self.assertIn("registers Swarm.Gone;", stale)

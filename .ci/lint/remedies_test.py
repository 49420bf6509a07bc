"""The check of the commands that messages name."""

import unittest

import remedies

HELPS = remedies.help_by_command(
    "### mesos volume\nlist --dry-run\n"
    "#### mesos volume move\nmove --to=HOST\n### mesos-log force\n")


class RemediesTest(unittest.TestCase):
    def test_it_finds_unknown_commands_verbs_and_flags(self):
        source = """ "see 'mesos token list', 'mesos volume ls' or 'mesos "
            "volume move --from=", host, "', and `mesos force`" """
        self.assertEqual(
            [word for _, word in remedies.unknown_words(source, HELPS)],
            ["token", "ls", "--from=", "force"])

    def test_it_passes_what_the_help_has_and_comments(self):
        source = """// 'mesos nothing'
            "'mesos volume move NAME --to=HOST --dry_run', 'mesos help volume'"
            """
        self.assertEqual(list(remedies.unknown_words(source, HELPS)), [])

    def test_it_finds_a_command_that_a_message_puts_together(self):
        source = """ "see 'mesos " "volume show ", name, "', or 'mesos status'"
            "`mesos leave " + name + "`", "Try 'mesos ", command, " --help'" """
        self.assertEqual(remedies.built_commands(source),
                         ["volume show ", "leave "])

    def test_it_finds_advice_that_skips_a_precondition(self):
        table = "case kA: case kB: return !found.x; case kC: break;"
        source = """Advice(Remedy::kA, id), Advice(Remedy::kC, id),
            AdviceUnless(found, "$", Remedy::kB, id)"""
        self.assertEqual(remedies.unchecked_remedies(source, table), ["kA"])

// The commands that read from a cluster or from its instances.

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cli/table/command_table.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/kiosk_site.h"

namespace quorate::scenarios {
namespace {

using sim::stack::Exit;
using sim::stack::RunOptions;

// Each host runs one instance of /kiosk/web, which has printed two lines.
struct ReadingSite : KioskSite {
  explicit ReadingSite(sim::World& world, int agents = 1)
      : KioskSite(world, agents) {
    stack.mesos.login = sim::stack::LoginOf("admin");
    Deploys("deploy: {mode: global}", "echo first; echo second; sleep 1000000");
  }

  Exit Run(const std::string& line, const RunOptions& options = {}) {
    return stack.mesos.Run(line, options);
  }
  bool Shows(const Exit& exit, int code, const std::string& text) {
    if (exit.code != code || !absl::StrContains(exit.output, text))
      stack.transcript.FailExpectation(
          "expected exit ", code, " and '", text, "' from ", exit.command,
          ", and got exit ", exit.code, ":\n", exit.output);
    return !stack.world.failure();
  }
  bool Shows(const std::string& line, const std::string& text) {
    return Shows(Run(line), 0, text);
  }
};

SCENARIO(Reading, EachCommandHasItsHelp) {
  ReadingSite s(world);
  for (const std::string& name : cli::commands::CommandNames()) {
    REQUIRE_NOW(s.Shows("--help", absl::StrCat("\n  ", name, " ")));
    // That is the help of another program.
    if (name == "simulate") continue;
    const Exit help = s.Run(name + " --help");
    REQUIRE_NOW(s.Shows(help, 0, "usage: mesos " + name));
    EXPECT_NOW(s.Run("help " + name).output == help.output);
  }
  EXPECT_NOW(s.Shows(s.Run("simulate --help"), 1, "/proc/self/exe"));
}

SCENARIO(Reading, LogsAreFiltered) {
  ReadingSite s(world);
  EXPECT_NOW(s.Run("logs kiosk/web --tail=1").standard_output == "second\n");
  EXPECT_NOW(s.Run("logs kiosk/web --search=FIR").standard_output == "first\n");
  EXPECT_NOW(s.Shows("logs kiosk --timestamps", "+00:00 first\n"));
  EXPECT_NOW(s.Shows("logs kiosk/web --since=1m", "first\n"));
  world.RunFor(2min);
  EXPECT_NOW(s.Run("logs kiosk/web --since=1m").standard_output.empty());
}

SCENARIO(Reading, LogsNameAHostWithoutPower) {
  ReadingSite s(world, 2);
  const std::string lost = s.agent().ip();
  s.stack.faults.PowerOff(s.agent(), 10min);
  const Exit logs = s.Run("logs kiosk/web");
  EXPECT_NOW(s.Shows(logs, 1, "the lines of " + lost + " are missing"));
  EXPECT_NOW(absl::StrContains(logs.standard_output, "] second\n"));
}

// The moment of the cut moves through the command's requests, until it is late.
SCENARIO(Reading, LogsAreCompleteOrFailWheneverAHostLosesPower) {
  ReadingSite s(world, 2);
  int failures = 0;
  for (io::Duration delay = 0ms; !world.failure(); delay += 2ms) {
    world.After(delay, "a power cut",
                [&s] { s.stack.faults.PowerOff(s.agent(), 40s); });
    const Exit exit = s.Run("logs kiosk/web --tail=1");
    if (exit.status.ok()) {
      EXPECT_NOW(absl::StrContains(exit.standard_output,
                                   s.agent().ip() + "] second\n"));
      break;
    }
    ++failures;
    EXPECT_NOW(s.Shows(exit, 1, s.agent().ip()));
    world.RunFor(2min);
    REQUIRE_NOW(s.stack.instances.Running("/kiosk/web").size() == 2);
  }
  EXPECT_NOW(failures > 0);
}

SCENARIO(Reading, FollowingShowsTheOutputOfALaterInstance) {
  ReadingSite s(world);
  const sim::stack::Instance& first = s.latest();
  world.After(3s, "a crash", [&] { sim::stack::Kiosk::Crash(first); });
  const Exit exit =
      s.Run("logs kiosk/web --follow --tail=0", {.interrupt_after = 20s});
  EXPECT_NOW(s.Shows(exit, 130, "] first\n"));
}

SCENARIO(Reading, EventsShowADeploymentAndItsEndedInstance) {
  ReadingSite s(world);
  const std::string task = s.latest().Variable("MESOS_TASK_ID");
  REQUIRE_NOW(s.Shows("stop kiosk", ""));
  EXPECT_NOW(s.Shows("events kiosk --since=1h", "/kiosk/web"));
  EXPECT_NOW(s.Shows("events kiosk --tasks --json", task));
  EXPECT_NOW(s.Shows("logs --previous kiosk/web", "first\nsecond\n"));
}

SCENARIO(Reading, TheVersionsOfAllDaemonsAreShown) {
  ReadingSite s(world);
  const Exit exit = s.Run("version", {.has_terminal = true});
  for (const char* program :
       {"\nmaster ", "\nagent ", "\nmarathon ", "\nchronos "})
    EXPECT_NOW(s.Shows(exit, 0, program));
  EXPECT_NOW(!absl::StrContains(exit.output, "cannot ask"));
}

SCENARIO(Reading, TokensAndCertificatesAreListedWithoutJoinedHosts) {
  ReadingSite s(world);
  EXPECT_NOW(s.Shows(s.Run("hosts"), 1, "`mesos init` did not found it"));
  EXPECT_NOW(s.Shows("https", "VALID UNTIL"));
  REQUIRE_NOW(s.Shows("security token create --description=nightly",
                      "created the token"));
  EXPECT_NOW(s.Shows("security token list", "nightly"));
}

SCENARIO(Reading, AnExportIsReplacedOnlyByForceAndCanBeRead) {
  ReadingSite s(world);
  REQUIRE_NOW(s.Shows("export cluster.jsonl", "tasks 1, apps 1"));
  EXPECT_NOW(s.Shows(s.Run("export cluster.jsonl"), 1, "use --force"));
  EXPECT_NOW(s.Shows("export cluster.jsonl --force", "wrote cluster.jsonl"));
  EXPECT_NOW(s.Shows(s.Run("migrate import cluster.jsonl"), 1,
                     "this is the cluster that the file was exported from"));
}

SCENARIO(Reading, ExecPassesOnTheStreamsAndTheExitStatus) {
  ReadingSite s(world);
  const auto exec = [&s](const char* script, RunOptions options = {}) {
    options.last_word = script;
    return s.Run(absl::StrCat("exec ", options.has_terminal ? "-it " : "",
                              "kiosk/web /bin/sh -c"),
                 options);
  };
  EXPECT_NOW(s.Shows(exec("echo hello; exit 7"), 7, "hello\n"));
  EXPECT_NOW(exec("cat", {.input = "some input"}).output == "some input");
  EXPECT_NOW(s.Shows(exec("echo hello", {.has_terminal = true}), 0, "hello"));
  EXPECT_NOW(exec("sleep 999", {.interrupt_after = 20s}).was_interrupted());
  EXPECT_NOW(s.Shows(s.Run("exec kiosk/web missing"), 125, "no such program"));
}

}  // namespace
}  // namespace quorate::scenarios

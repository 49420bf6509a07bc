#include "scenarios/runner/options.h"

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {

flags::Program SimProgram() {
  return {
      .name = "sim",
      .summary = "scenarios of a cluster in virtual time",
      .synopsis =
          "./dev sim [--scenario=NAME] [--seeds=N | --minutes=M]\n"
          "./dev sim --scenario=NAME --seed=N [--html=FILE]\n"
          "./dev hunt [--minutes=M] [--shard=N] [--hunt=FILE]\n"
          "./dev hunt --report [FILE...]",
      .description =
          "Runs the swarm or scripted scenarios with many seeds, or replays "
          "one seed. A failure prints its cause, the steps, faults and "
          "leaders before it, and the command that replays it.\n\n"
          "Exits with 0 when all passed; 1 when a checker saw a property "
          "violated; 2 for a wrong command line; 3 when a run made no progress "
          "in time; 4 when an expectation of a scenario did not hold; 5 when "
          "the program crashed; 6 when a seed "
          "gave two different runs. With several failures, the first code in "
          "the order 1, 5, 6, 3, 4 is used.\n\n"
          "The progress line counts the faults that took effect, and marks: "
          "the distinct kinds of events, notes and spans, by kind of node "
          "(\"replica is killed\"). Marks that stop growing mean that more "
          "seeds of the same kind reach little that is new; --json names them.",
      .version = "1.12.0",
      .environment_prefix = "",
  };
}

namespace {

void AddFilesFlags(Options& options, flags::FlagSet& flags) {
  flags
      .Add(&options.trace, "trace",
           "Writes the run of --seed, or the first that fails, as a trace for "
           "ui.perfetto.dev.")
      .ValueName("FILE");
  flags
      .Add(&options.html, "html",
           "Writes the run of --seed, or the first that fails, as a page with "
           "a timeline, for a browser.")
      .ValueName("FILE");
  flags
      .Add(&options.events, "events",
           "Writes the run of --seed, or the first that fails, as a line for "
           "each event.")
      .ValueName("FILE");
  flags
      .Add(&options.hashes, "hashes",
           "Writes a line for each run: scenario, seed with its extra fault, "
           "trace hash, events.")
      .ValueName("FILE");
  flags
      .Add(&options.diff, "diff",
           "Runs nothing, and prints the first difference of two files that "
           "--events has written.")
      .ValueName("FILE,FILE");
}

void AddHuntFlags(Options& options, flags::FlagSet& flags) {
  flags
      .Add(&options.hunt, "hunt",
           "Appends each run's commit, swarm, seed, ending and cause to this "
           "file, skips the runs that it has, and goes on after a failure. The "
           "commit and the shard choose the seeds.")
      .ValueName("FILE");
  flags.Add(&options.shard, "shard",
            "With --hunt, a number from 0 to 99999. Each shard has its own "
            "seeds.");
  flags.Add(&options.commit, "commit",
            "Names the code under test in a hunt's file; ./dev hunt sets it.");
  flags
      .Add(&options.report, "report",
           "Merges these files of hunts, groups their failures by cause, and "
           "shrinks one of each group.")
      .ValueName("FILE,...");
}

}  // namespace

void AddFlags(Options& options, flags::FlagSet& flags) {
  flags.Add(&options.scenario, "scenario",
            "Name, or first part of the names, of the scenarios to run; "
            "several are separated by commas; 'all' for all. Without it, the "
            "swarm.");
  flags.Add(&options.seed, "seed",
            "Runs this seed only, and prints its steps.");
  flags.Add(&options.first_seed, "first_seed",
            "Seeds are counted from here: 1 by default; with --minutes, from "
            "a new one each time, which is printed.");
  flags.Add(&options.seeds, "seeds", "Seeds for each scenario.");
  flags.Add(&options.set, "set",
            "Changes the drawn plan of a swarm's run: kill=0,pause=5.");
  flags.Add(&options.shrink_seconds, "shrink_seconds",
            "Seconds to spend shrinking the swarm's first failure, or each "
            "group of --report; 60 by default, and 0 with --seed or --hunt.");
  flags.Add(&options.extra_fault, "extra_fault",
            "Injects one additional fault into the scenario: STEP:KIND:TARGET, "
            "as printed in replay commands; STEP:minor or STEP:major for a "
            "random fault of that class; or 'each' for one run with a minor "
            "and one with a major fault at every step.");
  flags.Add(&options.extra_fault_steps, "extra_fault_steps",
            "With --extra_fault=each, the number of steps to try, spread over "
            "each scenario; 0 for all.");
  flags
      .Add(&options.seeds_file, "seeds_file",
           "Runs what this file lists and nothing else; "
           "docs/internals/hacking.md "
           "describes the format.")
      .ValueName("FILE");
  flags.Add(&options.minutes, "minutes",
            "Runs new seeds for this many minutes.");
  flags.Add(&options.jobs, "jobs",
            "Processes that run scenarios, as many as there are cores by "
            "default. With 0 they run in this process, for a debugger.");
  flags.Add(&options.run_timeout, "run_timeout",
            "A run that takes longer, in real time, is stuck.");
  flags.Add(
      &options.keep_going, "keep_going",
      "Whether a scenario that has failed continues with its next seeds, and "
      "with the next steps of an extra fault.");
  flags.Add(&options.list, "list",
            "Whether to list the scenarios only. On a terminal or with "
            "--verbose, each has a description.");
  flags.Add(&options.verbose, "verbose",
            "Whether to show what the simulated processes log.");
  flags.Add(&options.json, "json",
            "Whether to print the result as one JSON object.");
  flags.Add(&options.check_determinism, "check_determinism",
            "Whether to run each seed twice and compare the runs.");
  AddFilesFlags(options, flags);
  AddHuntFlags(options, flags);
}

bool Chosen(const std::string& name, const std::string& wanted) {
  if (wanted == "all") return true;
  for (absl::string_view one : absl::StrSplit(wanted, ',')) {
    const Scenario* named = FindScenario(one);
    if (named != nullptr ? name == named->name : absl::StartsWith(name, one)) {
      return true;
    }
  }
  return false;
}

}  // namespace quorate::scenarios

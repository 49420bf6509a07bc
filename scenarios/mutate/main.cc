// The simulator that `./dev mutate` builds in its copy of the tree. With
// --serve, it is a fork server. Otherwise it takes the flags of `./dev sim`,
// after an optional --mutant=NUMBER.

#include <glog/logging.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "scenarios/mutate/fork_server.h"
#include "scenarios/mutate/switches.h"
#include "scenarios/runner/job.h"
#include "scenarios/runner/runner.h"
#include "scenarios/scenario.h"

namespace quorate::mutate {
namespace {

RunEnd RunSwarm(const std::string& swarm, uint64_t seed) {
  const scenarios::Scenario* scenario = scenarios::FindScenario(swarm);
  CHECK(scenario != nullptr) << "no swarm is called " << swarm;
  const scenarios::Outcome outcome = scenarios::Run(*scenario, seed);
  return {scenarios::NameOf(scenarios::EndingOf(outcome)), outcome.trace_hash,
          outcome.cause};
}

int ServeSwarms() {
  // Without TZ, every log line looks up the time zone, even a discarded one.
  setenv("TZ", "UTC0", 1);
  FLAGS_logtostderr = true;
  FLAGS_minloglevel = google::FATAL;
  google::InitGoogleLogging("mutate");
  return Serve(RunSwarm);
}

int MutantMain(const char* program, std::vector<std::string> arguments) {
  absl::string_view first;
  if (!arguments.empty()) first = arguments.front();
  if (first == "--serve") return ServeSwarms();
  if (absl::ConsumePrefix(&first, "--mutant=")) {
    int number = 0;
    if (!absl::SimpleAtoi(first, &number) || number < 1) {
      std::fprintf(stderr, "--mutant needs a number from the report\n");
      return scenarios::kExitUsage;
    }
    EnableMutant(number);
    scenarios::SetReplayProgram(absl::StrCat(program, " --mutant=", number));
    arguments.erase(arguments.begin());
  }
  return scenarios::RunnerMain(arguments);
}

}  // namespace
}  // namespace quorate::mutate

int main(int argc, char** argv) {
  return quorate::mutate::MutantMain(argv[0], {argv + 1, argv + argc});
}

// ./dev sim --mutations: prints the first seed that detects each mutation, and
// fails if one survives. With --mutation='NAME' as its first argument, it runs
// scenarios as ./dev sim does, with that mutation enabled.

#include <glog/logging.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/enable_mutation.h"
#include "scenarios/runner/runner.h"
#include "scenarios/scenario.h"
#include "scenarios/tools/mutations.h"

namespace quorate::scenarios {
namespace {

int RunMutated(const std::string& name, char** begin, char** end) {
  const Mutation* mutation = FindMutation(name);
  if (mutation == nullptr) {
    std::fprintf(stderr, "no mutation is called '%s'\n", name.c_str());
    return 2;
  }
  EnableMutation(mutation->bug);
  SetReplayProgram(absl::StrCat("./dev sim --mutation='", mutation->name, "'"));
  return RunnerMain(std::vector<std::string>(begin, end));
}

}  // namespace
}  // namespace quorate::scenarios

int main(int argc, char** argv) {
  using namespace quorate::scenarios;
  if (const auto name = ParseMutationFlag(argc > 1 ? argv[1] : "")) {
    return RunMutated(*name, argv + 2, argv + argc);
  }
  const uint64_t max_seeds = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 0;
  const std::string only = argc > 2 ? argv[2] : "";
  if (max_seeds == 0) {
    std::fprintf(stderr,
                 "usage: mutations SEEDS [SCENARIO]\n"
                 "       mutations --mutation=NAME [FLAG...]\n");
    return 2;
  }
  google::InitGoogleLogging("mutations");
  FLAGS_minloglevel = google::FATAL;
  int survived = 0;
  for (const Mutation& mutation : Mutations()) {
    if (!only.empty() &&
        FindScenario(only) != FindScenario(mutation.scenario)) {
      continue;
    }
    const Verdict verdict = Hunt(mutation, max_seeds);
    if (!verdict.seed) ++survived;
    const std::string seeds =
        verdict.seed ? "seed " + std::to_string(*verdict.seed) : "NOT FOUND";
    std::printf("%-60s %-10s %-48s %s\n", mutation.name, seeds.c_str(),
                mutation.scenario, verdict.finding.c_str());
    std::fflush(stdout);
  }
  std::printf("%zu mutations, %d survived\n", Mutations().size(), survived);
  return survived == 0 ? 0 : 1;
}

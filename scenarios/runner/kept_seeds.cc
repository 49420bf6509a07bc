#include "scenarios/runner/kept_seeds.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"

namespace quorate::scenarios {
namespace {

// SEED or SEED/STEP:KIND:TARGET.
absl::Status ParseRun(const std::string& run, KeptSeed* kept) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(run, absl::MaxSplits('/', 1));
  if (!absl::SimpleAtoi(parts.first, &kept->seed)) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", parts.first, "' is no seed"));
  }
  if (parts.second.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(ExtraFault fault, ParseExtraFault(parts.second));
  if (fault.kind.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the seed may draw another fault for '", parts.second,
        "' some day: name the injected fault, which the last events show"));
  }
  kept->extra_fault = std::move(fault);
  return absl::OkStatus();
}

// Parses settings such as "kill=90,pause=5". All other knobs get their harmless
// value.
absl::StatusOr<sim::Plan> ParsePlan(sim::Plan plan, const std::string& text) {
  for (const sim::Plan::Knob& knob : plan.knobs()) {
    CHECK(plan.Set(knob.name, knob.tame).ok()) << knob.name;
  }
  ASSIGN_OR_RETURN(const auto settings, sim::ParseSettings(text));
  for (const sim::Setting& setting : settings) {
    RETURN_IF_ERROR(plan.Set(setting.name, setting.value));
  }
  return plan;
}

absl::StatusOr<KeptSeed> ParseLine(absl::string_view line) {
  const std::pair<absl::string_view, absl::string_view> halves =
      absl::StrSplit(line, absl::MaxSplits('#', 1));
  const std::vector<std::string> words =
      absl::StrSplit(halves.first, ' ', absl::SkipWhitespace());
  KeptSeed kept;
  kept.why = std::string(absl::StripAsciiWhitespace(halves.second));
  if (words.size() < 2 || kept.why.empty()) {
    return absl::InvalidArgumentError("expecting SCENARIO SEED  # WHY");
  }
  const Scenario* scenario = FindScenario(words[0]);
  if (scenario == nullptr) {
    return absl::NotFoundError(
        absl::StrCat("no scenario is called '", words[0], "'"));
  }
  kept.scenario = scenario->name;
  RETURN_IF_ERROR(ParseRun(words[1], &kept));
  const std::string settings =
      absl::StrJoin(words.begin() + 2, words.end(), ",");
  if (settings.empty() == (scenario->draw != nullptr)) {
    return absl::InvalidArgumentError(absl::StrCat(
        kept.scenario,
        scenario->draw ? " is kept with its plan, as its failure prints it: "
                         "the seed will draw another one some day"
                       : " is a scripted scenario, which has no plan"));
  }
  if (!scenario->draw) return kept;
  ASSIGN_OR_RETURN(kept.plan, ParsePlan(scenario->draw(kept.seed), settings));
  return kept;
}

}  // namespace

absl::StatusOr<std::vector<KeptSeed>> ParseKeptSeeds(absl::string_view text) {
  std::vector<KeptSeed> all;
  int number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line.front() == '#') continue;
    absl::StatusOr<KeptSeed> kept = ParseLine(line);
    if (!kept.ok()) {
      return absl::Status(
          kept.status().code(),
          absl::StrCat("line ", number, ": ", kept.status().message()));
    }
    all.push_back(*std::move(kept));
  }
  return all;
}

std::string HowToKeep(const Scenario& scenario, uint64_t seed,
                      const std::string& extra_fault, const sim::Plan* plan) {
  std::string line = absl::StrCat(scenario.name, " ", seed);
  if (!extra_fault.empty()) absl::StrAppend(&line, "/", extra_fault);
  if (plan != nullptr) absl::StrAppend(&line, " ", plan->ToString());
  return absl::StrCat("To keep it, in the seeds.txt beside the scenario:\n  ",
                      line, "  # WHY\n");
}

void SayHowToKeep(const Scenario& scenario, uint64_t seed,
                  const std::string& extra_fault, const sim::Plan* plan,
                  Outcome* outcome) {
  if (!outcome->failure) return;
  absl::StrAppend(&*outcome->failure,
                  HowToKeep(scenario, seed, extra_fault, plan));
}

Outcome RunKeptSeed(const KeptSeed& kept) {
  const Scenario& scenario = *FindScenario(kept.scenario);
  if (!kept.extra_fault) {
    const sim::Plan* plan = kept.plan ? &*kept.plan : nullptr;
    return Run(scenario, kept.seed, {.plan = plan});
  }
  return RunWithExtraFault(scenario, kept.seed, *kept.extra_fault).outcome;
}

}  // namespace quorate::scenarios

#include "scenarios/runner/totals.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/json/writer.h"
#include "scenarios/runner/extra_fault.h"
#include "scenarios/runner/variation.h"

namespace quorate::scenarios {
namespace {

double Seconds(io::Duration time) {
  return std::chrono::duration<double>(time).count();
}

std::string Hex(uint64_t hash) { return absl::StrFormat("%016x", hash); }

}  // namespace

void Totals::Add(const Result& result) {
  ScenarioTotals& totals = by_scenario_[result.job.scenario];
  ++totals.runs;
  totals.events += result.events;
  totals.simulated +=
      std::min(result.simulated, io::Duration::max() - totals.simulated);
  totals.simulated_seconds += Seconds(result.simulated);
  totals.trace_hash ^= result.trace_hash;
  ++runs_;
  simulated_seconds_ += Seconds(result.simulated);
  faults_.Add(result.faults);
  const uint64_t earlier_steps = checks_.steps();
  for (const auto& [reason, count] : result.tolerated) {
    if (!checks_.Add(reason, count)) tolerated_[reason] += count;
  }
  if (checks_.steps() > earlier_steps) {
    ++runs_with_steps_;
    cpu_seconds_with_steps_ += result.cpu_seconds;
  }
  marks_.insert(result.marks.begin(), result.marks.end());
  worst_ = std::max(worst_, result.ending);
  if (result.ending == Ending::kPassed) return;
  ++totals.failed;
  failures_.push_back(result);
}

Job Totals::LowestFailure() const {
  const auto place = [](const Result& result) {
    const Job& job = result.job;
    const auto fault = ParseExtraFault(job.extra_fault);
    return std::tuple(job.scenario, job.seed, fault.ok() ? fault->step : 0);
  };
  return std::min_element(failures_.begin(), failures_.end(),
                          [place](const Result& a, const Result& b) {
                            return place(a) < place(b);
                          })
      ->job;
}

std::string Totals::Line(double real_seconds) const {
  return absl::StrFormat(
      "%d runs, %.1f/s, %.1f simulated hours, %d faults, %d marks%s", runs_,
      static_cast<double>(runs_) / std::max(real_seconds, 0.001),
      simulated_seconds_ / 3600, faults_.total(), marks_.size(),
      failures_.empty() ? "" : absl::StrCat(", ", failures_.size(), " FAILED"));
}

std::string Totals::ScenarioLine(size_t scenario) const {
  const ScenarioTotals& totals = by_scenario_.at(scenario);
  return absl::StrFormat(
      "%-44s %6d runs  %10d events  %8.0f simulated s  trace %s%s",
      All()[scenario].name, totals.runs, totals.events,
      totals.simulated_seconds, Hex(totals.trace_hash),
      totals.failed == 0 ? "" : "  FAILED");
}

std::string Totals::Verdict() const {
  size_t failed = 0;
  for (const auto& [scenario, totals] : by_scenario_) {
    if (totals.failed > 0) ++failed;
  }
  return absl::StrCat(by_scenario_.size() - failed, " passed, ", failed,
                      " failed");
}

std::string Totals::ToleratedTable() const {
  std::string table = checks_.Table();
  if (!tolerated_.empty())
    table += "Failures tolerated because of injected faults:\n";
  for (const auto& [reason, count] : tolerated_) {
    absl::StrAppendFormat(&table, "%10d  %s\n", count, reason);
  }
  return table;
}

double Totals::StepsPerCpuSecond() const {
  return static_cast<double>(checks_.steps()) /
         std::max(cpu_seconds_with_steps_, 0.001);
}

std::string Totals::StepsLine() const {
  if (runs_with_steps_ == 0) return "";
  return absl::StrFormat("%d steps in %d run%s, %.1f per CPU second\n",
                         checks_.steps(), runs_with_steps_,
                         runs_with_steps_ == 1 ? "" : "s", StepsPerCpuSecond());
}

std::string Totals::Json(double real_seconds, uint64_t first_seed,
                         const Options& options) const {
  std::string text;
  json::JsonWriter json(&text);
  json.StartObject().Key("result").String(NameOf(worst_));
  json.Key("exit_code").Int(ExitCodeOf(worst_));
  json.Key("first_seed").Uint(first_seed).Key("runs").Uint(runs_);
  json.Key("seconds").Double(real_seconds);
  json.Key("simulated_seconds").Double(simulated_seconds_);
  json.Key("steps").Uint(checks_.steps());
  json.Key("runs_with_steps").Uint(runs_with_steps_);
  json.Key("steps_per_cpu_second").Double(StepsPerCpuSecond());
  json.Key("scenarios").StartObject();
  for (const auto& [scenario, totals] : by_scenario_) {
    json.Key(All()[scenario].name).StartObject();
    json.Key("runs").Uint(totals.runs).Key("failed").Uint(totals.failed);
    json.Key("events").Uint(totals.events);
    json.Key("simulated_seconds").Double(totals.simulated_seconds);
    json.Key("trace_hash").String(Hex(totals.trace_hash)).EndObject();
  }
  json.EndObject().Key("failures").StartArray();
  for (const Result& failure : failures_) {
    const std::string& name = All()[failure.job.scenario].name;
    json.StartObject().Key("scenario").String(name);
    json.Key("seed").Uint(failure.job.seed);
    json.Key("kind").String(NameOf(failure.ending));
    json.Key("cause").String(failure.cause);
    json.Key("replay").String(absl::StrCat(
        ReplayCommand(name, failure.job.seed), FlagsOf(failure.job, options)));
    json.EndObject();
  }
  json.EndArray().Key("faults").StartObject();
  for (size_t i = 0; i < sim::kFaults; ++i) {
    const sim::Fault fault = static_cast<sim::Fault>(i);
    if (faults_.of(fault) == 0) continue;
    json.Key(sim::NameOf(fault)).Uint(faults_.of(fault));
  }
  json.EndObject().Key("tolerated").StartObject();
  for (const auto& [reason, count] : tolerated_) json.Key(reason).Uint(count);
  json.EndObject().Key("checks");
  checks_.Write(json);
  json.Key("marks").StartArray();
  for (const std::string& mark : marks_) json.String(mark);
  json.EndArray().EndObject();
  return text + "\n";
}

}  // namespace quorate::scenarios

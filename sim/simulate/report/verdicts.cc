#include "sim/simulate/report/verdicts.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>

namespace quorate::whatif {
namespace {

void SetRange(double value, SeedRange* range) {
  range->set_low(value);
  range->set_high(value);
}

void Widen(const SeedRange& other, SeedRange* range) {
  range->set_low(std::min(range->low(), other.low()));
  range->set_high(std::max(range->high(), other.high()));
}

auto Severity(const AppResult& app) {
  return std::tuple(app.verdict(), -app.after().low(), -app.fewest().low(),
                    app.seconds_at_fewest().high());
}

int64_t Severity(const JobResult& job) {
  return job.missed() + job.failed() + job.waiting();
}

// `results` are those of the seeds in which the app was affected.
AppResult MergeApp(const std::vector<const AppResult*>& results, size_t seeds) {
  AppResult merged = **std::ranges::max_element(
      results, {}, [](const AppResult* app) { return Severity(*app); });
  for (const AppResult* app : results) {
    Widen(app->fewest(), merged.mutable_fewest());
    Widen(app->after(), merged.mutable_after());
    Widen(app->seconds_at_fewest(), merged.mutable_seconds_at_fewest());
    if (merged.has_recovered_at() && app->has_recovered_at()) {
      Widen(app->recovered_at(), merged.mutable_recovered_at());
    }
  }
  if (results.size() < seeds) {
    SeedRange unaffected;
    SetRange(merged.before(), &unaffected);
    Widen(unaffected, merged.mutable_fewest());
    Widen(unaffected, merged.mutable_after());
  }
  return merged;
}

// The details in parentheses vary with the seed.
std::string WithoutDetails(const std::string& text) {
  return text.substr(0, text.find(" ("));
}

void AddMissing(const google::protobuf::RepeatedPtrField<std::string>& some,
                google::protobuf::RepeatedPtrField<std::string>* all) {
  for (const std::string& text : some) {
    const auto same = [&](const std::string& other) {
      return WithoutDetails(other) == WithoutDetails(text);
    };
    if (std::none_of(all->begin(), all->end(), same)) *all->Add() = text;
  }
}

}  // namespace

void JudgeApp(const Minimum& minimum, double end, bool deploying,
              AppResult& app) {
  const auto& points = app.timeline();
  const AppResult::Point& first = *points.begin();
  const AppResult::Point& last = *points.rbegin();
  const int fewest =
      std::min_element(points.begin(), points.end(), [](auto& a, auto& b) {
        return a.healthy() < b.healthy();
      })->healthy();
  int peak = 0;
  bool below = false;
  double at_fewest = 0;
  double recovered = 0;
  for (int i = 0; i < points.size(); ++i) {
    const AppResult::Point& point = points[i];
    const bool grows = i > 0 && point.wanted() > points[i - 1].wanted();
    peak = grows ? std::max(point.healthy(), points[i - 1].healthy())
                 : std::max(point.healthy(), peak);
    const int least = std::min(minimum.Of(app.id(), point.wanted()), peak);
    if (!below && (point.healthy() == fewest || point.healthy() < least)) {
      app.set_minimum(least);
    }
    below |= point.healthy() < least;
    const double until = i + 1 < points.size() ? points[i + 1].time() : end;
    if (point.healthy() == fewest) at_fewest += until - point.time();
    if (point.healthy() != point.wanted()) recovered = until;
  }
  app.set_before(first.healthy());
  app.set_wanted(last.wanted());
  SetRange(fewest, app.mutable_fewest());
  SetRange(last.healthy(), app.mutable_after());
  SetRange(at_fewest, app.mutable_seconds_at_fewest());
  const bool complete = last.healthy() >= last.wanted() && !deploying;
  if (complete) SetRange(recovered, app.mutable_recovered_at());
  const bool as_before = !deploying && last.wanted() == first.wanted() &&
                         last.healthy() >= first.healthy();
  app.set_verdict(below                   ? BELOW_MINIMUM
                  : complete || as_before ? FINE
                                          : DEGRADED);
}

void JudgeOutcome(Outcome& outcome) {
  Verdict verdict = FINE;
  if (!outcome.jobs().empty() || !outcome.volumes().empty() ||
      !outcome.problems().empty()) {
    verdict = DEGRADED;
  }
  if (!outcome.gaps().empty()) verdict = INCOMPLETE;
  auto& apps = *outcome.mutable_apps();
  for (const AppResult& app : apps) verdict = std::max(verdict, app.verdict());
  outcome.set_verdict(verdict);
  const auto harm = [](const AppResult* app) {
    const bool lasts = !app->has_recovered_at();
    return std::tuple(app->verdict(), lasts, lasts && app->after().low() == 0);
  };
  std::stable_sort(apps.pointer_begin(), apps.pointer_end(),
                   [&](auto* a, auto* b) { return harm(a) > harm(b); });
}

Outcome MergeSeeds(const std::vector<Outcome>& seeds) {
  Outcome merged = *std::ranges::max_element(seeds, {}, &Outcome::verdict);
  const int app_count = merged.apps_size() + merged.unaffected_apps();
  std::map<std::string, std::vector<const AppResult*>> apps;
  std::map<std::string, const JobResult*> jobs;
  for (const Outcome& seed : seeds) {
    merged.set_seconds(std::max(merged.seconds(), seed.seconds()));
    for (const AppResult& app : seed.apps()) apps[app.id()].push_back(&app);
    for (const JobResult& job : seed.jobs()) {
      const JobResult*& worst = jobs[job.name()];
      if (!worst || Severity(job) > Severity(*worst)) worst = &job;
    }
    if (!seed.has_drained_at()) merged.clear_drained_at();
    if (merged.has_drained_at())
      merged.set_drained_at(std::max(merged.drained_at(), seed.drained_at()));
    AddMissing(seed.problems(), merged.mutable_problems());
    AddMissing(seed.gaps(), merged.mutable_gaps());
  }
  merged.clear_apps();
  merged.clear_jobs();
  for (const auto& [id, all] : apps)
    *merged.add_apps() = MergeApp(all, seeds.size());
  for (const auto& [name, job] : jobs) *merged.add_jobs() = *job;
  merged.set_unaffected_apps(std::max(app_count - merged.apps_size(), 0));
  JudgeOutcome(merged);
  return merged;
}

void JudgeReport(Report& report) {
  const Verdict best = report.gaps().empty() ? FINE : INCOMPLETE;
  auto& outcomes = *report.mutable_outcomes();
  std::stable_sort(
      outcomes.pointer_begin(), outcomes.pointer_end(),
      [](auto* a, auto* b) { return a->verdict() > b->verdict(); });
  for (Outcome& outcome : outcomes) {
    outcome.set_verdict(std::max(outcome.verdict(), best));
  }
  report.set_verdict(outcomes.empty() ? best : outcomes[0].verdict());
}

}  // namespace quorate::whatif

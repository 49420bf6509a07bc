#include "sim/simulate/program/study.h"

#include <glog/logging.h>
#include <sched.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "sim/simulate/program/forks.h"
#include "sim/simulate/report/verdicts.h"
#include "sim/simulate/report/wording.h"

namespace quorate::whatif {
namespace {

// A good verdict takes as many seeds as this work allows, which is counted in
// simulated minutes of an agent or a task. Chance matters most in a small
// cluster, where seeds are cheap.
constexpr double kConfirmationWork = 200'000;
constexpr double kWorkOfServers = 100;
constexpr double kFewestSeeds = 3;
constexpr double kMostSeeds = 20;
constexpr int kSeedsPerWorstCase = 5;

// The outcomes of all seeds, by the value that --each has lost.
using Trials = std::map<std::string, std::vector<Outcome>>;

template <typename Action>
bool HasAction(const std::vector<Event>& events) {
  return std::ranges::any_of(events, [](const Event& event) {
    return std::holds_alternative<Action>(event.action);
  });
}

int SeedsToConfirm(const Report& report) {
  const auto size = static_cast<double>(report.agents() + report.tasks());
  double work = 0;
  for (const Outcome& outcome : report.outcomes())
    work += (kWorkOfServers + size) * (1 + outcome.seconds() / 60);
  return static_cast<int>(
      std::clamp(kConfirmationWork / work, kFewestSeeds, kMostSeeds));
}

class Study {
 public:
  Study(const CommandLine& line, const Snapshot& snapshot,
        const std::vector<Event>& events, const OnStudyProgress& on_progress)
      : line_(line),
        snapshot_(snapshot),
        events_(events),
        on_progress_(on_progress),
        options_(line.options) {
    const Server& leader = snapshot.servers.masters.members.front();
    options_.all_masters = HasAction<Event::LoseMasters>(events) ||
                           ((line.each || HasAction<Event::Lose>(events)) &&
                            !(leader.ip.empty() && leader.zone.empty()));
  }

  absl::StatusOr<Report> Run() {
    Trials trials;
    RETURN_IF_ERROR(Try(0, line_.seeds, trials));
    Report report = ReportOf(trials, line_.seeds);
    if (report.verdict() != FINE) return report;
    const int seeds = std::max(SeedsToConfirm(report), line_.seeds);
    RETURN_IF_ERROR(Try(line_.seeds, seeds, trials));
    report = ReportOf(trials, seeds);
    if (report.verdict() != FINE) return report;
    RETURN_IF_ERROR(
        TryWorstCase(std::max(seeds / kSeedsPerWorstCase, 1), trials));
    return ReportOf(trials, seeds);
  }

 private:
  using Bytes = absl::StatusOr<std::string>;

  Report ReportOf(const Trials& trials, int seeds) const {
    Report report = NewReport(snapshot_, options_, events_);
    report.set_seeds(seeds);
    if (line_.each) {
      report.set_each(*line_.each);
      report.add_assumptions(absl::StrCat(
          "One ", *line_.each, " is lost at a time; agents without one stay"));
    }
    for (const auto& [name, outcomes] : trials) {
      *report.add_outcomes() = MergeSeeds(outcomes);
      if (line_.each) report.mutable_outcomes()->rbegin()->set_name(name);
    }
    JudgeReport(report);
    return report;
  }

  // Harm that takes a guess makes a trial unknown. Other harm counts in full.
  absl::Status TryWorstCase(int seeds, Trials& trials) {
    options_.times.worst_case = true;
    Trials worst;
    RETURN_IF_ERROR(Try(0, seeds, worst));
    for (auto& [name, outcomes] : trials) {
      if (!worst.contains(name)) continue;
      const Outcome& outcome =
          *std::ranges::max_element(worst[name], {}, &Outcome::verdict);
      if (outcome.verdict() == FINE) continue;
      if (outcome.guesses().empty()) {
        outcomes.push_back(outcome);
      } else {
        *outcomes.front().mutable_guesses() = outcome.guesses();
        outcomes.front().add_gaps(DependenceOnGuesses(outcome));
      }
    }
    return absl::OkStatus();
  }

  // Runs the seeds [begin, end), counted from the first one.
  absl::Status Try(int begin, int end, Trials& trials) {
    const uint64_t first = line_.first_seed;
    if (line_.each) {
      for (int i = begin; i < end; ++i)
        RETURN_IF_ERROR(TryEach(first + i, end - i, trials));
      return absl::OkStatus();
    }
    // A child exits without the cost of destroying its cluster.
    std::optional<Rehearsal> rehearsal;
    return Collect(std::vector<std::string>(end - begin), /*rounds=*/1, trials,
                   [&](size_t index) -> Bytes {
                     rehearsal.emplace(snapshot_, options_,
                                       first + begin + index);
                     RETURN_IF_ERROR(rehearsal->Start());
                     return Finish(*rehearsal, events_);
                   });
  }

  static Bytes Finish(Rehearsal& rehearsal, const std::vector<Event>& events) {
    RETURN_IF_ERROR(rehearsal.Play(events));
    const absl::StatusOr<Outcome> outcome = rehearsal.Judge();
    RETURN_IF_ERROR(outcome.status());
    return outcome->SerializeAsString();
  }

  absl::Status TryEach(uint64_t seed, size_t rounds, Trials& trials) {
    const std::string& field = *line_.each;
    // The time of the last waits passes after the loss, so that jobs meet it.
    const auto waits = LastWaits(events_);
    Rehearsal rehearsal(snapshot_, options_, seed);
    RETURN_IF_ERROR(rehearsal.Start());
    RETURN_IF_ERROR(rehearsal.Play({events_.begin(), waits}));
    const std::vector<std::string> values = rehearsal.ValuesOf(field);
    if (values.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--each: no agent has '", field,
                       "'; use an attribute, hostname, @zone or @region"));
    }
    std::vector<std::string> names;
    for (const std::string& value : values) {
      names.push_back(field == "hostname" ? value : field + ":" + value);
    }
    return Collect(names, rounds, trials, [&](size_t index) {
      std::vector<Event> trial = {
          {"lose " + names[index], Event::Lose{{{field, values[index]}}}}};
      trial.insert(trial.end(), waits, events_.end());
      return Finish(rehearsal, trial);
    });
  }

  // Runs `job` for each of `names`. `rounds` counts this call and those that
  // are sure to follow.
  absl::Status Collect(const std::vector<std::string>& names, size_t rounds,
                       Trials& trials,
                       const std::function<Bytes(size_t)>& job) {
    cpu_set_t cpus;
    const int processors =
        sched_getaffinity(0, sizeof(cpus), &cpus) == 0 ? CPU_COUNT(&cpus) : 1;
    const size_t total = done_ + rounds * names.size();
    on_progress_(done_, total);
    const auto results =
        RunInForks(names.size(), line_.parallel.value_or(processors), job,
                   [&] { on_progress_(++done_, total); });
    RETURN_IF_ERROR(results.status());
    for (size_t i = 0; i < names.size(); ++i) {
      CHECK(trials[names[i]].emplace_back().ParseFromString((*results)[i]));
    }
    return absl::OkStatus();
  }

  const CommandLine& line_;
  const Snapshot& snapshot_;
  const std::vector<Event>& events_;
  const OnStudyProgress& on_progress_;
  RehearsalOptions options_;
  size_t done_ = 0;
};

}  // namespace

absl::StatusOr<Report> RunStudy(const CommandLine& line,
                                const Snapshot& snapshot,
                                const std::vector<Event>& events,
                                const OnStudyProgress& on_progress) {
  return Study(line, snapshot, events, on_progress).Run();
}

}  // namespace quorate::whatif

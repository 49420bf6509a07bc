#include "sim/checkers/chronos/run_accounting.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

int64_t ToMillis(const json::Value& text) {
  absl::Time time;
  CHECK(absl::ParseTime(absl::RFC3339_full, text.AsString(), &time, nullptr))
      << text.AsString();
  return absl::ToUnixMillis(time);
}

std::string NameOf(const json::Value& history) {
  return std::string(history["name"].AsString());
}

int64_t CountSuccesses(const json::Value& history) {
  return std::ranges::count_if(history["runs"].items(), [](const auto& run) {
    return run["outcome"].AsString() == "succeeded";
  });
}

// Counts the runs that the job's parents have allowed to start.
int64_t CountReleased(const json::Value& history) {
  return std::ranges::count_if(history["runs"].items(), [](const auto& run) {
    return run["trigger"].AsString() == "parents" &&
           !absl::StartsWith(run["reason"].AsString(), "a parent");
  });
}

}  // namespace

void RunAccounting::Watch(Host& agent) {
  HostContainers& containers = agent.containers();
  containers.on_command = [this, alive = alive_,
                           other = std::move(containers.on_command)](
                              const io::ContainerSpec& spec) {
    if (other) other(spec);
    if (*alive) OnCommand(spec);
  };
  containers.on_command_ended =
      [this, alive = alive_, other = std::move(containers.on_command_ended)](
          const std::string& id, std::optional<int> wait_status) {
        if (other) other(id, wait_status);
        if (*alive) OnCommandEnded(id, wait_status);
      };
}

void RunAccounting::OnCommand(const io::ContainerSpec& spec) {
  if (!spec.environment.contains("CHRONOS_JOB_NAME")) return;
  const std::string& job = spec.environment.at("CHRONOS_JOB_NAME");
  Start start{.task_id = spec.environment.at("mesos_task_id"),
              .at = world_.wall_now()};
  CHECK(absl::SimpleAtoi(spec.environment.at("CHRONOS_JOB_RUN_TIME"),
                         &start.due_ms));
  if (!task_ids_.insert(start.task_id).second) {
    Fail(job, absl::StrCat("ran twice as task ", start.task_id));
  }
  std::vector<Start>& starts = starts_[job];
  running_[spec.id] = {job, starts.size()};
  starts.push_back(std::move(start));
}

void RunAccounting::OnCommandEnded(const std::string& id,
                                   std::optional<int> wait_status) {
  const auto ended = running_.extract(id);
  if (ended.empty()) return;
  const auto& [job, index] = ended.mapped();
  starts_[job][index].wait_status = wait_status;
}

const RunAccounting::Start* RunAccounting::FindStart(
    const std::string& job, const json::Value& attempt) {
  for (const Start& start : starts_[job]) {
    if (start.task_id == attempt["taskId"].AsString()) return &start;
  }
  return nullptr;
}

int RunAccounting::Running(const std::string& job) const {
  return static_cast<int>(std::count_if(
      running_.begin(), running_.end(),
      [&](const auto& entry) { return entry.second.first == job; }));
}

void RunAccounting::Verify(const json::Value& history,
                           const std::set<int64_t>& due_ms) {
  const std::string job = NameOf(history);
  VerifyDueTimes(history, due_ms);
  std::set<std::string> unclaimed;
  for (const Start& start : starts_[job]) unclaimed.insert(start.task_id);
  for (const json::Value& run : history["runs"].items()) {
    VerifyRun(job, run, unclaimed);
  }
  if (!unclaimed.empty()) {
    Fail(job, absl::StrCat("ran task ", *unclaimed.begin(),
                           ", which is not in its history"));
  }
}

void RunAccounting::VerifyDueTimes(const json::Value& history,
                                   std::set<int64_t> due_ms) {
  for (const json::Value& run : history["runs"].items()) {
    if (run["trigger"].AsString() != "schedule") continue;
    const int64_t first = ToMillis(run["due"]);
    const int64_t last =
        run["lastDue"].is_null() ? first : ToMillis(run["lastDue"]);
    const auto begin = due_ms.find(first);
    const auto end = due_ms.upper_bound(last);
    if (begin == due_ms.end() || !due_ms.contains(last) ||
        std::distance(begin, end) != run["count"].AsInt(1)) {
      return Fail(NameOf(history),
                  absl::StrCat("has a run for ", run["due"].AsString(),
                               ", which was not due or has another run"));
    }
    due_ms.erase(begin, end);
  }
  if (due_ms.empty()) return;
  Fail(NameOf(history),
       absl::StrCat("has neither a run nor a reason for its due time ",
                    absl::FormatTime(absl::FromUnixMillis(*due_ms.begin()),
                                     absl::UTCTimeZone())));
}

void RunAccounting::VerifyRun(const std::string& job, const json::Value& run,
                              std::set<std::string>& unclaimed) {
  const std::string which = absl::StrCat("its run for ", run["due"].AsString());
  const absl::string_view outcome = run["outcome"].AsString();
  std::set<int64_t> started;
  const Start* last = nullptr;
  for (const json::Value& attempt : run["attempts"].items()) {
    last = FindStart(job, attempt);
    if (unclaimed.erase(std::string(attempt["taskId"].AsString())) > 0 &&
        !started.insert(attempt["attempt"].AsInt()).second) {
      Fail(job, absl::StrCat("ran twice in one attempt of ", which));
    }
  }
  if (outcome == "succeeded" && started.empty()) {
    Fail(job, absl::StrCat("reports success for ", which, ", which never ran"));
  } else if (outcome == "succeeded" &&
             (last == nullptr || last->wait_status != 0)) {
    Fail(job, absl::StrCat("reports success for ", which,
                           ", whose command did not exit with 0"));
  } else if (outcome == "missed" && !started.empty()) {
    Fail(job, absl::StrCat("reports ", which, " as missed, but it ran"));
  } else if (outcome != "succeeded" && run["reason"].AsString().empty()) {
    Fail(job, absl::StrCat("left ", which, " ", outcome, " without a reason"));
  }
}

void RunAccounting::VerifyDependent(const json::Value& history,
                                    const json::Value& parent) {
  Verify(history, {});
  const int64_t successes = CountSuccesses(parent);
  const int64_t released = CountReleased(history);
  if (released != successes) {
    Fail(NameOf(history), absl::StrCat("has ", released, " runs for ",
                                       successes, " successes of its parent"));
  }
}

void RunAccounting::VerifyJoin(const json::Value& history,
                               const std::vector<json::Value>& parents) {
  Verify(history, {});
  const int64_t released = CountReleased(history);
  bool all_succeeded = true;
  for (const json::Value& parent : parents) {
    const int64_t successes = CountSuccesses(parent);
    if (released > successes) {
      return Fail(NameOf(history),
                  absl::StrCat("has ", released, " runs for ", successes,
                               " successes of its parent ", NameOf(parent)));
    }
    all_succeeded &=
        successes > 0 && successes == std::ssize(parent["runs"].items());
  }
  if (all_succeeded && released == 0) {
    Fail(NameOf(history), "has no run although its parents always succeeded");
  }
}

void RunAccounting::VerifyPolicy(const json::Value& history,
                                 const Policy& policy) {
  const std::string job = NameOf(history);
  for (const json::Value& run : history["runs"].items()) {
    const std::string which =
        absl::StrCat("its run for ", run["due"].AsString());
    int64_t commands = 0;
    for (const json::Value& attempt : run["attempts"].items())
      commands += FindStart(job, attempt) != nullptr;
    if (commands > policy.retries + 1) {
      Fail(job, absl::StrCat("started ", commands, " commands for ", which,
                             ", but has ", policy.retries, " retries"));
    }
    if (run["outcome"].AsString() == "killed" && !policy.killed_by_user) {
      Fail(job, absl::StrCat("reports ", which,
                             " as killed, but no user asked for that"));
    }
  }
}

void RunAccounting::AwaitLaunches(const std::string& job,
                                  const std::set<int64_t>& due_ms,
                                  io::Duration at_most) {
  std::set<int64_t> awaited = due_ms;
  size_t seen = 0;
  const std::vector<Start>& starts = starts_[job];
  const auto all_started = [&] {
    for (; seen < starts.size(); ++seen) awaited.erase(starts[seen].due_ms);
    return awaited.empty();
  };
  if (world_.RunUntil(all_started, at_most) || world_.failure()) return;
  Fail(job,
       absl::StrCat("did not launch its run for ",
                    absl::FormatTime(absl::FromUnixMillis(*awaited.begin()),
                                     absl::UTCTimeZone()),
                    ", although nothing was in its way"));
}

void RunAccounting::Fail(const std::string& job, const std::string& what) {
  world_.Fail(absl::StrCat("Chronos job ", job, " ", what));
}

}  // namespace quorate::sim

#include "core/marathon/state/instance.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/mutation.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/protocol/wire/host_attribute.h"

namespace quorate::marathon {
namespace {

struct Names {
  absl::string_view condition;
  absl::string_view task_state;
};

constexpr std::array<Names, 13> kNames = {{
    {"Staging", "TASK_STAGING"},
    {"Starting", "TASK_STARTING"},
    {"Running", "TASK_RUNNING"},
    {"Killing", "TASK_KILLING"},
    {"Unreachable", "TASK_UNREACHABLE"},
    {"UnreachableInactive", "TASK_UNREACHABLE"},
    {"Finished", "TASK_FINISHED"},
    {"Failed", "TASK_FAILED"},
    {"Killed", "TASK_KILLED"},
    {"Error", "TASK_ERROR"},
    {"Dropped", "TASK_DROPPED"},
    {"Gone", "TASK_GONE"},
    {"Unknown", "TASK_UNKNOWN"},
}};

// An instance has the first of these conditions that one of its tasks has. All
// that are not terminal come first, so an instance ends with its last task.
constexpr std::array kPrecedence = {
    Condition::kUnreachable, Condition::kKilling, Condition::kStaging,
    Condition::kStarting,    Condition::kRunning, Condition::kError,
    Condition::kFailed,      Condition::kGone,    Condition::kDropped,
    Condition::kUnknown,     Condition::kKilled,  Condition::kFinished};

bool HasItsProcesses(const Instance& instance) {
  return std::ranges::all_of(instance.tasks, &TaskProcess::is_up,
                             &Task::process);
}

bool AwaitsReadinessCheck(const Instance& instance) {
  if (!HasItsProcesses(instance)) return true;
  if (instance.awaits_ports) return true;
  const App* app = instance.spec->app();
  return instance.awaits_readiness && app && !app->readiness_checks.empty() &&
         !(instance.readiness && instance.readiness->ready);
}

size_t HealthChecksOfTask(const RunSpec& spec, size_t task) {
  if (const App* app = spec.app()) return app->health_checks.size();
  return spec.pod()->containers[task].health_check ? 1 : 0;
}

}  // namespace

absl::string_view ConditionName(Condition condition) {
  return kNames.at(static_cast<size_t>(condition)).condition;
}

absl::string_view TaskStateName(Condition condition) {
  return kNames.at(static_cast<size_t>(condition)).task_state;
}

const std::string* Agent::Field(const std::string& field) const {
  if (field == "hostname" || field == "@hostname") return &hostname;
  if (field == "@region") return region.empty() ? nullptr : &region;
  if (field == "@zone") return zone.empty() ? nullptr : &zone;
  const auto attribute = attributes.find(field);
  return attribute == attributes.end() ? nullptr : &attribute->second;
}

const std::string& Agent::name() const {
  const std::string* joined = Field(wire::kHostAttribute);
  return joined != nullptr ? *joined : hostname;
}

bool Agent::IsCalled(const std::string& word) const {
  return word == id || word == hostname || word == name();
}

Condition Instance::condition() const {
  for (const Condition candidate : kPrecedence) {
    if (std::ranges::find(tasks, candidate, &Task::condition) == tasks.end()) {
      continue;
    }
    return candidate == Condition::kUnreachable && inactive
               ? Condition::kUnreachableInactive
               : candidate;
  }
  return Condition::kUnknown;
}

std::optional<bool> Instance::healthy() const {
  bool complete = true;
  for (size_t i = 0; i < tasks.size(); ++i) {
    if (tasks[i].condition == Condition::kFinished) continue;
    if (tasks[i].process.is_failing()) return false;
    if (!std::ranges::all_of(tasks[i].health, &HealthResult::alive)) {
      return false;
    }
    complete &= tasks[i].health.size() == HealthChecksOfTask(*spec, i);
  }
  if (!complete || !HasHealthChecks(*spec)) return std::nullopt;
  return true;
}

bool Instance::PassesChecks() const {
  return healthy().value_or(!HasHealthChecks(*spec)) &&
         !AwaitsReadinessCheck(*this);
}

Availability Instance::availability() const {
  if (decommissioned) return Availability::kStopping;
  if (inactive) return Availability::kInactive;
  if (!confirmed || suspicion != Suspicion::kNone) {
    return Availability::kUnconfirmed;
  }
  const Condition now = condition();
  if (now < Condition::kRunning) return Availability::kPending;
  if (now > Condition::kRunning) return Availability::kFailing;
  if (!HasItsProcesses(*this))
    return healthy() == false ? Availability::kFailing : Availability::kPending;
  if (!probed) return Availability::kUnconfirmed;
  if (HasHealthChecks(*spec)) {
    const std::optional<bool> health = healthy();
    if (!health.has_value()) return Availability::kPending;
    if (!*health) return Availability::kFailing;
  }
  if (awaits_readiness || awaits_ports) return Availability::kPending;
  return evacuating ? Availability::kLeaving : Availability::kAvailable;
}

bool Instance::MayStillServe() const {
  if (decommissioned || AwaitsReadinessCheck(*this) || address_reused)
    return false;
  const bool doubted_by_master =
      unreachable_since ||
      (suspicion != Suspicion::kNone && unanswered_probes == 0);
  if (doubted_by_master ? Mutated(NamedBug("master.never_suspects_itself"))
                        : unanswered_probes == 0) {
    return false;
  }
  for (size_t i = 0; i < tasks.size(); ++i) {
    const Task& task = tasks[i];
    if (task.condition == Condition::kFinished) continue;
    const auto passed =
        std::ranges::count_if(task.health, [&](const HealthResult& result) {
          return result.alive ||
                 (result.first_success &&
                  result.consecutive_failures <= unanswered_probes);
        });
    if (!task.started_at || task.condition == Condition::kKilling ||
        IsTerminal(task.condition) ||
        std::cmp_less(passed, HealthChecksOfTask(*spec, i))) {
      return false;
    }
  }
  return true;
}

bool UsesVolume(const Instance& instance, const std::string& name) {
  return std::ranges::count(NamedVolumesOf(*instance.spec, instance.index),
                            name) > 0;
}

}  // namespace quorate::marathon

#include "core/definitions/validation/modes.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
// tidy-allow(core-order): the parser that will read a schedule must check it
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/lost_hosts.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/service_policies.h"
#include "core/definitions/validation/parts.h"
#include "core/protocol/launch_spec/service.h"
#include "core/protocol/schedules/schedule.h"

namespace quorate::marathon {
namespace {

// A task id of Chronos contains the name of its job.
constexpr size_t kMaxScheduledIdBytes = 200;

// Reports the features that the value of one label rules out.
class Exclusions {
 public:
  Exclusions(const Scope& scope, const char* label)
      : label_(scope["labels"][label]), value_(scope.spec().labels.at(label)) {
    const RunSpec& spec = scope.spec();
    Refuse(spec.pod() != nullptr, "a pod", "use an app");
    Refuse(HasPersistentVolumes(spec), "persistent volumes",
           RunsOnEveryAgent(spec) ? "use a hostPath" : "use a named volume");
    Refuse(spec.labels.contains(kCanaryInstancesLabel), kCanaryInstancesLabel);
  }

  void Refuse(bool is_used, absl::string_view feature,
              absl::string_view remedy = "remove one of the two") const {
    label_.Check(!is_used, absl::StrCat("cannot be '", value_, "' with ",
                                        feature, "; ", remedy));
  }

 private:
  Scope label_;
  std::string value_;
};

void ValidateOneShot(const Scope& scope) {
  const RunSpec& spec = scope.spec();
  const Exclusions once(scope, kModeLabel);
  once.Refuse(HasHealthChecks(spec) ||
                  (spec.app() && !spec.app()->readiness_checks.empty()),
              "health or readiness checks",
              "remove them, since the exit status decides");
  once.Refuse(
      FailurePolicyOf(spec).on_failure == FailurePolicy::OnFailure::kStop,
      "QUORATE_DEPLOY_ON_FAILURE=stop",
      "remove that, or its dependants would start after a failure");
}

void ValidateSchedule(const Scope& scope) {
  const RunSpec& spec = scope.spec();
  const auto [cron, zone] = JobScheduleOf(spec);
  const absl::Status has_zone = chronos::FindTimeZone(zone).status();
  scope["labels"][kTimeZoneLabel].Check(has_zone.ok(), has_zone.message());
  const Scope label = scope["labels"][kScheduleLabel];
  const absl::Status valid = chronos::Schedule::FromCron(cron, "", 0).status();
  label.Check(valid.ok(), valid.message());
  label.Check(RunsOnce(spec) && PoliciesOf(spec).restarts_in_place &&
                  spec.app()->executor.empty() && ParentId(spec.id) != kRootId,
              "needs a service of a project with an image of the type DOCKER, "
              "and QUORATE_MODE=once");
  label.Check(spec.instances <= 1 && !IsIndexed(spec) && !UsesTemplates(spec),
              "cannot be combined with replicas or placeholders, since a job "
              "has one run at a time");
  label.Check(
      RoutesOf(spec).empty() && spec.app()->port_definitions.empty() &&
          NetworkOwnerOf(spec).empty(),
      "cannot be combined with ports, or with another service's network");
  label.Check(spec.id.size() <= kMaxScheduledIdBytes, "needs a shorter id");
  label.Check(std::ranges::none_of(spec.constraints,
                                   [](const Constraint& each) {
                                     return each.field.starts_with('@');
                                   }),
              "needs constraints on 'hostname' or on attributes, without '@'");
}

bool CountsInstances(const Constraint& constraint) {
  using enum Constraint::Op;
  return constraint.op == kUnique || constraint.op == kGroupBy ||
         constraint.op == kMaxPer ||
         (constraint.op == kCluster && constraint.value.value_or("").empty());
}

void ValidateEveryAgent(const Scope& scope) {
  const RunSpec& spec = scope.spec();
  const Exclusions everywhere(scope, kModeLabel);
  everywhere.Refuse(!NamedVolumesOf(spec).empty(),
                    "a named volume, which is on one agent", "use a hostPath");
  everywhere.Refuse(std::ranges::any_of(spec.constraints, CountsInstances),
                    "a constraint that counts instances",
                    "select agents with IS, LIKE or UNLIKE");
  everywhere.Refuse(spec.upgrade.maximum_over_capacity > 0,
                    "a maximumOverCapacity",
                    "set that to 0, since an agent never has two instances");
  everywhere.Refuse(IsIndexed(spec), kIndexedLabel,
                    "use $HOST instead of an index");
  everywhere.Refuse(IsSingleInstance(spec), kSingleInstanceLabel);
}

bool NamesSlot(const Env& env) {
  return std::ranges::any_of(env, [](const auto& each) {
    return absl::StrContains(each.second.text, kSlotTemplate);
  });
}

bool NamesSlot(const RunSpec& spec) {
  if (NamesSlot(spec.env)) return true;
  if (const Pod* pod = spec.pod()) {
    return std::ranges::any_of(
        pod->containers, [](const auto& each) { return NamesSlot(each.env); });
  }
  const auto& container = spec.app()->container;
  return container &&
         std::ranges::any_of(container->parameters, [](const auto& each) {
           return each.first == "hostname" &&
                  absl::StrContains(each.second, kSlotTemplate);
         });
}

}  // namespace

void ValidateModes(const Scope& scope) {
  const RunSpec& spec = scope.spec();
  scope["labels"][kLostHostLabel].Check(
      LostHostPolicyOf(spec).on_suspicion !=
              LostHostPolicy::OnSuspicion::kReplace ||
          EarlyReplacementOf(spec) == EarlyReplacement::kAll,
      "cannot be 'replace' with data, a mode, a single-instance label or an "
      "unreachableStrategy that waits; remove it");
  std::set<std::string> unknown = StartOnlyDependencies(spec);
  for (const std::string& id : spec.dependencies) unknown.erase(id);
  scope["labels"][kAwaitStartLabel].Check(
      unknown.empty(),
      "must list absolute ids that are also in 'dependencies'");
  if (PoliciesOf(spec).has_hooks) {
    const absl::Status hooks = launch_spec::ParseHooks(HooksOf(spec)).status();
    scope["labels"][kHooksLabel].Check(hooks.ok(), hooks.message());
  }
  if (RunsOnce(spec)) ValidateOneShot(scope);
  if (!JobScheduleOf(spec).cron.empty()) ValidateSchedule(scope);
  if (RunsOnEveryAgent(spec)) ValidateEveryAgent(scope);
  if (RestartsOnlyOnFailure(spec))
    Exclusions(scope, kRestartLabel).Refuse(IsIndexed(spec), kIndexedLabel);
  if (spec.labels.contains(kRestartLabel)) {
    scope["labels"][kRestartLabel].Check(
        IsReplicated(spec),
        absl::StrCat("must be left out with the label ", kModeLabel));
  }
  scope["labels"][kPrimaryCheckLabel].Check(
      !HasPrimaryCheck(spec) ||
          (spec.app() && spec.app()->check && IsReplicated(spec) &&
           spec.instances <= kMaxReplicas),
      absl::StrCat("needs an app with a 'check', no mode and at most ",
                   kMaxReplicas, " instances"));
  scope["labels"][kCanaryInstancesLabel].Check(
      !HasReplicaVolumes(spec) || !spec.labels.contains(kCanaryInstancesLabel),
      "must be left out with a volume for each replica");
  if (HasReplicaVolumes(spec) || (UsesTemplates(spec) && NamesSlot(spec))) {
    scope["labels"][kIndexedLabel].Check(
        IsIndexed(spec) || RunsOnEveryAgent(spec),
        absl::StrCat("must be 'true' in order to use ", kSlotTemplate));
  }
}

}  // namespace quorate::marathon

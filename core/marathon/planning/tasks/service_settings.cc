#include "core/marathon/planning/tasks/service_settings.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/definitions/json/stored.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/state/durations.h"
#include "core/marathon/state/slots.h"

namespace quorate::marathon {
namespace {

using launch_spec::ServiceSettings;

std::string ContainerDigestOf(const RunSpec& spec, Version created_at) {
  const Service service = DecodeService(spec);
  RunSpec container = EncodeService(
      {.id = spec.id, .task = service.task, .mounts = service.mounts});
  // An agent would otherwise copy the files of the predecessor, which still
  // runs.
  container.version =
      service.upgrade.restart_starts_first ? spec.config : created_at;
  return crypto::Sha256(EncodeSpec(container));
}

// A database is unhealthy while it initializes or recovers, and a member of a
// replicated one also while its peers are away.
ServiceSettings::OnUnhealthy UnhealthyActionOf(const RunSpec& spec) {
  if (HasReplicaVolumes(spec)) return ServiceSettings::LEAVE_RUNNING;
  return WritesToVolume(spec) ? ServiceSettings::RESTART_IF_IT_WAS_HEALTHY
                              : ServiceSettings::RESTART;
}

}  // namespace

launch_spec::RestartRule RestartRuleOf(const RunSpec& spec) {
  const RestartPolicy policy = RestartPolicyOf(spec);
  launch_spec::RestartRule rule;
  rule.set_only_on_failure(policy.only_on_failure);
  rule.set_max_failures(policy.max_failures.value_or(0));
  // The default delay is meant for launches.
  if (policy.backoff.seconds > BackoffStrategy().seconds)
    rule.set_min_delay_ms(static_cast<uint32_t>(
        std::min<double>(policy.backoff.seconds * 1000, INT32_MAX)));
  return rule;
}

void AddServiceSettings(const Instance& instance, Version created_at,
                        mesos::v1::TaskInfo& task) {
  const RunSpec& spec = *instance.spec;
  ServiceSettings settings;
  if (!RunsOnce(spec)) {
    *settings.mutable_restart() = RestartRuleOf(spec);
    settings.set_on_unhealthy(UnhealthyActionOf(spec));
    // Validation has parsed them.
    *settings.mutable_hooks() =
        launch_spec::ParseHooks(HooksOf(spec)).value_or(launch_spec::Hooks());
    settings.set_replica(
        absl::StrCat(spec.id, " ", RunsOnEveryAgent(spec) ? 1 : instance.slot));
    settings.set_definition(ContainerDigestOf(spec, created_at));
  }
  const auto& grace = spec.app()->kill_grace_period_seconds;
  if (grace && !settings.hooks().pre_stop().empty())
    task.mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(
        FromSeconds(2 * *grace).count());
  if (const std::string name = HostnameOf(instance); !name.empty())
    task.mutable_container()->set_hostname(name);
  launch_spec::SetServiceSettings(settings, task);
}

}  // namespace quorate::marathon

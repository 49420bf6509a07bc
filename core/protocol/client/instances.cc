#include "core/protocol/client/instances.h"

#include "core/protocol/client/tasks.h"

namespace quorate::client {

void LocalVolume::Read(const Field& in) { in.Required("persistenceId", id); }

void HealthResult::Read(const Field& in) {
  in.Required("alive", alive);
  in.Optional("firstSuccess", first_success);
  in.Optional("lastFailure", last_failure);
}

void IpAddress::Read(const Field& in) { in.Required("ipAddress", ip); }

void AppTask::Read(const Field& in) {
  in.Optional("state", state);
  in.RequiredIf(IsLive(state), "id", id);
  in.RequiredIf(IsLive(state), "host", host);
  in.Optional("appId", app_id);
  in.Optional("slaveId", agent_id);
  in.Optional("version", version);
  in.Optional("stagedAt", staged_at);
  in.Optional("startedAt", started_at);
  in.Optional("restarts", restarts);
  in.Optional("restarting", restarting);
  in.Optional("restartedAt", restarted_at);
  in.Optional("unchecked", unchecked);
  in.Optional("ports", ports);
  in.Optional("ipAddresses", addresses);
  in.Optional("localVolumes", volumes);
  // The original may have null for a check without a result.
  std::vector<std::optional<HealthResult>> results;
  in.Optional("healthCheckResults", results);
  for (const auto& each : results)
    health.push_back(each.value_or(HealthResult()));
}

void AppTaskList::Read(const Field& in) { in.Required("tasks", tasks); }

void PodEndpoint::Read(const Field& in) {
  in.Optional("allocatedHostPort", host_port);
}

void PodCondition::Read(const Field& in) { in.Required("value", value); }

void PodTask::Read(const Field& in) {
  in.Optional("containerId", id);
  in.Required("status", state);
  in.Optional("statusSince", since);
  in.Optional("endpoints", endpoints);
  in.Optional("conditions", conditions);
}

void PodInstance::Read(const Field& in) {
  in.Required("id", id);
  in.Required("status", status);
  in.Optional("podId", pod_id);
  in.Optional("agentHostname", host);
  in.Optional("agentId", agent_id);
  in.Optional("containers", tasks);
  in.Optional("localVolumes", volumes);
}

bool PodInstance::may_be_live() const {
  return !status.empty() && status != "TERMINAL";
}

void PodStatus::Read(const Field& in) {
  in.Required("id", id);
  in.Optional("instances", instances);
}

}  // namespace quorate::client

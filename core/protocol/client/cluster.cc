#include "core/protocol/client/cluster.h"

#include "absl/strings/match.h"

namespace quorate::client {

void Amounts::Read(const Field& in) {
  in.Optional("cpus", cpus);
  in.Optional("mem", mem);
}

void DiskUse::Read(const Field& in) {
  in.Optional("disk.persistence.id", volume_id);
  in.Optional("disk.volume.mode", mode);
  shared = in.Has("shared");
  has_provider = in.Has("provider_id");
}

void Agent::Read(const Field& in) {
  in.Required("id", id);
  in.Required("hostname", hostname);
  in.Optional("pid", pid);
  in.Optional("port", port);
  in.Optional("version", version);
  in.Required("active", active);
  in.Optional("deactivated", deactivated);
  in.Optional("registered_time", registered_time);
  in.Optional("domain.fault_domain.region.name", region);
  in.Optional("domain.fault_domain.zone.name", zone);
  in.Optional("attributes", attributes);
  in.Optional("resources", total);
  in.RequiredIf(in.Has("resources"), "used_resources", used);
  in.Optional("reserved_resources_full", reserved);
  in.Optional("unreserved_resources_full", unreserved);
}

bool Agent::is_active() const { return active.value_or(false); }

bool Agent::is_disconnected() const { return active == false && !deactivated; }

std::string Agent::Address() const { return pid.substr(pid.find('@') + 1); }

std::string Agent::Ip() const {
  const std::string address = Address();
  return address.substr(0, address.rfind(':'));
}

std::vector<std::string> Agent::VolumeIds() const {
  std::vector<std::string> ids;
  for (const auto& [role, resources] : reserved) {
    for (const DiskUse& each : resources) {
      if (!each.volume_id.empty()) ids.push_back(each.volume_id);
    }
  }
  return ids;
}

void AgentMessages::Read(const Field& in) {
  in.Optional("domain", domain);
  in.Optional("reserved_resources_full", reserved);
  in.Optional("used_resources_full", used);
  if (in.Has("unreserved_resources_full")) {
    in.Required("unreserved_resources_full", unreserved);
  } else {
    in.Optional("unreserved_resources", unreserved_summary);
  }
}

void RecoveredAgent::Read(const Field& in) {
  in.Required("id", id);
  in.Required("hostname", hostname);
}

void AgentList::Read(const Field& in) {
  in.Required("slaves", agents);
  in.Optional("recovered_slaves", recovered);
}

void Framework::Read(const Field& in) {
  in.Required("id", id);
  in.Required("name", name);
  in.Optional("pid", pid);
  in.Optional("webui_url", webui_url);
  in.Optional("principal", principal);
  in.Optional("roles", roles);
  if (roles.empty()) in.Optional("role", roles.emplace_back("*"));
}

void FrameworkAddress::Read(const Field& in) {
  in.Required("framework_info.name", name);
  in.Optional("framework_info.webui_url", webui_url);
  in.Optional("framework_info.principal", principal);
  in.Optional("connected", connected);
}

void FrameworkList::Read(const Field& in) {
  json::Value body;
  in.Required("get_frameworks", body);
  in.Optional("get_frameworks.frameworks", frameworks);
}

void Allocation::Read(const Field& in) {
  in.Required("slave_id", agent_id);
  in.Required("framework_id", framework_id);
  in.Optional("executor_id", executor_id);
  in.Optional("role", role);
  in.Required("resources", resources);
}

void TaskUpdate::Read(const Field& in) {
  in.Optional("healthy", healthy);
  in.Optional("timestamp", time);
}

void Task::Read(const Field& in) {
  in.Required("id", id);
  in.Required("state", state);
  in.Optional("name", name);
  in.Optional("statuses", updates);
  in.Read(allocation);
}

void MasterState::Read(const Field& in) {
  in.Optional("activated_slaves", activated_agents);
  in.Optional("unreachable_slaves", unreachable_agents);
  in.Optional("id", id);
  in.Optional("cluster", name);
  in.Optional("version", version);
  in.Optional("build_user", build_user);
  in.Optional("domain.fault_domain.region.name", region);
  in.Optional("domain.fault_domain.zone.name", zone);
  in.Optional("flags", flags);
}

void MasterMetrics::Read(const Field& in) {
  in.Optional("master/slaves_suspected", suspected_agents);
  in.Required("master/slaves_unreachable", unreachable_agents);
}

void Role::Read(const Field& in) {
  in.Required("name", name);
  in.Required("weight", weight);
  in.Optional("frameworks", frameworks);
  in.Optional("quota.consumed", consumed);
  in.Optional("quota.guarantee", guarantee);
  in.Optional("quota.limit", limit);
}

void RoleList::Read(const Field& in) { in.Required("roles", roles); }

void Weight::Read(const Field& in) {
  in.Required("role", role);
  in.Required("weight", weight);
}

void Quota::Read(const Field& in) {
  in.Required("role", role);
  in.Optional("guarantees", guarantees);
  in.Optional("limits", limits);
}

void NamedScalar::Read(const Field& in) {
  in.Required("name", name);
  in.Required("scalar", scalar);
}

void QuotaInfo::Read(const Field& in) {
  in.Required("role", role);
  in.Optional("guarantee", guarantee);
}

bool IsNameOf(absl::string_view name, absl::string_view program) {
  // Chronos 2 appends its version to its name.
  return name == program ||
         (program == "chronos" && absl::StartsWith(name, "chronos-2."));
}

}  // namespace quorate::client

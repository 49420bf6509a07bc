#include "core/protocol/client/maintenance.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace quorate::client {

void DrainingTask::Read(const Field& in) {
  in.Required("task_id", id);
  in.Required("state", state);
  in.Required("framework_id", framework_id);
  in.Required("framework_connected", framework_connected);
}

void AgentDrain::Read(const Field& in) {
  in.Required("agent_id", id);
  in.Optional("hostname", hostname);
  in.Required("state", state);
  in.Required("connected", connected);
  in.Optional("scheduled", scheduled);
  in.Required("task_count", task_count);
  in.Required("tasks", tasks);
  in.Optional("executors", executors);
  in.Optional("operations", operations);
}

void MachineDrain::Read(const Field& in) {
  in.Optional("hostname", hostname);
  in.Optional("ip", ip);
  in.Required("mode", mode);
  in.Required("start_time", start_time);
  in.Required("agent_ids", agent_ids);
}

void FullDisk::Read(const Field& in) {
  in.Required("hostname", hostname);
  in.Required("shortage", shortage);
  in.Optional("task_id", task_id);
  in.Optional("task_usage", task_usage);
}

void DrainReport::Read(const Field& in) {
  in.Required("agents", agents);
  in.Optional("machines", machines);
  in.Optional("full_disks", full_disks);
}

void Machine::Read(const Field& in) {
  in.Optional("ip", ip);
  in.RequiredIf(ip.empty(), "hostname", hostname);
  in.Read(source);
}

bool Machine::Hosts(absl::string_view agent_hostname,
                    absl::string_view pid) const {
  return (hostname.empty() ||
          absl::EqualsIgnoreCase(hostname, agent_hostname)) &&
         (ip.empty() || absl::StrContains(pid, absl::StrCat("@", ip, ":")));
}

void Window::Read(const Field& in) {
  in.Required("machine_ids", machines);
  in.Required("unavailability.start.nanoseconds", start_ns);
  in.Optional("unavailability.duration.nanoseconds", duration_ns);
  in.Read(source);
}

json::Value Window::For(const std::vector<Machine>& others) const {
  json::Value::Array ids;
  ids.reserve(others.size());
  for (const Machine& machine : others) ids.push_back(machine.source);
  json::Value::Object members = source.members();
  members.insert_or_assign("machine_ids", json::Value(std::move(ids)));
  return json::Value(std::move(members));
}

void Schedule::Read(const Field& in) { in.Optional("windows", windows); }

void DrainingMachine::Read(const Field& in) { in.Required("id", id); }

void MaintenanceStatus::Read(const Field& in) {
  in.Optional("draining_machines", draining);
  in.Optional("down_machines", down);
}

}  // namespace quorate::client

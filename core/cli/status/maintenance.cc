#include "core/cli/status/maintenance.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/definitions/spec/version.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/maintenance.h"

namespace quorate::cli {
namespace {

using json::Value;

bool IsAmong(const client::Machine& machine,
             const std::vector<client::Machine>& machines) {
  return std::ranges::any_of(machines, [&](const client::Machine& other) {
    return absl::EqualsIgnoreCase(machine.hostname, other.hostname) &&
           machine.ip == other.ip;
  });
}

Value::Array WindowsWithout(const Value& schedule,
                            const std::vector<client::Machine>& machines) {
  Value::Array windows;
  for (client::Window& window :
       client::As<client::Schedule>(schedule).windows) {
    std::erase_if(window.machines, [&](const client::Machine& each) {
      return IsAmong(each, machines);
    });
    if (!window.machines.empty())
      windows.push_back(window.For(window.machines));
  }
  return windows;
}

Value Nanoseconds(std::chrono::nanoseconds time) {
  return Value(Value::Object{{"nanoseconds", Value(int64_t{time.count()})}});
}

}  // namespace

absl::StatusOr<Value> FindMachine(const std::string& word,
                                  const Value& schedule, const Value& agents) {
  const auto list = client::As<client::AgentList>(agents);
  std::optional<std::string> hostname;
  for (const client::RecoveredAgent& each : list.recovered) {
    if (each.id == word || absl::EqualsIgnoreCase(each.hostname, word))
      hostname = each.hostname;
  }
  std::optional<client::Agent> agent;
  for (const client::Agent& each : list.agents) {
    if (each.id == word || absl::EqualsIgnoreCase(each.hostname, word) ||
        (!agent && each.Ip() == word)) {
      agent = each;
      hostname = each.hostname;
    }
  }
  for (const client::Window& window :
       client::As<client::Schedule>(schedule).windows) {
    for (const client::Machine& machine : window.machines) {
      if (agent ? machine.Hosts(agent->hostname, agent->pid)
                : absl::EqualsIgnoreCase(machine.hostname,
                                         hostname.value_or(word)) ||
                      machine.ip == word) {
        return machine.source;
      }
    }
  }
  if (hostname) return Value(Value::Object{{"hostname", Value(*hostname)}});
  return absl::NotFoundError(
      absl::StrCat("no agent or scheduled machine is named '", Printable(word),
                   "'; 'mesos agents' lists them"));
}

bool IsInUse(const Value& machine, const Value& agents) {
  const auto id = client::As<client::Machine>(machine);
  const auto list = client::As<client::AgentList>(agents);
  const auto has_tasks_there = [&](const client::Agent& agent) {
    return id.Hosts(agent.hostname, agent.pid) &&
           agent.used.cpus + agent.used.mem > 0;
  };
  const auto may_be_there = [&](const client::RecoveredAgent& agent) {
    return id.hostname.empty() ||
           absl::EqualsIgnoreCase(id.hostname, agent.hostname);
  };
  return std::ranges::any_of(list.agents, has_tasks_there) ||
         std::ranges::any_of(list.recovered, may_be_there);
}

Value Unscheduled(const Value& schedule, const Value::Array& machines) {
  return Value(Value::Object{
      {"windows", Value(WindowsWithout(
                      schedule, client::AllAs<client::Machine>(machines)))}});
}

Value Scheduled(const Value& schedule, const Value::Array& machines,
                io::WallTime start, std::optional<io::Duration> duration) {
  std::vector<client::Machine> distinct;
  for (const client::Machine& machine :
       client::AllAs<client::Machine>(machines)) {
    if (!IsAmong(machine, distinct)) distinct.push_back(machine);
  }
  Value::Object unavailability = {
      {"start", Nanoseconds(start.time_since_epoch())}};
  if (duration) unavailability["duration"] = Nanoseconds(*duration);
  Value::Array windows = WindowsWithout(schedule, distinct);
  const client::Window added{.source = Value(Value::Object{
                                 {"unavailability", Value(unavailability)}})};
  windows.push_back(added.For(distinct));
  return Value(Value::Object{{"windows", Value(std::move(windows))}});
}

std::vector<std::string> ScheduleLines(const Value& schedule,
                                       const Value& status) {
  const auto windows = client::As<client::Schedule>(schedule).windows;
  const auto down = client::As<client::MaintenanceStatus>(status).down;
  if (windows.empty()) return {"no maintenance is scheduled"};
  Table table({{"HOSTNAME"}, {"IP"}, {"STATE"}, {"START"}, {"DURATION"}});
  for (const client::Window& window : windows) {
    for (const client::Machine& machine : window.machines) {
      table.Add({machine.hostname, machine.ip,
                 IsAmong(machine, down) ? "down" : "scheduled",
                 marathon::FormatTimestamp(
                     io::WallTime(std::chrono::nanoseconds(window.start_ns))),
                 window.duration_ns
                     ? TextOf(std::chrono::nanoseconds(*window.duration_ns))
                     : ""});
    }
  }
  return table.Lines();
}

}  // namespace quorate::cli

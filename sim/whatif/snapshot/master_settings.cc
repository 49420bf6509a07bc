#include "sim/whatif/snapshot/master_settings.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/client/cluster.h"
#include "core/client/maintenance.h"
#include "core/flags/values.h"
#include "core/json/copy.h"
#include "core/migration/definitions/definitions.h"

namespace quorate::whatif {
namespace {

constexpr int kMaxQuorum = 8;

bool ParseFlag(absl::string_view text, io::Duration& value) {
  return flags::ParseValue(text, &value).ok() &&
         value >= std::chrono::milliseconds(1) &&
         value <= std::chrono::hours(24 * 365);
}

bool ParseFlag(absl::string_view text, int& value) {
  return flags::ParseValue(text, &value).ok() && value > 0;
}

bool ParseFlag(absl::string_view text, double& percent) {
  return flags::ParseValue(absl::StripSuffix(text, "%"), &percent).ok();
}

bool ParseFlag(absl::string_view text, std::optional<master::RateLimit>& rate) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, '/');
  return parts.size() == 2 && ParseFlag(parts[0], rate.emplace().permits) &&
         ParseFlag(parts[1], rate->period);
}

void ReadFlags(std::map<std::string, std::string> flags, Snapshot& snapshot) {
  const auto read = [&](const char* name, auto& value) {
    if (!flags.contains(name)) return;
    auto parsed = value;
    if (ParseFlag(flags[name], parsed)) {
      value = parsed;
    } else {
      snapshot.gaps.push_back(
          absl::StrCat("The master's flag --", name, " cannot be read"));
    }
  };
  master::MasterOptions& master = snapshot.master;
  read("quorum", master.quorum);
  read("agent_ping_timeout", master.agent_ping_timeout);
  read("max_agent_ping_timeouts", master.max_agent_ping_timeouts);
  read("agent_reregister_timeout", master.agent_reregister_timeout);
  read("agent_removal_rate_limit", master.agent_removal_rate_limit);
  read("agent_unreachable_rate_limit", master.agent_unreachable_rate_limit);
  read("recovery_agent_removal_limit", master.recovery_agent_removal_limit);
  read("allocation_interval", master.allocation_interval);
  master.quorum = std::min(master.quorum, kMaxQuorum);
  snapshot.masters = 2 * master.quorum - 1;
  if (flags.empty()) {
    snapshot.gaps.emplace_back("The export lacks the master's flags");
  }
  const absl::string_view whitelist = flags["whitelist"];
  if (!whitelist.empty() && whitelist != "*") {
    snapshot.gaps.emplace_back(
        "The export lacks the master's --whitelist, so all agents are offered");
  }
}

// The master matches a machine by its name and its address, and the simulated
// agents have other addresses.
migration::Export::Records WindowsOf(const migration::Export& file,
                                     const Snapshot& snapshot) {
  std::multimap<absl::string_view, std::string> addresses;
  for (const AgentSeed& agent : snapshot.agents) {
    addresses.emplace(agent.fields->hostname, agent.fields->ip);
  }
  migration::Export::Records windows;
  for (const auto& window : client::AllAs<client::Window>(file.windows)) {
    json::Value::Array machines;
    for (const client::Machine& machine : window.machines) {
      const absl::string_view name = machine.hostname;
      while (const auto address = addresses.extract(name)) {
        machines.push_back(migration::With(machine.source, "ip",
                                           json::Value(address.mapped())));
      }
    }
    if (machines.empty()) continue;
    windows.push_back(
        migration::With(window.source, "machine_ids", json::Value(machines)));
  }
  return windows;
}

}  // namespace

void ReadMasterSettings(const migration::Export& file, Snapshot& snapshot) {
  const auto state = client::As<client::MasterState>(file.cluster);
  ReadFlags(state.flags, snapshot);
  snapshot.master.region = state.region;
  snapshot.master.zone = state.zone;
  const auto add_call = [&](const char* head,
                            const migration::Export::Records& records,
                            const char* tail) {
    if (records.empty()) return;
    snapshot.operator_calls.push_back(
        absl::StrCat(head, json::ToText(json::Value(records)), tail));
  };
  add_call(R"({"type":"UPDATE_WEIGHTS","update_weights":{"weight_infos":)",
           file.weights, "}}");
  add_call(R"({"type":"UPDATE_QUOTA",)"
           R"("update_quota":{"force":true,"quota_configs":)",
           file.quotas, "}}");
  add_call(R"({"type":"UPDATE_MAINTENANCE_SCHEDULE",)"
           R"("update_maintenance_schedule":{"schedule":{"windows":)",
           WindowsOf(file, snapshot), "}}}");
}

}  // namespace quorate::whatif

#include "sim/simulate/snapshot/master_settings.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/base/version.h"
#include "core/cli/migration/definitions.h"
#include "core/flags/values.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/maintenance.h"
#include "core/resources/minimums.h"

namespace quorate::whatif {
namespace {

constexpr int kMaxQuorum = 8;

// The beginnings of the names of flags that affect neither placement nor
// recovery, or whose effect is in other records.
constexpr absl::string_view kNeutralFlags =
    "advertise_ audit_log authenticat check_config cluster config_dir "
    "credentials domain help hostname http_ ip join_files log masters "
    "max_completed_ max_operator_ on_lost_leadership port proxy_to_leader "
    "publish_ quiet registry replica_credential require_agent_domain "
    "secrets_key ssl_ v0_ version webui_dir weights whitelist work_dir zk";

void NameUnmodelledFlags(const std::map<std::string, std::string>& unread,
                         Snapshot& snapshot) {
  const std::vector<absl::string_view> neutral =
      absl::StrSplit(kNeutralFlags, ' ');
  std::vector<std::string> names;
  for (const auto& [name, value] : unread) {
    const auto begins = [&](auto start) {
      return absl::StartsWith(name, start);
    };
    if (!value.empty() && std::ranges::none_of(neutral, begins))
      names.push_back("--" + name);
  }
  if (names.empty()) return;
  snapshot.assumptions.push_back(
      "These flags of the master are not modelled: " +
      absl::StrJoin(names, ", "));
}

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

bool ParseFlag(absl::string_view text, std::optional<io::Duration>& value) {
  return text.empty() || ParseFlag(text, value.emplace());
}

bool ParseFlag(absl::string_view text, OfferMinimums& value) {
  const absl::StatusOr<OfferMinimums> parsed = ParseMinimums(text);
  if (parsed.ok()) value = *parsed;
  return parsed.ok();
}

void ReadFlags(std::map<std::string, std::string> flags, Snapshot& snapshot) {
  if (flags.empty())
    snapshot.gaps.emplace_back("The export lacks the master's flags");
  const auto read = [&](const char* name, auto& value) {
    if (!flags.contains(name)) return;
    auto parsed = value;
    if (ParseFlag(flags.extract(name).mapped(), parsed)) {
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
  read("offer_timeout", master.offer_timeout);
  read("min_allocatable_resources", master.min_allocatable_resources);
  if (flags["root_submissions"] == "true") flags.erase("root_submissions");
  NameUnmodelledFlags(flags, snapshot);
  master.quorum = std::min(master.quorum, kMaxQuorum);
  snapshot.masters = 2 * master.quorum - 1;
  if (!flags["masters"].empty()) {
    snapshot.masters =
        1 + static_cast<int>(std::ranges::count(flags["masters"], ','));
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
  snapshot.servers = Servers(file, std::min(snapshot.masters, 2 * kMaxQuorum));
  if (!snapshot.servers.zookeeper.members.empty()) {
    snapshot.assumptions.emplace_back(
        "All ZooKeeper servers in --zk are up, and they are the whole "
        "ensemble");
  }
  std::vector<Server>& members = snapshot.servers.masters.members;
  if (std::ssize(members) > 2 * kMaxQuorum - 1) {
    members.resize(2 * kMaxQuorum - 1);
    snapshot.gaps.push_back(
        absl::StrCat("Only ", members.size(), " masters are simulated"));
  }
  snapshot.masters = static_cast<int>(members.size());
  if (state.build_user != kBuildUser) {
    // A migration changes the order of the agents.
    for (AgentSeed& agent : snapshot.agents) agent.registered_time = 0;
  }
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

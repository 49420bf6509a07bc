#include "core/cli/migration/check/check.h"

#include <algorithm>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/migration/check/parts.h"
#include "core/cli/migration/definitions.h"
#include "core/cli/migration/file/records.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/cluster.h"

namespace quorate::migration {
namespace {

using absl::StrCat;
using json::Value;

void CheckCompleteness(const Export& file, Findings& out) {
  for (const auto& omission : client::AllAs<Omission>(file.omissions)) {
    out.Block(omission.object, StrCat("not in the export: ", omission.error),
              "make it readable, for example with a credential that the ACLs "
              "allow everything, and export again");
  }
  const auto has_flags = [](const Value& server) {
    return client::As<ServerRecord>(server).type == "agent";
  };
  const auto is_of_agent = [](const Value& omission) {
    return client::As<Omission>(omission).flags_of == "agent";
  };
  if (!file.agents.empty() && std::ranges::none_of(file.servers, has_flags) &&
      std::ranges::none_of(file.omissions, is_of_agent)) {
    out.Block("the flags of the agents", "not in the export",
              "export again without --no-agent_flags");
  }
  for (const Value& deployment : file.deployments) {
    out.Block(StrCat("deployment ", IdOf(deployment)),
              "it was in progress, so the export has no settled state",
              "let it finish or cancel it, and export again");
  }
}

void CheckFrameworks(const Export& file, Findings& out) {
  std::map<std::string, int> tasks;
  for (const Value& task : file.tasks)
    ++tasks[client::As<client::Allocation>(task).framework_id];
  std::map<std::string, int> agents_of_role;
  for (const auto& agent : client::AllAs<client::Agent>(file.agents)) {
    for (const auto& [role, list] : agent.reserved) {
      ++agents_of_role[role];
    }
  }
  for (const auto& framework :
       client::AllAs<client::Framework>(file.frameworks)) {
    const std::string& id = framework.id;
    if (id == client::As<Source>(file.marathon).framework_id ||
        id == client::As<Source>(file.chronos).framework_id) {
      continue;
    }
    std::string reason =
        StrCat("only the exported Marathon and Chronos are moved; its tasks (",
               tasks[id], ") end when their agents move");
    for (const std::string& role : framework.roles) {
      const auto reserved = agents_of_role.find(role);
      if (reserved == agents_of_role.end()) continue;
      absl::StrAppend(&reason, "; its role '", reserved->first,
                      "' has reservations on agents (", reserved->second, ")");
    }
    const bool uses_v0 = !framework.pid.empty();
    out.Block(StrCat("framework ", framework.name, " (", id, ")"),
              uses_v0 ? reason + "; it uses a v0 driver" : reason,
              StrCat("retire it, or start it against the new masters",
                     uses_v0 ? ", which then need --v0_drivers" : ""));
  }
}

// While an agent moves, its tasks must fit on the others.
void CheckRoom(const Export& file, Findings& out) {
  const auto agents = client::AllAs<client::Agent>(file.agents);
  for (const auto& [name, member] : {std::pair("cpus", &client::Amounts::cpus),
                                     std::pair("mem", &client::Amounts::mem)}) {
    const auto used = [member](const client::Agent& agent) {
      return agent.used.*member;
    };
    const auto spare = [member](const client::Agent& agent) {
      return agent.total.*member - agent.used.*member;
    };
    const auto largest = std::ranges::max_element(agents, {}, used);
    if (largest == agents.end()) return;
    double room = -spare(*largest);
    for (const client::Agent& agent : agents) room += spare(agent);
    if (used(*largest) <= room) continue;
    out.Warn(StrCat("agent ", largest->hostname),
             StrCat("its tasks use ", used(*largest), " ", name,
                    ", and the other agents have only ", room, " to spare"),
             "add an agent to the new cluster first; 'mesos simulate FILE "
             "--each=hostname' also takes constraints into account");
  }
}

void CheckMarathonSettings(const Export& file, Findings& out) {
  for (const Value& plugin : file.plugins) {
    out.Block(StrCat("Marathon plugin ", IdOf(plugin)),
              "JVM plugins cannot be loaded",
              "do without it; authentication, teams and secrets are built in");
  }
  const marathon::SpecRules rules = RulesOf(file.marathon);
  std::string flags;
  if (rules.mesos_role != "*") flags = " --mesos_role=" + rules.mesos_role;
  if (!rules.features.empty()) {
    flags += " --enable_features=" + absl::StrJoin(rules.features, ",");
  }
  if (!rules.default_network_name.empty()) {
    flags += " --default_network_name=" + rules.default_network_name;
  }
  if (!flags.empty()) {
    out.Warn("Marathon", "its flags decide which definitions are accepted",
             "start the new one with" + flags);
  }
  if (client::As<client::MarathonInfo>(file.marathon).posts_events) {
    out.Warn("Marathon",
             "it posts events to subscribers, and Quorate's does not",
             "have them read /v2/events");
  }
}

// What the APIs do not show.
void ListManualChecks(const Export& file, Findings& out) {
  if (!client::As<client::MasterState>(file.cluster).flags["acls"].empty()) {
    out.Warn("the export", "ACLs may have hidden tasks, roles or reservations",
             "export with a principal that may view everything");
  }
  if (IsFromQuorate(file)) return;
  out.Warn("all hosts",
           "the export does not show their operating system; Quorate needs "
           "glibc 2.36 or later, as in Debian 12, and reinstalling a host "
           "erases the volumes on its root disk",
           "check each host, and back up its volumes before a reinstallation");
  out.Warn(
      "all hosts",
      "the export does not have the files that flags name, such as "
      "credentials and CNI networks",
      "copy them, and run mesos-master or mesos-agent with --check_config");
}

}  // namespace

std::vector<Finding> CheckExport(const Export& file, const FlagJudge& judge) {
  Findings out;
  Rehearsal rehearsal(RulesOf(file.marathon), file.time);
  CheckCompleteness(file, out);
  CheckFrameworks(file, out);
  CheckFlags(file, judge, out);
  CheckMarathonSettings(file, out);
  CheckDefinitions(file, rehearsal, out);
  CheckVolumes(file, rehearsal.catalog(), out);
  CheckRoom(file, out);
  ListManualChecks(file, out);
  std::vector<Finding> findings = out.Take();
  std::ranges::stable_partition(findings, &Finding::blocks);
  return findings;
}

}  // namespace quorate::migration

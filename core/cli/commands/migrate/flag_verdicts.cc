#include "core/cli/commands/migrate/flag_verdicts.h"

#include <algorithm>
#include <map>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/agent/isolators/isolators.h"
#include "core/cli/migration/file/records.h"
#include "core/flags/flags.h"
#include "core/flags/mesos/mesos_flags.h"
#include "core/flags/text.h"

namespace quorate::cli::commands {
namespace {

using migration::FlagVerdict;

// An implemented flag has no entry as its value.
using MesosFlagTable = std::map<std::string, std::optional<flags::Unsupported>>;

MesosFlagTable TableOf(flags::MesosProgram program) {
  MesosFlagTable table = {{"help", {}}, {"version", {}}};
  for (const std::string& name : flags::ImplementedMesosFlags(program)) {
    table[name];
  }
  for (const flags::Unsupported& flag : flags::UnsupportedMesosFlags(program)) {
    table.emplace(flag.name, flag);
  }
  return table;
}

FlagVerdict JudgeValue(const std::string& name, const std::string& value) {
  std::string problems;
  if (name == "isolation" && !absl::StartsWith(value, "file://")) {
    for (const std::string& isolator : flags::SplitList(value)) {
      if (agent::CheckIsolatorList(isolator).ok()) continue;
      absl::StrAppend(&problems, problems.empty() ? "" : ", ", isolator);
    }
  } else if (name == "image_providers") {
    for (const std::string& provider : flags::SplitList(value)) {
      if (absl::EqualsIgnoreCase(provider, "docker")) continue;
      absl::StrAppend(&problems, problems.empty() ? "" : ", ", provider);
    }
  }
  if (problems.empty()) return {};
  return {FlagVerdict::Kind::kRefused,
          absl::StrCat("--", name,
                       " names what the agent does not implement: ", problems)};
}

void JudgeAgentFlags(migration::ServerRecord server, migration::Findings& out) {
  auto& flags = server.flags;
  agent::IsolationOptions wanted;
  // JudgeValue reports an isolator that is not implemented.
  if (!agent::ParseIsolation(flags["isolation"],
                             {.cpu = true, .memory = true, .pids = true},
                             &wanted)
           .ok()) {
    return;
  }
  wanted.cpu_quota = flags["cgroups_enable_cfs"] == "true";
  wanted.docker_cpu = absl::StrContains(flags["containerizers"], "docker");
  wanted.enforce_disk_quota = flags["enforce_container_disk_quota"] == "true";
  if (!flags["effective_capabilities"].empty())
    wanted.effective_capabilities = 0;
  if (!flags["bounding_capabilities"].empty()) wanted.bounding_capabilities = 0;
  const absl::Status status =
      agent::CheckNeededIsolators(flags["isolation"], wanted);
  if (status.ok()) return;
  out.Block("agent " + server.name, std::string(status.message()),
            "add the isolator, or remove the flag, which Mesos ignores");
}

void JudgeMasterFlags(migration::ServerRecord server,
                      migration::Findings& out) {
  auto& flags = server.flags;
  if (flags.contains("v0_drivers")) return;  // It is Quorate's.
  const std::string object = "master " + server.name;
  if (std::ranges::any_of(flags, [](const auto& flag) {
        return flag.first.starts_with("authenticate") && flag.second == "true";
      })) {
    out.Warn(object,
             "with authentication, several masters start only if their "
             "replicas authenticate too",
             "give all new masters the same --replica_credential");
  }
  if (flags["authenticate_frameworks"] == "true" ||
      flags["authenticate"] == "true" ||
      flags["authenticate_http_frameworks"] == "true") {
    out.Warn(object,
             "an authenticated v0 scheduler is aborted when it loses its "
             "connection",
             "for Mesos' behaviour, give the new masters --v0_allow_reconnect "
             "with --v0_drivers");
  }
}

}  // namespace

std::vector<migration::Finding> JudgeFlagCombinations(
    const migration::Export& file) {
  migration::Findings out;
  for (const json::Value& record : file.servers) {
    const auto server = client::As<migration::ServerRecord>(record);
    (server.type == "agent" ? JudgeAgentFlags : JudgeMasterFlags)(server, out);
  }
  return out.Take();
}

FlagVerdict JudgeMesosFlag(bool of_agent, const std::string& name,
                           const std::string& value) {
  static const MesosFlagTable kTables[] = {
      TableOf(flags::MesosProgram::kMaster),
      TableOf(flags::MesosProgram::kAgent)};
  const MesosFlagTable& table = kTables[of_agent ? 1 : 0];
  auto entry = table.find(name);
  if (entry == table.end()) {
    entry = table.find(absl::StrReplaceAll(name, {{"slave", "agent"}}));
  }
  if (entry == table.end()) return {FlagVerdict::Kind::kUnknown};
  if (!entry->second) return JudgeValue(name, value);
  flags::FlagSet flags({.environment_prefix = ""});
  flags.AddUnsupported(*entry->second);
  const absl::Status loaded =
      flags.Load({.arguments = {absl::StrCat("--", entry->first, "=", value)}});
  if (!loaded.ok()) {
    return {FlagVerdict::Kind::kRefused, std::string(loaded.message())};
  }
  return {flags.warnings().empty() ? FlagVerdict::Kind::kAccepted
                                   : FlagVerdict::Kind::kIgnored};
}

}  // namespace quorate::cli::commands

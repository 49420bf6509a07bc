#include "prod/cmd/mesos/migrate/flag_verdicts.h"

#include <map>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/flags/flags.h"
#include "core/flags/text.h"
#include "prod/cmd/agent/isolators.h"
#include "prod/options/mesos_flags.h"

namespace quorate::prod {
namespace {

using migration::FlagVerdict;

// An implemented flag has no entry as its value.
using MesosFlagTable = std::map<std::string, std::optional<flags::Unsupported>>;

MesosFlagTable TableOf(options::MesosProgram program) {
  MesosFlagTable table = {{"help", {}}, {"version", {}}};
  for (const std::string& name : options::ImplementedMesosFlags(program)) {
    table[name];
  }
  for (const flags::Unsupported& flag :
       options::UnsupportedMesosFlags(program)) {
    table.emplace(flag.name, flag);
  }
  return table;
}

FlagVerdict JudgeValue(const std::string& name, const std::string& value) {
  std::string problems;
  if (name == "isolation" && !absl::StartsWith(value, "file://")) {
    for (const std::string& isolator : flags::SplitList(value)) {
      if (options::CheckIsolation(isolator).ok()) continue;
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

}  // namespace

FlagVerdict JudgeMesosFlag(bool of_agent, const std::string& name,
                           const std::string& value) {
  static const MesosFlagTable kTables[] = {
      TableOf(options::MesosProgram::kMaster),
      TableOf(options::MesosProgram::kAgent)};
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

}  // namespace quorate::prod

#include "core/cli/migration/agent/lost_settings.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace quorate::migration {
namespace {

using NamedValues = std::map<std::string, std::string>;

std::pair<std::string, std::string> SplitAssignment(absl::string_view text) {
  return absl::StrSplit(text, absl::MaxSplits('=', 1));
}

// The command line takes precedence, as in Mesos.
NamedValues FlagsGivenTo(const AgentSettings& agent) {
  NamedValues flags;
  for (absl::string_view variable : agent.variables) {
    if (!absl::ConsumePrefix(&variable, "MESOS_")) continue;
    const auto [name, value] = SplitAssignment(variable);
    flags[absl::AsciiStrToLower(name)] = value;
  }
  for (absl::string_view argument : agent.arguments) {
    if (!absl::ConsumePrefix(&argument, "--")) continue;
    const bool is_negated = absl::ConsumePrefix(&argument, "no-");
    auto [name, value] = SplitAssignment(argument);
    if (!absl::StrContains(argument, '='))
      value = is_negated ? "false" : "true";
    flags[name] = value;
  }
  return flags;
}

bool HasFileOf(const AgentSettings& agent, const std::string& flag) {
  return agent.files.contains(flag) || agent.files.contains("?" + flag) ||
         agent.files.contains("?no-" + flag);
}

}  // namespace

LostSettings FindLostSettings(
    const AgentSettings& old, const AgentSettings& next,
    const std::function<bool(const std::string& flag)>& is_implemented) {
  LostSettings lost;
  NamedValues kept = FlagsGivenTo(next);
  for (const auto& [name, value] : FlagsGivenTo(old)) {
    // The move names another master, and the journal has the agent's log.
    if (name == "master" || name == "log_dir" || !is_implemented(name))
      continue;
    if (!HasFileOf(next, name) && kept[name] != value) lost.flags[name] = value;
  }
  const std::set<std::string> variables(next.variables.begin(),
                                        next.variables.end());
  for (const std::string& variable : old.variables) {
    if (variable.starts_with("LIBPROCESS_") && !variables.contains(variable))
      lost.variables.insert(SplitAssignment(variable));
  }
  return lost;
}

}  // namespace quorate::migration

// Finds the settings of a running Mesos agent that Quorate's would not get.
//
// Mesos' wrapper reads /etc/default with a shell, and turns variables such as
// IP into flags. systemd runs no shell, and skips the lines with `export`.
//
// The comparison starts from what the process was given. Its /flags also lists
// defaults, many of which Quorate chooses differently on purpose.

#ifndef QUORATE_CORE_CLI_MIGRATION_AGENT_LOST_SETTINGS_H_
#define QUORATE_CORE_CLI_MIGRATION_AGENT_LOST_SETTINGS_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace quorate::migration {

struct AgentSettings {
  std::vector<std::string> arguments = {};  // Without the program's name.
  std::vector<std::string> variables = {};  // NAME=value.
  std::set<std::string> files = {};  // The names in its directories of flags.
};

struct LostSettings {
  std::map<std::string, std::string> flags;      // Their old values, by name.
  std::map<std::string, std::string> variables;  // Those of libprocess.
};

// A flag with a file among `next.files` is never lost, whatever the file holds,
// which is how the operator chooses another value.
LostSettings FindLostSettings(
    const AgentSettings& old, const AgentSettings& next,
    const std::function<bool(const std::string& flag)>& is_implemented);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_AGENT_LOST_SETTINGS_H_

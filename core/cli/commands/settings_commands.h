// `mesos settings` and `mesos label`.

#ifndef QUORATE_CORE_CLI_COMMANDS_SETTINGS_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_SETTINGS_COMMANDS_H_

#include <string>

#include "core/cli/commands/session.h"
#include "core/cli/status/status_view.h"

namespace quorate::cli::commands {

void ManageSettings(Session& session);
void ManageLabels(Session& session);

// Whether the user may change settings, and the setting `name` has no value.
bool MayChooseSetting(Session& session, const std::string& name);
// Returns when all hosts have applied the value.
void ApplySetting(Session& session, const std::string& name,
                  const std::string& value);

// Notes the hosts whose settings differ, for a user who may see that.
void AddSettingsNotes(Session& session, Part& part);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_SETTINGS_COMMANDS_H_

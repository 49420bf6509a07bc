// Gets the answers that a translation needs from the agents, through Marathon.

#ifndef QUORATE_CORE_CLI_COMMANDS_COMPOSE_LOOKUPS_H_
#define QUORATE_CORE_CLI_COMMANDS_COMPOSE_LOOKUPS_H_

#include <string>

#include "core/cli/commands/session.h"
#include "core/cli/compose/translate.h"

namespace quorate::cli::commands {

// Adds the answers to the questions of `draft` to `options`. In a dry run, a
// registry that cannot be reached is only a warning.
void LookUpImages(Session& session, const std::string& group,
                  const compose::Translation& draft, bool dry_run,
                  compose::TranslateOptions& options);
void LookUpHostPaths(Session& session, const std::string& group,
                     const compose::Translation& draft,
                     compose::TranslateOptions& options);

// False if `draft` opens a UDP port on every host, and Marathon would ignore or
// forbid that.
bool CanPublishUdp(Session& session, const std::string& group,
                   const compose::Translation& draft);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_COMPOSE_LOOKUPS_H_

// Gets the answers that a translation needs from the agents, through Marathon.

#ifndef QUORATE_CORE_CLI_COMMANDS_COMPOSE_LOOKUPS_H_
#define QUORATE_CORE_CLI_COMMANDS_COMPOSE_LOOKUPS_H_

#include <set>
#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/cli/deploy/definitions.h"
#include "core/definitions/compose/translate.h"

namespace quorate::cli::commands {

// Adds the answers to the questions of `draft` to `options`. In a dry run, a
// registry that cannot be reached is only a warning.
void LookUpImages(Session& session, const std::string& group,
                  const compose::Translation& draft, bool dry_run,
                  compose::TranslateOptions& options);
void LookUpHostPaths(Session& session, const std::string& group,
                     const compose::Translation& draft,
                     compose::TranslateOptions& options);

// The digest that the registry of `image` gives now, or "" if it gives none.
std::string CurrentDigestOf(Session& session, const std::string& group,
                            const std::string& image);

// True only if the registry of `image` has answered that it gives none.
bool IsRefusedImage(Session& session, const std::string& group,
                    const std::string& image);

// Adds a warning to each job whose image its registry refuses. It may still be
// pushed before the job is due.
void CheckImagesOfJobs(Session& session, std::vector<Definition>& definitions);

struct MovedTags {
  // Partial definitions with the new digests.
  json::Value::Array apps;
  std::string latest_version;  // Of the stored definitions of `apps`.
  // The ids of those whose files a restart would have kept.
  std::vector<std::string> losing_files;
  bool covers_all = true;  // No other of the services runs.
};

// Finds those of the services `ids` of `group` that have the pull policy
// "always", and whose tags have moved. One that cannot be upgraded by itself,
// or whose registry does not answer, gets a warning instead.
MovedTags FindMovedTags(Session& session, const std::string& group,
                        const std::vector<std::string>& ids);
// A dry run starts nothing, so its preview of a start needs `with_stopped`.
MovedTags FindMovedTags(Session& session, const std::string& group,
                        const std::vector<std::string>& ids, bool with_stopped);

// The ids of the apps in `draft` whose team may not give them their services'
// names on the network of another project.
std::set<std::string> FindUnnamedOutside(Session& session,
                                         const std::string& group,
                                         const compose::Translation& draft);

// False if `draft` opens a UDP port on every host, and Marathon would ignore or
// forbid that.
bool CanPublishUdp(Session& session, const compose::Translation& draft);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_COMPOSE_LOOKUPS_H_

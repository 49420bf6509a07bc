// The services that a command such as `mesos stop web worker` names, and the
// requests that change them in one deployment.

#ifndef QUORATE_CORE_CLI_COMMANDS_SERVICE_SETS_H_
#define QUORATE_CORE_CLI_COMMANDS_SERVICE_SETS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/cli/deploy/deployer.h"
#include "core/cli/workloads/names.h"

namespace quorate::cli::commands {

// One for each word. Fails unless they are different apps of one group.
std::vector<Workload> FindServiceSet(Session& session,
                                     const std::vector<std::string>& words);
std::vector<std::string> IdsOfServices(const std::vector<Workload>& services);

// Fails with `remedy` unless each of `ids` is a service of a Compose project.
void RequireComposeServices(Session& session,
                            const std::vector<std::string>& ids,
                            const std::string& remedy);

// Adds the parameter `key` to a request for `project`. Several names go into
// the body if Marathon takes them there, because a URL is limited.
void AddServiceList(Session& session, const std::string& project,
                    const char* key, const std::vector<std::string>& names,
                    DefinitionFile& request);
// `verb` is the route of a project that takes some of its services.
DefinitionFile RequestForServices(Session& session,
                                  const std::vector<std::string>& ids,
                                  const char* verb,
                                  const DeployOptions& options);
DefinitionFile RequestToScale(const std::map<std::string, int64_t>& instances);

// Says so if the files of this directory define any of `ids` otherwise than
// they are deployed, since a restart does not read them.
void NoteUndeployedEdits(Session& session, const std::vector<std::string>& ids);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_SERVICE_SETS_H_

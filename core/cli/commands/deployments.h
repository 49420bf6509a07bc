// Submits changes to Marathon, and reports how their deployments end.

#ifndef QUORATE_CORE_CLI_COMMANDS_DEPLOYMENTS_H_
#define QUORATE_CORE_CLI_COMMANDS_DEPLOYMENTS_H_

#include <string>

#include "core/base/json/value.h"
#include "core/cli/commands/session.h"
#include "core/cli/deploy/deployer.h"

namespace quorate::cli::commands {

// The flags of each command that starts a deployment.
class ChangeFlags {
 public:
  // This object outlives session.Parse().
  explicit ChangeFlags(Session& session);

  // Valid after session.Parse(). Fails for flags that make no sense.
  const DeployOptions& options() const;

  // Appends the lines about these flags to the help of a command.
  static std::string Usage(const char* usage);

 private:
  Session& session_;
  DeployOptions options_ = {
      .verify = true, .preview_heeds_locks = true, .queue = false};
};

// The beginning of the query for a route that verifies by default.
inline const char* QueryOfVerifiedRoute(const DeployOptions& options) {
  return options.verify ? "?" : "?verify=false&";
}

// Prints progress until the deployment has ended, and so have the runs of the
// jobs that it deletes or stops. `paused_jobs` are awaited too, for a stop that
// is repeated. Fails if the change is refused.
DeployResult RunDeployment(Session& session, const DefinitionFile& change,
                           const DeployOptions& options,
                           const std::vector<std::string>& paused_jobs = {});

// Whether a deployment that RunDeployment has left as successful still runs, as
// when it waits at its canaries.
bool AwaitsItsPromotion(Session& session, const std::string& deployment_id);

// A dry run that prints nothing.
DeployResult PreviewSilently(Session& session, const DefinitionFile& file,
                             DeployOptions options);

// Prints the last line, which goes to standard error for a failure, and returns
// the result for --json.
json::Value ReportResult(Session& session, const DeployResult& result);

// Reports `result`, and exits with 0 or kFailed.
[[noreturn]] void ExitWith(Session& session, const DeployResult& result);

// Rolls a running deployment back, and exits like ExitWith.
[[noreturn]] void UndoDeployment(Session& session, const std::string& id,
                                 DeployOptions options);

// Follows a deployment that has started to its end, and exits like ExitWith.
[[noreturn]] void FollowDeployment(Session& session, const std::string& id,
                                   DeployOptions options = {});

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_DEPLOYMENTS_H_

// Waits for the first certificate of each site that a deployment adds. Such a
// site answers 503 until then if it redirects to HTTPS.
//
// A site that was there before does not count, so a name whose DNS records are
// still missing fails no later release. It does count for a deployment that
// changes nothing, which is how a user repeats a failed one.

#ifndef QUORATE_CORE_CLI_COMMANDS_NEW_SITES_H_
#define QUORATE_CORE_CLI_COMMANDS_NEW_SITES_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/cli/deploy/deployer.h"

namespace quorate::answers {
class Certificate;
class CertificateList;
}  // namespace quorate::answers

namespace quorate::cli::commands {

class NewSites {
 public:
  // Precedes the deployment of `files`. `session` outlives this object.
  NewSites(Session& session, const std::vector<DefinitionFile>& files,
           const DeployOptions& options);

  // Follows the deployment. Turns a successful `result` into a failure if a new
  // site has no certificate in time. Nothing is rolled back, because Marathon
  // orders certificates only for the sites that it has.
  void AwaitCertificates(DeployResult& result, bool has_changed);

 private:
  absl::StatusOr<answers::CertificateList> FetchList();
  bool IsNewAndRedirects(const answers::Certificate& site);

  Session& session_;
  std::optional<io::Instant> deadline_;  // From --wait.
  std::vector<std::string> ids_;         // Empty if nothing is to be awaited.
  std::set<std::string> earlier_names_;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_NEW_SITES_H_

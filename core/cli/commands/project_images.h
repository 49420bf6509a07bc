// Provides the images of one deployment, with as few builds as possible: it
// takes an existing image if its sources have not changed, and runs
// equal builds once.

#ifndef QUORATE_CORE_CLI_COMMANDS_PROJECT_IMAGES_H_
#define QUORATE_CORE_CLI_COMMANDS_PROJECT_IMAGES_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/definitions/compose/build_sources.h"
#include "core/definitions/compose/translate.h"

namespace quorate::cli::commands {

class ProjectImages {
 public:
  // Both references outlive this object. A build with a `host_platform`
  // replaces an image for another platform, so it always runs.
  ProjectImages(Session& session, const compose::TranslateOptions& options,
                std::string builder,
                std::map<std::string, compose::Build> builds);

  // Returns the image's reference, or ends the command.
  std::string Provide(const std::string& repository);
  // The existing image that Provide would return, or "" if it would build one.
  // It says which, and changes nothing.
  std::string Predict(const std::string& repository);
  // For marathon::ServiceOrigin::sources, by image. The masters' registry keeps
  // its own record.
  const std::map<std::string, std::string>& records() const { return records_; }

 private:
  bool uses_masters() const;
  // These return "" if there is none.
  std::string Fingerprint(const std::string& repository);
  std::string EqualBuild(const std::string& repository) const;
  std::string DeployedPlatform(const std::string& repository) const;
  // The deployed image, if it has these sources and is still in its registry.
  absl::StatusOr<std::string> FindDeployed(const std::string& repository,
                                           const std::string& fingerprint);
  // The build's bases that no registry is known to have.
  const std::vector<compose::BuildSources::LocalImage>& LocalBases(
      const std::string& repository);
  // The build's bases whose registry depends on the agents' --docker_registry.
  std::vector<std::string> AmbiguousBases(const std::string& repository);
  absl::StatusOr<json::Value> ReadPullSettings(const std::string& repository);
  // Leads short names to the agents' --docker_registry.
  void QualifyShortNames(const std::string& repository,
                         const std::string& registry, compose::Build& build);
  // Also builds the bases that the builder does not have yet.
  absl::StatusOr<compose::Build> Prepare(const std::string& repository);
  absl::StatusOr<std::string> Find(const std::string& repository,
                                   const std::string& fingerprint);
  absl::StatusOr<std::string> Build(const std::string& repository,
                                    const std::string& fingerprint);

  Session& session_;
  const compose::TranslateOptions& options_;
  const std::string builder_;
  const std::map<std::string, compose::Build> builds_;  // By repository.
  const std::shared_ptr<compose::BuildSources> sources_;
  std::set<std::string> unpublished_;
  std::map<std::string, std::vector<compose::BuildSources::LocalImage>>
      local_bases_;               // By repository.
  std::string default_registry_;  // Set once a short name has been led there.
  bool avoids_default_registry_ = false;
  std::map<std::string, std::string> records_;
  std::set<std::string>
      inexact_;  // Those whose fingerprints have proved wrong.
  // The masters' last answer about pulls.
  std::optional<absl::StatusOr<std::string>> pull_settings_;
  std::set<std::string> in_builder_;  // The repositories that it has built.
  std::map<std::string, std::string>
      new_digests_;  // "@sha256:...", by repository.
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_PROJECT_IMAGES_H_

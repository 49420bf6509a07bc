// Decides whether the images of a Compose project are built, and builds them.
//
// Marathon records whether a service's image was built, and its name tells
// where to: "REGISTRY/PROJECT/SERVICE@sha256:...". Without a record, as for a
// service that was deployed through the API, such a name counts as built.

#ifndef QUORATE_CORE_CLI_COMMANDS_COMPOSE_BUILDS_H_
#define QUORATE_CORE_CLI_COMMANDS_COMPOSE_BUILDS_H_

#include <map>
#include <optional>
#include <string>

#include "core/cli/commands/session.h"
#include "core/definitions/compose/translate.h"

namespace quorate::answers {
class Origin;
}

namespace quorate::cli::commands {

class ComposeBuilds {
 public:
  // Declares its flags. All arguments outlive this object, which sets the
  // `registry` and the `built` of `options`.
  ComposeBuilds(Session& session, const compose::Project& project,
                compose::TranslateOptions& options);

  bool has_flags() const { return build_ || !(registry_ + builder_).empty(); }
  void CheckFlags();
  // Unless a flag asks for a build, this service keeps its deployed image.
  void KeepImageOf(const std::string& service) { kept_service_ = service; }

  // Follows the inspection of the cluster, which `is_offline` leaves out.
  void ChooseRegistry(bool is_offline);
  // Follows the lookups. A name such as "myapp" that cannot be pulled exists
  // only where it was built, and so makes this a built project.
  void BuildLocalNames();
  // A dry run builds nothing, and plans a new image unless it finds one with
  // the same sources.
  void Run(const compose::Translation& translation, bool dry_run);
  // Follows the lookup of the new images, and builds those again that are for
  // another architecture than the hosts'. Returns whether there were any.
  bool RebuildForHosts(const compose::Translation& translation);
  // What Marathon records as the sources of the images, by the services' ids.
  std::map<std::string, std::string> SourcesOf(
      const compose::Translation& translation) const;

 private:
  // Empty unless `image` is the result of a build of this project.
  std::string RegistryOf(const std::string& image,
                         const answers::Origin& origin) const;
  std::string RememberedRegistry();
  bool KeepsDeployedImage(const std::string& repository);

  Session& session_;
  const compose::Project& project_;
  compose::TranslateOptions& options_;
  std::optional<bool> build_;
  std::string registry_;
  std::string builder_;
  std::string kept_service_;
  bool has_built_ = false;
  std::map<std::string, std::string> records_;  // See ProjectImages::records.
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_COMPOSE_BUILDS_H_

// The part of `mesos deploy` that turns Compose files into definitions. Its
// methods are called in the order below, and fail the session on an error.

#ifndef QUORATE_PROD_CMD_MESOS_COMPOSE_COMPOSE_DEPLOY_H_
#define QUORATE_PROD_CMD_MESOS_COMPOSE_COMPOSE_DEPLOY_H_

#include <string>
#include <vector>

#include "core/cli/compose/translate.h"
#include "core/cli/definitions/definitions.h"
#include "prod/cmd/mesos/compose/local_project.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

class ComposeDeploy {
 public:
  static const char kUsage[];

  // Declares its flags. This object outlives session.Parse().
  explicit ComposeDeploy(Session& session);

  // Whether `paths` are Compose files, or a directory with one.
  bool Takes(const std::vector<std::string>& paths);

  // Changes nothing. The warnings are in the `ignored` of the first definition.
  // With --print, prints the result and exits.
  std::vector<cli::Definition> Translate(bool strict);

  // Builds and pushes the images, and returns the definitions that use them.
  // A dry run builds nothing, and assumes that the images have not changed.
  std::vector<cli::Definition> Build(bool dry_run);
  // Stores the secrets that the cluster lacks.
  void StoreSecrets();

 private:
  void InspectCluster();
  void InspectMaster();
  void FailOnErrors();
  std::vector<cli::Definition> Definitions();

  Session& session_;
  const LocalFiles files_;
  cli::compose::LoadOptions load_;
  cli::compose::TranslateOptions options_;
  std::string builder_;
  bool print_ = false;

  cli::compose::Report report_;
  cli::compose::Project project_;
  cli::compose::Translation translation_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_COMPOSE_COMPOSE_DEPLOY_H_

// The part of `mesos deploy` that turns Compose files into definitions. Its
// methods are called in the order below, and fail the session on an error.

#ifndef QUORATE_CORE_CLI_COMMANDS_COMPOSE_DEPLOY_H_
#define QUORATE_CORE_CLI_COMMANDS_COMPOSE_DEPLOY_H_

#include <optional>
#include <string>
#include <vector>

#include "core/cli/commands/compose_builds.h"
#include "core/cli/commands/session.h"
#include "core/cli/commands/volume_stream.h"
#include "core/cli/deploy/definitions.h"
#include "core/cli/deploy/deployer.h"
#include "core/definitions/compose/translate.h"

namespace quorate::cli::commands {

class ComposeDeploy {
 public:
  static const char kUsage[];

  // Declares its flags. This object outlives session.Parse().
  explicit ComposeDeploy(Session& session);

  // Whether `paths` are Compose files, or a directory with one.
  bool Takes(const std::vector<std::string>& paths);
  // Instead: whether the working directory has this service, which is then the
  // only one that is translated.
  bool TakesService(const std::string& name);
  // The user has named no file. Translate then fails or asks before other files
  // replace those of the deployed project.
  void GuessesFiles() { guesses_files_ = true; }
  // As --service does.
  void Select(const std::string& service) { load_.services.push_back(service); }
  bool with_dependencies() const { return load_.with_dependencies; }
  const compose::Project& project() const { return project_; }

  // Changes nothing. The warnings are in the `ignored` of the first definition.
  // With --print, prints the result and exits.
  std::vector<Definition> Translate(bool strict, bool dry_run = false);

  // Builds and pushes the images, and returns the definitions that use them.
  // A dry run builds nothing, and assumes that the images have not changed.
  std::vector<Definition> Build(bool dry_run);
  // Returns the same as Build, for the cluster as it is now.
  std::vector<Definition> TranslateAgain();
  // The one request that deploys the project. `services` are the result of
  // Build, with their files packed.
  DefinitionFile Request(std::vector<Definition> services,
                         const DeployOptions& options);
  // Makes the changes that must precede `request`, unless Marathon refuses its
  // dry run: moves Marathon off a published port, stores secrets, ties services
  // to the agents with their host paths, and imports directories. Returns the
  // warnings that it has printed, or nothing if the request is outdated.
  std::optional<std::vector<std::string>> Prepare(
      const DefinitionFile& request, const DeployOptions& options,
      const ImportDirectory& import = nullptr);
  // Prepare has asked the question that the deployment would ask.
  bool has_consent() const { return has_consent_; }
  bool has_imports() const { return !translation_.imports.empty(); }
  bool has_jobs() const;

 private:
  void PlacePins();
  void InspectCluster();
  void InspectMaster();
  bool AskForSecretNames();
  void FailOnErrors();
  bool ChooseImports();
  bool AskForImports();
  void CheckImportsAreMounted();
  std::vector<Definition> Definitions();

  Session& session_;
  const UserFiles& files_ = session_.shell().files();
  compose::LoadOptions load_;
  compose::TranslateOptions options_;
  std::string commit_;
  std::string source_request_;  // Only a follower gives it.
  bool remove_orphans_ = false;
  bool print_ = false;
  bool guesses_files_ = false;
  bool dry_run_ = false;
  bool has_asked_for_imports_ = false;
  bool moves_marathon_ = false;
  bool has_consent_ = false;
  bool takes_lists_in_body_ = true;      // False for a Marathon of 3.5.
  std::optional<bool> has_keyed_names_;  // Set once a master has told.

  compose::Report report_;
  compose::Project project_;
  compose::Translation translation_;
  ComposeBuilds builds_{session_, project_, options_};
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_COMPOSE_DEPLOY_H_

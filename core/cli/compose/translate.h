// Turns the selected services of a project into Marathon's apps. It changes
// nothing, and the same arguments give the same result.

#ifndef QUORATE_CORE_CLI_COMPOSE_TRANSLATE_H_
#define QUORATE_CORE_CLI_COMPOSE_TRANSLATE_H_

#include <map>
#include <string>
#include <vector>

#include "core/cli/compose/cluster_state.h"
#include "core/cli/compose/project.h"
#include "core/json/value.h"

namespace quorate::cli::compose {

struct TranslateOptions {
  ClusterState cluster;
  std::string origin;    // See kOriginLabel.
  std::string registry;  // Where built images go. Empty if nothing is built.
  // The references of the images that have been built, by repository.
  std::map<std::string, std::string> built;
  // Lets a deployed service leave the volume that has its data.
  bool replace_volumes = false;
  // Deletes the apps whose services are in no file, whatever their profile.
  bool remove_orphans = false;
};

struct Build {
  std::string context;
  std::vector<std::string> flags;  // Both buildah and docker take them.
  std::string input;               // For `dockerfile_inline`.
};

struct Translation {
  std::vector<json::Value> apps;
  std::map<std::string, Build> builds;         // By repository.
  std::map<std::string, std::string> secrets;  // The values to store, by name.
  // Null unless apps must be deleted. It is then deployed in place of `apps`,
  // and lists them and the deployed apps that stay.
  json::Value group;
};

// The result must not be used unless `report` is ok.
Translation Translate(const Project& project, const Files& files,
                      const TranslateOptions& options, Report& report);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_CLI_COMPOSE_TRANSLATE_H_

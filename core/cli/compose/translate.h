// Turns the selected services of a project into Marathon's apps. It changes
// nothing, and the same arguments give the same result.

#ifndef QUORATE_CORE_CLI_COMPOSE_TRANSLATE_H_
#define QUORATE_CORE_CLI_COMPOSE_TRANSLATE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/cli/compose/cluster_state.h"
#include "core/cli/compose/project.h"
#include "core/json/value.h"

namespace quorate::cli::compose {

struct TranslateOptions {
  ClusterState cluster;
  std::string origin;    // See marathon::ComposeSource.
  std::string registry;  // Where built images go. Empty if nothing is built.
  // The references of the images that have been built, by repository.
  std::map<std::string, std::string> built;
  // Lets a deployed service leave the volume that has its data.
  bool replace_volumes = false;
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
  // What the cluster must already have, by full name.
  std::set<std::string> external_volumes;
  std::set<std::string> external_secrets;
  // The services that are not selected, and those of them that have profiles.
  std::vector<std::string> other_services;
  std::vector<std::string> optional_services;
};

// The result must not be used unless `report` is ok.
Translation Translate(const Project& project, const Files& files,
                      const TranslateOptions& options, Report& report);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_CLI_COMPOSE_TRANSLATE_H_

// Turns the selected services of a project into Marathon's apps. It changes
// nothing, and the same arguments give the same result.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_TRANSLATE_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_TRANSLATE_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/definitions/compose/cluster_state.h"
#include "core/definitions/compose/project.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/definitions/spec/service.h"

namespace quorate::cli::compose {

// The first release that made the same containers from the same files; see
// core/marathon/projects/routes/translations.h.
inline constexpr char kTranslationName[] = "3.3";

// What the cluster has said about the name of an image.
struct ImageAnswer {
  std::optional<marathon::ResolvedImage> image;
  // Refuses the image's services. If `image` is set too, it is for another
  // architecture.
  std::string error;
  std::string host_platform = {};  // The one that such an image should have.
};

struct TranslateOptions {
  ClusterState cluster;
  std::string origin;    // See marathon::ComposeSource.
  std::string registry;  // Where built images go. Empty if nothing is built.
  // The references of the images that have been built, by repository.
  std::map<std::string, std::string> built;
  // Lets a deployed service leave the volume that has its data.
  bool replace_volumes = false;
  // The mounted directories that the user wants copied into volumes.
  std::vector<std::string> imported;
  // Unless this is set, a service keeps its digest while its image keeps its
  // name.
  bool pull = false;
  bool skip_docker_socket = false;  // Leaves out the services that mount it.
  std::map<std::string, ImageAnswer> images;  // By name.
  // The ids of the agents that have a service's host paths, by the id of its
  // app.
  std::map<std::string, std::vector<std::string>> path_holders;
  // The ids of the apps that may not have their services' names on the networks
  // of other projects.
  std::set<std::string> unnamed_outside;
  bool is_followed_commit = false;
  // The known names of secrets, by their stem, a dot and their value.
  std::map<std::string, std::string> secret_names = {};
};

struct Build {
  std::string context;
  std::vector<std::string> flags;    // Both buildah and docker take them.
  std::string input;                 // For `dockerfile_inline`.
  std::string dockerfile = {};       // Its text, unless the context is a URL.
  Variables secrets = {};            // The variables that `flags` refer to.
  std::set<std::string> bases = {};  // The repositories of the builds it uses.
  // The words that may name any other image, without their tags.
  std::set<std::string> outside_images = {};
  // As in Dockerfile. A build must have the builder of its bases, so they all
  // have each other's features.
  std::map<std::string, int> features = {};

  // The command sets the following just before it builds.
  bool is_first = false;
  std::string same_as = {};  // The repository of an equal build that has run.
  std::string host_platform = {};  // Empty unless it is known.
  std::string logins = {};         // A Docker configuration.
  std::set<std::string> insecure_registries = {};
  // If set, BuildAndPush calls it when HasHiddenSteps is true.
  std::function<void()> on_hidden_steps = {};
};

struct Import {
  std::string directory;
  std::optional<std::string> host;  // Set if its service is tied to one.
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
  std::map<std::string, Import> imports;  // By the new volume that each fills.
  // The directories that are uploaded for the first time although their mounts
  // are writable, and whether each covers a VOLUME of its image.
  std::map<std::string, bool> writable_uploads;
  std::vector<std::string> build_order;  // An image follows its bases.
  // What `images` and `path_holders` of the options lack, under the same keys.
  // The caller asks Marathon about these apps, and translates again.
  std::map<std::string, json::Value> image_questions;
  std::map<std::string, json::Value> path_questions;
  // The volumes to create in advance, and the ids of their agents.
  std::map<std::string, std::string> placed_volumes;
  // The mounts of the services that a `volumes_from` names.
  std::map<std::string, std::vector<marathon::Mount>> donated;
  // The VOLUMEs of running services that get a new volume, as "APP:PATH".
  std::set<std::string> emptied_paths;
  // The images of `apps` that come from a `build`, now or earlier.
  std::set<std::string> built_images;
};

// The result must not be used unless `report` is ok.
Translation Translate(const Project& project, const Files& files,
                      const TranslateOptions& options, Report& report);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_TRANSLATE_H_

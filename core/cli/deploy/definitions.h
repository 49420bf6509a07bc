// From the files that `mesos deploy` is given to the requests that it sends.

#ifndef QUORATE_CORE_CLI_DEPLOY_DEFINITIONS_H_
#define QUORATE_CORE_CLI_DEPLOY_DEFINITIONS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/value.h"
#include "core/base/yaml/document.h"
#include "core/cli/deploy/definition_file.h"

namespace quorate::cli {

struct Definition {
  enum class Kind { kApp, kPod, kGroup, kJob };
  Kind kind = Kind::kApp;
  std::string name;  // A canonical id, or the name of a job.
  std::string file;
  json::Value value;
  std::vector<std::string> ignored;  // A sentence for each ignored key.
  bool id_has_variable = false;
};

// `bytes` hold JSON or YAML, as the extension of `file` says; without one, JSON
// begins with a bracket. Each document is a definition or a list of them. One
// with a `name` and without an `id` is a job; see ReadDefinitionFile for the
// others. InvalidArgument, with the cause and without the name of the file.
absl::StatusOr<std::vector<Definition>> ReadDefinitions(
    const std::string& file, absl::string_view bytes,
    TemplateVariables& variables);

struct DeployPlan {
  // One for each group and pod, and then one for all apps.
  std::vector<DefinitionFile> deployments;
  std::vector<Definition> jobs;  // Parents precede their dependents.
};

// InvalidArgument if two definitions have one name, if one lies within the
// group that another defines, or if jobs depend on each other in a cycle.
absl::StatusOr<DeployPlan> PlanDeploy(std::vector<Definition> definitions);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DEPLOY_DEFINITIONS_H_

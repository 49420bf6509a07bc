// The Compose files of a `deploy` event. They are translated when the event
// happens, because the result depends on what the cluster runs by then.

#ifndef QUORATE_SIM_SIMULATE_COMPOSE_PROJECT_H_
#define QUORATE_SIM_SIMULATE_COMPOSE_PROJECT_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/json/value.h"
#include "core/cli/deploy/definition_file.h"
#include "core/definitions/compose/project.h"

namespace quorate::whatif {

class ComposeProject final : public cli::compose::Files {
 public:
  using ReadFile =
      std::function<absl::StatusOr<std::string>(const std::string& path)>;
  using AskMarathon =
      std::function<absl::StatusOr<json::Value>(const std::string& target)>;

  // `read_file` returns FailedPrecondition for a directory.
  ComposeProject(ReadFile read_file, cli::compose::LoadOptions options)
      : read_file_(std::move(read_file)), options_(std::move(options)) {}

  // Returns false if `paths` name no Compose file, and no directory with one.
  absl::StatusOr<bool> Load(const std::vector<std::string>& paths);

  // What `mesos deploy` would send. No image is looked up or built, and the
  // archives that it adds to `uploads` only stand for the mounted files.
  absl::StatusOr<cli::DefinitionFile> Request(
      const AskMarathon& ask,
      std::map<std::string, std::string>& uploads) const;

  Kind KindOf(const std::string& path) const override;
  absl::StatusOr<std::string> Read(const std::string& path) const override;

 private:
  const ReadFile read_file_;
  cli::compose::LoadOptions options_;
  cli::compose::Project project_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_COMPOSE_PROJECT_H_

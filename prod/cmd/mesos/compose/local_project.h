// Compose projects on this machine.

#ifndef QUORATE_PROD_CMD_MESOS_COMPOSE_LOCAL_PROJECT_H_
#define QUORATE_PROD_CMD_MESOS_COMPOSE_LOCAL_PROJECT_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/cli/compose/project.h"

namespace quorate::prod {

class LocalFiles : public cli::compose::Files {
 public:
  Kind KindOf(const std::string& path) const override;
  absl::StatusOr<std::string> Read(const std::string& path) const override;
};

// Has this process' variables and working directory, and no files yet.
absl::StatusOr<cli::compose::LoadOptions> ProcessLoadOptions();

// The id that the service `word` would have: PROJECT/SERVICE, or a service of
// the project in the working directory. Empty if it can be neither.
std::string IdOfService(const std::string& word);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_COMPOSE_LOCAL_PROJECT_H_

// Compose projects on this machine.

#ifndef QUORATE_PROD_CMD_MESOS_COMPOSE_LOCAL_PROJECT_H_
#define QUORATE_PROD_CMD_MESOS_COMPOSE_LOCAL_PROJECT_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/commands/shell.h"

namespace quorate::prod {

class LocalFiles : public cli::commands::UserFiles {
 public:
  Kind KindOf(const std::string& path) const override;
  std::vector<Access> AccessOf(const std::string& path) const override;
  absl::StatusOr<std::string> Read(const std::string& path) const override;
  absl::StatusOr<std::string> ReadUpTo(const std::optional<std::string>& path,
                                       size_t limit) const override;
  bool IsRegularFile(const std::string& path) const override;
  absl::StatusOr<std::vector<std::string>> List(
      const std::string& directory) const override;
  absl::StatusOr<volumes::Archive> Pack(const std::string& path) const override;
  std::string RealPrefix(const std::string& path) const override;
};

// Has this process' variables and working directory, and no files yet.
absl::StatusOr<cli::compose::LoadOptions> ProcessLoadOptions();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_COMPOSE_LOCAL_PROJECT_H_

// Undoes what Quorate's agent has changed on a host that returns to Mesos.

#ifndef QUORATE_PROD_CMD_MESOS_TOOLS_HOST_CLEANUP_H_
#define QUORATE_PROD_CMD_MESOS_TOOLS_HOST_CLEANUP_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace quorate::prod {

// Removes the files of the stopped agent of `work_dir` from
// RUNTIME_DIR/containers, where any file makes Mesos abort. Adds a warning to
// `report` for each file of another agent.
absl::Status RemoveContainerFiles(const std::string& work_dir,
                                  const std::string& runtime_dir,
                                  std::vector<std::string>& report);

// Gives other users the access that the agent has taken away. Mesos would not
// open a volume for the user of an image.
absl::Status ReopenVolumes(const std::vector<std::string>& directories);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_TOOLS_HOST_CLEANUP_H_

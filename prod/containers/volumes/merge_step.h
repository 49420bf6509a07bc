// The launch step that merges uploads into their named volumes, and takes them
// out of the container's mounts. See merged_uploads.h and merge_archive.h.

#ifndef QUORATE_PROD_CONTAINERS_VOLUMES_MERGE_STEP_H_
#define QUORATE_PROD_CONTAINERS_VOLUMES_MERGE_STEP_H_

#include <memory>
#include <string>

#include "core/agent/containerizer/launch_step.h"
#include "io/environment.h"

namespace quorate::prod {

std::unique_ptr<agent::LaunchStep> NewMergeStep(io::Environment& environment,
                                                const std::string& work_dir);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_VOLUMES_MERGE_STEP_H_

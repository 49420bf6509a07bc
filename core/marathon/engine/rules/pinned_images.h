// Keeps a rollback from pulling the image that made it necessary. A forced pull
// resolves its tag at each launch, so the configuration that an upgrade
// replaces is tied to the digests with which it ran.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_PINNED_IMAGES_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_PINNED_IMAGES_H_

#include <string>

#include "core/marathon/state/state.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::marathon {

// The digest that the agent reports in `status`. Empty if there is no valid
// one.
std::string ImageDigestOf(const mesos::v1::TaskStatus& status);

// Sets Workload::pinned_images for the upgrades in `change`. The caller saves
// the workloads.
void PinReplacedImages(const Change& change, State& state);

// Adds any pinned digests to the images in `launch`, which launches `spec`.
void UsePinnedImages(const Workload& workload, const RunSpec& spec,
                     mesos::v1::Offer::Operation& launch);

// Returns to the tags if `failure`, the last message of a task, says that the
// registry no longer has a pinned image.
void UnpinMissingImages(const std::string& failure, Workload& workload);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_PINNED_IMAGES_H_

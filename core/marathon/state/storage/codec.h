// Converts between the state and the values in the store. Decoding fails with
// DataLoss.

#ifndef QUORATE_CORE_MARATHON_STATE_STORAGE_CODEC_H_
#define QUORATE_CORE_MARATHON_STATE_STORAGE_CODEC_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

inline constexpr uint32_t kStoreFormat = 1;

std::string EncodeFramework(const std::string& id);
// Returns the id. FailedPrecondition if the format is newer than kStoreFormat.
absl::StatusOr<std::string> DecodeFramework(const std::string& bytes);

// `current` is the catalog's definition, or null.
std::string EncodeWorkload(const Workload& workload, const RunSpec* current);
// Returns the catalog's definition, or null. workload.versions must be loaded.
absl::StatusOr<RunSpecPtr> DecodeWorkload(const std::string& bytes,
                                          Workload& workload);

std::string EncodeRevisions(const RevisionTree& tree);
absl::StatusOr<RevisionTree> DecodeRevisions(const std::string& bytes);

std::string EncodeInstance(const Instance& instance);
// The definitions of `state` must be loaded.
absl::StatusOr<Instance> DecodeInstance(std::string id,
                                        const std::string& bytes,
                                        const State& state);

std::string EncodeReservation(const Reservation& reservation);
absl::StatusOr<Reservation> DecodeReservation(std::string id,
                                              const std::string& bytes);

std::string EncodeVolumeCopy(const VolumeCopy& copy);
absl::StatusOr<VolumeCopy> DecodeVolumeCopy(std::string id,
                                            const std::string& bytes);

std::string EncodePlan(const DeploymentPlan& plan);
absl::StatusOr<DeploymentPlan> DecodePlan(std::string id,
                                          const std::string& bytes);

std::string EncodeOutcome(const DeploymentOutcome& outcome);
absl::StatusOr<DeploymentOutcome> DecodeOutcome(const std::string& bytes);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_STORAGE_CODEC_H_

// Finds the disk space for the persistent volumes of one instance.

#ifndef QUORATE_CORE_MARATHON_PLANNING_VOLUME_MATCHER_H_
#define QUORATE_CORE_MARATHON_PLANNING_VOLUME_MATCHER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/definitions/spec/run_spec.h"
#include "core/marathon/planning/constraints.h"
#include "core/marathon/planning/open_offer.h"

namespace quorate::marathon {

class VolumeMatcher {
 public:
  explicit VolumeMatcher(const RunSpec& spec);

  // `sandbox_millis` of the root disk are needed besides the volumes.
  bool Fits(const OpenOffer& offer, int64_t sandbox_millis) const;
  // Requires Fits. Returns one unreserved disk resource for each volume, in the
  // order of PersistentVolumesOf.
  ResourceList Take(OpenOffer& offer) const;

 private:
  struct Volume {
    PersistentVolume spec;
    Constraints constraints;  // On the field "path".

    int64_t millis() const { return spec.size * 1000; }
    bool Accepts(const OpenOffer::Disk& disk) const;
  };
  struct Choice {
    size_t disk = 0;  // An index in OpenOffer::disks; unused for "root".
    int64_t millis = 0;
  };

  std::optional<std::vector<Choice>> Choose(const OpenOffer& offer) const;

  std::vector<Volume> volumes_;
  int64_t root_millis_ = 0;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_VOLUME_MATCHER_H_

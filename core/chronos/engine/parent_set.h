// Decides when a dependent job runs.
//
// A set holds one outcome of each parent. When it is complete, the dependent
// either runs or is recorded as missed, and the next outcome starts a new set.
// A parent that fails once therefore does not pair its later runs with older
// runs of the other parents.

#ifndef QUORATE_CORE_CHRONOS_ENGINE_PARENT_SET_H_
#define QUORATE_CORE_CHRONOS_ENGINE_PARENT_SET_H_

#include <string>

#include "core/chronos/engine/state.pb.h"
#include "core/chronos/job/job.pb.h"

namespace quorate::chronos {

struct ParentOutcome {
  std::string parent;
  bool succeeded = false;
  // A manual success can repair a closed set; a manual failure is ignored.
  bool manual = false;
};

enum class SetVerdict { kWait, kRun, kMiss };

// Within a set, a parent's success replaces its failure but not vice versa.
// After kMiss, `set.failed()` names the parents that did not succeed.
SetVerdict AddToSet(const ParentOutcome& outcome, int parent_count,
                    ParentSet& set);

// Drops the outcomes of jobs that are no longer parents of `job`. Returns true
// if that closes the set, because it was waiting only for those jobs.
bool KeepCurrentParents(const JobDefinition& job, ParentSet& set);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_ENGINE_PARENT_SET_H_

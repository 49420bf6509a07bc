// The answer to GET /v1/scheduler/facts, which `mesos export` records for
// `mesos simulate`: the flags that affect runs, and how long the runs take.

#ifndef QUORATE_CORE_CHRONOS_FACTS_H_
#define QUORATE_CORE_CHRONOS_FACTS_H_

#include <string>

#include "core/chronos/engine/job_table.h"
#include "core/chronos/job/options.h"
#include "core/security/rights/caller.h"

namespace quorate::chronos {

// Lists only the jobs that `caller` may read.
std::string FactsJson(const ChronosOptions& options, const JobTable& table,
                      const rights::Caller& caller);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_FACTS_H_

// Passes the messages about the jobs of projects between Marathon and Chronos.

#ifndef QUORATE_CORE_MASTER_TASKS_JOB_RELAY_H_
#define QUORATE_CORE_MASTER_TASKS_JOB_RELAY_H_

#include <string>

#include "core/master/state/context.h"

namespace quorate::master {

// Only the frameworks with the names "marathon" and "chronos" take part, so
// that a second Chronos runs no job twice. Chronos launches whatever it is
// sent, so the two must also have one principal, or those of `mesos init`.
void RelayProjectJobs(Context& context, const Framework& sender,
                      const std::string& data);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TASKS_JOB_RELAY_H_

#ifndef QUORATE_CORE_CHRONOS_JOB_JOB_WRITER_H_
#define QUORATE_CORE_CHRONOS_JOB_JOB_WRITER_H_

#include "absl/strings/string_view.h"
#include "core/base/json/writer.h"

namespace quorate::chronos {

class JobDefinition;

// Writes the members of a job into an open JSON object, in the form that
// ReadJob accepts. `schedule` is shown in place of the stored ISO 8601 text.
void WriteJobMembers(const JobDefinition& job, absl::string_view schedule,
                     json::JsonWriter& out);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_JOB_JOB_WRITER_H_

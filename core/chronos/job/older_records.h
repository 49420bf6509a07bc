// Converts what earlier releases have stored, when a leader loads it. The rest
// of Chronos sees only today's records.

#ifndef QUORATE_CORE_CHRONOS_JOB_OLDER_RECORDS_H_
#define QUORATE_CORE_CHRONOS_JOB_OLDER_RECORDS_H_

namespace quorate::chronos {

class JobDefinition;

void ConvertOlderJob(JobDefinition& job);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_JOB_OLDER_RECORDS_H_

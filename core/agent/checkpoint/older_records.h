// The forms in which earlier releases kept an agent's checkpoint. Recovery
// converts them, so no other part of the agent knows them.

#ifndef QUORATE_CORE_AGENT_CHECKPOINT_OLDER_RECORDS_H_
#define QUORATE_CORE_AGENT_CHECKPOINT_OLDER_RECORDS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/agent/checkpoint/checkpoint.h"
#include "io/disk.h"

namespace quorate::agent {

// Returns FailedPrecondition if the runs are kept below their frameworks. They
// would otherwise go unnoticed, and their tasks would be killed.
absl::Status CheckLayout(io::Disk& disk, const Paths& paths,
                         const std::string& agent_id);

// Before the journal, the log of each run was a file of its own.
struct OlderLog {
  std::string path;
  std::string container_id;
  std::string content;
};
// `names` are the entries of `directory`, which has no journal.
absl::StatusOr<std::vector<OlderLog>> ReadOlderLogs(
    io::Disk& disk, const std::string& directory,
    const std::vector<std::string>& names);

// The first release detected nothing for --resources in JSON. Returns `stored`
// with the resources of `now`, if that flag has not changed since then.
mesos::v1::AgentInfo WithDetectedResources(
    mesos::v1::AgentInfo stored, const mesos::v1::AgentInfo& now,
    const std::map<std::string, std::string>& flags,
    const std::string& default_role);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CHECKPOINT_OLDER_RECORDS_H_

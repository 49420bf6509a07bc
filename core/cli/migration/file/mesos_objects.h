// Converts the JSON of Mesos' classic endpoints, which an export keeps, to the
// types of the v1 API. The errors are InvalidArgument.

#ifndef QUORATE_CORE_CLI_MIGRATION_FILE_MESOS_OBJECTS_H_
#define QUORATE_CORE_CLI_MIGRATION_FILE_MESOS_OBJECTS_H_

#include "absl/status/statusor.h"
#include "core/base/json/value.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resources.h"

namespace quorate::migration {

// The id, host name, port, attributes and domain, but no resources.
absl::StatusOr<mesos::v1::AgentInfo> AgentInfoOf(const json::Value& record);

// All resources of an agent, with their reservations and volumes. A shared
// volume counts as an ordinary one.
absl::StatusOr<Resources> TotalResourcesOf(const json::Value& record);

// Reads {"cpus":1,"ports":"[80-80]"} as unreserved resources. Revocable ones
// are left out.
absl::StatusOr<Resources> SummaryResources(const json::Value& summary);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_FILE_MESOS_OBJECTS_H_

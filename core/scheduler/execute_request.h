// What mesos-execute launches: one task or a task group.

#ifndef QUORATE_CORE_SCHEDULER_EXECUTE_REQUEST_H_
#define QUORATE_CORE_SCHEDULER_EXECUTE_REQUEST_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resources.h"
#include "core/scheduler/execute.h"

namespace quorate::scheduler {

// A LAUNCH or LAUNCH_GROUP operation that is not yet bound to an offer.
// InvalidArgument for options that contradict each other or cannot be read.
// Unlike the APIs, it refuses unknown JSON fields and enum names: a person
// wrote them.
absl::StatusOr<mesos::v1::Offer::Operation> MakeOperation(
    const ExecuteOptions& options);

const google::protobuf::RepeatedPtrField<mesos::v1::TaskInfo>& TasksOf(
    const mesos::v1::Offer::Operation& operation);

// Binds `operation`, which came from MakeOperation, to the agent and to
// resources out of `offered`. Returns what `offered` lacks; the operation is
// usable only if that is empty.
Resources BindToOffer(Resources offered, const mesos::v1::AgentID& agent,
                      const std::string& role,
                      mesos::v1::Offer::Operation* operation);

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_EXECUTE_REQUEST_H_

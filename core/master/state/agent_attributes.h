// The attributes that frameworks see for an agent.

#ifndef QUORATE_CORE_MASTER_STATE_AGENT_ATTRIBUTES_H_
#define QUORATE_CORE_MASTER_STATE_AGENT_ATTRIBUTES_H_

#include <string>

#include "core/master/state/context.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::master {

// Sets `out` to those of `info`, and adds the name of a host that has joined.
void FillAttributes(
    const Context& context, const std::string& agent_id,
    const mesos::v1::AgentInfo& info,
    google::protobuf::RepeatedPtrField<mesos::v1::Attribute>* out);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_AGENT_ATTRIBUTES_H_

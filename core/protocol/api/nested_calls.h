// What clients and the agent share of the nested-container calls.

#ifndef QUORATE_CORE_PROTOCOL_API_NESTED_CALLS_H_
#define QUORATE_CORE_PROTOCOL_API_NESTED_CALLS_H_

#include <string>

#include "core/protocol/api/agent.pb.h"

namespace quorate::api {

// Our extension to LAUNCH_NESTED_CONTAINER_SESSION: with this header the
// command is a program of the host and joins only its parent's network
// namespace. Executors use it for HTTP and TCP checks.
inline constexpr char kNetworkOnlyHeader[] = "Quorate-Network-Only";

inline mesos::v1::ContainerID ChildId(const mesos::v1::ContainerID& parent,
                                      const std::string& name) {
  mesos::v1::ContainerID id;
  id.set_value(name);
  *id.mutable_parent() = parent;
  return id;
}

inline mesos::v1::agent::Call WaitContainerCall(
    const mesos::v1::ContainerID& id) {
  mesos::v1::agent::Call call;
  call.set_type(mesos::v1::agent::Call::WAIT_CONTAINER);
  *call.mutable_wait_container()->mutable_container_id() = id;
  return call;
}

}  // namespace quorate::api

#endif  // QUORATE_CORE_PROTOCOL_API_NESTED_CALLS_H_

#include "core/agent/http/executor_requests.h"

#include <string>

#include "absl/strings/strip.h"
#include "core/framework/v0/agent_id.h"
#include "core/framework/v0/message.h"
#include "core/protocol/api/agent.pb.h"
#include "core/protocol/api/media.h"

namespace quorate::agent {
namespace {

using mesos::v1::agent::Call;

// The container that the call manages, or null.
const mesos::v1::ContainerID* ContainerOf(const Call& call) {
  switch (call.type()) {
    case Call::LAUNCH_CONTAINER:
      return &call.launch_container().container_id();
    case Call::WAIT_CONTAINER:
      return &call.wait_container().container_id();
    case Call::KILL_CONTAINER:
      return &call.kill_container().container_id();
    case Call::REMOVE_CONTAINER:
      return &call.remove_container().container_id();
    case Call::LAUNCH_NESTED_CONTAINER:
      return &call.launch_nested_container().container_id();
    case Call::LAUNCH_NESTED_CONTAINER_SESSION:
      return &call.launch_nested_container_session().container_id();
    case Call::WAIT_NESTED_CONTAINER:
      return &call.wait_nested_container().container_id();
    case Call::KILL_NESTED_CONTAINER:
      return &call.kill_nested_container().container_id();
    case Call::REMOVE_NESTED_CONTAINER:
      return &call.remove_nested_container().container_id();
    default:
      return nullptr;
  }
}

}  // namespace

bool IsExecutorRequest(const http::Request& request) {
  if (v0::IsMessage(request)) return true;
  const std::string full_path = v0::PathWithoutToken(request.path);
  const absl::string_view path = absl::StripPrefix(full_path, "/slave(1)");
  if (path == "/api/v1/executor") return true;
  if (path != "/api/v1") return false;
  const api::Negotiation input =
      api::NegotiateContentType(request.headers.Get("Content-Type"));
  Call call;
  if (!input.type || !api::ParseBody(*input.type, request.body, &call).ok()) {
    return false;
  }
  const mesos::v1::ContainerID* container = ContainerOf(call);
  return container != nullptr && container->has_parent();
}

}  // namespace quorate::agent

#include "core/agent/nested/nested_api.h"

#include <csignal>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/nested/attachments.h"
#include "core/agent/nested/nested_config.h"
#include "core/protocol/api/nested_calls.h"

namespace quorate::agent {
namespace {

using http::Responder;
using http::Response;
using mesos::v1::ContainerID;
using mesos::v1::agent::Call;

constexpr int kMaxSignal = 64;

// Null for a call that names no container. Without its message, a call has an
// empty id.
const ContainerID* ContainerOf(const Call& call) {
  switch (call.type()) {
    case Call::LAUNCH_CONTAINER:
      return &call.launch_container().container_id();
    case Call::LAUNCH_NESTED_CONTAINER:
      return &call.launch_nested_container().container_id();
    case Call::LAUNCH_NESTED_CONTAINER_SESSION:
      return &call.launch_nested_container_session().container_id();
    case Call::WAIT_CONTAINER:
      return &call.wait_container().container_id();
    case Call::WAIT_NESTED_CONTAINER:
      return &call.wait_nested_container().container_id();
    case Call::KILL_CONTAINER:
      return &call.kill_container().container_id();
    case Call::KILL_NESTED_CONTAINER:
      return &call.kill_nested_container().container_id();
    case Call::REMOVE_CONTAINER:
      return &call.remove_container().container_id();
    case Call::REMOVE_NESTED_CONTAINER:
      return &call.remove_nested_container().container_id();
    case Call::ATTACH_CONTAINER_INPUT:
      return &call.attach_container_input().container_id();
    case Call::ATTACH_CONTAINER_OUTPUT:
      return &call.attach_container_output().container_id();
    default:
      return nullptr;
  }
}

absl::StatusOr<std::string> ValidId(const Call& call) {
  if (call.type() == Call::ATTACH_CONTAINER_INPUT) {
    return absl::InvalidArgumentError(
        "ATTACH_CONTAINER_INPUT needs 'Content-Type: application/recordio'");
  }
  const ContainerID& id = *ContainerOf(call);
  if (!id.has_value()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "Expecting '", absl::AsciiStrToLower(Call::Type_Name(call.type())),
        "' to be present"));
  }
  if (!id.has_parent() && call.type() != Call::ATTACH_CONTAINER_OUTPUT) {
    return absl::InvalidArgumentError(
        "Expecting 'container_id.parent' to be present; standalone containers "
        "are not supported");
  }
  return FlattenId(id);
}

template <typename Launch>
Call::LaunchContainer ToLaunchContainer(const Launch& launch) {
  Call::LaunchContainer call;
  *call.mutable_container_id() = launch.container_id();
  *call.mutable_command() = launch.command();
  if (launch.has_container()) *call.mutable_container() = launch.container();
  return call;
}

template <typename Kill>
int SignalOf(const Kill& kill) {
  return kill.has_signal() ? kill.signal() : SIGKILL;
}

template <typename Wait>
void Describe(const Termination& termination, Wait* wait) {
  if (termination.wait_status) wait->set_exit_status(*termination.wait_status);
  if (!termination.message.empty()) wait->set_message(termination.message);
  if (termination.limitation) {
    *wait->mutable_limitation() = *termination.limitation;
  }
  if (!termination.reason) return;
  wait->set_state(mesos::v1::TASK_FAILED);
  wait->set_reason(*termination.reason);
}

const Executor* OwnerOf(const Workload& workload, absl::string_view id) {
  const absl::string_view outermost = id.substr(0, id.find('.'));
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [executor_id, executor] : framework->executors) {
      if (executor->run->container_id == outermost) return executor.get();
    }
  }
  return nullptr;
}

}  // namespace

NestedApi::NestedApi(Context context)
    : context_(std::move(context)),
      attachments_(std::make_unique<Attachments>(
          context_.environment, context_.containerizer, context_.files,
          context_.consoles)) {}

NestedApi::~NestedApi() = default;

bool NestedApi::Handles(Call::Type type) {
  Call call;
  call.set_type(type);
  return ContainerOf(call) != nullptr;
}

void NestedApi::Handle(const Call& call, const http::Request& request,
                       Responder responder) {
  const absl::StatusOr<std::string> id = ValidId(call);
  if (!id.ok()) {
    return responder.Send(
        Response::Text(400, absl::StrCat("Failed to validate agent::Call: ",
                                         id.status().message())));
  }
  switch (call.type()) {
    case Call::LAUNCH_CONTAINER:
      return Launch({*id, call.launch_container()}, request,
                    std::move(responder));
    case Call::LAUNCH_NESTED_CONTAINER:
      return Launch({*id, ToLaunchContainer(call.launch_nested_container())},
                    request, std::move(responder));
    case Call::LAUNCH_NESTED_CONTAINER_SESSION:
      return Launch(
          {.id = *id,
           .call = ToLaunchContainer(call.launch_nested_container_session()),
           .session = true,
           .network_only = request.headers.Has(api::kNetworkOnlyHeader)},
          request, std::move(responder));
    case Call::WAIT_CONTAINER:
    case Call::WAIT_NESTED_CONTAINER:
      return Wait(*id, call.type() == Call::WAIT_NESTED_CONTAINER, request,
                  std::move(responder));
    case Call::KILL_CONTAINER:
      return responder.Send(Kill(*id, SignalOf(call.kill_container())));
    case Call::KILL_NESTED_CONTAINER:
      return responder.Send(Kill(*id, SignalOf(call.kill_nested_container())));
    case Call::REMOVE_CONTAINER:
    case Call::REMOVE_NESTED_CONTAINER:
      return responder.Send(Remove(*id));
    default:
      break;
  }
  const auto format = NegotiateOutput(request.headers);
  if (!format.ok()) {
    return responder.Send(Response::Text(406, format.status().message()));
  }
  attachments_->AttachOutput(*id, *format, std::move(responder));
}

void NestedApi::HandleStream(const http::Request& request,
                             std::unique_ptr<http::RequestBody> body,
                             Responder responder) {
  const std::optional<std::string> type =
      request.headers.Get("Message-Content-Type");
  const api::Negotiation input = api::NegotiateContentType(type);
  if (!input.type.has_value()) {
    return responder.Send(Response::Text(
        type.has_value() ? 415 : 400,
        "Expecting 'Message-Content-Type' of application/json or "
        "application/x-protobuf"));
  }
  attachments_->AttachInput(
      *input.type, std::move(body), std::move(responder),
      [this, request](const ContainerID& id) -> std::optional<Response> {
        if (!context_.admit_input) return std::nullopt;
        return context_.admit_input(request, id);
      });
}

bool NestedApi::AddWaiter(Waiters& waiters, const std::string& id,
                          Waiter waiter) {
  std::vector<Waiter>& list = waiters[id];
  if (list.size() >= kMaxWaiters) {
    list.front().responder.Send(
        Response::Text(503, "Too many requests wait for this container"));
    list.erase(list.begin());
  }
  list.push_back(std::move(waiter));
  return list.size() == 1;
}

void NestedApi::Launch(const NestedRequest& nested,
                       const http::Request& request, Responder responder) {
  const std::string& id = nested.id;
  const std::string parent_id = id.substr(0, id.rfind('.'));
  const Executor* executor = OwnerOf(context_.workload, id);
  if (executor == nullptr || !context_.containerizer.IsLive(parent_id)) {
    return responder.Send(ContainerNotFound(parent_id));
  }
  auto config =
      MakeNestedConfig(nested, *context_.containerizer.Find(parent_id),
                       *executor, context_.agent_ip);
  if (!config.ok()) {
    return responder.Send(
        Response::Text(absl::IsPermissionDenied(config.status()) ? 403 : 400,
                       config.status().message()));
  }
  if (nested.session) {
    const auto format = NegotiateOutput(request.headers);
    if (!format.ok()) {
      return responder.Send(Response::Text(406, format.status().message()));
    }
    return attachments_->LaunchSession(*std::move(config), *format,
                                       std::move(responder));
  }
  // A repeated request learns the outcome of the launch that is under way.
  if (!AddWaiter(launching_, id, {std::move(responder)})) return;
  context_.containerizer.Launch(
      *std::move(config),
      [this, id](const absl::Status& status) { OnLaunched(id, status); });
}

void NestedApi::OnLaunched(const std::string& id, const absl::Status& status) {
  Response response;
  if (absl::IsAlreadyExists(status) &&
      context_.containerizer.Find(id) != nullptr) {
    response.status = 202;
  } else if (!status.ok()) {
    response = Response::Text(400, status.message());
  }
  const auto node = launching_.extract(id);
  for (Waiter& waiter : node.mapped()) waiter.responder.Send(response);
}

void NestedApi::Wait(const std::string& id, bool deprecated,
                     const http::Request& request, Responder responder) {
  const api::Negotiation output =
      api::NegotiateAccept(request.headers.GetJoined("Accept"));
  if (!output.type.has_value()) {
    return responder.Send(Response::Text(output.http_status, output.error));
  }
  if (context_.containerizer.Find(id) == nullptr) {
    return responder.Send(ContainerNotFound(id));
  }
  if (!AddWaiter(waiting_, id,
                 {std::move(responder), *output.type, deprecated})) {
    return;
  }
  context_.containerizer.Wait(
      id, [this, id](const Termination& end) { OnEnded(id, end); });
}

void NestedApi::OnEnded(const std::string& id, const Termination& termination) {
  using Reply = mesos::v1::agent::Response;
  const auto node = waiting_.extract(id);
  for (Waiter& waiter : node.mapped()) {
    Reply reply;
    if (waiter.deprecated) {
      reply.set_type(Reply::WAIT_NESTED_CONTAINER);
      Describe(termination, reply.mutable_wait_nested_container());
    } else {
      reply.set_type(Reply::WAIT_CONTAINER);
      Describe(termination, reply.mutable_wait_container());
    }
    waiter.responder.Send(Response::Ok(api::SerializeBody(waiter.media, reply),
                                       api::MediaTypeName(waiter.media)));
  }
}

Response NestedApi::Kill(const std::string& id, int signal) {
  if (signal < 1 || signal > kMaxSignal) {
    return Response::Text(
        400, absl::StrCat("'signal' must be between 1 and ", kMaxSignal));
  }
  const absl::Status status = context_.containerizer.Kill(id, signal);
  if (absl::IsNotFound(status)) return ContainerNotFound(id);
  return status.ok() ? Response() : Response::Text(500, status.message());
}

Response NestedApi::Remove(const std::string& id) {
  const absl::Status status = context_.containerizer.Remove(id);
  if (status.ok() || absl::IsNotFound(status)) return Response();
  return Response::Text(500, status.message());
}

}  // namespace quorate::agent

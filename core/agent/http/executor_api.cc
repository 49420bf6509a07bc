#include "core/agent/http/executor_api.h"

#include <glog/logging.h>

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/api/media.h"

namespace quorate::agent {
namespace {

using mesos::v1::TaskStatus;
using ExecutorCall = mesos::v1::executor::Call;

constexpr size_t kUuidBytes = 16;
// Limits a status, because masters and frameworks receive all of it.
constexpr size_t kMaxStatusBytes = 8 << 20;

absl::Status Missing(absl::string_view field) {
  return absl::InvalidArgumentError(
      absl::StrCat("Expecting '", field, "' to be present"));
}

absl::Status ValidateStatus(const ExecutorCall& call,
                            const TaskStatus& status) {
  if (!status.has_uuid()) return Missing("uuid");
  if (status.uuid().size() != kUuidBytes) {
    return absl::InvalidArgumentError("'uuid' is not a valid UUID");
  }
  const std::string& executor = call.executor_id().value();
  if (status.has_executor_id() && status.executor_id().value() != executor) {
    return absl::InvalidArgumentError(
        absl::StrCat("ExecutorID in Call: ", executor,
                     " does not match ExecutorID in TaskStatus: ",
                     status.executor_id().value()));
  }
  if (status.source() != TaskStatus::SOURCE_EXECUTOR || !status.has_source()) {
    return absl::InvalidArgumentError(
        absl::StrCat("Received Call from executor ", executor,
                     " with invalid source, expecting 'SOURCE_EXECUTOR'"));
  }
  if (status.state() == mesos::v1::TASK_STAGING) {
    return absl::InvalidArgumentError(
        absl::StrCat("Received TASK_STAGING from executor ", executor,
                     " which is not allowed"));
  }
  if (status.ByteSizeLong() > kMaxStatusBytes) {
    return absl::InvalidArgumentError("'status' is larger than 8 MiB");
  }
  return absl::OkStatus();
}

// An invalid update must not keep the executor from subscribing.
void DropInvalidUpdates(ExecutorCall* call) {
  auto* updates = call->mutable_subscribe()->mutable_unacknowledged_updates();
  for (int i = updates->size() - 1; i >= 0; --i) {
    const absl::Status valid = ValidateStatus(*call, updates->Get(i).status());
    if (valid.ok()) continue;
    LOG(WARNING) << "dropping an update: " << valid.message();
    updates->DeleteSubrange(i, 1);
  }
}

}  // namespace

absl::Status ValidateCall(const ExecutorCall& call) {
  if (!call.has_type()) return Missing("type");
  switch (call.type()) {
    case ExecutorCall::SUBSCRIBE:
      return call.has_subscribe() ? absl::OkStatus() : Missing("subscribe");
    case ExecutorCall::UPDATE:
      return call.has_update() ? ValidateStatus(call, call.update().status())
                               : Missing("update");
    case ExecutorCall::MESSAGE:
      return call.has_message() ? absl::OkStatus() : Missing("message");
    case ExecutorCall::HEARTBEAT:
    case ExecutorCall::UNKNOWN:
      return absl::OkStatus();
  }
  return absl::OkStatus();
}

void ExecutorApi::Handle(const http::Request& request,
                         http::Responder responder) {
  const auto refuse = [&responder](int status, absl::string_view text) {
    responder.Send(http::Response::Text(status, text));
  };
  if (!open_) return refuse(503, "Agent has not finished recovery");
  const api::Negotiation input =
      api::NegotiateContentType(request.headers.Get("Content-Type"));
  if (!input.type.has_value()) return refuse(input.http_status, input.error);
  Call call;
  absl::Status status = api::ParseBody(*input.type, request.body, &call);
  if (!status.ok()) return refuse(400, status.message());
  status = ValidateCall(call);
  if (!status.ok()) {
    if (call.type() == Call::UPDATE) executors_.CountInvalidUpdate();
    if (call.type() == Call::MESSAGE) executors_.CountInvalidMessage();
    return refuse(400, absl::StrCat("Failed to validate executor::Call: ",
                                    status.message()));
  }
  const Workload& workload = executors_.workload();
  const std::string& framework_id = call.framework_id().value();
  if (workload.FindFramework(framework_id) == nullptr) {
    return refuse(400, "Framework cannot be found");
  }
  Executor* executor =
      workload.FindExecutor(framework_id, call.executor_id().value());
  if (executor == nullptr || executor->in_agent ||
      executor->state == Executor::State::kTerminated) {
    return refuse(400, "Executor cannot be found");
  }
  if (call.type() == Call::SUBSCRIBE) {
    return Subscribe(request, *executor, std::move(call), std::move(responder));
  }
  if (executor->stream == nullptr) {
    return refuse(403, "Executor is not subscribed");
  }
  switch (call.type()) {
    case Call::UPDATE:
      status = executors_.Update(
          *executor, std::move(*call.mutable_update()->mutable_status()));
      if (!status.ok()) {
        // The header tells the executor that its subscription is intact.
        http::Response busy = http::Response::Text(503, status.message());
        busy.headers.Set("Retry-After", "10");
        return responder.Send(std::move(busy));
      }
      break;
    case Call::MESSAGE:
      executors_.ForwardMessage(*executor, call.message().data());
      break;
    case Call::HEARTBEAT:
      break;
    default:
      return refuse(501, "Not Implemented");
  }
  http::Response accepted;
  accepted.status = 202;
  responder.Send(std::move(accepted));
}

void ExecutorApi::Subscribe(const http::Request& request, Executor& executor,
                            Call call, http::Responder responder) {
  const api::Negotiation output =
      api::NegotiateAccept(request.headers.GetJoined("Accept"));
  if (!output.type.has_value()) {
    return responder.Send(
        http::Response::Text(output.http_status, output.error));
  }
  DropInvalidUpdates(&call);
  http::Headers headers;
  headers.Set("Content-Type", api::MediaTypeName(*output.type));
  executors_.Subscribe(executor, call.subscribe(), *output.type,
                       responder.StartStream(200, std::move(headers)));
}

}  // namespace quorate::agent

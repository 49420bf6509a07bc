#include "core/master/agents/agent_connection.h"

#include <glog/logging.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include "absl/hash/hash.h"
#include "core/base/budget/decoded_size.h"
#include "core/master/agents/reservation_limits.h"
#include "core/protocol/api/media.h"

namespace quorate::master {

AgentConnection::AgentConnection(Context& context, Handler& handler,
                                 uint64_t id, std::unique_ptr<wire::Link> link)
    : context_(context), handler_(handler), id_(id), link_(std::move(link)) {}

// The agent is not shut down, and keeps its tasks. An agent whose new id became
// durable only after it had reconnected first asks for another id and then for
// its own. On its next link it asks only for its own.
bool AgentConnection::Claim(const std::string& id) {
  if (!claim_) claim_ = id;
  if (*claim_ == id || (!agent_id_.empty() && agent_id_ == id)) return true;
  constexpr absl::string_view kReason =
      "it tried to register under two IDs on one link";
  LOG(WARNING) << "closing the link of the agent at " << address().ToString()
               << ": " << kReason;
  Break(absl::FailedPreconditionError(kReason));
  return false;
}

void AgentConnection::Send(const wire::AgentMessage& message) {
  if (broken_) return;
  // With each of these, the agent learns that its reservations are accepted.
  if (message.has_apply_operation() || message.has_agent_registered() ||
      message.has_agent_reregistered()) {
    RaiseReservationLimit(context_, *this);
  }
  if (held_.empty())
    return Transmit(api::SerializeBody(api::MediaType::kProtobuf, message));
  held_.back().push_back(
      api::SerializeBody(api::MediaType::kProtobuf, message));
}

// The registry completes its writes in order.
RegistryWriter::OnApplied AgentConnection::Hold() {
  held_.emplace_back();
  return [this, alive = std::weak_ptr(alive_)](const absl::Status& outcome) {
    if (alive.expired()) return;
    if (!outcome.ok()) Break(outcome);
    for (const std::string& payload : held_.front()) Transmit(payload);
    held_.pop_front();
  };
}

void AgentConnection::Transmit(absl::string_view payload) {
  if (broken_) return;
  // A framework's message to its executor may exceed the frame limit. That is
  // not the agent's fault, so the link stays open.
  if (link_->Send(payload) || payload.size() > wire::kMaxFrameBytes) return;
  Break(absl::ResourceExhaustedError("the agent does not read"));
}

void AgentConnection::SendShutdown(absl::string_view reason, bool temporary) {
  SendShutdown(reason, temporary, /*marked_gone=*/false);
}

void AgentConnection::SendShutdown(absl::string_view reason, bool temporary,
                                   bool marked_gone) {
  LOG(WARNING) << "refusing the agent at " << address().ToString() << ": "
               << reason;
  wire::AgentMessage message;
  *message.mutable_shutdown_agent()->mutable_term() = context_.term;
  message.mutable_shutdown_agent()->set_message(std::string(reason));
  if (temporary) message.mutable_shutdown_agent()->set_temporary(true);
  message.mutable_shutdown_agent()->set_marked_gone(marked_gone);
  Send(message);
}

void AgentConnection::Break(const absl::Status& reason) {
  if (std::exchange(broken_, true)) return;
  timer_ = context_.clock().RunAfter(io::Duration::zero(), [this, reason] {
    handler_.OnClosed(*this, reason);
  });
}

void AgentConnection::OnMessage(absl::string_view payload) {
  if (broken_) return;
  fingerprint_ = absl::HashOf(payload);
  if (completed_ == fingerprint_ && handler_.OnRepeatedReregistration(*this)) {
    return;
  }
  const absl::Status fits = CheckDecodedSize(
      payload, *wire::AgentMessage::descriptor(), kMaxDecodedPeerBytes);
  if (!fits.ok()) return Break(fits);
  wire::AgentMessage message = handler_.BlankFor(payload);
  google::protobuf::io::ArrayInputStream input(payload.data(), payload.size());
  if (!message.MergeFromBoundedZeroCopyStream(&input, payload.size())) {
    return Break(absl::InvalidArgumentError("not a message of an agent"));
  }
  handler_.OnMessage(*this, std::move(message));
}

}  // namespace quorate::master

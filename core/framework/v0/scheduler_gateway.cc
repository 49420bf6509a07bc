#include "core/framework/v0/scheduler_gateway.h"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "core/framework/v0/messages.pb.h"
#include "core/framework/v0/scheduler_translation.h"
#include "io/status_macros.h"

namespace quorate::v0 {
namespace {

// As many as a master admits frameworks.
constexpr size_t kMaxSchedulerSessions = 20000;
// Parsing can take 150 times the size of a message. One from an anonymous
// sender is parsed only to be answered with an error.
constexpr size_t kMaxAnonymousCallBytes = 16 << 10;

}  // namespace

SchedulerGateway::SchedulerGateway(io::Environment& environment,
                                   const Options& options,
                                   const io::Endpoint& address,
                                   MasterHooks master)
    : master_(std::move(master)),
      messenger_(environment, options, {kMasterId, address}),
      authenticator_(
          messenger_, master_.security,
          [this](const Sender& sender, const std::string& principal) {
            const auto session = FindOrAdd(sender);
            return session.ok() ? (*session)->SetPrincipal(principal)
                                : session.status();
          }) {}

void SchedulerGateway::Receive(http::Request request,
                               http::Responder responder) {
  const std::optional<Message> message =
      messenger_.Admit(std::move(request), std::move(responder));
  if (!message) return;
  if (message->Is<mesos::internal::AuthenticateMessage>())
    master_.on_authenticate();
  // Authentication does not wait for leadership. Drivers see a new leader
  // before it has recovered, and would retry only after a long timeout.
  if (authenticator_.Receive(*message)) return;
  const absl::Status status = Dispatch(*message);
  if (!status.ok()) messenger_.Drop(*message, status.message());
}

absl::Status SchedulerGateway::Dispatch(const Message& message) {
  if (!master_.leads()) {
    return absl::UnavailableError(
        "this master does not lead yet, or at all; a driver follows the leader "
        "only if it is given a zk:// URL");
  }
  const std::string key = message.sender.ToString();
  const auto known = sessions_.find(key);
  const bool is_new = known == sessions_.end();
  if (master_.security.config().frameworks &&
      message.body.size() > kMaxAnonymousCallBytes &&
      (is_new || known->second.is_dispensable())) {
    return absl::UnauthenticatedError(
        "it is not authenticated; give its driver a credential");
  }
  ASSIGN_OR_RETURN(SchedulerRequest request, ToSchedulerRequest(message));
  if (request.call.type() != mesos::v1::scheduler::Call::SUBSCRIBE) {
    if (is_new) {
      return absl::NotFoundError("it has not registered with this master");
    }
  } else if (authenticator_.IsAuthenticating(message.sender)) {
    return absl::UnavailableError("it has not finished authenticating");
  }
  ASSIGN_OR_RETURN(SchedulerSession* const session, FindOrAdd(message.sender));
  session->Receive(message, std::move(request));
  // Refused senders must not take memory, or displace the sessions of others.
  if (is_new && session->is_dispensable()) sessions_.erase(key);
  return absl::OkStatus();
}

absl::StatusOr<SchedulerSession*> SchedulerGateway::FindOrAdd(
    const Sender& sender) {
  const std::string key = sender.ToString();
  if (const auto known = sessions_.find(key); known != sessions_.end()) {
    return &known->second;
  }
  if (sessions_.size() >= kMaxSchedulerSessions &&
      std::erase_if(sessions_, [](const auto& entry) {
        return entry.second.is_dispensable();
      }) == 0) {
    return absl::ResourceExhaustedError("there are too many v0 schedulers");
  }
  return &sessions_
              .try_emplace(key, messenger_, master_, sender,
                           [this, key] { sessions_.erase(key); })
              .first->second;
}

}  // namespace quorate::v0

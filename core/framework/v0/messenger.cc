#include "core/framework/v0/messenger.h"

#include <glog/logging.h>

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/flags/text.h"
#include "core/framework/v0/agent_id.h"

namespace quorate::v0 {
namespace {

constexpr size_t kMaxClosingLinks = 256;
constexpr io::Duration kClosingTime = 2 * Link::kConnectTimeout;
constexpr size_t kMaxWarningsPerPeriod = 20;
constexpr io::Duration kWarningPeriod = std::chrono::seconds(10);
constexpr size_t kMaxWarningBytes = 1000;

int HttpStatusOf(const absl::Status& refusal) {
  if (absl::IsResourceExhausted(refusal)) return 413;
  if (absl::IsNotFound(refusal)) return 404;
  return absl::IsPermissionDenied(refusal) ? 403 : 400;
}

}  // namespace

Messenger::Messenger(io::Environment& environment, const Options& options,
                     Upid self)
    : environment_(environment),
      enabled_(options.enabled),
      allows_reconnect_(options.allow_reconnect),
      self_(std::move(self)),
      policy_{self_.address.ip, options.callback_networks} {}

std::optional<http::Response> Messenger::CheckHead(const http::Request& head) {
  if (enabled_) return std::nullopt;
  const std::string remedy =
      absl::StrCat("v0 drivers are not served; start ",
                   self_.id == kMasterId ? "the masters" : "the agent",
                   " with --v0_drivers, or use the v1 HTTP API");
  LOG_IF(WARNING, !std::exchange(has_logged_remedy_, true))
      << "refusing the libprocess messages of " << head.peer.ip
      << " and of any other host: " << remedy;
  return http::Response::Text(404, remedy);
}

std::optional<Message> Messenger::Admit(http::Request request,
                                        http::Responder responder) {
  if (auto refusal = CheckHead(request)) {
    responder.Send(*std::move(refusal));
    return std::nullopt;
  }
  const std::string peer_ip = request.peer.ip;
  absl::StatusOr<Message> message = ParseMessage(std::move(request), policy_);
  if (message.ok() && WithoutToken(message->receiver) != self_.id) {
    message = absl::NotFoundError(
        absl::StrCat("the only receiver here is ", self_.ToString()));
  }
  if (message.ok()) {
    responder.Send({.status = 202});
    return *std::move(message);
  }
  const absl::Status& refusal = message.status();
  Warn(absl::StrCat("refusing a v0 message from ", peer_ip, ": ",
                    refusal.message()));
  responder.Send(
      http::Response::Text(HttpStatusOf(refusal), refusal.message()));
  return std::nullopt;
}

std::unique_ptr<Link> Messenger::Open(const Upid& from, const Upid& to,
                                      Link::Callbacks callbacks) {
  auto link =
      std::make_unique<Link>(environment_, from, to, std::move(callbacks));
  link->CountAgainst(unread_);
  return link;
}

void Messenger::Close(std::unique_ptr<Link> link) {
  if (link == nullptr || link->broken()) return;
  link->Detach();
  if (closing_.size() == kMaxClosingLinks) closing_.pop_front();
  closing_.push_back(
      {std::move(link), environment_.clock().RunAfter(
                            kClosingTime, [this] { closing_.pop_front(); })});
}

void Messenger::SendOnce(const Upid& to,
                         const google::protobuf::MessageLite& message) {
  auto link = Open(self_, to);
  link->Send(message);
  Close(std::move(link));
}

void Messenger::Drop(const Message& message, absl::string_view reason) {
  Warn(absl::StrCat("dropping ", message.name.substr(0, 100), " of ",
                    message.sender.ToString(), ": ", reason));
}

void Messenger::Warn(absl::string_view text) {
  const io::Instant now = environment_.clock().Now();
  if (now - warnings_since_ >= kWarningPeriod) {
    warnings_since_ = now;
    warnings_ = 0;
  }
  if (++warnings_ > kMaxWarningsPerPeriod) return;
  LOG(WARNING) << flags::Printable(text.substr(0, kMaxWarningBytes))
               << (warnings_ == kMaxWarningsPerPeriod
                       ? " (further warnings about v0 drivers are omitted for "
                         "up to 10 s)"
                       : "");
}

}  // namespace quorate::v0

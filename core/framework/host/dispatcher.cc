#include "core/framework/host/dispatcher.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::framework_host {
namespace {

constexpr io::Duration kRetryDelay = std::chrono::milliseconds(250);
// A response from the previous leader, such as the one to its own abdication,
// has this long to arrive after its successor is known.
constexpr io::Duration kOldLeaderGrace = std::chrono::seconds(2);
constexpr size_t kMaxHops = 8;

}  // namespace

Dispatcher::Dispatcher(io::Environment& environment, Options options,
                       Delegate* delegate)
    : environment_(environment),
      options_(std::move(options)),
      delegate_(delegate) {}

Dispatcher::~Dispatcher() = default;

void Dispatcher::Dispatch(http::Request request, http::Responder responder) {
  if (delegate_->leads()) {
    return delegate_->ServeAsLeader(std::move(request), std::move(responder));
  }
  if (pending_.size() >= kMaxRequests) {
    ++failed_;
    return responder.Send(delegate_->Error(
        503, absl::StrCat("This instance is already proxying ", kMaxRequests,
                          " requests. Try again later.")));
  }
  const std::vector<std::string> hops = absl::StrSplit(
      request.headers.GetJoined(options_.via_header).value_or(""), ", ",
      absl::SkipEmpty());
  const std::string own_hop = absl::StrCat("1.1 ", options_.address);
  request.headers.Add(options_.via_header, own_hop);
  request.headers.Add("X-Forwarded-For", request.peer.ip);

  const uint64_t id = next_id_++;
  Pending pending{
      .request = std::move(request),
      .responder = std::move(responder),
      .deadline = environment_.clock().Now() + options_.leader_wait};
  // Instances disagree about the leader for a moment after each election.
  const std::optional<store::Instance> leader = delegate_->other_leader();
  if (leader && std::ranges::find(hops, own_hop) != hops.end()) {
    pending.loops_through = leader->endpoint;
    pending.last_error = absl::StrCat("Detected a proxy loop between ",
                                      options_.address, " and ", leader->name);
  }
  pending_.emplace(id, std::move(pending));
  if (hops.size() >= kMaxHops) return Fail(id, "Detected a proxy loop.");
  Advance(id);
}

void Dispatcher::OnLeaderChanged() {
  const bool leads = delegate_->leads();
  const std::optional<store::Instance> leader = delegate_->other_leader();
  if (!leads && !leader) return;
  for (auto& [id, pending] : pending_) {
    if (pending.relay == nullptr) {
      AdvanceAfter(id, io::Duration::zero());
    } else if ((leads || leader->endpoint != pending.relayed_to.endpoint) &&
               !std::exchange(pending.abandoning, true)) {
      // Otherwise a stream from an unreachable old leader would never end.
      pending.timer =
          environment_.clock().RunAfter(kOldLeaderGrace, [this, id = id] {
            OnRelayEnd(id, absl::UnavailableError("it no longer leads"));
          });
    }
  }
}

void Dispatcher::AdvanceAfter(uint64_t id, io::Duration delay) {
  pending_.at(id).timer =
      environment_.clock().RunAfter(delay, [this, id] { Advance(id); });
}

void Dispatcher::Advance(uint64_t id) {
  Pending& pending = pending_.at(id);
  if (delegate_->leads()) {
    auto node = pending_.extract(id);
    return delegate_->ServeAsLeader(std::move(node.mapped().request),
                                    std::move(node.mapped().responder));
  }
  const std::optional<store::Instance> leader = delegate_->other_leader();
  const io::Duration left = pending.deadline - environment_.clock().Now();
  const bool usable = leader && leader->endpoint != pending.loops_through;
  if (usable && (left > io::Duration::zero() || pending.last_error.empty())) {
    // Nobody would get the answer, so the leader is spared the work.
    if (pending.request.method == "GET" && pending.responder.HasClientLeft())
      return Fail(id, "The client has closed its side of the connection.");
    return StartRelay(id, *leader);
  }
  const bool lasts = !leader && delegate_->awaits_operator();
  if (left > io::Duration::zero() && !lasts) return AdvanceAfter(id, left);
  const std::string problem = delegate_->election_problem();
  const std::string cause =
      leader ? pending.last_error
             : absl::StrCat("Could not determine the current leader",
                            problem.empty() ? "" : ": ", problem);
  http::Response refusal =
      delegate_->Error(502, cause + (lasts ? "." : ". Try again later."));
  // No leader has seen a change that fails here, so the client may send it to
  // another instance.
  refusal.headers.Set("X-Quorate-Not-Executed", "true");
  ++failed_;
  pending_.extract(id).mapped().responder.Send(std::move(refusal));
}

void Dispatcher::StartRelay(uint64_t id, const store::Instance& leader) {
  Pending& pending = pending_.at(id);
  ++proxied_;
  pending.timer.Cancel();
  pending.abandoning = false;
  pending.relayed_to = leader;
  pending.relay = std::make_unique<Relay>(
      environment_, leader.endpoint, options_.proxy_timeout, pending.request,
      pending.responder,
      [this, id](const absl::Status& status) { OnRelayEnd(id, status); });
}

void Dispatcher::OnRelayEnd(uint64_t id, const absl::Status& status) {
  Pending& pending = pending_.at(id);
  if (pending.relay->answered()) {
    pending_.erase(id);
    return;
  }
  const std::string& method = pending.request.method;
  const bool repeatable =
      method == "GET" || method == "HEAD" || !pending.relay->connected();
  pending.last_error = absl::StrCat("The leader ", pending.relayed_to.name,
                                    " did not answer: ", status.message());
  pending.relay.reset();
  if (repeatable) return AdvanceAfter(id, kRetryDelay);
  Fail(id, absl::StrCat(pending.last_error,
                        ". The request may or may not have taken effect."));
}

void Dispatcher::Fail(uint64_t id, absl::string_view message) {
  ++failed_;
  pending_.extract(id).mapped().responder.Send(delegate_->Error(502, message));
}

}  // namespace quorate::framework_host

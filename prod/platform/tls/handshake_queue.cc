#include "prod/platform/tls/handshake_queue.h"

#include <algorithm>
#include <utility>

namespace quorate::prod {

HandshakeQueue::Ticket HandshakeQueue::Add(const std::string& ip,
                                           std::function<void()> step) {
  if (waiting_.empty()) Schedule();
  auto ticket = std::make_shared<std::function<void()>>(std::move(step));
  waiting_[ip].push_back(ticket);
  return ticket;
}

// A batch may take as long as the other work before it, so that a busy leader
// still admits all agents quickly after a failover.
void HandshakeQueue::Schedule() {
  static constexpr io::Duration kMinBatch = std::chrono::milliseconds(5);
  static constexpr io::Duration kMaxBatch = std::chrono::milliseconds(200);
  timer_ = clock_.RunAfter({}, [this, since = clock_.Now()] {
    RunBatch(std::clamp(clock_.Now() - since, kMinBatch, kMaxBatch));
  });
}

void HandshakeQueue::RunBatch(io::Duration time) {
  const auto self = shared_from_this();
  const io::Instant end = clock_.Now() + time;
  while (!waiting_.empty()) {
    if (clock_.Now() >= end) return Schedule();
    auto next = waiting_.upper_bound(last_served_);
    if (next == waiting_.end()) next = waiting_.begin();
    last_served_ = next->first;
    const Ticket step = next->second.front().lock();
    next->second.pop_front();
    if (next->second.empty()) waiting_.erase(next);
    if (step != nullptr) (*step)();
  }
}

}  // namespace quorate::prod

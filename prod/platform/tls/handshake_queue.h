// Schedules the costly step of a server's TLS handshakes.
//
// The clients' addresses take turns, and the event loop runs between batches.
// A flood of connections from one address therefore keeps out neither other
// clients nor the work on established connections.

#ifndef QUORATE_PROD_PLATFORM_TLS_HANDSHAKE_QUEUE_H_
#define QUORATE_PROD_PLATFORM_TLS_HANDSHAKE_QUEUE_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "io/clock.h"

namespace quorate::prod {

class HandshakeQueue : public std::enable_shared_from_this<HandshakeQueue> {
 public:
  // Destroying it withdraws the step.
  using Ticket = std::shared_ptr<std::function<void()>>;

  explicit HandshakeQueue(io::Clock& clock) : clock_(clock) {}

  // Runs `step` in a later turn of the event loop.
  [[nodiscard]] Ticket Add(const std::string& ip, std::function<void()> step);

 private:
  void Schedule();
  void RunBatch(io::Duration time);

  io::Clock& clock_;
  std::map<std::string, std::deque<Ticket::weak_type>> waiting_;  // By address.
  std::string last_served_;
  io::Timer timer_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_TLS_HANDSHAKE_QUEUE_H_

// Spreads the registrations of many agents over turns of the event loop.
//
//   agents.Accept(queue.Wrap(std::move(link)));
//
// After a failover all agents connect at once, and each registration takes far
// longer than reading it. Handled as they arrive, they would delay every other
// socket by seconds: handshakes would time out and start again, and agents
// would repeat their registrations. So while many links have yet to register,
// the first message of each waits here, and repetitions of it are dropped.

#ifndef QUORATE_CORE_MASTER_AGENTS_REGISTRATION_QUEUE_H_
#define QUORATE_CORE_MASTER_AGENTS_REGISTRATION_QUEUE_H_

#include <cstddef>
#include <list>
#include <memory>

#include "core/protocol/link/link.h"
#include "io/clock.h"

namespace quorate::master {

class RegistrationQueue {
 public:
  // With no more new links than this, nothing waits.
  static constexpr size_t kFewLinks = 32;
  // One turn delivers messages until it has reached either of these.
  static constexpr size_t kMessagesPerTurn = 32;
  static constexpr size_t kBytesPerTurn = 128 << 10;
  // Beyond this, a message is delivered at once.
  static constexpr size_t kMaxBytes = 256 << 20;

  explicit RegistrationQueue(io::Clock& clock) : clock_(clock) {}

  // The queue outlives the result, whose listener must not destroy it inside
  // OnMessage. A link's messages keep their order.
  std::unique_ptr<wire::Link> Wrap(std::unique_ptr<wire::Link> link);

  size_t bytes() const { return bytes_; }
  size_t waiting_links() const { return waiting_.size(); }

 private:
  class QueuedLink;

  void ScheduleTurn();
  void RunTurn();

  io::Clock& clock_;
  // The number of links that have not delivered a message yet.
  size_t new_links_ = 0;
  std::list<QueuedLink*> waiting_;
  size_t bytes_ = 0;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_REGISTRATION_QUEUE_H_

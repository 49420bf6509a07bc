// Waits until the kernel announces a change of any nftables table.

#ifndef QUORATE_PROD_CONTAINERS_NETWORKS_NFTABLES_EVENTS_H_
#define QUORATE_PROD_CONTAINERS_NETWORKS_NFTABLES_EVENTS_H_

#include <functional>
#include <memory>

#include "io/job.h"
#include "prod/event_loop.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

class NftablesEvents {
 public:
  explicit NftablesEvents(EventLoop* loop) : loop_(loop) {}

  // Discards earlier events. Returns false if later ones could be missed.
  bool Subscribe();
  // Requires a subscription. One job exists at a time.
  std::unique_ptr<io::Job> Await(std::function<void()> done);

 private:
  EventLoop* const loop_;
  // It stays open, because closing it waits for the kernel's transactions.
  UniqueFd socket_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_NETWORKS_NFTABLES_EVENTS_H_

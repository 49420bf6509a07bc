#include "prod/containers/networks/nftables_events.h"

#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <optional>
#include <utility>

#include "prod/containers/networks/netlink_events.h"

namespace quorate::prod {
namespace {

class EventWait final : public io::Job {
 public:
  EventWait(EventLoop* loop, int fd, std::function<void()> done) {
    watch_.emplace(loop, fd, EPOLLIN, [this, done = std::move(done)](uint32_t) {
      watch_.reset();
      done();
    });
  }

 private:
  std::optional<FdWatch> watch_;
};

}  // namespace

bool NftablesEvents::Subscribe() {
  if (!socket_)
    socket_ =
        SubscribeToNetlink(NETLINK_NETFILTER, 1 << (NFNLGRP_NFTABLES - 1));
  return socket_ && DiscardNetlinkEvents(socket_).has_value();
}

std::unique_ptr<io::Job> NftablesEvents::Await(std::function<void()> done) {
  return std::make_unique<EventWait>(loop_, socket_.get(), std::move(done));
}

}  // namespace quorate::prod

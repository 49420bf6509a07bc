// A connected UDP or TCP socket that carries DNS messages.

#ifndef QUORATE_PROD_CMD_RESOLVER_CHANNEL_H_
#define QUORATE_PROD_CMD_RESOLVER_CHANNEL_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "prod/event_loop.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

inline constexpr int kDnsPort = 53;

// Begins to connect to a numeric address. The result is empty after an error.
UniqueFd ConnectToNameServer(const std::string& address, bool tcp);

class DnsChannel {
 public:
  // Gets "" after an error or a timeout. It may destroy the channel.
  using OnMessage = std::function<void(const std::string&)>;

  DnsChannel(EventLoop& loop, UniqueFd socket, bool tcp)
      : loop_(loop), socket_(std::move(socket)), tcp_(tcp) {}

  // Sends `message` unless it is empty, and then receives one.
  void Exchange(const std::string& message, io::Duration timeout,
                OnMessage done);

 private:
  void Write();
  void Read();
  void Finish(const std::string& message);

  EventLoop& loop_;
  const UniqueFd socket_;
  const bool tcp_;
  std::string unsent_;
  std::string received_;
  OnMessage done_;
  std::unique_ptr<FdWatch> watch_;
  io::Timer deadline_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_RESOLVER_CHANNEL_H_

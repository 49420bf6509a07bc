// Keeps the answer of HAProxy's health URL up to date, and ends the sessions of
// dead servers (core/haproxy/health.h).

#ifndef QUORATE_PROD_CMD_HAPROXY_HEALTH_FLAG_H_
#define QUORATE_PROD_CMD_HAPROXY_HEALTH_FLAG_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "prod/cmd/haproxy/master_socket.h"

namespace quorate::prod {

class HealthFlag {
 public:
  // `socket` is HAProxy's master CLI.
  HealthFlag(EventLoop* loop, std::string socket,
             std::function<bool()> follows_marathon)
      : loop_(loop),
        socket_(std::move(socket)),
        follows_marathon_(std::move(follows_marathon)) {
    Poll();
  }

  // Fails the URL for good. Calls `done` at once if nobody probes it, and
  // otherwise when they have had time to notice.
  void Withdraw(const std::function<void()>& done);

 private:
  void Poll();
  void EndDeadSessions(const std::string& servers);

  EventLoop* const loop_;
  const std::string socket_;
  const std::function<bool()> follows_marathon_;
  std::optional<bool> fit_;
  bool probed_ = false;
  bool withdrawn_ = false;
  std::unique_ptr<io::Job> call_;
  io::Timer poll_;
  io::Timer notice_;
  io::Instant next_sweep_ = io::Instant::min();
  std::unique_ptr<io::Job> sweep_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_HAPROXY_HEALTH_FLAG_H_

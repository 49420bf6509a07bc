// Keeps the answer of HAProxy's health URL up to date, and ends the sessions of
// dead servers (core/network/haproxy/health.h). Its polls also count the
// connections, for crowding.h and backlogs.h.

#ifndef QUORATE_PROD_CMD_HAPROXY_HEALTH_FLAG_H_
#define QUORATE_PROD_CMD_HAPROXY_HEALTH_FLAG_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/network/haproxy/backlogs.h"
#include "core/network/haproxy/crowding.h"
#include "core/network/haproxy/health.h"
#include "prod/cmd/haproxy/managed_haproxy.h"
#include "prod/cmd/haproxy/master_socket.h"

namespace quorate::prod {

class HealthFlag {
 public:
  // `haproxy` outlives this object.
  HealthFlag(EventLoop* loop, const ManagedHaproxy& haproxy,
             std::function<bool()> follows_marathon, uint32_t max_connections)
      : loop_(loop),
        haproxy_(haproxy),
        follows_marathon_(std::move(follows_marathon)),
        crowding_(max_connections) {
    Poll();
  }

  // Called with each change. Set it before the event loop runs again.
  std::function<void(haproxy::Crowding::State)> on_crowding;

  // HAProxy may have new servers.
  void OnSettled(const haproxy::Config& running);

  // Fails the URL for good. Calls `done` at once if nobody probes it, and
  // otherwise when they have had time to notice.
  void Withdraw(const std::function<void()>& done);

 private:
  void Poll();
  void OnListing(const std::string& output, uint64_t changes);
  // Polls after `pause`, or later if that could not tell anything new.
  void PollAfter(io::Duration pause);
  void AwaitNotice(const std::function<void()>& done);
  void JudgeCrowding(const std::string& output);
  void SpareBacklogs(const std::string& info);
  void EndDeadSessions(const std::string& servers);

  EventLoop* const loop_;
  const ManagedHaproxy& haproxy_;
  const std::function<bool()> follows_marathon_;
  haproxy::Crowding crowding_;
  haproxy::Crowding::State crowding_state_;
  haproxy::Backlogs backlogs_;
  std::unique_ptr<io::Job> backlog_call_;
  bool awaits_backlogs_ = false;
  haproxy::Fitness fitness_;
  std::optional<bool> fit_;
  bool probed_ = false;
  bool withdrawn_ = false;
  // ManagedHaproxy::changes, while HAProxy is fit and has no servers.
  std::optional<uint64_t> empty_at_;
  std::function<void()> after_listing_;
  std::unique_ptr<io::Job> call_;
  io::Timer poll_;
  io::Timer notice_;
  io::Instant next_sweep_ = io::Instant::min();
  std::unique_ptr<io::Job> sweep_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_HAPROXY_HEALTH_FLAG_H_

// Kills a withdrawn instance of a Compose service when it can get no new
// connection and its last one has closed, or when its grace period is over. An
// agent that cannot see the sockets holds up nothing.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SOCKET_WATCH_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SOCKET_WATCH_H_

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/context/inquiry.h"
#include "core/marathon/engine/instances/killer.h"
#include "core/marathon/engine/instances/withdrawal_watch.h"

namespace quorate::marathon {

class SocketWatch {
 public:
  SocketWatch(Context& context, CallQueue& calls, Inquiries& inquiries,
              Killer& killer)
      : context_(context),
        calls_(calls),
        inquiries_(inquiries),
        killer_(killer) {}

  // Returns the longest delay of the kill, which is then brought forward.
  io::Duration WatchStop(const Instance& instance);

  WithdrawalWatch& withdrawals() { return withdrawals_; }

 private:
  struct Stop {
    // The end of the drain time, once the withdrawal is durable.
    std::optional<io::Instant> due;
    bool out_of_use = false;  // It gets no new connections even before that.
    bool killed = false;
    std::unique_ptr<Inquiry> connections;
  };

  void PollSoon();
  void Poll();
  void Ask(const Instance& instance);
  void OnAnswer(const std::string& id, const volumes::Answer& answer);
  void OnOutOfUse(const std::string& task_id);

  Context& context_;
  CallQueue& calls_;
  Inquiries& inquiries_;
  Killer& killer_;
  std::map<std::string, Stop> stops_;  // By task id.
  WithdrawalWatch withdrawals_{
      context_, inquiries_, [this](const std::string& id) { OnOutOfUse(id); }};
  bool polling_ = false;
  io::Timer poll_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_SOCKET_WATCH_H_

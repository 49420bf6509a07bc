// Sends calls to the master, in order, once all that precedes them is durable.

#ifndef QUORATE_CORE_MARATHON_ENGINE_CALL_QUEUE_H_
#define QUORATE_CORE_MARATHON_ENGINE_CALL_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "core/api/scheduler.pb.h"
#include "core/marathon/engine/context.h"
#include "core/scheduler/scheduler.h"
#include "io/clock.h"

namespace quorate::marathon {

using Call = mesos::v1::scheduler::Call;

class CallQueue {
 public:
  CallQueue(Context& context, scheduler::Driver& driver)
      : context_(context), driver_(driver) {}

  bool subscribed() const { return driver_.subscribed(); }

  // The call is dropped if the driver is not subscribed, now or when the call's
  // turn comes. Each part of the engine repeats what it needs at the next
  // subscription. `on_answer` is as for the driver.
  void Send(Call call, scheduler::Driver::OnAnswer on_answer = nullptr);

  // Does nothing for an update that needs no acknowledgement.
  void Acknowledge(const mesos::v1::TaskStatus& status);

  // Of the calls that have been queued, and of the operations in them.
  struct Counters {
    int64_t revives = 0;
    int64_t suppresses = 0;
    int64_t launches = 0;
    int64_t group_launches = 0;
    int64_t reservations = 0;
    int64_t tasks = 0;
  };
  const Counters& counters() const { return counters_; }

 private:
  void Count(const Call& call);
  void Drain();

  Context& context_;
  scheduler::Driver& driver_;
  std::deque<std::pair<Call, scheduler::Driver::OnAnswer>> calls_;
  size_t released_ = 0;  // How many of `calls_` no longer wait for the store.
  bool driver_full_ = false;
  io::Timer retry_;
  Counters counters_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_CALL_QUEUE_H_

// Sends a framework's calls to the master, in order, once the state that they
// follow from is durable.
//
//   SaveIntentToLaunch(task);
//   calls.Send(accept);  // The master sees it after the intent is on disk.
//
// The master therefore never acts on a decision that a failover could forget,
// and a reconciliation never overtakes a launch. Killer, Reconciler and
// OfferDemand build on this class.

#ifndef QUORATE_CORE_SCHEDULER_CALL_QUEUE_H_
#define QUORATE_CORE_SCHEDULER_CALL_QUEUE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <utility>

#include "core/protocol/api/scheduler.pb.h"
#include "core/scheduler/scheduler.h"
#include "io/clock.h"

namespace quorate::scheduler {

class CallQueue {
 public:
  using Call = mesos::v1::scheduler::Call;
  // Runs its argument when all of the framework's changes so far are durable,
  // in the order of the calls, and never after the queue is destroyed.
  using WhenDurable = std::function<void(std::function<void()>)>;

  // `clock` and `driver` outlive the queue.
  CallQueue(io::Clock& clock, Driver& driver, WhenDurable when_durable)
      : clock_(clock),
        driver_(driver),
        when_durable_(std::move(when_durable)) {}

  bool subscribed() const { return driver_.subscribed(); }

  // A call belongs to the current subscription. It is dropped if there is none,
  // or if that ends first; the caller repeats what it needs in the next one.
  // `on_answer` is as for the driver.
  void Send(Call call, Driver::OnAnswer on_answer = nullptr);
  // Sends a call that depends on no stored state. It overtakes the calls that
  // wait for the store.
  void SendNow(Call call);

  // Sends the acknowledgement, if the update needs one.
  void Acknowledge(const mesos::v1::TaskStatus& status);

  // Runs `effect` after the calls so far have stopped waiting for the store.
  void After(std::function<void()> effect) { when_durable_(std::move(effect)); }

  // Counts the calls that have been queued, and the operations in them.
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
  struct Entry {
    Call call;
    Driver::OnAnswer on_answer;
    uint64_t subscription;
  };

  void Count(const Call& call);
  void Release(Entry entry);
  void Drain();

  io::Clock& clock_;
  Driver& driver_;
  const WhenDurable when_durable_;
  std::deque<Entry> backlog_;  // Released, but the driver's queue is full.
  io::Timer retry_;
  Counters counters_;
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_CALL_QUEUE_H_

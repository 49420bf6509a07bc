// Asks the master for the state of a framework's tasks: after each subscription
// until every task is confirmed, and then in rounds at a fixed interval.
//
// The answers are status updates, which the framework handles like any other.
// They include the running tasks that the framework does not know.

#ifndef QUORATE_CORE_SCHEDULER_RECONCILER_H_
#define QUORATE_CORE_SCHEDULER_RECONCILER_H_

#include <functional>
#include <string>
#include <utility>

#include "core/base/backoff.h"
#include "core/scheduler/call_queue.h"
#include "io/clock.h"

namespace quorate::scheduler {

class Reconciler {
 public:
  using Visitor = std::function<void(const std::string& task_id,
                                     const std::string& agent_id)>;
  // Calls the visitor for each task of some set.
  using Tasks = std::function<void(const Visitor&)>;

  struct Options {
    io::Duration interval{};
    // The tasks that have not ended.
    Tasks all;
    // The tasks that this subscription has not reported yet.
    Tasks unconfirmed;
  };

  // `clock` and `calls` outlive the reconciler.
  Reconciler(io::Clock& clock, CallQueue& calls, Options options)
      : clock_(clock), calls_(calls), options_(std::move(options)) {}

  void OnSubscribed();
  void OnDisconnected();

  // A task has become unconfirmed during the subscription, for example by its
  // launch. The master is asked unless an update arrives soon.
  void ExpectUpdate();

  // Asks about `tasks` once. Returns false if there are none.
  bool AskAbout(const Tasks& tasks);

 private:
  void AskForUnknownTasks();
  void AskAboutUnconfirmed(Backoff backoff);
  void RetryLater(Backoff backoff);
  void ScheduleRound(io::Duration delay);

  io::Clock& clock_;
  CallQueue& calls_;
  const Options options_;
  bool retrying_ = false;
  io::Timer retry_;
  io::Timer round_;
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_RECONCILER_H_

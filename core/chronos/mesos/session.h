#ifndef QUORATE_CORE_CHRONOS_MESOS_SESSION_H_
#define QUORATE_CORE_CHRONOS_MESOS_SESSION_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "core/chronos/engine/engine.h"
#include "core/chronos/options.h"
#include "core/scheduler/scheduler.h"
#include "io/environment.h"

namespace quorate::chronos {

// The leader's subscription to the Mesos master: it answers offers, passes
// status updates to the engine, and reconciles.
//
// Every launch, kill, acknowledgement and reconciliation waits for a commit
// that starts after it was decided. This has three effects. The intent to
// launch and the outcome of a task are durable before the master learns of
// them. A deposed leader, which cannot commit, cannot act. And a reconciliation
// never overtakes a launch, which would make that task look undelivered.
class Session final : private scheduler::Scheduler {
 public:
  class Host {
   public:
    virtual ~Host() = default;
    // Advances the engine to the wall clock's time, and returns that time.
    virtual Millis Advance() = 0;
    // Commits the engine's changes, and then runs `then` if it is not null.
    virtual void Commit(std::function<void()> then) = 0;
    // This leader cannot keep its subscription.
    virtual void OnRejected(const std::string& message) = 0;
    // Another scheduler has subscribed with the framework's id.
    virtual void OnReplaced(const std::string& message) { OnRejected(message); }
  };

  // All references outlive the session.
  Session(io::Environment& environment, const MesosOptions& options,
          scheduler::DriverOptions driver, Engine& engine, Host& host);

  // Subscribes with the stored framework ID, if there is one.
  void Start();
  // Revives offers when a run has been queued; suppresses them when none is.
  void UpdateDemand();
  // Only after a commit. The kill is repeated until the task has ended.
  void Kill(const TaskRef& task);

  bool subscribed() const { return driver_ && driver_->subscribed(); }
  // "host:port" of the master that last accepted the subscription, or empty.
  const std::string& master() const { return master_; }

 private:
  using Call = mesos::v1::scheduler::Call;

  void OnEvent(const mesos::v1::scheduler::Event& event) override;
  void OnSubscribed(const mesos::v1::FrameworkID& id,
                    const mesos::v1::MasterInfo& master) override;
  void OnDisconnected() override;
  void OnError(const std::string& message) override;

  void OnOffer(const mesos::v1::Offer& offer, Millis now);
  void OnUpdate(const mesos::v1::TaskStatus& status);
  void ReconcileAll();
  void ReconcileUnconfirmed();
  void ExpectUpdate(const std::string& task_id);
  // Drops the call if the subscription changes before the commit is durable.
  void SendWhenDurable(Call call);
  // Keeps the order of calls even while the driver's queue is full.
  void Send(Call call);
  void SendBacklog();

  io::Environment& environment_;
  const MesosOptions& options_;
  const scheduler::DriverOptions driver_options_;
  Engine& engine_;
  Host& host_;

  std::unique_ptr<scheduler::Driver> driver_;
  std::string master_;
  uint64_t subscription_ = 0;  // Changes whenever a subscription ends.
  bool suppressed_ = false;
  // Agenda::arrivals() when the master's offer filters were last cleared.
  uint64_t revived_at_ = 0;
  // Tasks that have been launched, killed or reconciled and not reported since.
  std::set<std::string> unconfirmed_;
  std::deque<Call> backlog_;

  io::Timer restart_timer_;
  io::Timer reconcile_timer_;
  io::Timer confirm_timer_;
  io::Timer backlog_timer_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_MESOS_SESSION_H_

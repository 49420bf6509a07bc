#ifndef QUORATE_CORE_CHRONOS_MESOS_SESSION_H_
#define QUORATE_CORE_CHRONOS_MESOS_SESSION_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "core/chronos/engine/engine.h"
#include "core/chronos/job/options.h"
#include "core/chronos/mesos/agent_filter.h"
#include "core/chronos/mesos/project_jobs.h"
#include "core/chronos/mesos/room_sharing.h"
#include "core/chronos/mesos/volume_finder.h"
#include "core/scheduler/call_queue.h"
#include "core/scheduler/killer.h"
#include "core/scheduler/reconciler.h"
#include "core/scheduler/role_demand.h"
#include "core/scheduler/scheduler.h"
#include "io/environment.h"

namespace quorate::chronos {

// The leader's subscription to the Mesos master: it answers offers, passes
// status updates to the engine, and reconciles.
//
// Every call except a decline waits for a commit that starts after it was
// decided, so a deposed leader, which cannot commit, cannot act.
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
    // The role of a job that names none. `usual` is --mesos_role.
    virtual std::string RoleOfJob(const std::string& /*name*/,
                                  const std::string& usual) {
      return usual;
    }
    // See core/protocol/problems/report.h.
    virtual std::string ReportProblems(const std::string& /*question*/) {
      return "";
    }
  };

  // All references outlive the session.
  Session(io::Environment& environment, const MesosOptions& options,
          scheduler::DriverOptions driver, Engine& engine, Host& host);

  // Subscribes with the stored framework ID, if there is one.
  void Start();
  // Revives offers when a run has been queued; suppresses them when none is.
  void UpdateDemand();
  // The kill waits for a commit, and is repeated until the task has ended.
  void Kill(const TaskRef& task);

  bool subscribed() const {
    return connection_ && connection_->driver.subscribed();
  }
  // "host:port" of the master that last accepted the subscription, or empty.
  const std::string& master() const { return master_; }

 private:
  // What lasts as long as the framework's id.
  struct Connection {
    Connection(Session& session, scheduler::DriverOptions options);
    void ReviveAll();

    scheduler::Driver driver;
    scheduler::CallQueue calls;
    scheduler::Killer killer;
    scheduler::Reconciler reconciler;
    scheduler::RoleDemand demand;
    io::Timer flush_roles;
    AgentFilter agents;
    VolumeFinder volumes;
    RoomSharing room;
    ProjectJobs project_jobs;
  };

  void OnEvent(const mesos::v1::scheduler::Event& event) override;
  void OnSubscribed(const mesos::v1::FrameworkID& id,
                    const mesos::v1::MasterInfo& master) override;
  void OnDisconnected() override;
  void OnError(const std::string& message) override;

  mesos::v1::FrameworkInfo Info() const;
  void FlushRoles();
  void OnOffer(const mesos::v1::Offer& offer, Millis now);
  void OnUpdate(const mesos::v1::TaskStatus& status);
  void VisitUnconfirmed(const scheduler::Reconciler::Visitor& visit);

  io::Environment& environment_;
  const MesosOptions& options_;
  const scheduler::DriverOptions driver_options_;
  Engine& engine_;
  Host& host_;

  std::unique_ptr<Connection> connection_;
  std::string master_;
  // Agenda::arrivals() when the master's offer filters were last cleared.
  uint64_t revived_at_ = 0;
  // Tasks that this subscription has not reported yet.
  std::set<std::string> unconfirmed_;
  io::Timer restart_timer_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_MESOS_SESSION_H_

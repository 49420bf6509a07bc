// Follows each instance from its launch to its end: status updates, the results
// of checks, the launch timeout and the unreachable strategy.
//
// Only this directory changes instances. Each change is written to the journal
// and touches the workload.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_TRACKER_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_TRACKER_H_

#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "core/base/http/timeout.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/health/host_survey.h"
#include "core/marathon/engine/health/monitor.h"
#include "core/marathon/engine/health/prober.h"
#include "core/marathon/engine/instances/killer.h"
#include "core/marathon/engine/instances/suspicions.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::marathon {

class SocketWatch;

class Tracker final : private HealthMonitor::Listener {
 public:
  Tracker(Context& context, Killer& killer, io::Network& network);

  // Takes over the instances that were loaded from the store.
  void Recover();

  const Instance& Add(Instance instance);
  // Kills the instance's tasks. An unreachable or inactive one is expunged at
  // once, which destroys `instance`; its tasks are killed if they return. One
  // that HoldsSharedPath stays until it has ended.
  void Decommission(Instance& instance);
  // Expunges a decommissioned instance whose host is known to be off.
  void GiveUp(const Instance& instance) { Expunge(instance); }

  void set_calls(CallQueue* calls) { calls_ = calls; }
  void set_socket_watch(SocketWatch* sockets) { sockets_ = sockets; }
  void OnPortsOpen(Instance& instance);

  void SetEvacuating(Instance& instance, bool evacuating);
  void SetMoveRequested(Instance& instance, bool requested);
  void SetPaused(Instance& instance, bool paused);

  // A task that belongs to no instance is killed.
  void OnStatus(const mesos::v1::TaskStatus& status);
  // Applies a new policy to the instances whose hosts are already silent.
  void OnReconfigured(Workload& workload);
  // Lets the timeouts of an unreachable instance run if the active definition
  // no longer has to wait for its end. May expunge it.
  void ReconsiderHold(Workload& workload);
  void OnSubscribed();
  // Makes every instance unconfirmed.
  void OnDisconnected();

  Suspicions& suspicions() { return suspicions_; }
  const HostSurvey& survey() const { return survey_; }

  void CheckInvariants(Invariants& check) const;

 private:
  void OnHealth(Instance& instance, int check,
                const std::optional<Verdict>& verdict,
                bool all_probed) override;
  void OnReadiness(Instance& instance, ReadinessResult result) override;
  std::shared_ptr<void> ConfirmRunning(
      const Instance& instance, const std::function<void()>& done) override;
  void OnNoResponse() override { survey_.Refresh(); }
  // Returns true if the verdict must not lead to a kill.
  bool NoteSilence(Instance& instance, int limit, const Verdict& verdict);

  void OnTaskStatus(const mesos::v1::TaskStatus& status, Instance& instance,
                    size_t task);
  void OnUnknownTask(const mesos::v1::TaskStatus& status);
  void OnProcessReport(const mesos::v1::TaskStatus& status, Instance& instance,
                       const TaskProcess& before);
  void OnTaskEnded(const mesos::v1::TaskStatus& status,
                   const Instance& instance, const Task& task);
  void OnTimeout(Instance& instance);

  // Applies `change` and reports a new condition or health.
  void Update(Instance& instance, const std::function<void()>& change);
  // Starts and stops what the instance's condition calls for. May expunge it.
  void Follow(Instance& instance);
  bool IsHeld(const Instance& instance) const;
  void Reassess(Instance& instance);
  void ReassessAll();
  void ArmTimeout(Instance& instance);
  void KillTasks(const Instance& instance);
  void Expunge(const Instance& instance);

  Context& context_;
  Killer& killer_;
  CallQueue* calls_ = nullptr;      // Null outside an Engine.
  SocketWatch* sockets_ = nullptr;  // Null outside an Engine.
  Prober prober_;
  HealthMonitor monitor_;
  HostSurvey survey_;
  Suspicions suspicions_;
  std::unordered_map<std::string, http::Timeout> timeouts_;  // By instance id.
  // The subscription is old enough that an instance which is still unconfirmed
  // is judged by Marathon's own health checks.
  bool probes_decide_ = false;
  io::Timer confirmation_wait_;
};

// Gives the active definition's policies and routes to the instances that it
// does not replace.
void ReconfigureInstances(Context& context, Workload& workload);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_TRACKER_H_

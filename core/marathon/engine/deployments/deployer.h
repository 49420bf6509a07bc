// Runs deployments: locks their apps and pods, starts each step when the one
// before it is complete, and ends a deployment that fails.
//
// A step only activates definitions. The Supervisor launches and kills the
// instances, and reports back through OnEvaluated.
//
// The catalog changes when a request is accepted, but each workload keeps its
// active definition until the deployment reaches its step. Locks are derived
// from the stored plans, so a lock cannot outlive its deployment.
//
// No definition takes effect before the one-shot apps that it depends on have
// succeeded. If the deployment ends early, the same transaction withdraws the
// definition from the catalog, so a new leader has nothing to remember.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_DEPLOYER_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_DEPLOYER_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/http/timeout.h"
#include "core/definitions/catalog/edits.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/deployments/canaries.h"
#include "core/marathon/engine/deployments/name_servers.h"
#include "core/marathon/engine/deployments/rollback_scope.h"
#include "core/marathon/state/deployment.h"
#include "io/clock.h"

namespace quorate::marathon {

struct ServiceVerdict;

class Deployer {
 public:
  explicit Deployer(Context& context);

  // Resumes the deployments that were loaded from the store.
  void Recover();

  // See Engine.
  absl::StatusOr<Submitted> Submit(const Edit& edit, bool force,
                                   bool verify = false);
  absl::StatusOr<Submitted> SubmitAs(std::string id, const Edit& edit,
                                     bool force, bool verify);
  Version NextVersion() const;
  absl::Status Cancel(const std::string& id);
  absl::StatusOr<Submitted> RollBack(const std::string& id,
                                     const Purpose& purpose);
  absl::Status Promote(Workload& workload, bool force) {
    return canaries_.Promote(workload, force);
  }

  // Completes or fails the action that acts on `workload`, if it is time to.
  void OnEvaluated(Workload& workload);

  // Fails the deployment of a service whose verdict has expired.
  void OnExpired(Workload& workload, const ServiceVerdict& verdict);

  using OnEnd =
      std::function<void(const DeploymentPlan&, DeploymentOutcome::Result)>;
  using OnSubmitted = std::function<void(const Submitted&)>;
  // See EngineListener.
  void set_observers(OnSubmitted on_submitted, OnEnd on_end) {
    on_submitted_ = std::move(on_submitted);
    on_end_ = std::move(on_end);
  }

  NameServers& name_servers() { return name_servers_; }

  struct Counters {
    int64_t started = 0;
    int64_t dismissed = 0;  // Refused at max_running_deployments.
    int64_t failed = 0;
  };
  const Counters& counters() const { return counters_; }

  void CheckInvariants(Invariants& check) const;

 private:
  using Result = DeploymentOutcome::Result;

  // The part of a deployment that is derived again after a failover.
  struct Progress {
    std::set<std::string> unfinished;  // The ids in the running step.
    // The deadlines, by the id of the app or pod.
    std::map<std::string, http::Timeout> deadlines;
    bool started = false;  // Whether `unfinished` has been filled in.
    // Set while the next step waits for the name servers.
    std::optional<NameServers::Barrier> barrier;
    io::Timer barrier_timer;
    std::vector<std::string> codes;  // Why it fails.
  };

  // Carries out an accepted change in one of the three ways below.
  Submitted Begin(const DeploymentPlan& draft);
  // Applies `change` to the catalog and carries out `draft`, whose steps it
  // fills in.
  Submitted Start(const ChangePtr& change, DeploymentPlan draft);
  // Applies `change`, and lets `running` go on as `joined`.
  Submitted Join(Deployment& running, Deployment joined,
                 const ChangePtr& change);
  // Like Start, for a change of ids that the deployments `locks` hold.
  Submitted StartForced(const ChangePtr& change, DeploymentPlan draft,
                        const std::set<std::string>& locks);
  // Stores a deployment that others have begun, and starts its step again.
  void Continue(Deployment& deployment);
  // Makes the deployments that await `id` await `successors` instead.
  void ReplaceAwaited(const std::string& id,
                      const std::set<std::string>& successors);
  // Locks the workloads and starts the deadlines.
  void Track(const Deployment& deployment, io::Duration least_time);
  // Deadlines pause while canaries are held or another deployment is awaited,
  // and then start again.
  void StartDeadlines(const Deployment& deployment, io::Duration least_time);
  // Starts the deployment's step, and the next ones while they need no waiting.
  void RunSteps(Deployment& deployment);
  void StartStep(const Deployment& deployment);
  void CompleteStep(Deployment& deployment);
  bool MayCompleteStep(const Deployment& deployment);
  // Goes on to the next steps if the running one may complete.
  void Advance(Deployment& deployment);
  void AdvanceAfter(const std::string& id, io::Duration delay);

  // Returns true if it has ended the deployment that locks `workload`.
  bool FailIfAtFault(Workload& workload);
  void OnDeadline(const RunSpec& spec);
  // Withdraws the services that have not started, and stops nothing.
  void FailFirstDeployment(const std::string& id, std::string reason);
  // Undoes a rollback for `workload`, and continues it for the others.
  void ReturnToNewerImage(Workload& workload);
  // Ends a deployment without a rollback, and without the stops that it has not
  // begun.
  void Abandon(const std::string& id, Result result, std::string reason);
  // Reverts the definitions that wait for a migration of the deployment `id`,
  // and returns a remark on that, which may be empty.
  std::string WithdrawWaiting(const std::string& id);
  void Fail(const Workload& culprit, std::vector<std::string> codes,
            const std::string& reason, bool roll_back);
  // `culprit` is empty if the fault lies with no member of the deployment.
  void Fail(const std::string& id, const std::string& culprit,
            std::vector<std::string> codes, const std::string& reason,
            bool roll_back);
  void ReverseOrAbandon(const std::string& id, const std::string& reason,
                        const RollbackScope& scope);
  // The result is empty if `scope` undoes nothing.
  absl::StatusOr<Submitted> Reverse(const std::string& id, Result result,
                                    std::string reason,
                                    const RollbackScope& scope,
                                    const Purpose& purpose);
  // Unlocks the workloads and records the outcome.
  void End(const std::string& id, Result result, const std::string& reason,
           const std::string& rollback_id = "");

  Context& context_;
  Canaries canaries_;
  NameServers name_servers_;
  std::map<std::string, Progress> progress_;  // By deployment id.
  // The version of the latest deployment. The catalog's version is older if
  // that deployment changed nothing.
  Version last_version_;
  Counters counters_;
  OnSubmitted on_submitted_;
  OnEnd on_end_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_DEPLOYER_H_

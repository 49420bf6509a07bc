// Marathon's scheduler for one term of leadership. It keeps the instances of
// the catalog's apps and pods running, and carries out deployments.
//
//   absl::StatusOr<Submitted> submitted = engine.Submit(edit, /*force=*/false);
//   engine.WhenDurable([...] { responder.Send(Render(submitted)); });
//
// A command takes effect in state() at once and is written to the store. Calls
// to Mesos, events and WhenDurable callbacks wait until all that precedes them
// is durable. Every answer to a client, including an error or a read, must
// therefore go through WhenDurable.
//
// Projects, the transfers of volumes and ingress stand above the engine; see
// extension.h.

#ifndef QUORATE_CORE_MARATHON_ENGINE_ENGINE_H_
#define QUORATE_CORE_MARATHON_ENGINE_ENGINE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/coordination/store/store.h"
#include "core/definitions/catalog/edits.h"
#include "core/marathon/engine/context/options.h"
#include "core/marathon/state/event.h"
#include "core/marathon/state/state.h"
#include "io/network.h"

namespace quorate::election {
struct MasterLocation;
}
namespace quorate::io {
class Environment;
}

namespace quorate::marathon {

struct Adoption;
class EngineListener;
struct EngineParts;
class Recorder;
class RouteWatch;
struct ServiceSummary;
class ServiceWatch;

class Engine {
 public:
  using Observer = std::function<void(const Event&)>;

  // Loads the state from `records`, which are those of `store` in today's form.
  // `abdicate` is called if another scheduler takes over the framework id.
  // DataLoss if the state cannot be decoded. `environment` and `store` outlive
  // the engine.
  static absl::StatusOr<std::unique_ptr<Engine>> Load(
      io::Environment& environment, store::Store& store,
      const store::State& records, const election::MasterLocation& master,
      EngineOptions options,
      std::function<void(const std::string& reason)> abdicate);
  ~Engine();

  // For the construction of features, between Load and Start.
  EngineParts parts();
  // Resumes the deployments and subscribes to the master. Call it in the turn
  // of Load. The engine must not run once `listener` has been destroyed.
  void Start(EngineListener& listener);

  const State& state() const;
  const EngineOptions& options() const;
  // The address of the master ("host:port"). Empty while not subscribed.
  const std::string& master() const;
  // The master's address as a URL.
  std::string master_url() const;
  // The master of the latest subscription. Its `ip` is empty before the first.
  const io::Endpoint& master_endpoint() const;
  // See AgentAddresses::Get.
  const std::vector<std::string>& GetAgentAddresses();
  std::map<std::string, std::string> ServerAddresses() const;
  // As framework_host::Leader::Isolation.
  std::string Isolation() const;

  // Evaluates `edit`, applies its change and starts a deployment. An empty
  // change is a deployment that succeeds at once. Errors, which change nothing:
  // those of `edit`; Aborted if other deployments lock an affected id, unless
  // `force` takes the id from them; ResourceExhausted at
  // max_running_deployments. With `verify`, the deployment fails unless its new
  // instances stay up.
  absl::StatusOr<Submitted> Submit(const Edit& edit, bool force,
                                   bool verify = false);
  // Like Submit. The deployment gets `id`, unless that is empty or taken.
  absl::StatusOr<Submitted> SubmitAs(std::string id, const Edit& edit,
                                     bool force, bool verify);
  // The version that Submit would give to an edit now; for dry runs.
  Version NextVersion() const;

  // Ends a deployment and leaves the instances as they are. The definitions
  // that wait for a one-shot app are withdrawn. NotFound.
  absl::Status Cancel(const std::string& deployment_id);
  // Ends a deployment and starts the reverse one. NotFound, or the errors of
  // Revert.
  absl::StatusOr<Submitted> RollBack(const std::string& deployment_id,
                                     const Purpose& purpose);

  // Lets the upgrade of `id` continue past its canaries. NotFound;
  // FailedPrecondition if it has none, or if they are not all available and
  // `force` is false. A repeated promotion succeeds while the upgrade runs.
  absl::Status Promote(const std::string& id, bool force);

  // Replaces an instance of state() within its upgradeStrategy, preferably on
  // the agent `destination` if that is not empty. A resident instance stays.
  void Move(const Instance& instance, const std::string& destination = "");
  // An instance that is already stopping is replaced all the same.
  void CancelMove(const Instance& instance);

  // Kills instances of state(), which are then replaced. The pointers may be
  // invalid afterwards.
  void Kill(const std::vector<const Instance*>& instances);
  // Releases the reservations with these ids, which destroys their volumes. The
  // caller also kills their instances. Other ids are ignored.
  void Wipe(const std::vector<std::string>& instance_ids);
  // Like Kill, but scales their apps and pods down with the change that `admit`
  // returns. Errors as for Submit, and those of `admit`.
  absl::StatusOr<Submitted> KillAndScale(
      const std::vector<const Instance*>& instances, bool force,
      const std::function<absl::StatusOr<Change>(const Change&)>& admit);

  // Adds the record of a reservation from another cluster, and returns it. It
  // launches nothing unless `instances` asks for more than runs. A repeated
  // call changes nothing, except that a record that is away gets its agent.
  // Errors: NotFound without the app or pod; FailedPrecondition while it is
  // being created; InvalidArgument if the resources do not fit it;
  // AlreadyExists if the instance is known with other volumes.
  absl::StatusOr<Reservation> Adopt(const Adoption& adoption, bool dry_run);
  // Notes that the agent of a reservation is outside this cluster, and takes
  // back a decision to destroy its volumes. An unknown id is no error.
  // FailedPrecondition while the instance has a task.
  absl::Status Detach(const std::string& instance_id, bool dry_run);

  // Calls `done` once state().agents is current, or after 2 s at the latest.
  void RefreshAgents(std::function<void()> done);

  // Ends the back-off delay and a suspension. NotFound unless `id` is queued.
  absl::Status ResetDelay(const std::string& id);

  // Calls `callback` when all changes so far are durable and the store has
  // confirmed that this instance still leads, so that state() was current at
  // the time of the call. It is dropped if the term ends first.
  void WhenDurable(std::function<void()> callback);

  // One sentence on why `workload` is not yet as its definition says, such as
  // "2 instances wait for offers: InsufficientCpus on 3 agents". Empty if it
  // is.
  std::string WaitReason(const Workload& workload) const;

  // The declared TCP ports on which a new instance of a Compose service listens
  // and gets traffic. It is empty unless the service is being deployed.
  std::set<int> AnsweringPorts(const Workload& workload) const;

  ServiceSummary SummaryOf(const Workload& workload) const;
  const ServiceWatch& services() const;
  const RouteWatch& routes() const;
  Recorder& recorder();

  // Answers each of the master's messages on `channel` with the result of
  // `answer`. It may be called once for each channel.
  void AnswerMaster(const char* channel,
                    std::function<std::string(const std::string&)> answer);

  // Events are built only while there is an observer. Null removes it.
  void SetObserver(Observer observer);

  // Marathon's metric names, such as "marathon.apps.active.gauge". Each ends in
  // ".gauge" or ".counter".
  std::map<std::string, double> Metrics() const;

  // Returns Internal, with the first broken rule, if the state contradicts
  // itself. It takes linear time, and checks nothing while a write is pending.
  absl::Status CheckInvariants() const;
  // Calls CheckInvariants so rarely that the average time per turn is constant.
  absl::Status SampleInvariants();

 private:
  class Core;
  explicit Engine(std::unique_ptr<Core> core);

  std::unique_ptr<Core> core_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_ENGINE_H_

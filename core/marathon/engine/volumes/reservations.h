// Decides which reservations of resident apps run, rest, are retained or are
// released.
//
// A volume is destroyed only if the store has a record that says so. Resources
// with Marathon's labels but without a record, as after restoring an old
// backup, are reported and left alone until their app needs another instance.
//
// During a migration, a record may be *away*: its agent belongs to the other
// cluster. Its instance waits instead of starting with empty volumes, and the
// record never becomes a permission to destroy them.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_RESERVATIONS_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_RESERVATIONS_H_

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/marathon/engine/agents/offer_demand.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/volumes/adoption.h"
#include "core/marathon/engine/volumes/resizer.h"
#include "core/marathon/engine/volumes/retention.h"
#include "core/marathon/planning/open_offer.h"
#include "core/marathon/planning/tasks/reserve.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/clock.h"

namespace quorate::marathon {

// An agent that registers with a new id keeps its address and its volumes.
bool IsSameAgent(const Agent& a, const Agent& b);
// True if `offer` has the agent and the role of `reservation`.
bool IsFor(const OpenOffer& offer, const Reservation& reservation);
// True if `offer` has a volume of the reservation `id`.
bool HasVolumes(const OpenOffer& offer, const std::string& id);

class Reservations {
 public:
  // An offer may be partial, and an operation may be lost. A released
  // reservation is therefore forgotten only when its agent's offers have lacked
  // it for this long.
  static constexpr io::Duration kForgetAfter = std::chrono::minutes(5);
  // A reservation whose first task has vanished unreported may never have had
  // its volumes created. It is released when its agent's offers have lacked it
  // for this long.
  static constexpr io::Duration kGiveUpAfter = std::chrono::seconds(15);

  Reservations(Context& context, OfferDemand& demand);

  void Recover();

  // Gives the goal kRun to as many reservations as the app has `instances`, as
  // far as they exist, retains those of a deleted app, and gives them back
  // to one that is created again.
  void Evaluate(const Workload& workload);

  // True if the reservation `id` belongs to `workload` and waits for a launch.
  bool IsWaiting(const Workload& workload, const std::string& id) const;
  // No value if the app has a reservation for each of its instances. Otherwise
  // the spread of its reservations, which the next one must fit.
  std::optional<Spread> SpreadForAnother(const Workload& workload) const;
  Resizer& resizer() { return resizer_; }
  Retention& retention() { return retention_; }
  // Records a launch, and the reservation if it is new. Returns the
  // incarnation.
  int OnLaunch(const RunSpec& spec, const std::string& id,
               const AgentPtr& agent);

  void SetIndex(const std::string& id, int index);
  void OnStatus(const mesos::v1::TaskStatus& status);
  // Appends the operations that free the released reservations in `offer`.
  void OnOffer(const OpenOffer& offer, Operations* operations);

  // The volumes are destroyed once no task uses them. A reservation that is
  // away is only forgotten.
  void Release(const std::string& id, absl::string_view reason);

  // The steps of a move or a restore, as in NamedVolumes. All ids but that of
  // the new copy are known. `only_volumes` says that nothing else was reserved.
  void AddCopy(const Reservation& source, const std::string& id,
               const AgentPtr& agent, bool only_volumes);
  // Admits no task until a call with an empty `reason`.
  void Hold(const std::string& id, const std::string& reason);
  // The copy `to` has the data of a backup from `time`, or else that of `from`.
  // Call this just before Switch.
  void NoteContents(const std::string& from, const std::string& to,
                    std::optional<io::WallTime> time);
  // Makes the copy `to` the current one, and retains `from`.
  void Switch(const std::string& from, const std::string& to);
  // Keeps the replaced copy `id` until it is released.
  void NoteLaterWrites(const std::string& id);
  // Retains a copy of `source` that was not completed.
  void RetainCopy(const Reservation& source, const std::string& id);

  // See Engine::Adopt and Engine::Detach.
  absl::StatusOr<Reservation> Adopt(const Adoption& adoption, bool dry_run);
  absl::Status Detach(const std::string& id, bool dry_run);

  void CheckInvariants(Invariants& check) const;

  void SetAgent(Reservation& reservation, const AgentPtr& agent);

 private:
  using Goal = Reservation::Goal;

  void FollowDefinition(const Workload& workload);
  void OnAppDeleted(Reservation& reservation);
  void OnAgentGone(Reservation& reservation);
  void OnOffered(Reservation& reservation, const AgentPtr& agent);
  void BeginDoubt(const Reservation& reservation);
  void EndDoubt(const std::string& id);
  void CheckDoubtful(const OpenOffer& offer);
  void CheckReleased(const OpenOffer& offer);
  void SetGoal(const std::string& id, Goal goal);
  void TrackReleased(const Reservation& reservation);
  void UntrackReleased(const Reservation& reservation);
  void Forget(const Reservation& reservation);
  void Touch(const Reservation& reservation);
  const Instance* InstanceOn(const Reservation& reservation) const;

  Context& context_;
  OfferDemand& demand_;
  Retention retention_;
  Resizer resizer_;
  // The released reservations by host name and id, each with the time since
  // which offers have lacked it.
  std::map<std::string, std::map<std::string, std::optional<io::Instant>>>
      released_;
  // The idle reservations without `has_data`, by id. Only an offer can show
  // whether their volumes exist, so each asks for offers until one has them.
  struct Doubt {
    std::optional<std::string> wanted_role;
    std::optional<io::Instant> absent_since;
    io::Timer revive;
  };
  std::map<std::string, Doubt> doubtful_;
  std::set<std::string> reported_;  // Labels without a record.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_RESERVATIONS_H_

// Matches offers with the launch queue, and launches instances.
//
// Offers are never held: each one is accepted or declined in the turn in which
// it arrives.

#ifndef QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_LAUNCHER_H_
#define QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_LAUNCHER_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/marathon/engine/agents/offer_demand.h"
#include "core/marathon/engine/agents/offer_pool.h"
#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/placement/spreader.h"
#include "core/marathon/engine/volumes/reservations.h"
#include "core/marathon/planning/matcher.h"
#include "core/marathon/planning/tasks/launch.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::marathon {

class NamedVolumes;

class Launcher {
 public:
  Launcher(Context& context, CallQueue& calls, OfferDemand& demand,
           Tracker& tracker, Reservations& reservations);

  // Launches workload.queue->count instances of its definition as offers
  // arrive. The caller calls this or Withdraw after each change to `workload`.
  void Want(Workload& workload);
  void Withdraw(const Workload& workload);

  // Required before an app with a named volume is launched.
  void set_named_volumes(NamedVolumes* volumes) { named_volumes_ = volumes; }
  // `hook` may take from each offer before the launch queue sees it.
  using OfferHook = std::function<void(OfferSlot&, const MatchContext&)>;
  void set_offer_hook(OfferHook hook) { offer_hook_ = std::move(hook); }
  void SetHomeRegion(const std::string& region) { home_region_ = region; }
  void OnOffers(const mesos::v1::scheduler::Event::Offers& offers);

  bool Serves(const std::string& id) const { return candidates_.contains(id); }
  bool HasWaiting() const { return !line_.empty(); }
  // The workloads that wait for offers, in the order of service.
  std::vector<const Workload*> Waiting() const;
  // Whether a new instance of the waiting workload `id` would fit `offer`.
  bool CouldUse(const std::string& id, const OpenOffer& offer) const {
    return CheckNew(candidates_.at(id), offer).none();
  }

  struct Counters {
    int64_t offers = 0;
    int64_t offers_used = 0;
    int64_t launches = 0;
  };
  const Counters& counters() const { return counters_; }

  void CheckInvariants(Invariants& check) const;

 private:
  struct Candidate {
    Workload* workload = nullptr;
    Matcher matcher;
    uint64_t turn = 0;  // The entry's key in line_.
    // The numbers of current, outdated and inactive instances when a constraint
    // or a missing reservation first refused an offer.
    std::optional<std::array<int, 3>> refused_at;
    // An offer of this event was unfit only as a second choice.
    bool could_share = false;
    io::Timer revive_to_share;
    // Since when the launcher has declined offers that fit, in order to get
    // better ones.
    std::optional<io::Instant> holds_since;
    bool hold_is_over = false;
    io::Timer revive_after_hold;
  };

  // The offers of one event in one role.
  struct RoleOffers {
    OfferPool pool;
    std::vector<OfferSlot*> with_reservations;
  };

  void Serve(Candidate& candidate, RoleOffers& offers);
  // Returns the number of launches, at most `wanted`.
  int LaunchOnReservations(Candidate& candidate, RoleOffers& offers,
                           int wanted);
  Spreader::Result LaunchNew(Candidate& candidate, OfferPool& pool, int wanted,
                             bool may_share);
  bool HasWaitedToShare(Candidate& candidate);
  io::Duration LongestHold() const;
  bool MayHold(const Candidate& candidate);
  void StartHold(Candidate& candidate);
  // Records why the offers do not fit. Returns true if one of them does.
  bool RecordUnused(Candidate& candidate, OfferPool& pool);
  MatchContext ContextFor(const Candidate& candidate) const;
  // The reasons why an instance without a reservation does not fit `offer`.
  Rejections CheckNew(const Candidate& candidate, const OpenOffer& offer) const;
  // The reasons why the instance `id` does not fit what `offer` has reserved
  // for it.
  Rejections CheckReserved(const Candidate& candidate, const OpenOffer& offer,
                           const std::string& id) const;
  void Launch(Candidate& candidate, OfferSlot& slot, std::string id,
              Allocation allocation);
  LaunchSettings SettingsFor(const RunSpec& spec) const;
  void Answer(const std::vector<std::shared_ptr<OfferSlot>>& slots);

  Context& context_;
  CallQueue& calls_;
  OfferDemand& demand_;
  Tracker& tracker_;
  Reservations& reservations_;
  NamedVolumes* named_volumes_ = nullptr;
  OfferHook offer_hook_ = [](OfferSlot&, const MatchContext&) {};
  std::string home_region_;
  std::map<std::string, Candidate> candidates_;  // By id.
  // The order of service. A candidate that has launched goes to the end.
  std::map<uint64_t, Candidate*> line_;
  // A launch that has no choice of offers goes first: the successor of an
  // instance that needs its room, and then an app that runs on every agent.
  static constexpr uint64_t kHeadStart = uint64_t{1} << 62;
  uint64_t next_turn_ = kHeadStart;
  LatestOffers latest_;
  Counters counters_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_LAUNCHER_H_

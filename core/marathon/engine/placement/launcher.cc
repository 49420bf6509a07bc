#include "core/marathon/engine/placement/launcher.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include "core/definitions/spec/id.h"
#include "core/definitions/spec/image_check.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/health/monitor.h"
#include "core/marathon/engine/placement/homes.h"
#include "core/marathon/engine/placement/kept_room.h"
#include "core/marathon/engine/rules/modes.h"
#include "core/marathon/engine/rules/pinned_images.h"
#include "core/marathon/engine/rules/sidecars.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/volume_placement.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/marathon/state/suspects.h"

namespace quorate::marathon {
namespace {

// How long a launch waits for the offer of a preferred agent: one without old
// instances in an upgrade, or a destination of a rebalancing.
constexpr io::Duration kWaitBeforeSharing = std::chrono::seconds(3);

// Offers of agents that have left are forgotten when an instance has waited for
// them in vain, or else at this number.
constexpr size_t kMaxLatestOffers = 50'000;

constexpr Rejections Only(Rejection reason) {
  return Rejections(1ULL << static_cast<size_t>(reason));
}

// The current and the outdated instances that constraints count, and the
// inactive ones, which keep their replacements off their hosts.
std::array<int, 3> Placed(const Workload& workload) {
  const auto count = [&](Config config) {
    return workload.instances.Live(config) +
           workload.instances.Count(config, Availability::kStopping);
  };
  return {count(Config::kCurrent), count(Config::kOutdated),
          workload.instances.Count(Availability::kInactive)};
}

bool Has(const Rejections& reasons, Rejection reason) {
  return reasons[static_cast<size_t>(reason)];
}

bool IsSecondChoice(const Workload& workload, const Matcher& matcher,
                    const std::vector<std::string>& preferred,
                    const OpenOffer& offer) {
  if (!preferred.empty())
    return std::ranges::count(preferred, offer.agent()->id) == 0;
  return matcher.spec() == workload.active &&
         matcher.SharesWithOutdated(offer, workload.instances);
}

// True if a new instance of `spec` must prove itself before it may take the
// place of another one.
bool AwaitsReadiness(const Workload& workload, const RunSpec& spec) {
  if (RunsOnce(spec)) return false;
  if (workload.deploying && (workload.verifying || NeedsReadiness(spec)))
    return true;
  // The first moment of a process proves no definition.
  if (!workload.deploying && workload.service_record.unproven) return true;
  return (workload.instances.Count(Availability::kLeaving) > 0 ||
          !workload.vacated.empty() || HasReplicaVolumes(spec)) &&
         (NeedsReadiness(spec) || !HasHealthChecks(spec) ||
          HasImageCheck(spec));
}

// Finds the sharers once for each replica that an offer could start.
class SharersByIndex {
 public:
  SharersByIndex(const State& state, const RunSpec& spec)
      : state_(state), spec_(spec) {}

  const VolumeSharers& For(const OpenOffer& offer) {
    const int index =
        IndexAdmittedOn(state_, spec_, *offer.agent()).value_or(0);
    return found_.try_emplace(index, state_, NamedVolumesOf(spec_, index))
        .first->second;
  }

 private:
  const State& state_;
  const RunSpec& spec_;
  std::map<int, VolumeSharers> found_;
};

// True if an instance on `agent` has one of `ports`, which no offer
// accounts for.
bool HasPortInUse(const State& state, const Agent& agent,
                  const HostPorts& ports) {
  if (ports.empty()) return false;
  for (const auto& [id, workload] : state.workloads) {
    for (const auto& [key, instance] : workload.instances.all()) {
      if (instance.inactive || instance.agent->id != agent.id) continue;
      for (const auto& port : UnofferedPortsOf(*instance.spec)) {
        if (ports.contains(port)) return true;
      }
    }
  }
  return false;
}

// True if an app that runs on every agent wants no new instance on this one.
bool IsCovered(const Workload& workload, const OpenOffer& offer) {
  return workload.agents && !workload.vacant.contains(offer.agent()->id);
}

}  // namespace

Launcher::Launcher(Context& context, CallQueue& calls, OfferDemand& demand,
                   Tracker& tracker, Reservations& reservations)
    : context_(context),
      calls_(calls),
      demand_(demand),
      tracker_(tracker),
      reservations_(reservations) {}

void Launcher::Want(Workload& workload) {
  const RunSpecPtr& spec = workload.queue->spec;
  const auto known = candidates_.find(workload.id);
  if (known != candidates_.end() && known->second.matcher.spec() == spec) {
    // The verdict of a constraint changes when instances come and go.
    auto& refused_at = known->second.refused_at;
    if (refused_at && *refused_at != Placed(workload)) {
      refused_at.reset();
      demand_.Revive(spec->role);
    }
    return;
  }
  Withdraw(workload);
  const EngineOptions& options = context_.options;
  uint64_t turn = next_turn_++;
  if (RunsOnEveryAgent(*spec)) {
    turn -= kHeadStart / 2;
  } else if (NeedsFormerRoom(context_.state, workload)) {
    // The latest is the first: one that has waited longer never had that room.
    turn = kHeadStart / 4 - (turn - kHeadStart);
  }
  Candidate candidate{
      .workload = &workload,
      .matcher = Matcher(
          spec,
          {.default_accepted_roles = options.default_accepted_resource_roles,
           .reserve_gpu_agents =
               options.gpu_resources && options.restrict_gpu_agents,
           .draining_time = options.draining_time}),
      .turn = turn};
  Candidate& added =
      candidates_.emplace(workload.id, std::move(candidate)).first->second;
  line_.emplace(added.turn, &added);
  demand_.Add(spec->role);
}

void Launcher::Withdraw(const Workload& workload) {
  const auto it = candidates_.find(workload.id);
  if (it == candidates_.end()) return;
  demand_.Remove(it->second.matcher.spec()->role);
  line_.erase(it->second.turn);
  candidates_.erase(it);
}

std::vector<const Workload*> Launcher::Waiting() const {
  std::vector<const Workload*> waiting;
  waiting.reserve(line_.size());
  for (const auto& [turn, each] : line_) waiting.push_back(each->workload);
  return waiting;
}

void Launcher::OnOffers(const mesos::v1::scheduler::Event::Offers& offers) {
  demand_.OnOffers(offers.offers_size());
  if (latest_.size() > kMaxLatestOffers) latest_.clear();
  std::vector<std::shared_ptr<OfferSlot>> slots;
  std::map<std::string, RoleOffers> by_role;
  const KeptRoom kept(context_.state, std::bind_front(&Launcher::Serves, this));
  for (const mesos::v1::Offer& offer : offers.offers()) {
    OfferSlot& slot = *slots.emplace_back(std::make_shared<OfferSlot>(OfferSlot{
        .offer = OpenOffer(std::make_shared<const mesos::v1::Offer>(offer),
                           context_.random.Next()),
        .arrived_at = context_.clock.Now(),
        .position = slots.size()}));
    const bool is_for_apps = !IsForVolumeReader(offer);
    if (is_for_apps) reservations_.OnOffer(slot.offer, slot.operations());
    offer_hook_(slot, {context_.clock.WallNow(), home_region_, nullptr,
                       &context_.state.agents});
    if (!is_for_apps) continue;
    kept.TakeFrom(slot.offer);
    latest_[offer.agent_id().value()] = slots.back();
    RoleOffers& of_role = by_role[slot.role()];
    of_role.pool.Put(slot);
    if (!slot.offer.reserved().empty())
      of_role.with_reservations.push_back(&slot);
  }
  const uint64_t end = next_turn_;
  for (auto next = line_.begin();
       next != line_.end() && next->first < end && !by_role.empty();) {
    Candidate& candidate = *(next++)->second;
    const auto of_role = by_role.find(candidate.matcher.spec()->role);
    if (of_role == by_role.end()) continue;
    Serve(candidate, of_role->second);
    if (of_role->second.pool.slots().empty()) by_role.erase(of_role);
  }
  Answer(slots);
}

void Launcher::Serve(Candidate& candidate, RoleOffers& offers) {
  Workload& workload = *candidate.workload;
  const int wanted = workload.queue->count;
  candidate.could_share = false;
  int launched = LaunchOnReservations(candidate, offers, wanted);
  Spreader::Result result =
      LaunchNew(candidate, offers.pool, wanted - launched, /*may_share=*/false);
  launched += result.launched;
  const int unbound =
      wanted - launched -
      static_cast<int>(AwaitedHomes(context_.state, workload).size());
  if (launched == wanted) {
    workload.shares_from.reset();
  } else if (unbound > 0 && result.held_back == 0 && candidate.could_share &&
             HasWaitedToShare(candidate)) {
    result = LaunchNew(candidate, offers.pool, unbound, /*may_share=*/true);
    launched += result.launched;
  }
  if (launched == wanted) return Withdraw(workload);
  if (launched > 0) candidate.holds_since.reset();
  if (RecordUnused(candidate, offers.pool) && result.held_back > 0)
    StartHold(candidate);
  if (launched == 0 || RunsOnEveryAgent(*candidate.matcher.spec())) return;
  line_.erase(candidate.turn);
  candidate.turn = next_turn_++;
  line_.emplace(candidate.turn, &candidate);
}

// Starts the wait if it has not begun. At its end, the declined offers return.
bool Launcher::HasWaitedToShare(Candidate& candidate) {
  const io::Instant now = context_.clock.Now();
  std::optional<io::Instant>& from = candidate.workload->shares_from;
  if (!from) from = now + kWaitBeforeSharing;
  if (now >= *from) return true;
  candidate.revive_to_share = context_.clock.RunAfter(
      *from - now,
      [this, role = candidate.matcher.spec()->role] { demand_.Revive(role); });
  return false;
}

// Long enough for a REVIVE, whose pause grows with the number of agents.
io::Duration Launcher::LongestHold() const {
  return context_.options.min_revive_offers_interval + std::chrono::seconds(1) +
         std::chrono::milliseconds(std::min<size_t>(2 * latest_.size(), 5000));
}

// When a hold has run out, this forgets the offers that did not return.
bool Launcher::MayHold(const Candidate& candidate) {
  if (!candidate.workload->destinations.empty() || candidate.workload->agents)
    return false;
  if (!candidate.holds_since || !candidate.hold_is_over) return true;
  std::erase_if(latest_, [&](const auto& entry) {
    return entry.second->arrived_at < *candidate.holds_since;
  });
  return false;
}

void Launcher::StartHold(Candidate& candidate) {
  if (candidate.holds_since) return;
  candidate.holds_since = context_.clock.Now();
  candidate.hold_is_over = false;
  demand_.Revive(candidate.matcher.spec()->role);
  candidate.revive_after_hold =
      context_.clock.RunAfter(LongestHold(), [this, &candidate] {
        candidate.hold_is_over = true;
        demand_.Revive(candidate.matcher.spec()->role);
      });
}

int Launcher::LaunchOnReservations(Candidate& candidate, RoleOffers& offers,
                                   int wanted) {
  const Matcher& matcher = candidate.matcher;
  if (!HasPersistentVolumes(*matcher.spec())) return 0;
  int launched = 0;
  for (OfferSlot* slot : offers.with_reservations) {
    for (const auto& [id, resources] : slot->offer.reserved()) {
      if (launched == wanted) return launched;
      if (!slot->open || !reservations_.IsWaiting(*candidate.workload, id) ||
          CheckReserved(candidate, slot->offer, id).any()) {
        continue;
      }
      Launch(candidate, *slot, id,
             reservations_.resizer().Take(id, matcher,
                                          SettingsFor(*matcher.spec()),
                                          slot->offer, slot->operations()));
      offers.pool.Put(*slot);
      ++launched;
      if (slot->launches >= context_.options.max_instances_per_offer)
        offers.pool.Close(*slot);
    }
  }
  return launched;
}

Spreader::Result Launcher::LaunchNew(Candidate& candidate, OfferPool& pool,
                                     int wanted, bool may_share) {
  const Matcher& matcher = candidate.matcher;
  const RunSpec& spec = *matcher.spec();
  const bool resident = HasPersistentVolumes(spec);
  SharersByIndex sharers(context_.state, spec);
  std::vector<std::string> preferred = PreferredAgents(*candidate.workload);
  const auto fits = [&](const OfferSlot& slot) {
    if (CheckNew(candidate, slot.offer).any()) return false;
    const bool waits =
        !may_share && !resident &&
        (IsSecondChoice(*candidate.workload, matcher, preferred, slot.offer) ||
         !sharers.For(slot.offer)
              .Prefer(slot.offer, {context_.clock.WallNow(), home_region_,
                                   nullptr, &context_.state.agents}));
    candidate.could_share |= waits;
    return !waits;
  };
  const auto launch = [&](OfferSlot& slot) {
    const std::string id = InstanceId(spec.id, context_.random.Uuid());
    Allocation allocation = matcher.Take(slot.offer);
    if (resident)
      BuildReserve(spec, id, SettingsFor(spec), allocation, slot.operations());
    Launch(candidate, slot, id, std::move(allocation));
    preferred = PreferredAgents(*candidate.workload);
  };
  const LatestOffers* latest = MayHold(candidate) ? &latest_ : nullptr;
  Spreader::Result all;
  // After a launch, a constraint may admit an offer that it has refused.
  for (bool again = true; again && all.launched < wanted;) {
    const Spreader::Result pass =
        Spreader::Place(context_,
                        {*candidate.workload, spec, wanted - all.launched,
                         latest, fits, launch},
                        pool);
    all = {all.launched + pass.launched, pass.held_back};
    again = pass.launched > 0 && pass.held_back == 0;
  }
  return all;
}

bool Launcher::RecordUnused(Candidate& candidate, OfferPool& pool) {
  Workload& workload = *candidate.workload;
  const std::vector<std::string> preferred = PreferredAgents(workload);
  bool any_fits = false;
  for (auto next = pool.slots().begin(); next != pool.slots().end();) {
    OfferSlot& slot = **next++;
    if (IsCovered(workload, slot.offer)) continue;
    Rejections reasons = CheckNew(candidate, slot.offer);
    if (reasons.none()) {
      any_fits = true;
      if (!IsSecondChoice(workload, candidate.matcher, preferred, slot.offer))
        continue;
      reasons = Only(Rejection::kUnfulfilledConstraint);
    }
    for (const auto& [id, resources] : slot.offer.reserved()) {
      if (!reservations_.IsWaiting(workload, id)) continue;
      const Rejections own = CheckReserved(candidate, slot.offer, id);
      if (own.any()) reasons = own;
    }
    workload.queue->offers.RecordUnused(
        slot.offer.agent()->id,
        {slot.offer.offer(), reasons, context_.clock.WallNow()});
    if ((Has(reasons, Rejection::kUnfulfilledConstraint) ||
         Has(reasons, Rejection::kNoCorrespondingReservationFound)) &&
        !candidate.refused_at) {
      candidate.refused_at = Placed(workload);
    }
    // The rest of a used offer is offered again, so it need not be tried
    // against the whole queue now.
    if (slot.launches > 0 && (Has(reasons, Rejection::kInsufficientCpus) ||
                              Has(reasons, Rejection::kInsufficientMemory))) {
      pool.Close(slot);
    }
  }
  return any_fits;
}

MatchContext Launcher::ContextFor(const Candidate& candidate) const {
  const Workload& workload = *candidate.workload;
  const bool is_active = candidate.matcher.spec() == workload.active;
  return {context_.clock.WallNow(), home_region_,
          is_active ? &workload.instances.outdated_spread() : nullptr,
          &context_.state.agents};
}

Rejections Launcher::CheckNew(const Candidate& candidate,
                              const OpenOffer& offer) const {
  const Workload& workload = *candidate.workload;
  const RunSpec& spec = *candidate.matcher.spec();
  const bool is_active = candidate.matcher.spec() == workload.active;
  const auto check = [&](const Spread& spread) {
    return candidate.matcher.Check(offer, spread, ContextFor(candidate));
  };
  if (!IndexAdmittedOn(context_.state, spec, *offer.agent()) ||
      !ReservationObstacle(context_.state, spec).empty())
    return Only(Rejection::kNoCorrespondingReservationFound);
  if (IsCovered(workload, offer) ||
      !KeepsSidecarsTogether(context_.state, spec, *offer.agent()) ||
      HasSuspectOn(workload.instances, offer.agent()->id))
    return Only(Rejection::kUnfulfilledConstraint);
  if (HasPortInUse(context_.state, *offer.agent(),
                   candidate.matcher.unoffered_ports()))
    return Only(Rejection::kInsufficientPorts);
  if (!HasPersistentVolumes(spec)) {
    return is_active ? check(workload.instances.spread())
                     : check(SpreadOf(workload.instances, spec));
  }
  // Beside canaries, an old instance waits for its volumes even if the upgrade
  // will add instances.
  if (is_active ||
      std::ssize(context_.state.ReservationsOf(spec.id)) < spec.instances) {
    if (const auto spread = reservations_.SpreadForAnother(workload))
      return check(*spread);
  }
  return Only(Rejection::kNoCorrespondingReservationFound);
}

Rejections Launcher::CheckReserved(const Candidate& candidate,
                                   const OpenOffer& offer,
                                   const std::string& id) const {
  return reservations_.resizer().Check(id, candidate.matcher,
                                       ContextFor(candidate), offer);
}

void Launcher::Launch(Candidate& candidate, OfferSlot& slot, std::string id,
                      Allocation allocation) {
  Workload& workload = *candidate.workload;
  const RunSpecPtr& spec = candidate.matcher.spec();
  const AgentPtr& agent = slot.offer.agent();
  const io::WallTime now = context_.clock.WallNow();
  const int replica =
      IndexAdmittedOn(context_.state, *spec, *agent).value_or(0);
  for (const std::string& name : NamedVolumesOf(*spec, replica)) {
    if (!context_.state.FindVolume(name)) named_volumes_->Create(name, agent);
  }
  const int incarnation =
      allocation.volumes.empty() ? 1 : reservations_.OnLaunch(*spec, id, agent);
  Instance instance =
      NewInstance(spec, agent, allocation, std::move(id), now, incarnation);
  if (!allocation.volumes.empty()) {
    instance.volume_ids =
        context_.state.reservations.at(instance.id).volume_ids;
  }
  instance.index = replica;
  if (replica == 0 && IsIndexed(*spec)) {
    instance.index = RunsOnce(*spec)
                         ? workload.finished_runs + 1
                         : NextIndexOn(context_.state, *spec, instance);
    if (HasPersistentVolumes(*spec))
      reservations_.SetIndex(instance.id, instance.index);
  }
  FillVacancy(workload, agent->id);
  instance.awaits_readiness = AwaitsReadiness(workload, *spec);
  UseDestination(context_, workload, agent->id);
  VLOG(1) << "launching " << instance.id << " on " << agent->hostname;
  mesos::v1::Offer::Operation& launch = *slot.operations()->Add();
  BuildLaunch(tracker_.Add(std::move(instance)), std::move(allocation),
              SettingsFor(*spec), &launch);
  UsePinnedImages(workload, *spec, launch);
  JoinNetworkOwner(context_.state, *spec, *agent, launch);
  ++slot.launches;
  workload.queue->offers.RecordUsed(agent->id, now);
  workload.queue->lack_of_room.clear();
  ++counters_.launches;
}

LaunchSettings Launcher::SettingsFor(const RunSpec& spec) const {
  const EngineOptions& options = context_.options;
  const GroupSpec* group =
      context_.state.catalog.FindGroup(TopLevelGroup(spec.id));
  return {.framework_id = context_.state.framework_id,
          .env_vars_prefix = options.env_vars_prefix,
          .bridge_name = options.mesos_bridge_name,
          .enforce_role = group && group->enforce_role,
          .principal = options.principal,
          .created_at = context_.state.WorkloadFor(spec.id).created_at,
          .servers_have_agents = options.port_beside_balancers != 0};
}

void Launcher::Answer(const std::vector<std::shared_ptr<OfferSlot>>& slots) {
  using mesos::v1::scheduler::Call;
  Call decline;
  for (const std::shared_ptr<OfferSlot>& each : slots) {
    OfferSlot& slot = *each;
    slot.open = false;
    ++counters_.offers;
    const mesos::v1::OfferID& id = slot.offer.offer()->id();
    if (slot.operations()->empty()) {
      *decline.mutable_decline()->add_offer_ids() = id;
      continue;
    }
    ++counters_.offers_used;
    slot.accept.set_type(Call::ACCEPT);
    *slot.accept.mutable_accept()->add_offer_ids() = id;
    // The master may refuse a release, which must not become a busy loop.
    slot.accept.mutable_accept()->mutable_filters()->set_refuse_seconds(
        slot.launches > 0 ? 0 : 1);
    calls_.Send(std::move(slot.accept));
  }
  if (!decline.has_decline()) return;
  decline.set_type(Call::DECLINE);
  decline.mutable_decline()->mutable_filters()->set_refuse_seconds(
      std::chrono::duration<double>(context_.options.decline_offer_duration)
          .count());
  calls_.Send(std::move(decline));
}

void Launcher::CheckInvariants(Invariants& check) const {
  for (const auto& [id, candidate] : candidates_) {
    const Workload* workload = context_.state.FindWorkload(id);
    check.Require(workload == candidate.workload && workload->queue &&
                      workload->queue->spec == candidate.matcher.spec(),
                  id, "offers are matched with the queued definition");
    check.Require(
        line_.size() == candidates_.size() && line_.contains(candidate.turn),
        id, "a waiting workload has one place in the line");
  }
}

}  // namespace quorate::marathon

#include "core/marathon/engine/launcher.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "core/marathon/health/monitor.h"
#include "core/marathon/spec/id.h"
#include "core/marathon/tasks/ids.h"

namespace quorate::marathon {
namespace {

// How long a launch waits for the offer of a preferred agent: one without old
// instances in an upgrade, or a destination of a rebalancing.
constexpr io::Duration kWaitBeforeSharing = std::chrono::seconds(3);

// The current and the outdated instances that constraints count.
std::pair<int, int> Placed(const Workload& workload) {
  const auto count = [&](Config config) {
    return workload.instances.Live(config) +
           workload.instances.Count(config, Availability::kStopping);
  };
  return {count(Config::kCurrent), count(Config::kOutdated)};
}

bool Has(const Rejections& reasons, Rejection reason) {
  return reasons[static_cast<size_t>(reason)];
}

bool IsSecondChoice(const Workload& workload, const Matcher& matcher,
                    const OpenOffer& offer) {
  const std::vector<std::string>& preferred = workload.destinations;
  if (!preferred.empty())
    return std::ranges::count(preferred, offer.agent()->id) == 0;
  return matcher.spec() == workload.active &&
         matcher.SharesWithOutdated(offer, workload.instances);
}

// True if a new instance of `spec` must prove itself before it may take the
// place of another one.
bool AwaitsReadiness(const Workload& workload, const RunSpec& spec) {
  if (workload.deploying && (workload.verifying || NeedsReadiness(spec)))
    return true;
  return workload.instances.Count(Availability::kLeaving) > 0 &&
         (NeedsReadiness(spec) || !HasHealthChecks(spec));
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
  Candidate candidate{
      .workload = &workload,
      .matcher = Matcher(spec, {.default_accepted_roles =
                                    options.default_accepted_resource_roles,
                                .reserve_gpu_agents = options.gpu_resources,
                                .draining_time = options.draining_time}),
      .turn = next_turn_++};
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

void Launcher::OnOffers(const mesos::v1::scheduler::Event::Offers& offers) {
  demand_.OnOffers(offers.offers_size());
  std::deque<Slot> slots;
  std::map<std::string, Rotation> by_role;
  for (const mesos::v1::Offer& offer : offers.offers()) {
    const std::string& role = offer.allocation_info().role();
    slots.push_back(
        {.offer = OpenOffer(std::make_shared<const mesos::v1::Offer>(offer),
                            context_.random.Next())});
    reservations_.OnOffer(slots.back().offer, slots.back().operations());
    by_role[role].push_back(&slots.back());
  }
  const uint64_t end = next_turn_;
  for (auto next = line_.begin();
       next != line_.end() && next->first < end && !by_role.empty();) {
    Candidate& candidate = *(next++)->second;
    const auto rotation = by_role.find(candidate.matcher.spec()->role);
    if (rotation == by_role.end()) continue;
    Serve(candidate, rotation->second);
    if (rotation->second.empty()) by_role.erase(rotation);
  }
  Answer(slots);
}

void Launcher::Serve(Candidate& candidate, Rotation& rotation) {
  Workload& workload = *candidate.workload;
  const int wanted = workload.queue->count;
  candidate.could_share = false;
  int launched = LaunchOn(rotation, candidate, wanted, /*may_share=*/false);
  if (launched == wanted) {
    workload.shares_from.reset();
  } else if (candidate.could_share && HasWaitedToShare(candidate)) {
    launched +=
        LaunchOn(rotation, candidate, wanted - launched, /*may_share=*/true);
  }
  if (launched == wanted) return Withdraw(workload);
  if (launched == 0) return;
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

// Takes the offers in turn, which spreads the instances over the agents.
int Launcher::LaunchOn(Rotation& rotation, Candidate& candidate, int wanted,
                       bool may_share) {
  int launched = 0;
  for (size_t misses = 0; launched < wanted && misses < rotation.size();) {
    Slot& slot = *rotation.front();
    const Rejections reasons = TryLaunch(candidate, slot, may_share);
    if (reasons.any()) {
      RecordUnused(candidate, slot, reasons);
    } else {
      ++launched;
    }
    // The rest of a used offer is offered again, so it need not be tried
    // against the whole queue now.
    const bool used_up =
        slot.launches >= context_.options.max_instances_per_offer ||
        (slot.launches > 0 && (Has(reasons, Rejection::kInsufficientCpus) ||
                               Has(reasons, Rejection::kInsufficientMemory)));
    rotation.pop_front();
    if (!used_up) rotation.push_back(&slot);
    misses = reasons.none() ? 0 : misses + (used_up ? 0 : 1);
  }
  return launched;
}

void Launcher::RecordUnused(Candidate& candidate, Slot& slot,
                            Rejections reasons) {
  if (std::exchange(slot.unused_by, candidate.turn) == candidate.turn) return;
  Workload& workload = *candidate.workload;
  workload.queue->offers.RecordUnused(
      slot.offer.agent()->id,
      {slot.offer.offer(), reasons, context_.clock.WallNow()});
  if ((Has(reasons, Rejection::kUnfulfilledConstraint) ||
       Has(reasons, Rejection::kNoCorrespondingReservationFound)) &&
      !candidate.refused_at) {
    candidate.refused_at = Placed(workload);
  }
}

Rejections Launcher::TryLaunch(Candidate& candidate, Slot& slot,
                               bool may_share) {
  const Matcher& matcher = candidate.matcher;
  const InstanceSet& instances = candidate.workload->instances;
  const bool is_active = matcher.spec() == candidate.workload->active;
  const MatchContext context{
      context_.clock.WallNow(), home_region_,
      is_active ? &instances.outdated_spread() : nullptr};
  if (HasPersistentVolumes(*matcher.spec()))
    return TryResident(candidate, slot, context);
  const Rejections reasons =
      is_active ? matcher.Check(slot.offer, instances.spread(), context)
                : matcher.Check(slot.offer,
                                SpreadOf(instances, *matcher.spec()), context);
  if (reasons.any()) return reasons;
  if (!may_share && IsSecondChoice(*candidate.workload, matcher, slot.offer)) {
    candidate.could_share = true;
    return Rejections().set(
        static_cast<size_t>(Rejection::kUnfulfilledConstraint));
  }
  Launch(candidate, slot,
         InstanceId(matcher.spec()->id, context_.random.Uuid()),
         matcher.Take(slot.offer));
  return {};
}

Rejections Launcher::TryResident(Candidate& candidate, Slot& slot,
                                 const MatchContext& context) {
  const Matcher& matcher = candidate.matcher;
  const RunSpec& spec = *matcher.spec();
  Rejections reasons;
  reasons.set(static_cast<size_t>(Rejection::kNoCorrespondingReservationFound));
  for (const auto& [id, resources] : slot.offer.reserved()) {
    if (!reservations_.IsWaiting(*candidate.workload, id)) continue;
    const VolumeIds* ids = context_.state.reservations.at(id).volume_ids.get();
    reasons = matcher.CheckReserved(slot.offer, id, context, ids);
    if (reasons.any()) continue;
    Launch(candidate, slot, id, matcher.TakeReserved(slot.offer, id, ids));
    return {};
  }
  // Beside canaries, an old instance waits for its volumes even if the upgrade
  // will add instances.
  if (matcher.spec() != candidate.workload->active &&
      std::ssize(context_.state.ReservationsOf(spec.id)) >= spec.instances) {
    return reasons;
  }
  const std::optional<Spread> spread =
      reservations_.SpreadForAnother(*candidate.workload);
  if (spread) reasons = matcher.Check(slot.offer, *spread, context);
  if (reasons.any()) return reasons;
  const std::string id = InstanceId(spec.id, context_.random.Uuid());
  Allocation allocation = matcher.Take(slot.offer);
  BuildReserve(spec, id, SettingsFor(spec), allocation, slot.operations());
  Launch(candidate, slot, id, std::move(allocation));
  return {};
}

void Launcher::Launch(Candidate& candidate, Slot& slot, std::string id,
                      Allocation allocation) {
  Workload& workload = *candidate.workload;
  const RunSpecPtr& spec = candidate.matcher.spec();
  const AgentPtr& agent = slot.offer.agent();
  const io::WallTime now = context_.clock.WallNow();
  const int incarnation =
      allocation.volumes.empty() ? 1 : reservations_.OnLaunch(*spec, id, agent);
  Instance instance =
      NewInstance(spec, agent, allocation, std::move(id), now, incarnation);
  if (!allocation.volumes.empty()) {
    instance.volume_ids =
        context_.state.reservations.at(instance.id).volume_ids;
  }
  instance.awaits_readiness = AwaitsReadiness(workload, *spec);
  std::vector<std::string>& destinations = workload.destinations;
  if (const auto reached = std::ranges::find(destinations, agent->id);
      reached != destinations.end()) {
    destinations.erase(reached);
    context_.Save(workload);
  }
  VLOG(1) << "launching " << instance.id << " on " << agent->hostname;
  BuildLaunch(tracker_.Add(std::move(instance)), std::move(allocation),
              SettingsFor(*spec), slot.operations()->Add());
  ++slot.launches;
  workload.queue->offers.RecordUsed(agent->id, now);
  slot.unused_by.reset();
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
          .principal = options.principal};
}

void Launcher::Answer(std::deque<Slot>& slots) {
  Call decline;
  for (Slot& slot : slots) {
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

}  // namespace quorate::marathon

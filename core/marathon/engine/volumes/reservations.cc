#include "core/marathon/engine/volumes/reservations.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <ranges>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/residency.h"
#include "core/marathon/engine/instances/status.h"
#include "core/marathon/engine/rules/missing_migrations.h"
#include "core/marathon/engine/volumes/written_files.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/marathon/state/slots.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

using mesos::v1::TaskStatus;

// An adopted instance has had tasks before, perhaps under a forgotten record of
// this Marathon. Its incarnations begin at a random number up to this one, so
// that their task ids are new.
constexpr int kMaxAdoptedIncarnation = 1'000'000'000;

bool HasStarted(Condition condition) {
  return condition == Condition::kStarting ||
         condition == Condition::kRunning || condition == Condition::kFinished;
}

// Requests cannot change the layout of an app's volumes, so another layout
// means that the app was deleted and created again.
bool BelongsTo(const Reservation& reservation, const RunSpecPtr& active) {
  return active && (!reservation.spec || reservation.spec == active ||
                    VolumeLayout(*reservation.spec) == VolumeLayout(*active));
}

// A store that was restored from a backup lacks the later reservations. This
// records the unknown reservation `id` again if its app is about to reserve
// empty volumes of the same names.
void Reclaim(Context& context, const OpenOffer& offer, const std::string& id) {
  State& state = context.state;
  const ResourceList& resources = offer.reserved().at(id);
  const auto parts = ParseTaskId(TaskId(id, ""));
  const Workload* workload =
      parts ? state.FindWorkload(parts->spec_id) : nullptr;
  if (workload == nullptr || !workload->queue || !workload->active) return;
  const RunSpec& spec = *workload->active;
  const auto is_offered = [&](const VolumeSpec* volume) {
    return std::ranges::any_of(resources, [&](const auto& each) {
      return each.disk().persistence().id() == VolumeId(id, *volume, nullptr);
    });
  };
  if (!HasPersistentVolumes(spec) ||
      ReservationLabel(resources[0], kFrameworkIdLabel) != state.framework_id ||
      offer.offer()->allocation_info().role() != spec.role ||
      std::ssize(state.ReservationsOf(spec.id)) >= spec.instances ||
      !std::ranges::all_of(PersistentVolumesOf(spec), is_offered)) {
    return;
  }
  LOG(WARNING) << spec.id << " uses the volumes of the unknown instance " << id
               << " on " << offer.agent()->hostname << " instead of empty ones";
  Reservation& reservation = state.reservations[id];
  reservation = {
      .id = id,
      .spec_id = spec.id,
      .role = spec.role,
      .shape = ReservationShape(spec),
      .agent = offer.agent(),
      .created_at = context.clock.WallNow(),
      .incarnation =
          1 + static_cast<int>(context.random.Below(kMaxAdoptedIncarnation)),
      .has_data = true,
      .spec = workload->active,
      .resized = true};
  context.journal.Save(reservation);
}

}  // namespace

bool IsSameAgent(const Agent& a, const Agent& b) {
  return a.id == b.id ||
         (a.hostname == b.hostname && a.ip == b.ip && a.port == b.port);
}

bool IsFor(const OpenOffer& offer, const Reservation& reservation) {
  return IsSameAgent(*offer.agent(), *reservation.agent) &&
         offer.offer()->allocation_info().role() == reservation.role;
}

bool HasVolumes(const OpenOffer& offer, const std::string& id) {
  const auto reserved = offer.reserved().find(id);
  return reserved != offer.reserved().end() &&
         std::ranges::any_of(reserved->second, [](const auto& resource) {
           return resource.disk().has_persistence();
         });
}

Reservations::Reservations(Context& context, OfferDemand& demand)
    : context_(context),
      demand_(demand),
      retention_(context, demand,
                 [this](const std::string& id) {
                   Release(id,
                           "its app was deleted, and "
                           "--volume_retention_seconds have passed");
                 }),
      resizer_(context) {}

// A retention is committed together with the deletion that causes it. Every
// other stored reservation is released, or belongs to the active definition.
void Reservations::Recover() {
  State& state = context_.state;
  for (auto& [id, reservation] : state.reservations) {
    if (reservation.goal == Goal::kRelease) TrackReleased(reservation);
    if (reservation.retained()) {
      retention_.Recover(reservation);
      if (!reservation.has_data && !InstanceOn(reservation))
        BeginDoubt(reservation);
    }
    Workload* workload = state.FindWorkload(reservation.spec_id);
    if (workload == nullptr) continue;
    if (reservation.goal != Goal::kRelease && !reservation.retained()) {
      reservation.spec = workload->active;
    }
  }
}

void Reservations::FollowDefinition(const Workload& workload) {
  State& state = context_.state;
  auto all = state.ReservationsOf(workload.id);
  std::ranges::copy(state.RetainedOf(workload.id), std::back_inserter(all));
  for (const Reservation* each : all) {
    Reservation& reservation = state.reservations.at(each->id);
    if (!reservation.has_data && InstanceOn(reservation) == nullptr) {
      BeginDoubt(reservation);
    }
    if (BelongsTo(reservation, workload.active)) {
      retention_.End(reservation);
      reservation.spec = workload.active;
    } else if (reservation.spec && !reservation.retained()) {
      OnAppDeleted(reservation);
    } else if (reservation.retained() && workload.deployment_id.empty() &&
               context_.options.volume_retention == io::Duration::zero() &&
               *reservation.expires_at <= context_.clock.WallNow()) {
      // An app that is created before the expiry timer fires must start empty.
      Release(reservation.id, "its app was deleted");
    }
  }
}

void Reservations::OnAppDeleted(Reservation& reservation) {
  // The volumes of one that is away stay with the other cluster.
  if (reservation.away() ||
      Mutated(NamedBug("marathon.destroys_volume_at_once"))) {
    return Release(reservation.id, "its app was deleted");
  }
  retention_.Begin(reservation);
}

// Marking an agent as gone says nothing about its disk, so only a wipe lets the
// instance start elsewhere.
void Reservations::OnAgentGone(Reservation& reservation) {
  if (reservation.goal == Goal::kRelease) return Forget(reservation);
  if (std::exchange(reservation.agent_gone, true)) return;
  LOG(WARNING) << "the volumes of " << reservation.id << " are on "
               << reservation.agent->hostname
               << ", whose agent was marked as gone";
  context_.journal.Save(reservation);
}

void Reservations::Evaluate(const Workload& workload) {
  FollowDefinition(workload);
  if (!workload.active) return;
  auto reservations = context_.state.ReservationsOf(workload.id);
  std::ranges::stable_sort(reservations, {}, [](const Reservation* each) {
    return std::pair(each->index == 0, each->index);
  });
  std::ranges::stable_sort(reservations, {}, &Reservation::spare);
  int64_t excess =
      std::ranges::count(reservations, Goal::kRun, &Reservation::goal) -
      workload.active->instances;
  for (const Reservation* each : reservations) {
    if (excess >= 0 || each->goal != Goal::kKeep) continue;
    SetGoal(each->id, Goal::kRun);
    ++excess;
  }
  for (const Reservation* each : std::views::reverse(reservations)) {
    if (excess <= 0 || each->goal != Goal::kRun) continue;
    const Instance* instance = InstanceOn(*each);
    if (instance != nullptr && !instance->decommissioned) continue;
    SetGoal(each->id, Goal::kKeep);
    --excess;
  }
}

bool Reservations::IsWaiting(const Workload& workload,
                             const std::string& id) const {
  const auto it = context_.state.reservations.find(id);
  return it != context_.state.reservations.end() &&
         it->second.spec_id == workload.id && it->second.goal == Goal::kRun &&
         InstanceOn(it->second) == nullptr && it->second.hold.empty() &&
         !Mutated(Bug::kMarathonLeavesVolume);
}

std::optional<Spread> Reservations::SpreadForAnother(
    const Workload& workload) const {
  const auto reservations = context_.state.ReservationsOf(workload.id);
  if (std::ssize(reservations) >= workload.active->instances &&
      !Mutated(Bug::kMarathonLeavesVolume)) {
    return std::nullopt;
  }
  Spread spread;
  for (const Constraint& constraint : workload.active->constraints) {
    spread.try_emplace(constraint.field);
  }
  for (auto& [field, counts] : spread) {
    for (const Reservation* each : reservations) {
      if (const std::string* value = each->agent->Field(field))
        ++counts[*value];
    }
  }
  return spread;
}

int Reservations::OnLaunch(const RunSpec& spec, const std::string& id,
                           const AgentPtr& agent) {
  const auto [it, added] = context_.state.reservations.try_emplace(id);
  Reservation& reservation = it->second;
  if (added) {
    LOG(INFO) << "reserving resources and volumes for " << id << " on "
              << agent->hostname;
    reservation = {.id = id,
                   .spec_id = spec.id,
                   .role = spec.role,
                   .shape = ReservationShape(spec),
                   .created_at = context_.clock.WallNow(),
                   .spec = context_.state.WorkloadFor(spec.id).active};
  }
  // An agent that registers with a new id keeps its volumes.
  reservation.agent = agent;
  // A later launch has found the volumes in its offer.
  reservation.has_data = !added;
  reservation.spare = false;
  EndDoubt(id);
  ++reservation.incarnation;
  context_.journal.Save(reservation);
  return reservation.incarnation;
}

void Reservations::OnStatus(const TaskStatus& status) {
  const bool is_retired = status.state() == mesos::v1::TASK_GONE_BY_OPERATOR;
  if (is_retired || status.task_id().value().starts_with(kHomeProbe)) {
    for (const std::string& role :
         ReleaseHome(context_, status.agent_id().value(), is_retired))
      demand_.Revive(role);
  }
  auto& all = context_.state.reservations;
  if (all.empty()) return;
  const auto parts = ParseTaskId(status.task_id().value());
  const auto it = parts ? all.find(parts->instance_id) : all.end();
  if (it == all.end()) return;
  Reservation& reservation = it->second;
  if (is_retired && !reservation.away() &&
      status.agent_id().value() == reservation.agent->id) {
    return OnAgentGone(reservation);
  }
  if (parts->incarnation > reservation.incarnation) {
    // The record is from a backup, and misses the launches since then.
    reservation.incarnation = parts->incarnation;
    reservation.resized = reservation.has_data = true;
    EndDoubt(reservation.id);
    context_.journal.Save(reservation);
  }
  const Condition condition = ConditionOf(status.state());
  if (reservation.goal == Goal::kRelease) {
    // Resources that a task uses are not offered.
    if (!IsTerminal(condition)) {
      released_[reservation.agent->hostname][reservation.id].reset();
    }
  } else if (reservation.has_data) {
    return;
  } else if (HasStarted(condition)) {
    reservation.has_data = true;
    context_.journal.Save(reservation);
    EndDoubt(reservation.id);
  } else if (condition == Condition::kDropped ||
             condition == Condition::kError) {
    Release(reservation.id, "its first launch was refused");
  }
}

void Reservations::OnOffer(const OpenOffer& offer, Operations* operations) {
  State& state = context_.state;
  for (const auto& [id, resources] : offer.reserved()) {
    if (!state.reservations.contains(id)) Reclaim(context_, offer, id);
    const auto known = state.reservations.find(id);
    if (known != state.reservations.end()) {
      Reservation& reservation = known->second;
      if (reservation.goal != Goal::kRelease) {
        OnOffered(reservation, offer.agent());
        if (reservation.retained())
          retention_.OnOffered(reservation, resources, operations);
        continue;
      }
      BuildRelease(resources, operations);
      if (reservation.agent->id != offer.agent()->id) {
        // The agent has registered with a new id and kept its volumes.
        SetAgent(reservation, offer.agent());
      }
    } else if (ReservationLabel(resources[0], kFrameworkIdLabel) ==
                   state.framework_id &&
               reported_.insert(id).second) {
      LOG(WARNING) << offer.agent()->hostname
                   << " has resources reserved for the unknown instance " << id
                   << "; use them with 'mesos migrate adopt-instances' or, if "
                      "the data is not needed, free them with the master's "
                      "/destroy-volumes and /unreserve";
    }
  }
  CheckDoubtful(offer);
  CheckReleased(offer);
}

// The agents of a migration arrive in any order, so a reservation that is here
// runs in place of one that is still away.
void Reservations::OnOffered(Reservation& reservation, const AgentPtr& agent) {
  if (reservation.agent->id != agent->id && !InstanceOn(reservation)) {
    reservation.agent = agent;
    reservation.agent_gone = false;
    context_.journal.Save(reservation);
  }
  if (reservation.goal != Goal::kKeep || reservation.spare ||
      reservation.retained())
    return;
  const Workload* workload = context_.state.FindWorkload(reservation.spec_id);
  if (workload == nullptr || !workload->queue) return;
  for (const Reservation* other : context_.state.ReservationsOf(workload->id)) {
    if (other->goal != Goal::kRun || !other->away()) continue;
    SetGoal(other->id, Goal::kKeep);
    return SetGoal(reservation.id, Goal::kRun);
  }
}

void Reservations::BeginDoubt(const Reservation& reservation) {
  const auto [doubt, is_new] = doubtful_.try_emplace(reservation.id);
  if (!is_new) return;
  doubt->second.wanted_role = reservation.role;
  demand_.Add(reservation.role);
}

void Reservations::EndDoubt(const std::string& id) {
  const auto doubt = doubtful_.extract(id);
  if (doubt && doubt.mapped().wanted_role)
    demand_.Remove(*doubt.mapped().wanted_role);
}

void Reservations::CheckDoubtful(const OpenOffer& offer) {
  const io::Instant now = context_.clock.Now();
  std::vector<std::string> missing;
  for (auto& [id, doubt] : doubtful_) {
    const Reservation& reservation = context_.state.reservations.at(id);
    if (!IsFor(offer, reservation)) continue;
    if (HasVolumes(offer, id)) {
      if (doubt.wanted_role) demand_.Remove(*doubt.wanted_role);
      doubt = {};
    } else if (!doubt.absent_since) {
      doubt.absent_since = now;
      doubt.revive = context_.clock.RunAfter(
          kGiveUpAfter,
          [this, role = reservation.role] { demand_.Revive(role); });
    } else if (now - *doubt.absent_since >= kGiveUpAfter) {
      missing.push_back(id);
    }
  }
  for (const std::string& id : missing)
    Release(id, "its volumes were never created");
}

void Reservations::CheckReleased(const OpenOffer& offer) {
  const auto here = released_.find(offer.agent()->hostname);
  if (here == released_.end()) return;
  const io::Instant now = context_.clock.Now();
  std::vector<const Reservation*> gone;
  for (auto& [id, absent_since] : here->second) {
    const Reservation& reservation = context_.state.reservations.at(id);
    if (!IsFor(offer, reservation)) continue;
    if (offer.reserved().contains(id) || InstanceOn(reservation) != nullptr) {
      absent_since.reset();
    } else if (!absent_since) {
      absent_since = now;
    } else if (now - *absent_since >= kForgetAfter) {
      gone.push_back(&reservation);
    }
  }
  for (const Reservation* reservation : gone) Forget(*reservation);
}

void Reservations::Release(const std::string& id, absl::string_view reason) {
  const auto it = context_.state.reservations.find(id);
  if (it == context_.state.reservations.end() ||
      it->second.goal == Goal::kRelease)
    return;
  retention_.End(it->second);
  if (it->second.away()) {
    LOG(INFO) << "forgetting " << id << " and leaving its volumes on "
              << it->second.agent->hostname << ": " << reason;
    return Forget(it->second);
  }
  LOG(INFO) << "releasing the resources and volumes of " << id << " on "
            << it->second.agent->hostname << ": " << reason;
  SetGoal(id, Goal::kRelease);
  EndDoubt(id);
  TrackReleased(it->second);
  Touch(it->second);
}

absl::StatusOr<Reservation> Reservations::Adopt(const Adoption& adoption,
                                                bool dry_run) {
  State& state = context_.state;
  absl::StatusOr<Reservation> record =
      RecordFor(adoption, state, context_.clock.WallNow());
  if (!record.ok() || dry_run) return record;
  if (record->goal == Goal::kRelease) {
    if (!adoption.agent_id.empty()) return record;
    // The release is left from an earlier move, and the app would not wait.
    RETURN_IF_ERROR(Detach(record->id, /*dry_run=*/false));
    return Adopt(adoption, /*dry_run=*/false);
  }
  if (!state.reservations.contains(record->id)) {
    LOG(INFO) << "adopted " << record->id << " on " << adoption.hostname;
    record->incarnation +=
        static_cast<int>(context_.random.Below(kMaxAdoptedIncarnation));
  }
  state.reservations.insert_or_assign(record->id, *record);
  context_.journal.Save(*record);
  // Its offer may have been declined while it was unknown.
  demand_.Revive(record->role);
  Touch(*record);
  return record;
}

absl::Status Reservations::Detach(const std::string& id, bool dry_run) {
  const auto it = context_.state.reservations.find(id);
  if (it == context_.state.reservations.end()) return absl::OkStatus();
  Reservation& reservation = it->second;
  if (InstanceOn(reservation) != nullptr) {
    return absl::FailedPreconditionError(
        absl::StrCat(id, " has a task on ", reservation.agent->name(),
                     "; stop it with scale=true and without wipe, and wait "
                     "until it has ended"));
  }
  if (dry_run) return absl::OkStatus();
  if (reservation.goal == Goal::kRelease || reservation.retained()) {
    retention_.End(reservation);
    LOG(INFO) << "no longer releasing " << id << ": its agent has left";
    Forget(reservation);
    return absl::OkStatus();
  }
  Agent agent = *reservation.agent;
  agent.id.clear();
  reservation.agent = std::make_shared<const Agent>(std::move(agent));
  // The caller has seen the volumes on the agent's disk.
  reservation.has_data = true;
  EndDoubt(id);
  context_.journal.Save(reservation);
  return absl::OkStatus();
}

void Reservations::AddCopy(const Reservation& source, const std::string& id,
                           const AgentPtr& agent, bool only_volumes) {
  const RunSpec& spec = *source.spec;
  Reservation& copy = context_.state.reservations[id];
  copy = {.id = id,
          .spec_id = spec.id,
          .role = spec.role,
          .shape = ReservationShape(spec),
          .agent = agent,
          .created_at = source.created_at,
          .goal = Reservation::Goal::kKeep,
          .incarnation = 1,
          .has_data = true,
          .spec = source.spec,
          .spare = true,
          .resized = only_volumes,
          .copy = Reservation::Copy::kIncomplete,
          .origin = source.series(),
          .index = source.index};
  context_.journal.Save(copy);
}

void Reservations::Hold(const std::string& id, const std::string& reason) {
  Reservation& reservation = context_.state.reservations.at(id);
  reservation.hold = reason;
  if (!reason.empty()) return;
  demand_.Revive(reservation.role);
  Touch(reservation);
}

void Reservations::NoteContents(const std::string& from, const std::string& to,
                                std::optional<io::WallTime> time) {
  auto& all = context_.state.reservations;
  all.at(to).gaps = time ? Gaps{{*time}} : all.at(from).gaps;
}

void Reservations::Switch(const std::string& from, const std::string& to) {
  Reservation& former = context_.state.reservations.at(from);
  Reservation& next = context_.state.reservations.at(to);
  const io::WallTime switched_at = TimeAfterMigrations(
      context_.state, former.spec_id, context_.clock.WallNow());
  OpenGap(former.gaps, switched_at);
  CloseGaps(next.gaps, switched_at);
  retention_.End(next);
  next.copy = Reservation::Copy::kCurrent;
  next.goal = former.goal;
  next.spec = former.spec;
  if (former.retained()) retention_.Begin(next);
  next.spare = former.spare;
  next.has_later_writes = false;
  if (context_.state.unrecorded.searching)
    context_.state.unrecorded.chosen.insert(to);
  context_.journal.Save(next);
  former.copy = Reservation::Copy::kReplaced;
  former.spare = true;
  former.hold.clear();
  retention_.End(former);
  retention_.Begin(former);
}

void Reservations::NoteLaterWrites(const std::string& id) {
  Reservation& copy = context_.state.reservations.at(id);
  copy.has_later_writes = true;
  context_.journal.Save(copy);
}

void Reservations::RetainCopy(const Reservation& source,
                              const std::string& id) {
  Reservation& copy = context_.state.reservations.at(id);
  copy.spec = source.spec;
  retention_.Begin(copy);
}

void Reservations::SetIndex(const std::string& id, int index) {
  Reservation& reservation = context_.state.reservations.at(id);
  reservation.index = index;
  context_.journal.Save(reservation);
}

void Reservations::SetGoal(const std::string& id, Goal goal) {
  Reservation& reservation = context_.state.reservations.at(id);
  reservation.goal = goal;
  context_.journal.Save(reservation);
}

void Reservations::SetAgent(Reservation& reservation, const AgentPtr& agent) {
  const bool released = reservation.goal == Goal::kRelease;
  if (released) UntrackReleased(reservation);
  reservation.agent = agent;
  context_.journal.Save(reservation);
  if (released) TrackReleased(reservation);
}

void Reservations::TrackReleased(const Reservation& reservation) {
  released_[reservation.agent->hostname].try_emplace(reservation.id);
  demand_.Add(reservation.role);
}

void Reservations::UntrackReleased(const Reservation& reservation) {
  const auto here = released_.find(reservation.agent->hostname);
  here->second.erase(reservation.id);
  if (here->second.empty()) released_.erase(here);
  demand_.Remove(reservation.role);
}

void Reservations::Forget(const Reservation& reservation) {
  if (reservation.goal == Goal::kRelease) {
    UntrackReleased(reservation);
  } else {
    // The app may now reserve on an agent whose offer was declined.
    demand_.Revive(reservation.role);
    Touch(reservation);
  }
  EndDoubt(reservation.id);
  if (context_.state.unrecorded.residents.erase(reservation.id) > 0)
    context_.journal.DeleteUnrecorded(reservation.id);
  context_.journal.Delete(reservation);
  auto& all = context_.state.reservations;
  all.erase(all.find(reservation.id));
}

void Reservations::Touch(const Reservation& reservation) {
  if (const Workload* workload =
          context_.state.FindWorkload(reservation.spec_id)) {
    context_.Touch(*workload);
  }
}

const Instance* Reservations::InstanceOn(const Reservation& reservation) const {
  const Workload* workload = context_.state.FindWorkload(reservation.spec_id);
  return workload ? workload->instances.Find(reservation.id) : nullptr;
}

void Reservations::CheckInvariants(Invariants& check) const {
  const State& state = context_.state;
  std::set<absl::string_view> series;
  for (const auto& [id, each] : state.reservations) {
    const auto here = released_.find(each.agent->hostname);
    const bool released = each.goal == Goal::kRelease;
    check.Require(
        released == (here != released_.end() && here->second.contains(id)), id,
        "only Release gives up a reservation");
    check.Require(!each.retained() || (each.goal == Goal::kKeep && each.spec),
                  id, "a retained reservation rests, and keeps its definition");
    if (released || each.copy != Reservation::Copy::kCurrent) {
      check.Require(each.goal != Goal::kRun, id, "only the current copy runs");
      continue;
    }
    check.Require(series.insert(each.series()).second, id,
                  "an instance's data has one current copy");
    const Workload* workload = state.FindWorkload(each.spec_id);
    check.Require(each.retained() || (workload && workload->active), id,
                  "the reservation of a deleted app is retained");
  }
  for (const auto& [spec_id, workload] : state.workloads) {
    for (const auto& [id, instance] : workload.instances.all()) {
      if (instance.decommissioned || !HasPersistentVolumes(*instance.spec))
        continue;
      const auto own = state.reservations.find(id);
      check.Require(
          own != state.reservations.end() && own->second.hold.empty() &&
              own->second.copy == Reservation::Copy::kCurrent &&
              own->second.agent->hostname == instance.agent->hostname,
          id, "a resident instance runs on its open, current reservation");
    }
  }
}

}  // namespace quorate::marathon

#include "core/marathon/engine/instances/maintenance.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/planning/matcher.h"
#include "core/marathon/state/slots.h"

namespace quorate::marathon {
namespace {

// Applying scans all instances, so one scan serves many inverse offers.
constexpr io::Duration kApplyDelay = std::chrono::milliseconds(500);

template <typename Answer>
void Add(const mesos::v1::InverseOffer& offer, Answer* answer) {
  *answer->add_inverse_offer_ids() = offer.id();
  answer->mutable_filters()->set_refuse_seconds(
      std::chrono::duration<double>(Maintenance::kRepeat).count());
}

}  // namespace

void Maintenance::OnInverseOffers(
    const mesos::v1::scheduler::Event::InverseOffers& offers) {
  const std::set<std::string> pinned = AgentsWithResidents();
  using mesos::v1::scheduler::Call;
  Call accept;
  Call decline;
  for (const mesos::v1::InverseOffer& offer : offers.inverse_offers()) {
    const std::string& agent_id = offer.agent_id().value();
    if (pinned.contains(agent_id)) {
      Add(offer, decline.mutable_decline_inverse_offers());
    } else {
      Add(offer, accept.mutable_accept_inverse_offers());
    }
    if (!IsInMaintenance(offer.unavailability(), context_.clock.WallNow(),
                         context_.options.draining_time)) {
      if (evacuated_.erase(agent_id) > 0) ApplySoon();
      continue;
    }
    Prolong(agent_id, kExpiry);
    ApplySoon();
  }
  accept.set_type(Call::ACCEPT_INVERSE_OFFERS);
  if (accept.has_accept_inverse_offers()) calls_.Send(std::move(accept));
  decline.set_type(Call::DECLINE_INVERSE_OFFERS);
  if (decline.has_decline_inverse_offers()) calls_.Send(std::move(decline));
}

void Maintenance::Evacuate(const std::string& agent_id, io::Duration time) {
  Prolong(agent_id, time);
  Apply();
}

void Maintenance::Prolong(const std::string& agent_id, io::Duration time) {
  LOG_IF(INFO, !evacuated_.contains(agent_id))
      << "moving instances off agent " << agent_id << " for its maintenance";
  evacuated_[agent_id] = context_.clock.RunAfter(time, [this, agent_id] {
    ApplySoon();
    evacuated_.erase(evacuated_.find(agent_id));
  });
}

void Maintenance::SetMoveRequested(Instance& instance, bool requested) {
  if (instance.move_requested == requested) return;
  LOG(INFO) << (requested ? "moving " : "no longer moving ") << instance.id
            << " off " << instance.agent->hostname;
  tracker_.SetMoveRequested(instance, requested);
  Apply(instance);
}

std::vector<Instance*> Maintenance::InstancesOn(
    const std::string& agent_id) const {
  std::vector<Instance*> all;
  for (auto& [spec_id, workload] : context_.state.workloads) {
    for (const auto& [id, instance] : workload.instances.all()) {
      if (instance.agent->id == agent_id)
        all.push_back(workload.instances.Find(id));
    }
  }
  return all;
}

void Maintenance::StopNext(std::vector<Instance*> all) {
  std::set<std::string> needed;
  for (const Instance* instance : all) {
    const std::vector<std::string>& ids = instance->spec->dependencies;
    needed.insert(ids.begin(), ids.end());
  }
  std::erase_if(all, [&](const Instance* instance) {
    return needed.contains(instance->spec->id);
  });
  const auto is_global = [](const Instance* instance) {
    return RunsOnEveryAgent(*instance->spec);
  };
  if (!std::ranges::all_of(all, is_global)) std::erase_if(all, is_global);
  for (Instance* instance : all) tracker_.Decommission(*instance);
}

void Maintenance::ApplySoon() {
  if (std::exchange(apply_pending_, true)) return;
  apply_ = context_.clock.RunAfter(kApplyDelay, [this] { Apply(); });
}

void Maintenance::Apply() {
  apply_pending_ = false;
  for (auto& [id, workload] : context_.state.workloads) {
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      Apply(*workload.instances.Find(instance_id));
    }
  }
}

void Maintenance::Apply(Instance& instance) {
  const bool evacuating =
      (instance.move_requested || evacuated_.contains(instance.agent->id)) &&
      !HasLocalData(*instance.spec) && IsReplicated(*instance.spec) &&
      !StaysWithItsFiles(context_.state.WorkloadOf(instance), instance);
  if (evacuating != instance.evacuating)
    tracker_.SetEvacuating(instance, evacuating);
}

std::set<std::string> Maintenance::AgentsWithResidents() const {
  std::set<std::string> agents;
  for (const auto& [id, reservation] : context_.state.reservations) {
    if (reservation.goal == Reservation::Goal::kRun)
      agents.insert(reservation.agent->id);
  }
  for (const auto& [id, copy] : context_.state.volume_copies) {
    if (copy.report && copy.report->users > 0) agents.insert(copy.agent->id);
  }
  for (const auto& [id, workload] : context_.state.workloads) {
    if (workload.Wanted() == 0) continue;
    for (const auto& [slot, home] : HomesBySlot(workload)) agents.insert(home);
  }
  return agents;
}

}  // namespace quorate::marathon

#include "core/marathon/engine/volumes/stranded.h"

#include <glog/logging.h>

#include <chrono>
#include <memory>
#include <utility>

#include "core/marathon/engine/volumes/reservations.h"
#include "core/marathon/planning/open_offer.h"
#include "core/marathon/planning/tasks/ids.h"

namespace quorate::marathon {
namespace {

// One question for all tasks serves the agents that return within this time.
constexpr io::Duration kQuestionDelay = std::chrono::seconds(2);

}  // namespace

StrandedResidents::StrandedResidents(Context& context, CallQueue& calls,
                                     OfferDemand& demand, Tracker& tracker)
    : context_(context), calls_(calls), demand_(demand), tracker_(tracker) {
  for (const auto& [id, reservation] : context.state.reservations) {
    if (reservation.goal == Reservation::Goal::kRun) unheard_.insert(id);
  }
}

void StrandedResidents::OnStatus(const mesos::v1::TaskStatus& status) {
  if (context_.state.reservations.empty()) return;
  const auto parts = ParseTaskId(status.task_id().value());
  if (!parts) return;
  const std::string& id = parts->instance_id;
  const Instance* instance = InstanceOf(id);
  if (instance == nullptr) return;
  if (!instance->unreachable_since) {
    if (instance->condition() == Condition::kRunning &&
        !instance->decommissioned)
      unheard_.erase(id);
  } else if (unreachable_.emplace(id, instance->spec->role).second) {
    demand_.Add(instance->spec->role);
  }
}

void StrandedResidents::OnOffers(
    const mesos::v1::scheduler::Event::Offers& offers) {
  std::erase_if(unreachable_, [this](const auto& entry) {
    const Instance* instance = InstanceOf(entry.first);
    if (instance != nullptr && instance->unreachable_since) return false;
    demand_.Remove(entry.second);
    return true;
  });
  if (unreachable_.empty() && unheard_.empty()) return;
  for (const mesos::v1::Offer& offer : offers.offers()) OnOffer(offer);
}

void StrandedResidents::OnOffer(const mesos::v1::Offer& offer) {
  const OpenOffer open(std::make_shared<const mesos::v1::Offer>(offer),
                       /*seed=*/0);
  const Agent& agent = *open.agent();
  for (const auto& [id, role] : unreachable_) {
    Instance* instance = InstanceOf(id);
    if (instance == nullptr || instance->agent->id == agent.id ||
        (!HasVolumes(open, id) && !IsSameAgent(agent, *instance->agent))) {
      continue;
    }
    LOG(INFO) << "replacing the unreachable " << id
              << ": its host has returned as agent " << agent.id;
    tracker_.Decommission(*instance);
  }
  std::erase_if(unheard_, [&](const std::string& id) {
    const auto known = context_.state.reservations.find(id);
    if (known == context_.state.reservations.end()) return true;
    if (!IsFor(open, known->second) || InstanceOf(id) != nullptr) return false;
    if (!HasVolumes(open, id)) AskForAllTasksSoon();
    return true;
  });
}

// The tracker kills the unknown tasks in the answer.
void StrandedResidents::AskForAllTasksSoon() {
  if (std::exchange(question_pending_, true)) return;
  question_ = context_.clock.RunAfter(kQuestionDelay, [this] {
    question_pending_ = false;
    using mesos::v1::scheduler::Call;
    Call call;
    call.set_type(Call::RECONCILE);
    call.mutable_reconcile();
    calls_.Send(std::move(call));
  });
}

Instance* StrandedResidents::InstanceOf(const std::string& id) {
  const auto known = context_.state.reservations.find(id);
  if (known == context_.state.reservations.end()) return nullptr;
  Workload* workload = context_.state.FindWorkload(known->second.spec_id);
  return workload != nullptr ? workload->instances.Find(id) : nullptr;
}

}  // namespace quorate::marathon

#include "core/marathon/engine/placement/spreader.h"

#include <algorithm>
#include <optional>

#include "core/base/mutation.h"
#include "core/definitions/spec/service_policies.h"

namespace quorate::marathon {
namespace {

// True if the other instances have to follow the first one.
bool ClustersAnywhere(const RunSpec& spec) {
  return std::ranges::any_of(spec.constraints, [](const Constraint& each) {
    return each.op == Constraint::Op::kCluster &&
           each.value.value_or("").empty();
  });
}

// No offer with less room fits. Mesos rounds amounts to thousandths.
double LeastRoomFor(const RunSpec& spec) {
  double cpus = 0;
  double mem = 0;
  const auto add = [&](const ResourceSpec& task) {
    cpus += std::max(0.0, task.cpus - 0.001);
    mem += std::max(0.0, task.mem - 0.001);
  };
  if (const App* app = spec.app()) {
    add(app->resources);
  } else {
    for (const PodContainer& each : spec.pod()->containers) add(each.resources);
  }
  return cpus * mem;
}

}  // namespace

Spreader::Spreader(const Context& context, const Request& request)
    : request_(request),
      max_per_offer_(context.options.max_instances_per_offer),
      ranking_(context, request.workload, request.spec) {}

Spreader::Result Spreader::Place(const Context& context, const Request& request,
                                 OfferPool& pool) {
  Spreader spreader(context, request);
  spreader.ConsiderPresent(pool);
  spreader.UseRanked();
  for (OfferSlot* slot : spreader.used_) {
    slot->launches < spreader.max_per_offer_ ? pool.Put(*slot)
                                             : pool.Close(*slot);
  }
  return spreader.result_;
}

void Spreader::ConsiderPresent(const OfferPool& pool) {
  // Packing would put all services that request next to nothing on one host.
  const bool roomiest_first = ClustersAnywhere(request_.spec) ||
                              PoliciesOf(request_.spec).prefers_empty_hosts;
  auto first = pool.slots().lower_bound(LeastRoomFor(request_.spec));
  auto last = pool.slots().end();
  while (first != last && !done()) {
    Consider(roomiest_first ? **--last : **first++, /*absent=*/false);
  }
}

void Spreader::ConsiderAbsent() {
  const auto& shares = request_.workload.instances.shares();
  const double least_room = LeastRoomFor(request_.spec);
  for (const auto& [agent_id, slot] : *request_.latest) {
    if (done()) return;
    if (slot->room < least_room ||
        (slot->open && slot->role() == request_.spec.role)) {
      continue;
    }
    // An agent that is lost or drained makes no offer to wait for.
    const auto share = shares.find(agent_id);
    if (share == shares.end() || share->second.departing == 0)
      Consider(*slot, /*absent=*/true);
  }
}

void Spreader::Consider(OfferSlot& slot, bool absent) {
  const Choice choice{&slot, absent, considered_++};
  if (!ranking_.IsIdeal(*slot.offer.agent())) return ranking_.Push(choice);
  if (request_.fits(slot)) Use(choice);
}

void Spreader::UseRanked() {
  bool may_add_absent = request_.latest != nullptr &&
                        !Mutated(NamedBug("marathon.instances_gather"));
  while (!done()) {
    const std::optional<Choice> best = ranking_.Pop();
    if (!best) return;
    if (!request_.fits(*best->slot)) continue;
    if (may_add_absent &&
        ranking_.CostOf(*best->slot->offer.agent()) != AgentRanking::Cost()) {
      may_add_absent = false;
      ranking_.Push(*best);
      ConsiderAbsent();
    } else {
      Use(*best);
    }
  }
}

void Spreader::Use(Choice choice) {
  OfferSlot& slot = *choice.slot;
  ranking_.AddInstances(*slot.offer.agent(), 1);
  if (choice.absent) {
    ++result_.held_back;
  } else {
    request_.launch(slot);
    ++result_.launched;
    used_.push_back(&slot);
    choice.absent = slot.launches >= max_per_offer_;
  }
  if (!choice.absent || request_.latest != nullptr) ranking_.Push(choice);
}

}  // namespace quorate::marathon

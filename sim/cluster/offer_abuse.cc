#include "sim/cluster/offer_abuse.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/state/cluster.h"

namespace quorate::sim {
namespace {

constexpr char kCommand[] = "exit 0";

enum class Abuse { kTooLarge, kTwoTasks, kOfferNamedTwice, kAcceptedTwice };
constexpr int kAbuses = 4;

Resources Small() { return Resources::ParseText("cpus:0.01;mem:32").value(); }

}  // namespace

bool OfferAbuse::OnOffer(const mesos::v1::Offer& offer) {
  TakeForeignOffer();
  const std::string& offer_id = offer.id().value();
  const std::string& agent_id = offer.agent_id().value();
  Resources all = Resources::FromProto(offer.resources()).value();
  all.Unallocate();
  if (!all.Contains(Small())) return false;
  const std::string allowed = absl::StrCat("allowed", attempts_);
  Call call = Accept(offer_id);
  switch (static_cast<Abuse>(attempts_++ % kAbuses)) {
    case Abuse::kTooLarge:
      AddForbidden("exceeds its offer", agent_id, all + Small(), &call);
      break;
    case Abuse::kTwoTasks:
      AddLaunch(allowed, agent_id, Small(), kCommand, &call);
      AddForbidden("exceeds the rest of its offer", agent_id, all, &call);
      break;
    case Abuse::kOfferNamedTwice:
      *call.mutable_accept()->add_offer_ids() = offer.id();
      AddForbidden("counts its offer twice", agent_id, all + Small(), &call);
      break;
    case Abuse::kAcceptedTwice:
      AddLaunch(allowed, agent_id, Small(), kCommand, &call);
      Send(std::exchange(call, Accept(offer_id)));
      AddForbidden("reuses an accepted offer", agent_id, Small(), &call);
      break;
  }
  Send(std::move(call));
  return true;
}

// Reads the id from the leader's state, as a framework could from /state.
void OfferAbuse::TakeForeignOffer() {
  MasterNode* leader = cluster().Leader();
  if (leader == nullptr) return;
  for (const auto& [id, offer] : leader->role()->cluster().offers()) {
    if (offer.framework_id == framework_id()) continue;
    Call call = Accept(id);
    AddForbidden("uses another framework's offer", offer.agent_id, Small(),
                 &call);
    return Send(std::move(call));
  }
}

void OfferAbuse::AddForbidden(const char* violation,
                              const std::string& agent_id, Resources resources,
                              Call* accept) {
  const std::string task_id = absl::StrCat("forbidden", forbidden_.size());
  forbidden_[task_id] = violation;
  AddLaunch(task_id, agent_id, std::move(resources), kCommand, accept);
}

void OfferAbuse::OnUpdate(const mesos::v1::TaskStatus& status) {
  const auto task = forbidden_.find(status.task_id().value());
  if (task == forbidden_.end()) return;
  // Only an update that comes from an agent has a UUID.
  if (status.has_uuid()) {
    return world().Fail(absl::StrCat(
        "task ", task->first, " was launched although it ", task->second));
  }
  ++refusals_;
  world().Note(name(), "is refused a task", uint64_t{0});
}

}  // namespace quorate::sim

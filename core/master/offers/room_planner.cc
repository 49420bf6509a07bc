#include "core/master/offers/room_planner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/master/allocator/quota_book.h"

namespace quorate::master {

RoomPlanner::RoomPlanner(const Cluster& cluster, const QuotaRoom& quotas,
                         const BatchFrameworks& batch, const RoomNeed& need)
    : cluster_(cluster),
      quotas_(quotas),
      batch_(batch),
      need_(need),
      top_role_(allocator::TopLevel(need.role)),
      quota_plan_(PlanWithinQuota()) {}

// Volumes and labelled reservations belong to particular tasks.
Resources RoomPlanner::Usable(const Resources& resources) const {
  Resources usable = resources.VisibleTo(need_.role)
                         .Select([](const mesos::v1::Resource& each) {
                           return !each.disk().has_persistence() &&
                                  (each.reservations().empty() ||
                                   !each.reservations().rbegin()->has_labels());
                         });
  usable.Unallocate();
  return usable;
}

Resources RoomPlanner::FreeOn(const Agent& agent) const {
  return Usable(Cluster::Available(agent) + agent.offered);
}

std::vector<RoomPlanner::Occupant> RoomPlanner::OccupantsOf(
    const Agent& agent) {
  std::vector<Occupant> occupants;
  for (const auto& [framework_id, ids] : agent.tasks) {
    if (!batch_.contains(framework_id)) continue;
    const Framework& framework = *cluster_.FindFramework(framework_id);
    for (const std::string& id : ids) {
      const Task& task = framework.tasks.at(id);
      if (IsTerminal(task.info.state())) continue;
      occupants.push_back({&task, SizeOf(Usable(task.resources))});
    }
  }
  work_ += occupants.size();
  return occupants;
}

std::optional<RoomPlan> RoomPlanner::Cover(
    RoomSize shortage, const std::vector<Occupant>& occupants, RoomPlan plan) {
  if (!shortage.HasPositive()) return plan;
  std::multimap<size_t, const Occupant*> by_position;
  std::vector<const Occupant*> finite;
  RoomSize outlasting = {};
  const auto planned = std::ssize(plan.ending);
  for (const Occupant& each : occupants) {
    const BatchTasks& tasks = batch_.at(each.task->framework_id());
    const std::string& id = each.task->id();
    if (std::count(plan.ending.begin(), plan.ending.begin() + planned,
                   each.task) > 0) {
      shortage -= each.size;
    } else if (tasks.giving_way.contains(id)) {
      shortage -= each.size;
      plan.ending.push_back(each.task);
    } else {
      if (tasks.outlasting.contains(id)) {
        outlasting += each.size;
      } else {
        finite.push_back(&each);
      }
      if (need_.may_preempt && !plan.collects &&
          tasks.preemptible.contains(id)) {
        by_position.emplace(tasks.preemptible.at(id), &each);
      }
    }
  }
  std::vector<RoomSize> sizes;
  sizes.reserve(by_position.size());
  for (const auto& [position, each] : by_position) sizes.push_back(each->size);
  if (const auto fewest = FewestCovering(sizes, shortage)) {
    for (const size_t index : *fewest) {
      const auto& [position, each] = *std::next(by_position.begin(), index);
      plan.victims.push_back(each->task);
      plan.ending.push_back(each->task);
      plan.cost += static_cast<double>(position);
    }
    return plan;
  }
  // Nothing is preempted until that is enough.
  plan.victims.clear();
  plan.collects = true;
  plan.cost = shortage.PartOf(need_.size);
  for (const Occupant* each : finite) {
    shortage -= each->size;
    plan.ending.push_back(each->task);
  }
  if (!shortage.HasPositive()) return plan;
  met_outlasting_ |= !(shortage - outlasting).HasPositive();
  return std::nullopt;
}

std::optional<RoomPlan> RoomPlanner::PlanWithinQuota() {
  const RoomSize excess = quotas_.Excess(top_role_, need_.size);
  if (!excess.HasPositive()) return RoomPlan();
  std::vector<Occupant> occupants;
  for (const auto& [framework_id, reported] : batch_) {
    for (const auto& [id, task] : cluster_.FindFramework(framework_id)->tasks) {
      ++work_;
      if (allocator::TopLevel(task.role) == top_role_ &&
          !IsTerminal(task.info.state()) &&
          cluster_.FindAgent(task.agent_id())->connected()) {
        occupants.push_back({&task, SizeOf(task.resources.Unreserved())});
      }
    }
  }
  return Cover(excess, occupants, {.needs_quota = true});
}

std::optional<RoomPlan> RoomPlanner::Plan(const Agent& agent,
                                          const RoomSize& promised) {
  ++work_;
  const RoomSize total = SizeOf(agent.total);
  for (size_t r = 0; r < total.size(); ++r) {
    largest_[r] = std::max(largest_[r], total[r]);
  }
  if ((need_.size - total).HasPositive()) return std::nullopt;
  const Resources free = FreeOn(agent);
  RoomSize shortage = need_.size - SizeOf(free);
  if (nearest_ == nullptr ||
      shortage.PartOf(need_.size) < nearest_shortage_.PartOf(need_.size)) {
    nearest_ = &agent;
    nearest_shortage_ = shortage;
  }
  shortage += promised;
  const std::vector<Occupant> occupants = OccupantsOf(agent);
  // Reserved resources count against the quota whether they are used or not.
  for (const std::optional<RoomPlan>& base :
       {std::optional(RoomPlan()), quota_plan_}) {
    std::optional<RoomPlan> plan =
        base ? Cover(shortage, occupants, *base) : base;
    if (!plan) break;
    work_ += plan->ending.size();
    plan->agent = &agent;
    plan->awaits_quota = base->collects;
    plan->room = free;
    for (const Task* task : plan->ending) {
      if (task->agent_id() == agent.id) plan->room += Usable(task->resources);
    }
    const RoomSize unreserved =
        need_.size - (SizeOf(plan->room) - SizeOf(plan->room.Unreserved()));
    if (!plan->needs_quota &&
        quotas_.Excess(top_role_, unreserved).HasPositive()) {
      continue;
    }
    std::string rival = quotas_.Rival(top_role_, unreserved, plan->ending);
    if (rival.empty()) return plan;
    rival_ = std::move(rival);
    break;
  }
  return std::nullopt;
}

std::string RoomPlanner::DescribeHolders() const {
  constexpr size_t kMaxNamed = 3;
  constexpr size_t kMaxNameBytes = 100;
  std::map<std::string, RoomSize> held;
  for (const auto& [framework_id, ids] : nearest_->tasks) {
    const Framework& framework = *cluster_.FindFramework(framework_id);
    for (const std::string& id : ids) {
      const Task& task = framework.tasks.at(id);
      if (IsTerminal(task.info.state())) continue;
      held[absl::StrCat(framework.info.name().substr(0, kMaxNameBytes),
                        " in role '", task.role, "'")] +=
          SizeOf(task.resources);
    }
  }
  held["an unused reservation"] = SizeOf(nearest_->total) -
                                  SizeOf(nearest_->used) -
                                  SizeOf(FreeOn(*nearest_));
  std::multimap<double, std::string, std::greater<>> by_share;
  for (const auto& [holder, size] : held) {
    if (size.PartOf(nearest_shortage_) == 0) continue;
    by_share.emplace(
        size.PartOf(SizeOf(nearest_->total)),
        absl::StrCat(holder, " holds ", RoomText(size, nearest_shortage_)));
  }
  std::string text =
      absl::StrCat("no agent has room: ", nearest_->info.hostname(),
                   " comes closest and lacks ",
                   RoomText(nearest_shortage_, nearest_shortage_));
  size_t named = 0;
  for (const auto& [share, holder] : by_share) {
    if (++named > kMaxNamed) break;
    absl::StrAppend(&text, named == 1 ? ", while " : ", ", holder);
  }
  return text;
}

std::string RoomPlanner::Explain() const {
  constexpr size_t kGpus = 3;
  if (need_.size[kGpus] > 0 && largest_[kGpus] == 0) {
    return "no active agent has GPUs; an agent needs gpus:N in --resources, "
           "and CDI files for them";
  }
  std::string limit = quotas_.DescribeLimit(top_role_, need_.size);
  if (!limit.empty() || !largest_.HasPositive()) return limit;
  if (nearest_ == nullptr) {
    const RoomSize beyond = need_.size - largest_;
    return absl::StrCat(
        "no active agent is large enough for ",
        RoomText(need_.size, beyond.HasPositive() ? beyond : need_.size));
  }
  if (!rival_.empty()) {
    return absl::StrCat(
        "the room is held back for the quota guarantee of role '", rival_,
        "' (see 'mesos roles')");
  }
  if (!nearest_shortage_.HasPositive()) return "";
  const std::string guarantee = quotas_.DescribeGuarantee(top_role_);
  return absl::StrCat(DescribeHolders(), guarantee.empty() ? "" : "; ",
                      guarantee);
}

}  // namespace quorate::master

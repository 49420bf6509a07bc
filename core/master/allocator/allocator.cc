#include "core/master/allocator/allocator.h"

#include <algorithm>
#include <utility>

#include "core/master/allocator/limits.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::allocator {
namespace {

using Reason = Verdict::Reason;

bool Meets(const ScalarVector& amounts, const Minimums& minimums) {
  for (const ScalarVector& minimum : minimums) {
    if (amounts.Covers(minimum)) return !amounts.empty();
  }
  return minimums.empty() && !amounts.empty();
}

Resources WithoutRefinements(const Resources& resources) {
  return resources.Select([](const mesos::v1::Resource& identity) {
    return identity.reservations_size() < 2;
  });
}

// Returns whether `part` has lost all the cpus or all the memory of `whole`, so
// that no task could run on it.
bool IsOfNoUse(const Resources& part, const Resources& whole) {
  const auto has_lost = [&](const char* name) {
    return part.Scalar(name) == 0 && whole.Scalar(name) > 0;
  };
  return has_lost("cpus") || has_lost("mem");
}

bool FitsInto(const ScalarVector& amounts, const Scalars& room) {
  return std::all_of(room.begin(), room.end(), [&](const auto& entry) {
    return amounts.Get(entry.first) <= entry.second;
  });
}

}  // namespace

io::Duration FilterDuration(double seconds) {
  if (!(seconds >= 0)) return kDefaultFilterDuration;
  const std::chrono::duration<double> wanted(seconds);
  if (wanted > kMaxFilterDuration) return kMaxFilterDuration;
  return std::chrono::duration_cast<io::Duration>(wanted);
}

Minimums DefaultMinimums() {
  Minimums minimums(2);
  minimums[0].Add("cpus", ToMillis(kMinOfferedCpus));
  minimums[1].Add("mem", ToMillis(kMinOfferedMem));
  return minimums;
}

// -----------------------------------------------------------------------------
// Takers

Allocator::Taker& Allocator::TakerOf(absl::string_view framework_id,
                                     absl::string_view role) {
  Roles& roles = takers_by_framework_[framework_id];
  const auto known = roles.find(role);
  if (known != roles.end()) return *takers_[known->second];
  if (free_takers_.empty()) {
    free_takers_.push_back(takers_.size());
    takers_.emplace_back();
    is_in_line_.push_back(0);
  }
  const uint32_t index = free_takers_.back();
  free_takers_.pop_back();
  takers_[index] = std::make_unique<Taker>();
  Taker& taker = *takers_[index];
  taker.framework_id = std::string(framework_id);
  taker.role = std::string(role);
  taker.node.name = taker.framework_id;
  taker.node.taker = index;
  tree_.Attach(taker.node, taker.role);
  roles[taker.role] = index;
  return taker;
}

void Allocator::DropIfUnknown(Taker& taker) {
  if (taker.is_known || taker.held_agents > 0) return;
  tree_.Detach(taker.node);
  const auto roles = takers_by_framework_.find(taker.framework_id);
  roles->second.erase(taker.role);
  if (roles->second.empty()) takers_by_framework_.erase(roles);
  const uint32_t index = taker.node.taker;
  free_takers_.push_back(index);
  takers_[index].reset();
}

// -----------------------------------------------------------------------------
// What there is

Allocator::Agent& Allocator::AgentOf(const std::string& agent_id) {
  std::unique_ptr<Agent>& agent = agents_[agent_id];
  if (agent == nullptr) {
    agent = std::make_unique<Agent>();
    agent->id = agent_id;
    agent->number = next_agent_++;
  }
  return *agent;
}

void Allocator::Touch(Agent& agent) {
  if (!std::exchange(agent.is_touched, true)) touched_.push_back(&agent);
}

void Allocator::Withhold(Agent& agent) {
  if (!std::exchange(agent.is_withheld, true)) withheld_.push_back(&agent);
}

void Allocator::SetSupply(const Supply& supply) {
  SetSupplyFrom({supply.agent_id, supply.available, supply.has_gpus,
                 supply.total, supply.held, supply.is_remote});
}

void Allocator::SetSupplyFrom(SupplyRef supply) {
  Agent& agent = AgentOf(supply.agent_id);
  agent.has_supply = true;
  if (agent.has_gpus != supply.has_gpus) {
    SetLeft(agent, Resources());
    agent.has_gpus = supply.has_gpus;
  }
  agent.is_remote = supply.is_remote;
  SetLeft(agent, std::move(supply.available));
  SetTotal(agent, supply.total);
  SetHeld(agent, supply.held);
  Touch(agent);
}

void Allocator::RemoveSupply(const std::string& agent_id) {
  const auto known = agents_.find(agent_id);
  if (known == agents_.end()) return;
  Agent& agent = *known->second;
  agent.has_supply = false;
  SetLeft(agent, Resources());
  SetTotal(agent, Resources());
  SetHeld(agent, {});
  Touch(agent);
}

void Allocator::SetLeft(Agent& agent, Resources left) {
  agent.left = std::move(left);
  agent.has_reservations = agent.left.HasReservations();
  agent.has_refinements =
      agent.has_reservations && WithoutRefinements(agent.left) != agent.left;
  quotas_.RemoveFree(agent.free, agent.has_gpus);
  agent.all = ScalarVector(agent.left);
  agent.free =
      agent.has_reservations ? ScalarVector::Unreserved(agent.left) : agent.all;
  quotas_.AddFree(agent.free, agent.has_gpus);
}

void Allocator::SetTotal(Agent& agent, const Resources& total) {
  const ScalarVector all(total);
  if (all != agent.total) {
    ScalarVector sum = tree_.total();
    sum -= std::exchange(agent.total, all);
    sum += all;
    tree_.SetTotal(sum);
  }
  if (agent.reserved.empty() && !total.HasReservations()) return;
  std::map<std::string, ScalarVector> reserved;
  for (const auto& [role, resources] : total.Reserved()) {
    reserved[std::string(TopLevel(role))] += ScalarVector(resources);
  }
  agent.reserved.swap(reserved);
  for (const auto& [role, amounts] : agent.reserved) {
    quotas_.Consume(role, amounts);
  }
  for (const auto& [role, amounts] : reserved) quotas_.Release(role, amounts);
}

void Allocator::SetHeld(Agent& agent, const Holdings& holdings) {
  std::vector<Held> before;
  for (const Holding& holding : holdings) {
    const Taker& taker = TakerOf(holding.framework_id, holding.role);
    before.push_back({taker.node.taker, holding.all, holding.unreserved});
  }
  std::sort(before.begin(), before.end(),
            [](const Held& a, const Held& b) { return a.taker < b.taker; });
  if (before == agent.held) return;
  agent.held.swap(before);
  for (const Held& held : agent.held) {
    Taker& taker = *takers_[held.taker];
    ++taker.held_agents;
    tree_.Allocate(taker.node, held.all);
    quotas_.Consume(TopLevel(taker.role), held.unreserved);
  }
  // This comes last, so that no taker is dropped while it still holds
  // resources.
  for (const Held& held : before) {
    Taker& taker = *takers_[held.taker];
    --taker.held_agents;
    tree_.Free(taker.node, held.all);
    quotas_.Release(TopLevel(taker.role), held.unreserved);
    DropIfUnknown(taker);
  }
}

// -----------------------------------------------------------------------------
// Refusals

template <typename Edit>
bool Allocator::EditFilters(Agent& agent, const Edit& edit) {
  filters_ -= agent.filters.size();
  const bool result = edit(agent.filters);
  filters_ += agent.filters.size();
  const bool any = !agent.filters.empty();
  const io::Instant next = agent.filters.next_end();
  if (agent.end && any && (*agent.end)->first == next) return result;
  if (agent.end) ends_.erase(*agent.end);
  agent.end.reset();
  if (any) agent.end = ends_.emplace(next, &agent);
  return result;
}

void Allocator::Refuse(const std::string& framework_id, const std::string& role,
                       const std::string& agent_id, const Resources& refused,
                       double seconds, io::Instant now) {
  const io::Duration duration = FilterDuration(seconds);
  if (duration == io::Duration::zero()) return;
  const io::Instant until = now + std::max(duration, options_.interval);
  Agent& agent = AgentOf(agent_id);
  Taker& taker = TakerOf(framework_id, role);
  taker.is_known = true;
  const bool all_count = EditFilters(agent, [&](OfferFilters& filters) {
    return filters.Add(taker.node.taker, refused, until);
  });
  if (!all_count) Touch(agent);
}

void Allocator::ForgetFilters(const Taker& taker) {
  for (auto end = ends_.begin(); end != ends_.end();) {
    // The agent's entry may be erased, but no other entry is added.
    Agent& agent = *(end++)->second;
    const bool had_any = EditFilters(agent, [&](OfferFilters& filters) {
      return filters.Forget(taker.node.taker);
    });
    if (had_any) Touch(agent);
  }
}

void Allocator::Revive(const std::string& framework_id,
                       const std::string& role) {
  const auto roles = takers_by_framework_.find(framework_id);
  if (roles == takers_by_framework_.end()) return;
  const auto taker = roles->second.find(role);
  if (taker != roles->second.end()) ForgetFilters(*takers_[taker->second]);
}

void Allocator::KeepRoles(const std::string& framework_id,
                          const std::set<std::string>& kept) {
  const auto known = takers_by_framework_.find(framework_id);
  if (known == takers_by_framework_.end()) return;
  const Roles roles = known->second;
  for (const auto& [role, index] : roles) {
    if (kept.count(role) > 0) continue;
    Taker& taker = *takers_[index];
    ForgetFilters(taker);
    if (taker.node.in_line) {
      tree_.Leave(taker.node);
      line_.erase(std::find(line_.begin(), line_.end(), index));
      is_in_line_[index] = 0;
      line_is_old_ = true;
    }
    taker.is_known = false;
    DropIfUnknown(taker);
  }
}

void Allocator::ForgetAgent(const std::string& agent_id) {
  const auto known = agents_.find(agent_id);
  if (known == agents_.end()) return;
  EditFilters(*known->second, [](OfferFilters& filters) {
    filters = OfferFilters();
    return true;
  });
  Touch(*known->second);
}

void Allocator::DropExpired(io::Instant now) {
  while (!ends_.empty() && ends_.begin()->first <= now) {
    Agent& agent = *ends_.begin()->second;
    EditFilters(agent, [now](OfferFilters& filters) {
      return filters.DropExpired(now);
    });
    Touch(agent);
  }
}

// -----------------------------------------------------------------------------
// Demands

void Allocator::UpdateLine(const std::vector<Demand>& demands) {
  if (!line_is_old_ && demands == demands_) return;
  line_is_old_ = false;
  demands_ = demands;
  const std::vector<uint32_t> before = std::exchange(line_, {});
  for (uint32_t taker : before) is_in_line_[taker] = 0;
  bool any_new = false;
  const bool had_own_minimums = std::exchange(any_own_minimums_, false);
  for (const Demand& demand : demands) {
    Taker& taker = TakerOf(demand.framework_id, demand.role);
    any_new |= !taker.node.in_line || demand != taker.demand;
    any_own_minimums_ |= demand.requirements && demand.requirements->minimums;
    taker.is_known = true;
    taker.demand = demand;
    tree_.Join(taker.node);
    is_in_line_[taker.node.taker] = 1;
    line_.push_back(taker.node.taker);
  }
  for (uint32_t taker : before) {
    if (is_in_line_[taker] == 0) tree_.Leave(takers_[taker]->node);
  }
  if (any_own_minimums_ && !had_own_minimums) {
    // Agents with less than the allocator's minimums are not in open_.
    // tidy-allow(iteration-order): Run sorts the touched agents
    for (const auto& [id, agent] : agents_) Touch(*agent);
  }
  if (!any_new) return;
  for (Agent* agent : std::exchange(open_, {})) {
    agent->is_open = false;
    Touch(*agent);
  }
}

void Allocator::TouchWithheld(io::Instant now) {
  if (withheld_.empty()) return;
  quotas_have_grown_ = quotas_have_grown_ || quotas_.HasGrown();
  if (!quotas_have_grown_ || now < next_look_) return;
  quotas_have_grown_ = false;
  next_look_ = now + options_.interval;
  for (Agent* agent : std::exchange(withheld_, {})) {
    agent->is_withheld = false;
    Touch(*agent);
  }
}

// -----------------------------------------------------------------------------
// Grants

std::vector<Grant> Allocator::Run(const std::vector<Demand>& demands,
                                  io::Instant now) {
  DropExpired(now);
  UpdateLine(demands);
  TouchWithheld(now);
  tree_.Settle();
  const auto older = [](const Agent* a, const Agent* b) {
    return a->number < b->number;
  };
  if (!std::is_sorted(touched_.begin(), touched_.end(), older)) {
    std::sort(touched_.begin(), touched_.end(), older);
  }
  std::vector<Grant> grants;
  grants.reserve(touched_.size());
  if (quotas_.LacksAny()) {
    for (Agent* agent : touched_) Serve(*agent, Stage::kGuarantees, &grants);
  }
  for (Agent* agent : touched_) Serve(*agent, Stage::kAll, &grants);
  CloseTouched();
  // A quota may have room for the rest of these by the next run.
  for (Agent* agent : std::exchange(partly_granted_, {})) {
    if (IsWorthOffering(agent->all)) Touch(*agent);
  }
  if (!withheld_.empty()) quotas_.Mark();
  return grants;
}

void Allocator::CloseTouched() {
  for (Agent* agent : std::exchange(touched_, {})) {
    agent->is_touched = false;
    if (IsWorthOffering(agent->all) && !std::exchange(agent->is_open, true)) {
      open_.push_back(agent);
    }
    if (agent->has_supply || !agent->filters.empty()) continue;
    if (agent->is_open) std::erase(open_, agent);
    if (agent->is_withheld) std::erase(withheld_, agent);
    agents_.erase(std::string(agent->id));
  }
}

bool Allocator::IsWorthOffering(const ScalarVector& amounts) const {
  return any_own_minimums_ ? !amounts.empty()
                           : Meets(amounts, options_.minimums);
}

bool Allocator::Satisfies(const ScalarVector& amounts,
                          const Demand& demand) const {
  const Requirements* own = demand.requirements.get();
  return Meets(amounts, own != nullptr && own->minimums ? *own->minimums
                                                        : options_.minimums);
}

Reason Allocator::Exclusion(const Demand& demand, const Agent& agent) {
  if (agent.has_gpus && !demand.takes_gpus) return Reason::kGpus;
  if (agent.is_remote && !demand.takes_remote) return Reason::kRemoteRegion;
  const Requirements* own = demand.requirements.get();
  if (own != nullptr && own->accepts && !own->accepts(agent.id)) {
    return Reason::kConstraints;
  }
  return Reason::kEligible;
}

void Allocator::Serve(Agent& agent, Stage stage, std::vector<Grant>* grants) {
  while (IsWorthOffering(agent.all)) {
    used_views_ = 0;
    const View& all = NewView(agent, &agent.left, agent.all);
    // A filter that covers all free resources also covers every part of them.
    if (all.refusing == line_.size()) return;
    if (!ServeNext(agent, stage, grants)) return;
  }
}

bool Allocator::ServeNext(Agent& agent, Stage stage,
                          std::vector<Grant>* grants) {
  for (const ShareTree::Node* role : tree_.root().line) {
    if (stage == Stage::kGuarantees && !quotas_.Lacks(role->name)) continue;
    if (ServeRole(*role, agent, stage, grants)) return true;
  }
  return false;
}

// The recursion is bounded, because the length of role names is.
bool Allocator::ServeRole(const ShareTree::Node& role, Agent& agent,
                          Stage stage, std::vector<Grant>* grants) {
  for (const ShareTree::Node* below : role.line) {
    const bool granted = below->kind == ShareTree::Kind::kRole
                             ? ServeRole(*below, agent, stage, grants)
                             : ServeFrameworks(*below, agent, stage, grants);
    if (granted) return true;
  }
  return false;
}

bool Allocator::ServeFrameworks(const ShareTree::Node& frameworks, Agent& agent,
                                Stage stage, std::vector<Grant>* grants) {
  const std::string& role = frameworks.parent->name;
  const View* const whole = &ViewOf(role, agent, /*refinements=*/true);
  if (!IsUseful(*whole, role, stage)) return false;
  const View* classic = whole;
  if (agent.has_refinements) {
    classic = &ViewOf(role, agent, /*refinements=*/false);
    if (!IsUseful(*classic, role, stage)) classic = nullptr;
  }
  for (const ShareTree::Node* framework : frameworks.line) {
    const uint32_t index = framework->taker;
    // A filter that covers the whole also covers each part.
    if (whole->refused_by[index] == whole->serial) continue;
    Taker& taker = *takers_[index];
    const View* view = taker.demand.takes_refinements ? whole : classic;
    if (view == nullptr || view->refused_by[index] == view->serial ||
        !Satisfies(view->amounts, taker.demand) ||
        Exclusion(taker.demand, agent) != Reason::kEligible) {
      continue;
    }
    grants->push_back(
        {taker.framework_id, role, agent.id, Take(agent, taker, *view)});
    return true;
  }
  return false;
}

bool Allocator::IsUseful(const View& view, const std::string& role,
                         Stage stage) const {
  return IsWorthOffering(view.amounts) &&
         (stage == Stage::kAll ||
          quotas_.Helps(TopLevel(role), ScalarVector::Unreserved(*view.offer)));
}

Allocator::View& Allocator::NewView(Agent& agent, const Resources* offer,
                                    const ScalarVector& amounts) {
  if (used_views_ == views_.size()) views_.emplace_back();
  View& view = views_[used_views_++];
  view.offer = offer;
  view.amounts = amounts;
  view.serial = ++view_serial_;
  view.refused_by.resize(takers_.size());
  view.refusing = 0;
  agent.filters.VisitRefusing(*offer, [this, &view](uint32_t taker) {
    const bool is_new = view.refused_by[taker] != view.serial;
    view.refused_by[taker] = view.serial;
    view.refusing += is_new ? is_in_line_[taker] : 0;
  });
  return view;
}

// Memory without cpus, or cpus without memory, is left for other roles, unless
// the role needs exactly that to meet its guarantees.
Resources Allocator::Cut(const std::string& role, const Resources& whole,
                         const Scalars& room) const {
  Resources part = whole.AtMost(room);
  if (IsOfNoUse(part, whole) &&
      !quotas_.Helps(TopLevel(role), ScalarVector::Unreserved(part))) {
    return Resources();
  }
  return part;
}

Allocator::View& Allocator::ViewOf(const std::string& role, Agent& agent,
                                   bool refinements) {
  static const Scalars kNoBounds;
  const Scalars& room = quotas_.any()
                            ? quotas_.RoomOf(TopLevel(role), agent.has_gpus)
                            : kNoBounds;
  const bool fits = FitsInto(agent.free, room);
  if (fits && !agent.has_reservations) return views_.front();
  if (!fits) Withhold(agent);
  Resources part = agent.left.VisibleTo(role);
  if (!refinements) part = WithoutRefinements(part);
  if (!fits) part = Cut(role, part, room);
  for (size_t i = 0; i < used_views_; ++i) {
    if (*views_[i].offer == part) return views_[i];
  }
  if (used_views_ == views_.size()) views_.emplace_back();
  View& view = views_[used_views_];
  view.part = std::move(part);
  return NewView(agent, &view.part, ScalarVector(view.part));
}

// Invalidates all views.
Resources Allocator::Take(Agent& agent, Taker& taker, const View& view) {
  Resources taken;
  ScalarVector all = agent.all, unreserved = agent.free;
  if (view.offer == &agent.left) {
    taken = std::exchange(agent.left, Resources());
  } else {
    taken = *view.offer;
    agent.left -= taken;
    partly_granted_.push_back(&agent);
    all = ScalarVector(taken);
    unreserved = ScalarVector::Unreserved(taken);
  }
  agent.all -= all;
  agent.free -= unreserved;
  // What was held back for the role on agents without GPUs may be free now.
  if (agent.has_gpus && quotas_.Lacks(TopLevel(taker.role))) {
    quotas_have_grown_ = true;
  }
  quotas_.RemoveFree(unreserved, agent.has_gpus);
  quotas_.Consume(TopLevel(taker.role), unreserved);
  tree_.Grant(taker.node, all);

  const uint32_t index = taker.node.taker;
  auto held = std::lower_bound(
      agent.held.begin(), agent.held.end(), index,
      [](const Held& held, uint32_t taker) { return held.taker < taker; });
  if (held == agent.held.end() || held->taker != index) {
    held = agent.held.insert(held, {index, {}, {}});
    ++taker.held_agents;
  }
  held->all += all;
  held->unreserved += unreserved;
  return taken;
}

// -----------------------------------------------------------------------------
// Explanations

Verdict Allocator::Explain(const Demand& demand, const std::string& agent_id,
                           const Resources& offered) const {
  const auto known = agents_.find(agent_id);
  if (known == agents_.end()) return {Reason::kNothingFree};
  const Agent& agent = *known->second;
  const Reason excluded = Exclusion(demand, agent);
  if (excluded != Reason::kEligible) return {excluded};
  const Verdict now = ExplainFree(demand, agent, agent.left, true);
  if (offered.empty() || now.reason == Reason::kEligible ||
      now.reason == Reason::kQuotaLimit) {
    return now;
  }
  // Offers count against quotas, so quotas are ignored for returned offers.
  const Verdict later = ExplainFree(demand, agent, agent.left + offered, false);
  if (later.reason != Reason::kEligible) return later;
  return now.reason == Reason::kQuotaHeadroom
             ? now
             : Verdict{Reason::kOfferedToOthers};
}

Verdict Allocator::ExplainFree(const Demand& demand, const Agent& agent,
                               const Resources& free, bool with_quotas) const {
  const auto suffices = [&](const Resources& part) {
    return Satisfies(ScalarVector(part), demand);
  };
  if (const ScalarVector all(free); !Satisfies(all, demand)) {
    return {all.cpus() == 0 && all.mem() == 0 ? Reason::kNothingFree
                                              : Reason::kBelowMinimum};
  }
  Resources part = free.VisibleTo(demand.role);
  if (!demand.takes_refinements) part = WithoutRefinements(part);
  if (!suffices(part)) return {Reason::kReservedForOthers};
  if (with_quotas && quotas_.any()) {
    const auto cut = [&](const Scalars& room) {
      return FitsInto(agent.free, room) ? part : Cut(demand.role, part, room);
    };
    const absl::string_view top = TopLevel(demand.role);
    Resources allowed = cut(quotas_.RoomOf(top, agent.has_gpus));
    if (!suffices(allowed)) {
      return {suffices(cut(quotas_.RoomUnderLimits(top)))
                  ? Reason::kQuotaHeadroom
                  : Reason::kQuotaLimit};
    }
    part = std::move(allowed);
  }
  const auto roles = takers_by_framework_.find(demand.framework_id);
  if (roles == takers_by_framework_.end()) return {};
  const auto taker = roles->second.find(demand.role);
  if (taker == roles->second.end()) return {};
  const auto until = agent.filters.RefusedUntil(taker->second, part);
  return until ? Verdict{Reason::kFiltered, *until} : Verdict{};
}

std::map<std::string, size_t> Allocator::FiltersByRole() const {
  std::vector<size_t> counts(takers_.size());
  for (const auto& [end, agent] : ends_) {
    agent->filters.VisitTakers([&counts](uint32_t taker) { ++counts[taker]; });
  }
  std::map<std::string, size_t> by_role;
  for (size_t i = 0; i < takers_.size(); ++i) {
    if (takers_[i] != nullptr && takers_[i]->is_known) {
      by_role[takers_[i]->role] += counts[i];
    }
  }
  return by_role;
}

}  // namespace quorate::allocator

#include "core/marathon/engine/agents/agent_watch.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_split.h"
#include "core/marathon/engine/agents/offer_pool.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/planning/matcher.h"
#include "core/protocol/wire/agent_list.h"

namespace quorate::marathon {
namespace {

void Unlist(KnownAgent& known) {
  known = {.agent = known.agent, .only_platform = known.only_platform};
}

}  // namespace

AgentWatch::AgentWatch(Context& context, CallQueue& calls, Listener& listener)
    : context_(context),
      calls_(calls),
      listener_(listener),
      table_(context.state.agents) {
  for (const auto& [id, workload] : context.state.workloads) {
    for (const auto& [instance_id, instance] : workload.instances.all())
      table_.agents_[instance.agent->id].agent = instance.agent;
  }
}

void AgentWatch::Ask() {
  if (!calls_.subscribed()) return;
  calls_.SendNow(
      PrivateMessage(kToMaster, wire::kAgentList, wire::kDetailedAgentList));
  asked_at_ = context_.clock.Now();
  next_question_ = context_.clock.RunAfter(
      (kPause + kPausePerAgent * list_size_) * (eager_ ? 1 : kIdleFactor),
      [this] { Ask(); });
}

void AgentWatch::Refresh(std::function<void()> done) {
  refreshes_.push_back(std::move(done));
  if (refreshes_.size() > 1) return;
  refresh_limit_ = context_.clock.RunAfter(kPause, [this] { EndRefresh(); });
  Ask();
}

void AgentWatch::EndRefresh() {
  refresh_limit_.Cancel();
  for (const auto& done : std::exchange(refreshes_, {})) done();
}

void AgentWatch::SetEager(bool eager) {
  if (std::exchange(eager_, eager) || !eager) return;
  current_ = false;
  Ask();
}

void AgentWatch::OnSubscribed() {
  if (!context_.options.replace_on_suspicion) table_.suspects_.emplace();
  suspects_limit_ = context_.clock.RunAfter(kTimeForSuspects, [this] {
    if (!table_.suspects_) OnSuspects("");
  });
  Ask();
}

void AgentWatch::OnDisconnected() {
  suspects_limit_.Cancel();
  table_.suspects_.reset();
  table_.detailed_ = current_ = false;
  UnlistAll();
  listener_.OnAgentsChanged();
}

void AgentWatch::UnlistAll() {
  if (table_.agents_.size() >= AgentTable::kMaxAgents) table_.agents_.clear();
  for (auto& [id, known] : table_.agents_) Unlist(known);
}

template <typename Entry>
KnownAgent& AgentWatch::Put(const Entry& entry, bool listed) {
  KnownAgent& known = table_.agents_[entry.agent_id().value()];
  known.agent = AgentOf(entry);
  known.registered = true;
  known.listed = listed;
  known.has_unavailability = entry.has_unavailability();
  known.deactivated = entry.has_unavailability() &&
                      entry.unavailability().start().nanoseconds() == 0;
  known.closed =
      entry.has_unavailability() &&
      IsInMaintenance(entry.unavailability(), context_.clock.WallNow(),
                      context_.options.draining_time);
  return known;
}

// An offer outdates both lists. If a new or reactivated agent had to wait for
// the next one, other apps could fill it ahead of those that run on every
// agent.
void AgentWatch::OnOffers(const mesos::v1::scheduler::Event::Offers& offers) {
  // A master without the list never says that an agent has left.
  if (table_.agents_.size() >= AgentTable::kMaxAgents) UnlistAll();
  bool changed = false;
  bool returned = false;
  for (const mesos::v1::Offer& offer : offers.offers()) {
    if (IsForVolumeReader(offer)) continue;
    const std::string& id = offer.agent_id().value();
    returned |= table_.suspects_ && table_.suspects_->erase(id) > 0;
    const KnownAgent* known = table_.Find(id);
    if (known != nullptr && known->listed &&
        known->has_unavailability == offer.has_unavailability() &&
        (known->agent->ip.empty() ||
         known->agent->ip == offer.url().address().ip()))
      continue;
    Put(offer, /*listed=*/true);
    changed = true;
  }
  if (changed) listener_.OnAgentsChanged();
  if (returned) listener_.OnSuspectsChanged(/*any_returned=*/true);
}

void AgentWatch::OnList(const wire::AgentList& list) {
  if (list.outdated()) {
    const io::Instant now = context_.clock.Now();
    next_question_ = context_.clock.RunAfter(
        std::max(now, asked_at_ + kPausePerAgent * list_size_) - now,
        [this] { Ask(); });
    return;
  }
  UnlistAll();
  table_.platforms_.clear();
  for (const bool listed : {true, false}) {
    for (const auto& entry : listed ? list.connected() : list.silent()) {
      KnownAgent& known = Put(entry, listed);
      known.only_platform = entry.only_platform();
      if (entry.has_only_platform())
        table_.platforms_.insert(entry.only_platform());
      known.free_cpus = entry.free_cpus();
      known.free_mem = entry.free_mem();
      if (entry.has_total_cpus())
        known.total = {entry.total_cpus(), entry.total_mem(),
                       entry.total_disk()};
      for (const mesos::v1::Value::Range& range : entry.ports())
        known.ports.emplace_back(range.begin(), range.end());
    }
  }
  list_size_ = list.connected_size() + list.silent_size();
  table_.detailed_ = list.detailed();
  // A new master lists none until the first agent has found it.
  current_ = !list.connected().empty();
  listener_.OnAgentsChanged();
  EndRefresh();
}

void AgentWatch::OnHolders(const volumes::Report& report) {
  table_.holders_.emplace();
  for (const volumes::Report::Agent& agent : report.agents())
    table_.holders_->insert(agent.id());
  // The report is newer than the list, which may still have a retired agent.
  bool changed = false;
  for (auto& [id, known] : table_.agents_) {
    if (!known.registered || !table_.IsRemoved(id)) continue;
    Unlist(known);
    changed = true;
  }
  if (changed) listener_.OnAgentsChanged();
}

void AgentWatch::OnSuspects(const std::string& ids) {
  std::set<std::string> suspects = absl::StrSplit(ids, ' ', absl::SkipEmpty());
  if (suspects == table_.suspects_) return;
  const bool returned =
      table_.suspects_ && !std::ranges::includes(suspects, *table_.suspects_);
  table_.suspects_ = std::move(suspects);
  listener_.OnSuspectsChanged(returned);
}

}  // namespace quorate::marathon

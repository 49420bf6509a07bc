#include "core/master/agents/agent_recovery.h"

#include <glog/logging.h>

#include <algorithm>

#include "core/master/state/host_settings.h"

namespace quorate::master {

AgentRecovery::AgentRecovery(Context& context, AgentHealth& health)
    : context_(context), health_(health) {
  context_.metrics.AddGauge("master/recovery_slaves_withheld",
                            [this] { return static_cast<double>(withheld_); });
}

void AgentRecovery::Start() {
  for (const auto& [id, agent] : context_.registry->state().admitted()) {
    Add(agent, {});
    expected_.insert(expected_.end(), id);
  }
  inherited_ = expected_.size();
  timer_ = context_.clock().RunAfter(context_.options.agent_reregister_timeout,
                                     [this] { OnTimeout(); });
}

void AgentRecovery::StopExpecting(const std::string& id) {
  expected_.erase(id);
  withheld_ = std::min(withheld_, expected_.size());
}

void AgentRecovery::AwaitReregistration(
    const registry::Registry::Agent& entry) {
  const std::string& id = entry.info().id().value();
  Add(entry, context_.clock().RunAfter(
                 context_.options.agent_reregister_timeout, [this, id] {
                   health_.ScheduleUnreachable(id, "did not register again");
                 }));
}

void AgentRecovery::Add(const registry::Registry::Agent& entry,
                        io::Timer timer) {
  const std::string& id = entry.info().id().value();
  auto& all = context_.cluster.recovered_agents();
  const size_t before = all.size();
  // A new leader adds its agents in order, before its first write.
  RecoveredAgent& recovered = all.try_emplace(all.end(), id)->second;
  if (all.size() == before) recovered_at_.erase({recovered.address, id});
  recovered = {WithLabels(context_, entry.info()), entry.address(),
               std::move(timer)};
  recovered_at_.emplace(recovered.address, id);
  context_.cluster.Notify(&ClusterObserver::OnRecoveredAgentChanged, id);
}

void AgentRecovery::Forget(const std::string& id) {
  StopExpecting(id);
  auto& recovered = context_.cluster.recovered_agents();
  auto known = recovered.find(id);
  if (known == recovered.end()) return;
  recovered_at_.erase({known->second.address, id});
  context_.cluster.Notify(&ClusterObserver::OnRecoveredAgentChanged, id);
  recovered.erase(known);
}

std::optional<std::string> AgentRecovery::FindAt(
    const io::Endpoint& address) const {
  const std::string at = address.ToString();
  auto found = recovered_at_.lower_bound({at, ""});
  if (found == recovered_at_.end() || found->first != at) return std::nullopt;
  // The agent may be reregistering, and have another address by now.
  const auto& admitted = context_.registry->state().admitted();
  auto known = admitted.find(found->second);
  if (known == admitted.end() || known->second.address() != at) {
    return std::nullopt;
  }
  return found->second;
}

// If very many agents are missing, it is more likely that they cannot reach
// this master than that they all died. The master then waits for them or for an
// operator, and keeps leading, because another master would not know more.
void AgentRecovery::OnTimeout() {
  if (expected_.empty()) return;
  const double percent = 100.0 * static_cast<double>(expected_.size()) /
                         static_cast<double>(inherited_);
  if (percent > context_.options.recovery_agent_removal_limit) {
    withheld_ = expected_.size();
    LOG(ERROR) << withheld_ << " of " << inherited_
               << " agents have not registered with this new leader: more than "
                  "the "
               << context_.options.recovery_agent_removal_limit
               << "% of --recovery_agent_removal_limit, so none of them is "
                  "marked unreachable. Can they reach this master? Those that "
                  "are lost for good can be marked so (MARK_AGENT_GONE), or "
                  "the limit can be raised";
    timer_ = context_.clock().RunAfter(
        context_.options.agent_reregister_timeout, [this] { OnTimeout(); });
    return;
  }
  withheld_ = 0;
  for (const std::string& id : std::exchange(expected_, {})) {
    health_.ScheduleUnreachable(id, "did not register with the new master");
  }
}

}  // namespace quorate::master

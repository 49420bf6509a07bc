#include "core/master/agents/agent_health.h"

#include <glog/logging.h>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"

namespace quorate::master {

AgentHealth::AgentHealth(Context& context, Delegate& delegate)
    : context_(context),
      delegate_(delegate),
      removals_(context.clock(), context.options.agent_removal_rate_limit),
      unreachables_(context.clock(),
                    context.options.agent_unreachable_rate_limit) {}

// Pings continue while the agent waits for a rate limit: it may yet answer.
void AgentHealth::Ping(const std::string& id) {
  Agent* agent = context_.cluster.FindAgent(id);
  if (agent == nullptr) return;
  if (agent->awaits_pong &&
      ++agent->missed_pings >= context_.options.max_agent_ping_timeouts) {
    ScheduleUnreachable(id,
                        absl::StrCat("missed ", agent->missed_pings, " pings"));
    agent = context_.cluster.FindAgent(id);
    if (agent == nullptr || delegate_.IsLeaving(id)) return;
  }
  agent->awaits_pong = true;
  agent->ping_timer =
      context_.clock().RunAfter(context_.options.agent_ping_timeout,
                                [this, id] { Ping(std::string(id)); });
  if (!agent->connected()) return;
  wire::AgentMessage message;
  *message.mutable_ping()->mutable_term() = context_.term;
  message.mutable_ping()->set_connected(true);
  agent->peer->Send(message);
}

void AgentHealth::OnPong(Agent& agent) {
  agent.awaits_pong = false;
  agent.missed_pings = 0;
  agent.silent_rounds = 0;
  CancelUnreachable(agent.id);
}

void AgentHealth::AwaitLink(Agent& agent) {
  agent.reregister_timer = context_.clock().RunAfter(
      context_.options.agent_reregister_timeout,
      [this, id = agent.id] { ScheduleUnreachable(id, "did not come back"); });
}

void AgentHealth::RestartTimeouts(Agent& agent) {
  agent.missed_pings = 0;
  agent.awaits_pong = false;
  agent.ping_timer = context_.clock().RunAfter(
      context_.options.agent_ping_timeout,
      [this, id = agent.id] { Ping(std::string(id)); });
  if (!agent.connected()) AwaitLink(agent);
}

// True if marking the agent unreachable would send TASK_LOST, which is final,
// to a framework that is not partition-aware. An agent that has not registered
// with this master may run tasks of any framework.
bool AgentHealth::EndsTasks(const std::string& id) const {
  const Agent* agent = context_.cluster.FindAgent(id);
  for (const auto& [framework_id, framework] : context_.cluster.frameworks()) {
    if (framework->Has(mesos::v1::FrameworkInfo::Capability::PARTITION_AWARE)) {
      continue;
    }
    if (agent == nullptr || agent->tasks.count(framework_id) > 0) return true;
  }
  return false;
}

void AgentHealth::ScheduleUnreachable(const std::string& id,
                                      const std::string& reason) {
  if (Mutated(Bug::kSilentAgentKept)) return;
  // If the pending registry write fails, the timeouts are restarted.
  if (delegate_.IsLeaving(id) || delegate_.IsReregistering(id)) return;
  if (!scheduled_.insert(id).second) return;
  ++context_.metrics.AddCounter("master/slave_unreachable_scheduled");
  const auto pass = [this, id, reason] {
    unreachables_.Acquire(id, [this, id, reason] {
      scheduled_.erase(id);
      delegate_.MarkUnreachable(id, reason);
    });
  };
  if (EndsTasks(id)) {
    removals_.Acquire(id, pass);
  } else {
    pass();
  }
  if (scheduled_.count(id) == 0) return;
  LOG(WARNING) << "agent " << id << " " << reason
               << "; a rate limit delays marking it unreachable, together with "
               << removals_.waiting() + unreachables_.waiting() - 1
               << " others";
}

void AgentHealth::CancelUnreachable(const std::string& id) {
  if (scheduled_.erase(id) == 0) return;
  if (!removals_.Cancel(id)) unreachables_.Cancel(id);
  ++context_.metrics.AddCounter("master/slave_unreachable_canceled");
  LOG(INFO) << "agent " << id
            << " is no longer scheduled to be marked unreachable";
}

}  // namespace quorate::master

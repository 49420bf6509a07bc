#include "core/master/http/agent_lists.h"

#include <utility>

#include "core/master/state/agent_attributes.h"
#include "core/master/state/events.h"
#include "core/protocol/wire/agent_list.h"
#include "core/protocol/wire/agent_list.pb.h"

namespace quorate::master {
namespace {

void FillListEntry(const Context& context, const std::string& id,
                   const mesos::v1::AgentInfo& info, bool detailed,
                   wire::AgentList::Entry& entry) {
  entry.mutable_agent_id()->set_value(id);
  entry.set_hostname(info.hostname());
  FillAttributes(context, id, info, entry.mutable_attributes());
  if (info.has_domain()) *entry.mutable_domain() = info.domain();
  for (const mesos::v1::Resource& resource : info.resources()) {
    if (detailed && resource.name() == "ports")
      entry.mutable_ports()->MergeFrom(resource.ranges().range());
  }
}

wire::AgentList AgentListOf(const Context& context, bool detailed) {
  wire::AgentList list;
  for (const auto& [id, agent] : context.cluster.agents()) {
    const bool silent = !agent->connected() || agent->suspected;
    if (silent && !detailed) continue;
    wire::AgentList::Entry& entry =
        silent ? *list.add_silent() : *list.add_connected();
    FillListEntry(context, id, agent->info, detailed, entry);
    if (agent->deactivated) {
      entry.mutable_unavailability()->mutable_start()->set_nanoseconds(0);
    } else if (agent->unavailability) {
      *entry.mutable_unavailability() = *agent->unavailability;
    }
    if (!detailed) continue;
    FillUrl(context, *agent, entry.mutable_url());
    entry.set_free_cpus(agent->total.Scalar("cpus") -
                        agent->used.Scalar("cpus"));
    entry.set_free_mem(agent->total.Scalar("mem") - agent->used.Scalar("mem"));
    entry.set_total_cpus(agent->total.Scalar("cpus"));
    entry.set_total_mem(agent->total.Scalar("mem"));
    entry.set_total_disk(agent->total.Scalar("disk"));
    if (!agent->only_platform.empty())
      entry.set_only_platform(agent->only_platform);
  }
  if (!detailed) return list;
  list.set_detailed(true);
  for (const auto& [id, agent] : context.cluster.recovered_agents())
    FillListEntry(context, id, agent.info, detailed, *list.add_silent());
  return list;
}

}  // namespace

void AgentLists::Answer(Framework& framework, const std::string& request) {
  const bool detailed = request == wire::kDetailedAgentList;
  if (detailed && up_to_date_.insert(framework.id).second) {
    std::erase_if(up_to_date_, [this](const std::string& id) {
      return context_.cluster.FindFramework(id) == nullptr;
    });
  }
  SendMessage(framework, "", wire::kAgentList,
              AgentListOf(context_, detailed).SerializeAsString());
}

void AgentLists::OnAgentRegistered(Agent&) {
  wire::AgentList notice;
  notice.set_outdated(true);
  for (const std::string& id : std::exchange(up_to_date_, {})) {
    if (Framework* framework = context_.cluster.FindFramework(id))
      SendMessage(*framework, "", wire::kAgentList, notice.SerializeAsString());
  }
}

}  // namespace quorate::master

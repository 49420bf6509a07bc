#include "core/cli/commands/host_names.h"

#include "core/protocol/client/cluster.h"

namespace quorate::cli::commands {
namespace {

json::Value NameHostsIn(Session& session, const std::string& key,
                        const json::Value& value) {
  if (value.is_object()) {
    json::Value::Object members;
    for (const auto& [name, member] : value.members())
      members[name] = NameHostsIn(session, name, member);
    return json::Value(std::move(members));
  }
  if (value.is_array()) {
    json::Value::Array items;
    for (const json::Value& item : value.items())
      items.push_back(NameHostsIn(session, key, item));
    return json::Value(std::move(items));
  }
  if (value.is_string() &&
      (key == "host" || key == "hostname" || key == "agentHostname" ||
       key == "from" || key == "to"))
    return json::Value(session.HostName(std::string(value.AsString())));
  return value;
}

}  // namespace

json::Value WithHostNames(Session& session, const json::Value& answer) {
  return session.json() ? answer : NameHostsIn(session, "", answer);
}

State WithHostNames(Session& session, State state) {
  if (session.json()) return state;
  for (auto& agent : *state.mutable_get_agents()->mutable_agents()) {
    const client::JoinedHost* host =
        session.FindHost(agent.agent_info().hostname());
    if (host == nullptr) continue;
    agent.mutable_agent_info()->set_hostname(host->name);
    agent.set_version(host->release);
  }
  for (auto& info : *state.mutable_get_agents()->mutable_recovered_agents())
    info.set_hostname(session.HostName(info.hostname()));
  return state;
}

std::string HostAddress(Session& session, const std::string& word) {
  const client::JoinedHost* host = session.FindHost(word);
  return host == nullptr ? word : host->ip;
}

problems::Obstacles ObstaclesOfAgent(Session& session,
                                     const std::string& agent_id) {
  if (agent_id.empty() || session.json() || !session.HasMaster()) return {};
  const auto list = session.AskMaster<client::AgentList>(
      {.target = "/slaves?slave_id=" + http::PercentEncode(agent_id)});
  if (!list.ok()) return {};
  if (!list->agents.empty())
    return {.silent_host = list->agents.front().is_disconnected()};
  // The master at the default port may not be that of a named framework.
  return {.silent_host =
              !session.servers().master.empty() || session.guesses()};
}

std::string TaskSentence(Session& session, TaskSummary task) {
  task.host = session.HostName(task.host);
  return task.Sentence();
}

}  // namespace quorate::cli::commands

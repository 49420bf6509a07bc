#include "core/cli/drain/rebalance.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "core/protocol/answers/operations.pb.h"

namespace quorate::cli {
namespace {

void WriteDestination(const client::Agent& agent, json::JsonWriter& writer) {
  writer.StartObject();
  writer.Key("id").String(agent.id).Key("hostname").String(agent.hostname);
  writer.Key("region").String(agent.region).Key("zone").String(agent.zone);
  writer.Key("cpus").Double(agent.total.cpus - agent.used.cpus);
  writer.Key("mem").Double(agent.total.mem - agent.used.mem);
  writer.Key("attributes").StartObject();
  for (const auto& [name, value] : agent.attributes) {
    writer.Key(name);
    value.is_number() ? writer.Double(value.AsDouble())
                      : writer.String(value.AsString());
  }
  writer.EndObject().EndObject();
}

}  // namespace

std::string RebalanceBody(const client::AgentList& agents,
                          const client::DrainReport& drains) {
  std::set<absl::string_view> scheduled;
  for (const client::MachineDrain& machine : drains.machines) {
    for (const std::string& id : machine.agent_ids) scheduled.insert(id);
  }
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject().Key("agents").StartArray();
  for (const client::Agent& agent : agents.agents) {
    if (agent.is_active() && !agent.deactivated &&
        !scheduled.contains(agent.id)) {
      WriteDestination(agent, writer);
    }
  }
  writer.EndArray().EndObject();
  return text;
}

std::vector<std::string> RebalanceLines(const answers::RebalancePlan& answer) {
  std::vector<std::string> lines;
  for (const answers::AppMoves& app : answer.apps()) {
    const auto add = [&](const auto&... parts) {
      lines.push_back(Printable(absl::StrCat(app.id(), ": ", parts...)));
    };
    for (const answers::Move& move : app.moves()) {
      add("move an instance from ", move.from(), " to ", move.to());
    }
    if (app.moving() > 0) add("earlier moves are still under way");
    if (!app.obstacle().empty()) add(app.obstacle());
  }
  if (lines.empty()) lines.emplace_back("No move would improve a spread.");
  return lines;
}

}  // namespace quorate::cli

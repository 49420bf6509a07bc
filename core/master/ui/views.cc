#include "core/master/ui/views.h"

#include <utility>

#include "core/base/json/writer.h"
#include "core/master/state/context.h"
#include "core/master/state/events.h"
#include "core/master/state/host_records.h"
#include "core/protocol/api/json.h"
#include "core/resources/attributes.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master::ui {
namespace {

using http::Response;
using json::JsonWriter;

const Task* FindAnyTask(const Framework& framework, const std::string& id) {
  if (const auto it = framework.tasks.find(id); it != framework.tasks.end()) {
    return &it->second;
  }
  const Task* unreachable = framework.unreachable_tasks.Find(id);
  return unreachable != nullptr ? unreachable
                                : framework.completed_tasks.Find(id);
}

void WriteResources(const Resources& resources, const auth::ViewFilter& filter,
                    JsonWriter& out) {
  Resources::Protos protos;
  resources.ToProto(&protos);
  out.StartArray();
  for (const mesos::v1::Resource& resource : protos) {
    if (filter.Resource(resource)) api::WriteMessage(resource, out);
  }
  out.EndArray();
}

// The master knows little more of an agent that is not registered than its
// name.
Response AbsentAgent(const Context& context, const std::string& id) {
  const registry::RegistryState& registry = context.registry->state();
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("id").String(id);
  if (const auto found = context.cluster.recovered_agents().find(id);
      found != context.cluster.recovered_agents().end()) {
    out.Key("state").String("recovering");
    out.Key("hostname").String(found->second.info.hostname());
  } else if (registry.unreachable().contains(id)) {
    out.Key("state").String("unreachable");
    out.Key("hostname").String(JoinedAddressOf(context, id));
    out.Key("since").Double(
        io::ToUnixSeconds(ToWallTime(registry.unreachable().at(id))));
  } else {
    return Response::Text(404, registry.gone().contains(id)
                                   ? "This agent was marked as gone."
                                   : "The master knows no agent with this ID.");
  }
  out.EndObject();
  return Response::Json(std::move(text));
}

}  // namespace

absl::string_view StateOf(const Agent& agent) {
  if (agent.drain_info) {
    return agent.drain_info->state() == mesos::v1::DRAINED ? "drained"
                                                           : "draining";
  }
  if (!agent.connected()) return "disconnected";
  return agent.deactivated ? "deactivated" : "active";
}

absl::string_view StateOf(const Cluster& cluster, const Framework& framework) {
  if (cluster.FindFramework(framework.id) != &framework) return "completed";
  if (framework.active()) return "active";
  return framework.recovered ? "recovering" : "disconnected";
}

std::optional<double> SinceOf(const Framework& framework) {
  const io::WallTime time = framework.unregistered_time.value_or(
      framework.reregistered_time.value_or(framework.registered_time));
  if (time == io::WallTime()) return std::nullopt;
  return io::ToUnixSeconds(time);
}

absl::string_view HostnameOf(const Cluster& cluster, const std::string& agent) {
  const Agent* found = cluster.FindAgent(agent);
  return found == nullptr ? absl::string_view() : found->info.hostname();
}

std::string JoinedAddressOf(const Context& context, const std::string& agent) {
  const registry::RegistryState& state = context.registry->state();
  const auto tied = state.agent_principals().find(agent);
  const HostRecord* host = tied == state.agent_principals().end()
                               ? nullptr
                               : HostOfPrincipal(state, tied->second);
  return host == nullptr ? "" : host->ip();
}

std::vector<std::string> VisibleRoles(const Framework& framework,
                                      const auth::ViewFilter& filter) {
  std::vector<std::string> roles = framework.roles();
  std::erase_if(roles, [&](const auto& role) { return !filter.Role(role); });
  return roles;
}

const Framework* FindAnyFramework(const Cluster& cluster,
                                  const std::string& id) {
  const Framework* framework = cluster.FindFramework(id);
  return framework != nullptr ? framework : cluster.FindCompleted(id);
}

std::string Parameter(const http::Request& request, const std::string& key) {
  const auto it = request.query.find(key);
  return it == request.query.end() ? "" : it->second;
}

Response AgentView(const Context& context, const http::Request& request) {
  const std::string id = Parameter(request, "id");
  const Agent* agent = context.cluster.FindAgent(id);
  if (agent == nullptr) return AbsentAgent(context, id);
  const auth::ViewFilter filter(request);
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("id").String(id).Key("state").String(StateOf(*agent));
  out.Key("hostname").String(agent->info.hostname());
  out.Key("address").String(agent->address.ToString());
  out.Key("version").String(agent->version);
  out.Key("connected").Bool(agent->connected());
  out.Key("since").Double(io::ToUnixSeconds(agent->registered_time));
  WriteAttributes(agent->info.attributes(), out.Key("attributes"));
  WriteResources(agent->total, filter, out.Key("resources"));
  WriteResources(agent->used, filter, out.Key("used"));
  WriteResources(agent->offered, filter, out.Key("offered"));
  if (agent->info.has_domain()) {
    api::WriteMessage(agent->info.domain(), out.Key("domain"));
  }
  if (agent->unavailability) {
    api::WriteMessage(*agent->unavailability, out.Key("unavailability"));
  }
  out.EndObject();
  return Response::Json(std::move(text));
}

Response FrameworkView(const Context& context, const http::Request& request) {
  const Framework* framework =
      FindAnyFramework(context.cluster, Parameter(request, "id"));
  const auth::ViewFilter filter(request);
  if (framework == nullptr || !filter.Framework(framework->info)) {
    return Response::Text(404, "The master knows no framework with this ID.");
  }
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("id").String(framework->id);
  out.Key("state").String(StateOf(context.cluster, *framework));
  if (const auto since = SinceOf(*framework)) out.Key("since").Double(*since);
  out.Key("roles").StartArray();
  for (const std::string& role : VisibleRoles(*framework, filter))
    out.String(role);
  out.EndArray();
  mesos::v1::FrameworkInfo info = framework->info;
  info.clear_role();
  info.clear_roles();
  api::WriteMessage(info, out.Key("info"));
  out.EndObject();
  return Response::Json(std::move(text));
}

Response TaskView(const Context& context, const http::Request& request) {
  const Framework* framework =
      FindAnyFramework(context.cluster, Parameter(request, "framework_id"));
  const Task* task = framework == nullptr
                         ? nullptr
                         : FindAnyTask(*framework, Parameter(request, "id"));
  mesos::v1::Task proto;
  if (task != nullptr) task->ToProto(&proto);
  if (task == nullptr ||
      !auth::ViewFilter(request).Task(proto, framework->info)) {
    return Response::Text(404,
                          "The master knows no task with this ID. It keeps "
                          "only the most recently ended tasks, and a new "
                          "leader may not know those.");
  }
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("framework").String(framework->info.name());
  out.Key("hostname").String(HostnameOf(context.cluster, task->agent_id()));
  out.Key("role").String(task->role);
  api::WriteMessage(proto, out.Key("task"));
  out.EndObject();
  return Response::Json(std::move(text));
}

}  // namespace quorate::master::ui

#include "core/master/auth/ticket_routes.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/json/writer.h"
#include "core/master/auth/token_publisher.h"
#include "core/protocol/client/tasks.h"
#include "core/security/auth/security.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;

// To a client, 404 means that the master lacks these routes, as Mesos' does.
constexpr int kNoSuchObject = 410;

std::string QueryValue(const Request& request, const char* key) {
  const auto found = request.query.find(key);
  return found == request.query.end() ? "" : found->second;
}

void SendTicket(Context& context, const std::string& agent_id,
                const auth::Ticket& ticket, Responder responder) {
  const Agent* agent = context.cluster.FindAgent(agent_id);
  if (agent == nullptr) {
    return responder.Send(
        Response::Text(kNoSuchObject,
                       "The agent is not registered with the leading master; "
                       "if it is restarting, try again"));
  }
  const TicketIssuer& issuer = context.tokens->tickets();
  std::string body;
  json::JsonWriter out(&body);
  out.StartObject().Key("ticket").String(issuer.Issue(agent_id, ticket));
  out.Key("use_login").Bool(!issuer.replaces_logins());
  out.Key("agent").String(agent->address.ToString());
  out.Key("container").String(ticket.container).EndObject();
  Response response = Response::Json(std::move(body));
  response.headers.Set("Cache-Control", "no-store");
  responder.Send(std::move(response));
}

// Null unless exactly one framework matches the request.
const Framework* FindRequestedTask(const Cluster& cluster,
                                   const Request& request,
                                   mesos::v1::Task& task) {
  const std::string task_id = QueryValue(request, "task_id");
  const std::string framework_id = QueryValue(request, "framework_id");
  const Framework* owner = nullptr;
  for (const auto& [id, framework] : cluster.frameworks()) {
    if (!framework_id.empty() && id != framework_id) continue;
    const auto found = framework->tasks.find(task_id);
    if (found == framework->tasks.end()) continue;
    if (std::exchange(owner, framework.get()) != nullptr) return nullptr;
    found->second.ToProto(&task);
  }
  return owner;
}

// The containers of a pod are on the networks of their executor.
void InheritNetworks(Cluster& cluster, mesos::v1::Task& task) {
  const Agent* agent = cluster.FindAgent(task.agent_id().value());
  if (agent == nullptr) return;
  const auto executors = agent->executors.find(task.framework_id().value());
  if (executors == agent->executors.end()) return;
  const auto executor = executors->second.find(task.executor_id().value());
  if (executor == executors->second.end()) return;
  task.mutable_container()->mutable_network_infos()->MergeFrom(
      executor->second.info.container().network_infos());
}

std::string FlatContainerId(const mesos::v1::ContainerID& id) {
  return id.has_parent()
             ? absl::StrCat(FlatContainerId(id.parent()), ".", id.value())
             : id.value();
}

std::string ContainerOfTask(const mesos::v1::Task& task) {
  std::string id;
  for (const mesos::v1::TaskStatus& status : task.statuses()) {
    if (!status.container_status().has_container_id()) continue;
    id = FlatContainerId(status.container_status().container_id());
  }
  return id;
}

// The executors of Marathon and Chronos are named after their one instance, so
// the tasks of any other executor are not found.
std::vector<mesos::v1::Task> TasksOfExecutor(const Framework& framework,
                                             const std::string& agent_id,
                                             absl::string_view executor) {
  std::vector<mesos::v1::Task> tasks;
  const auto consider = [&](const Task& task) {
    if (task.agent_id() != agent_id) return;
    const absl::string_view instance = client::ParseTaskId(task.id()).instance;
    if (instance.empty() || !absl::StrContains(executor, instance)) return;
    mesos::v1::Task info;
    task.ToProto(&info);
    if (executor ==
        (info.has_executor_id() ? info.executor_id().value() : task.id()))
      tasks.push_back(std::move(info));
  };
  for (const auto& [id, task] : framework.tasks) consider(task);
  for (const Task& task : framework.completed_tasks) consider(task);
  return tasks;
}

}  // namespace

bool GrantsFile(Cluster& cluster, const TeamAccess& teams,
                const std::string& principal, const std::string& agent_id,
                absl::string_view path, bool lists) {
  // "", "frameworks", F, "executors", E, "runs", "latest", and the file.
  constexpr size_t kRoot = 7;
  const std::vector<std::string> parts = absl::StrSplit(path, '/');
  if (!teams.Lists(principal) || parts.size() < kRoot ||
      !absl::StartsWith(
          path, absl::StrCat("/frameworks/", parts[2], "/executors/", parts[4],
                             "/runs/latest")) ||
      parts[kRoot - 1] != "latest" || std::ranges::count(parts, "..") > 0)
    return false;
  const Framework* framework = cluster.FindFramework(parts[2]);
  if (framework == nullptr) return false;
  const bool is_output =
      (parts.back() == "stdout" || parts.back() == "stderr") &&
      (parts.size() == kRoot + 1 ||
       (parts.size() == kRoot + 3 && parts[kRoot] == "tasks"));
  std::vector<mesos::v1::Task> tasks =
      TasksOfExecutor(*framework, agent_id, parts[4]);
  for (mesos::v1::Task& task : tasks) {
    InheritNetworks(cluster, task);
    if (lists || is_output
            ? !teams.MayRead(principal, task.task_id().value())
            : !teams.CheckExec(principal, task, framework->info).ok())
      return false;
  }
  return !tasks.empty();
}

// The rights decide for the principals that they list. For the others, and for
// what the rights lack but the ACLs allow, the agent's ACLs decide.
std::variant<ExecGrant, Response> AdmitExec(Context& context,
                                            const TeamAccess& teams,
                                            const Request& request) {
  mesos::v1::Task task;
  const Framework* framework =
      FindRequestedTask(context.cluster, request, task);
  auth::Ticket ticket{.principal = request.principal.value_or(""),
                      .purpose = auth::Ticket::Purpose::kExec,
                      .container = ContainerOfTask(task)};
  const std::string& agent_id = task.agent_id().value();
  if (teams.Lists(ticket.principal)) {
    InheritNetworks(context.cluster, task);
    const absl::Status allowed =
        framework == nullptr
            ? teams.CheckOwner(ticket.principal, QueryValue(request, "task_id"))
            : teams.CheckExec(ticket.principal, task, framework->info);
    const std::string& user = framework != nullptr && task.user().empty()
                                  ? framework->info.user()
                                  : task.user();
    ticket.granted = allowed.ok();
    if (!ticket.granted && request.approver != nullptr &&
        !request.approver->Allows(auth::Action::kLaunchSessionAsUser, user)) {
      return context.security->guard().Deny(request, allowed.message());
    }
  }
  if (framework == nullptr || ticket.container.empty() ||
      !(ticket.granted ||
        auth::ViewFilter(request).Task(task, framework->info))) {
    return Response::Text(
        kNoSuchObject,
        "No single running task has this id; `mesos tasks` lists them");
  }
  return ExecGrant{agent_id, std::move(ticket)};
}

void AddTicketRoutes(Dispatch& dispatch, Context& context,
                     const TeamAccess& teams) {
  dispatch.AddRoute({"GET", "/tickets/logs", Scope::kLeader,
                     "A ticket with which the caller reads sandboxes on the "
                     "agent `agent_id`."},
                    [&context](const Request& request, Responder responder) {
                      SendTicket(context, QueryValue(request, "agent_id"),
                                 {.principal = request.principal.value_or("")},
                                 std::move(responder));
                    });
  dispatch.AddRoute(
      {"GET", "/tickets/exec", Scope::kLeader,
       "A ticket with which the caller runs commands in the task `task_id`. "
       "`framework_id` is optional."},
      [&context, &teams](const Request& request, Responder responder) {
        auto admitted = AdmitExec(context, teams, request);
        if (auto* refusal = std::get_if<Response>(&admitted))
          return responder.Send(std::move(*refusal));
        const auto& [agent_id, ticket] = std::get<ExecGrant>(admitted);
        SendTicket(context, agent_id, ticket, std::move(responder));
      });
}

}  // namespace quorate::master

#include "core/master/http/state_routes.h"

#include <string>
#include <utility>

#include "core/master/http/views.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;
using mesos::v1::master::Call;

constexpr struct {
  const char* path;
  Query::Kind kind;
  const char* help;
} kRoutes[] = {
    {"/state", Query::Kind::kState,
     "The whole cluster: agents, frameworks, tasks, executors and offers."},
    {"/state.json", Query::Kind::kState, "An older name of `/state`."},
    {"/state-summary", Query::Kind::kSummary,
     "Agents and frameworks, with counts instead of tasks."},
    {"/slaves", Query::Kind::kAgents,
     "All agents, or the one with `slave_id`, with their reservations and "
     "volumes."},
    {"/frameworks", Query::Kind::kFrameworks,
     "All frameworks, or the one with `framework_id`, with their tasks."},
    {"/tasks", Query::Kind::kTasks,
     "Tasks, newest first. Takes `limit` (100; -1 for all), `offset`, `order` "
     "(`asc` or `desc`), `framework_id` and `task_id`."},
    {"/tasks.json", Query::Kind::kTasks, "An older name of `/tasks`."},
};

constexpr struct {
  Call::Type type;
  Query::Kind kind;
  const char* help;
} kCalls[] = {
    {Call::GET_STATE, Query::Kind::kState,
     "All tasks, executors, frameworks and agents."},
    {Call::GET_AGENTS, Query::Kind::kAgents,
     "Registered agents, and those that are expected after a failover."},
    {Call::GET_FRAMEWORKS, Query::Kind::kFrameworks,
     "Live and completed frameworks, with their offers."},
    {Call::GET_TASKS, Query::Kind::kTasks,
     "Live, unreachable and completed tasks."},
    {Call::GET_EXECUTORS, Query::Kind::kExecutors,
     "The executors that frameworks have launched."},
};

std::string Parameter(const Request& request, const std::string& key) {
  auto it = request.query.find(key);
  return it == request.query.end() ? "" : it->second;
}

}  // namespace

StateRoutes::StateRoutes(Context& context,
                         const LeadershipState& leadership_state,
                         Dispatch& dispatch)
    : leadership_state_(leadership_state),
      reads_(context),
      events_(context, reads_) {
  AddRoutes(dispatch);
  AddCalls(dispatch);
}

void StateRoutes::AddRoutes(Dispatch& dispatch) {
  for (const auto& route : kRoutes) {
    dispatch.AddRoute(
        {"*", route.path, Scope::kLeader, route.help},
        [this, kind = route.kind](Request request, Responder responder) {
          AnswerClassic(kind, request, std::move(responder));
        });
  }
  dispatch.AddRoute(
      {"*", "/registrar(1)/registry", Scope::kLocal,
       "Answers 501: the registry does not have Mesos' format."},
      [](Request, Responder responder) {
        responder.Send(Response::Text(
            501,
            "The registry does not have Mesos' format. Use /slaves, /quota, "
            "/weights and /maintenance/schedule for its contents."));
      });
}

void StateRoutes::AddCalls(Dispatch& dispatch) {
  for (const auto& call : kCalls) {
    dispatch.AddOperatorCall(
        call.type, call.help,
        [this, kind = call.kind](const Request& request, const Call&,
                                 api::MediaType accept, Responder responder) {
          reads_.Answer({.kind = kind,
                         .encoding = accept == api::MediaType::kJson
                                         ? Encoding::kJson
                                         : Encoding::kProtobuf,
                         .filter = auth::ViewFilter(request)},
                        request, std::move(responder));
        });
  }
  dispatch.AddOperatorCall(
      Call::SUBSCRIBE, "Streams the state and then its changes, in RecordIO.",
      [this](const Request& request, const Call&, api::MediaType accept,
             Responder responder) {
        events_.Subscribe(request, accept, std::move(responder));
      });
}

void StateRoutes::AnswerClassic(Query::Kind kind, const Request& request,
                                Responder responder) {
  Query query{.kind = kind, .filter = auth::ViewFilter(request)};
  if (kind == Query::Kind::kState) query.leader = leadership_state_.leader;
  if (kind == Query::Kind::kAgents) query.id = Parameter(request, "slave_id");
  if (kind == Query::Kind::kFrameworks) {
    query.id = Parameter(request, "framework_id");
  }
  if (kind == Query::Kind::kTasks) {
    absl::StatusOr<TaskQuery> tasks = ParseTaskQuery(request.query);
    if (!tasks.ok()) {
      return responder.Send(Response::Text(400, tasks.status().message()));
    }
    query.tasks = *std::move(tasks);
  }
  reads_.Answer(std::move(query), request, std::move(responder));
}

}  // namespace quorate::master

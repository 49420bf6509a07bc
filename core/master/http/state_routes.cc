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
using Kind = Query::Kind;

constexpr struct {
  const char* path;
  Kind kind;
  const char* help;
} kRoutes[] = {
    {"/state", Kind::kState,
     "The whole cluster: agents, frameworks, tasks, executors and offers."},
    {"/state.json", Kind::kState, "An older name of `/state`."},
    {"/state-summary", Kind::kSummary,
     "Agents and frameworks, with counts instead of tasks."},
    {"/slaves", Kind::kAgents,
     "All agents, or the one with `slave_id`, with their reservations and "
     "volumes."},
    {"/frameworks", Kind::kFrameworks,
     "All frameworks, or the one with `framework_id`, with their tasks."},
    {"/tasks", Kind::kTasks,
     "Tasks, newest first. Takes `limit` (100; -1 for all), `offset`, `order` "
     "(`asc` or `desc`), `framework_id` and `task_id`."},
    {"/tasks.json", Kind::kTasks, "An older name of `/tasks`."},
};

constexpr struct {
  Call::Type type;
  Kind kind;
  const char* help;
} kCalls[] = {
    {Call::GET_STATE, Kind::kState,
     "All tasks, executors, frameworks and agents."},
    {Call::GET_AGENTS, Kind::kAgents,
     "Registered agents, and those that are expected after a failover."},
    {Call::GET_FRAMEWORKS, Kind::kFrameworks,
     "Live and completed frameworks, with their offers."},
    {Call::GET_TASKS, Kind::kTasks, "Live, unreachable and completed tasks."},
    {Call::GET_EXECUTORS, Kind::kExecutors,
     "The executors that frameworks have launched."},
};

std::string Parameter(const Request& request, const std::string& key) {
  auto it = request.query.find(key);
  return it == request.query.end() ? "" : it->second;
}

}  // namespace

StateRoutes::StateRoutes(Context& context, const LeadershipState& standing,
                         Dispatch& dispatch)
    : standing_(standing), reads_(context), events_(context, reads_) {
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

void StateRoutes::AnswerClassic(Kind kind, const Request& request,
                                Responder responder) {
  Query query{.kind = kind, .filter = auth::ViewFilter(request)};
  if (kind == Kind::kState) query.leader = standing_.leader;
  if (kind == Kind::kAgents) query.id = Parameter(request, "slave_id");
  if (kind == Kind::kFrameworks) query.id = Parameter(request, "framework_id");
  if (kind == Kind::kTasks) {
    absl::StatusOr<TaskQuery> tasks = ParseTaskQuery(request.query);
    if (!tasks.ok()) {
      return responder.Send(Response::Text(400, tasks.status().message()));
    }
    query.tasks = *std::move(tasks);
  }
  reads_.Answer(std::move(query), request, std::move(responder));
}

}  // namespace quorate::master

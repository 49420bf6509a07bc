#include "core/master/host_operations/operation_routes.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/master/host_operations/guards.h"
#include "core/master/maintenance/drain_report.h"
#include "core/master/routing/protected_changes.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/api/json.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using auth::Action;
using Options = HostOperation::Request;

constexpr size_t kMaxBodyBytes = 4096;
constexpr double kMaxGraceSeconds = 365 * 24 * 3600;

constexpr struct Switch {
  absl::string_view key;
  void (Options::*set)(bool);
} kSwitches[] = {
    {"now", &Options::set_now},
    {"kill", &Options::set_kill},
    {"mark_gone", &Options::set_mark_gone},
    {"move_volumes", &Options::set_move_volumes},
    {"leave_volumes", &Options::set_leave_volumes},
    {"dead", &Options::set_dead},
    // Only a master of release 3.5 reads this one.
    {"require_marathon", &Options::set_require_marathon},
};

absl::Status ReadMember(const std::string& key, const json::Value& value,
                        Options& options) {
  absl::string_view problem;
  if (key == "agent" || key == "leave") {
    *(key == "agent" ? options.mutable_agent_id() : options.mutable_host()) =
        std::string(value.AsString());
    if (value.AsString().empty())
      problem = "must be a string that is not empty";
  } else if (key == "max_grace_period_seconds") {
    const double seconds = value.AsDouble(-1);
    if (seconds < 0 || seconds > kMaxGraceSeconds) {
      problem = "must be between 0 and 365 days";
    } else {
      options.set_max_grace_period_ns(static_cast<int64_t>(seconds * 1e9));
    }
  } else if (std::ranges::count(kSwitches, key, &Switch::key) == 0) {
    problem = "is not a key of this request; see /help/maintenance/drains";
  } else if (!value.is_bool()) {
    problem = "must be true or false";
  }
  if (problem.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("'", key, "' ", problem));
}

absl::Status ReadBody(const std::string& text, Options& options) {
  if (text.size() > kMaxBodyBytes)
    return absl::OutOfRangeError("The body is longer than 4 KiB");
  const json::Value body = json::Parse(text).value_or(json::Value());
  for (const auto& [key, value] : body.members())
    RETURN_IF_ERROR(ReadMember(key, value, options));
  // All are set, so that equal requests have equal bytes.
  for (const auto& [key, set] : kSwitches)
    (options.*set)(body[key].AsBool(key == "kill"));
  const std::pair<bool, const char*> mistakes[] = {
      {body["agent"].is_null() == body["leave"].is_null(),
       "The body must be a JSON object with either 'agent' or 'leave'"},
      {options.has_host() && (options.now() || options.mark_gone()),
       "'now' and 'mark_gone' need 'agent'"},
      {options.dead() && (!options.has_host() || options.move_volumes()),
       "'dead' needs 'leave', and excludes 'move_volumes'"},
      {!options.kill() && (options.now() || Retires(options)),
       "'kill' cannot be false with 'now', 'mark_gone' or 'leave'"},
      {options.leave_volumes() && !Retires(options),
       "'leave_volumes' needs 'mark_gone' or 'leave'"}};
  for (const auto& [made, message] : mistakes) {
    if (made) return absl::InvalidArgumentError(message);
  }
  return absl::OkStatus();
}

absl::Status FindTarget(const registry::RegistryState& state,
                        HostOperation& operation) {
  Options& options = *operation.mutable_request();
  if (options.has_agent_id()) {
    const absl::StatusOr<std::string> id =
        ResolveAgent(state, options.agent_id());
    RETURN_IF_ERROR(id.status());
    options.set_agent_id(*id);
    operation.add_agent_ids(*id);
    operation.set_subject(
        state.admitted().contains(*id)
            ? HostNameAt(state, state.admitted().at(*id).info().hostname())
            : *id);
    return absl::OkStatus();
  }
  const auto host = state.hosts().find(options.host());
  if (host == state.hosts().end() || host->second.has_removed()) {
    return absl::NotFoundError(
        "No host has this name; 'mesos hosts' lists them");
  }
  operation.set_subject(host->first);
  operation.set_host_ip(host->second.ip());
  operation.set_host_is_master(host->second.master());
  const std::vector<std::string> ids = AgentsByHost(state)[host->first];
  operation.mutable_agent_ids()->Assign(ids.begin(), ids.end());
  return absl::OkStatus();
}

// The rights that the steps would need as separate calls.
auth::Needs NeedsOf(const Context& context, const HostOperation& operation) {
  const Options& options = operation.request();
  auth::Needs needs;
  if (Retires(options)) needs.push_back({Action::kMarkAgentGone});
  // A master's join token leads to the credentials of all logs.
  if (operation.host_is_master())
    needs.push_back({Action::kManageTokens, auth::kEveryObject});
  if (Retires(options) && ConnectedAgents(context, operation).empty())
    return needs;
  if (!options.now()) needs.push_back({Action::kDeactivateAgent});
  if (options.kill()) needs.push_back({Action::kDrainAgent});
  return needs;
}

bool MayAll(const http::Request& request, Action action) {
  return request.approver == nullptr ||
         request.approver->AllowsEverything(action);
}

// The details name apps, tasks and volumes. They are for the principal that
// asked, and for those who may read the whole registry.
answers::Operation ViewOf(const HostOperations& operations,
                          const HostOperation& operation,
                          const http::Request& request) {
  mesos::v1::TimeInfo started;
  started.set_nanoseconds(operation.started_ns());
  answers::Operation view;
  view.set_id(IdOf(operation));
  view.set_kind(operation.request().has_host() ? "leave" : "drain");
  view.set_subject(operation.subject());
  view.set_state(
      absl::AsciiStrToLower(HostOperation::State_Name(operation.state())));
  if (!operation.steps().empty())
    view.set_step(HostStep::NameOf(operation.steps(0)));
  view.set_started(TimeText(started));
  view.set_cancellable(IsCancellable(operation));
  if (request.principal.value_or("") == operation.request().principal() ||
      MayAll(request, Action::kAccessLog)) {
    *view.mutable_waiting() =
        answers::Strings(operations.WaitingOf(operation.number()));
    *view.mutable_notes() = operation.notes();
    *view.mutable_left_down() = operation.left_down();
    view.set_error(operation.error());
    *view.mutable_codes() = operation.codes();
  }
  return view;
}

HostOperations::Done Respond(const HostOperations& operations,
                             const http::Request& request,
                             http::Responder responder) {
  return [&operations, request,
          to = std::make_shared<http::Responder>(std::move(responder))](
             const absl::StatusOr<HostOperation>& operation) {
    if (!operation.ok()) return to->Send(ErrorResponse(operation.status()));
    to->Send(http::Response::Json(
        api::AnswerToJson(ViewOf(operations, *operation, request))));
  };
}

void StartOperation(Context& context, HostOperations& operations,
                    const http::Request& request, http::Responder responder) {
  HostOperation operation;
  Options& options = *operation.mutable_request();
  absl::Status valid = ReadBody(request.body, options);
  if (valid.ok()) valid = FindTarget(context.registry->state(), operation);
  if (!valid.ok()) return responder.Send(ErrorResponse(valid));
  auth::Refusal refusal =
      options.has_host() ? RequireLogin(request) : std::nullopt;
  if (!refusal) {
    refusal = context.security->guard().Authorize(
        request,
        {.action = options.has_host() ? "LEAVE" : "DRAIN",
         .object = options.has_host() ? options.host() : options.agent_id(),
         .needs = NeedsOf(context, operation),
         .changes = true,
         .details = {{"request", request.body}}},
        responder);
  }
  if (refusal) return responder.Send(*std::move(refusal));
  if (request.principal) options.set_principal(*request.principal);
  options.set_sees_all(MayAll(request, Action::kViewTask) &&
                       MayAll(request, Action::kViewRole));
  operations.Add(std::move(operation),
                 Respond(operations, request, std::move(responder)));
}

void CancelOperation(Context& context, HostOperations& operations,
                     const http::Request& request, http::Responder responder) {
  const auto id = request.query.find("operation");
  for (const auto& [number, operation] : operations.all()) {
    if (id == request.query.end() || id->second != IdOf(operation)) continue;
    auth::Needs needs = {{Action::kReactivateAgent}};
    if (Retires(operation.request())) needs.push_back({Action::kMarkAgentGone});
    if (auto refusal = context.security->guard().Authorize(
            request, {"CANCEL", id->second, needs, /*changes=*/true},
            responder)) {
      return responder.Send(*std::move(refusal));
    }
    return operations.Cancel(
        number, Respond(operations, request, std::move(responder)));
  }
  responder.Send(http::Response::Text(
      404, "?operation= must be an id that 'mesos operations' lists"));
}

void ListOperations(const HostOperations& operations,
                    const http::Request& request, const std::string& agent_id,
                    json::JsonWriter& writer) {
  const auto id = request.query.find("operation");
  writer.Key("operations").StartArray();
  for (const auto& [number, operation] : operations.all()) {
    if (id != request.query.end() && id->second != IdOf(operation)) continue;
    if (agent_id.empty() ||
        std::ranges::count(operation.agent_ids(), agent_id) > 0)
      api::WriteAnswer(ViewOf(operations, operation, request), writer);
  }
  writer.EndArray();
}

}  // namespace

void AddHostOperationRoutes(Dispatch& dispatch, Maintenance& maintenance,
                            Context& context, HostOperations& operations) {
  maintenance.ExtendReport(
      std::bind_front(ListOperations, std::cref(operations)));
  dispatch.AddRoute(
      {"POST", "/maintenance/drains", Scope::kLeader,
       "Starts a stored operation. The body is a JSON object with `agent` for "
       "`mesos drain`, or a host's name in `leave` for `mesos leave`. The "
       "flags `now`, `kill`, `mark_gone`, `move_volumes`, `leave_volumes` "
       "and `dead` are booleans, and "
       "`max_grace_period_seconds` is a number."},
      std::bind_front(StartOperation, std::ref(context), std::ref(operations)));
  dispatch.AddRoute({"DELETE", "/maintenance/drains", Scope::kLeader,
                     "Cancels the operation whose id is in ?operation=."},
                    std::bind_front(CancelOperation, std::ref(context),
                                    std::ref(operations)));
}

}  // namespace quorate::master

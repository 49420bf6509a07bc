#include "core/master/problems/problem_routes.h"

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/json/value.h"
#include "core/coordination/backup/trial.h"
#include "core/coordination/registry/records.h"
#include "core/master/problems/cluster_backups.h"
#include "core/master/routing/protected_changes.h"
#include "core/security/auth/security.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/caller.h"

namespace quorate::master {
namespace {

constexpr size_t kMaxAlertBodyBytes = 8 << 10;

bool SeesEveryKind(const auth::Approver* approver) {
  return approver == nullptr ||
         approver->AllowsEverything(auth::Action::kViewTask) ||
         approver->Allows(auth::Action::kGetEndpoint, "/metrics/snapshot");
}

// A team sees its own problems, and the dead hosts that cause them. A summary
// may quote a task's error, so the right to monitor shows only the kind.
std::vector<problems::Entry> VisibleTo(const Context& context,
                                       const http::Request& request,
                                       std::vector<problems::Entry> entries) {
  const auto& approver = request.approver;
  const auto rules = context.accounts ? context.accounts->rules() : nullptr;
  if (approver == nullptr ||
      approver->AllowsEverything(auth::Action::kViewTask))
    return entries;
  const bool monitors = SeesEveryKind(approver.get());
  const rights::Caller caller(rules, request.principal);
  std::set<std::string> shown;
  for (problems::Entry& each : entries) {
    if (each.owner().empty()) continue;
    if (rules && caller.May(rights::Right::kRead, each.owner())) {
      shown.insert({each.id(), each.cause()});
    } else {
      each.set_summary(each.kind() + " " + each.subject());
    }
  }
  std::erase_if(entries, [&](const auto& each) {
    return !monitors && !shown.contains(each.id());
  });
  return entries;
}

// The pauses name the projects of all teams.
void WriteTrial(const Context& context, const http::Request& request,
                json::JsonWriter& out) {
  auto trial = registry::ReadRecord<backup::Trial>(context.registry->state(),
                                                   backup::kTrialKey);
  if (!trial) return;
  if (request.approver != nullptr &&
      !request.approver->AllowsEverything(auth::Action::kViewTask))
    trial->Clear();
  out.Key("trial").StartObject().Key("pauses").StartArray();
  for (const auto& each : trial->stopped()) out.String(each.text());
  for (const std::string& each : trial->pauses()) out.String(each);
  // These belong to the first pauses.
  out.EndArray().Key("ids").StartArray();
  for (const auto& each : trial->stopped()) out.String(each.id());
  out.EndArray().EndObject();
}

void ListProblems(Context& context, ProblemWatch& watch,
                  const http::Request& request, http::Responder responder) {
  const auto answer =
      [&context, &watch, request,
       to = std::make_shared<http::Responder>(std::move(responder))] {
        std::string body;
        json::JsonWriter out(&body);
        out.StartObject().Key("problems").StartArray();
        for (const problems::Entry& each :
             VisibleTo(context, request, watch.Listed())) {
          problems::WriteEntry(each, out);
        }
        out.EndArray().Key("unknown").StartArray();
        for (const std::string& each : watch.unknown()) out.String(each);
        out.EndArray().Key("older").Int(watch.original());
        if (!SeesEveryKind(request.approver.get()))
          out.Key("partial").Bool(true);
        WriteTrial(context, request, out);
        out.EndObject();
        to->Send(http::Response::Json(std::move(body)));
      };
  request.query.contains("fresh") ? watch.Refresh(answer) : answer();
}

// A webhook receives the problems of all teams, and its URL is a secret.
auth::Refusal AuthorizeAlerts(Context& context, const http::Request& request,
                              const char* action, const std::string& name,
                              http::Responder& responder) {
  return context.security->guard().Authorize(
      request,
      {.action = action,
       .object = name,
       .needs = {{auth::Action::kManageSecrets}, {auth::Action::kAccessLog}},
       .changes = request.method != "GET"},
      responder);
}

json::Value SmallBodyOf(const http::Request& request) {
  if (request.body.size() > kMaxAlertBodyBytes) return {};
  return json::Parse(request.body).value_or(json::Value());
}

void ChangeWebhook(Context& context, Webhooks& webhooks, const char* action,
                   decltype(&Webhooks::Add) method,
                   const http::Request& request, http::Responder responder) {
  const std::string name =
      request.query.contains("name") ? request.query.at("name") : "";
  if (auto refusal = AuthorizeAlerts(context, request, action, name, responder))
    return responder.Send(*std::move(refusal));
  const json::Value body = SmallBodyOf(request);
  (webhooks.*method)({name, request.principal.value_or(""),
                      std::string(body["format"].AsString()),
                      std::string(body["url"].AsString()),
                      body["replace"].AsBool(), body["start"].AsBool()},
                     [to = std::make_shared<http::Responder>(
                          std::move(responder))](const absl::Status& outcome) {
                       to->Send(outcome.ok() ? http::Response::Json("{}")
                                             : ErrorResponse(outcome));
                     });
}

}  // namespace

void AddProblemRoutes(Dispatch& dispatch, Context& context,
                      ProblemWatch& watch) {
  dispatch.AddRoute(
      {"GET", "/ui/problems", Scope::kLeader,
       "Lists the problems that the caller may see, and what is unknown. With "
       "`fresh`, checks again first, and lists early notices of expiry only "
       "with `notices`."},
      std::bind_front(ListProblems, std::ref(context), std::ref(watch)));
  dispatch.AddRoute(
      {"GET", "/ui/alerts", Scope::kLeader,
       "Lists the webhooks, without their URLs."},
      [&context, &watch](const http::Request& request,
                         http::Responder responder) {
        const auth::Refusal refusal =
            AuthorizeAlerts(context, request, "LIST_WEBHOOKS", "", responder);
        responder.Send(refusal
                           ? *refusal
                           : http::Response::Json(watch.webhooks().ListJson()));
      });
  const auto add = [&](const char* verb, const char* action, auto method,
                       const char* help) {
    dispatch.AddRoute(
        {verb, "/ui/alerts", Scope::kLeader, help},
        std::bind_front(ChangeWebhook, std::ref(context),
                        std::ref(watch.webhooks()), action, method));
  };
  add("PUT", "ADD_WEBHOOK", &Webhooks::Add,
      "Tests and stores the webhook `name`. The body is a JSON object with "
      "`format`, `url` and optionally `replace`, or with `start` for a paused "
      "one.");
  add("POST", "TEST_WEBHOOK", &Webhooks::Test,
      "Sends a test message to the webhook `name`.");
  add("DELETE", "REMOVE_WEBHOOK", &Webhooks::Remove,
      "Removes the webhook `name`.");
  AddBackupScheduleRoutes(dispatch, context);
}

}  // namespace quorate::master

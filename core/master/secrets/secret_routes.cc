#include "core/master/secrets/secret_routes.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/auth/secret_name.h"
#include "core/auth/security.h"
#include "core/json/writer.h"
#include "core/master/auth/protected_changes.h"
#include "core/master/secrets/keyring.h"
#include "core/master/secrets/rekey.h"
#include "core/master/state/events.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;

std::string NameInPath(const Request& request) {
  constexpr absl::string_view kRoute = "/secrets/";
  const size_t route = request.path.find(kRoute.data());
  return route == std::string::npos
             ? ""
             : request.path.substr(route + kRoute.size());
}

// Checks the name, and the caller's right to change it.
auth::Refusal AuthorizeChange(Context& context, const Request& request,
                              const char* action, const std::string& name,
                              Responder& responder) {
  const absl::Status valid = auth::CheckSecretName(name);
  if (!valid.ok()) return ErrorResponse(valid);
  return context.security->guard().Authorize(
      request,
      {.action = action,
       .object = name,
       .needs = {{auth::Action::kManageSecrets,
                  std::string(auth::ScopeOfSecret(name))}},
       .changes = true},
      responder);
}

Response OutcomeResponse(const absl::Status& outcome) {
  return outcome.ok() ? Response::Json("{}") : ErrorResponse(outcome);
}

absl::Status CheckWithin(SecretRoutes::Amount used, SecretRoutes::Amount limit,
                         absl::string_view owner) {
  if (used.secrets <= limit.secrets && used.bytes <= limit.bytes) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      owner, " may have ", limit.secrets, " secrets with ", limit.bytes >> 20,
      " MiB in all; delete some with `mesos secret delete`"));
}

}  // namespace

SecretRoutes::SecretRoutes(Context& context, Dispatch& dispatch)
    : context_(context) {
  const auto add = [&](const char* method, const char* path, const char* help,
                       auto handle) {
    dispatch.AddRoute({method, path, Scope::kLeader, help},
                      [this, handle](Request request, Responder responder) {
                        if (auto refusal = RequireLogin(request)) {
                          return responder.Send(*std::move(refusal));
                        }
                        (this->*handle)(request, std::move(responder));
                      });
  };
  add("GET", "/secrets",
      "Lists the stored secrets that the caller may manage, without values.",
      &SecretRoutes::List);
  add("POST", "/secrets",
      "Encrypts all stored secrets with the first key of --secrets_key. "
      "With `step`, only the next part; repeat it until `remaining` is 0.",
      &SecretRoutes::Rekey);
  add("PUT", "/secrets/*", "Stores the body as the secret of this name.",
      &SecretRoutes::Set);
  add("DELETE", "/secrets/*", "Deletes the secret of this name.",
      &SecretRoutes::Delete);
  context_.metrics.AddGauge(
      "master/secrets_unreadable",
      "Stored secrets whose key is not in this master's --secrets_key.",
      [this] { return static_cast<double>(CountUnreadable()); });
}

size_t SecretRoutes::CountUnreadable() const {
  return std::ranges::count_if(
      context_.registry->state().secrets(), [this](const auto& entry) {
        return !context_.keyring->Has(entry.second.key_id());
      });
}

// A master with the wrong key file must not add secrets that the other masters
// cannot read.
absl::Status SecretRoutes::CheckStorable(const std::string& name,
                                         size_t bytes) const {
  if (bytes == 0) return absl::InvalidArgumentError("The value is empty");
  if (bytes > auth::kMaxStoredSecretBytes) {
    return absl::OutOfRangeError(absl::StrCat(
        "A secret may have ", auth::kMaxStoredSecretBytes >> 10, " KiB"));
  }
  RETURN_IF_ERROR(CheckMastersAreUpgraded(context_));
  const std::string team = name.substr(0, name.find('/'));
  Amount all, own;
  const auto count = [&](const std::string& other, size_t size) {
    all = {all.secrets + 1, all.bytes + size};
    if (auth::ScopeIncludes(team, other)) {
      own = {own.secrets + 1, own.bytes + size};
    }
  };
  count(name, bytes);
  for (const auto& [other, size] : pending_) count(other, size);
  for (const auto& [other, secret] : context_.registry->state().secrets()) {
    RETURN_IF_ERROR(context_.keyring->CheckReadable(secret));
    if (other == name) continue;
    count(other, secret.sealed().size() - auth::Cipher::kTagBytes);
  }
  RETURN_IF_ERROR(CheckWithin(own, kTeamLimit, "The scope '" + team + "'"));
  return CheckWithin(all, kClusterLimit, "A cluster");
}

void SecretRoutes::Set(const Request& request, Responder responder) {
  const std::string name = NameInPath(request);
  if (auto refusal =
          AuthorizeChange(context_, request, "SET_SECRET", name, responder)) {
    return responder.Send(*std::move(refusal));
  }
  registry::Operation operation;
  Keyring::Secret& secret = *operation.mutable_put_secret()->mutable_secret();
  secret.set_name(name);
  secret.set_updater(*request.principal);
  *secret.mutable_updated() = MakeTime(context_.clock().WallNow());
  absl::Status status = CheckStorable(name, request.body.size());
  if (status.ok()) {
    status = context_.keyring->Seal(request.body, context_.environment.random(),
                                    secret);
  }
  if (!status.ok()) return responder.Send(ErrorResponse(status));
  const auto pending =
      pending_.emplace(pending_.end(), name, request.body.size());
  ApplyAndRespond(context_, std::move(operation), std::move(responder),
                  [this, pending](const absl::Status& outcome) {
                    pending_.erase(pending);
                    return OutcomeResponse(outcome);
                  });
}

void SecretRoutes::Delete(const Request& request, Responder responder) {
  const std::string name = NameInPath(request);
  if (auto refusal = AuthorizeChange(context_, request, "DELETE_SECRET", name,
                                     responder)) {
    return responder.Send(*std::move(refusal));
  }
  // Even a deletion of nothing would be an entry that older masters exit on.
  if (!context_.registry->state().secrets().contains(name)) {
    return responder.Send(Response::Text(
        404, "No secret has this name; `mesos secret list` shows the names"));
  }
  registry::Operation operation;
  operation.set_delete_secret(name);
  ApplyAndRespond(context_, std::move(operation), std::move(responder),
                  OutcomeResponse);
}

void SecretRoutes::List(const Request& request, Responder responder) {
  std::string body;
  json::JsonWriter writer(&body);
  writer.StartObject().Key("secrets").StartArray();
  for (const auto& [name, secret] : context_.registry->state().secrets()) {
    if (request.approver != nullptr &&
        !request.approver->Allows(auth::Action::kManageSecrets,
                                  auth::ScopeOfSecret(name))) {
      continue;
    }
    writer.StartObject().Key("name").String(name);
    writer.Key("updated").String(TimeText(secret.updated()));
    writer.Key("updater").String(secret.updater());
    writer.Key("key").String(secret.key_id());
    writer.Key("readable").Bool(context_.keyring->Has(secret.key_id()));
    writer.EndObject();
  }
  writer.EndArray().EndObject();
  responder.Send(Response::Json(std::move(body)));
}

void SecretRoutes::Rekey(const Request& request, Responder responder) {
  if (auto refusal = context_.security->guard().Authorize(
          request,
          {.action = "REKEY_SECRETS",
           .needs = {{auth::Action::kManageSecrets}},
           .changes = true},
          responder)) {
    return responder.Send(*std::move(refusal));
  }
  RekeySecrets(context_, /*one_step=*/request.query.contains("step"),
               std::move(responder));
}

}  // namespace quorate::master

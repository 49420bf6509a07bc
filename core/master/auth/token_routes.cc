#include "core/master/auth/token_routes.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/flags/text.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/state/events.h"
#include "core/security/auth/access_token.h"
#include "core/security/auth/security.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;
using registry::Registry;

bool MayManage(const Request& request, const std::string& principal) {
  return request.principal == principal ||
         (request.approver != nullptr &&
          request.approver->Allows(auth::Action::kManageTokens, principal));
}

auth::Intent TokenIntent(const Request& request, const char* action,
                         const Registry::Token& token) {
  auth::Intent intent{
      .action = action,
      .object = absl::StrCat(token.id(), " ", token.principal()),
      .changes = true};
  if (!MayManage(request, token.principal())) {
    intent.objection =
        "Not authorized: the tokens of another principal need a rule in the "
        "ACL 'manage_tokens'";
  }
  return intent;
}

void WriteFields(const Registry::Token& token, json::JsonWriter& writer) {
  writer.Key("id").String(token.id());
  writer.Key("principal").String(token.principal());
  writer.Key("description").String(token.description());
  writer.Key("creator").String(token.creator());
  writer.Key("created").String(TimeText(token.created()));
  writer.Key("expires").String(TimeText(token.expires()));
}

bool IsLine(const json::Value& value, size_t max_bytes) {
  const absl::string_view text = value.AsString();
  return value.is_string() && text.size() <= max_bytes &&
         flags::Printable(text) == text;
}

absl::Status CheckField(const std::string& key, const json::Value& value) {
  constexpr auto kMaxSeconds = std::chrono::seconds(TokenRoutes::kMaxLifetime);
  std::string problem;
  if (key == "principal") {
    if (IsLine(value, auth::kMaxPrincipalBytes) && !value.AsString().empty()) {
      return absl::OkStatus();
    }
    problem = absl::StrCat("The principal must be one line of 1 to ",
                           auth::kMaxPrincipalBytes, " bytes");
  } else if (key == "description") {
    if (IsLine(value, TokenRoutes::kMaxDescriptionBytes)) {
      return absl::OkStatus();
    }
    problem = absl::StrCat("The description must be one line of at most ",
                           TokenRoutes::kMaxDescriptionBytes, " bytes");
  } else if (key == "lifetime_seconds") {
    if (value.AsInt() >= 1 && value.AsInt() <= kMaxSeconds.count()) {
      return absl::OkStatus();
    }
    problem = absl::StrCat(
        "The lifetime must be a whole number of seconds, from 1 second to ",
        TokenRoutes::kMaxLifetime.count(), " days");
  } else {
    problem = "The only keys are principal, description and lifetime_seconds";
  }
  return absl::InvalidArgumentError(problem);
}

// Makes `token` end no later than `parent`, by expiry or by revocation.
absl::Status Descend(const Registry::Token& parent, bool lifetime_is_given,
                     Registry::Token& token) {
  *token.mutable_ancestors() = parent.ancestors();
  token.add_ancestors(parent.id());
  if (token.ancestors_size() > TokenRoutes::kMaxAncestors) {
    return absl::InvalidArgumentError(
        "Too many tokens in a row have created each other; use a password");
  }
  if (token.expires().nanoseconds() <= parent.expires().nanoseconds()) {
    return absl::OkStatus();
  }
  *token.mutable_expires() = parent.expires();
  if (!lifetime_is_given) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "A token cannot create one that outlives it, and this one expires at ",
      TimeText(parent.expires()),
      "; ask for a shorter lifetime, or use a password, as 'mesos login "
      "--print --expires=TIME' does"));
}

}  // namespace

TokenRoutes::TokenRoutes(Context& context, Dispatch& dispatch,
                         TokenPublisher& publisher)
    : context_(context), publisher_(publisher) {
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
  add("GET", "/tokens", "Lists the access tokens that the caller may manage.",
      &TokenRoutes::List);
  add("POST", "/tokens",
      "Creates an access token. The body is a JSON object with the optional "
      "keys `principal`, `description` and `lifetime_seconds`.",
      &TokenRoutes::Create);
  add("DELETE", "/tokens/*",
      "Revokes the token with this id, and those that it has created.",
      &TokenRoutes::Revoke);
  add("POST", auth::kSessionPath,
      "Begins a session for a password, and returns its access token.",
      &TokenRoutes::LogIn);
  add("DELETE", auth::kSessionPath, "Revokes the token of this request.",
      &TokenRoutes::LogOut);
  dispatch.AddRoute(
      {"GET", "/token-hashes", Scope::kLeader,
       "Streams the hashes of the access tokens to Marathon and Chronos."},
      [this](const Request& request, Responder responder) {
        publisher_.Subscribe(request.principal.value_or(""),
                             std::move(responder));
      });
}

bool TokenRoutes::HasExpired(const Token& token) const {
  return ToWallTime(token.expires()) <= context_.clock().WallNow();
}

absl::StatusOr<Registry::Token> TokenRoutes::Requested(
    const Request& request) const {
  const auto body = json::Parse(request.body.empty() ? "{}" : request.body);
  if (!body.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "The body must be a JSON object: ", body.status().message()));
  }
  if (!body->is_object()) {
    return absl::InvalidArgumentError("The body must be a JSON object");
  }
  for (const auto& [key, value] : body->members()) {
    RETURN_IF_ERROR(CheckField(key, value));
  }
  const json::Value& lifetime = (*body)["lifetime_seconds"];
  const io::WallTime now = context_.clock().WallNow();
  Token token;
  token.set_creator(*request.principal);
  token.set_principal(
      std::string((*body)["principal"].AsString(token.creator())));
  token.set_description(std::string((*body)["description"].AsString()));
  *token.mutable_created() = MakeTime(now);
  *token.mutable_expires() =
      MakeTime(now + std::chrono::seconds(lifetime.AsInt(
                         std::chrono::seconds(kDefaultLifetime).count())));
  if (const auto used = auth::AccessTokenOf(request)) {
    const auto& tokens = context_.registry->state().tokens();
    const auto parent = tokens.find(auth::TokenIdOf(crypto::Sha256(*used)));
    if (parent == tokens.end()) {
      return absl::NotFoundError("The token of this request has been revoked");
    }
    RETURN_IF_ERROR(Descend(parent->second, !lifetime.is_null(), token));
  }
  return token;
}

TokenRoutes::Logins TokenRoutes::DispensableLogins(const Token& added) const {
  const auto& tokens = context_.registry->state().tokens();
  std::set<std::string> parents(added.ancestors().begin(),
                                added.ancestors().end());
  for (const auto& [id, token] : tokens) {
    if (!HasExpired(token))
      parents.insert(token.ancestors().begin(), token.ancestors().end());
  }
  Logins logins;
  for (const auto& [id, token] : tokens) {
    if (token.description() == kPlainLogin &&
        token.principal() == added.principal() && !HasExpired(token) &&
        !parents.contains(id) && !ending_.contains(id))
      logins.emplace(token.created().nanoseconds(), id);
  }
  return logins;
}

void TokenRoutes::End(const std::string& id) {
  if (!ending_.insert(id).second) return;
  registry::Operation operation;
  operation.set_revoke_token(id);
  // The next login repeats an operation that fails.
  context_.registry->Apply(
      std::move(operation),
      [this, id](const absl::Status&) { ending_.erase(id); });
}

absl::Status TokenRoutes::MakeRoom(const Token& added) {
  const std::string& principal = added.principal();
  size_t all = pending_.size();
  size_t own = pending_.count(principal);
  for (const auto& [id, token] : context_.registry->state().tokens()) {
    if (HasExpired(token) || ending_.contains(id)) continue;
    ++all;
    if (token.principal() == principal) ++own;
  }
  if (all < kMaxTokens && own < kMaxTokensPerPrincipal) return absl::OkStatus();
  const bool is_login = added.creator() == principal &&
                        (added.description() == kPlainLogin ||
                         added.description() == auth::kSessionDescription);
  const Logins logins = DispensableLogins(added);
  if (is_login && !logins.empty()) {
    End(logins.begin()->second);
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "A principal may have ", kMaxTokensPerPrincipal, " tokens and a cluster ",
      kMaxTokens, "; revoke some with `mesos security token revoke`"));
}

void TokenRoutes::Create(const Request& request, Responder responder) {
  absl::StatusOr<Token> token = Requested(request);
  if (!token.ok()) return responder.Send(ErrorResponse(token.status()));
  const std::string text = auth::NewAccessToken(context_.environment.random());
  token->set_hash(crypto::Sha256(text));
  token->set_id(auth::TokenIdOf(token->hash()));
  if (auto refusal = context_.security->guard().Authorize(
          request, TokenIntent(request, "CREATE_TOKEN", *token), responder)) {
    return responder.Send(*std::move(refusal));
  }
  const absl::Status allowed = MakeRoom(*token);
  if (!allowed.ok()) return responder.Send(ErrorResponse(allowed));

  std::string body;
  json::JsonWriter writer(&body);
  WriteFields(*token, writer.StartObject());
  writer.Key("token").String(text).EndObject();
  const auto pending = pending_.insert(token->principal());
  registry::Operation operation;
  if (token->description() == auth::kSessionDescription)
    responder = publisher_.WithHeadStart(std::move(responder));
  *operation.mutable_add_token() = *std::move(token);
  ApplyAndRespond(context_, std::move(operation), std::move(responder),
                  [this, pending, body](const absl::Status& outcome) {
                    pending_.erase(pending);
                    if (!outcome.ok()) return ErrorResponse(outcome);
                    publisher_.Publish();
                    Response response = Response::Json(body);
                    response.headers.Set("Cache-Control", "no-store");
                    return response;
                  });
}

void TokenRoutes::LogIn(const Request& request, Responder responder) {
  if (auth::AccessTokenOf(request)) {
    return responder.Send(
        Response::Text(400, "A session begins with a password, not a token"));
  }
  std::multimap<int64_t, std::string> sessions;
  for (const auto& [id, token] : context_.registry->state().tokens()) {
    if (token.principal() == request.principal &&
        token.description() == auth::kSessionDescription)
      sessions.emplace(token.created().nanoseconds(), id);
  }
  while (sessions.size() >= kMaxSessionsPerPrincipal)
    End(sessions.extract(sessions.begin()).mapped());
  Request creation = request;
  creation.body =
      absl::StrCat(R"({"description": ")", auth::kSessionDescription,
                   R"(", "lifetime_seconds": )",
                   std::chrono::seconds(kSessionLifetime).count(), "}");
  Create(creation, std::move(responder));
}

void TokenRoutes::LogOut(const Request& request, Responder responder) {
  const std::optional<std::string> token = auth::AccessTokenOf(request);
  if (!token) {
    return responder.Send(
        Response::Text(400, "Send the token of the session, not a password"));
  }
  Request revocation = request;
  revocation.path = "/tokens/" + auth::TokenIdOf(crypto::Sha256(*token));
  Revoke(revocation, std::move(responder));
}

void TokenRoutes::List(const Request& request, Responder responder) {
  std::string body;
  json::JsonWriter writer(&body);
  writer.StartObject().Key("tokens").StartArray();
  for (const auto& [id, token] : context_.registry->state().tokens()) {
    if (HasExpired(token) || !MayManage(request, token.principal())) continue;
    WriteFields(token, writer.StartObject());
    writer.EndObject();
  }
  writer.EndArray().EndObject();
  responder.Send(Response::Json(std::move(body)));
}

void TokenRoutes::Revoke(const Request& request, Responder responder) {
  const auto& tokens = context_.registry->state().tokens();
  const auto found =
      tokens.find(request.path.substr(request.path.rfind('/') + 1));
  if (found == tokens.end()) {
    return responder.Send(Response::Text(
        404,
        "No token has this id; `mesos security token list` shows the ids"));
  }
  if (auto refusal = context_.security->guard().Authorize(
          request, TokenIntent(request, "REVOKE_TOKEN", found->second),
          responder)) {
    return responder.Send(*std::move(refusal));
  }
  registry::Operation operation;
  operation.set_revoke_token(found->first);
  ApplyAndRespond(context_, std::move(operation), std::move(responder),
                  [this](const absl::Status& outcome) {
                    if (!outcome.ok()) return ErrorResponse(outcome);
                    publisher_.Publish();
                    return Response::Json("{}");
                  });
}

}  // namespace quorate::master

#include "core/master/hosts/host_routes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/copy.h"
#include "core/master/hosts/join_routes.h"
#include "core/master/hosts/key_rotation.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/state/events.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;

std::string LastSegment(const Request& request) {
  return request.path.substr(request.path.rfind('/') + 1);
}

void WriteJoinToken(const registry::Registry::JoinToken& token,
                    json::JsonWriter& writer) {
  writer.Key("id").String(token.id());
  writer.Key("role").String(RoleName(HostRole(token.master())));
  writer.Key("creator").String(token.creator());
  writer.Key("expires").String(TimeText(token.expires()));
}

// Identifies a request and its repetitions. It is empty without a request id.
std::string TokenRequestKey(const Request& request) {
  const std::string id = request.headers.Get("Quorate-Request-Id").value_or("");
  if (id.empty()) return "";
  return absl::StrCat(*request.principal, "\n", id, "\n", request.body);
}

}  // namespace

HostRoutes::HostRoutes(Context& context, Dispatch& dispatch,
                       const HostAuthority& authority, HostTable& table)
    : context_(context), authority_(authority), table_(table) {
  const auto add = [&](const char* method, const char* path, const char* help,
                       const auth::Needs& needs, auto handle) {
    dispatch.AddRoute(
        {method, path, Scope::kLeader, help},
        [this, needs, handle](const Request& request, Responder responder) {
          auth::Refusal refusal = RequireLogin(request);
          if (!refusal) {
            const bool changes =
                request.method == "POST" || request.method == "DELETE";
            refusal = context_.security->guard().Authorize(
                request, {request.method, request.path, needs, changes},
                responder);
          }
          if (refusal) return responder.Send(*std::move(refusal));
          if (!authority_.enabled()) return responder.Send(JoiningIsOff());
          (this->*handle)(request, std::move(responder));
        });
  };
  // A master's token leads to the administrator's login.
  const auth::Needs tokens = {
      {auth::Action::kManageTokens, auth::kEveryObject}};
  add("GET", "/hosts", "Lists the hosts that have joined.", {},
      &HostRoutes::ListHosts);
  add("DELETE", "/hosts/*",
      "The last step of `mesos leave`: removes a host, and marks its agents as "
      "gone.",
      {{auth::Action::kMarkAgentGone}}, &HostRoutes::RemoveHost);
  add("GET", "/join-tokens", "Lists the join tokens.", tokens,
      &HostRoutes::ListTokens);
  add("POST", "/join-tokens",
      "Creates a join token. The body is a JSON object with `role` (agent or "
      "master), and optionally `lifetime_seconds`.",
      tokens, &HostRoutes::CreateToken);
  add("DELETE", "/join-tokens/*",
      "Revokes the join token with this id. Its hosts stay.", tokens,
      &HostRoutes::RevokeToken);
}

void HostRoutes::ListHosts(const Request&, Responder responder) {
  const registry::RegistryState& state = context_.registry->state();
  const std::string masters = hosts::EndpointsText(authority_.Masters());
  auto agents = AgentsByHost(state);
  std::string body;
  json::JsonWriter writer(&body);
  writer.StartObject().Key("hosts").StartArray();
  for (const auto& [name, host] : state.hosts()) {
    if (host.has_removed()) continue;
    writer.StartObject().Key("name").String(name).Key("ip").String(host.ip());
    writer.Key("role").String(RoleName(HostRole(host.master())));
    writer.Key("joined").String(TimeText(host.joined()));
    json::WriteStrings(agents[name], writer.Key("agent_ids"));
    writer.Key("connected").Bool(table_.IsConnected(agents[name]));
    writer.Key("silent").Bool(
        std::ranges::any_of(agents[name], [this](const std::string& id) {
          const Agent* agent = context_.cluster.FindAgent(id);
          return agent != nullptr && agent->suspected;
        }));
    const auto report = table_.reports().find(name);
    const bool reported = report != table_.reports().end();
    writer.Key("knows_masters")
        .Bool(reported && report->second.masters == masters);
    json::WriteStrings(FormerAddresses(state, name), writer.Key("former_ips"));
    if (reported) {
      writer.Key("release").String(report->second.release);
      writer.Key("certificate_expires")
          .String(TimeText(MakeTime(report->second.certificate_expires)));
    }
    writer.EndObject();
  }
  writer.EndArray().EndObject();
  responder.Send(Response::Json(std::move(body)));
}

void HostRoutes::RemoveHost(const Request& request, Responder responder) {
  table_.Remove(LastSegment(request),
                [caller = std::make_shared<Responder>(std::move(responder))](
                    const absl::Status& outcome) {
                  caller->Send(outcome.ok() ? Response::Json("{}")
                                            : ErrorResponse(outcome));
                });
}

bool HostRoutes::HasExpired(const Token& token) const {
  return ToWallTime(token.expires()) <= context_.clock().WallNow();
}

void HostRoutes::ListTokens(const Request&, Responder responder) {
  std::string body;
  json::JsonWriter writer(&body);
  writer.StartObject().Key("tokens").StartArray();
  for (const auto& [id, token] : context_.registry->state().join_tokens()) {
    if (HasExpired(token)) continue;
    WriteJoinToken(token, writer.StartObject());
    writer.EndObject();
  }
  writer.EndArray().EndObject();
  responder.Send(Response::Json(std::move(body)));
}

absl::StatusOr<HostRoutes::Token> HostRoutes::Requested(
    const Request& request) const {
  const json::Value body = json::Parse(request.body).value_or(json::Value());
  const auto role = hosts::ParseRole(body["role"].AsString());
  const bool has_lifetime = body.members().contains("lifetime_seconds");
  if (!role.ok() || body.members().size() != (has_lifetime ? 2U : 1U)) {
    return absl::InvalidArgumentError(
        "The body must be a JSON object with 'role', which is 'agent' or "
        "'master', and no other key than 'lifetime_seconds'");
  }
  const std::chrono::seconds lifetime =
      has_lifetime ? std::chrono::seconds(body["lifetime_seconds"].AsInt())
                   : kDefaultLifetime;
  if (lifetime.count() < 1 || lifetime > kMaxLifetime) {
    return absl::InvalidArgumentError(absl::StrCat(
        "The lifetime must be a whole number of seconds, from 1 second to ",
        kMaxLifetime / std::chrono::days(1), " days"));
  }
  if (IsRotatingKeys(context_.registry->state())) {
    return absl::FailedPreconditionError(
        "No host can join while the cluster's keys are being replaced; `mesos "
        "keys` shows the progress");
  }
  const size_t valid = std::ranges::count_if(
      context_.registry->state().join_tokens(),
      [this](const auto& each) { return !HasExpired(each.second); });
  if (valid + pending_tokens_.size() >= kMaxTokens) {
    return absl::FailedPreconditionError(
        absl::StrCat("A cluster may have ", kMaxTokens,
                     " join tokens, and each admits any number of hosts; "
                     "revoke some with `mesos hosts revoke`"));
  }
  Token token;
  token.set_master(*role == hosts::Role::kMaster);
  token.set_creator(*request.principal);
  *token.mutable_created() = MakeTime(context_.clock().WallNow());
  *token.mutable_expires() = MakeTime(context_.clock().WallNow() + lifetime);
  return token;
}

void HostRoutes::CreateToken(const Request& request, Responder responder) {
  const hosts::Authority& authority = authority_.shared().authority;
  const std::string key = TokenRequestKey(request);
  // The registry has only a hash, so each leader derives the secret again. It
  // depends on the time, so that no request brings a revoked token back.
  const auto derive = [&](const Token& token) {
    return hosts::HexHash(
               crypto::HmacSha256(
                   authority.key,
                   absl::StrCat("join token ", token.created().nanoseconds(),
                                " ", key)))
        .substr(0, 32);
  };
  const auto answer = [&](const Token& token, const std::string& secret) {
    const hosts::JoinToken text{HostRole(token.master()),
                                hosts::HexHash(authority.certificate), secret,
                                authority_.Masters()};
    std::string body;
    json::JsonWriter writer(&body);
    WriteJoinToken(token, writer.StartObject());
    writer.Key("token").String(text.ToString()).EndObject();
    Response response = Response::Json(std::move(body));
    response.headers.Set("Cache-Control", "no-store");
    return response;
  };
  if (!key.empty()) {
    if (pending_tokens_.contains(key))
      return responder.Send(
          Response::Text(503, "This token is being stored; try again"));
    for (const auto& [id, known] : context_.registry->state().join_tokens()) {
      if (!HasExpired(known) && known.hash() == hosts::HexHash(derive(known)))
        return responder.Send(answer(known, derive(known)));
    }
  }
  absl::StatusOr<Token> token = Requested(request);
  if (!token.ok()) return responder.Send(ErrorResponse(token.status()));
  const std::string secret =
      key.empty() ? hosts::NewHexSecret(context_.environment.random())
                  : derive(*token);
  token->set_hash(hosts::HexHash(secret));
  token->set_id(hosts::JoinTokenId(secret));
  const Response response = answer(*token, secret);
  registry::Operation operation;
  *operation.mutable_add_join_token() = *std::move(token);
  const auto pending = pending_tokens_.insert(key);
  ApplyAndRespond(context_, std::move(operation), std::move(responder),
                  [this, pending, response](const absl::Status& outcome) {
                    pending_tokens_.erase(pending);
                    return outcome.ok() ? response : ErrorResponse(outcome);
                  });
}

void HostRoutes::RevokeToken(const Request& request, Responder responder) {
  const std::string id = LastSegment(request);
  if (!context_.registry->state().join_tokens().contains(id)) {
    return responder.Send(Response::Text(
        404, "No join token has this id; `mesos hosts tokens` shows the ids"));
  }
  registry::Operation operation;
  operation.set_revoke_join_token(id);
  ApplyAndRespond(context_, std::move(operation), std::move(responder),
                  [](const absl::Status& outcome) {
                    return outcome.ok() ? Response::Json("{}")
                                        : ErrorResponse(outcome);
                  });
}

}  // namespace quorate::master

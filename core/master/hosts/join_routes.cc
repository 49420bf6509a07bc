#include "core/master/hosts/join_routes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/coordination/registry/records.h"
#include "core/hosts/calls.h"
#include "core/hosts/settings/rollout.h"
#include "core/master/hosts/address_request.h"
#include "core/master/routing/confirmed_read.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/state/events.h"
#include "core/master/state/host_settings.h"
#include "io/transport/transport.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;
using json::Value;

constexpr size_t kMaxReleaseBytes = 32;

Response ObjectResponse(Value::Object object) {
  Response response = Response::Json(json::ToText(Value(std::move(object))));
  response.headers.Set("Cache-Control", "no-store");
  return response;
}

}  // namespace

Response JoiningIsOff() {
  return Response::Text(409,
                        "Hosts cannot join this cluster with a token, because "
                        "`mesos init` did not "
                        "found it: the master has no --join_files");
}

JoinRoutes::JoinRoutes(Context& context, Dispatch& dispatch,
                       const HostAuthority& authority, HostTable& table)
    : context_(context),
      authority_(authority),
      table_(table),
      keys_(context, dispatch, authority, table),
      recovery_(context, dispatch, authority),
      inquiry_(context, dispatch) {
  dispatch.AddRoute(
      {"GET", "/join/authority", Scope::kLocal,
       "The certificate of the cluster's authority, and this master's time."},
      std::bind_front(&JoinRoutes::DescribeAuthority, this));
  const auto add = [&](const char* path, const char* help, auto handle) {
    dispatch.AddRoute(
        {"POST", path, Scope::kLeader, help},
        [this, handle](Request request, Responder responder) {
          if (!authority_.enabled()) return responder.Send(JoiningIsOff());
          // A deposed leader may have missed a removal, a token or a master.
          ReadWhenConfirmed(
              context_, std::move(responder),
              [this, handle,
               request = std::move(request)](Responder confirmed) {
                const absl::StatusOr<Value> body = json::Parse(request.body);
                if (!body.ok() || !body->is_object()) {
                  return confirmed.Send(
                      Response::Text(400, "The body must be a JSON object"));
                }
                (this->*handle)(request, *body, std::move(confirmed));
              });
        });
  };
  add("/join/check",
      "For `mesos join`: checks a token, and connects to the caller's ports.",
      &JoinRoutes::Check);
  add("/join",
      "For `mesos join`: records a host, and returns its certificate and "
      "files.",
      &JoinRoutes::Join);
  add("/join/renew",
      "For `mesos hosts renew`: returns the masters, and a new certificate.",
      &JoinRoutes::Renew);
}

// Only the recipient can decrypt the keys in a plan, so anyone may ask for it.
void JoinRoutes::DescribeAuthority(const Request& request,
                                   Responder responder) {
  if (!authority_.enabled()) return responder.Send(JoiningIsOff());
  const int64_t time =
      context_.clock().WallNow().time_since_epoch() / std::chrono::seconds(1);
  Value::Object answer = {
      {"certificate", Value(authority_.shared().authority.certificate)},
      {"time", Value(time)}};
  auto query = request.query;
  if (int64_t version = 0; absl::SimpleAtoi(query["key_version"], &version)) {
    AddKeyPlan(context_.registry->state(), query["recipient"], version, answer);
    if (const auto generation = authority_.Generation())
      answer["generation"] = Value(int64_t{*generation});
  }
  responder.Send(ObjectResponse(std::move(answer)));
}

const JoinRoutes::Token* JoinRoutes::FindToken(const Request& request,
                                               const Value& body,
                                               Responder& responder) {
  const absl::string_view secret = body["secret"].AsString();
  const auto& tokens = context_.registry->state().join_tokens();
  const auto found = tokens.find(hosts::JoinTokenId(secret));
  std::string problem = "is wrong, was revoked, or has expired";
  if (found != tokens.end() && found->second.hash() == hosts::HexHash(secret) &&
      body["role"].AsString() == RoleName(HostRole(found->second.master()))) {
    const Token& token = found->second;
    if (context_.clock().WallNow() < ToWallTime(token.expires())) return &token;
    problem = "expired at " + TimeText(token.expires());
  }
  responder.Send(context_.security->guard().Deny(
      request,
      absl::StrCat("The join token ", problem,
                   "; make a new one with `mesos hosts token` on a master")));
  return nullptr;
}

// Only the caller's own address is dialed, so a token scans no other host.
void JoinRoutes::Check(const Request& request, const Value& body,
                       Responder responder) {
  if (FindToken(request, body, responder) == nullptr) return;
  const Value::Array& ports = body["ports"].items();
  const auto is_port = [](const Value& port) {
    return port.AsInt() >= 1 && port.AsInt() <= 65535;
  };
  if (!body["ports"].is_array() || ports.size() > kMaxPorts ||
      !std::ranges::all_of(ports, is_port)) {
    return responder.Send(
        Response::Text(400, absl::StrCat("'ports' must list at most ",
                                         kMaxPorts, " port numbers")));
  }
  if (checks_.size() == kMaxChecks) {
    return responder.Send(
        Response::Text(503, "Too many hosts are being checked; try again"));
  }
  const auto check = checks_.insert(
      checks_.end(), {std::move(responder), request.peer.ip, ports.size()});
  for (const Value& number : ports) {
    const auto port = static_cast<uint16_t>(number.AsInt());
    check->connectors.push_back(
        io::WithoutTls(context_.environment.network())
            .Connect({check->ip, port}, std::chrono::seconds(3),
                     [this, check, port](const auto& connection) {
                       if (!connection.ok()) check->blocked.insert(port);
                       --check->unanswered;
                       AnswerIfDone(check);
                     }));
  }
  AnswerIfDone(check);
}

void JoinRoutes::AnswerIfDone(std::list<PortCheck>::iterator check) {
  if (check->unanswered > 0) return;
  Value::Array blocked;
  for (const int64_t port : check->blocked) blocked.emplace_back(port);
  const registry::RegistryState& state = context_.registry->state();
  const bool connected =
      std::ranges::any_of(AgentsByHost(state), [&](const auto& host) {
        return state.hosts().at(host.first).ip() == check->ip &&
               table_.IsConnected(host.second);
      });
  const auto& flags = context_.options.flags;
  const auto network = flags.find("cluster_network");
  check->responder.Send(ObjectResponse(
      {{"agent_connected", Value(connected)},
       {"cluster_network",
        Value(network == flags.end() ? "" : network->second)},
       {"address", Value(check->ip)},
       {"settings",
        Value(settings::ValuesText(registry::StoredSettings(state)))},
       {"leader", Value(context_.options.advertise.ip)},
       {"blocked_ports", Value(std::move(blocked))}}));
  checks_.erase(check);
}

void JoinRoutes::Join(const Request& request, const Value& body,
                      Responder responder) {
  const Token* token = FindToken(request, body, responder);
  if (token == nullptr) return;
  const auto enrollment = client::Decode<hosts::Enrollment>(body["host"]);
  const absl::Status valid =
      enrollment.ok() ? enrollment->Check() : enrollment.status();
  if (!valid.ok()) return responder.Send(Response::Text(400, valid.message()));
  // Every loopback address is this machine's, whichever the caller dials from.
  if (enrollment->ip != request.peer.ip &&
      !(enrollment->ip.starts_with("127.") &&
        request.peer.ip.starts_with("127."))) {
    return responder.Send(Response::Text(
        409, absl::StrCat("This host calls from ", request.peer.ip,
                          ", and can join only with that address")));
  }
  const hosts::Role role = HostRole(token->master());
  const HostRecord host = table_.RecordFor(*enrollment, token->master());
  if (auto refusal = context_.security->guard().Authorize(
          request,
          {.action = "JOIN_HOST",
           .object = absl::StrCat(host.name(), " ", host.ip()),
           .changes = true,
           .details = {{"role", RoleName(role)}, {"token", token->id()}}},
          responder)) {
    return responder.Send(*std::move(refusal));
  }
  const auto certificate = authority_.Certify(host, context_.clock().WallNow());
  if (!certificate.ok())
    return responder.Send(ErrorResponse(certificate.status()));
  table_.Admit(
      host, token->id(),
      [this, role, certificate = *certificate,
       caller = std::make_shared<Responder>(std::move(responder))](
          const absl::Status& outcome) {
        if (!outcome.ok()) return caller->Send(ErrorResponse(outcome));
        caller->Send(ObjectResponse(
            {{"certificate", Value(certificate)},
             {"masters", Value(hosts::EndpointsText(authority_.Masters()))},
             {"files", hosts::EncodeFiles(authority_.shared().For(role))}}));
      });
}

void JoinRoutes::Renew(const Request& request, const Value& body,
                       Responder responder) {
  const auto& all = context_.registry->state().hosts();
  const std::string hash = hosts::HexHash(body["password"].AsString());
  auto found = all.find(std::string(body["name"].AsString()));
  // A removed host whose name was reused is on record under its address.
  if (found == all.end() || found->second.password_hash() != hash)
    found = all.find(request.peer.ip);
  if (found == all.end() || found->second.password_hash() != hash) {
    return responder.Send(context_.security->guard().Deny(
        request,
        "The masters do not know this host; run `mesos join` on it again"));
  }
  const HostRecord& host = found->second;
  if (host.has_removed()) {
    return responder.Send(Response::Text(
        410, absl::StrCat("This host was removed from the cluster at ",
                          TimeText(host.removed()),
                          "; it needs a new token to join again")));
  }
  if (body["new_address"].is_string()) {
    return AnswerAddressRequest(
        authority_, table_,
        {host, std::string(body["new_address"].AsString()), request.peer.ip,
         context_.clock().WallNow()},
        std::move(responder));
  }
  const std::string masters = hosts::EndpointsText(authority_.Masters());
  // io::WallTime ends in 2262.
  const std::chrono::seconds expires(std::clamp<int64_t>(
      body["certificate_expires"].AsInt(), 0, 9'000'000'000));
  table_.reports()[host.name()] = {
      body["masters"].AsString() == masters ? masters : "",
      io::WallTime(expires),
      std::string(body["release"].AsString().substr(0, kMaxReleaseBytes))};
  Value::Object answer = {
      {"masters", Value(masters)},
      {"pause_seconds",
       Value(static_cast<int64_t>(all.size() / kRenewalsPerSecond))}};
  keys_.OnRenewal(host, body, answer);
  recovery_.OnRenewal(answer);
  if (on_renewal) on_renewal(host, body, answer);
  if (body["wants_certificate"].AsBool()) {
    const auto certificate =
        authority_.Certify(host, context_.clock().WallNow());
    if (!certificate.ok())
      return responder.Send(ErrorResponse(certificate.status()));
    answer["certificate"] = Value(*certificate);
  }
  const bool tells_of_recovery = answer.contains("former_masters");
  Response response = ObjectResponse(std::move(answer));
  if (tells_of_recovery || !MayHoldAnswers() ||
      body["known_answer"].AsString() != hosts::HexHash(response.body))
    return responder.Send(std::move(response));
  Hold(host.name(), std::move(response), std::move(responder));
}

// Otherwise an answer can change without a write to the registry. With several
// masters, the hosts must also keep looking for a recovery that this master
// knows nothing of.
bool JoinRoutes::MayHoldAnswers() const {
  const registry::RegistryState& state = context_.registry->state();
  const settings::Stored rollout =
      registry::ReadRecord<settings::Stored>(state, registry::kSettingsRecord)
          .value_or(settings::Stored());
  const auto is_master = [](const auto& each) {
    return each.second.master() && !each.second.has_removed();
  };
  return state.hosts().size() <= kRenewalsPerSecond &&
         std::ranges::count_if(state.hosts(), is_master) == 1 &&
         authority_.Masters().size() == 1 && !IsRotatingKeys(state) &&
         !rollout.has_turn() && settings::RunningChange(rollout) == nullptr;
}

void JoinRoutes::Hold(const std::string& host, Response response,
                      Responder responder) {
  Release(host);
  held_.emplace(host, HeldAnswer{std::move(responder), std::move(response),
                                 context_.clock().RunAfter(
                                     hosts::kMaxRenewalHold,
                                     [this, host] { Release(host); })});
}

void JoinRoutes::Release(const std::string& host) {
  if (auto held = held_.extract(host))
    held.mapped().responder.Send(std::move(held.mapped().response));
}

void JoinRoutes::OnRegistryChanged() {
  keys_.TickSoon();
  while (!held_.empty()) Release(held_.begin()->first);
}

}  // namespace quorate::master

#include "core/master/accounts/registry_routes.h"

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/flags/text.h"
#include "core/master/accounts/account_lists.h"
#include "core/master/accounts/requests.h"
#include "core/master/routing/change_log.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/secrets/deleted.h"
#include "core/master/secrets/keyring.h"
#include "core/master/secrets/registry_logins.h"
#include "core/master/state/events.h"
#include "core/protocol/client/causes.h"
#include "core/security/auth/secret_name.h"
#include "core/security/auth/strict_json.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/caller.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

constexpr size_t kMaxRegistriesPerOwner = 20;
constexpr size_t kMaxRegistryNameBytes = 255;
// Some registries take a JSON key file as the password.
constexpr size_t kMaxRegistryPasswordBytes = 16 << 10;

// Fails if the registry refuses at once. Otherwise the outcome of a later write
// covers this one.
absl::Status ApplyAhead(Context& context, registry::Operation operation) {
  const auto outcome = std::make_shared<absl::Status>();
  context.registry->Apply(
      std::move(operation),
      [outcome](const absl::Status& status) { *outcome = status; });
  return RegistryWriter::IsDurable(*outcome) ? absl::OkStatus() : *outcome;
}

absl::StatusOr<std::string> RegistryHostOf(const std::string& given) {
  std::string host = absl::AsciiStrToLower(given);
  if (host == "index.docker.io" || host == "registry-1.docker.io")
    return "docker.io";
  if (host.size() <= kMaxRegistryNameBytes &&
      host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-:") ==
          host.npos &&
      (host.find_first_of(".:") != host.npos || host == "localhost") &&
      absl::ascii_isalnum(host.front()) && absl::ascii_isalnum(host.back())) {
    return host;
  }
  return absl::InvalidArgumentError(
      "A registry is the HOST[:PORT] with which the names of its images begin, "
      "such as registry.example.com, or docker.io for Docker Hub");
}

absl::Status SealLogin(Context& context, const AccountRequest& request,
                       Keyring::Secret& secret) {
  RETURN_IF_ERROR(
      auth::CheckKeys(request.body, {"username", "password"}, "the body"));
  const absl::string_view user = request.body["username"].AsString();
  const absl::string_view password = request.body["password"].AsString();
  if (user.empty() || user.size() > kMaxRegistryNameBytes ||
      absl::StrContains(user, ':') || flags::Printable(user) != user ||
      password.empty() || password.size() > kMaxRegistryPasswordBytes) {
    return absl::InvalidArgumentError(
        "A registry login needs a username of 1 to 255 bytes without ':', and "
        "a password of 1 byte to 16 KiB");
  }
  // A master with the wrong key must not add what the others cannot read.
  for (const auto& [name, other] : context.registry->state().secrets()) {
    if (!IsDeletedSecret(name))
      RETURN_IF_ERROR(context.keyring->CheckReadable(other));
  }
  secret.set_updater(request.caller);
  *secret.mutable_updated() = MakeTime(context.clock().WallNow());
  return context.keyring->Seal(json::ToText(request.body),
                               context.environment.random(), secret);
}

absl::Status LoginNotStored(const absl::Status& cause) {
  const std::string message =
      absl::StrCat("The login was not stored: ", cause.message(),
                   "; correct that, or store it unchecked with --no-check");
  return client::Because(client::CausesOf(cause), {cause.code(), message});
}

void RecordAndAnswer(Context& context, AccountRequest& request,
                     const std::string& host, const std::string& message) {
  const bool deletes = request.http.method == "DELETE";
  registry::Operation event;
  RecordChange(context,
               {"registry:" + host,
                deletes ? history::kind::kDeleted : history::kind::kChanged,
                message, request.caller},
               event);
  ApplyAndRespond(context, std::move(event), std::move(request.responder),
                  [message](const absl::Status& outcome) {
                    return outcome.ok() ? ChangeResponse(message)
                                        : ErrorResponse(outcome);
                  });
}

// Makes all other checks first, and again once the registry has answered.
// `checks` is null from then on.
absl::Status ChangeRegistryLogin(Context& context, LoginChecks* checks,
                                 AccountRequest& request) {
  const std::string team = request.Parameter("team");
  if (RightOfCaller(context, request.http, team) < rights::Right::kDeploy) {
    return rights::NotAuthorized(
        "a registry login of the cluster needs an administrator, and one for "
        "--team=TEAM needs the right deploy in that team");
  }
  const absl::StatusOr<std::string> host = RegistryHostOf(request.name);
  RETURN_IF_ERROR(host.status());
  const auto stored = RegistryLoginsOf(context.registry->state(), team);
  const std::string name =
      absl::StrCat(auth::kRegistryLoginPrefix, team, "/", *host);
  const bool deletes = request.http.method == "DELETE";
  registry::Operation write;
  if (deletes) {
    if (!stored.contains(*host))
      return absl::NotFoundError("No such login; see `mesos registry list`");
    write.set_delete_secret(name);
  } else if (!team.empty() &&
             context.accounts->rights()["teams"][team].is_null()) {
    return absl::NotFoundError("No such team; see `mesos team list`");
  } else if (stored.size() - stored.count(*host) >= kMaxRegistriesPerOwner) {
    return absl::FailedPreconditionError(absl::StrCat(
        "The cluster and each team may have ", kMaxRegistriesPerOwner,
        " registry logins; remove one with `mesos registry logout`"));
  } else {
    Keyring::Secret& secret = *write.mutable_put_secret()->mutable_secret();
    secret.set_name(name);
    RETURN_IF_ERROR(SealLogin(context, request, secret));
  }
  const bool unchecked = request.Parameter("check") == "false";
  if (!deletes && !unchecked && checks != nullptr) {
    checks->Check(
        *host, request.body,
        [&context,
         kept = request.shared_from_this()](const absl::Status& status) {
          kept->RefuseIfError(status.ok()
                                  ? ChangeRegistryLogin(context, nullptr, *kept)
                                  : LoginNotStored(status));
        });
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(ApplyAhead(context, std::move(write)));
  const std::string message =
      absl::StrCat(deletes ? "removed" : "stored", " the login of the ",
                   team.empty() ? "cluster" : "team " + team, " for ", *host,
                   unchecked && !deletes ? " without a check" : "");
  RecordAndAnswer(context, request, *host, message);
  return absl::OkStatus();
}

absl::Status ListRegistryLogins(Context& context, AccountRequest& request) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("registries").StartArray();
  for (const auto& [name, secret] : context.registry->state().secrets()) {
    absl::string_view rest = name;
    if (!absl::ConsumePrefix(&rest, auth::kRegistryLoginPrefix)) continue;
    const std::pair<std::string, std::string> parts = absl::StrSplit(rest, '/');
    if (RightOfCaller(context, request.http, parts.first) <
        rights::Right::kRead)
      continue;
    const json::Value login =
        OpenRegistryLogin(*context.keyring, secret).value_or(json::Value());
    out.StartObject().Key("registry").String(parts.second);
    out.Key("team").String(parts.first);
    out.Key("username").String(login["username"].AsString("(unreadable)"));
    out.Key("updated").String(TimeText(secret.updated()));
    out.Key("updater").String(secret.updater()).EndObject();
  }
  out.EndArray().EndObject();
  request.responder.Send(http::Response::Json(std::move(text)));
  return absl::OkStatus();
}

}  // namespace

void AddRegistryRoutes(Dispatch& dispatch, Context& context,
                       LoginChecks& checks) {
  const auto add = [&](const char* method, const char* path, const char* help,
                       auto handle) {
    AddAccountRoute(dispatch, context, {method, path, Scope::kLeader, help},
                    handle);
  };
  const auto change =
      std::bind_front(ChangeRegistryLogin, std::ref(context), &checks);
  add("GET", "/ui/registries", "Lists the registry logins, without passwords.",
      std::bind_front(ListRegistryLogins, std::ref(context)));
  add("PUT", "/ui/registries/*",
      "Stores the login for this registry, for the cluster or for ?team=. The "
      "body is a JSON object with `username` and `password`. An agent first "
      "logs in with them, unless check=false.",
      change);
  add("DELETE", "/ui/registries/*",
      "Removes the login of the cluster or of ?team= for this registry.",
      change);
}

absl::Status EraseRegistryLogins(Context& context, const std::string& team) {
  for (const auto& [host, secret] :
       RegistryLoginsOf(context.registry->state(), team)) {
    registry::Operation write;
    write.set_delete_secret(secret->name());
    RETURN_IF_ERROR(ApplyAhead(context, std::move(write)));
  }
  return absl::OkStatus();
}

}  // namespace quorate::master

#include "core/master/accounts/account_routes.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/password.h"
#include "core/coordination/registry/records.h"
#include "core/flags/text.h"
#include "core/master/accounts/account_lists.h"
#include "core/master/accounts/registry_routes.h"
#include "core/master/auth/token_publisher.h"
#include "core/master/routing/change_log.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/secrets/deleted.h"
#include "core/protocol/client/codes.h"
#include "core/security/auth/strict_json.h"
#include "core/security/rights/accounts/merge.h"
#include "core/security/rights/caller.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

absl::Status RequireAdministrator(const Context& context,
                                  const AccountRequest& request) {
  if (RightOfCaller(context, request.http) == rights::Right::kAdminister)
    return absl::OkStatus();
  return rights::NotAuthorized(
      "only an administrator of the cluster changes users and teams");
}

// A team named "backups" would otherwise read the password of the backups.
absl::Status CheckNoSecretsAreTaken(const registry::RegistryState& state,
                                    const std::string& team) {
  for (const auto& [name, secret] : state.secrets()) {
    if (!name.starts_with(team + "/") && !name.starts_with(team + "-"))
      continue;
    return client::WithCodes(
        absl::FailedPreconditionError(absl::StrCat(
            "The new team would get the existing secret ",
            NameBeforeDeletion(name),
            "; choose another name, or confirm that by adding secrets+=",
            team)),
        {"takes-secrets"});
  }
  return absl::OkStatus();
}

bool ChangesOwnPassword(const AccountRequest& request) {
  return request.name == request.caller && request.http.method == "PUT" &&
         request.body["right"].is_null() && request.body["teams"].is_null();
}

absl::Status CheckPasswordKeys(const json::Value& body) {
  const json::Value& chosen = body["password"];
  const json::Value& generate = body["generate_password"];
  if ((!generate.is_null() && !generate.is_bool()) ||
      (generate.AsBool() && !chosen.is_null())) {
    return absl::InvalidArgumentError(
        "Give either `password`, or true in `generate_password`");
  }
  if (chosen.is_null()) return absl::OkStatus();
  const absl::string_view text = chosen.AsString();
  // The commands must be able to read it back.
  const auto parsed = auth::ParseSecret("user", text);
  if (text.size() >= AccountRoutes::kMinPasswordBytes && parsed.ok() &&
      parsed->secret == text && flags::Printable(text) == text) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "A password is one line of ", AccountRoutes::kMinPasswordBytes, " to ",
      auth::kMaxSecretBytes, " bytes, without a blank at an end"));
}

std::string StoredPassword(const rights::Accounts& accounts,
                           const std::string& name) {
  const rights::StoredUser* user = rights::FindNamed(accounts.users(), name);
  return user == nullptr ? "" : user->password().SerializeAsString();
}

// Says which tokens a change of the user unexpectedly ends or leaves valid.
std::string NoteOnTokens(const registry::RegistryState& state,
                         const std::string& name, bool removes) {
  const auto count = std::ranges::count_if(state.tokens(), [&](const auto& it) {
    const registry::Registry::Token& token = it.second;
    return removes ? token.creator() == name && token.principal() != name
                   : token.principal() == name &&
                         token.description() != auth::kSessionDescription;
  });
  if (count == 0) return "";
  return removes ? absl::StrCat(
                       "; also revoked the tokens that it made for "
                       "other users (",
                       count, ")")
                 : "; the tokens of this user stay valid (see `mesos security "
                   "token list`)";
}

}  // namespace

// What a change of a user computes, which may be too slow for the event loop.
struct AccountRoutes::PasswordWork {
  void Run() {
    is_authorized = !current || logins.AcceptsSlowly(*current);
    if (!is_authorized || text.empty()) return;
    // Nobody can guess a generated one, so more iterations would add nothing.
    password.emplace().add_hashes(crypto::VerifierText(
        crypto::MakeVerifier(text, salt,
                             is_generated ? crypto::kDefaultIterations
                                          : crypto::kPasswordIterations)));
    if (is_generated) password->set_generated(true);
  }

  // The caller must know this password, which is checked against `logins`.
  std::optional<crypto::Credential> current;
  auth::CredentialStore logins;
  std::string replaced;  // The StoredPassword before the work.
  std::string text;      // The new password, or empty.
  std::string salt;
  bool is_generated = false;

  bool is_authorized = false;
  std::optional<AccountEdit::Password> password;
};

AccountRoutes::AccountRoutes(Context& context, Dispatch& dispatch,
                             Agents& agents, RegistryAccounts& accounts)
    : context_(context), accounts_(accounts), login_checks_(context, agents) {
  const auto add = [&](const char* method, const char* path, const char* help,
                       auto handle) {
    AddAccountRoute(dispatch, context, {method, path, Scope::kLeader, help},
                    handle);
  };
  const auto list = [&context](auto json) {
    return [&context, json](AccountRequest& request) {
      request.responder.Send(http::Response::Json(json(context, request.http)));
      return absl::OkStatus();
    };
  };
  const auto user = std::bind_front(&AccountRoutes::ChangeUser, this);
  const auto team = std::bind_front(&AccountRoutes::ChangeTeam, this);
  add("GET", "/ui/users", "Lists the users.", list(UsersJson));
  add("POST", "/ui/users/*",
      "Adds a user. The body is a JSON object with `password` or "
      "`generate_password`, `right`, and `teams`, which maps teams to rights.",
      user);
  add("PUT", "/ui/users/*",
      "Changes a user, with the keys of POST. Users who change their own "
      "password with a token add `current_password`.",
      user);
  add("DELETE", "/ui/users/*",
      "Removes a user. With `revert=true`, the files decide again.", user);
  add("GET", "/ui/teams", "Lists the teams.", list(TeamsJson));
  add("POST", "/ui/teams/*",
      "Adds a team. The body has keys of a team in --rights, which replace the "
      "defaults. `KEY+` and `KEY-` add and remove entries.",
      team);
  add("PUT", "/ui/teams/*", "Changes a team, with the keys of POST.", team);
  add("DELETE", "/ui/teams/*",
      "Removes a team. With `revert=true`, the files decide again.", team);
  dispatch.AddRoute(
      {"GET", auth::kSessionPath, Scope::kLocal,
       "The caller's name, right and teams. With `may`, also what the ACLs "
       "allow."},
      [&context](const http::Request& request, http::Responder responder) {
        responder.Send(http::Response::Json(SessionJson(context, request)));
      });
  AddRegistryRoutes(dispatch, context, login_checks_);
}

void AccountRoutes::Start() {
  latest_ = ReadAccounts(context_.registry->state());
  accounts_.Refresh();
  if (!context_.security->config().credentials) return;
  Sweep();
}

void AccountRoutes::SweepSoon() {
  if (!context_.security->config().credentials) return;
  if (std::exchange(sweep_due_, true)) return;
  sweep_ = context_.clock().RunAfter(std::chrono::seconds(1), [this] {
    sweep_due_ = false;
    accounts_.Refresh();
    Sweep();
  });
}

// Revokes the tokens of a login that has left the file, and those that were on
// their way to the registry when their user was removed.
void AccountRoutes::Sweep() {
  const auth::CredentialStore& logins =
      context_.security->settings().credentials();
  const absl::Status revoked = RevokeTokens([&](const Token& token) {
    const std::string& name = token.principal();
    const auto* creator = rights::FindNamed(latest_.users(), token.creator());
    return (creator != nullptr && creator->removed()) ||
           (!logins.Has(name) &&
            (std::ranges::binary_search(swept_logins_, name) ||
             rights::FindNamed(latest_.users(), name) != nullptr));
  });
  if (!revoked.ok()) return SweepSoon();
  swept_logins_ = logins.Names();
}

absl::Status AccountRoutes::RevokeTokens(
    const std::function<bool(const Token&)>& ends) {
  std::vector<registry::Operation> operations;
  for (const auto& [id, token] : context_.registry->state().tokens()) {
    if (ends(token)) operations.emplace_back().set_revoke_token(id);
  }
  const auto refusal = std::make_shared<absl::Status>();
  for (const registry::Operation& operation : operations) {
    context_.registry->Apply(
        operation, [this, refusal, is_last = &operation == &operations.back()](
                       const absl::Status& outcome) {
          if (!RegistryWriter::IsDurable(outcome))
            return refusal->Update(outcome);
          if (is_last) context_.tokens->Publish();
        });
  }
  return *refusal;
}

AccountEdit AccountRoutes::NewEdit() const {
  return {latest_, context_.security->settings().credentials_of_file(),
          context_.accounts->rights_of_file()};
}

absl::Status AccountRoutes::ChangeUser(AccountRequest& request) {
  const json::Value& body = request.body;
  RETURN_IF_ERROR(auth::CheckKeys(
      body,
      {"password", "generate_password", "current_password", "right", "teams"},
      "the body"));
  const absl::Status administers = RequireAdministrator(context_, request);
  if (!ChangesOwnPassword(request)) RETURN_IF_ERROR(administers);
  if (IsServiceLogin(context_, request.name)) {
    return absl::FailedPreconditionError(
        absl::StrCat("The cluster's own programs log in as '", request.name,
                     "' with a secret from their files; name another user"));
  }
  RETURN_IF_ERROR(CheckPasswordKeys(body));
  const auto work = std::make_shared<PasswordWork>();
  // A stolen token must not lead to a password, which would outlive it.
  if (ChangesOwnPassword(request) &&
      (!body["current_password"].is_null() ||
       (auth::AccessTokenOf(request.http) && !administers.ok()))) {
    work->current = {request.caller,
                     std::string(body["current_password"].AsString())};
    auth::CredentialStore logins = context_.security->settings().credentials();
    work->logins.Set(request.caller, logins.Verifiers(request.caller));
  }
  io::Random& random = context_.environment.random();
  work->replaced = StoredPassword(latest_, request.name);
  work->is_generated = body["generate_password"].AsBool();
  work->text = work->is_generated ? absl::BytesToHexString(random.UuidBytes())
                                  : std::string(body["password"].AsString());
  if (!work->text.empty()) work->salt = random.UuidBytes();
  if (!work->current && body["password"].is_null()) {
    work->Run();
    return StoreUser(request, *work);
  }
  // The users cannot keep an administrator from resetting a password.
  if (hashing_ >= (administers.ok() ? kMaxHashing : kMaxHashing / 2)) {
    return absl::UnavailableError(
        "Too many passwords are being changed; try again in a second");
  }
  ++hashing_;
  if (hashes_ == nullptr) hashes_ = context_.environment.NewWorkQueue("hashes");
  hashes_->Run([work] { work->Run(); },
               [this, work, kept = request.shared_from_this()] {
                 --hashing_;
                 kept->RefuseIfError(StoreUser(*kept, *work));
               });
  return absl::OkStatus();
}

// Other changes may have been made since ChangeUser.
absl::Status AccountRoutes::StoreUser(AccountRequest& request,
                                      const PasswordWork& work) {
  const std::string& name = request.name;
  if (!ChangesOwnPassword(request)) {
    RETURN_IF_ERROR(RequireAdministrator(context_, request));
  } else if (!work.is_authorized ||
             work.replaced != StoredPassword(latest_, name)) {
    return rights::NotAuthorized(
        "the current password is wrong or missing; `mesos user passwd` without "
        "a name asks for it, and an administrator can reset it");
  }
  AccountEdit edit = NewEdit();
  const bool existed = edit.HasUser(name);
  const bool deletes = request.http.method == "DELETE";
  RETURN_IF_ERROR(
      deletes ? edit.RemoveUser(name, request.Parameter("revert") == "true")
              : edit.SetUser(name, request.http.method == "POST", request.body,
                             work.password));
  RETURN_IF_ERROR(edit.Finish());
  const bool stays = existed && edit.HasUser(name);
  const bool ends_sessions = deletes || work.password.has_value();
  std::string message = absl::StrCat("user ", name, ": ", edit.Summary());
  if (existed && ends_sessions)
    message += NoteOnTokens(context_.registry->state(), name, !stays);
  // An administrator knows the tokens that it has made for others.
  RETURN_IF_ERROR(RevokeTokens([&](const Token& token) {
    if (!stays) return token.principal() == name || token.creator() == name;
    return ends_sessions && token.principal() == name &&
           token.description() == auth::kSessionDescription;
  }));
  Store(request, "user:" + name, edit,
        ChangeResponse(message, work.is_generated ? work.text : ""));
  return absl::OkStatus();
}

absl::Status AccountRoutes::ChangeTeam(AccountRequest& request) {
  const std::string& name = request.name;
  RETURN_IF_ERROR(RequireAdministrator(context_, request));
  AccountEdit edit = NewEdit();
  const bool creates = request.http.method == "POST";
  RETURN_IF_ERROR(
      request.http.method == "DELETE"
          ? edit.RemoveTeam(name, request.Parameter("revert") == "true")
          : edit.SetTeam(name, creates, request.body));
  RETURN_IF_ERROR(edit.Finish());
  if (creates && request.body["secrets"].is_null() &&
      request.body["secrets+"].is_null())
    RETURN_IF_ERROR(CheckNoSecretsAreTaken(context_.registry->state(), name));
  const bool is_gone = edit.Team(name).is_null();
  if (creates || is_gone) RETURN_IF_ERROR(EraseRegistryLogins(context_, name));
  Store(request, "team:" + name, edit,
        ChangeResponse(absl::StrCat(
            "team ", name, ": ", edit.Summary(),
            is_gone ? " with its registry logins; its apps, jobs, volumes and "
                      "secrets stay"
                    : "")));
  return absl::OkStatus();
}

void AccountRoutes::Store(AccountRequest& request, const std::string& subject,
                          const AccountEdit& edit,
                          const http::Response& answer) {
  const std::string& method = request.http.method;
  const char* kind = method == "POST"  ? history::kind::kCreated
                     : method == "PUT" ? history::kind::kChanged
                                       : history::kind::kDeleted;
  registry::Operation write;
  registry::PutRecord(kAccountsKey, edit.accounts(), write);
  RecordChange(context_, {subject, kind, edit.Summary(), request.caller},
               write);
  ApplyAndRespond(
      context_, std::move(write),
      context_.tokens->WithHeadStart(std::move(request.responder)),
      [this, answer, earlier = std::exchange(latest_, edit.accounts())](
          const absl::Status& outcome) {
        if (!outcome.ok()) {
          latest_ = earlier;  // A refusal comes before any further edit.
          return ErrorResponse(outcome);
        }
        accounts_.Refresh();
        context_.tokens->Publish();
        return answer;
      });
}

}  // namespace quorate::master

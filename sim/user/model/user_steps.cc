// The administrator changes the user dana, who logs in and makes tokens. Every
// server must then accept exactly her valid logins, and know her team.

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/protocol/client/causes.h"
#include "core/security/auth/access_token.h"
#include "sim/user/model/reports.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// All servers learn of a change within this time.
constexpr io::Duration kDelivery = 6s;

void CheckServer(Model& m, const Node& node, const io::Endpoint& server,
                 const std::string& path, io::Instant since) {
  const Account& dana = m.account;
  const auto expect = [&](const std::string& login, int status) {
    if (login.empty() || m.stack.faults.IsLost(node) ||
        !m.checks.IsCalmSince(since))
      return;
    m.client.set_authorization(login);
    const http::Response answer = m.client.Call(server, "GET", path);
    const bool has_wrong_team =
        status == 200 && dana.is_in_team &&
        *dana.is_in_team != absl::StrContains(answer.body, "\"ops\"");
    m.checks.WhenCalm("every server knows the logins", since,
                      answer.status == status && !has_wrong_team, node.name(),
                      " answers ", answer.status, " for ", status, ": ",
                      answer.body);
  };
  for (const std::string& login : {dana.password, dana.session, dana.token})
    expect(login, 200);
  for (const std::string& login : dana.ended) expect(login, 401);
}

// The audit checks the changes that the user does not wait for.
bool EndAccountStep(Model& m) {
  m.account.changed = m.now();
  if (m.checks.is_calm() && m.Chance(40)) CheckLogins(m);
  return true;
}

// A command that has failed may still take effect.
Exit ChangeAccount(Model& m, const std::string& line) {
  Exit exit = m.Run(line);
  if (m.is_authorized() && m.account.is_in_team.has_value())
    m.checks.Always("a user or a team that was added exists",
                    !exit.codes.contains(client::kNotFoundCode), exit.output);
  if (!exit.status.ok()) m.account.is_in_team.reset();
  return exit;
}

void EndLogins(Account& dana, bool surely,
               std::initializer_list<std::string*> logins) {
  for (std::string* login : logins) {
    if (surely && !login->empty()) dana.ended.push_back(*login);
    login->clear();
  }
  // The first is kept, since it is usually the password of the files.
  while (dana.ended.size() > 4) dana.ended.erase(dana.ended.begin() + 1);
}

bool SetPassword(Model& m) {
  Account& dana = m.account;
  Exit exit = ChangeAccount(
      m, dana.password.empty() ? "user add dana" : "user passwd dana");
  if (absl::StrContains(exit.output, "exists"))
    exit = ChangeAccount(m, "user passwd dana");
  const bool has_succeeded = exit.status.ok();
  if (m.is_authorized())
    EndLogins(dana, has_succeeded, {&dana.password, &dana.session});
  if (has_succeeded) {
    const std::string last = exit.output.substr(exit.output.rfind(' ') + 1);
    dana.password =
        crypto::BasicAuthorization({"dana", last.substr(0, last.find('\n'))});
  }
  return EndAccountStep(m);
}

bool RemoveUser(Model& m) {
  Account& dana = m.account;
  if (dana.password.empty()) return false;
  m.checks.Always("the last administrator stays",
                  !m.Try("user remove admin").status.ok());
  const bool is_removed = ChangeAccount(m, "user remove dana").status.ok();
  if (m.is_authorized())
    EndLogins(dana, is_removed, {&dana.password, &dana.session, &dana.token});
  if (is_removed) dana.is_in_team = false;
  return EndAccountStep(m);
}

bool ChangeTeam(Model& m) {
  Account& dana = m.account;
  if (dana.password.empty()) return false;
  const bool joins = dana.is_in_team != true;
  if (joins) {
    if (!m.Succeeds("team add ops") && !m.was_refused) dana.is_in_team.reset();
  }
  if (ChangeAccount(m, joins ? "user set dana --team=ops" : "team remove ops")
          .status.ok())
    dana.is_in_team = joins;
  return EndAccountStep(m);
}

bool LogInOrOut(Model& m) {
  Account& dana = m.account;
  if (dana.password.empty()) return false;
  if (dana.changed) CheckLogins(m);
  const bool logs_in = dana.session.empty();
  const io::Instant began = m.now();
  const std::string own = std::exchange(m.stack.mesos.login,
                                        logs_in ? dana.password : dana.session);
  const json::Value answer =
      m.Ask(auth::kSessionPath, logs_in ? "POST" : "DELETE");
  m.stack.mesos.login = own;
  m.checks.WhenCalm(
      "a user can log in and out", began - kDelivery,
      !answer.is_null() ||
          m.stack.faults.IsLost(*m.stack.product.marathon.instances()[0]));
  EndLogins(dana, !answer.is_null(), {&dana.session});
  // A session that a master has begun days in the past ends with that mistake.
  const bool has_right_clocks = std::ranges::all_of(
      m.stack.product.cluster.masters(), [&](const Host* each) {
        return m.checks.is_calm() ||
               m.stack.world.faults_of(each->name()).of(Fault::kClockJump) +
                       m.stack.world.faults_of(each->name())
                           .of(Fault::kClockOffset) ==
                   0;
      });
  if (logs_in && !answer.is_null() && has_right_clocks)
    dana.session = absl::StrCat("Bearer ", answer["token"].AsString());
  return EndAccountStep(m);
}

// Unlike a session, a token outlasts a new password.
bool MakeOrRevokeToken(Model& m) {
  Account& dana = m.account;
  if (dana.password.empty()) return false;
  if (dana.changed) CheckLogins(m);
  const bool makes = dana.token.empty();
  m.Note(makes ? "dana makes a token" : "dana revokes her token");
  const std::string own = std::exchange(m.stack.mesos.login, dana.password);
  const auto body = m.stack.mesos.Master(
      {.method = makes ? "POST" : "DELETE",
       .target = makes ? "/tokens" : "/tokens/" + dana.token_id},
      "");
  m.stack.mesos.login = own;
  EndLogins(dana, body.ok(), {&dana.token});
  if (makes && body.ok()) {
    const json::Value token = json::Parse(*body).value();
    dana.token = absl::StrCat("Bearer ", token["token"].AsString());
    dana.token_id = std::string(token["id"].AsString());
  }
  return EndAccountStep(m);
}

bool StoreRegistryLogin(Model& m) {
  m.stack.product.remote.passwords["logins.test"] = "right";
  const std::string line = "registry login --username=u logins.test";
  m.checks.Always("a wrong registry login is refused",
                  !m.Try(line, "wrong").status.ok());
  m.Run(line, "right");
  return true;
}

// A new team gets nothing outside its containers, under any fault.
bool Overreach(Model& m) {
  const char* const key =
      m.OneOf<const char*>({"pid: host", "network_mode: host",
                            "privileged: true", "cap_add: [SYS_ADMIN]"});
  m.Note(absl::StrCat("a new team deploys a service with ", key));
  m.stack.product.remote.images["registry.test/wide:1"].command = "true";
  m.stack.mesos.files["/blog/compose.yaml"] = absl::StrCat(
      "services: {wide: {image: 'registry.test/wide:1', ", key, "}}");
  m.checks.Always(
      "a new team gets no privileges",
      !m.stack.mesos.Run("deploy --detach /blog", {.user = "bea"}).status.ok(),
      key);
  return true;
}

bool ReadEvents(Model& m) {
  m.Note("the user reads the history");
  CheckHistory(m);
  return true;
}

}  // namespace

void CheckLogins(Model& m) {
  m.stack.world.RunFor(
      std::max<io::Duration>(*m.account.changed + kDelivery - m.now(), 0s));
  const io::Instant since = m.now();
  Product& product = m.stack.product;
  for (const MasterNode* master : product.cluster.masters())
    CheckServer(m, *master, master->address(), auth::kSessionPath, since);
  for (const auto* group : {&product.marathon, &product.chronos}) {
    for (const FrameworkHostNode* node : group->instances())
      CheckServer(m, *node, node->address(), "/quorate/rights", since);
  }
}

std::vector<Step> UserSteps() {
  return {{"step-password", 2, SetPassword},
          {"step-remove-user", 1, RemoveUser},
          {"step-team", 1, ChangeTeam},
          {"step-session", 2, LogInOrOut},
          {"step-token", 2, MakeOrRevokeToken},
          {"step-registry-login", 1, StoreRegistryLogin},
          {"step-overreach", 1, Overreach},
          {"step-events", 4, ReadEvents}};
}

}  // namespace quorate::sim::stack::model

// The administrator changes the user dana, who logs in and makes tokens. Every
// server must then accept exactly her valid logins, and know her team.

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/auth/access_token.h"
#include "core/auth/secret.h"
#include "sim/stack/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// All servers learn of a change within this time.
constexpr io::Duration kDelivery = 6s;

void CheckServer(Model& m, const Node& node, const io::Endpoint& server,
                 const std::string& path, io::Instant since) {
  const Account& dana = m.account;
  const auto expect = [&](const std::string& login, int status) {
    // A server that is down would only cost the time of the timeout.
    if (login.empty() || !node.running() || node.paused()) return;
    m.client.set_authorization(login);
    const http::Response answer = m.client.Call(server, "GET", path);
    const bool has_wrong_team =
        status == 200 && dana.is_in_team &&
        *dana.is_in_team != absl::StrContains(answer.body, "\"ops\"");
    if (m.stack.Breaks("every server knows the logins",
                       Path().Marathon().Chronos().Clocks().Program(node),
                       since, answer.status != status || has_wrong_team)) {
      m.Fail("a server is wrong about ", status == 200 ? "a valid" : "an ended",
             " login\n", node.name(), ": ", answer.status, " ", answer.body);
    }
  };
  for (const std::string& login : {dana.password, dana.session, dana.token})
    expect(login, 200);
  for (const std::string& login : dana.ended) expect(login, 401);
}

bool CheckLogins(Model& m) {
  const io::Instant began = m.now();
  m.stack.world.RunFor(kDelivery);
  Product& product = m.stack.product;
  for (const MasterNode* master : product.cluster.masters())
    CheckServer(m, *master, master->address(), auth::kSessionPath, began);
  for (const auto* group : {&product.marathon, &product.chronos}) {
    for (const FrameworkHostNode* node : group->instances())
      CheckServer(m, *node, node->address(), "/quorate/rights", began);
  }
  return true;
}

// A command that has failed may still take effect.
Exit ChangeAccount(Model& m, const std::string& line) {
  Exit exit = m.Run(line);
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
  const bool has_succeeded = m.Judge(exit, nullptr);
  if (m.is_authorized())
    EndLogins(dana, has_succeeded, {&dana.password, &dana.session});
  if (has_succeeded) {
    const std::string last = exit.output.substr(exit.output.rfind(' ') + 1);
    dana.password =
        auth::BasicAuthorization({"dana", last.substr(0, last.find('\n'))});
  }
  return CheckLogins(m);
}

bool RemoveUser(Model& m) {
  Account& dana = m.account;
  if (dana.password.empty()) return false;
  if (m.Run("user remove admin").status.ok())
    m.Fail("the last administrator was removed");
  const bool is_removed = ChangeAccount(m, "user remove dana").status.ok();
  if (m.is_authorized())
    EndLogins(dana, is_removed, {&dana.password, &dana.session, &dana.token});
  if (is_removed) dana.is_in_team = false;
  return CheckLogins(m);
}

bool ChangeTeam(Model& m) {
  Account& dana = m.account;
  if (dana.password.empty()) return false;
  const bool joins = dana.is_in_team != true;
  if (joins) m.Run("team add ops");  // It may exist.
  if (ChangeAccount(m, joins ? "user set dana --team=ops" : "team remove ops")
          .status.ok())
    dana.is_in_team = joins;
  return CheckLogins(m);
}

bool LogInOrOut(Model& m) {
  Account& dana = m.account;
  if (dana.password.empty()) return false;
  const bool logs_in = dana.session.empty();
  const io::Instant began = m.now();
  const std::string own = std::exchange(m.stack.mesos.login,
                                        logs_in ? dana.password : dana.session);
  const json::Value answer =
      m.Ask(auth::kSessionPath, logs_in ? "POST" : "DELETE");
  m.stack.mesos.login = own;
  if (m.stack.Breaks("a user can log in and out", Path::Command().Clocks(),
                     began - kDelivery, answer.is_null()))
    m.Fail("a user cannot log in or out");
  EndLogins(dana, !answer.is_null(), {&dana.session});
  if (logs_in && !answer.is_null())
    dana.session = absl::StrCat("Bearer ", answer["token"].AsString());
  return CheckLogins(m);
}

// Unlike a session, a token outlasts a new password.
bool MakeOrRevokeToken(Model& m) {
  Account& dana = m.account;
  if (dana.password.empty()) return false;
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
  return CheckLogins(m);
}

bool StoreRegistryLogin(Model& m) {
  m.stack.product.remote.passwords["logins.test"] = "right";
  const std::string line = "registry login --username=u logins.test";
  if (m.Run(line, "wrong").status.ok())
    m.Fail("a wrong registry login was stored");
  m.Succeeds(line, m.stack.drained ? "a host is drained" : nullptr, "right");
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
  if (m.stack.mesos.Run("deploy --detach /blog", {.user = "bea"}).status.ok())
    m.Fail("a new team has deployed a privileged service\n", key);
  return true;
}

bool ReadEvents(Model& m) {
  m.Note("the user reads the history");
  m.CheckHistory();
  return true;
}

}  // namespace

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

// Marathon after the loss of its framework, of a role, or of a volume's
// directory.

#include <memory>
#include <string>
#include <vector>

#include "core/security/auth/config.h"
#include "scenarios/marathon/engine/database.h"
#include "scenarios/marathon/engine/user.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

void TearDown(User& u) {
  const App web("web", 2);
  u.Deploy(web);
  const std::string id = TextOf(u.Get("/v2/info")["frameworkId"]);
  sim::FrameworkHostNode& node = *u.marathon.instances().front();
  node.may_exit = [](const auto&) { return true; };
  u.AskMaster("POST", "/api/v1",
              StrCat("{'type':'TEARDOWN','teardown':{'framework_id':{'value':'",
                     id, "'}}}"));
  u.Await([&] { return !node.running(); }, 1min, "a removed Marathon exits");
  node.may_exit = nullptr;
  u.world.RunFor(10s);
  u.RestartMarathon();
  u.AwaitRunning(web, 1min);
  u.Require(u.Get("/v2/info")["frameworkId"].AsString() != id,
            "a removed Marathon registers as a new framework");
  // The new id is durable before a task has it.
  const size_t changes = u.instances.changes();
  u.RestartMarathon();
  u.world.RunFor(20s);
  u.Require(u.instances.changes() == changes, "Marathon keeps its new id");
}

void RefuseARole(User& u) {
  const auto refuse = [&](const std::string& role) {
    const auto config = std::make_shared<auth::Config>();
    config->acls = auth::Source{
        StrCat(R"({"register_frameworks":[{"principals":{"type":"NONE"},)",
               R"("roles":{"values":[")", role, R"("]}}]})")};
    u.cluster.masters().front()->ChangeFlags(
        [&](auto& flags) { flags.security = config; });
    u.RestartMaster();
  };
  App own = App("own").Set("role", "'shop'");
  if (u.Toss()) u.Deploy(own);
  refuse("shop");
  own.instances = 2;
  u.Put(own);
  u.AwaitShown(own, {"refuses Marathon the role"});
  u.Deploy(App("web"));
  if (u.Toss()) u.RestartMarathon();
  u.RequireQuiet(40s, "a refused role starts and stops nothing");
  u.AwaitShown(own, {"refuses Marathon the role"});
  refuse("another");
  u.AwaitRunning(own, 1min);
}

// No app gets an empty volume in the place of its own without a request.
void LoseAVolume(User& u) {
  Database db(u, Database::Kind::kNamed);
  const std::string path = "/v2/quorate/named-volumes/shop/rows";
  const std::string transfers = "/v2/quorate/transfers/shop/rows";
  u.world.RunFor(6s);
  u.Accepted("POST", transfers,
             "{'kind':'backup','settings':{'repository':'s3:b','passwordFile':'"
             "/key'}}");
  u.AwaitHistory("/shop/rows", "transferred", "", 1min);
  sim::AgentNode& host = db.Host();
  u.Silence(host, /*power_off=*/true);
  const auto volumes = host.files().Find("/var/lib/mesos/volumes", true);
  if (volumes.ok()) host.files().Link(**volumes, "named", nullptr);
  u.Heal();
  u.AwaitShown(db.app, {"is unusable on " + host.ip()}, 1min);
  u.world.RunFor(20s);
  u.Require(u.Started(db.app).size() == 1, "no app starts on a lost volume");
  if (u.Toss()) {
    u.Accepted("POST", transfers, "{'kind':'restore','backup':'latest'}");
    u.AwaitHistory("/shop/rows", "transferred", "restore", 2min);
  } else {
    u.Refused("delete the app first", "DELETE", path);
    u.Accepted("DELETE", path + kForce);
    db.rows.clear();
  }
  db.Verify();
}

// The operator puts the volumes of a dead host on another one.
void MoveADisk(User& u) {
  Database db(u,
              u.OneOf({Database::Kind::kPersistent, Database::Kind::kNamed}));
  sim::AgentNode& from = db.Host();
  sim::AgentNode& to = u.AgentOtherThan(from);
  u.world.RunFor(6s);
  u.Silence(from, /*power_off=*/true);
  u.world.RunFor(100s);
  to.Kill();
  const auto link = [&](const std::string& parent, const std::string& name,
                        bool copies) {
    const auto directory = to.files().Find("/var/lib/mesos/" + parent, true);
    const auto source =
        from.files().Find(StrCat("/var/lib/mesos/", parent, "/", name), true);
    u.Require(directory.ok() && source.ok(), "an agent has its directories");
    if (u.world.failure()) return;
    to.files().Link(**directory, name, copies ? *source : nullptr);
  };
  link(".", "volumes", true);
  if (!db.is_named()) {
    link("meta", "resources", true);
    link("meta/slaves", "latest", false);
  }
  to.Restart();
  u.Await([&] { return u.CountOn(db.app, to) == 1; }, 3min,
          "an instance follows its volume to another host");
  db.Verify();
  u.world.RunFor(100s);
}

// A volume of another cluster, or on an agent that is away, is waited for.
void ExpectAVolume(User& u) {
  const std::string path = "/v2/quorate/named-volumes/shop/rows";
  const App db = App("db").NamedVolume("rows");
  sim::AgentNode& host = u.AnyAgent();
  if (u.Toss()) {
    u.Accepted("POST", path + "::expect?agentId=old-S1&host=node7");
    u.Put(db);
    u.AwaitShown(db, {"is on node7", "does not answer"});
    u.Checkpoint();
    u.RequireQuiet(1min, "an app waits for an expected volume");
    u.Accepted("DELETE", path + "?force=true&keep=true");
  } else {
    u.Silence(host, /*power_off=*/true);
    u.world.RunFor(100s);
    u.Accepted("POST", StrCat(path, "?agentId=", host.id()));
    u.Put(db);
    u.AwaitShown(db, {"has not created it yet"});
    u.RequireQuiet(15s, "an app waits for the creation of its volume");
  }
  u.AwaitRunning(db, 1min);
  u.Heal();
  u.world.RunFor(20s);
}

}  // namespace

std::vector<Operation> RecoveryOperations() {
  return {{"teardown", TearDown},
          {"refused-role", RefuseARole},
          {"missing-volume", LoseAVolume},
          {"moved-disk", MoveADisk},
          {"expected-volume", ExpectAVolume}};
}

}  // namespace quorate::scenarios::engine

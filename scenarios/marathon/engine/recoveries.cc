// Marathon after the loss of its framework, of a role, of its store, or of a
// volume's directory.

#include <memory>
#include <string>
#include <vector>

#include "core/framework/host/transfer.h"
#include "core/marathon/state/storage/keys.h"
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
  const size_t changes = u.tasks.changes();
  u.RestartMarathon();
  u.world.RunFor(20s);
  u.Require(u.tasks.changes() == changes, "Marathon keeps its new id");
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

store::State BackUpStore(User& u) {
  absl::StatusOr<store::State> state;
  sim::FrameworkHostNode& node = *u.marathon.instances().front();
  const auto fetch = framework_host::FetchState(
      u.client.process(), node.options(), node.address(),
      [&](const absl::StatusOr<store::State>& result) { state = result; });
  u.Await([&] { return state.ok(); }, 30s, "Marathon can be backed up");
  return state.value_or(store::State());
}

void RestoreStore(User& u, store::State state) {
  struct Tool final : sim::Program {
    std::unique_ptr<framework_host::Transfer> transfer;
  };
  if (u.world.failure()) return;
  state.emplace(marathon::keys::kRestored, "");
  sim::FrameworkHostNode& node = *u.marathon.instances().front();
  node.Kill();
  absl::Status result = absl::UnknownError("it does not end");
  sim::Process& process = node.Start("restore", [&](io::Environment& own) {
    result.Update(own.disk().RemoveTree(node.options().store.work_dir));
    auto tool = std::make_unique<Tool>();
    tool->transfer = framework_host::WriteStore(
        own, node.options(), state, /*overwrite=*/false,
        [&](const absl::Status& status) {
          result = status;
          own.Exit(io::kExitOk, "restored");
        });
    return tool;
  });
  u.world.RunUntil([&] { return !process.alive(); }, 1min);
  process.Terminate();
  u.RestartMarathon();
  u.ForgetHistory();
  u.Require(result.ok(), "a backup can be restored: " + result.ToString());
}

// The backup lacks the volume, or only its last move. The database must find
// its latest rows, even if their host is off during the restore.
void RestoreAnOldStore(User& u) {
  u.Deploy(App("web"));
  store::State backup = BackUpStore(u);
  Database db(u,
              u.OneOf({Database::Kind::kPersistent, Database::Kind::kNamed}));
  u.world.RunFor(6s);
  const int gap = u.Draw(0, 2);
  if (gap > 0) backup = BackUpStore(u);
  if (gap == 1) {
    u.Accepted("DELETE", db.app.Path() + "/tasks");
  } else if (gap == 2) {
    u.Accepted("POST", "/v2/quorate/transfers" + db.Volume(),
               "{'kind':'move'}");
  }
  u.world.RunFor(40s);
  db.Verify();
  sim::AgentNode& host = db.Host();
  const bool is_off = u.Toss();
  if (is_off) u.Silence(host, /*power_off=*/true);
  u.tasks.on_change = [&] {
    for (const Task* task : u.tasks.Running(db.app)) {
      if (task->agent != &host) u.world.Fail("a database starts on old rows");
    }
  };
  RestoreStore(u, backup);
  if (gap == 0) u.Put(db.app);
  if (is_off) {
    // The agent of a named volume's former copy knows that it was replaced.
    if (gap == 2 && db.is_named()) {
      u.AwaitShown(db.app, {"has no current copy"}, 1min);
    } else if (gap != 1) {
      u.AwaitShown(db.app, {"backup", host.ip()}, 1min);
    }
    if (u.Toss()) u.RestartMarathon();
    u.world.RunFor(30s);
    u.Heal();
  }
  // The moved persistent volume is an unknown instance, until the user has
  // deleted the former one.
  if (gap == 2 && !db.is_named()) {
    u.AwaitShown(db.app, {"has later ones", host.ip()}, 2min);
    u.Accepted("DELETE", StrCat("/v2/quorate/volumes", db.app.id, "?instance=",
                                TextOf(db.Listed()[size_t{0}]["instanceId"])));
  }
  u.world.RunFor(90s);
  db.Verify();
  u.Unbound();
}

// No app gets an empty volume in the place of its own without a request.
void LoseAVolume(User& u) {
  Database db(u, Database::Kind::kNamed);
  const std::string path = "/v2/quorate/named-volumes" + db.Volume();
  const std::string transfers = "/v2/quorate/transfers" + db.Volume();
  u.world.RunFor(6s);
  u.Accepted("POST", transfers,
             "{'kind':'backup','settings':{'repository':'s3:b','passwordFile':'"
             "/key'}}");
  u.AwaitHistory(db.Volume(), "transferred", "", 1min);
  sim::AgentNode& host = db.Host();
  u.Silence(host, /*power_off=*/true);
  const auto volumes = host.files().Find("/var/lib/mesos/volumes", true);
  if (volumes.ok()) host.files().Link(**volumes, "named", nullptr);
  u.Heal();
  u.AwaitShown(db.app, {"is unusable on " + host.ip()}, 1min);
  u.world.RunFor(20s);
  u.Require(u.tasks.Started(db.app).size() == 1,
            "no app starts on a lost volume");
  if (u.Toss()) {
    u.Accepted("POST", transfers, "{'kind':'restore','backup':'latest'}");
    u.AwaitHistory(db.Volume(), "transferred", "restore", 2min);
  } else {
    u.Refused("delete the app first", "DELETE", path);
    u.Accepted("DELETE", path + kForce);
    db.rows = {""};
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
  u.Await([&] { return u.tasks.CountOn(db.app, to) == 1; }, 3min,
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
          {"restored-store", RestoreAnOldStore},
          {"missing-volume", LoseAVolume},
          {"moved-disk", MoveADisk},
          {"expected-volume", ExpectAVolume}};
}

}  // namespace quorate::scenarios::engine

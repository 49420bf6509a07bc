// Frameworks, agents and executors in a cluster that authenticates all of them,
// while secrets and ACLs change. scenarios/links has the rogue peers.

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/security/auth/config.h"
#include "io/isolation.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "scenarios/support/file_editor.h"
#include "scenarios/support/http_probe.h"
#include "sim/cluster.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

using sim::AgentNode;
using sim::MasterNode;

constexpr char kOldSecrets[] = "agent a1\nframework f1\n";
constexpr char kBothSecrets[] =
    "agent a1\nagent a2\nframework f1\nframework f2";
constexpr char kNewSecrets[] = "agent a2\nframework f2\n";
// Two reads of a file, and a slow disk.
constexpr io::Duration kReloadTime = 5s;

class SecuredCluster {
 public:
  explicit SecuredCluster(sim::World& world) : cluster_(world, Options(world)) {
    master_.frameworks = master_.agents = master_.replicas = true;
    master_.http_readonly = master_.http_readwrite = true;
    master_.replica_credential = auth::Source{"replica r1"};
    master_.audit_log = "/audit.log";
    agent_.executors = agent_.http_readwrite = true;
    agent_.credentials = auth::Source{"operator o1"};
    agent_.token_key = "a key for the executors' tokens";
    SetCredentials(kOldSecrets);
    SetAcls("{}");
    SetAgentSecret("a1");
    for (sim::Node* master : cluster_.masters()) Restart(*master);
    for (sim::Node* agent : cluster_.agents()) Restart(*agent);
    cluster_.Supervise();
    world.demand_recovery = [this, &world, recover = world.demand_recovery] {
      AllowAllPrincipals(world);
      recover();
    };
  }

  sim::Cluster& operator*() { return cluster_; }
  sim::Cluster* operator->() { return &cluster_; }

  // These change the files, which the programs reload or read at their start.
  void SetCredentials(std::string text) {
    master_.credentials = auth::Source{std::move(text), "/credentials"};
    UpdateMasters(*master_.credentials);
  }
  void SetAcls(std::string text) {
    master_.acls = auth::Source{std::move(text), "/acls"};
    UpdateMasters(*master_.acls);
  }
  // Restarts the masters.
  void SetRights(std::string text) {
    master_.rights = auth::Source{std::move(text), "/rights"};
    UpdateMasters(*master_.rights);
    for (sim::Node* master : cluster_.masters()) Restart(*master);
  }
  void SetAgentSecret(const std::string& secret) {
    agent_.credential = auth::Source{"agent " + secret, "/credential"};
    for (AgentNode* agent : cluster_.agents()) {
      Edit(*agent, *agent_.credential);
      agent->ChangeFlags([this](agent::AgentOptions& flags) {
        flags.security = std::make_shared<auth::Config>(agent_);
      });
    }
  }
  // Only for the masters that run: one that starts would refuse such a file.
  void DamageCredentials() {
    for (MasterNode* master : cluster_.masters()) {
      Edit(*master, {R"({"credentials": [{"princ)", master_.credentials->path});
    }
  }
  void SetFrameworkSecret(std::string secret) {
    framework_.secret = std::move(secret);
  }

  static void Restart(sim::Node& node) {
    node.Kill();
    node.Restart();
  }

 private:
  sim::ClusterOptions Options(sim::World& world) {
    sim::ClusterOptions options = AnyElection(world);
    options.framework.authorization = [this] {
      return crypto::BasicAuthorization(framework_);
    };
    return options;
  }

  // A scenario that an extra fault ends early may have locked its clients out.
  void AllowAllPrincipals(sim::World& world) {
    for (MasterNode* master : cluster_.masters()) master->files().EndFaults();
    cluster_.EndDisturbances();
    SetCredentials(kBothSecrets);
    SetAcls("{}");
    world.RunFor(kReloadTime);
    if (!cluster_.framework().errors().empty()) Restart(cluster_.framework());
  }

  void Edit(sim::Host& host, const auth::Source& file) {
    if (!host.has_power()) return;
    host.Start(absl::StrCat("editor", ++edits_),
               [file](io::Environment& environment) {
                 return std::make_unique<FileEditor>(environment, file.path,
                                                     file.text);
               });
  }

  void UpdateMasters(const auth::Source& file) {
    for (MasterNode* master : cluster_.masters()) {
      Edit(*master, file);
      master->ChangeFlags([this](master::MasterOptions& flags) {
        flags.security = std::make_shared<auth::Config>(master_);
      });
    }
  }

  auth::Config master_;
  auth::Config agent_;
  crypto::Credential framework_ = {"framework", "f1"};
  int edits_ = 0;
  sim::Cluster cluster_;
};

bool WasRefused(const sim::FrameworkNode& framework, absl::string_view text) {
  return !framework.errors().empty() &&
         absl::StrContains(framework.errors().back(), text);
}

// The leader dies at any point of the documented rotation: add the new secrets,
// switch the clients, remove the old secrets.
SCENARIO(Security, SecretsAreRotatedDuringAFailover) {
  SecuredCluster c(world);
  const auto random = world.NewRandom("rotation");
  c->AwaitService();
  c->framework().Launch("t", "sleep 100000");
  c->AwaitTask("t", "TASK_RUNNING", 60s);
  const std::string id = c->framework().id();

  const uint64_t failing_step = random->Below(3);
  for (uint64_t step = 0; step < 3; ++step) {
    if (step == 0) c.SetCredentials(kBothSecrets);
    if (step == 1) c.SetAgentSecret("a2");
    if (step == 1) c.SetFrameworkSecret("f2");
    if (step == 2) c.SetCredentials(kNewSecrets);
    if (step == failing_step) {
      world.RunFor(random->Between(0s, 3s));
      if (MasterNode* leader = c->Leader()) leader->Kill();
    }
    world.RunFor(kReloadTime);
  }
  c->AwaitService();
  // Links that were opened with an old secret are gone after this.
  c->AwaitLeader(60s).Kill();
  c->AwaitService();
  EXPECT_NOW(Undisturbed(c->framework().States("t")));
  EXPECT_NOW(c->framework().id() == id);
  EXPECT_NOW(c->framework().errors().empty());

  c.SetFrameworkSecret("f1");
  c->framework().Launch("late", "sleep 1");
  world.RunFor(60s);
  EXPECT_NOW(!c->framework().Reached("late", "TASK_RUNNING"));
  c.SetFrameworkSecret("f2");
  c->AwaitService();
  EXPECT_NOW(Undisturbed(c->framework().States("t")));
}

// The ACL holds on every master, also on one that was elected later.
SCENARIO(Security, AForbiddenFrameworkRunsNothing) {
  SecuredCluster c(world);
  c->AwaitService();
  c.SetAcls(R"({"run_tasks": [{"principals": {"type": "NONE"},
                               "users": {"values": ["root"]}}]})");
  world.RunFor(kReloadTime);
  c->framework().Launch("first", "sleep 1");
  c->AwaitTask("first", "TASK_ERROR", 60s);
  c->AwaitLeader(60s).Kill();
  c->AwaitRegistered(sim::Cluster::kAgentsBound);
  c->framework().Launch("second", "sleep 1");
  c->AwaitTask("second", "TASK_ERROR", sim::Cluster::kLaunchBound);
  EXPECT_NOW(!c->framework().Reached("second", "TASK_RUNNING"));

  c.SetAcls(R"({"register_frameworks": [{"principals": {"type": "ANY"},
                                         "roles": {"type": "NONE"}}]})");
  world.RunFor(kReloadTime);
  c->framework().Reconnect(1);
  EXPECT_SOON(WasRefused(c->framework(), "register_frameworks"), 60s);
  EXPECT_NOW(!c->framework().subscribed());
  c.SetAcls("{}");
  world.RunFor(kReloadTime);
  SecuredCluster::Restart(c->framework());
  c->AwaitService();
}

SCENARIO(Security, ARemovedPrincipalLosesItsSubscription) {
  SecuredCluster c(world);
  c->AwaitService();
  c.SetCredentials("agent a1");
  EXPECT_SOON(!c->framework().subscribed(), kReloadTime);
  world.RunFor(30s);
  EXPECT_NOW(!c->framework().subscribed());
  c.SetCredentials(kOldSecrets);
  c->AwaitService();
}

// The agents have no flag for this. A task outside the team keeps its setuid
// programs.
SCENARIO(Security, ATeamWithAnAccountGainsNoPrivileges) {
  std::map<std::string, bool> forbids;  // By command.
  SecuredCluster c(world);
  c.SetRights(R"({"administer": ["framework"],
                  "teams": {"shop": {"groups": ["/shop"], "users": ["s"]}}})");
  for (AgentNode* agent : c->agents()) {
    auto& hook = agent->containers().on_command;
    hook = [&forbids, checker = hook](const io::ContainerSpec& spec) {
      if (checker) checker(spec);
      forbids[spec.arguments.back()] =
          spec.isolation != nullptr && spec.isolation->no_new_privileges;
    };
  }
  c->AwaitService();
  c->framework().Launch("shop_web.instance-1._app.1", "sleep 11");
  c->framework().Launch("other.instance-2._app.1", "sleep 12");
  EXPECT_SOON(forbids.contains("sleep 11") && forbids.contains("sleep 12"),
              60s);
  EXPECT_NOW(forbids["sleep 11"]);
  EXPECT_NOW(!forbids["sleep 12"]);
}

// The agents' tasks outlast a removal that is undone in time.
SCENARIO(Security, AnAgentOfARemovedPrincipalLosesItsLink) {
  SecuredCluster c(world);
  c->AwaitService();
  c->framework().Launch("t", "sleep 100000");
  c->AwaitTask("t", "TASK_RUNNING", 60s);
  c.SetCredentials("framework f1");
  for (AgentNode* agent : c->agents())
    EXPECT_SOON(!agent->role() || !agent->role()->registered(), 25s);
  c.SetCredentials(kOldSecrets);
  c->AwaitService();
  EXPECT_NOW(Undisturbed(c->framework().States("t")));
}

// A damaged file neither opens the cluster nor locks a principal out.
SCENARIO(Security, AnInvalidFileChangesNothing) {
  SecuredCluster c(world);
  HttpProbe probe(world, c->network());
  c->AwaitService();
  const int subscriptions = c->framework().subscriptions();
  c.DamageCredentials();
  world.RunFor(kReloadTime);
  EXPECT_SAFE(probe.Get(c->AwaitLeader(60s), "/state").status != 200);
  c->AwaitService();
  EXPECT_NOW(c->framework().subscriptions() == subscriptions);
}

SCENARIO(Security, AnExecutorsTokenOutlastsItsAgent) {
  SecuredCluster c(world);
  c->AwaitService();
  c->framework().Launch("t", "sleep 60");
  c->AwaitTask("t", "TASK_RUNNING", 60s);
  for (sim::Node* agent : c->agents()) SecuredCluster::Restart(*agent);
  c->AwaitTask("t", "TASK_FINISHED", 300s);
}

}  // namespace
}  // namespace quorate::scenarios

// Swarm.Secrets: secrets are set, deleted, restored and rekeyed, and apps use
// them, while all servers have faults. No task or health check gets a value
// that was replaced before its app was deployed, or none. No value reaches a
// persistent disk, and the agent holds none after the last task.

#include <array>
#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "scenarios/scenario.h"
#include "scenarios/secrets/protected_cluster.h"
#include "sim/swarms/node_faults.h"

namespace quorate::scenarios {
namespace {

constexpr int kSecrets = 3;
// Only this further secret is deleted, so that the apps can start.
constexpr int kDeletedSecret = kSecrets;
constexpr int kLiveApps = 4;
constexpr char kValuePrefix[] = "correct horse ";

sim::Plan DrawSecretPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("secret plan");
  sim::Plan plan = sim::NodeFaults::Draw(*random);
  plan.Add({"set-secret", Kind::kWork, 50 + random->Below(500), 0, 10000});
  plan.Add({"rekey", Kind::kWork, random->Below(200), 0, 10000});
  plan.Add({"deploy", Kind::kWork, 30 + random->Below(150), 0, 10000});
  plan.Add({"delete-secret", Kind::kWork, random->Below(400), 0, 10000});
  return plan;
}

class SecretSwarm {
 public:
  SecretSwarm(sim::World& world, const sim::Plan& plan)
      : world_(world),
        c_(world),
        faults_(world, c_.cluster, plan),
        deletes_(plan.at("delete-secret") > 0) {}

  void Run() {
    c_.SetAllKeys(KeyLine('1') + KeyLine('2'));
    for (int i = 0; i < kSecrets; ++i) {
      const Query query = NewValue(i);
      c_.Insist(query);
      secrets_[i].acknowledged.insert(query.body);
    }
    if (deletes_) c_.Insist(NewValue(kDeletedSecret));
    faults_.Add(c_.nodes());
    faults_.Recur("set-secret", [this](io::Random& random) { Set(random); });
    faults_.Recur("rekey", [this](io::Random& random) { Rekey(random); });
    faults_.Recur("deploy", [this](io::Random& random) { Deploy(random); });
    faults_.Recur("delete-secret",
                  [this](io::Random& random) { Delete(random); });
    faults_.Run();
    c_.AwaitAnswers();
    AwaitChecks();
    c_.Insist({"DELETE", "/v2/groups/?force=true"});
    for (int i = 0; i < kSecrets; ++i) AwaitDelivery(i);
    if (deletes_) {
      c_.Insist(Deletion());
      c_.Insist(Restoration());
      AwaitDelivery(kDeletedSecret);
    }
    CheckValues();
    CheckNothingIsLeft();
  }

 private:
  using Values = std::set<std::string>;

  // A request without an answer may take effect at any later time, so only an
  // acknowledged value is ever known to be replaced.
  struct Secret {
    Values sent;
    Values acknowledged;
    Values replaced;
  };
  struct App {
    size_t secret;
    Values replaced;  // When the app was deployed.
  };

  static std::string NameOf(size_t secret) {
    return absl::StrCat("shop/s", secret);
  }
  static std::string IdOf(size_t app) { return absl::StrCat("/shop/app", app); }

  static Query Deletion() {
    return {"DELETE", "/secrets/" + NameOf(kDeletedSecret)};
  }
  static Query Restoration() {
    return {"PUT", Deletion().target + "?restore=true"};
  }

  Query NewValue(size_t secret) {
    const std::string value = absl::StrCat(kValuePrefix, ++values_);
    secrets_[secret].sent.insert(value);
    return {"PUT", "/secrets/" + NameOf(secret), value};
  }

  Query NewApp(size_t secret) {
    const std::string id = IdOf(apps_.size());
    apps_[id] = {secret, secrets_[secret].replaced};
    return DeploymentOf(id, NameOf(secret), kCommandCheck);
  }

  void Set(io::Random& random) { Set(random.Below(kSecrets)); }
  void Set(size_t index) {
    Secret& secret = secrets_[index];
    const Query query = NewValue(index);
    c_.SendToLeader(query,
                    [&secret, value = query.body,
                     older = secret.acknowledged](const http::Response&) {
                      secret.acknowledged.insert(value);
                      secret.replaced.insert(older.begin(), older.end());
                    });
  }

  // Whatever their order, the last value must remain restorable.
  void Delete(io::Random& random) {
    if (random.Below(2) == 0) Set(kDeletedSecret);
    c_.SendToLeader(random.Below(3) == 0 ? Restoration() : Deletion(),
                    [](const http::Response&) {});
  }

  // Races a change with the rekeying, and gives the next one something to do.
  void Rekey(io::Random& random) {
    Set(random);
    c_.SendToLeader({"POST", "/secrets"}, [](const http::Response&) {});
    const std::string keys = ++rekeys_ % 2 == 0 ? KeyLine('1') + KeyLine('2')
                                                : KeyLine('2') + KeyLine('1');
    for (sim::MasterNode* master : c_.cluster.masters()) {
      if (master->up()) c_.SetKeys(*master, keys);
    }
  }

  void Deploy(io::Random& random) {
    const io::Endpoint marathon = c_.marathon.Any(random).address();
    const auto ignore = [](const http::Response&) {};
    if (apps_.size() >= kLiveApps) {
      const std::string oldest = IdOf(apps_.size() - kLiveApps);
      c_.Send(marathon, {"DELETE", "/v2/apps" + oldest + "?force=true"},
              ignore);
    }
    c_.Send(marathon, NewApp(random.Below(kSecrets)), ignore);
  }

  // A check does not start if its secret cannot be resolved.
  void AwaitChecks() {
    const json::Value list = c_.Insist({"GET", "/v2/apps"});
    for (const json::Value& app : list["apps"].items()) {
      const std::string id(app["id"].AsString());
      const auto& seen = c_.passwords[id];
      const size_t before = seen.size();
      if (world_.RunUntil([&] { return seen.size() > before; },
                          sim::Cluster::kSettleBound))
        continue;
      // A delayed request may have deleted it since.
      const json::Value left = c_.Insist({"GET", "/v2/apps"});
      for (const json::Value& each : left["apps"].items()) {
        if (each["id"].AsString() == id)
          return world_.FailStuck("the health checks no longer run for " + id);
      }
    }
  }

  void AwaitDelivery(size_t secret) {
    const auto& seen = c_.passwords[IdOf(apps_.size())];
    c_.Insist(NewApp(secret));
    if (world_.RunUntil([&] { return !seen.empty(); },
                        sim::Cluster::kSettleBound))
      return;
    world_.FailStuck("no task gets the secret " + NameOf(secret));
  }

  void CheckValues() {
    for (const auto& [id, app] : apps_) {
      for (const std::string& value : c_.passwords[id]) {
        if (app.replaced.contains(value)) {
          return world_.Fail(
              absl::StrCat(id, " got the replaced value '", value, "'"));
        }
        if (!secrets_[app.secret].sent.contains(value)) {
          return world_.Fail(absl::StrCat(id, " got '", value,
                                          "', which its secret never was"));
        }
      }
    }
  }

  void CheckNothingIsLeft() {
    if (const std::string file = c_.FindOnDisks(kValuePrefix); !file.empty()) {
      return world_.Fail(file + " holds the value of a secret");
    }
    c_.Insist({"DELETE", "/v2/groups/?force=true"});
    const auto is_empty = [this] {
      const auto held = c_.agent().files().Find(kHeldDirectory, true);
      return !held.ok() || (*held)->children.empty();
    };
    if (world_.RunUntil(is_empty, sim::Cluster::kSettleBound)) return;
    world_.FailStuck("the agent still holds the secrets of ended tasks");
  }

  sim::World& world_;
  ProtectedCluster c_;
  sim::NodeFaults faults_;
  const bool deletes_;
  std::array<Secret, kSecrets + 1> secrets_;
  std::map<std::string, App> apps_;
  int values_ = 0;
  int rekeys_ = 0;
};

const Registration secret_swarm({"Swarm.Secrets", nullptr, DrawSecretPlan,
                                 [](sim::World& world, const sim::Plan& plan) {
                                   SecretSwarm(world, plan).Run();
                                 }});

}  // namespace
}  // namespace quorate::scenarios

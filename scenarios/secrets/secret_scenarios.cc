// Access tokens and stored secrets in a cluster with Marathon, while leaders
// fail and servers are cut off.

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/auth/access_token.h"
#include "core/auth/config.h"
#include "core/auth/secret.h"
#include "core/json/value.h"
#include "core/marathon/marathon.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "scenarios/support/file_editor.h"
#include "sim/auth/hash_cipher.h"
#include "sim/cluster.h"
#include "sim/containers/containers.h"
#include "sim/frameworks/api_client.h"
#include "sim/frameworks/framework_host_group.h"

namespace quorate::scenarios {
namespace {

using absl::StrCat;
using absl::StrContains;
using sim::MasterNode;

constexpr char kLogins[] = "admin pw\nalice pw\nagent pw\nmarathon pw\n";
constexpr char kHeldDirectory[] = "/run/mesos/held-secrets";
// For a change to reach a server that is in contact with the leader, and for
// that server to cut a stream.
constexpr io::Duration kPushTime = 3s;
// Two reads of a file, and a slow disk.
constexpr io::Duration kKeyReloadTime = 5s;

std::string KeyLine(char digit) { return std::string(64, digit) + "\n"; }

auth::Config Protected() {
  auth::Config config;
  config.credentials = auth::Source{kLogins};
  config.http_readonly = config.http_readwrite = true;
  return config;
}

std::string PasswordOf(const std::string& user) {
  return auth::BasicAuthorization({user, "pw"});
}

std::string BearerOf(const json::Value& token) {
  return StrCat("Bearer ", token["token"].AsString());
}

// The first file below `node` that contains `text`, or "".
std::string FileWith(const sim::FileSystem::Node& node, const std::string& path,
                     absl::string_view text) {
  if (path == kHeldDirectory) return "";
  if (StrContains(node.content, text)) return path;
  for (const auto& [name, child] : node.children) {
    std::string found = FileWith(*child, StrCat(path, "/", name), text);
    if (!found.empty()) return found;
  }
  return "";
}

struct Query {
  std::string method;
  std::string target;
  std::string body = {};  // Single quotes stand for double quotes.
};

class ProtectedCluster {
 public:
  struct Server {
    sim::Node* node;
    io::Endpoint address;
    std::string target;  // Needs a login, and no leader.
  };

  explicit ProtectedCluster(sim::World& world)
      : cluster(world, ClusterOptions(world)),
        marathon(world, cluster,
                 {.name = "Marathon",
                  .store = sim::AnyStore(world),
                  .configure = ProtectMarathon},
                 MarathonFactory()),
        client(world, cluster.network()),
        random(world.NewRandom(kScenarioStream)),
        world_(world) {
    for (MasterNode* master : cluster.masters()) {
      SetKeys(*master, KeyLine('1'));
      master->Kill();
      master->Restart();
      servers.push_back({master, master->address(), "/flags"});
    }
    ProtectAgent();
    servers.push_back({&agent(), agent().address(), "/flags"});
    for (sim::FrameworkHostNode* node : marathon.instances()) {
      servers.push_back({node, node->address(), "/quorate/rights"});
    }
    cluster.Supervise();
    cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
    marathon.AwaitLeader();
  }

  ~ProtectedCluster() { agent().containers().on_command = on_command_; }

  sim::AgentNode& agent() { return *cluster.agents().front(); }

  http::Response Ask(const io::Endpoint& server, const std::string& login,
                     const Query& query) {
    client.set_authorization(login);
    return client.Call(server, query.method, query.target,
                       absl::StrReplaceAll(query.body, {{"'", "\""}}));
  }
  http::Response AskLeader(const std::string& login, const Query& query) {
    return Ask(cluster.AwaitLeader(60s).address(), login, query);
  }
  int Status(const Server& server, const json::Value& token) {
    return Ask(server.address, BearerOf(token), {"GET", server.target}).status;
  }

  // Repeats the request as the administrator until the answer has `text`.
  json::Value Insist(const Query& query, absl::string_view text = "") {
    http::Response response;
    for (int i = 0; i < 150 && !world_.failure(); ++i, world_.RunFor(2s)) {
      response =
          query.target.starts_with("/v2")
              ? Ask(marathon.Any(*random).address(), PasswordOf("admin"), query)
              : AskLeader(PasswordOf("admin"), query);
      const bool ok = response.status / 100 == 2 ||
                      (query.method == "DELETE" && response.status == 404);
      if (ok && StrContains(response.body, text)) {
        return json::Parse(response.body).value_or(json::Value());
      }
    }
    world_.FailStuck(
        StrCat(query.target, " gave ", response.status, " ", response.body));
    return {};
  }

  // Waits until every server gives this status for the token.
  void AwaitStatus(const json::Value& token, int wanted) {
    for (const Server& server : servers) {
      for (int i = 0; Status(server, token) != wanted; ++i) {
        if (world_.failure()) return;
        if (i == 120) {
          return world_.FailStuck(
              StrCat(server.node->name(), " does not answer ", wanted));
        }
        world_.RunFor(2s);
      }
    }
  }

  // An app whose variable PASSWORD is that secret.
  void Deploy(const std::string& id, const std::string& secret,
              const std::string& more = "") {
    Insist({"PUT", StrCat("/v2/apps", id, "?force=true"),
            StrCat("{'cpus': 0.1, 'mem': 16, 'cmd': 'sleep 1000000', ", more,
                   "'env': {'PASSWORD': {'secret': 's'}}, ",
                   "'secrets': {'s': {'source': '", secret, "'}}}")});
  }

  // Takes effect while the master runs, and at its next start.
  void SetKeys(MasterNode& master, const std::string& text) {
    auth::Config config = Protected();
    config.frameworks = true;
    config.secrets_key = auth::Source{text, "/keys"};
    config.cipher = std::make_shared<sim::HashCipher>();
    master.ChangeFlags([&config](master::MasterOptions& flags) {
      flags.security = std::make_shared<auth::Config>(config);
    });
    if (!master.has_power()) return;
    master.Start(StrCat("editor", ++edits_), [text](io::Environment& host) {
      return std::make_unique<FileEditor>(host, "/keys", text);
    });
  }
  void SetAllKeys(const std::string& text) {
    for (MasterNode* master : cluster.masters()) SetKeys(*master, text);
    world_.RunFor(kKeyReloadTime);
  }

  // Sends the request, and kills the leader before or after it is committed.
  void FailDuring(const Query& query) {
    MasterNode& leader = cluster.AwaitLeader(60s);
    client.set_authorization(PasswordOf("admin"));
    client.Send(leader.address(), query.method, query.target, query.body,
                [](const http::Response&) {});
    world_.RunFor(random->Between(0ms, 30ms));
    leader.Kill();
  }

  // The first file of any server that contains `text`, or "".
  std::string FindOnDisks(absl::string_view text) {
    for (const Server& server : servers) {
      const std::string path = FileWith(*server.node->files().root(), "", text);
      if (!path.empty()) return StrCat(server.node->name(), ":", path);
    }
    return "";
  }

  sim::Cluster cluster;
  sim::FrameworkHostGroup marathon;
  sim::ApiClient client;
  const std::unique_ptr<io::Random> random;
  std::vector<Server> servers;
  // By app: the variable PASSWORD of each command that has started.
  std::map<std::string, std::vector<std::string>> passwords;

 private:
  static sim::ClusterOptions ClusterOptions(sim::World& world) {
    sim::ClusterOptions options = AnyElection(world);
    options.frameworks = 0;
    options.zookeepers = 3;  // Marathon may use them.
    return options;
  }
  static framework_host::FrameworkFactory MarathonFactory() {
    marathon::MarathonOptions options;
    options.rules.features = {"secrets"};
    return marathon::NewFactory(options);
  }
  static void ProtectMarathon(framework_host::FrameworkHostOptions& options) {
    auth::Config config = Protected();
    config.credential = auth::Source{"marathon pw"};
    options.security = std::make_shared<auth::Config>(std::move(config));
  }

  void ProtectAgent() {
    auth::Config config = Protected();
    config.credential = auth::Source{"agent pw"};
    config.token_key = "a key for the executors' tokens";
    agent().ChangeFlags([&config](agent::AgentOptions& flags) {
      flags.security = std::make_shared<auth::Config>(config);
      flags.held_secrets_dir = kHeldDirectory;
    });
    agent().files().MakeDirectories(kHeldDirectory, {}).IgnoreError();
    agent().Kill();
    agent().Restart();
    on_command_ = agent().containers().on_command;
    agent().containers().on_command = [this](const io::ContainerSpec& spec) {
      if (on_command_) on_command_(spec);
      std::map<std::string, std::string> variables(spec.environment.begin(),
                                                   spec.environment.end());
      passwords[variables["MARATHON_APP_ID"]].push_back(variables["PASSWORD"]);
    };
  }

  sim::World& world_;
  std::function<void(const io::ContainerSpec&)> on_command_;
  int edits_ = 0;
};

Query RevocationOf(const json::Value& token) {
  return {"DELETE", StrCat("/tokens/", token["id"].AsString())};
}

// One server of any kind misses the revocation, and the leader may die as well.
SCENARIO(Tokens, ARevocationReachesEveryServerWithinTheLease) {
  ProtectedCluster c(world);
  const json::Value token = c.Insist({"POST", "/tokens"});
  const json::Value kept = c.Insist({"POST", "/tokens"});
  c.AwaitStatus(token, 200);
  const json::Value child =
      json::Parse(c.AskLeader(BearerOf(token), {"POST", "/tokens"}).body)
          .value_or(json::Value());
  EXPECT_NOW(child["expires"].AsString() == token["expires"].AsString());
  c.AwaitStatus(child, 200);

  sim::Node& cut = *c.servers[c.random->Below(c.servers.size())].node;
  c.cluster.Cut({cut}, c.cluster.Others(cut));
  world.RunFor(c.random->Between(0s, 30s));
  if (c.random->Below(2) == 0) c.FailDuring(RevocationOf(token));
  c.Insist(RevocationOf(token));
  world.RunFor(auth::kTokenLease);
  for (const auto& server : c.servers) {
    EXPECT_SAFE(c.Status(server, token) != 200);
    EXPECT_SAFE(c.Status(server, child) != 200);
  }
  c.cluster.Heal();
  for (int round = 0; round < 10; ++round, world.RunFor(500ms)) {
    for (const auto& server : c.servers) {
      EXPECT_SAFE(c.Status(server, token) != 200);
    }
  }
  c.AwaitStatus(kept, 200);
  c.AwaitStatus(token, 401);
  EXPECT_SAFE(c.FindOnDisks(kept["token"].AsString()).empty());
}

SCENARIO(Tokens, AreRefusedAfterTheLeaseWhileNoMasterLeads) {
  ProtectedCluster c(world);
  const json::Value token = c.Insist({"POST", "/tokens"});
  c.AwaitStatus(token, 200);
  c.cluster.MissMasterFor(10min);
  for (MasterNode* master : c.cluster.masters()) {
    c.cluster.Cut({*master}, c.cluster.Others(*master));
  }
  world.RunFor(auth::kTokenLease / 2);
  EXPECT_NOW(c.Status(c.servers.back(), token) == 200);
  world.RunFor(auth::kTokenLease / 2 + kPushTime);
  for (const auto& server : c.servers) {
    const int status = c.Status(server, token);
    EXPECT_SAFE(status == 503 || status == 0);
  }
  const auto& marathon = c.servers.back();
  EXPECT_NOW(
      c.Ask(marathon.address, PasswordOf("alice"), {"GET", marathon.target})
          .status == 200);
  c.cluster.Heal();
  c.AwaitStatus(token, 200);
}

SCENARIO(Tokens, RevocationAndExpiryEndStreams) {
  ProtectedCluster c(world);
  for (const bool revokes : {true, false}) {
    const json::Value token =
        c.Insist({"POST", "/tokens", "{'lifetime_seconds': 100}"});
    c.AwaitStatus(token, 200);
    c.client.set_authorization(BearerOf(token));
    const auto stream =
        c.client.Subscribe(c.marathon.Any(*c.random).address(), "/v2/events");
    world.RunFor(20s);
    EXPECT_NOW(stream->status == 200 && !stream->ended);
    if (revokes) c.Insist(RevocationOf(token));
    world.RunFor(revokes ? kPushTime : 80s + kPushTime);
    EXPECT_NOW(stream->ended);
    for (const auto& server : c.servers) {
      EXPECT_NOW(c.Status(server, token) == 401);
    }
  }
}

// A master of protocol version 2 would exit on reading the entry.
SCENARIO(Secrets, TheFirstOneWaitsForTheLastUpgrade) {
  ProtectedCluster c(world);
  MasterNode& leader = c.cluster.AwaitLeader(60s);
  MasterNode& old = *c.cluster.masters()[&leader == c.cluster.masters()[0]];
  old.SetProtocol({1, 2});
  old.Kill();
  for (const io::Duration wait : {io::Duration(500ms), io::Duration(10s)}) {
    world.RunFor(wait);
    for (const Query& query :
         {Query{"POST", "/tokens"}, Query{"PUT", "/secrets/a/b", "value"}}) {
      const http::Response answer = c.AskLeader(PasswordOf("admin"), query);
      EXPECT_NOW(answer.status == 409 && StrContains(answer.body, old.ip()));
    }
  }
  old.SetProtocol({});
  old.Kill();
  c.Insist({"PUT", "/secrets/a/b", "value"});
  old.Kill();
  world.RunFor(500ms);
  EXPECT_NOW(c.AskLeader(PasswordOf("admin"), {"POST", "/tokens"}).status ==
             200);
}

SCENARIO(Secrets, ReachOnlyTheirScopeThroughFailoversAndARotation) {
  ProtectedCluster c(world);
  const std::string value = "correct horse battery";
  const Query set = {"PUT", "/secrets/shop/db", value};
  c.Insist({"PUT", "/secrets/shop/db", "an older value"});
  c.FailDuring(set);
  c.Insist(set);
  c.Deploy("/shopping/web", "shop/db",
           "'labels': {'QUORATE_SECRET_SCOPE': 'shop'}, ");
  c.Deploy("/shop/typo", "shop/bd");
  c.Insist({"GET", "/v2/apps/shopping/web"}, "is not for a task of the scope");
  c.Insist({"GET", "/v2/apps/shop/typo"}, "mesos secret set shop/bd");

  c.SetAllKeys(KeyLine('1') + KeyLine('2'));
  c.SetAllKeys(KeyLine('2') + KeyLine('1'));
  c.FailDuring({"POST", "/secrets"});
  c.Insist({"POST", "/secrets"});
  c.SetAllKeys(KeyLine('2'));
  c.Deploy("/shop/web", "/shop/db",
           "'healthChecks': [{'protocol': 'COMMAND', 'intervalSeconds': 5, "
           "'timeoutSeconds': 4, 'maxConsecutiveFailures': 0, "
           "'command': {'value': 'true'}}], ");
  const std::vector<std::string>& seen = c.passwords["/shop/web"];
  EXPECT_SOON(seen.size() > 1, sim::Cluster::kLaunchBound);

  // The checks keep their variable, although no master sends it again.
  c.agent().Kill();
  const size_t checks = seen.size();
  EXPECT_SOON(seen.size() > checks + 2, sim::Cluster::kLaunchBound);
  EXPECT_SAFE(std::ranges::count(seen, value) == std::ssize(seen));
  EXPECT_SAFE(c.passwords["/shopping/web"].empty());
  EXPECT_SAFE(c.FindOnDisks(value).empty());
  EXPECT_NOW(!c.FindOnDisks("shop/db").empty());

  c.Insist({"DELETE", "/v2/apps/shop/web?force=true"});
  c.Insist({"DELETE", "/v2/groups/?force=true"});
  const auto held = c.agent().files().Find(kHeldDirectory, true);
  EXPECT_SOON(held.ok() && (*held)->children.empty(), 5min);
}

SCENARIO(Secrets, AWrongKeyOrAnAnonymousAgentIsExplained) {
  ProtectedCluster c(world);
  c.Insist({"PUT", "/secrets/shop/db", "value"});
  c.SetAllKeys(KeyLine('3'));
  c.Deploy("/shop/web", "shop/db");
  c.Insist({"GET", "/v2/apps/shop/web"}, "--secrets_key lacks the key");
  EXPECT_NOW(
      c.AskLeader(PasswordOf("admin"), {"PUT", "/secrets/shop/other", "value"})
          .status == 409);

  c.agent().ChangeFlags([](auto& flags) { flags.security = nullptr; });
  c.agent().Kill();
  c.SetAllKeys(KeyLine('1'));
  c.Insist({"GET", "/v2/apps/shop/web"}, "start this agent with --credential");
  EXPECT_SAFE(c.passwords["/shop/web"].empty());
}

}  // namespace
}  // namespace quorate::scenarios

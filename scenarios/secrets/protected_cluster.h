// A cluster with Marathon in which every server needs a login, and the masters
// have a key for secrets.

#ifndef QUORATE_SCENARIOS_SECRETS_PROTECTED_CLUSTER_H_
#define QUORATE_SCENARIOS_SECRETS_PROTECTED_CLUSTER_H_

#include <glog/logging.h>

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
#include "core/base/crypto/secret.h"
#include "core/base/json/value.h"
#include "core/marathon/marathon.h"
#include "core/security/auth/access_token.h"
#include "core/security/auth/config.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "scenarios/support/file_editor.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"
#include "sim/models/crypto/hash_cipher.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {

inline constexpr char kLogins[] = "admin pw\nalice pw\nagent pw\nmarathon pw\n";
inline constexpr char kHeldDirectory[] = "/run/mesos/held-secrets";
inline constexpr char kCommandCheck[] =
    "'healthChecks': [{'protocol': 'COMMAND', 'intervalSeconds': 5, "
    "'timeoutSeconds': 4, 'maxConsecutiveFailures': 0, "
    "'command': {'value': 'true'}}], ";
// Two reads of a file, and a slow disk.
inline constexpr io::Duration kKeyReloadTime = 5s;

inline std::string KeyLine(char digit) { return std::string(64, digit) + "\n"; }

inline auth::Config Protected() {
  auth::Config config;
  config.credentials = auth::Source{kLogins};
  config.http_readonly = config.http_readwrite = true;
  return config;
}

inline std::string PasswordOf(const std::string& user) {
  return crypto::BasicAuthorization({user, "pw"});
}

inline std::string BearerOf(const json::Value& token) {
  return absl::StrCat("Bearer ", token["token"].AsString());
}

// The first file below `node` that contains `text`, or "".
inline std::string FileWith(const sim::FileSystem::Node& node,
                            const std::string& path, absl::string_view text) {
  if (path == kHeldDirectory) return "";
  if (absl::StrContains(node.content, text)) return path;
  for (const auto& [name, child] : node.children) {
    std::string found = FileWith(*child, absl::StrCat(path, "/", name), text);
    if (!found.empty()) return found;
  }
  return "";
}

struct Query {
  std::string method;
  std::string target;
  std::string body = {};  // Single quotes stand for double quotes.
};

// An app whose variable PASSWORD is that secret.
inline Query DeploymentOf(const std::string& id, const std::string& secret,
                          const std::string& more) {
  return {"PUT", absl::StrCat("/v2/apps", id, "?force=true"),
          absl::StrCat("{'cpus': 0.1, 'mem': 16, 'cmd': 'sleep 1000000', ",
                       more, "'env': {'PASSWORD': {'secret': 's'}}, ",
                       "'secrets': {'s': {'source': '", secret, "'}}}")};
}

class ProtectedCluster {
 public:
  struct Server {
    sim::Node* node;
    io::Endpoint address;
    std::string target;  // Needs a login, and no leader.
  };

  explicit ProtectedCluster(sim::World& world, int agents = 1)
      : cluster(world, ClusterOptions(world, agents)),
        marathon(world, cluster,
                 {.name = "Marathon",
                  .store = sim::AnyStore(world),
                  .configure = ProtectMarathon},
                 MarathonFactory()),
        client(world, cluster.network()),
        random(world.NewRandom(kScenarioStream)),
        world_(world) {
    for (sim::MasterNode* master : cluster.masters()) {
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

  std::vector<sim::Node*> nodes() const {
    std::vector<sim::Node*> all;
    all.reserve(servers.size());
    for (const Server& server : servers) all.push_back(server.node);
    return all;
  }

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

  // These send as the administrator, and do not wait for the answer.
  void Send(const io::Endpoint& server, const Query& query,
            const sim::ApiClient::OnResponse& on_success) {
    client.set_authorization(PasswordOf("admin"));
    client.Send(server, query.method, query.target,
                absl::StrReplaceAll(query.body, {{"'", "\""}}),
                [on_success](const http::Response& answer) {
                  if (answer.status / 100 == 2) on_success(answer);
                });
  }
  void SendToLeader(const Query& query,
                    const sim::ApiClient::OnResponse& on_success) {
    if (const sim::MasterNode* leader = cluster.Leader()) {
      Send(leader->address(), query, on_success);
    }
  }
  void AwaitAnswers() {
    world_.RunUntil([this] { return client.in_flight() == 0; },
                    2 * sim::ApiClient::kTimeout);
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
      if (ok && absl::StrContains(response.body, text)) {
        return json::Parse(response.body).value_or(json::Value());
      }
    }
    world_.FailStuck(absl::StrCat(query.target, " gave ", response.status, " ",
                                  response.body));
    return {};
  }

  // Waits until every server gives this status for the token.
  void AwaitStatus(const json::Value& token, int wanted) {
    for (const Server& server : servers) {
      for (int i = 0; Status(server, token) != wanted; ++i) {
        if (world_.failure()) return;
        if (i == 120) {
          return world_.FailStuck(
              absl::StrCat(server.node->name(), " does not answer ", wanted));
        }
        world_.RunFor(2s);
      }
    }
  }

  void Deploy(const std::string& id, const std::string& secret,
              const std::string& more = "") {
    Insist(DeploymentOf(id, secret, more));
  }

  // Takes effect while the master runs, and at its next start.
  void SetKeys(sim::MasterNode& master, const std::string& text) {
    auth::Config config = Protected();
    config.frameworks = true;
    config.secrets_key = auth::Source{text, "/keys"};
    config.cipher = std::make_shared<sim::HashCipher>();
    master.ChangeFlags([&config](master::MasterOptions& flags) {
      flags.security = std::make_shared<auth::Config>(config);
    });
    if (!master.has_power()) return;
    master.Start(absl::StrCat("editor", ++edits_),
                 [text](io::Environment& host) {
                   return std::make_unique<FileEditor>(host, "/keys", text);
                 });
  }
  void SetAllKeys(const std::string& text) {
    for (sim::MasterNode* master : cluster.masters()) SetKeys(*master, text);
    world_.RunFor(kKeyReloadTime);
  }

  // Sends the request, and kills the leader before or after it is committed.
  void FailDuring(const Query& query) {
    sim::MasterNode& leader = cluster.AwaitLeader(60s);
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
      if (!path.empty()) return absl::StrCat(server.node->name(), ":", path);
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
  static sim::ClusterOptions ClusterOptions(sim::World& world, int agents) {
    sim::ClusterOptions options = AnyElection(world);
    options.frameworks = 0;
    options.agents = agents;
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
    // The real agent's main creates it after each boot.
    sim::FileSystem& files = agent().files();
    CHECK(files.MakeDirectories(kHeldDirectory, {}).ok());
    for (const char* parent : {"/", "/run", "/run/mesos"}) {
      CHECK(files.SyncDirectory(*files.Find(parent, true).value()).ok());
    }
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

inline Query RevocationOf(const json::Value& token) {
  return {"DELETE", absl::StrCat("/tokens/", token["id"].AsString())};
}

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_SECRETS_PROTECTED_CLUSTER_H_

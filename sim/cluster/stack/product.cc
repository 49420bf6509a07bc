#include "sim/cluster/stack/product.h"

#include <glog/logging.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/chronos/chronos.h"
#include "core/cli/setup/addresses.h"
#include "core/flags/flags.h"
#include "core/hosts/endpoints.h"
#include "core/hosts/settings.h"
#include "core/marathon/marathon.h"
#include "core/security/auth/cluster_acls.h"
#include "core/security/auth/config.h"
#include "core/security/rights/default_team.h"
#include "sim/cluster/network/https_model.h"
#include "sim/models/crypto/hash_cipher.h"
#include "sim/models/provisioning/image_registry.h"
#include "sim/models/provisioning/steps.h"

namespace quorate::sim::stack {
namespace {

constexpr uint64_t kAgentDiskBytes = 32 << 20;
constexpr char kRights[] = R"({
  "administer": ["admin"], "fetch_keys": ["bridge"],
  "monitor": ["prometheus"], "teams": {
    "shop": {"groups": ["/shop"], "jobs": ["shop-"], "administer": ["alice"],
             "users": ["shop"], "roles": ["*", "shop"], "secrets": ["shop"],
             "privileges": ["unsized_volumes"],
             "host_names": ["*.shop.test"]},
    "lab": {"groups": ["/lab"], "deploy": ["greg"], "users": ["lab"],
            "roles": ["*"]},
    "pay": {"groups": ["/pay"], "jobs": ["pay-"], "deploy": ["bob"],
            "users": ["pay"], "roles": ["*"]},
    "blog": {"deploy": ["bea"], )";

// The team blog has only what `mesos team add` grants.
std::string RightsText() {
  return absl::StrCat(kRights, rights::DefaultTeamJson("blog").substr(1), "}}");
}

// What the flags of `mesos init` say for one program.
struct Settings {
  auth::Config security;
  bool no_new_privileges = false;
  bool replace_on_suspicion = false;
  std::string features;
  std::string gpu_scheduling = "restricted";
  std::string isolation;
  std::string reconfiguration_policy;
  std::string cluster_network;
};

// A flag that is new in `mesos init` stops the swarm until it is listed here.
Settings SettingsOf(const std::string& program, const Plan& plan) {
  Settings settings;
  flags::FlagSet known({.name = program});
  known.Add(&settings.security.agents, "authenticate_agents", "");
  known.Add(&settings.security.executors, "authenticate_http_executors", "");
  known.Add(&settings.security.frameworks, "authenticate_http_frameworks", "");
  known.Add(&settings.security.http_readonly, "authenticate_http_readonly", "");
  known.Add(&settings.security.http_readwrite, "authenticate_http_readwrite",
            "");
  known.Add(&settings.no_new_privileges, "no_new_privileges", "");
  known.Add(&settings.replace_on_suspicion, "replace_on_suspicion", "");
  known.Add(&settings.features, "enable_features", "");
  known.Add(&settings.gpu_scheduling, "gpu_scheduling_behavior", "");
  known.Add(&settings.isolation, "isolation", "");
  known.Add(&settings.reconfiguration_policy, "reconfiguration_policy", "");
  known.Add(&settings.cluster_network, "cluster_network", "");

  const std::string network = cli::ChooseClusterNetwork({}, "").value();
  std::vector<std::string> arguments = hosts::SecurityFlags(program);
  if (plan.at("init-settings") != 0) {
    for (std::string& flag : hosts::PolicyFlags(program, network))
      arguments.push_back(std::move(flag));
  } else if (plan.at("network") + plan.at("names") != 0) {
    settings.cluster_network = network;
  }
  const absl::Status loaded = known.Load({.arguments = std::move(arguments)});
  CHECK(loaded.ok()) << loaded;
  return settings;
}

// `principal` is the server's own login at the masters, or empty.
std::shared_ptr<auth::Config> SecurityOf(const std::string& principal,
                                         const auth::Config& switches) {
  auto config = std::make_shared<auth::Config>(switches);
  config->credentials = auth::Source{
      "admin pw\nalice pw\nbob pw\ngreg pw\nagent pw\nbridge pw\nmarathon pw\n"
      "chronos pw\nprometheus pw\ndana pw\nbea pw\n"};
  if (!principal.empty()) config->credential = auth::Source{principal + " pw"};
  return config;
}

void ConfigureFramework(framework_host::FrameworkHostOptions& flags) {
  flags.security = SecurityOf(absl::AsciiStrToLower(flags.name),
                              {.http_readonly = true, .http_readwrite = true});
  flags.rights = {RightsText(), ""};
}

void ConfigureMaster(const Settings& settings, master::MasterOptions& flags) {
  const auto security = SecurityOf("", settings.security);
  flags.network.range = settings.cluster_network;
  security->secrets_key = auth::Source{std::string(64, '1')};
  security->acls = auth::Source{auth::ClusterAcls()};
  security->rights = auth::Source{RightsText()};
  security->replica_credential = auth::Source{"replica pw"};
  security->cipher = std::make_shared<HashCipher>();
  flags.security = security;
}

void ConfigureAgent(const Settings& settings, agent::AgentOptions& flags) {
  const auto security = SecurityOf("agent", settings.security);
  security->acls = auth::Source{auth::ClusterAcls()};
  security->token_key = "a key for the executors' tokens";
  flags.security = security;
  flags.additive_reconfiguration =
      settings.reconfiguration_policy == "additive";
  agent::IsolationOptions& isolation = flags.isolation;
  isolation.no_new_privileges = settings.no_new_privileges;
  if (settings.isolation == "auto")
    isolation.cpu = isolation.memory = isolation.pids = isolation.disk = true;
  // Cluster changes these for the other swarms.
  const agent::AgentOptions defaults;
  flags.executor_reregistration_timeout =
      defaults.executor_reregistration_timeout;
  flags.recovery_timeout = defaults.recovery_timeout;
  flags.gc_delay = defaults.gc_delay;
  flags.disk_watch_interval = defaults.disk_watch_interval;
}

marathon::MarathonOptions MarathonOptionsOf(const Plan& plan,
                                            AcmeServer& acme) {
  marathon::MarathonOptions options;
  const Settings settings = SettingsOf("marathon", plan);
  options.rules.features = absl::StrSplit(settings.features, ',');
  options.engine.restrict_gpu_agents = settings.gpu_scheduling == "restricted";
  if (plan.at("greedy-team") != 0) {
    options.engine.max_definition_bytes = kSmallDefinitionBytes;
  }
  options.new_acme_backend = std::bind_front(&AcmeServer::NewBackend, &acme);
  options.engine.max_file_bytes = kSmallFileBytes;
  if (plan.at("steps") != 0 && plan.at("master-hosts") != 0)
    options.engine.port_beside_balancers = 8080;
  if (plan.at("steps") != 0) options.engine.shared_paths = {"/mnt/shared"};
  if (plan.at("steps-expiry") != 0)
    options.engine.volume_retention = kShortRetention;
  options.engine.principal = "marathon";
  options.engine.replace_on_suspicion = settings.replace_on_suspicion;
  return options;
}

int MasterHosts(const Plan& plan) {
  return static_cast<int>(plan.at("master-hosts"));
}

int ServersOf(const Plan& plan) {
  return MasterHosts(plan) == 0 ? 3 : MasterHosts(plan);
}

StoreKind StoreOf(const Plan& plan) {
  return HasZooKeeper(plan) ? StoreKind::kZooKeeper : StoreKind::kLog;
}

// A scenario may add this knob. No swarm draws it.
bool IsOnLoopback(const Plan& plan) {
  return std::ranges::any_of(plan.knobs(), [](const Plan::Knob& knob) {
    return absl::string_view(knob.name) == "loopback" && knob.value != 0;
  });
}

ClusterOptions ClusterOptionsOf(const Plan& plan) {
  return {.masters = ServersOf(plan),
          .quorum = ServersOf(plan) / 2 + 1,
          .agents =
              std::max(static_cast<int>(plan.at("agents")), MasterHosts(plan)),
          .zookeepers = HasZooKeeper(plan) ? 3 : 0,
          .builtin_election = !HasZooKeeper(plan),
          .frameworks = 0,
          .shared_addresses = MasterHosts(plan) != 0,
          .loopback = IsOnLoopback(plan),
          .starts_programs = false};
}

template <typename Bridge>
std::vector<Bridge*> AddBridges(Product& product, const Plan& plan,
                                const char* name) {
  std::vector<Bridge*> bridges;
  for (int i = 0; i < std::max(1, MasterHosts(plan)); ++i) {
    bridges.push_back(&product.cluster.Add<Bridge>(
        absl::StrCat(name, i), AddressesOf(product.marathon)));
    bridges.back()->authorization = LoginOf("bridge");
  }
  return bridges;
}

std::vector<Node*> AllNodesOf(Cluster& cluster) {
  std::vector<Node*> nodes;
  for (AgentNode* agent : cluster.agents()) {
    agent->files().capacity = kAgentDiskBytes;
    nodes.push_back(agent);
  }
  nodes.insert(nodes.end(), cluster.masters().begin(), cluster.masters().end());
  for (Node* node : cluster.added_nodes()) nodes.push_back(node);
  return nodes;
}

// The logs of a founder declare no quorum, and so remember where they ran.
void ConfigureFounder(Product& product) {
  std::map<std::string, uint16_t> logs;
  for (const FrameworkHostGroup* group :
       {&product.marathon, &product.chronos}) {
    group->instances()[0]->ChangeFlags([&](auto& flags) {
      flags.store.log_declares_quorum = false;
      logs[flags.name] = flags.bind.port;
    });
  }
  product.cluster.masters()[0]->ChangeFlags([&](master::MasterOptions& flags) {
    flags.quorum = 0;
    flags.other_logs = logs;
  });
}

// Runs until Marathon and Chronos have each lost the event with their first id,
// and have had the time to subscribe again.
void LoseFirstSubscriptions(World& world, Product& product) {
  std::vector<const FrameworkHostGroup*> left = {&product.marathon,
                                                 &product.chronos};
  Network& network = product.cluster.network();
  network.loses_segment = [&](Process& from, Process& to,
                              absl::string_view bytes) {
    // A framework's id is that of the master with a number.
    return dynamic_cast<MasterNode*>(&from.host()) != nullptr &&
           absl::StrContains(bytes, "-000") &&
           std::erase_if(left, [&](const FrameworkHostGroup* group) {
             return std::ranges::count(group->instances(), &to.host()) > 0;
           }) > 0;
  };
  for (int i = 0; i < 30 && !left.empty(); ++i)
    world.RunFor(std::chrono::seconds(1));
  network.loses_segment = nullptr;
  world.RunFor(std::chrono::seconds(2));
}

}  // namespace

bool HasZooKeeper(const Plan& plan) {
  return std::ranges::any_of(plan.knobs(), [&](const Plan::Knob& knob) {
    return knob.name == absl::string_view("zookeeper") && knob.value != 0 &&
           MasterHosts(plan) == 0;
  });
}

std::vector<io::Endpoint> AddressesOf(const FrameworkHostGroup& group) {
  std::vector<io::Endpoint> addresses;
  for (const FrameworkHostNode* node : group.instances()) {
    addresses.push_back(node->address());
  }
  return addresses;
}

void AddHeldSecretsDirectory(AgentNode& agent) {
  FileSystem& files = agent.files();
  CHECK(files.MakeDirectories("/held", {}).ok() &&
        files.SyncDirectory(*files.root()).ok());
  agent.ChangeFlags([](auto& flags) { flags.held_secrets_dir = "/held"; });
}

Product::Product(World& world, const Plan& plan)
    : Testbed(world, ClusterOptionsOf(plan),
              {.name = "Marathon",
               .store = StoreOf(plan),
               .instances = ServersOf(plan),
               .configure = ConfigureFramework},
              marathon::NewFactory(MarathonOptionsOf(plan, acme))),
      chronos(world, cluster,
              {.name = "Chronos",
               .store = StoreOf(plan),
               .instances = ServersOf(plan),
               .port = 4400,
               .configure = ConfigureFramework},
              chronos::NewFactory(chronos::ChronosOptions())),
      balancers(AddBridges<HaproxyNode>(*this, plan, "haproxy")),
      name_servers(AddBridges<DnsNode>(*this, plan, "dns")),
      nodes(AllNodesOf(cluster)),
      hosts(world, nodes) {
  for (HaproxyNode* each : balancers) {
    if (plan.at("https") != 0) each->https = std::make_shared<HttpsModel>();
  }
  for (const FrameworkHostGroup* group : {&marathon, &chronos}) {
    for (FrameworkHostNode* node : group->instances())
      node->ChangeFlags([node](auto& flags) { flags.hostname = node->ip(); });
  }
  const bool is_short = plan.at("steps-short") != 0;
  const Settings masters = SettingsOf("master", plan);
  for (MasterNode* master : cluster.masters()) {
    master->ChangeFlags(std::bind_front(ConfigureMaster, masters));
    master->ChangeFlags(
        [this, is_short, ip = master->ip()](master::MasterOptions& flags) {
          flags.webhook_sender = webhook.NewSender();
          flags.image_retention =
              is_short ? kShortRetention : std::chrono::minutes(10);
          flags.image_registry = [this, ip](io::Environment& process) {
            return NewImageRegistry(process, ip, remote.built[ip]);
          };
        });
  }
  for (AgentNode* agent : cluster.agents()) {
    if (!masters.cluster_network.empty())
      remote.kernels.try_emplace(agent->name());
    agent->ChangeFlags([&](agent::AgentOptions& flags) {
      ConfigureAgent(SettingsOf("agent", plan), flags);
      if (is_short) flags.gc_delay = kShortRetention;
      AddProvisioningSteps(*agent, remote, {}, &flags);
    });
    if (plan.at("steps") != 0) AddHeldSecretsDirectory(*agent);
  }
  if (MasterHosts(plan) == 1 && plan.at("steps") != 0) ConfigureFounder(*this);
  for (Node* node : nodes) node->Restart();
  if (plan.at("steps-lose-subscription") != 0)
    LoseFirstSubscriptions(world, *this);
  cluster.AwaitRegistered(Cluster::kAgentsBound);
  marathon.AwaitLeader();
  chronos.AwaitLeader();
}

cli::Variables Product::Profile() {
  const election::ZooKeeperUrl url = cluster.zookeeper_url();
  return {
      {"MESOS_MASTER",
       has_zookeeper()
           ? absl::StrCat("zk://", absl::StrJoin(url.servers, ","), url.path)
           : hosts::EndpointsText(cluster.master_endpoints())},
      {"MESOS_MARATHON", hosts::EndpointsText(AddressesOf(marathon))},
      {"MESOS_CHRONOS", hosts::EndpointsText(AddressesOf(chronos))}};
}

}  // namespace quorate::sim::stack

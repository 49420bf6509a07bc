#include "sim/stack/product.h"

#include <memory>
#include <utility>

#include "core/auth/config.h"
#include "core/auth/secret.h"
#include "core/chronos/chronos.h"
#include "core/marathon/marathon.h"
#include "sim/auth/hash_cipher.h"
#include "sim/haproxy/https_model.h"
#include "sim/provisioning/steps.h"

namespace quorate::sim::stack {
namespace {

constexpr uint64_t kAgentDiskBytes = 32 << 20;
constexpr char kRights[] = R"({
  "administer": ["admin"], "fetch_keys": ["bridge"], "teams": {
    "shop": {"groups": ["/shop"], "jobs": ["shop-"], "administer": ["alice"],
             "users": ["shop"], "roles": ["*", "shop"], "secrets": ["shop"],
             "privileges": ["unsized_volumes"],
             "host_names": ["*.shop.test"]},
    "lab": {"groups": ["/lab"], "deploy": ["greg"], "users": ["lab"],
            "roles": ["*"]},
    "pay": {"groups": ["/pay"], "jobs": ["pay-"], "deploy": ["bob"],
            "users": ["pay"], "roles": ["*"]}}})";

// `principal` is the server's own login at the masters, or empty.
std::shared_ptr<auth::Config> SecurityOf(const std::string& principal) {
  auto config = std::make_shared<auth::Config>();
  config->credentials = auth::Source{
      "admin pw\nalice pw\nbob pw\ngreg pw\nagent pw\nbridge pw\nMarathon pw\n"
      "Chronos pw\n"};
  config->http_readonly = config->http_readwrite = true;
  if (!principal.empty()) config->credential = auth::Source{principal + " pw"};
  return config;
}

void ConfigureFramework(framework_host::FrameworkHostOptions& flags) {
  flags.security = SecurityOf(flags.name);
  flags.rights = {kRights, ""};
}

void ConfigureMaster(master::MasterOptions& flags) {
  const auto security = SecurityOf("");
  security->frameworks = true;
  security->secrets_key = auth::Source{std::string(64, '1')};
  security->cipher = std::make_shared<HashCipher>();
  flags.security = security;
}

void ConfigureAgent(agent::AgentOptions& flags) {
  const auto security = SecurityOf("agent");
  security->token_key = "a key for the executors' tokens";
  flags.security = security;
  // Cluster changes these for the other swarms.
  const agent::AgentOptions defaults;
  flags.executor_reregistration_timeout =
      defaults.executor_reregistration_timeout;
  flags.gc_delay = defaults.gc_delay;
  flags.disk_watch_interval = defaults.disk_watch_interval;
}

marathon::MarathonOptions MarathonOptionsOf(const Plan& plan,
                                            AcmeServer& acme) {
  marathon::MarathonOptions options;
  options.rules.features = {"secrets"};
  if (plan.at("greedy-team") != 0) {
    options.engine.max_definition_bytes = kSmallDefinitionBytes;
  }
  options.new_acme_backend = std::bind_front(&AcmeServer::NewBackend, &acme);
  options.engine.max_file_bytes = kSmallFileBytes;
  options.engine.principal = "Marathon";
  options.engine.replace_on_suspicion = plan.at("quick-replacement") != 0;
  return options;
}

}  // namespace

std::string LoginOf(const std::string& user) {
  return auth::BasicAuthorization({user, "pw"});
}

std::vector<io::Endpoint> AddressesOf(const FrameworkHostGroup& group) {
  std::vector<io::Endpoint> addresses;
  for (const FrameworkHostNode* node : group.instances()) {
    addresses.push_back(node->address());
  }
  return addresses;
}

Product::Product(World& world, const Plan& plan)
    : cluster(world, {.agents = static_cast<int>(plan.at("agents")),
                      .zookeepers = 1,
                      .builtin_election = true,
                      .frameworks = 0}),
      marathon(world, cluster,
               {.name = "Marathon", .configure = ConfigureFramework},
               marathon::NewFactory(MarathonOptionsOf(plan, acme))),
      chronos(
          world, cluster,
          {.name = "Chronos", .port = 4400, .configure = ConfigureFramework},
          chronos::NewFactory({})),
      balancer(cluster.Add<HaproxyNode>("haproxy", AddressesOf(marathon))),
      dns(cluster.Add<DnsNode>("dns", AddressesOf(marathon))),
      nodes(cluster.added_nodes()) {
  balancer.authorization = dns.authorization = LoginOf("bridge");
  if (plan.at("https") != 0) balancer.https = std::make_shared<HttpsModel>();
  for (MasterNode* master : cluster.masters()) {
    master->ChangeFlags(ConfigureMaster);
    master->ChangeFlags([&](master::MasterOptions& flags) {
      if (plan.at("network") != 0) flags.network.range = "172.20.0.0/16";
    });
    nodes.push_back(master);
  }
  for (AgentNode* agent : cluster.agents()) {
    if (plan.at("network") != 0) remote.kernels.try_emplace(agent->name());
    agent->files().capacity = kAgentDiskBytes;
    agent->ChangeFlags([&](agent::AgentOptions& flags) {
      ConfigureAgent(flags);
      AddProvisioningSteps(*agent, remote, {}, &flags);
    });
    nodes.push_back(agent);
  }
  for (Node* node : nodes) {
    node->process()->Terminate();
    node->Restart();
  }
  cluster.AwaitRegistered(Cluster::kAgentsBound);
  marathon.AwaitLeader();
  chronos.AwaitLeader();
}

}  // namespace quorate::sim::stack

#include "sim/cluster/network/haproxy_node.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/discovery/service.h"
#include "core/network/discovery/watcher.h"
#include "core/network/haproxy/backlogs.h"
#include "core/network/haproxy/certificate_copy.h"
#include "core/network/haproxy/cluster_union.h"
#include "core/network/haproxy/crowding.h"
#include "core/network/haproxy/prober.h"
#include "core/network/haproxy/reporter.h"
#include "core/network/haproxy/route_map.h"
#include "core/network/haproxy/updater.h"
#include "sim/cluster/network/https_model.h"

namespace quorate::sim {
namespace {

using haproxy::ClusterUnion;
using std::chrono::milliseconds;
using Words = std::vector<std::string>;

discovery::WatcherOptions OptionsFor(const std::vector<io::Endpoint>& marathons,
                                     io::Network& network,
                                     const std::string& authorization = "") {
  discovery::WatcherOptions options{.authorization = authorization};
  for (const io::Endpoint& each : marathons) {
    options.marathons.push_back({each.ip, each.port, &network});
  }
  return options;
}

io::Endpoint EndpointOf(const std::string& text) {
  return io::ParseEndpoint(text).value_or(io::Endpoint());
}

int WeightOfServer(const Words& definition) {
  const auto word = std::ranges::find(definition, "weight");
  return word == definition.end() ? 1 : std::stoi(*std::next(word));
}

// The backends that take all paths of their hosts, by host.
std::map<std::string, std::string> BackendsOfHosts(absl::string_view config) {
  std::map<std::string, std::string> backends;
  const std::string route_map = haproxy::RouteMapFileOf(config);
  for (absl::string_view line : absl::StrSplit(route_map, '\n')) {
    std::pair<absl::string_view, absl::string_view> entry =
        absl::StrSplit(line, ' ');
    if (absl::ConsumeSuffix(&entry.first, haproxy::kRouteOf))
      backends.emplace(entry.first, entry.second);
  }
  return backends;
}

// Simulated containers have no sockets, so HaproxyNode::reaches decides.
class ProbedNetwork final : public io::Network {
 public:
  ProbedNetwork(const HaproxyNode& node, io::Clock& clock)
      : node_(node), clock_(clock) {}

  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(const io::Endpoint&,
                                                       OnAccepted) override {
    return absl::UnimplementedError("probes do not listen");
  }

  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected done) override {
    const bool reaches = !node_.reaches || node_.reaches(to);
    auto attempt = std::make_unique<Attempt>();
    attempt->end = clock_.RunAfter(reaches ? milliseconds(1) : timeout, [=] {
      if (reaches) return done(std::unique_ptr<io::Connection>());
      done(absl::DeadlineExceededError("the server does not answer"));
    });
    return attempt;
  }

 private:
  struct Attempt : io::Connector {
    io::Timer end;
  };

  const HaproxyNode& node_;
  io::Clock& clock_;
};

}  // namespace

class HaproxyNode::Bridge final : public Program, private haproxy::Haproxy {
 public:
  Bridge(HaproxyNode& node, io::Environment& environment)
      : node_(node),
        environment_(environment),
        clock_(environment.clock()),
        random_(environment.random()),
        clusters_(node.saved_),
        updater_(clock_, *this, {}),
        watcher_(clock_,
                 OptionsFor(node.marathons_, environment.network(),
                            node.authorization),
                 [this](const discovery::Services& all) {
                   Update(ClusterUnion::kCurrent, all);
                   if (certificates_) certificates_->Update(watcher_);
                 }),
        reporter_(clock_, watcher_, node.name()),
        probed_(node, clock_),
        prober_(clock_, probed_, reporter_) {
    node.bridge_ = self_;
    if (node.connections) PollConnections();
    if (node.certificate_life > io::Duration())
      reporter_.certificates.push_back(
          {clock_.WallNow() + node.certificate_life, "/site.pem",
           clock_.WallNow()});
    updater_.RestoreHolders(node.saved_);
    updater_.on_problems = [this](const auto&, const auto& problems) {
      reporter_.Update(watcher_.services(), problems, updater_.causes());
    };
    updater_.on_settled = [this](const auto& all) {
      reporter_.SetHttps(updater_.has_https());
      reporter_.OnSettled(all);
      prober_.OnSettled(all, updater_.running());
      backlogs_.SetConfig(updater_.running());
    };
    if (node.https) {
      challenges_.emplace(environment, *node.https);
      certificates_.emplace(
          environment, "/certificates",
          std::bind_front(&haproxy::Updater::SetCertificates, &updater_));
    }
    if (node.old_marathons.empty()) return;
    updater_.comments = [this] { return clusters_.Comments(); };
    discovery::WatcherOptions options =
        OptionsFor(node.old_marathons, environment.network());
    options.is_old_cluster = true;
    old_watcher_.emplace(clock_, std::move(options),
                         [this](const discovery::Services& all) {
                           Update(ClusterUnion::kOld, all);
                         });
  }

  haproxy::Reporter& reporter() { return reporter_; }

 private:
  void Update(ClusterUnion::Cluster cluster, const discovery::Services& all) {
    const discovery::Services* served =
        old_watcher_ ? clusters_.Update(cluster, all) : &all;
    if (served != nullptr) updater_.Update(*served);
  }

  void PollConnections() {
    poll_ = clock_.RunAfter(std::chrono::seconds(1), [this] {
      // All connections are to one frontend.
      const uint64_t open = node_.connections();
      std::string info = absl::StrCat("\nCurrConns: ", open, "\n");
      if (crowding_.NextCommands().back().starts_with("show stat"))
        absl::StrAppend(&info, "sites,FRONTEND,,,", open, ",0,",
                        haproxy::Settings().max_connections, "\n");
      const haproxy::Crowding::State state =
          crowding_.Judge(info, clock_.Now());
      reporter_.SetFull(state.full);
      updater_.SetCrowded(state.crowded);
      std::string output;
      for (const std::string& command : backlogs_.NextCommands(info))
        output += node_.Weigh(command);
      backlogs_.Judge(output);
      PollConnections();
    });
  }

  absl::Status CanListen(const io::Endpoint&) override {
    return absl::OkStatus();
  }

  void Check(const std::string&, const Done&) override {
    node_.world().Fail("the bridge has checked a template without the flag");
  }

  void Load(std::string config, Done done) override {
    Later(milliseconds(200), [=, this] {
      if (Fails()) return done(absl::InvalidArgumentError("injected"));
      if (Fails()) return done(absl::UnavailableError("injected"));
      if (node_.https && !node_.https->Load(config, environment_.disk()).ok()) {
        return done(absl::InvalidArgumentError("a certificate is unreadable"));
      }
      node_.saved_ = config;
      ++node_.reloads_;
      node_.Load(config);
      done(Fails() ? absl::UnavailableError("injected") : absl::OkStatus());
    });
  }

  void Execute(std::vector<std::string> commands, Done done) override {
    Later(milliseconds(5), [=, this] {
      for (const std::string& command : commands) {
        node_.Execute(command);
        if (Fails()) return done(absl::UnavailableError("injected"));
      }
      done(absl::OkStatus());
    });
  }

  void Save(std::string config) override {
    RequireIdle();
    node_.saved_ = std::move(config);
  }

  void RequireIdle() {
    if (busy_) node_.world().Fail("the bridge has overlapped two operations");
  }

  void Later(io::Duration at_most, std::function<void()> work) {
    RequireIdle();
    busy_ = true;
    timer_ = clock_.RunAfter(random_.Between(milliseconds(1), at_most),
                             [this, work = std::move(work)] {
                               busy_ = false;
                               work();
                             });
  }

  bool Fails() { return random_.Fraction() < node_.failure_chance; }

  const std::shared_ptr<Bridge*> self_ = std::make_shared<Bridge*>(this);
  HaproxyNode& node_;
  io::Environment& environment_;
  io::Clock& clock_;
  io::Random& random_;
  bool busy_ = false;
  io::Timer timer_;
  haproxy::Crowding crowding_{haproxy::Settings().max_connections};
  haproxy::Backlogs backlogs_;
  io::Timer poll_;
  ClusterUnion clusters_;
  haproxy::Updater updater_;
  discovery::Watcher watcher_;
  std::optional<discovery::Watcher> old_watcher_;
  haproxy::Reporter reporter_;
  ProbedNetwork probed_;
  haproxy::Prober prober_;
  std::optional<ChallengePort> challenges_;
  std::optional<haproxy::CertificateCopy> certificates_;
};

HaproxyNode::HaproxyNode(World& world, Network& network, Ensemble& ensemble,
                         std::string name, std::string ip,
                         std::vector<io::Endpoint> marathons)
    : Node(world, network, ensemble, std::move(name), std::move(ip)),
      marathons_(std::move(marathons)) {}

ProgramFactory HaproxyNode::MakeFactory() {
  return [this](io::Environment& environment) {
    if (std::exchange(boot_id_, BootId()) != BootId()) {
      Load(saved_);
      if (https && !https->Load(saved_, environment.disk()).ok()) *https = {};
    }
    return std::make_unique<Bridge>(*this, environment);
  };
}

bool HaproxyNode::CallHook(const std::string& call) {
  const std::shared_ptr<Bridge*> bridge = bridge_.lock();
  return up() && bridge && (*bridge)->reporter().AddHookCall(call);
}

std::map<int, std::set<io::Endpoint>> HaproxyNode::Servers() const {
  std::map<int, std::set<io::Endpoint>> by_port;
  for (const auto& [name, backend] : backends_) {
    by_port[backend.port].merge(backend.Enabled());
  }
  return by_port;
}

std::set<io::Endpoint> HaproxyNode::ServersOfHost(
    const std::string& host) const {
  const auto name = backend_of_host_.find(host);
  if (name == backend_of_host_.end()) return {};
  return backends_.at(name->second).Enabled();
}

std::set<io::Endpoint> HaproxyNode::Backend::Enabled() const {
  std::set<io::Endpoint> endpoints;
  for (const std::string& name : enabled) endpoints.insert(servers.at(name));
  return endpoints;
}

void HaproxyNode::Load(absl::string_view config) {
  loaded_ = std::string(config);
  backend_of_host_ = BackendsOfHosts(config);
  backends_.clear();
  Backend* backend = nullptr;
  for (absl::string_view line : absl::StrSplit(config, '\n')) {
    const Words words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (words.size() < 2) continue;
    if (words[0] == "listen" || words[0] == "backend")
      backend = &backends_[words[1]];
    if (backend == nullptr) continue;
    if (words[0] == "bind") backend->port = EndpointOf(words[1]).port;
    if (words[0] == "server") {
      backend->servers[words[1]] = EndpointOf(words.at(2));
      backend->enabled.insert(words[1]);
      backend->weights[words[1]] = WeightOfServer(words);
    }
  }
  if (on_change) on_change();
}

std::map<io::Endpoint, int> HaproxyNode::Weights(int port) const {
  std::map<io::Endpoint, int> weights;
  for (const auto& [name, backend] : backends_) {
    if (backend.port != port) continue;
    for (const std::string& server : backend.enabled)
      weights[backend.servers.at(server)] = backend.weights.at(server);
  }
  return weights;
}

// A reload may have removed the backend or the server.
std::string HaproxyNode::Weigh(absl::string_view command) {
  const Words words = absl::StrSplit(command, absl::ByAnyChar(" /"));
  if (!backends_.contains(words.at(2))) return "No such proxy.\n";
  Backend& backend = backends_.at(words[2]);
  if (words[0] == "set") {
    if (!backend.servers.contains(words.at(3))) return "No such server.\n";
    // Only servers with HAProxy's default weight get a percentage.
    backend.weights[words[3]] = words.at(4) == "100%" ? 1 : std::stoi(words[4]);
    return "";
  }
  std::string rows;
  for (const auto& [name, server] : backend.servers) {
    auto& [requests, answers] = backend.counters[name];
    if (backend.weights.at(name) > 0) {
      requests += 10;
      if (!drops_requests || !drops_requests(server)) answers += 10;
    }
    absl::StrAppend(&rows, words[2], ",", name, ",,,", connections_of(server),
                    ",,,", requests, std::string(10, ','),
                    backend.enabled.contains(name) ? "UP," : "MAINT,",
                    backend.weights.at(name), ",1", std::string(21, ','),
                    answers, std::string(10, ','), "\n");
  }
  return rows;
}

void HaproxyNode::Execute(absl::string_view command) {
  const Words words = absl::StrSplit(command, absl::ByAnyChar(" /"));
  if (words[0] == "shutdown") return;  // The model has no sessions.
  const auto backend = backends_.find(words.at(2));
  const std::string& server = words.at(3);
  const bool adds = words[0] == "add";
  if (backend == backends_.end() ||
      backend->second.servers.contains(server) == adds) {
    return world().Fail(absl::StrCat("HAProxy would refuse '", command, "'"));
  }
  if (adds) {
    backend->second.servers[server] = EndpointOf(words.at(4));
    backend->second.weights[server] = WeightOfServer(words);
  } else if (words[0] == "disable") {
    backend->second.enabled.erase(server);
  } else if (words[1] == "server") {
    backend->second.enabled.insert(server);
  }
  if (on_change) on_change();
}

}  // namespace quorate::sim

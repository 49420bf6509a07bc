// Visitors open connections to a load balancer, and leave them idle.

#include <algorithm>
#include <deque>
#include <numeric>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/network/haproxy/settings.h"
#include "scenarios/limits/calm_site.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

// A keep-alive of 10 s holds 1,000 visitors a second, and the usual one 55.
sim::Plan DrawVisitorPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("visitor plan");
  sim::Plan plan;
  plan.Add({"visitors", Kind::kSize, 60 + random->Below(740), 60, 800});
  plan.Add({"steps", Kind::kSize, 3 + random->Below(6), 1, 100});
  for (const char* option :
       {"restarts", "deployments", "failed-reloads", "http"})
    plan.Add({option, Kind::kOption, random->Below(2), 0, 1});
  return plan;
}

class VisitorSwarm {
 public:
  VisitorSwarm(sim::World& world, const sim::Plan& plan)
      : world_(world),
        plan_(plan),
        site_(world, 1),
        balancer_(site_.stack.product.balancer),
        random_(world.NewRandom(kScenarioStream)) {}

  void Run() {
    balancer_.connections = [this] { return Connections(); };
    balancer_.connections_of = [this](const io::Endpoint& server) {
      return server == odd_server_ ? odd_connections_ : 10;
    };
    balancer_.drops_requests = [this](const io::Endpoint& server) {
      return server == odd_server_ && odd_server_drops_;
    };
    RestartBalancer();
    Deploy();
    Visit();
    if (plan_.at("failed-reloads") != 0) balancer_.failure_chance = 0.2;
    visitors_ = plan_.at("visitors");
    for (uint64_t i = 0; i < plan_.at("steps"); ++i) Step();
    balancer_.failure_chance = 0;
    world_.RunFor(5min);
    turned_away_ = 0;
    world_.RunFor(70min);  // This outlasts Crowding::kCrowdedFor.
    ExpectRoom();
    visitors_ = 2000;
    world_.RunFor(2min);
    site_.ExpectOutput("status", "haproxy.max_connections");
    visitors_ = 1;
    world_.RunFor(3min);
    site_.ExpectSuccess(site_.stack.mesos.Run("status"));
  }

 private:
  // The program polls once a second, so it can prevent every wait unless its
  // reload fails.
  void Step() {
    world_.RunFor(random_->Between(1s, 5min));
    if (plan_.at("failed-reloads") == 0) ExpectRoom();
    CheckWeights();
    if (random_->Below(2) == 0 && plan_.at("restarts") != 0) RestartBalancer();
    if (random_->Below(2) == 0 && plan_.at("deployments") != 0) Deploy();
  }

  // One server becomes slow, or fails at once and so has no connections.
  void CheckWeights() {
    if (balancer_.failure_chance > 0) return;
    const auto servers = balancer_.Weights(port_);
    if (servers.size() != 3) return world_.Fail("a server is missing");
    odd_server_ = std::next(servers.begin(), random_->Below(3))->first;
    if (plan_.at("http") != 0) return CheckPause();
    odd_connections_ = random_->Below(2) * 100;
    world_.RunFor(5s);
    for (const auto& [server, weight] : balancer_.Weights(port_)) {
      const bool is_slow = server == odd_server_ && odd_connections_ > 0;
      if (weight != (is_slow ? 1 : 100))
        world_.Fail(absl::StrCat(is_slow ? "a slow" : "a quick",
                                 " server has the weight ", weight));
    }
  }

  // In HTTP mode, one server drops its requests for a while.
  void CheckPause() {
    for (const bool drops : {true, false}) {
      odd_server_drops_ = drops;
      world_.RunFor(drops ? 5s : 30s);
      for (const auto& [server, weight] : balancer_.Weights(port_)) {
        if ((weight == 0) != balancer_.drops_requests(server))
          world_.Fail(weight == 0 ? "a sound server is paused"
                                  : "a server that drops requests gets more");
      }
    }
  }

  void ExpectRoom() {
    if (turned_away_ == 0) return;
    world_.Fail(
        absl::StrCat("idle visitors have filled the load balancer, and ",
                     turned_away_, " others had to wait"));
  }

  void RestartBalancer() {
    balancer_.Kill();
    balancer_.Restart();
  }

  // A new port needs a reload, and fails its deployment if that fails.
  void Deploy() {
    const sim::stack::Exit exit = site_.kiosk.Deploy(site_.kiosk.Service(
        "web", site_.kiosk.kForever,
        absl::StrCat(
            "scale: 3, ports: ['", ++port_, ":80']",
            plan_.at("http") != 0 ? ", labels: {HAPROXY_0_MODE: http}" : "")));
    if (balancer_.failure_chance == 0) site_.ExpectSuccess(exit);
  }

  // Each reload starts a worker without connections.
  uint64_t Connections() {
    if (std::exchange(reloads_, balancer_.reloads()) != reloads_) open_.clear();
    return std::accumulate(open_.begin(), open_.end(), uint64_t{0});
  }

  void Visit() {
    const bool is_short =
        absl::StrContains(balancer_.loaded(), "http-keep-alive 10s");
    if (open_.size() >= (is_short ? 10 : 180)) open_.pop_front();
    const uint64_t room = haproxy::Settings().max_connections - Connections();
    open_.push_back(std::min(visitors_, room));
    turned_away_ += visitors_ - open_.back();
    world_.After(1s, "visitors arrive", [this] { Visit(); });
  }

  sim::World& world_;
  const sim::Plan& plan_;
  CalmSite site_;
  sim::HaproxyNode& balancer_;
  const std::unique_ptr<io::Random> random_;
  int port_ = 8100;
  int reloads_ = 0;
  uint64_t visitors_ = 0;      // In each second.
  std::deque<uint64_t> open_;  // By the second of their arrival.
  uint64_t turned_away_ = 0;
  io::Endpoint odd_server_;
  uint64_t odd_connections_ = 0;
  bool odd_server_drops_ = false;
};

// Idle visitors do not fill a load balancer, too many others are reported, and
// only a slow or dropping server is spared.
const Registration visitor_swarm({"Swarm.Visitors", nullptr, DrawVisitorPlan,
                                  [](sim::World& world, const sim::Plan& plan) {
                                    VisitorSwarm(world, plan).Run();
                                  }});

}  // namespace
}  // namespace quorate::scenarios

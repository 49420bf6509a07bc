// At every tick, a client calls each app through its service port and its DNS
// name, and the web app through its virtual host. A request succeeds if one of
// the listed servers answers, because HAProxy and DNS clients try the others.
//
// * A request never reaches another app.
// * The last servers are not withdrawn while they work, under any fault.
// * In a calm cluster, a healthy instance gets requests within kPublishTime.

#include <algorithm>
#include <set>

#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

// Two health checks, and the way to the balancer.
constexpr io::Duration kPublishTime = 15s;

class Requests final : public Feature {
 public:
  explicit Requests(Stack& stack) : Feature(stack) {
    const HaproxyNode* balancer = &stack.product.balancer;
    const DnsNode* dns = &stack.product.dns;
    for (const auto& [id, app] : stack.shop.file) {
      const int port = app.service_port;
      const std::string name = absl::StrCat("_", id.substr(id.rfind('/') + 1),
                                            "-shop._tcp.marathon");
      routes_.push_back({absl::StrCat("port ", port), id, balancer,
                         [=] { return balancer->Servers()[port]; }});
      routes_.push_back({name, id, dns, [=] { return dns->Endpoints(name); }});
    }
    routes_.push_back({kWebHost, kWeb, balancer,
                       [=] { return balancer->ServersOfHost(kWebHost); }});
  }

  void Tick() override {
    for (Route& route : routes_) Send(route);
  }

  void CheckEnd() override {
    for (const Route& route : routes_) {
      if (route.answering.size() ==
              stack_.instances.Healthy(route.app).size() &&
          route.answering.size() == route.servers().size()) {
        continue;
      }
      Fail(route.name, " does not end with exactly the healthy instances");
    }
  }

 private:
  struct Route {
    std::string name;
    std::string app;
    const Host* entry;  // The client is beside this host.
    std::function<std::set<io::Endpoint>()> servers;
    Instances::List answering =
        {};  // The servers that worked at the last tick.
    io::Instant last_success = {};
  };

  static bool Claims(const Route& route, const Instance& instance) {
    return route.name != kWebHost ||
           instance.Variable("MARATHON_APP_LABEL_HAPROXY_0_VHOST") == kWebHost;
  }

  static bool Answers(const Route& route, const Instance& instance) {
    const Network& network = instance.host->network();
    return instance.healthy() && instance.host->up() && route.entry->up() &&
           network.Reaches(route.entry->ip(), instance.host->ip()) &&
           network.Reaches(instance.host->ip(), route.entry->ip());
  }

  void Send(Route& route) {
    const Instances::List before = std::exchange(route.answering, {});
    const std::set<io::Endpoint> servers = route.servers();
    for (const io::Endpoint& server : servers) {
      const Instance* instance = stack_.instances.At(server);
      if (instance == nullptr || !Answers(route, *instance)) continue;
      if (instance->app == route.app) {
        route.answering.push_back(instance);
      } else if (!stack_.outages.calm() && OnceListenedAt(route.app, server)) {
        stack_.world.Tolerate("an outdated route led to a reused host port");
      } else {
        Fail("a request to ", route.name, " reaches ", instance->ToString());
      }
    }
    if (!route.answering.empty()) {
      route.last_success = now();
      return;
    }
    if (servers.empty()) CheckWithdrawal(route, before);
    CheckDelay(route);
  }

  bool OnceListenedAt(const std::string& app, const io::Endpoint& at) const {
    return std::ranges::any_of(stack_.instances.history(),
                               [&](const auto& each) {
                                 return each.app == app && each.address == at;
                               });
  }

  void CheckWithdrawal(const Route& route, const Instances::List& withdrawn) {
    if (stack_.shop.Minimum(route.app) == 0) return;
    // The operator may be moving the app to another name.
    for (const Instance* instance : stack_.instances.Running(route.app)) {
      if (!Claims(route, *instance)) return;
    }
    for (const Instance* instance : withdrawn) {
      if (!Answers(route, *instance)) continue;
      return Fail("requests to ", route.name,
                  " fail, because its last servers were withdrawn; ",
                  instance->ToString(), " is healthy");
    }
  }

  void CheckDelay(const Route& route) {
    for (const Instance* instance : stack_.instances.Healthy(route.app)) {
      const io::Instant since =
          std::max({route.last_success, *instance->listening_since,
                    stack_.outages.calm_since()});
      if (!Claims(route, *instance) || now() < since + kPublishTime) continue;
      return Fail("requests to ", route.name, " keep failing, although ",
                  instance->ToString(), " is healthy");
    }
  }

  std::vector<Route> routes_;
};

}  // namespace

std::unique_ptr<Feature> NewRequests(Stack& stack) {
  return std::make_unique<Requests>(stack);
}

}  // namespace quorate::sim::stack

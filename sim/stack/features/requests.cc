// At every tick, a client on each live host calls each app through its service
// port and its DNS name, and the web app through its virtual host. HAProxy
// tries another server if one does not answer, and a DNS client need not.
//
// * A request never reaches another app.
// * The last servers are not withdrawn while they work, under any fault. Where
//   a command lets them stop, they stop soon or get their requests back.
// * A healthy instance gets requests within kPublishTime.
// * A name does not list a dead address beside a working one for that long.
// * An instance has no request in flight when it is stopped.

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

// Two health checks or a suspicion, and the way to the balancer.
constexpr io::Duration kPublishTime = 15s;
constexpr io::Duration kTimeInFlight = 2s;
constexpr char kHasCause[] = "a failed request has a cause";

class Requests final : public Feature {
 public:
  explicit Requests(Stack& stack) : Feature(stack) {
    for (const HaproxyNode* balancer : stack.product.balancers) {
      for (const auto& [id, app] : stack.shop.file) {
        const int port = app.service_port;
        routes_.push_back({absl::StrCat("port ", port), id, balancer,
                           [=] { return balancer->Servers()[port]; }});
      }
      routes_.push_back({kWebHost, kWeb, balancer,
                         [=] { return balancer->ServersOfHost(kWebHost); }});
    }
    for (const DnsNode* dns : stack.product.name_servers) {
      for (const auto& [id, app] : stack.shop.file) {
        const std::string name = absl::StrCat("_", id.substr(id.rfind('/') + 1),
                                              "-shop._tcp.marathon");
        routes_.push_back({name, id, dns, [=] { return dns->Endpoints(name); },
                           /*is_name=*/true});
      }
    }
  }

  void Tick() override {
    for (Route& route : routes_) {
      if (route.entry->up()) Send(route);
    }
  }

  void OnEnded(const Instance& instance) override {
    if (!instance.listening_since || !instance.wait_status ||
        instance.sick_since)
      return;
    for (const Route& route : routes_) {
      const auto last = route.last_served.find(instance.spec.id);
      if (route.is_name || !route.entry->up() ||
          last == route.last_served.end())
        continue;
      const Path path = PathOf(route)
                            .Program(*instance.host)
                            .Unless(instance.host == stack_.drained &&
                                        stack_.shop.is_drained_at_once,
                                    "the host is drained with --now");
      if (Breaks("a stop cuts no request", path, now() - 5s,
                 now() < last->second + kTimeInFlight))
        Fail(instance.ToString(), " is stopped during a request to ",
             route.ToString());
    }
  }

  void CheckEnd() override {
    for (const Route& route : routes_) {
      const size_t healthy = stack_.instances.Healthy(route.app).size();
      if (Breaks("the routes end with the healthy instances",
                 route.answering.size() != healthy ||
                     route.servers().size() != healthy))
        Fail(route.ToString(),
             " does not end with exactly the healthy instances");
    }
  }

 private:
  struct Route {
    std::string ToString() const {
      return absl::StrCat(name, " at ", entry->name());
    }

    std::string name;
    std::string app;
    const Host* entry;  // The client is on this host.
    std::function<std::set<io::Endpoint>()> servers;
    bool is_name = false;
    // The servers that worked at the last tick.
    Instances::List answering = {};
    // When each instance last got a request, by the id of its container.
    std::map<std::string, io::Instant> last_served = {};
    io::Instant last_success = {};
    io::Instant last_without_dead = {};
  };

  static Path PathOf(const Route& route) {
    return Path().Marathon().Program(*route.entry);
  }

  static bool Claims(const Route& route, const Instance& instance) {
    return route.name != kWebHost ||
           instance.Variable("MARATHON_APP_LABEL_HAPROXY_0_VHOST") == kWebHost;
  }

  static bool Answers(const Route& route, const Instance& instance) {
    const Network& network = instance.host->network();
    return instance.healthy() && instance.host->up() &&
           network.Reaches(route.entry->ip(), instance.host->ip()) &&
           network.Reaches(instance.host->ip(), route.entry->ip());
  }

  void Send(Route& route) {
    const Instances::List before = std::exchange(route.answering, {});
    const std::set<io::Endpoint> servers = route.servers();
    bool lists_dead = false;
    bool lists_unreachable = false;
    for (const io::Endpoint& server : servers) {
      const Instance* instance = stack_.instances.At(server);
      if (instance == nullptr) {
        lists_dead = true;
      } else if (!Answers(route, *instance)) {
        lists_unreachable = true;
      } else if (instance->app != route.app) {
        CheckStranger(route, *instance);
      } else {
        route.answering.push_back(instance);
        if (IsKnown(route, *instance))
          route.last_served[instance->spec.id] = now();
      }
    }
    if (route.is_name) CheckAddresses(route, lists_dead);
    if (!route.answering.empty()) {
      route.last_success = now();
      return;
    }
    if (servers.empty()) CheckWithdrawal(route, before);
    CheckFailure(route, lists_unreachable);
  }

  // A resident instance has the address of its predecessor, so a route may lead
  // to it before the cluster knows of it.
  bool IsKnown(const Route& route, const Instance& instance) {
    if (!stack_.shop.file.at(route.app).has_volume ||
        route.last_served.contains(instance.spec.id))
      return true;
    return now() > *instance.listening_since + kPublishTime &&
           stack_.outages.IsClear(PathOf(route).Program(*instance.host),
                                  now() - kPublishTime);
  }

  // An outdated route may lead to a host port that another app has taken.
  void CheckStranger(const Route& route, const Instance& stranger) {
    const bool is_reused =
        std::ranges::any_of(stack_.instances.history(), [&](const auto& each) {
          return each.app == route.app && each.address == stranger.address;
        });
    if (Breaks("a request reaches no other app",
               is_reused ? PathOf(route).Program(*stranger.host) : Path(),
               now(), true))
      Fail("a request to ", route.ToString(), " reaches ", stranger.ToString());
  }

  void CheckAddresses(Route& route, bool lists_dead) {
    if (!lists_dead || route.answering.empty()) route.last_without_dead = now();
    if (route.answering.empty()) return;
    // If all hosts are in doubt, the name keeps all addresses.
    const Path path =
        PathOf(route).Launches().Program(*route.answering.front()->host);
    if (Breaks("a name lists no dead address", path, now() - kPublishTime,
               now() > route.last_without_dead + kPublishTime))
      Fail(route.ToString(), " keeps listing a dead address");
  }

  void CheckWithdrawal(const Route& route, const Instances::List& withdrawn) {
    if (stack_.shop.Minimum(route.app) == 0) return;
    // The operator may be moving the app to another name.
    for (const Instance* instance : stack_.instances.Running(route.app)) {
      if (!Claims(route, *instance)) return;
    }
    // A scaling may have chosen the instance that outlives the other's host.
    const auto was_just_lost = [&](const Instance& each) {
      return each.app == route.app && each.ended && !each.wait_status &&
             now() < *each.ended + kPublishTime;
    };
    if (!stack_.shop.promises[route.app].steady &&
        std::ranges::any_of(stack_.instances.history(), was_just_lost))
      return;
    for (const Instance* instance : withdrawn) {
      if (!Answers(route, *instance) ||
          !route.last_served.contains(instance->spec.id) ||
          !Breaks("the last servers are not withdrawn", ChecksOf(*instance),
                  now(), true))
        continue;
      return Fail("requests to ", route.ToString(),
                  " fail, because its last servers were withdrawn; ",
                  instance->ToString(), " is healthy");
    }
  }

  // The faults that make a healthy instance fail its health checks.
  Path ChecksOf(const Instance& instance) const {
    return stack_.shop.file.at(instance.app).probed
               ? Path().BadLinksOf(*instance.host)
               : Path();
  }

  void CheckFailure(const Route& route, bool lists_unreachable) {
    const Instance* oldest = nullptr;
    for (const Instance* each : stack_.instances.Healthy(route.app)) {
      if (Claims(route, *each) && Answers(route, *each) &&
          (oldest == nullptr || each->started < oldest->started))
        oldest = each;
    }
    if (oldest == nullptr) {
      if (stack_.shop.promises[route.app].may_stop) return;
      Breaks(kHasCause, Path().Unless(true, "no instance works within reach"),
             now(), true);
      return;
    }
    Path path = PathOf(route)
                    .And(ChecksOf(*oldest))
                    .Unless(lists_unreachable,
                            "the listed servers are out of the client's reach");
    // Marathon needs its agent to learn of an instance, but not to give back
    // the routes of one that it knows to be out of reach.
    if (!route.last_served.contains(oldest->spec.id) ||
        stack_.shop.promises[route.app].may_stop ||
        stack_.plan.at("init-settings") == 0)
      path.Program(*oldest->host);
    // The listed servers may have died without the cluster's knowledge.
    path.Launches();
    // An idle agent may take half a minute to notice that its master's host has
    // rebooted, and the kill of a withdrawn instance is repeated only after
    // that.
    const int times = stack_.shop.promises[route.app].may_stop ? 3 : 1;
    if (Breaks(kHasCause, path, now() - times * kPublishTime,
               now() > std::max(route.last_success, *oldest->listening_since) +
                           kPublishTime))
      Fail("requests to ", route.name, " keep failing at ", route.entry->name(),
           ", although ", oldest->ToString(), " is healthy");
  }

  std::vector<Route> routes_;
};

}  // namespace

std::unique_ptr<Feature> NewRequests(Stack& stack) {
  return std::make_unique<Requests>(stack);
}

}  // namespace quorate::sim::stack

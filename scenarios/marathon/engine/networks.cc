// What Marathon tells the cluster network, the name servers and the load
// balancers, and how long it waits for them.

#include <algorithm>
#include <string>
#include <vector>

#include "scenarios/marathon/engine/user.h"
#include "sim/world/containers.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

void EnableNetwork(User& u) {
  u.cluster.masters().front()->ChangeFlags(
      [](auto& flags) { flags.network.range = "10.200.0.0/16"; });
  u.RestartMaster();
  u.world.RunFor(5s);
}

App Networked(const std::string& name, int instances = 1) {
  return App(name, instances)
      .Service()
      .Set("networks", StrCat("[{'name':'/shop/default','labels':{'aliases':'",
                              name, "-alias'}}]"));
}

// A dependant starts when the name servers know its dependency.
void AwaitNameServers(User& u) {
  const App db("db");
  const App web = App("web").DependOn(db);
  const io::Duration lag = u.OneOf({2s, 6s, 60s});
  int64_t passed = 0;
  u.AwaitEnd(u.PutGroup({db, web}));
  const auto report = [&] {
    return u
        .Get(StrCat("/v2/quorate/services?nameServer=a&barrier=",
                    passed))["barrier"]
        .AsInt();
  };
  passed = report();
  // This number is that of an earlier leader, whose clock was an hour ahead.
  if (u.Toss()) passed += 1h / 1us;
  report();
  std::vector<App> next = {db, web};
  for (App& app : next) ++app.release;
  const io::Instant since = u.world.now();
  u.PutGroup(next);
  u.Await(
      [&] {
        const int64_t barrier = report();
        if (u.world.now() - since >= lag) passed = barrier;
        return u.Count(web, 2) > 0;
      },
      20s, "a dependant starts");
  const io::Duration wanted = std::min<io::Duration>(lag, 10s);
  u.RequireBetween(u.world.now() - since, wanted, wanted + 3s,
                   "a step waits for the name servers, for at most 10 s");
  u.AwaitRunning(web);
}

// An instance stops as soon as every balancer has dropped it.
void AwaitBalancers(User& u) {
  App web = App("web").Service().Label("HAPROXY_GROUP", "external");
  u.Deploy(web);
  u.Accepted("PUT", "/v2/quorate/floating-address", "{'address':'192.0.2.10'}");
  u.Checkpoint();
  u.world.RunFor(30s);
  const auto report = [&](const char* name, const std::string& dropped) {
    u.Accepted("PUT", StrCat("/v2/quorate/balancers/", name),
               StrCat("{'problems':[],'dropped':['", dropped, "']}"));
  };
  for (const bool all_drop : {u.Toss(), u.Toss()}) {
    for (const char* name : {"a", "b"}) report(name, "none");
    const Task& old = u.AnyTask(web);
    ++web.release;
    const std::string deployment = u.Put(web);
    u.AwaitShown(web, {"1 instance is stopping"});
    const io::Instant since = u.world.now();
    report("a", old.task_id());
    u.world.RunFor(1s);
    report("b", all_drop ? old.task_id() : "none");
    u.AwaitEnd(deployment);
    u.RequireBetween(old.ended.value_or(since) - since, all_drop ? 1s : 2500ms,
                     all_drop ? 1500ms : 4s, "a stop waits for the balancers");
  }
  u.Require(Mentions(u.Get("/v2/quorate/balancers"), {"192.0.2.10"}),
            "the floating address is kept");
}

// A deployment names a service's address once the service listens behind it.
void AnnounceAnAddress(User& u) {
  EnableNetwork(u);
  App web = Networked("web").Label("HAPROXY_GROUP", "external");
  web.Label("HAPROXY_0_VHOST", "shop.test");
  web.Label("QUORATE_DEPLOY_MIN_UPTIME_SECONDS", 40);
  web.docker_fields = ",'portMappings':[{'containerPort':80}]";
  const std::string deployment = u.PutProject({web});
  u.world.RunUntil([&] { return !u.Started(web).empty(); }, 1min);
  const Task& task = u.AnyTask(web);
  auto& listening = task.host->containers().sockets[task.spec.id].listening;
  listening.clear();
  u.AwaitShown(web, {"'running':1"});
  for (const int port : {u.OneOf({81, 40000}), 80}) {
    listening.push_back(port);
    u.Accepted("PUT", "/v2/quorate/balancers/a", "{'problems':[]}");
    u.world.RunFor(2s);
    u.Require(Mentions(u.Summary(web)["answersAt"], {"http://shop.test"}) ==
                  (port == 80),
              "an address is named when its port is open");
  }
  // The load balancer must still report at the end of the minimum uptime.
  u.world.RunFor(30s);
  u.Accepted("PUT", "/v2/quorate/balancers/a", "{'problems':[]}");
  u.AwaitEnd(deployment);
}

// Fails the run if any agent's tunnel to another one does not work. Returns how
// many of the tunnels are encrypted.
int CheckTunnels(User& u) {
  int encrypted = 0;
  for (sim::AgentNode* to : u.agents()) {
    const sim::KernelNetwork& there = u.remote.kernels[to->name()];
    for (sim::AgentNode* from : u.agents()) {
      const sim::KernelNetwork& here = u.remote.kernels[from->name()];
      if (from == to) continue;
      if (!here.Reaches(from->ip(), there.gateway(), there))
        u.Require(false, "turning encryption on cuts no tunnel");
      encrypted += here.Encrypts(there.gateway()) ? 1 : 0;
    }
  }
  return encrypted;
}

// Encryption waits for a closed port, and then starts without cutting a path.
void StartEncryption(User& u) {
  EnableNetwork(u);
  u.Deploy(Networked("web", 2));
  u.world.RunFor(10s);
  sim::KernelNetwork& closed = u.remote.kernels[u.AnyAgent().name()];
  closed.BlockWireGuard(true);
  u.cluster.masters().front()->ChangeFlags(
      [](auto& flags) { flags.network.encrypted = true; });
  u.RestartMaster();
  u.Require(!u.world.RunUntil([&] { return CheckTunnels(u) > 0; }, 60s),
            "no host encrypts while a port is closed");
  u.Require(Mentions(u.AskMaster("GET", "/network")["problems"],
                     {"open UDP port 4800"}),
            "a closed port is a problem");
  closed.BlockWireGuard(false);
  u.Await([&] { return CheckTunnels(u) > 0; }, 30s, "encryption begins");
  if (u.Toss()) u.RestartMaster();
  const sim::AgentNode& peer = *u.agents()[1];
  const sim::KernelNetwork& first = u.remote.kernels[u.agents()[0]->name()];
  u.Await(
      [&] {
        return CheckTunnels(u) == u.agent_count() * (u.agent_count() - 1) &&
               first.Find("peers", peer.ip()) == nullptr;
      },
      60s, "all hosts encrypt, and refuse traffic in clear");
  u.Require(u.AskMaster("GET", "/network")["encrypted"].AsBool(),
            "the master shows that the network is encrypted");
  u.Checkpoint();
}

// Without the cluster network, the host port behind a password refuses public
// clients, even after a firewall's reload.
void GuardAHostPort(User& u) {
  App web("web");
  web.Set("portDefinitions", "[{'port':10000}]");
  web.Label("HAPROXY_GROUP", "none");
  web.Label("HAPROXY_0_BASIC_AUTH", "ann:$5$salt$" + std::string(43, 'a'));
  u.Deploy(web);
  sim::KernelNetwork& kernel = u.remote.kernels[u.AnyTask(web).host->name()];
  const json::Value tasks = u.Get(web.Path() + "/tasks");
  int port = 0;
  for (const json::Value& task : tasks["tasks"].items()) {
    for (const json::Value& each : task["ports"].items())
      port = static_cast<int>(each.AsInt());
  }
  const auto await_guard = [&] {
    u.Await([&] { return !kernel.Admits("192.0.2.9", port); }, 15s,
            "a host port does not bypass a password");
    u.Require(kernel.Admits("10.9.9.9", port) && kernel.Admits("192.0.2.9", 22),
              "private networks and other ports are not affected");
  };
  await_guard();
  if (u.Toss()) u.RestartMaster();
  kernel.FlushRules();
  await_guard();
  u.AwaitEnd(u.Submit("DELETE", web.Path()));
  u.Await([&] { return kernel.Admits("192.0.2.9", port); }, 15s,
          "the rule ends with its task");
}

}  // namespace

std::vector<Operation> NetworkOperations() {
  return {{"name-servers", AwaitNameServers},
          {"balancers", AwaitBalancers},
          {"addresses", AnnounceAnAddress},
          {"encryption", StartEncryption},
          {"guarded-ports", GuardAHostPort}};
}

}  // namespace quorate::scenarios::engine

// What Marathon asks the agents before it deploys a Compose project, and where
// it puts the services.

#include <set>
#include <string>
#include <vector>

#include "core/base/json/copy.h"
#include "scenarios/marathon/engine/user.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

json::Value LookUp(User& u, const char* kind, const App& app, int number) {
  json::Value result;
  u.Await(
      [&] {
        result =
            u.Accepted("POST",
                       StrCat("/v2/quorate/", kind, kGroup, "?lookup=", number),
                       StrCat("{'services':[", app.ToJson(), "]}"))
                .body["results"][size_t{0}];
        return result["state"].AsString() != "pending";
      },
      30s, "a lookup ends");
  return result;
}

void LookUpImages(User& u) {
  App web = App("web").Service();
  if (u.Toss()) u.Deploy(web);
  web.image = StrCat(kImage, 2);
  if (u.Toss()) u.Silence(*u.agents()[u.Draw(0, 1)], /*power_off=*/false);
  const auto look_up = [&](int number, const Texts& texts) {
    const json::Value result = LookUp(u, "images", web, number);
    u.Require(Mentions(result, texts),
              "a lookup is right: " + json::ToText(result));
  };
  u.remote.images[web.image].volumes = {"/rows"};
  look_up(1, {"'found'", "sha256:", "/rows"});
  web.image = StrCat(kImage, "missing");
  look_up(2, {"'refused'", "on 10."});
  web.image = StrCat(kImage, "foreign");
  u.remote.images[web.image].architecture = "arm64";
  look_up(3, {"'foreign'"});
  u.Heal();
  u.world.RunFor(20s);
}

void LookUpHostPaths(User& u) {
  App web = App("web").Service();
  web.volumes = {"{'containerPath':'/a','hostPath':'/srv/a','mode':'RW'}",
                 "{'containerPath':'/b','hostPath':'/srv/b','mode':'RW'}"};
  const auto fill = [&](sim::AgentNode& agent, const std::string& path) {
    u.Require(agent.files().MakeDirectories(path + "/rows", {}).ok(),
              "a directory can be made");
  };
  const auto look_up = [&](int number, const Texts& texts) {
    const json::Value result = LookUp(u, "host-paths", web, number);
    u.Require(Mentions(result, texts),
              "a lookup is right: " + json::ToText(result));
  };
  look_up(1, {"'agentIds':[]"});
  sim::AgentNode& holder = u.AnyAgent();
  sim::AgentNode& other = u.AgentOtherThan(holder);
  fill(holder, "/srv/a");
  look_up(2, {StrCat("'agentIds':['", holder.id(), "']")});
  if (u.Toss()) {
    fill(other, "/srv/b");
    look_up(3, {"'refused'", "lacks another of the paths"});
  } else {
    u.Silence(other, /*power_off=*/false);
    look_up(3, {"'refused'", other.ip(), "does not answer"});
    u.Heal();
  }
  fill(holder, "/srv/b");
  look_up(4, {StrCat("'agentIds':['", holder.id(), "']")});
  web.PinTo(u.AgentOtherThan(holder).ip());
  look_up(5, {"'agentIds':[]"});
}

// Services with one instance avoid each other, but not the other modes.
void SpreadAProject(User& u) {
  App shipper = App("shipper").Service().Label("QUORATE_MODE", "every-agent");
  shipper.Set("constraints", StrCat("[['rack','IS','r", u.Draw(0, 1), "']]"));
  u.AwaitEnd(u.Put(shipper));
  std::set<std::string> hosts;
  for (int i = 1; i <= u.agent_count(); ++i) {
    const App service = App(StrCat("web", i)).Service();
    u.Deploy(service);
    u.Require(hosts.insert(u.AnyTask(service).host->ip()).second,
              "each single service gets a host of its own");
    u.Checkpoint();
  }
}

}  // namespace

std::vector<Operation> ServiceOperations() {
  return {{"image-lookups", LookUpImages},
          {"path-lookups", LookUpHostPaths},
          {"spread-project", SpreadAProject}};
}

}  // namespace quorate::scenarios::engine

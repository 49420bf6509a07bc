// Projects that are large, or that exceed their memory.

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "scenarios/limits/calm_site.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

// The ids of this many services with LongName exceed a URL.
constexpr int kManyServices = 130;

std::string LongName(int number) {
  return absl::StrCat(std::string(55, 'w'), number);
}

// The services of `project` whose image Marathon knows to be built.
int CountBuilt(CalmSite& site, const std::string& project) {
  const json::Value list = site.stack.mesos
                               .Marathon({.target = "/v2/quorate/projects/" +
                                                    project + "?embed=origins"})
                               .value_or(json::Value());
  return std::ranges::count_if(
      list["projects"][0]["origins"].members(),
      [](const auto& origin) { return origin.second["built"].AsBool(); });
}

SCENARIO(LargeProjects, ManyBuiltServicesAreDeployed) {
  CalmSite s(world, 1);
  std::string& file = s.stack.mesos.files["/blog/compose.yaml"];
  file =
      "services:\n  web: {image: app, build: {dockerfile_inline: 'sleep 99'}}";
  for (int i = 1; i < kManyServices; ++i)
    absl::StrAppend(&file, "\n  ", LongName(i), ": {image: app, scale: 0}");
  s.ExpectSuccess(s.stack.mesos.Run("deploy /blog --build"));
  EXPECT_NOW(CountBuilt(s, "blog") == kManyServices);
}

// The command of 3.5 names the built services in the URL.
SCENARIO(LargeProjects, AnOlderCommandWorksOrNamesItsLongUrl) {
  CalmSite s(world, 1);
  s.ExpectSuccess(s.kiosk.Deploy(s.kiosk.Service("web", s.kiosk.kForever)));
  const std::string apps = s.kiosk.Run("deploy /kiosk --print").standard_output;
  const auto deploy = [&](const std::string& query) {
    return s.stack.mesos
        .Marathon(
            {.method = "PUT",
             .target = "/v2/quorate/projects/kiosk?translation=3.3" + query,
             .body = R"({"services":)" + apps + "}"})
        .status();
  };
  std::string query = "&built=/kiosk/web";
  EXPECT_NOW(deploy(query).ok());
  world.RunFor(1min);
  EXPECT_NOW(CountBuilt(s, "kiosk") == 1);
  for (int i = 0; i < kManyServices; ++i)
    query += "&built=/kiosk/" + LongName(i);
  EXPECT_NOW(absl::StrContains(deploy(query).message(), "URL as too long"));
}

SCENARIO(LargeProjects, ARestartSparesManyUpgradedServices) {
  CalmSite s(world, 1);
  auto& images = s.stack.product.remote.images;
  images["registry.test/fixed:1"].command = s.kiosk.kForever;
  std::string services = "\n  fixed: {image: 'registry.test/fixed:1'}";
  for (int i = 0; i < kManyServices; ++i) {
    services += s.kiosk.Service(LongName(i), s.kiosk.kForever,
                                "cpus: 0.01, mem_limit: 8m");
  }
  s.ExpectSuccess(s.kiosk.Deploy(services));
  images["registry.test/kiosk:latest"].command += "0";
  const auto starts = [&](const std::string& id) {
    return std::ranges::count(s.stack.instances.history(), id,
                              &sim::stack::Instance::app);
  };
  s.ExpectSuccess(s.kiosk.Run("restart kiosk"));
  EXPECT_NOW(starts("/kiosk/fixed") == 2);
  EXPECT_NOW(starts("/kiosk/" + LongName(kManyServices - 1)) == 2);
}

SCENARIO(LargeProjects, ACommandNamesManyServices) {
  CalmSite s(world, 1);
  std::string services = s.kiosk.Service("other", s.kiosk.kForever);
  std::string names;
  for (int i = 0; i < kManyServices; ++i) {
    services += s.kiosk.Service(LongName(i), s.kiosk.kForever,
                                "cpus: 0.01, mem_limit: 8m");
    absl::StrAppend(&names, " kiosk/", LongName(i));
  }
  s.ExpectSuccess(s.kiosk.Deploy(services));
  const sim::stack::Instance* const other = s.kiosk.Only("other");
  s.ExpectSuccess(s.kiosk.Run("stop --keep-stopped" + names));
  EXPECT_NOW(s.kiosk.Only(LongName(0)) == nullptr);
  s.ExpectSuccess(s.kiosk.Run("start" + names));
  s.ExpectSuccess(s.kiosk.Run("restart" + names));
  EXPECT_NOW(std::ranges::count(s.stack.instances.history(),
                                "/kiosk/" + LongName(kManyServices - 1),
                                &sim::stack::Instance::app) == 3);
  EXPECT_NOW(s.kiosk.Only("other") == other);
}

SCENARIO(OomKills, EachOneThatAServiceOutlivesIsAnEvent) {
  CalmSite s(world, 1);
  s.ExpectSuccess(s.kiosk.Deploy(s.kiosk.Service(
      "web", "sleep 30; burst 99; sleep 120; burst 99; sleep 9999",
      "mem_limit: 64m")));
  const sim::stack::Instance* const web = s.kiosk.Only("web");
  REQUIRE_NOW(web != nullptr);
  const auto kills = [&] {
    const json::Value history =
        s.stack.mesos.Marathon({.target = "/quorate/history?name=/kiosk/web"})
            .value_or(json::Value());
    int64_t count = 0;
    for (const json::Value& event : history["events"].items()) {
      if (event["kind"].AsString() == "out-of-memory")
        count += event["count"].AsInt();
    }
    return count;
  };
  for (const int count : {1, 2}) {
    world.RunFor(1min);
    EXPECT_NOW(kills() == count);
    s.kiosk.AgentOf(*web).Kill();
    s.kiosk.AgentOf(*web).Restart();
    world.RunFor(1min);
    EXPECT_NOW(kills() == count);
  }
  EXPECT_NOW(s.kiosk.Only("web") == web);
  for (const char* command : {"events kiosk/web", "why kiosk/web"})
    s.ExpectOutput(command, "killed a process for lack of memory");
}

}  // namespace
}  // namespace quorate::scenarios

// Marathon's work and waiting as the number of apps grows.

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

// Creates `group` with that many apps of one instance, and returns the id of
// the deployment.
std::string PutApps(MarathonCluster& c, const std::string& group, int count) {
  std::vector<std::string> apps;
  for (int i = 0; i < count; ++i) {
    apps.push_back(absl::StrCat("{'id': 'app", i,
                                "', 'cmd': 'sleep 1000000', 'cpus': 0.01, "
                                "'mem': 16, 'portDefinitions': []}"));
  }
  return c
      .Call("PUT", "/v2/groups" + group,
            absl::StrCat("{'apps': [", absl::StrJoin(apps, ","), "]}"))
      .headers.Get("Marathon-Deployment-Id")
      .value_or("");
}

// Ten times the apps take at most twelve times the events, and not a round trip
// to the master for each task.
SCENARIO(MarathonScale, WorkIsLinearAndWaitingIsConstant) {
  constexpr io::Duration kRoundTrip = 200ms;
  MarathonCluster c(world);
  for (sim::FrameworkHostNode* node : c.marathon.instances()) {
    for (sim::MasterNode* master : c.cluster.masters()) {
      c.cluster.network().SetLink(node->address().ip, master->ip(),
                                  {.latency = kRoundTrip});
    }
  }
  std::vector<uint64_t> events;
  for (const int apps : {15, 150}) {
    const uint64_t before = world.events();
    const std::string deployment = PutApps(c, absl::StrCat("/g", apps), apps);
    EXPECT_SOON(c.Succeeded(deployment), 50 * kRoundTrip);
    events.push_back(world.events() - before);
  }
  EXPECT_NOW(events[1] <= 12 * events[0]);
}

}  // namespace
}  // namespace quorate::scenarios

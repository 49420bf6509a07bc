// Marathon under a master whose ACLs refuse it some roles.

#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

bool WaitsForRole(MarathonCluster& c, const std::string& role) {
  return absl::StrContains(c.WaitReason("/" + role + "/x"),
                           "refuses Marathon the role '" + role + "'");
}

SCENARIO(MarathonRoles, ARefusedRoleHoldsUpOnlyItsOwnApps) {
  MarathonCluster c(world);
  RefuseRole(c, "team");
  for (const std::string role : {"a", "team", "z"}) {
    c.Put("/" + role + "/x", "'role': '" + role + "'");
  }
  EXPECT_SOON(c.Count("/a/x") == 1 && c.Count("/z/x") == 1, 30s);
  EXPECT_SOON(WaitsForRole(c, "team"), 10s);

  for (sim::FrameworkHostNode* node : c.marathon.instances()) node->Kill();
  c.cluster.EndDisturbances();
  c.Put("/web", "'instances': 1");
  c.Put("/z/x", "'instances': 2", "?force=true");
  EXPECT_SOON(c.Count("/web") == 1 && c.Count("/z/x") == 2, 30s);
  EXPECT_SOON(WaitsForRole(c, "team"), 10s);
  world.RunFor(2min);
  EXPECT_NOW(c.Starts("/team/x").empty() && WaitsForRole(c, "team"));

  // The instance that runs in a role stays when that role is refused.
  RefuseRole(c, "a");
  EXPECT_SOON(c.Count("/team/x") == 1 && c.WaitReason("/team/x").empty(), 1min);
  c.Put("/a/x", "'instances': 2");
  EXPECT_SOON(WaitsForRole(c, "a"), 10s);
  EXPECT_NOW(c.Count("/a/x") == 1 && c.Starts("/a/x").size() == 1);
}

}  // namespace
}  // namespace quorate::scenarios

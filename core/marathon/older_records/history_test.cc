#include "core/marathon/older_records/history.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>

#include "core/definitions/testing/test_catalog.h"

namespace quorate::marathon {
namespace {

Revision::Outcome InferredOutcome(bool is_deploying) {
  TestCatalog catalog;
  EXPECT_EQ(catalog.PostApp("{'id': 'a', 'cmd': 'true'}"), "ok");
  State state;
  state.catalog = catalog.catalog();
  state.WorkloadFor("/a").active = state.catalog.FindSpec("/a");
  if (is_deploying) {
    state.deployments["d"].plan =
        std::make_shared<DeploymentPlan>(DeploymentPlan{
            .change = std::make_shared<Change>(catalog.last_change())});
  }
  std::map<std::string, Project> projects;
  InferOlderHistory({}, state, projects, io::WallTime());
  const RevisionTree& tree = state.revisions.at("/a");
  return tree.all.at(tree.head).outcome;
}

TEST(OlderHistoryTest, ADefinitionThatIsStillBeingDeployedHasNotWorkedYet) {
  EXPECT_EQ(InferredOutcome(false), Revision::Outcome::kWorked);
  EXPECT_EQ(InferredOutcome(true), Revision::Outcome::kPending);
}

}  // namespace
}  // namespace quorate::marathon

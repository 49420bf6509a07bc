#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/replacement.h"
#include "core/definitions/spec/service_policies.h"

namespace quorate::marathon {
namespace {

TEST(Labels, TheManualListsAll) {
  std::set<std::string> known, listed;
  for (const LabelRule& rule : LabelRules()) known.insert(rule.name);
  std::ifstream page("docs/reference/labels.md");
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with("| `"))
      listed.insert(line.substr(3, line.find('`', 3) - 3));
  }
  EXPECT_EQ(listed, known);
}

TEST(Labels, AnUnknownOneIsAcceptedWithAWarning) {
  const Labels remedies = {
      {"QUORATE_MOD", "use QUORATE_MODE"},
      {"QUORATE_CANNARY_INSTANCES", "use QUORATE_CANARY_INSTANCES"},
      {"quorate_await", "use QUORATE_AWAIT_START"},
      {"QUORATE_PURPOSE", "rename or remove it"}};
  for (const auto& [name, remedy] : remedies) {
    EXPECT_EQ(UnknownLabels({{name, "1"}, {"team", "a"}, {kModeLabel, "once"}}),
              std::vector{absl::StrCat("The label ", name,
                                       " is unknown, and has no effect; ",
                                       remedy, ".")});
  }
  Problems problems;
  ValidatePolicyLabels(remedies, "", problems);
  EXPECT_TRUE(problems.empty());
}

TEST(Encoding, KeepsEachKindOfMountAndRoute) {
  Service service = {.id = "/a"};
  service.task.container.emplace();
  service.mounts = {{"/h", true, Mount::HostPath{"/srv"}},
                    {"/n", false, Mount::NamedVolume{"rows", true, true}},
                    {kHostPinTarget, true, Mount::HostPin{"/pin"}},
                    {"/u", false, Mount::Upload{.value = "digest"}},
                    {"/s", true, Mount::SecretFile{"key", {"0400", 7, 0}}}};
  service.routes = {{.disabled = true},
                    {.hosts = "a.test", .allowed_networks = "", .acme = true}};
  const Service decoded = DecodeService(EncodeService(service));
  EXPECT_EQ(decoded.mounts, service.mounts);
  EXPECT_EQ(decoded.routes, service.routes);
  EXPECT_EQ(decoded.task, service.task);
  EXPECT_TRUE(decoded.labels.empty());
}

TEST(Encoding, EachLabelBecomesAField) {
  RunSpec spec;
  for (const LabelRule& rule : LabelRules())
    spec.labels.emplace(rule.name, rule.is_choice()
                                       ? std::string(rule.choices[1])
                                       : absl::StrCat(spec.labels.size()));
  spec.labels.erase("QUORATE_RESTARTED_AT");
  spec.labels.erase(kExclusivePathsLabel);  // It stays a label of the user.
  spec.labels["QUORATE_IMAGE"] = "digest=sha256:1 name=redis";
  std::get<App>(spec.body).container.emplace().image.emplace().name = "redis";
  EXPECT_EQ(DecodeService(spec).labels, Labels());
  EXPECT_EQ(EncodeService(DecodeService(spec)), spec);
}

TEST(Policies, FollowTheLabelAndTheContainer) {
  RunSpec spec;
  std::get<App>(spec.body).container.emplace().image.emplace();
  EXPECT_EQ(PoliciesOf(spec), ServicePolicies());
  spec.labels[kComposeServiceLabel] = "a";
  EXPECT_TRUE(PoliciesOf(spec).keeps_files_in_restart);
  std::get<App>(spec.body).container->parameters = {{"read-only", "true"}};
  EXPECT_FALSE(PoliciesOf(spec).keeps_files_in_restart);
  EXPECT_TRUE(PoliciesOf(spec).restarts_in_place);
  std::get<App>(spec.body).container.reset();
  EXPECT_FALSE(PoliciesOf(spec).restarts_in_place);
  EXPECT_TRUE(PoliciesOf(spec).joins_project);
  spec.body = Pod();
  EXPECT_EQ(PoliciesOf(spec), ServicePolicies());
}

TEST(Replacement, AnyChangeReplacesTheInstancesOfMarathonsApps) {
  RunSpec before;
  RunSpec after = {.instances = 2};
  EXPECT_FALSE(NeedsNewInstances(before, after));
  after.labels[kDrainLabel] = "1";
  EXPECT_TRUE(NeedsNewInstances(before, after));
  before.labels[kComposeServiceLabel] = after.labels[kComposeServiceLabel] =
      "a";
  EXPECT_FALSE(NeedsNewInstances(before, after));
}

}  // namespace
}  // namespace quorate::marathon

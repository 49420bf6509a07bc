#include "core/security/auth/acls.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"

namespace quorate::auth {
namespace {

constexpr Name kNameless = std::nullopt;

TEST(AclsTest, WithoutAMatchingRulePermissiveDecides) {
  EXPECT_TRUE(Acls::Parse("{}")->Allows(Action::kRunTask, "a", "root"));
  for (const char* text :
       {R"({"permissive": false})", R"({"permissive": "false"})"}) {
    const Acls acls = *Acls::Parse(text);
    for (size_t i = 0; i < kActions; ++i) {
      EXPECT_FALSE(acls.Allows(static_cast<Action>(i), "a", "b"));
      EXPECT_FALSE(acls.AllowsEverything(static_cast<Action>(i), "a"));
    }
  }
}

TEST(AclsTest, OnlyARuleAllowsTheTokensOfOthers) {
  const Acls acls = *Acls::Parse(R"({"manage_tokens": [
      {"principals": {"values": ["ops"]},
       "token_principals": {"values": ["ci"]}}]})");
  EXPECT_TRUE(acls.Allows(Action::kManageTokens, "ops", "ci"));
  EXPECT_FALSE(acls.Allows(Action::kManageTokens, "ops", "admin"));
  EXPECT_FALSE(acls.AllowsEverything(Action::kManageTokens, "other"));
}

TEST(AclsTest, AScopeIncludesThoseBelowIt) {
  const Acls acls = *Acls::Parse(R"({"permissive": false, "manage_secrets": [
      {"principals": {"type": "ANY"}, "scopes": {"values": ["shop"]}}]})");
  EXPECT_TRUE(acls.Allows(Action::kManageSecrets, "a", "shop"));
  EXPECT_TRUE(acls.Allows(Action::kManageSecrets, "a", "shop/web"));
  EXPECT_FALSE(acls.Allows(Action::kManageSecrets, "a", "shopping"));
  EXPECT_FALSE(acls.Allows(Action::kManageSecrets, "a", kNameless));
  EXPECT_FALSE(Acls::Parse(R"({"use_secrets": [
      {"principals": {"type": "ANY"}, "scopes": {"values": ["/shop"]}}]})")
                   .ok());
}

TEST(AclsTest, TheFirstMatchingRuleDecides) {
  const Acls acls = *Acls::Parse(R"({"run_tasks": [
      {"principals": {"values": ["ops"]}, "users": {"type": "ANY"}},
      {"principals": {"type": "NONE"}, "users": {"values": ["root"]}},
      {"principals": {"values": ["web"]}, "users": {"values": ["www"]}},
      {"principals": {"values": ["web"]}, "users": {"type": "NONE"}}]})");
  const auto allows = [&acls](Name principal, Name user) {
    return acls.Allows(Action::kRunTask, principal, user);
  };
  EXPECT_TRUE(allows("ops", "root"));
  EXPECT_FALSE(allows("other", "root"));
  EXPECT_FALSE(allows(kNameless, "root"));
  EXPECT_TRUE(allows("other", "nobody"));
  EXPECT_TRUE(allows("web", "www"));
  EXPECT_FALSE(allows("web", "nobody"));
  EXPECT_FALSE(allows("web", kNameless));
  EXPECT_TRUE(acls.AllowsEverything(Action::kRunTask, "ops"));
  EXPECT_FALSE(acls.AllowsEverything(Action::kRunTask, "other"));
}

TEST(AclsTest, OnlyAnyAllowsWhatHasNoName) {
  const Acls acls = *Acls::Parse(R"({"permissive": false,
      "teardown_frameworks": {"principals": {"values": "a"},
                              "framework_principals": {"values": "a"}},
      "view_flags": [{"principals": {"type": "ANY"},
                      "flags": {"type": "ANY"}}]})");
  EXPECT_TRUE(acls.Allows(Action::kTeardownFramework, "a", "a"));
  EXPECT_FALSE(acls.Allows(Action::kTeardownFramework, "a", kNameless));
  EXPECT_FALSE(acls.Allows(Action::kTeardownFramework, kNameless, "a"));
  EXPECT_TRUE(acls.Allows(Action::kViewFlags, kNameless, kNameless));
}

TEST(AclsTest, APercentSignStandsForTheRolesBelow) {
  const Acls acls = *Acls::Parse(R"({"permissive": false,
      "view_roles": [{"principals": {"type": "ANY"},
                      "roles": {"values": ["eng/%"]}}],
      "run_tasks": [{"principals": {"type": "ANY"},
                     "users": {"values": ["eng/%"]}}]})");
  EXPECT_TRUE(acls.Allows(Action::kViewRole, "a", "eng/web"));
  EXPECT_TRUE(acls.Allows(Action::kViewRole, "a", "eng/web/ci"));
  EXPECT_FALSE(acls.Allows(Action::kViewRole, "a", "eng"));
  EXPECT_FALSE(acls.Allows(Action::kViewRole, "a", "engine/web"));
  EXPECT_FALSE(acls.Allows(Action::kRunTask, "a", "eng/web"));
}

// Each of these would otherwise allow more than its author intended.
TEST(AclsTest, RefusesMistakes) {
  const auto rule = [](const std::string& text) {
    return R"({"run_tasks": [{"principals": {"type": "ANY"}, )" + text + "}]}";
  };
  const std::pair<std::string, const char*> cases[] = {
      {"", "not valid JSON"},
      {"[]", "expected a JSON object"},
      {R"({"permisive": false})", "did you mean \"permissive\""},
      {R"({"permissive": 0})", "true or false"},
      {R"({"permissive": null})", "true or false"},
      {R"({"run_task": []})", "did you mean \"run_tasks\""},
      {R"({"run_tasks": [], "run_tasks": []})", "appears twice"},
      {R"({"run_tasks": [{"users": {"type": "NONE"}}]})", "principals"},
      {rule(R"("roles": {"type": "NONE"})"), "unknown key \"roles\""},
      {rule(R"("users": ["root"])"), "run_tasks[0].users"},
      {rule(R"("users": {"type": "none"})"), "\"type\" must be"},
      {rule(R"("users": {"values": [0]})"), "not a string"},
      {rule(R"("users": {"values": ["root "]})"), "white space"},
      {rule(R"("users": {"values": ["*"]})"), "not a wildcard"},
      {rule(R"("users": {"type": "ANY", "values": ["a"]})"), "would ignore"},
      {R"({"view_flags": [{"principals": {"type": "NONE"},
                           "flags": {"values": ["zk"]}}]})",
       "ANY or NONE"},
      {R"({"get_endpoints": [{"principals": {"type": "NONE"},
                              "paths": {"values": ["/state"]}}]})",
       "is not one of"},
  };
  for (const auto& [text, part] : cases) {
    const absl::Status status = Acls::Parse(text).status();
    EXPECT_TRUE(absl::StrContains(status.message(), part)) << text << status;
  }
}

}  // namespace
}  // namespace quorate::auth

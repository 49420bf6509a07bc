#include "core/network/haproxy/lint.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/network/discovery/service.h"

namespace quorate::haproxy {
namespace {

discovery::Service InGroup(const char* group, int port, int since,
                           std::map<std::string, std::string> labels = {}) {
  labels.emplace("HAPROXY_GROUP", group);
  return {labels, {{.number = port}}, since};
}

std::string LintOne(const std::string& name, const std::string& value) {
  return absl::StrJoin(
      Lint({{"/a", InGroup("external", 1, 0, {{name, value}})}})["/a"], " ");
}

TEST(LintTest, EachProblemNamesItsRemedy) {
  EXPECT_EQ(
      LintOne("HAPROXY_0_STICKEY", "true"),
      "The load balancer is ignoring the label 'HAPROXY_0_STICKEY' of /a: "
      "it is not supported; rename it to HAPROXY_0_STICKY.");
  for (const auto& [name, remedy] : std::map<std::string, std::string>{
           {"HAPROXY_VHOST", "rename it to HAPROXY_0_VHOST"},
           {"HAPROXY_GRUOP", "rename it to HAPROXY_GROUP"},
           {"HAPROXY_0_vhost", "rename it to HAPROXY_0_VHOST"},
           {"HAPROXY_1_VHOST", "there is no port 1"},
           {"HAPROXY_0_MODE", "must be http or tcp"},
           {"HAPROXY_0_AUTH", "restrict access; remove it"},
           {"HAPROXY_0_BACKEND_HEAD", "--allow_template_labels"}}) {
    EXPECT_TRUE(absl::StrContains(LintOne(name, "x"), remedy)) << name;
  }
  EXPECT_TRUE(absl::StrContains(LintOne("HAPROXY_GROUP", ""), "--group=*"));
}

TEST(LintTest, WhatDependsOnTheBalancerIsNoProblem) {
  EXPECT_EQ(LintOne("HAPROXY_0_SSL_CERT", "/site.pem"), "");
  EXPECT_EQ(LintOne("HAPROXY_0_BIND_ADDR", "10.0.0.1"), "");
  EXPECT_EQ(LintOne("HAPROXY_0_PORT", "80"), "");
  EXPECT_TRUE(Lint({{"/plain", {.ports = {{.number = 1}}}}}).empty());
}

TEST(LintTest, ARedirectOnTheHttpPortNeedsNoHost) {
  std::map<std::string, std::string> labels = {
      {"HAPROXY_0_PORT", "80"}, {"HAPROXY_0_REDIRECT_TO_HTTPS", "true"}};
  EXPECT_TRUE(Lint({{"/a", InGroup("external", 1, 0, labels)}}).empty());
  labels["HAPROXY_0_VHOST"] = "a.test";
  EXPECT_TRUE(Lint({{"/a", InGroup("external", 1, 0, labels)}}).empty());
}

TEST(LintTest, TheNewcomerLosesAConflictWithinAGroup) {
  const std::map<std::string, std::string> host = {
      {"HAPROXY_0_VHOST", "a.test"}};
  const auto problems = Lint({{"/shop", InGroup("external", 1, 10, host)},
                              {"/new", InGroup("external", 2, 20, host)},
                              {"/other", InGroup("internal", 1, 30, host)},
                              {"/all", InGroup("*", 2, 40)}});
  ASSERT_EQ(problems.size(), 2);
  EXPECT_TRUE(absl::StrContains(problems.at("/new").at(0), "port 0 of /shop"));
  EXPECT_TRUE(absl::StrContains(problems.at("/all").at(0), "port 0 of /new"));
  EXPECT_EQ(ClaimsOf(InGroup("external", 1, 0, host)),
            (std::set<std::string>{"a.test/", "port 1"}));
}

TEST(LintTest, TheLabelsThatAreCopiedToEachPortHaveLimits) {
  std::string groups;
  for (int i = 0; i < 51; ++i) absl::StrAppend(&groups, "g", i, ",");
  for (const char* name : {"HAPROXY_GROUP", "HAPROXY_0_GROUP"}) {
    EXPECT_TRUE(absl::StrContains(LintOne(name, groups), "1 to 50")) << name;
  }
  for (const char* name : {"HAPROXY_GROUP", "HAPROXY_DEPLOYMENT_GROUP",
                           "HAPROXY_DEPLOYMENT_STARTED_AT"}) {
    EXPECT_TRUE(
        absl::StrContains(LintOne(name, std::string(254, 'x')), "253 bytes"))
        << name;
  }
}

TEST(LintTest, TheProblemsOfAnAppAreFewAndBeginWithTheWorst) {
  discovery::Service app = InGroup("external", 1, 0);
  for (int i = 0; i < 5000; ++i) app.labels[absl::StrCat("HAPROXY_X", i)] = "";
  const std::vector<std::string> problems = Lint({{"/a", app}}).at("/a");
  ASSERT_EQ(problems.size(), kMaxProblemsPerApp);
  EXPECT_TRUE(absl::StrContains(problems.front(), "more than 100 unknown"));
}

TEST(LintTest, OnlyARefusalOrALostClaimLeavesAnAppUnserved) {
  std::set<std::string> unserved;
  Lint({{"/first", InGroup("a", 1, 0, {{"HAPROXY_0_VHOST", "a.test"}})},
        {"/host", InGroup("a", 2, 1, {{"HAPROXY_0_VHOST", "a.test"}})},
        {"/port", InGroup("a", 1, 1, {{"HAPROXY_0_VHOST", "b.test"}})},
        {"/refused", InGroup("a", 3, 1, {{"HAPROXY_0_AUTH", "x"}})},
        {"/template", InGroup("a", 4, 1, {{"HAPROXY_0_BACKEND_HEAD", "x"}})},
        {"/tls", InGroup("a", 443, 1, {{"HAPROXY_0_VHOST", "c.test"}})},
        {"/tls2", InGroup("a", 443, 1, {{"HAPROXY_0_VHOST", "d.test"}})},
        {"/ungrouped", InGroup("", 1, 1)}},
       unserved);
  EXPECT_EQ(unserved, (std::set<std::string>{"/host", "/port", "/refused"}));
}

}  // namespace
}  // namespace quorate::haproxy

#include "core/agent/lifecycle/reconfiguration.h"

#include <gtest/gtest.h>

#include <string>

#include "core/resources/attributes.h"
#include "core/resources/resources.h"

namespace quorate::agent {
namespace {

mesos::v1::AgentInfo Info(const char* resources, const char* attributes) {
  mesos::v1::AgentInfo info;
  info.set_hostname("agent");
  Resources::ParseText(resources)->ToProto(info.mutable_resources());
  EXPECT_TRUE(ParseAttributes(attributes, info.mutable_attributes()).ok());
  return info;
}

const char kResources[] = "cpus:2;mem(web):64;ports:[10-20]";
const char kAttributes[] = "rack:a;level:1;keys:[5-9]";

// The strictest policy that allows the change.
std::string Needs(const mesos::v1::AgentInfo& now) {
  const mesos::v1::AgentInfo before = Info(kResources, kAttributes);
  const bool additive =
      CheckReconfiguration(before, now, Reconfiguration::kAdditive).ok();
  if (CheckReconfiguration(before, now, Reconfiguration::kEqual).ok()) {
    EXPECT_TRUE(additive);
    return "equal";
  }
  return additive ? "additive" : "none";
}

TEST(ReconfigurationTest, OrderDoesNotMatter) {
  EXPECT_EQ(Needs(Info("ports:[10-20];mem(web):64;cpus:2",
                       "keys:[5-9];level:1.0;rack:a")),
            "equal");
}

TEST(ReconfigurationTest, AdditionsNeedTheAdditivePolicy) {
  for (const char* resources :
       {"cpus:3;mem(web):64;ports:[10-20]", "cpus:2;mem(web):64;ports:[1-20]",
        "cpus:2;mem(web):64;ports:[10-20];gpus:1"}) {
    EXPECT_EQ(Needs(Info(resources, kAttributes)), "additive") << resources;
  }
  for (const char* attributes :
       {"rack:a;level:1;keys:[5-9];zone:z", "rack:a;level:1;keys:[1-9]"}) {
    EXPECT_EQ(Needs(Info(kResources, attributes)), "additive") << attributes;
  }
}

TEST(ReconfigurationTest, NothingMayBeTakenAwayOrChanged) {
  for (const char* resources :
       {"cpus:1;mem(web):64;ports:[10-20]", "cpus:2;mem:128;ports:[10-20]",
        "cpus:2;mem(web):64;ports:[11-30]", "cpus:9;mem(web):64"}) {
    EXPECT_EQ(Needs(Info(resources, kAttributes)), "none") << resources;
  }
  for (const char* attributes :
       {"rack:b;level:1;keys:[5-9]", "rack:a;level:2;keys:[5-9]",
        "rack:a;level:1;keys:[6-99]", "rack:a;keys:[5-9]"}) {
    EXPECT_EQ(Needs(Info(kResources, attributes)), "none") << attributes;
  }
  mesos::v1::AgentInfo renamed = Info(kResources, kAttributes);
  renamed.set_hostname("other");
  EXPECT_EQ(Needs(renamed), "none");
}

}  // namespace
}  // namespace quorate::agent

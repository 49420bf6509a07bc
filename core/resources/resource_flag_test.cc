#include "core/resources/resource_flag.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/protocol/api/mesos.pb.h"
#include "core/resources/attributes.h"
#include "core/resources/resources.h"

namespace quorate {
namespace {

// What an agent with this flag offers, or the error.
std::string Offered(absl::string_view text) {
  const auto normal =
      NormalizeResourceFlag(text, "cpus:2;mem:900;ports:[31000-32000]");
  if (!normal.ok()) return std::string(normal.status().message());
  return Resources::ParseText(*normal)->ToText();
}

TEST(ResourceFlagTest, CompletesJsonAsItDoesText) {
  EXPECT_EQ(Offered("[]"), "cpus:2;mem:900;ports:[31000-32000]");
  EXPECT_EQ(Offered(R"([{"name":"ports","type":"RANGES",
                         "ranges":{"range":[{"begin":1025,"end":2180}]}},
                        {"name":"disk","type":"SCALAR",
                         "scalar":{"value":500}}])"),
            "cpus:2;disk:500;mem:900;ports:[1025-2180]");
}

TEST(ResourceFlagTest, KeepsTheDiskSourceOfJson) {
  const auto normal = NormalizeResourceFlag(
      R"([{"name":"disk","type":"SCALAR","scalar":{"value":9},
           "disk":{"source":{"type":"MOUNT","mount":{"root":"/m"}}}}])",
      "cpus:1");
  Resources::Protos protos;
  Resources::ParseText(*normal, "web")->ToProto(&protos);
  ASSERT_EQ(protos.size(), 2);
  EXPECT_EQ(protos[0].reservations(0).role(), "web");
  EXPECT_EQ(protos[1].disk().source().mount().root(), "/m");
}

TEST(ResourceFlagTest, ANamedResourceIsNotDetected) {
  EXPECT_EQ(Offered("cpus : 1; mem : 128;ports:[]"), "cpus:1;mem:128");
  EXPECT_EQ(Offered("cpus( web ):1;mem:0;ports:[1-1]"),
            "cpus(web):1;ports:[1-1]");
}

TEST(ResourceFlagTest, MergesOverlappingRanges) {
  EXPECT_EQ(Offered("ports:[80-80,1-1024]"), "cpus:2;mem:900;ports:[1-1024]");
}

TEST(ResourceFlagTest, ALineEndSeparatesOutsideBrackets) {
  EXPECT_EQ(Offered("cpus:1\nmem:64;\nports:[1-2,\n  5-6]\n"),
            "cpus:1;mem:64;ports:[1-2, 5-6]");
  Attributes attributes;
  ASSERT_TRUE(
      ParseAttributes("rack:r[1\nzone:z1\nk:[1-5,\n3-9]", &attributes).ok());
  EXPECT_EQ(AttributesToText(attributes), "rack:r[1;zone:z1;k:[1-9]");
}

TEST(ResourceFlagTest, RefusesWhatNoTaskCouldUse) {
  EXPECT_EQ(Offered("x:1;x:[1-2]"),
            "resource 'x': it is given with two different types");
  EXPECT_EQ(Offered("cpus:1;cpus:[1-2]"),
            "resource 'cpus': it is given with two different types");
  EXPECT_EQ(Offered("gpus:0.5"), "resource 'gpus': expected a whole number");
  EXPECT_EQ(Offered("ports:8080"),
            "resource 'ports': expected ranges, as in "
            "ports:[8080-8080,31000-32000]");
  EXPECT_EQ(Offered("cpus:{a}"),
            "resource 'cpus': expected a number, as in cpus:4");
  EXPECT_EQ(Offered("ports:[1-70000]"),
            "resource 'ports': the highest port is 65535");
  EXPECT_EQ(Offered(R"([{"name":"cpus","type":"SCALAR","scalar":{"value":1},
                         "revocable":{}}])"),
            "resource 'cpus': revocable resources are not supported; remove "
            "'revocable'");
  EXPECT_EQ(Offered("ports:[5-1]"), "resource 'ports': range 5-1 is backwards");
  EXPECT_FALSE(NormalizeResourceFlag("#cpus:4").ok());
}

TEST(ResourceFlagTest, WarnsOfUnknownJsonFields) {
  EXPECT_EQ(
      ResourceFlagWarnings(
          R"([{"name":"disk","type":"SCALAR","scalar":{"value":9},
                     "rol":"web","disk":{"sorce":{}}}])"),
      (std::vector<std::string>{
          "--resources: 'sorce' is ignored: it is not a field of DiskInfo",
          "--resources: 'rol' is ignored: it is not a field of Resource"}));
}

TEST(ResourceFlagTest, WarnsOfNearMisses) {
  EXPECT_EQ(ResourceFlagWarnings("cpu:1"),
            std::vector<std::string>{"--resources: 'cpu' is taken as a custom "
                                     "resource; did you mean 'cpus'?"});
  EXPECT_EQ(ResourceFlagWarnings("CPUS:1;memory:2;port:[1-2]").size(), 3);
  EXPECT_TRUE(ResourceFlagWarnings("cpus:1;gpus:1;licenses:3").empty());
}

}  // namespace
}  // namespace quorate

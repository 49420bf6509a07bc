#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/network/discovery/original_apps.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/cluster_union.h"
#include "core/network/haproxy/config.h"

namespace quorate::haproxy {
namespace {

// "10000=a:1,b:2 10001=c:3".
std::string PortsAsText(const discovery::Service& service) {
  return absl::StrJoin(
      service.ports, " ",
      [](std::string* out, const discovery::ServicePort& port) {
        absl::StrAppend(out, port.number, "=",
                        absl::StrJoin(port.servers, ",",
                                      [](std::string* out, const auto& server) {
                                        out->append(server.ToString());
                                      }));
      });
}

discovery::Service ReadOriginal(absl::string_view fields,
                                std::set<std::string>& serving) {
  return discovery::ParseOriginalApps(
             absl::StrCat(R"({"apps":[{"id":"/a",)", fields, "}]}"), serving)
      .value()
      .at("/a");
}

TEST(OriginalAppsTest, ReadsThePortsOfEachVersionAndNetwork) {
  std::set<std::string> serving;
  const std::string tasks = R"(,"tasks":[
      {"id":"1","state":"TASK_RUNNING","host":"h","ports":[31000],
       "ipAddresses":[{"ipAddress":"::1"},{"ipAddress":"9.0.0.2"}]},
      {"id":"2","state":"TASK_KILLING","host":"h","ports":[31001]},
      {"id":"suspended","host":"h"}])";
  const auto ports = [&](const std::string& fields) {
    return PortsAsText(ReadOriginal(fields + tasks, serving));
  };
  EXPECT_EQ(ports(R"("portDefinitions":[{"port":80},{"port":81}])"),
            "80=h:31000 81=");
  EXPECT_EQ(ports(R"("portDefinitions":[{"port":80}],"container":{"docker":{
      "network":"BRIDGE","portMappings":[
      {"containerPort":8,"hostPort":0,"servicePort":80}]}})"),
            "80=h:31000");
  EXPECT_EQ(ports(R"("container":{"portMappings":[
      {"containerPort":8,"servicePort":80},
      {"containerPort":9,"hostPort":0,"servicePort":81}]})"),
            "80=9.0.0.2:8 81=h:31000");
  EXPECT_FALSE(
      discovery::ParseOriginalApps(R"({"message":"no"})", serving).ok());
}

TEST(OriginalAppsTest, ATaskServesFromItsFirstSuccessToItsFirstFailure) {
  std::set<std::string> serving;
  const auto serves = [&](absl::string_view results,
                          absl::string_view readiness = "") {
    const discovery::Service service = ReadOriginal(
        absl::StrCat(R"("portDefinitions":[{"port":80}],
            "healthChecks":[{"protocol":"HTTP","path":"/up"}],
            "readinessCheckResults":[)",
                     readiness, R"(],"tasks":[{"id":"1","host":"h","ports":[1],
            "state":"TASK_RUNNING","healthCheckResults":[)",
                     results, "]}]"),
        serving);
    EXPECT_EQ(service.ports[0].check.value().path, "/up");
    return !service.ports[0].servers.empty();
  };
  EXPECT_FALSE(serves(""));
  EXPECT_FALSE(serves(R"({"alive":true})", R"({"taskId":"1","ready":false})"));
  EXPECT_TRUE(serves(R"({"alive":true})"));
  // A new leader has no result yet.
  EXPECT_TRUE(serves(""));
  EXPECT_TRUE(serves(R"({"alive":false,"lastFailure":null})"));
  EXPECT_FALSE(serves(R"({"alive":false,"lastFailure":"2026-01-05T10:00Z"})"));
  EXPECT_FALSE(serves(""));
}

TEST(OriginalAppsTest, ReadsMoreThanAMillionValues) {
  std::string args = "0";
  for (int i = 0; i < 1000; ++i) args += ",0";
  std::string body = R"({"apps":[)";
  for (int i = 0; i < 1000; ++i) {
    absl::StrAppend(&body, i == 0 ? "" : ",", R"({"id":"/)", i, R"(","args":[)",
                    args, "]}");
  }
  std::set<std::string> serving;
  EXPECT_EQ(discovery::ParseOriginalApps(body + "]}", serving).value().size(),
            1000);
  EXPECT_TRUE(
      discovery::ParseOriginalApps(R"({"apps":[]})", serving).value().empty());
}

discovery::Services OneApp(const std::string& host, const std::string& ip) {
  return {
      {"/a",
       {.labels = {{"HAPROXY_0_VHOST", host}},
        .ports = {{.number = 80,
                   .servers = {{ip, 1}},
                   .check = discovery::HealthCheck{"HTTP", "/\n", 1, 2, 3, 4}}},
        .since = 5}}};
}

TEST(ClusterUnionTest, AnAppHasTheCurrentLabelsAndTheServersOfBoth) {
  ClusterUnion clusters("");
  discovery::Services old = OneApp("old", "10.0.0.1");
  old["/a"].ports.insert(old["/a"].ports.begin(),
                         {.number = 79, .servers = {{"10.0.0.1", 2}}});
  EXPECT_EQ(*clusters.Update(ClusterUnion::kOld, old), old);
  const discovery::Service& both =
      clusters.Update(ClusterUnion::kCurrent, OneApp("new", "10.0.0.2"))
          ->at("/a");
  EXPECT_EQ(PortsAsText(both), "80=10.0.0.1:1,10.0.0.2:1");
  EXPECT_EQ(both.labels.at("HAPROXY_0_VHOST"), "new");
}

TEST(ClusterUnionTest, ASilentClusterIsRestoredFromTheComments) {
  const discovery::Services old = OneApp("x\n  server injected", "10.0.0.1");
  ClusterUnion before("");
  before.Update(ClusterUnion::kOld, old);
  EXPECT_EQ(before.Comments().find("\n "), std::string::npos);
  ClusterUnion after("listen a\n  server s 10.0.0.1:1\n" + before.Comments());
  EXPECT_EQ(*after.Update(ClusterUnion::kCurrent, {}), old);
}

TEST(ClusterUnionTest, AConfigurationWithoutInstancesIsNotWorthKeeping) {
  ClusterUnion clusters(Render({}, {.hands_over = true}));
  EXPECT_NE(clusters.Update(ClusterUnion::kCurrent, {}), nullptr);
}

TEST(ClusterUnionTest, ServersOfAnUnknownClusterWaitForBothAnswers) {
  ClusterUnion clusters("listen a\n  server s 10.0.0.1:1\n");
  EXPECT_EQ(clusters.Update(ClusterUnion::kCurrent, {}), nullptr);
  EXPECT_NE(clusters.Update(ClusterUnion::kOld, {}), nullptr);
}

}  // namespace
}  // namespace quorate::haproxy

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/json/copy.h"
#include "core/cli/status/maintenance.h"
#include "core/cli/status/network.h"
#include "core/cli/status/status_view.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/quorum.h"
#include "gtest/gtest.h"

namespace quorate::cli {
namespace {

json::Value Json(absl::string_view text) { return json::Parse(text).value(); }

TEST(Status, AWarningOfTheNetworkHoldsUpNoUpgrade) {
  client::Answer<client::NetworkReport> report;
  report.range = "10.64.0.0/12";
  report.warnings = {"warning: in clear"};
  std::vector<Part> parts;
  AddNetwork(report, parts);
  EXPECT_EQ(parts.at(0).details, report.warnings);
  EXPECT_EQ(WorstHealth(parts), Health::kHealthy);
}

TEST(Status, ALostReplicaOfAFrameworkDegradesTheCluster) {
  const Part part = FrameworkPart(
      "marathon", *client::Decode<client::ReplicaList>(Json(R"({"leader":"a:1",
      "store":"log","replicas":[
      {"id":"01","address":"a:1","votes":true,"state":"ok"},
      {"id":"02","address":"b:1","votes":true,"state":"ok"},
      {"id":"03","address":"c:1","votes":true,"state":"silent"},
      {"id":"04","address":"d:1","votes":false,"state":"learner"}]})")));
  EXPECT_EQ(part.summary,
            "a:1 leads; 2 of 3 replicas voting, tolerates no failure");
  ASSERT_EQ(part.details.size(), 3u);
  EXPECT_EQ(part.details[0], "replica 03 at c:1 is silent");
  EXPECT_TRUE(
      absl::StrContains(part.details[1], "replace OLD NEW --server=a:1"));
  EXPECT_EQ(WorstHealth({Part{"masters"}, part}), Health::kDegraded);
}

TEST(Status, AFrameworkThatCannotWriteIsUnavailable) {
  const Part part = FrameworkPart(
      "marathon", *client::Decode<client::ReplicaList>(Json(R"({"leader":"a:1",
      "store":"log","replicas":[
      {"id":"01","address":"a:1","votes":true,"state":"disk full"},
      {"id":"02","address":"b:1","votes":true,"state":"ok"},
      {"id":"03","address":"c:1","votes":true,"state":"silent"}]})")));
  EXPECT_EQ(part.health, Health::kUnavailable);
  EXPECT_EQ(part.details.at(0),
            "replica 01 at a:1 has a full disk; make space there");
}

TEST(Status, ASuspectedOrUnreachableAgentDegradesTheCluster) {
  State state;
  state.mutable_get_agents()->add_agents()->set_active(true);
  const auto health = [&](const client::MasterMetrics& metrics) {
    return AgentsPart(state, metrics, absl::OkStatus()).health;
  };
  EXPECT_EQ(health({}), Health::kHealthy);
  EXPECT_EQ(health({.unreachable_agents = 1}), Health::kDegraded);
  EXPECT_EQ(health({.suspected_agents = 1}), Health::kDegraded);
}

TEST(Status, ASilentBalancerIsNamed) {
  const Part part = BalancersPart(
      *client::Decode<answers::BalancerList>(Json(R"({"balancers":[
      {"name":"a","reporting":true},
      {"name":"b","reporting":false,"silentSeconds":180}]})")));
  EXPECT_EQ(part.health, Health::kDegraded);
  EXPECT_EQ(part.summary, "1 reporting: a");
  EXPECT_TRUE(part.details.at(0).starts_with("b has been silent for 3 min"));
}

TEST(Maintenance, AnEditKeepsTheOtherMachines) {
  const json::Value agents = Json(R"({"slaves":[
      {"id":"S1","hostname":"a","pid":"slave(1)@10.0.0.1:5051"},
      {"id":"S2","hostname":"b","pid":"slave(1)@10.0.0.11:5051"}]})");
  const json::Value schedule = Json(R"({"windows":[{"machine_ids":
      [{"ip":"10.0.0.1"},{"hostname":"gone"}],
      "unavailability":{"start":{"nanoseconds":1900000000000000001}}}]})");
  const auto find = [&](const char* word) {
    return FindMachine(word, schedule, agents);
  };
  EXPECT_EQ(json::ToText(*find("A")), R"({"ip":"10.0.0.1"})");
  EXPECT_EQ(json::ToText(*find("10.0.0.11")), R"({"hostname":"b"})");
  EXPECT_TRUE(absl::IsNotFound(find("c").status()));
  EXPECT_EQ(
      json::ToText(Scheduled(schedule, {*find("a"), *find("S1")},
                             io::WallTime(), std::chrono::seconds(1))),
      R"({"windows":[{"machine_ids":[{"hostname":"gone"}],)"
      R"("unavailability":{"start":{"nanoseconds":1900000000000000001}}},)"
      R"({"machine_ids":[{"ip":"10.0.0.1"}],"unavailability":{"duration":)"
      R"({"nanoseconds":1000000000},"start":{"nanoseconds":0}}}]})");
  EXPECT_EQ(json::ToText(Unscheduled(schedule, {*find("a"), *find("gone")})),
            R"({"windows":[]})");
}

TEST(Maintenance, AnAgentCountsAsBusyUntilANewLeaderHasHeardIt) {
  const json::Value agents = Json(R"({"slaves":[],"recovered_slaves":[
      {"id":"S1","hostname":"a"},{"id":"S2","hostname":"b"}]})");
  const json::Value schedule = Json(R"({"windows":[{"machine_ids":
      [{"hostname":"a","ip":"10.0.0.1"},{"hostname":"gone"}],
      "unavailability":{"start":{"nanoseconds":1}}}]})");
  const auto find = [&](const char* word) {
    return FindMachine(word, schedule, agents).value();
  };
  EXPECT_EQ(json::ToText(find("S1")), R"({"hostname":"a","ip":"10.0.0.1"})");
  EXPECT_EQ(json::ToText(find("B")), R"({"hostname":"b"})");
  EXPECT_TRUE(IsInUse(find("a"), agents));
  EXPECT_FALSE(IsInUse(find("gone"), agents));
}

}  // namespace
}  // namespace quorate::cli

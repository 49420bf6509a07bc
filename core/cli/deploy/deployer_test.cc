// Failovers at chosen moments. prod/e2e/marathon covers the usual cases.

#include "core/cli/deploy/deployer.h"

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/http/server.h"
#include "core/base/http/testing/fakes.h"
#include "core/protocol/client/framework_client.h"
#include "gtest/gtest.h"

namespace quorate::cli {
namespace {

using Kind = DeployResult::Kind;

constexpr char kDryRun[] = "/v2/apps/a?partialUpdate=false&dryRun=true";
constexpr char kPut[] = "/v2/apps/a?partialUpdate=false&force=false";
constexpr char kPoll[] = "/v2/quorate/deployments/d";
constexpr char kCreates[] = R"({"changes":[{"id":"/a","change":"create"}]})";

class DeployerTest : public testing::Test {
 protected:
  struct Exchange {
    std::string target;
    int status;
    std::string body;
  };

  // The first of the two instances is down. After the script, all is 502.
  DeployResult Deploy(std::deque<Exchange> script, DeployOptions options = {}) {
    http::testing::FakeClock clock;
    http::testing::FakeNetwork network(&clock);
    http::Server server(
        clock, {}, [&](const http::Request& request, http::Responder to) {
          if (script.empty()) return to.Send(http::Response::Text(502, ""));
          EXPECT_EQ(request.target, script.front().target);
          to.Send(
              http::Response::Text(script.front().status, script.front().body));
          script.pop_front();
        });
    const auto acceptor = network.Listen(
        {"10.0.0.2", 80}, [&](std::unique_ptr<io::Connection> connection) {
          server.Adopt(std::move(connection), "");
        });
    client::FrameworkClient client(clock, network,
                                   {{"10.0.0.1", 80}, {"10.0.0.2", 80}},
                                   std::chrono::seconds(1));
    std::optional<DeployResult> result;
    const Deployer deployer(
        clock, client, ReadDefinitionFile(R"({"id":"a"})").value(), options,
        [&](const std::string& line) { lines_.push_back(line); },
        [&](const DeployResult& ended) { result = ended; });
    clock.Advance(2 * Deployer::kMaxOutage);
    EXPECT_TRUE(script.empty());
    return result.value();
  }

  std::vector<std::string> lines_;
};

TEST_F(DeployerTest, ALostResponseStillReportsTheDeploymentsFailure) {
  const DeployResult result = Deploy({
      {kDryRun, 200, kCreates},
      {kPut, 503, "{}"},
      {kDryRun, 200, R"({"changes":[]})"},
      {"/v2/quorate/apps/a", 200,
       R"({"apps":[{"id":"/a","deploymentId":"d"}]})"},
      {kPoll, 502, "{}"},
      {kPoll, 200, R"({"state":"failed","reason":"late"})"},
  });
  EXPECT_EQ(result.kind, Kind::kFailed);
  EXPECT_EQ(result.message, "deployment d failed: late");
}

TEST_F(DeployerTest, PollsAskForChangesAndOnlyAWholeAnswerEndsTheWait) {
  const auto running = [](const std::string& cursor, const std::string& apps) {
    return R"({"state":"running","version":"1","cursor":")" + cursor +
           R"(","actions":[)" + apps + "]}";
  };
  const std::string waiting =
      R"({"action":"ScaleApplication","id":"/a","status":"Deploying",)"
      R"("instances":1,"running":0,"reason":"waiting for /db"})";
  const std::string since = std::string(kPoll) + "?since=";
  const DeployResult result = Deploy({
      {kDryRun, 200, kCreates},
      {kPut, 200, R"({"deploymentId":"d","version":"2"})"},
      {kPoll, 200, running("10", waiting)},
      {since + "10", 200, running("11", "")},
      {kPoll, 200, running("12", waiting)},
      {since + "12", 502, "{}"},
      {kPoll, 200, R"({"state":"failed","reason":"late"})"},
  });
  EXPECT_EQ(result.message, "deployment d failed: late");
}

TEST_F(DeployerTest, ARepeatedRequestFollowsItsFirstDeployment) {
  const DeployResult result = Deploy(
      {{kDryRun, 200, kCreates},
       {kPut, 503, "{}"},
       {kDryRun, 200, R"({"changes":[],"repeated":true,"deploymentId":"d"})"},
       {kPoll, 200, R"({"state":"failed","reason":"late"})"}},
      {.request_id = "r"});
  EXPECT_EQ(result.message, "deployment d failed: late");
}

TEST_F(DeployerTest, AnAnswerWithoutItsChangesIsNotTakenForNoChange) {
  const DeployResult result = Deploy({{kDryRun, 200, "{}"}});
  EXPECT_EQ(result.kind, Kind::kError);
  EXPECT_TRUE(absl::StrContains(result.message, "'changes' is missing"));
}

TEST_F(DeployerTest, AnAppWithoutAStatusIsNotTakenForDeployed) {
  const DeployResult result =
      Deploy({{kDryRun, 200, R"({"changes":[]})"},
              {"/v2/quorate/apps/a", 200, R"({"apps":[{"id":"/a"}]})"}});
  EXPECT_EQ(result.kind, Kind::kError);
  EXPECT_TRUE(absl::StrContains(result.message, "'status' is missing"));
}

TEST_F(DeployerTest, AForcedDeployAnswersForTheRestOfItsGroup) {
  const DeployResult result = Deploy(
      {{kDryRun, 200,
        R"({"changes":[{"id":"/a/db","change":"scale"}],"lockedBy":["c"]})"},
       {"/v2/apps/a?partialUpdate=false&force=true", 200,
        R"({"deploymentId":"d"})"},
       {kPoll, 200, R"({"state":"succeeded"})"},
       {"/v2/quorate/apps/a", 200,
        R"({"apps":[{"id":"/a/web","deploymentId":"e"}]})"},
       {"/v2/quorate/deployments/e", 200, R"({"state":"failed"})"}},
      {.force = true});
  EXPECT_EQ(result.message, "deployment e failed");
}

TEST_F(DeployerTest, ARollbackOfAnUnchangedAppIsNoSuccess) {
  const auto deploy = [&](const char* last_dry_run) {
    return Deploy(
        {{kDryRun, 200, R"({"changes":[{"id":"/a/db","change":"restart"}]})"},
         {kPut, 200, R"({"deploymentId":"d"})"},
         {kPoll, 200, R"({"state":"succeeded"})"},
         {"/v2/quorate/apps/a", 200, R"({"apps":[]})"},
         {kDryRun, 200, last_dry_run}});
  };
  const DeployResult undone =
      deploy(R"({"changes":[{"id":"/a/web","change":"restart"}]})");
  EXPECT_EQ(undone.kind, Kind::kFailed);
  EXPECT_TRUE(absl::StrContains(undone.message, "/a/web does not have"));
  EXPECT_EQ(deploy(R"({"changes":[{"id":"/a/web","change":"scale"}]})").kind,
            Kind::kSucceeded);
}

TEST_F(DeployerTest, ALostRequestIsSentAgain) {
  EXPECT_EQ(Deploy({{kDryRun, 200, kCreates},
                    {kPut, 503, "{}"},
                    {kDryRun, 200, kCreates},
                    {kPut, 200, R"({"deploymentId":"d"})"},
                    {kPoll, 200, R"({"state":"succeeded"})"}})
                .kind,
            Kind::kSucceeded);
}

TEST_F(DeployerTest, PrintsEachWarningOnceIncludingThoseThatComeLate) {
  const DeployResult result = Deploy({
      {kDryRun, 200, R"({"changes":[{"id":"/a","warnings":["Early."]}]})"},
      {kPut, 200, R"({"deploymentId":"d"})"},
      {kPoll, 200, R"({"state":"succeeded"})"},
      {"/v2/quorate/apps/a", 200,
       R"({"apps":[{"id":"/a","warnings":["Early.","Late."]}]})"},
  });
  EXPECT_EQ(result.kind, Kind::kSucceeded);
  EXPECT_EQ(result.warnings, (std::vector<std::string>{"warning: /a: Early.",
                                                       "warning: /a: Late."}));
  EXPECT_EQ(lines_.back(), "warning: /a: Late.");
}

TEST_F(DeployerTest, PrintsAWarningOfSeveralAppsOnce) {
  const DeployResult result = Deploy({
      {kDryRun, 200,
       R"({"changes":[{"id":"/a","warnings":["Same: text.","Own."]},)"
       R"({"id":"/b","warnings":["Same: text."]}]})"},
      {kPut, 200, R"({"deploymentId":"d"})"},
      {kPoll, 200, R"({"state":"succeeded"})"},
      {"/v2/quorate/apps/a", 200, "{}"},
  });
  EXPECT_EQ(result.warnings.size(), 3);
  std::erase_if(lines_, [](const std::string& line) {
    return !line.starts_with("warning");
  });
  EXPECT_EQ(lines_, (std::vector<std::string>{"warning: /a, /b: Same: text.",
                                              "warning: /a: Own."}));
}

TEST_F(DeployerTest, StopsAtAHeldCanaryOnceTheOtherAppsAreDone) {
  const auto progress = [](const std::string& other) {
    return Exchange{kPoll, 200,
                    R"({"state":"running","actions":[{"id":"/a",)"
                    R"("reason":"held","canary":{"state":"held"}},)" +
                        other + "]}"};
  };
  const DeployResult result = Deploy(
      {{kDryRun, 200, kCreates},
       {std::string(kPut) + "&verify=true", 200, R"({"deploymentId":"d"})"},
       progress(R"({"id":"/b","reason":"starting"})"),
       progress(R"({"id":"/b"})"),
       {"/v2/quorate/apps/a", 200, "{}"}},
      {.verify = true});
  EXPECT_EQ(result.kind, Kind::kSucceeded);
  EXPECT_TRUE(absl::StartsWith(result.message, "deployment d is held"));
}

TEST_F(DeployerTest, DoesNotWaitForAnAppThatCannotStart) {
  const DeployResult result = Deploy({
      {kDryRun, 200, kCreates},
      {kPut, 200, R"({"deploymentId":"d"})"},
      {kPoll, 200,
       R"({"state":"running","actions":[{"id":"/a","obstacle":"no role"}]})"},
  });
  EXPECT_EQ(result.kind, Kind::kFailed);
  EXPECT_EQ(result.message,
            "the definition is stored, but cannot run: /a: no role");
}

TEST_F(DeployerTest, PrintsACountdownOnceAndGivesUpAfterALongOutage) {
  const auto waiting = [](const std::string& reason) {
    return Exchange{kPoll, 200,
                    R"({"state":"running","currentStep":1,"totalSteps":1,)"
                    R"("actions":[{"id":"/a","instances":1,"reason":")" +
                        reason + R"("}]})"};
  };
  const DeployResult result = Deploy({{kDryRun, 200, kCreates},
                                      {kPut, 200, R"({"deploymentId":"d"})"},
                                      waiting("in 2 s\\u001b"),
                                      waiting("in 1 s\\u001b")});
  EXPECT_EQ(result.kind, Kind::kError);
  ASSERT_EQ(lines_.size(), 4u);
  EXPECT_TRUE(
      absl::StartsWith(lines_[2], "step 1/1 /a: 0 of 1 running; in 2 s"));
  EXPECT_FALSE(absl::StrContains(lines_[2], '\x1b'));
  EXPECT_TRUE(absl::EndsWith(lines_[3], "; retrying"));
}

TEST_F(DeployerTest, AsksAboutTwoWritersByTheirCode) {
  const DeployResult result =
      Deploy({{kDryRun, 200, R"({"changes":[],"warnings":[{"id":"/a",
                  "warnings":["Any words"],"codes":["two-writers"]}]})"}},
             {.confirm = [](auto) { return false; }});
  EXPECT_EQ(result.message, "nothing was changed");
}

}  // namespace
}  // namespace quorate::cli

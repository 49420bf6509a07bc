#include <map>
#include <string>
#include <vector>

#include "core/framework/v0/agent_id.h"
#include "core/framework/v0/authenticator.h"
#include "core/framework/v0/executor_translation.h"
#include "core/framework/v0/messages.pb.h"
#include "core/framework/v0/upid.h"
#include "core/security/auth/config.h"
#include "gtest/gtest.h"

namespace quorate::v0 {
namespace {

// Returns where the server at 10.0.0.1 calls back, or the refusal.
std::string Callback(const std::string& host, const std::string& peer_ip,
                     const std::string& allowed = "") {
  const CallbackPolicy policy = {"10.0.0.1", ParseSubnets(allowed).value()};
  const auto sender = policy.Identify("s(1)@" + host + ":4000", peer_ip);
  return sender.ok() ? sender->upid.address.ip
                     : absl::StatusCodeToString(sender.status().code());
}

TEST(CallbackPolicyTest, CallsBackOnlyTheSendersHost) {
  EXPECT_EQ(Callback("10.0.0.7", "10.0.0.7"), "10.0.0.7");
  EXPECT_EQ(Callback("10.0.0.8", "10.0.0.7"), "PERMISSION_DENIED");
  EXPECT_EQ(Callback("10.0.0.1", "10.0.0.7"), "PERMISSION_DENIED");
  EXPECT_EQ(Callback("10.0.0.8", "127.0.0.1"), "PERMISSION_DENIED");
  for (const char* host : {"127.0.0.1", "0.0.0.0", "db.example", "010.0.0.8"}) {
    EXPECT_EQ(Callback(host, "10.0.0.7"), "10.0.0.7") << host;
  }
}

TEST(CallbackPolicyTest, ALocalSenderMayUseAnyAddressOfTheServer) {
  EXPECT_EQ(Callback("127.0.1.1", "10.0.0.1"), "127.0.1.1");
  EXPECT_EQ(Callback("10.0.0.1", "127.0.0.1"), "10.0.0.1");
}

TEST(CallbackPolicyTest, TheOperatorMayAllowOtherAddresses) {
  const std::string allowed = "10.9.3.0/16, 192.168.1.7";
  EXPECT_EQ(Callback("10.9.200.1", "10.0.0.7", allowed), "10.9.200.1");
  EXPECT_EQ(Callback("192.168.1.7", "10.0.0.7", allowed), "192.168.1.7");
  EXPECT_EQ(Callback("192.168.1.8", "10.0.0.7", allowed), "PERMISSION_DENIED");
  EXPECT_EQ(Callback("10.8.0.1", "10.0.0.7", "0.0.0.0/0"), "10.8.0.1");
  for (const char* text :
       {"10.0.0.0/33", "10.0.0.0/", "10.0.0", "host", "::1"}) {
    EXPECT_FALSE(ParseSubnets(text).ok()) << text;
  }
}

TEST(UpidTest, RefusesWhatCannotBeSentTo) {
  for (const char* text :
       {"", "@0.0.0.0:0", "s@10.0.0.7", "s@10.0.0.7:0", "s@10.0.0.7:65536",
        "s@:1", "api/v1?@10.0.0.7:1", "a b@10.0.0.7:1", "a\r\n@10.0.0.7:1"}) {
    EXPECT_FALSE(ParseUpid(text).ok()) << text;
  }
}

TEST(AgentIdTest, HoldsTheTokenOnlyIfExecutorsAuthenticate) {
  const auth::ExecutorClaims claims = {std::string(255, 'f'),
                                       std::string(255, 'e'), "c"};
  auth::Config config = {.token_key = "key"};
  EXPECT_EQ(AgentIdFor({.enabled = true}, &config, claims), "slave(1)");
  config.executors = true;
  EXPECT_EQ(AgentIdFor({.enabled = false}, &config, claims), "slave(1)");
  const std::string id = AgentIdFor({.enabled = true}, &config, claims);
  EXPECT_EQ(auth::VerifyToken("key", TokenIn(id)).value(), claims);
  EXPECT_TRUE(ParseUpid(id + "@10.0.0.1:5051").ok());
  EXPECT_EQ(PathWithoutToken("/" + id + "/api/v1"), "/slave(1)/api/v1");
  EXPECT_EQ(PathWithoutToken("/" + id), "/slave(1)");
  EXPECT_EQ(PathWithoutToken("/state"), "/state");
  std::map<std::string, std::string> environment = {
      {"MESOS_SLAVE_PID", id + "@10.0.0.1:5051"}};
  RemoveTokenFromPid(&environment);
  EXPECT_EQ(environment["MESOS_SLAVE_PID"], "slave(1)@10.0.0.1:5051");
}

// The example of RFC 2195.
TEST(CramMd5Test, MatchesTheStandard) {
  EXPECT_EQ(CramMd5Digest("tanstaaftanstaaf",
                          "<1896.697170952@postoffice.reston.mci.net>"),
            "b913a602c7eda7a495b4e6e7334d3890");
}

TEST(ExecutorTranslationTest, SortsTheUpdatesOfAReregistration) {
  using mesos::v1::TaskState;
  const std::vector<TaskState> in_order = {
      mesos::v1::TASK_STARTING, mesos::v1::TASK_RUNNING,
      mesos::v1::TASK_KILLING, mesos::v1::TASK_KILLED};
  mesos::internal::ReregisterExecutorMessage message;
  message.mutable_executor_id()->set_value("e");
  message.mutable_framework_id()->set_value("f");
  for (auto state = in_order.rbegin(); state != in_order.rend(); ++state) {
    mesos::internal::StatusUpdate& update = *message.add_updates();
    *update.mutable_framework_id() = message.framework_id();
    update.mutable_status()->mutable_task_id()->set_value("t");
    update.mutable_status()->set_state(*state);
    update.set_timestamp(1);
  }
  const ExecutorRequest request =
      ToExecutorRequest(
          {.name = message.GetTypeName(), .body = message.SerializeAsString()})
          .value();
  std::vector<TaskState> states;
  for (const auto& update : request.call.subscribe().unacknowledged_updates()) {
    states.push_back(update.status().state());
  }
  EXPECT_EQ(states, in_order);
}

}  // namespace
}  // namespace quorate::v0

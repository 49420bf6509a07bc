// The part of the coordination contract that covers multi-operations and the
// negotiated session timeout.

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "io/contract/coordination_client.h"
#include "io/contract/suites.h"
#include "io/coordination.h"

namespace quorate::io::contract {
namespace {

using absl::StatusCode;
using Client = CoordinationClient;
using Names = std::vector<std::string>;
using Operation = CoordinationSession::Operation;

Operation Create(const std::string& path, const std::string& data = "") {
  return {Operation::Kind::kCreate, path, data};
}
Operation Set(const std::string& path, const std::string& data,
              int32_t version = -1) {
  return {Operation::Kind::kSet, path, data, version};
}
Operation Delete(const std::string& path, int32_t version = -1) {
  return {Operation::Kind::kDelete, path, "", version};
}
Operation Check(const std::string& path, int32_t version = -1) {
  return {Operation::Kind::kCheck, path, "", version};
}

TEST_P(CoordinationContract, MultiOperationsSeeEarlierOnes) {
  Client client(world(), 0);
  client.AwaitConnected();
  const std::string binary("\0\xff", 2);
  EXPECT_EQ(client.Multi({Create("/a"), Create("/a/b"), Create("/a/c", binary),
                          Set("/a", "one", 0), Check("/a", 1),
                          Delete("/a/b", 0), Set("/a", "two", 1)}),
            StatusCode::kOk);
  EXPECT_EQ(client.Get("/a")->data, "two");
  EXPECT_EQ(client.Get("/a")->version, 2);
  EXPECT_EQ(client.Children("/a").value(), Names{"c"});
  EXPECT_EQ(client.Get("/a/c")->data, binary);
  EXPECT_EQ(client.Get("/a/c")->ephemeral_owner, 0);
  EXPECT_EQ(client.Multi({Delete("/a/c"), Delete("/a"), Create("/a", "new")}),
            StatusCode::kOk);
  EXPECT_EQ(client.Get("/a")->version, 0);
}

TEST_P(CoordinationContract,
       AFailedMultiChangesNothingAndReportsTheFirstError) {
  Client client(world(), 0);
  client.AwaitConnected();
  ASSERT_TRUE(client.Create("/a", "old").ok());
  ASSERT_TRUE(client.Create("/e", "", {.ephemeral = true}).ok());
  const std::vector<std::pair<Operation, StatusCode>> failures = {
      {Check("/missing"), StatusCode::kNotFound},
      {Check("/a", 0), StatusCode::kFailedPrecondition},
      {Set("/missing", ""), StatusCode::kNotFound},
      {Set("/a", "", 7), StatusCode::kFailedPrecondition},
      {Create("/a/b"), StatusCode::kAlreadyExists},
      {Create("/missing/b"), StatusCode::kNotFound},
      {Create("/e/b"), StatusCode::kFailedPrecondition},
      {Delete("/a"), StatusCode::kFailedPrecondition},
      {Delete("/a/b", 1), StatusCode::kFailedPrecondition},
      {Delete("/a/missing"), StatusCode::kNotFound},
      {Create("no-slash"), StatusCode::kInvalidArgument},
  };
  for (const auto& [operation, code] : failures) {
    EXPECT_EQ(client.Multi(
                  {Set("/a", "new"), Create("/a/b"), operation, Create("/a")}),
              code)
        << operation.path;
  }
  EXPECT_EQ(client.Get("/a")->data, "old");
  EXPECT_EQ(client.Get("/a")->version, 0);
  EXPECT_EQ(client.Children("/a").value(), Names());
}

TEST_P(CoordinationContract, MultiHasASizeLimit) {
  Client client(world(), 0);
  client.AwaitConnected();
  EXPECT_EQ(client.Multi({}), StatusCode::kInvalidArgument);
  const std::string half(CoordinationSession::kMaxMultiBytes / 2 -
                             CoordinationSession::kOperationOverhead - 2,
                         'x');
  EXPECT_EQ(client.Multi({Create("/a", half), Create("/b", half + "x")}),
            StatusCode::kInvalidArgument);
  EXPECT_EQ(client.Multi({Create("/a", half), Create("/b", half)}),
            StatusCode::kOk);
  EXPECT_EQ(client.Get("/b")->data, half);
  EXPECT_EQ(client.connections, 1);
}

TEST_P(CoordinationContract, MultiFiresWatchesAndFencesOnEphemeralNodes) {
  Client writer(world(), 0);
  Client holder(world(), 1);
  writer.AwaitConnected();
  holder.AwaitConnected();
  ASSERT_TRUE(holder.Create("/a").ok());
  ASSERT_TRUE(holder.Create("/lock", "", {.ephemeral = true}).ok());
  int changes = 0;
  ASSERT_TRUE(holder.Get("/a", [&] { ++changes; }).ok());
  ASSERT_TRUE(holder.Children("/a", [&] { ++changes; }).ok());
  EXPECT_EQ(writer.Multi({Check("/lock"), Set("/a", "x"), Create("/a/b")}),
            StatusCode::kOk);
  ASSERT_TRUE(Await([&] { return changes == 2; }));

  bool released = false;
  ASSERT_TRUE(writer.Get("/lock", [&] { released = true; }).ok());
  holder.Close();
  ASSERT_TRUE(Await([&] { return released; }));
  EXPECT_EQ(writer.Multi({Check("/lock"), Set("/a", "y")}),
            StatusCode::kNotFound);
  EXPECT_EQ(writer.Get("/a")->data, "x");
}

TEST_P(CoordinationContract, MultiAppliesAndEnforcesAccessControl) {
  Client owner(world(), 0, kSessionTimeout, "user:secret");
  Client other(world(), 1);
  owner.AwaitConnected();
  other.AwaitConnected();
  ASSERT_EQ(owner.Multi({Create("/a"), Create("/a/b")}), StatusCode::kOk);
  EXPECT_EQ(other.Multi({Check("/a", 0)}), StatusCode::kOk);
  for (const Operation& write :
       {Set("/a", ""), Create("/a/c"), Delete("/a/b")}) {
    EXPECT_EQ(other.Multi({write}), StatusCode::kPermissionDenied);
  }
  EXPECT_EQ(owner.Multi({Delete("/a/b"), Delete("/a")}), StatusCode::kOk);
}

TEST_P(CoordinationContract, MultiFailsWhenTheConnectionIsLost) {
  Client client(world(), 0);
  client.AwaitConnected();
  world().CutCoordination(0);
  EXPECT_EQ(client.Multi({Create("/a"), Create("/b")}),
            StatusCode::kUnavailable);
  world().HealCoordination(0);
  client.AwaitConnected();
  EXPECT_EQ(client.Multi({Create("/c"), Create("/d")}), StatusCode::kOk);
  client.session().Multi({Delete("/c"), Delete("/d")},
                         [](const absl::Status&) { ADD_FAILURE(); });
  client.Close();
}

TEST_P(CoordinationContract, TheNegotiatedTimeoutIsKnownOnceConnected) {
  constexpr Duration kRequested = std::chrono::seconds(4);
  Client client(world(), 0, kRequested);
  EXPECT_FALSE(client.session().negotiated_timeout().has_value());
  client.AwaitConnected();
  EXPECT_EQ(client.session().negotiated_timeout(), kRequested);
}

}  // namespace
}  // namespace quorate::io::contract

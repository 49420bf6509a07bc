#include "core/protocol/api/media.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::api {
namespace {

using mesos::v1::scheduler::Call;

// "json", "protobuf", "recordio", or status and text of the refusal.
std::string Outcome(const Negotiation& negotiation) {
  if (!negotiation.type) {
    return absl::StrCat(negotiation.http_status, " ", negotiation.error);
  }
  switch (*negotiation.type) {
    case MediaType::kJson:
      return "json";
    case MediaType::kProtobuf:
      return "protobuf";
    case MediaType::kRecordIo:
      return "recordio";
  }
  return "";
}

std::string ContentType(const std::optional<std::string>& value,
                        Streams streams = Streams::kRefused) {
  return Outcome(NegotiateContentType(value, streams));
}

std::string Accept(const std::optional<std::string>& value) {
  return Outcome(NegotiateAccept(value));
}

TEST(MediaTest, ContentType) {
  EXPECT_EQ(ContentType("application/json"), "json");
  EXPECT_EQ(ContentType("application/json; charset=utf-8"), "json");
  EXPECT_EQ(ContentType(" Application/JSON;charset=utf-8"), "json");
  EXPECT_EQ(ContentType("application/x-protobuf"), "protobuf");
  EXPECT_EQ(ContentType(std::nullopt),
            "400 Expecting 'Content-Type' to be present");
  const std::string refusal =
      "415 Expecting 'Content-Type' of application/json or "
      "application/x-protobuf";
  EXPECT_EQ(ContentType("text/plain"), refusal);
  EXPECT_EQ(ContentType(""), refusal);
  EXPECT_EQ(ContentType("application/jsonx"), refusal);
  EXPECT_EQ(ContentType("application/recordio"), refusal);
}

TEST(MediaTest, ContentTypeOfStreams) {
  EXPECT_EQ(ContentType("application/recordio", Streams::kAllowed), "recordio");
  EXPECT_EQ(ContentType("application/json", Streams::kAllowed), "json");
  EXPECT_EQ(ContentType("text/plain", Streams::kAllowed),
            "415 Expecting 'Content-Type' of application/json or "
            "application/x-protobuf or application/recordio");
}

TEST(MediaTest, AcceptPrefersJson) {
  EXPECT_EQ(Accept(std::nullopt), "json");
  EXPECT_EQ(Accept(""), "json");
  EXPECT_EQ(Accept("*/*"), "json");
  EXPECT_EQ(Accept("application/*"), "json");
  EXPECT_EQ(Accept("application/json"), "json");
  EXPECT_EQ(Accept("application/x-protobuf"), "protobuf");
  EXPECT_EQ(Accept("application/x-protobuf, application/json;q=0.1"), "json");
  EXPECT_EQ(Accept("text/html,application/x-protobuf;q=0.9"), "protobuf");
  EXPECT_EQ(Accept("text/html, */*; q=0.2"), "json");
}

TEST(MediaTest, AWeightOfZeroExcludesAType) {
  EXPECT_EQ(Accept("application/json;q=0, application/x-protobuf"), "protobuf");
  EXPECT_EQ(Accept("*/*, application/json; Q=0.000"), "protobuf");
  EXPECT_EQ(Accept("*/*;q=0, application/json"), "json");
  EXPECT_EQ(Accept("application/json;q=0.001"), "json");
  EXPECT_EQ(Accept("application/json;q=0").substr(0, 3), "406");
  EXPECT_EQ(Accept("*/*, application/*;q=0").substr(0, 3), "406");
}

TEST(MediaTest, AcceptRefuses) {
  const std::string refusal =
      "406 Expecting 'Accept' to allow 'application/x-protobuf' or "
      "'application/json'";
  EXPECT_EQ(Accept("text/html"), refusal);
  EXPECT_EQ(Accept("application/recordio"), refusal);
  EXPECT_EQ(Accept("text/*, ,"), refusal);
}

std::string Parse(MediaType type, absl::string_view body) {
  Call call;
  const absl::Status status = ParseBody(type, body, &call);
  return status.ok() ? "ok" : std::string(status.message());
}

TEST(MediaTest, NamesWhatIsWrongWithABody) {
  EXPECT_EQ(Parse(MediaType::kJson, "{bad"),
            "Failed to parse body into JSON: syntax error at line 1 near: bad");
  EXPECT_EQ(Parse(MediaType::kJson, ""),
            "Failed to parse body into JSON: syntax error at line 1 near: ");
  EXPECT_EQ(Parse(MediaType::kJson, "[1]"),
            "Failed to convert JSON into Call protobuf: Expecting a JSON "
            "object");
  EXPECT_EQ(Parse(MediaType::kJson,
                  R"({"subscribe":{"framework_info":{"name":"a"}}})"),
            "Failed to convert JSON into Call protobuf: Missing required "
            "fields: subscribe.framework_info.user");
  EXPECT_EQ(Parse(MediaType::kProtobuf, "garbage"),
            "Failed to parse body into Call protobuf");
  // framework_id without its value.
  EXPECT_EQ(Parse(MediaType::kProtobuf, absl::string_view("\x0a\x00", 2)),
            "Failed to parse body into Call protobuf");
  EXPECT_EQ(Parse(MediaType::kProtobuf, ""), "ok");
}

TEST(MediaTest, BoundsTheDepthOfProtobufs) {
  const auto nested = [](int depth) {
    mesos::v1::ContainerID id;
    mesos::v1::ContainerID* inner = &id;
    for (int i = 0; i < depth; ++i) {
      inner->set_value("c");
      inner = inner->mutable_parent();
    }
    inner->set_value("c");
    const std::string body = SerializeBody(MediaType::kProtobuf, id);
    return ParseBody(MediaType::kProtobuf, body, &id).ok();
  };
  EXPECT_TRUE(nested(60));
  EXPECT_FALSE(nested(70));
}

TEST(MediaTest, MapsSerializeTheSameEveryTime) {
  const auto serialized = [](bool backwards) {
    mesos::v1::TaskInfo task;
    for (int i = 0; i < 50; ++i) {
      const int n = backwards ? 49 - i : i;
      (*task.mutable_limits())[absl::StrCat("r", n)].set_value(n);
    }
    return SerializeBody(MediaType::kProtobuf, task);
  };
  EXPECT_EQ(serialized(false), serialized(true));
}

std::string Repeated(absl::string_view bytes, int times) {
  std::string all(bytes);
  while (all.size() < bytes.size() * times) all += all;
  return all.substr(0, bytes.size() * times);
}

// An ACCEPT whose LAUNCH consists of `bytes`.
std::string AcceptWithLaunch(const std::string& bytes) {
  Call call;
  auto* operation = call.mutable_accept()->add_operations();
  operation->mutable_unknown_fields()->AddLengthDelimited(
      mesos::v1::Offer::Operation::kLaunchFieldNumber, bytes);
  return call.SerializePartialAsString();
}

TEST(DecodedSizeTest, RefusesACallOfMillionsOfValuesBeforeParsingIt) {
  // Empty tasks, unknown numbers, unknown strings and unknown groups.
  for (const char* value : {"\x0a\x00", "\x78\x00", "\x7a\x00", "\x7b\x7c"}) {
    const std::string body = AcceptWithLaunch(Repeated({value, 2}, 12 << 20));
    Call call;
    const absl::Status status = ParseBody(MediaType::kProtobuf, body, &call);
    EXPECT_TRUE(absl::StrContains(status.message(), "256 MiB")) << status;
    EXPECT_FALSE(
        ParseBody(MediaType::kProtobuf, body.substr(0, body.size() - 1), &call)
            .ok());
    EXPECT_FALSE(call.has_accept());
  }
}

TEST(DecodedSizeTest, AcceptsManyTasksAndDataThatLooksLikeValues) {
  mesos::v1::Offer::Operation::Launch launch;
  mesos::v1::TaskInfo& task = *launch.add_task_infos();
  task.set_name("a");
  task.mutable_task_id()->set_value("b");
  task.mutable_agent_id()->set_value("c");
  std::string tasks = Repeated(launch.SerializeAsString(), 50'000);
  task.set_data(Repeated({"\x0a\x00", 2}, 12 << 20));
  tasks += launch.SerializeAsString();
  Call call;
  ASSERT_EQ(ParseBody(MediaType::kProtobuf, AcceptWithLaunch(tasks), &call),
            absl::OkStatus());
  EXPECT_EQ(call.accept().operations(0).launch().task_infos_size(), 50'001);
}

}  // namespace
}  // namespace quorate::api

// The decoders and rules of core/protocol/client, which the commands share.

#include <string>

#include "absl/strings/str_cat.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/instances.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/tasks.h"
#include "gtest/gtest.h"

namespace quorate::cli {
namespace {

template <typename T>
std::string ProblemOf(absl::string_view text) {
  T decoded;
  return client::ReadInto(json::Parse(text).value(), decoded);
}

TEST(Decode, NamesTheFirstKeyThatIsMissingOrOfAnotherType) {
  EXPECT_EQ(ProblemOf<answers::AppList>(R"({"apps":[],"later":1})"), "");
  EXPECT_EQ(ProblemOf<answers::AppList>("null"), "it is not an object");
  EXPECT_EQ(ProblemOf<answers::AppList>(R"({"apps":null})"),
            "'apps' is missing");
  EXPECT_EQ(ProblemOf<answers::AppList>(R"({"apps":{}})"),
            "'apps' is not an array");
  EXPECT_EQ(ProblemOf<client::JobList>("{}"), "it is not an array");
  EXPECT_EQ(ProblemOf<client::JobList>(R"([{"name":"a"},{},1])"),
            "'[1].name' is missing");
  EXPECT_EQ(ProblemOf<client::Job>(R"({"name":"a","disabled":"true"})"),
            "'disabled' is not true or false");
  EXPECT_EQ(ProblemOf<client::Definition>(R"({"id":"a","labels":{"\n":1}})"),
            R"('labels.\n' is not a string)");
}

TEST(Decode, OnlyALiveTaskNeedsAHost) {
  EXPECT_EQ(
      ProblemOf<client::AppTask>(R"({"id":"a","healthCheckResults":[null]})"),
      "");
  EXPECT_EQ(ProblemOf<client::AppTask>(R"({"id":"a","state":"TASK_KILLING"})"),
            "'host' is missing");
}

TEST(TaskStates, AnUnreachableTaskIsNeitherLiveNorKnownToHaveEnded) {
  for (const char* state : {"TASK_STAGING", "TASK_RUNNING", "TASK_KILLING"}) {
    EXPECT_TRUE(client::IsLive(state) && client::MayBeLive(state)) << state;
  }
  for (const char* state : {"TASK_UNREACHABLE", "TASK_LOST"}) {
    EXPECT_TRUE(!client::IsLive(state) && client::MayBeLive(state)) << state;
  }
  for (const char* state : {"", "TASK_KILLED", "TASK_GONE_BY_OPERATOR"}) {
    EXPECT_FALSE(client::IsLive(state) || client::MayBeLive(state)) << state;
  }
}

TEST(TaskIds, EveryFormOfMarathonNamesItsAppAndInstance) {
  constexpr char kUuid[] = "0a1b2c3d-0000-4000-8000-000000000001";
  for (const char* separator : {".instance-", ".marathon-", ".", "_"}) {
    for (const char* suffix : {"", ".2", ".main", "._app.1", ".instance-x.1"}) {
      const std::string id =
          absl::StrCat("shop_web.v2", separator, kUuid, suffix);
      const client::TaskId parts = client::ParseTaskId(id);
      EXPECT_TRUE(parts.may_be_service()) << id;
      EXPECT_EQ(parts.AppId(), "/shop/web.v2") << id;
      EXPECT_EQ(parts.instance, kUuid) << id;
    }
  }
  EXPECT_EQ(client::ParseTaskId("p.instance-1.instance-x.1").container,
            "instance-x");
}

TEST(TaskIds, TheArgumentsOfARunDoNotMakeItAService) {
  const client::TaskId run =
      client::ParseTaskId("ct:5:0:j:a.instance-1._app.1");
  EXPECT_TRUE(run.is_run());
  EXPECT_EQ(run.name, "j");
  EXPECT_EQ(run.instance, "5:0");
  for (const char* id : {"", "...", "ct:5", "driver-1", "a.instance-b"}) {
    EXPECT_EQ(client::ParseTaskId(id).form, client::TaskId::Form::kOther) << id;
  }
}

}  // namespace
}  // namespace quorate::cli

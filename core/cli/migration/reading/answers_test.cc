#include "core/cli/migration/reading/answers.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/json/reader.h"

namespace quorate::migration {
namespace {

TEST(AnswersTest, ReadsAStateBeyondTheLimitOfTheJsonReader) {
  std::string task = R"({"id":"t","ports":[0)";
  for (int i = 0; i < 1000; ++i) task += ",0";
  task += "]}";
  std::string tasks = task;
  const size_t count = json::kMaxNodes / 1000;
  for (size_t i = 1; i < count; ++i) absl::StrAppend(&tasks, ",", task);
  const std::string state =
      absl::StrCat(R"({"activated_slaves":0,"frameworks":[{"id":"f","tasks":[)",
                   tasks, "]}]}");
  ASSERT_FALSE(json::Parse(state).ok());
  Export out;
  ASSERT_TRUE(answers::AddState(state, out).ok());
  EXPECT_EQ(out.tasks.size(), count);
}

TEST(AnswersTest, StringsMayHoldPunctuation) {
  const std::string groups =
      R"( { "a:b" : "\"apps\":[", "apps" : [ {"id":"/x", "cmd":"]},\\"} ],
            "pods": null, "groups": [{"id":"/g","apps":[]}], "id":"/" } )";
  Export out;
  ASSERT_TRUE(answers::AddGroups(groups, out).ok());
  ASSERT_EQ(out.groups.size(), 2);
  EXPECT_EQ(out.groups[0]["a:b"].AsString(), "\"apps\":[");
  EXPECT_EQ(out.apps.at(0)["cmd"].AsString(), "]},\\");
  for (size_t size = 0; size < groups.rfind('}'); ++size) {
    EXPECT_FALSE(answers::AddGroups(groups.substr(0, size), out).ok()) << size;
  }
}

TEST(AnswersTest, ASuspendedResidentInstanceIsNotTakenForAStartingOne) {
  constexpr char kTasks[] = R"({"tasks":[
      {"appId":"/db","state":"TASK_STAGING","localVolumes":[{}]},
      {"appId":"/db","state":"TASK_STAGING","localVolumes":[{}],
       "stagedAt":"2024-03-01T08:00:00.000Z"}]})";
  constexpr char kPods[] = R"([{"id":"/p","instances":[
      {"status":"PENDING","localVolumes":[{}]},{"status":"PENDING"}]}])";
  Export out;
  ASSERT_TRUE(answers::AddInstances(kTasks, out).ok());
  EXPECT_TRUE(out.instances.at(0)["state"].is_null());
  EXPECT_EQ(out.instances.at(1)["state"].AsString(), "TASK_STAGING");
  ASSERT_TRUE(answers::AddPodInstances(kPods, out).ok());
  EXPECT_EQ(out.pod_instances.at(0)["status"].AsString(), "TERMINAL");
  EXPECT_EQ(out.pod_instances.at(1)["status"].AsString(), "PENDING");
}

TEST(AnswersTest, RefusesTheAnswerOfAnotherProgram) {
  Export out;
  EXPECT_FALSE(answers::AddState(R"({"id":"S0","frameworks":[]})", out).ok());
  EXPECT_FALSE(answers::AddInfo("<html>", out).ok());
  EXPECT_FALSE(answers::AddJobs(R"([{"id":"a"}])", out).ok());
}

}  // namespace
}  // namespace quorate::migration

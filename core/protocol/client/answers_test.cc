// The messages of core/protocol/answers, from a server's JSON to a client.

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "core/base/json/copy.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/api/json.h"
#include "core/protocol/client/decode.h"

namespace quorate::client {
namespace {

template <typename T>
std::string ProblemIn(const char* text) {
  T answer;
  return ReadInto(json::Parse(text).value(), answer);
}

TEST(Answers, HaveTheKeysThatTheirOptionsAskFor) {
  answers::Canary canary;
  canary.set_stable_fails(false);
  EXPECT_EQ(api::AnswerToJson(canary),
            R"({"state":"","instances":0,"available":0})");
  canary.set_awaits_promotion(true);
  canary.set_stable_fails(true);
  canary.set_promote_after_seconds(0);
  EXPECT_EQ(api::AnswerToJson(canary),
            R"({"state":"","instances":0,"available":0,"taskIds":[],)"
            R"("stableFails":true,"promoteAfterSeconds":0})");
  EXPECT_EQ(api::AnswerToJson(answers::AppList()), R"({"apps":[]})");
}

TEST(Answers, CarryMapsAndForeignJson) {
  answers::ProjectVersion version;
  answers::AddEntries(std::map<std::string, std::string>{{"/a/web", "nginx"}},
                      *version.mutable_images());
  version.set_embeds_definitions(true);
  version.add_definitions(R"({"id":"/a/web"})");
  const json::Value sent = json::Parse(api::AnswerToJson(version)).value();
  EXPECT_EQ(json::ToText(sent["images"]), R"({"/a/web":"nginx"})");
  EXPECT_EQ(json::ToText(sent["definitions"]), R"([{"id":"/a/web"}])");
  const auto read = Decode<answers::ProjectVersion>(sent).value();
  EXPECT_EQ(answers::ToMap(read.images()).at("/a/web"), "nginx");
  EXPECT_EQ(read.definitions(0), version.definitions(0));
}

TEST(Answers, ShowAFlattenedMessageAmongTheirOwnKeys) {
  answers::DeploymentAction action;
  action.mutable_app()->set_id("/web");
  const json::Value sent = json::Parse(api::AnswerToJson(action)).value();
  EXPECT_EQ(sent["id"].AsString(), "/web");
  EXPECT_EQ(Decode<answers::DeploymentAction>(sent).value().app().id(), "/web");
}

TEST(Answers, ReplaceBytesThatAreNotUtf8WithoutAnErrorInTheLog) {
  testing::internal::CaptureStderr();
  answers::VolumeList list;
  list.set_warning("a\xff");
  answers::VolumeList copy;
  copy = list;
  EXPECT_EQ(api::AnswerToJson(copy),
            "{\"volumes\":[],\"warning\":\"a\xef\xbf\xbd\"}");
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
}

TEST(Answers, NeedSomeKeysOnlyInSomeStates) {
  using answers::DeploymentProgress;
  EXPECT_EQ(ProblemIn<DeploymentProgress>(R"({"state":"failed"})"), "");
  EXPECT_EQ(ProblemIn<DeploymentProgress>(R"({"state":"running"})"),
            "'actions' is missing");
  EXPECT_EQ(ProblemIn<answers::AppList>(R"({"apps":[{"id":"/a"}]})"), "");
  EXPECT_EQ(ProblemIn<answers::AppList>(
                R"({"apps":[{"id":"/a","status":"Running","instances":1}]})"),
            "'apps[0].running' is missing");
  EXPECT_EQ(DecodeText<answers::VolumeList>("{}").status().message(),
            "Marathon's list of volumes is not understood: 'volumes' is "
            "missing; check the server's address and version");
}

TEST(Answers, KeepTheKeysOfALaterReleaseForPrinting) {
  constexpr char kText[] = R"({"apps":[],"later":1})";
  EXPECT_EQ(json::ToText(SourceOf(DecodeText<answers::AppList>(kText).value())),
            kText);
}

}  // namespace
}  // namespace quorate::client

#include "core/chronos/testing/test_engine.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "core/chronos/http/api.h"
#include "core/chronos/mesos/matching.h"
#include "core/resources/attributes.h"
#include "core/resources/resources.h"

namespace quorate::chronos {
namespace {

std::string JobOf(const mesos::v1::TaskInfo& task) {
  return std::string(absl::StripPrefix(task.name(), "ChronosTask:"));
}

}  // namespace

TestEngine::TestEngine(RunPolicy policy)
    : policy_(policy), engine_(std::make_unique<Engine>(policy_, counters_)) {
  engine_->table().set_framework_id("framework1");
  AdvanceTo("2027-01-01");
}

void TestEngine::CommitAndReload() {
  engine_->AdvanceTo(now_);
  store_.Commit(engine_->table().TakeChanges(), nullptr);
  store_.CompleteAll();
  const Outbox more = engine_->TakeOutbox();
  outbox.events.insert(outbox.events.end(), more.events.begin(),
                       more.events.end());
  outbox.kills.insert(outbox.kills.end(), more.kills.begin(), more.kills.end());
  outbox.notifications.insert(outbox.notifications.end(),
                              more.notifications.begin(),
                              more.notifications.end());
  engine_ = std::make_unique<Engine>(policy_, counters_);
  const absl::Status recovered = engine_->Recover(store_.state());
  CHECK(recovered.ok()) << recovered;
  engine_->ledger().set_subscribed_at(subscribed_at_);
}

void TestEngine::AdvanceTo(absl::string_view time) {
  AdvanceBy(FromLocal(ParseDateTime(time).value().civil, absl::UTCTimeZone()) -
            now_);
}

void TestEngine::AdvanceBy(Millis time) {
  now_ += time;
  CommitAndReload();
}

void TestEngine::Resubscribe() {
  subscribed_at_ = now_;
  CommitAndReload();
}

http::Response TestEngine::Call(const std::string& method,
                                const std::string& target,
                                const std::string& body) {
  return Call(
      {.method = method, .target = "/v1/scheduler" + target, .body = body});
}

http::Response TestEngine::Call(http::Request request) {
  http::Target target = http::ParseTarget(request.target).value();
  request.path = std::move(target.path);
  request.query = std::move(target.query);
  http::Response response = HandleRequest(request, {}, now_, *engine_);
  CommitAndReload();
  return response;
}

void TestEngine::Post(absl::string_view job) {
  // Of repeated keys, the last counts.
  const std::string body =
      absl::StrCat(R"({"command":"true",)",
                   absl::StrReplaceAll(job.substr(1), {{"'", "\""}}));
  const http::Response response =
      Call("POST",
           absl::StrContains(job, "'parents':['") ? "/dependency" : "/iso8601",
           body);
  CHECK_EQ(response.status, 204) << response.body;
}

json::Value TestEngine::Get(const std::string& target) {
  const http::Response response = Call("GET", target);
  CHECK_EQ(response.status, 200) << response.body;
  return json::Parse(response.body).value();
}

std::vector<mesos::v1::TaskInfo> TestEngine::Offer(
    absl::string_view resources, absl::string_view attributes) {
  mesos::v1::Offer offer;
  offer.set_hostname("host1");
  offer.mutable_agent_id()->set_value("agent1");
  offer.mutable_url()->mutable_address()->set_port(5051);
  Resources::ParseText(resources).value().ToProto(offer.mutable_resources());
  CHECK(ParseAttributes(attributes, offer.mutable_attributes()).ok());
  const auto launch = MatchOffer(offer, now_, *engine_);
  for (const mesos::v1::TaskInfo& task : launch.task_infos()) {
    CHECK(task.IsInitialized()) << task.InitializationErrorString();
    last_task_[JobOf(task)] = task.task_id().value();
  }
  CommitAndReload();
  return {launch.task_infos().begin(), launch.task_infos().end()};
}

std::string TestEngine::Launch() {
  std::vector<std::string> names;
  for (const mesos::v1::TaskInfo& task : Offer()) names.push_back(JobOf(task));
  return absl::StrJoin(names, " ");
}

void TestEngine::Report(const std::string& job, mesos::v1::TaskState state,
                        bool by_reconciliation) {
  mesos::v1::TaskStatus status;
  status.set_state(state);
  if (by_reconciliation) {
    status.set_source(mesos::v1::TaskStatus::SOURCE_MASTER);
    status.set_reason(mesos::v1::TaskStatus::REASON_RECONCILIATION);
  }
  Report(job, std::move(status));
}

void TestEngine::Report(const std::string& job, mesos::v1::TaskStatus status) {
  status.mutable_task_id()->set_value(last_task_.at(job));
  engine_->tasks().OnUpdate(ToTaskUpdate(status), now_);
  CommitAndReload();
}

std::string TestEngine::Outcomes(const std::string& job) {
  const json::Value answer = Get("/job/" + job + "/runs");
  std::vector<absl::string_view> outcomes;
  for (const json::Value& run : answer["runs"].items()) {
    outcomes.insert(outcomes.begin(), run["outcome"].AsString());
  }
  return absl::StrJoin(outcomes, " ");
}

}  // namespace quorate::chronos

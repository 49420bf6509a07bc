#include "scenarios/marathon/faults/checked_marathon.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "core/json/value.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"

namespace quorate::scenarios {

std::string TestApp::Command() const {
  return absl::StrCat(
      sim::RunningTasks::kCommandPrefix, "revision ", revision,
      crashes ? "; exit 1" : "; sleep 2; touch ready; sleep 1000000");
}

std::string TestApp::ToJson() const {
  std::string json = absl::Substitute(
      R"({"id":"$0","cmd":"$1","instances":$2,"cpus":0.01,"mem":32,)"
      R"("maxLaunchDelaySeconds":10,"upgradeStrategy":)"
      R"({"minimumHealthCapacity":$3,"maximumOverCapacity":$4},)"
      R"("unreachableStrategy":)"
      R"({"inactiveAfterSeconds":$5,"expungeAfterSeconds":$6})",
      id, Command(), instances, minimum_health, over_capacity,
      inactive_after_seconds, expunge_after_seconds);
  absl::StrAppend(
      &json, R"(,"constraints":[)",
      constraint.empty() ? ""
                         : absl::StrCat(R"(["hostname",)", constraint, "]"),
      R"(],"healthChecks":[)",
      health_check || crashes
          ? R"({"protocol":"COMMAND","command":{"value":"test -e ready"},)"
            R"("delaySeconds":1,"intervalSeconds":5,"timeoutSeconds":4,)"
            R"("gracePeriodSeconds":60})"
          : "",
      R"(],"labels":{)",
      crashes ? R"("QUORATE_DEPLOY_DEADLINE_SECONDS":"20")" : "", "}}");
  return json;
}

shell::FrameworkFactory CheckedMarathon::Factory() {
  return marathon::NewFactory({});
}

CheckedMarathon::CheckedMarathon(sim::World& world, sim::Cluster& cluster,
                                 sim::ShellGroup& group, sim::ApiClient& client)
    : world_(world),
      group_(group),
      client_(client),
      truth_(world),
      acknowledged_(world) {
  for (sim::AgentNode* agent : cluster.agents()) truth_.Watch(*agent);
  for (sim::ShellNode* node : group.instances()) {
    node->on_check = [this, node] { Check(*node); };
    Check(*node);
  }
  group.instances().front()->unsettled = [this] { return Unsettled(); };
}

CheckedMarathon::~CheckedMarathon() {
  for (sim::ShellNode* node : group_.instances()) {
    node->on_check = nullptr;
    node->unsettled = nullptr;
  }
}

void CheckedMarathon::Check(sim::ShellNode& node) {
  const uint64_t epoch = node.epoch();
  if (epoch == 0) return;
  Term& term = terms_[node.name()];
  if (term.epoch == epoch) return term.decisions->Check();
  const marathon::State& recovered = marathon::EngineOf(*node.leader()).state();
  term = {epoch, std::make_unique<sim::Decisions>(world_, recovered, truth_,
                                                  requested_kills_)};
  if (epoch < newest_epoch_) return;
  newest_epoch_ = epoch;
  acknowledged_.Check(recovered);
}

const marathon::State* CheckedMarathon::state() {
  sim::ShellNode* const leader = group_.Leader();
  if (leader == nullptr || leader->epoch() < newest_epoch_) return nullptr;
  return &marathon::EngineOf(*leader->leader()).state();
}

CheckedMarathon::Outcome CheckedMarathon::Put(const sim::ShellNode& via,
                                              const TestApp& app, bool force) {
  return Change(via, app.id, force, &app);
}

CheckedMarathon::Outcome CheckedMarathon::Delete(const sim::ShellNode& via,
                                                 const std::string& app,
                                                 bool force) {
  return Change(via, app, force, nullptr);
}

CheckedMarathon::Outcome CheckedMarathon::Change(const sim::ShellNode& via,
                                                 const std::string& app,
                                                 bool force,
                                                 const TestApp* definition) {
  std::optional<sim::AcknowledgedChanges::Definition> wanted;
  if (definition) wanted = {definition->Command(), definition->instances};
  const auto outcome = std::make_shared<std::optional<int>>();
  const auto on_response = [=, this](const http::Response& response) {
    *outcome = response.status;
    if (response.status == 400 || response.status == 422 ||
        response.status == 500) {
      return world_.Fail(absl::StrCat("a valid change of ", app, " got ",
                                      response.status, ": ", response.body));
    }
    if (response.status != 200 && response.status != 201) return;
    const absl::StatusOr<json::Value> body = json::Parse(response.body);
    const auto version = marathon::ParseTimestamp(
        body.ok() ? (*body)["version"].AsString() : "");
    if (!version) return world_.Fail("no version in " + response.body);
    acknowledged_.OnAcknowledged(app, *version, wanted);
    if (state() != nullptr) acknowledged_.Check(*state());
  };
  client_.Send(via.address(), definition ? "PUT" : "DELETE",
               absl::StrCat("/v2/apps", app, force ? "?force=true" : ""),
               definition ? definition->ToJson() : "", on_response);
  return outcome;
}

void CheckedMarathon::KillTask(const sim::ShellNode& via,
                               const sim::RunningTasks::Task& task) {
  requested_kills_.insert(task.id);
  client_.Send(via.address(), "DELETE",
               absl::StrCat("/v2/apps", task.app, "/tasks/", task.id), "",
               [](const http::Response&) {});
}

std::string CheckedMarathon::Unsettled() {
  return state() == nullptr ? "no instance leads" : truth_.Unsettled(*state());
}

void CheckedMarathon::AwaitSettled(io::Duration at_most) {
  const io::Instant deadline = world_.now() + at_most;
  while (!world_.failure() && !Unsettled().empty()) {
    if (world_.now() >= deadline) {
      return world_.FailStuck("Marathon does not settle: " + Unsettled());
    }
    world_.RunFor(std::chrono::milliseconds(500));
  }
}

}  // namespace quorate::scenarios

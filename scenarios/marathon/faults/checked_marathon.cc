#include "scenarios/marathon/faults/checked_marathon.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "core/json/value.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"
#include "sim/provisioning/steps.h"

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
      R"({"minimumHealthCapacity":$3,"maximumOverCapacity":$4},)",
      id, Command(), instances, minimum_health, resident() ? 0 : over_capacity);
  json +=
      resident()
          ? R"("role":"db","container":{"type":"MESOS","volumes":[)"
            R"({"containerPath":"data","mode":"RW","persistent":{"size":8}}]})"
          : absl::Substitute(
                R"("unreachableStrategy":)"
                R"({"inactiveAfterSeconds":$0,"expungeAfterSeconds":$1})",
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
      crashes ? R"("QUORATE_DEPLOY_DEADLINE_SECONDS":"20")" : "",
      crashes && balanced ? "," : "",
      balanced ? R"("HAPROXY_GROUP":"external")" : "", "}}");
  return json;
}

framework_host::FrameworkFactory CheckedMarathon::Factory() {
  return marathon::NewFactory({});
}

CheckedMarathon::CheckedMarathon(sim::World& world, sim::Cluster& cluster,
                                 sim::FrameworkHostGroup& group,
                                 sim::ApiClient& client)
    : world_(world),
      cluster_(cluster),
      group_(group),
      client_(client),
      truth_(world),
      volumes_(world),
      backends_(world),
      acknowledged_(world) {
  for (sim::AgentNode* agent : cluster.agents()) {
    truth_.Watch(*agent);
    volumes_.Watch(*agent);
  }
  for (sim::FrameworkHostNode* node : group.instances()) {
    node->on_check = [this, node] { Check(*node); };
    Check(*node);
  }
  group.instances().front()->unsettled = [this] { return Unsettled(); };
}

CheckedMarathon::~CheckedMarathon() {
  if (haproxy_ != nullptr) haproxy_->on_change = nullptr;
  for (sim::FrameworkHostNode* node : group_.instances()) {
    node->on_check = nullptr;
    node->unsettled = nullptr;
  }
}

void CheckedMarathon::EnableVolumes() {
  for (sim::AgentNode* agent : cluster_.agents()) {
    agent->ChangeFlags([agent](agent::AgentOptions& flags) {
      // The apps fetch nothing, so this stays empty.
      static auto& remote = *new sim::Remote;
      sim::AddProvisioningSteps(*agent, remote, {}, &flags);
    });
    agent->Kill();
    agent->Restart();
  }
  cluster_.AwaitRegistered(sim::Cluster::kAgentsBound);
}

sim::HaproxyNode& CheckedMarathon::AddHaproxy() {
  std::vector<io::Endpoint> marathons;
  for (const sim::FrameworkHostNode* node : group_.instances())
    marathons.push_back(node->address());
  haproxy_ = &cluster_.Add<sim::HaproxyNode>("haproxy", marathons);
  haproxy_->on_change = [this] { backends_.Check(haproxy_->Servers()); };
  return *haproxy_;
}

void CheckedMarathon::Check(sim::FrameworkHostNode& node) {
  const uint64_t epoch = node.epoch();
  if (epoch == 0) return;
  const marathon::State& known = marathon::EngineOf(*node.leader()).state();
  if (haproxy_ != nullptr) backends_.Observe(known);
  if (epoch >= newest_epoch_) volumes_.Check(known);
  Term& term = terms_[node.name()];
  if (term.epoch == epoch) return term.decisions->Check();
  term = {epoch, std::make_unique<sim::Decisions>(world_, known, truth_,
                                                  requested_kills_)};
  if (epoch < newest_epoch_) return;
  newest_epoch_ = epoch;
  acknowledged_.Check(known);
}

const marathon::State* CheckedMarathon::state() {
  sim::FrameworkHostNode* const leader = group_.Leader();
  if (leader == nullptr || leader->epoch() < newest_epoch_) return nullptr;
  return &marathon::EngineOf(*leader->leader()).state();
}

CheckedMarathon::Outcome CheckedMarathon::Put(const sim::FrameworkHostNode& via,
                                              const TestApp& app, bool force) {
  return Change(via, app.id, force, &app);
}

CheckedMarathon::Outcome CheckedMarathon::Delete(
    const sim::FrameworkHostNode& via, const std::string& app, bool force) {
  return Change(via, app, force, nullptr);
}

CheckedMarathon::Outcome CheckedMarathon::Change(
    const sim::FrameworkHostNode& via, const std::string& app, bool force,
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

void CheckedMarathon::KillTask(const sim::FrameworkHostNode& via,
                               const sim::RunningTasks::Task& task, bool wipe) {
  requested_kills_.insert(task.id);
  if (wipe) volumes_.MayRelease(task.id.substr(0, task.id.rfind("._app.")));
  client_.Send(via.address(), "DELETE",
               absl::StrCat("/v2/apps", task.app, "/tasks/", task.id,
                            wipe ? "?wipe=true" : ""),
               "", [](const http::Response&) {});
}

std::string CheckedMarathon::Unsettled() {
  if (state() == nullptr) return "no instance leads";
  std::string reason = truth_.Unsettled(*state());
  if (reason.empty()) reason = volumes_.Unsettled(*state());
  if (!reason.empty() || haproxy_ == nullptr) return reason;
  return sim::Backends::Unsettled(*state(), haproxy_->Servers());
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

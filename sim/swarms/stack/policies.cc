// The administrator deploys an app whose labels or steps ask for a policy.
//
// * A while later, exactly those processes have started, and still run, that
//   the manual describes for this policy.

#include <algorithm>
#include <optional>
#include <set>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "sim/swarms/stack/admin_feature.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

constexpr char kPolicyApp[] = "/policy/app";
constexpr char kImageWithVolume[] = "registry.test/policy:1";
constexpr io::Duration kObservation = 25s;

struct PolicyCase {
  // Each is the members of the next revision of the app in YAML, or a Compose
  // file. All but the last are deployed to their end.
  std::vector<const char*> steps;
  // The processes by their revisions, and the revision that is stored.
  const char* outcome;
  bool loses_host = false;  // The last one is then deployed to its end, too.
};

const PolicyCase kPolicyCases[] = {
    {{"cmd: sleep 8, labels: {QUORATE_RESTART: on-failure}"}, "1 ended; 1"},
    {{"cmd: $RUN",
      "cmd: exit 1, labels: {QUORATE_MAX_FAILURES: '2', "
      "QUORATE_DEPLOY_ON_FAILURE: stop}"},
     "1 runs, 2 ended, 2 ended; 2"},
    {{"cmd: $RUN, instances: 2",
      "cmd: $RUN, instances: 2, labels: {QUORATE_CANARY_INSTANCES: '1', "
      "QUORATE_CANARY_PROMOTE_SECONDS: '2'}"},
     "1 ended, 1 ended, 2 runs, 2 runs; 2"},
    {{"cmd: $RUN, labels: {QUORATE_DRAIN_SECONDS: '28'}",
      "cmd: $RUN, labels: {QUORATE_DRAIN_SECONDS: '28'}"},
     "1 runs, 2 runs; 2"},
    {{"container: {docker: {image: '$IMAGE'}}, "
      "labels: {QUORATE_IMAGE_VOLUMES: require-mount}"},
     "; "},
    {{"services: {app: {image: '$IDLE', "
      "environment: {REVISION: '{{.Task.Slot}}'}, deploy: {replicas: 2}}}"},
     "1 runs, 2 runs; {{.Task.Slot}}"},
    {{"services: {app: {image: '$IDLE', pre_start: [{command: /bin/sh -c "
      "true}]}}",
      "services: {app: {image: '$IDLE', pre_start: [{command: /bin/sh -c "
      "false}]}}"},
     "0 runs; "},
    {{"services: {app: {image: '$IDLE', depends_on: [db]}, db: {image: "
      "'$IDLE', healthcheck: {test: 'false', start_period: 1h}}}"},
     "0 runs; "},
    {{"services: {app: {image: '$IDLE', labels: {QUORATE_LOST_HOST: wait, "
      "QUORATE_RESTART_ORDER: start-first}, deploy: {update_config: {order: "
      "start-first}}}}"},
     "0 ended; ",
     true}};

class Policies final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  std::vector<Operation> Operations() override {
    if (!HasComposeWork("policies")) return {};
    return {{"policies", [this](io::Random& random) {
               if (!turn_) turn_ = random.Below(std::size(kPolicyCases));
               Run(kPolicyCases[++*turn_ % std::size(kPolicyCases)]);
             }}};
  }

  void Repair() override {
    if (turn_ && !CleanUp()) Fail("the group /policy cannot be deleted");
  }

 private:
  Path path() const override { return Path::Rollout("/policy"); }

  bool CleanUp() {
    const io::Instant began = now();
    const absl::Status status =
        Call("DELETE /v2/groups/policy?force=true").status();
    return (status.ok() || absl::IsNotFound(status)) &&
           Await("a deleted group has no process", began, 1min, [this] {
             for (const Instance& each : stack_.instances.history()) {
               if (!each.ended && each.app.starts_with("/policy"))
                 return each.ToString() + " runs";
             }
             return std::string();
           });
  }

  // Returns the command that deploys it.
  std::string Write(const char* step, size_t revision) {
    stack_.product.remote.images[kImageWithVolume].volumes = {"/data"};
    const std::string text =
        absl::StrReplaceAll(step, {{"$RUN", "sleep 1000000"},
                                   {"$IDLE", kImage},
                                   {"$IMAGE", kImageWithVolume}});
    if (text.starts_with("services")) {
      WriteProject("policy", text);
      return "deploy --force /policy";
    }
    stack_.mesos.files["/policy.yaml"] = absl::Substitute(
        "{id: $0, cpus: 0.01, mem: 8, ports: [], env: {REVISION: '$1'}, $2}",
        kPolicyApp, revision, text);
    return "deploy --force /policy.yaml";
  }

  void Run(const PolicyCase& policy) {
    const io::Instant began = now();
    if (!CleanUp()) return;
    const size_t earlier = stack_.instances.history().size();
    for (size_t n = 1; n <= policy.steps.size(); ++n) {
      const bool is_last = n == policy.steps.size() && !policy.loses_host;
      if (!Succeeds(Write(policy.steps[n - 1], n) +
                    (is_last ? " --detach" : "")))
        return;
    }
    if (policy.loses_host) {
      const Instances::List running = stack_.instances.Running(kPolicyApp);
      if (!IsClear(began) || running.empty()) return;
      stack_.faults.PowerOff(*running.front()->host, kObservation + 5s);
    }
    stack_.world.RunFor(kObservation);
    const std::string outcome = OutcomeSince(earlier);
    constexpr char kCheck[] = "an app follows its policy";
    const bool differs = outcome != policy.outcome;
    if (policy.loses_host ? Breaks(kCheck, differs)
                          : BreaksSince(kCheck, began, differs))
      return Fail("the outcome is [", outcome, "] instead of [", policy.outcome,
                  "] for ", policy.steps.back());
    CleanUp();
  }

  // `first` is an index into the history of all instances.
  std::string OutcomeSince(size_t first) {
    std::multiset<std::string> processes;
    for (size_t i = first; i < stack_.instances.history().size(); ++i) {
      const Instance& each = stack_.instances.history()[i];
      if (each.app == kPolicyApp)
        processes.insert(
            absl::StrCat(each.revision, each.ended ? " ended" : " runs"));
    }
    const json::Value stored =
        Call(absl::StrCat("GET /v2/apps", kPolicyApp)).value_or(json::Value());
    return absl::StrCat(absl::StrJoin(processes, ", "), "; ",
                        stored["app"]["env"]["REVISION"].AsString());
  }

  std::optional<size_t> turn_;  // It selects the case.
};

}  // namespace

std::unique_ptr<Feature> NewPolicies(Stack& stack) {
  return std::make_unique<Policies>(stack);
}

}  // namespace quorate::sim::stack

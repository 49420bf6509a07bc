// A leader or an agent restarts, whatever the operator has begun before.
//
// * Every GET route of every server then shows what it has shown before, except
//   for the work that was in progress, and what shown_state.cc lists.

#include <sys/wait.h>

#include <algorithm>
#include <optional>
#include <set>

#include "absl/strings/str_join.h"
#include "core/marathon/spec/id.h"
#include "sim/stack/features/admin_feature.h"
#include "sim/stack/features/features.h"
#include "sim/stack/features/shown_state.h"

namespace quorate::sim::stack {
namespace {

class Failovers final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  std::vector<Operation> Operations() override {
    return {{"fail-over", [this](io::Random& random) {
               if (!client_) {
                 client_.emplace(stack_.world, stack_.product.cluster.network(),
                                 kClientNumber);
               }
               FailOver(*client_, random);
             }}};
  }

  void FailOver(ApiClient& client, io::Random& random);

 private:
  static constexpr int kClientNumber = 8;

  Path path() const override { return Path::Everything(); }

  Node* DrawServer(io::Random& random) {
    Product& product = stack_.product;
    const auto& agents = product.cluster.agents();
    Node* const servers[] = {
        product.cluster.Leader(), product.marathon.Leader(),
        product.chronos.Leader(), agents[random.Below(agents.size())]};
    return servers[random.Below(std::size(servers))];
  }

  // The running deployments, the apps and volumes that are being changed, and
  // the apps that crash or expire.
  std::set<std::string> InProgress() {
    std::set<std::string> busy;
    for (const Instance& each : stack_.instances.history()) {
      if (each.app.starts_with('/') && each.wait_status > 0 &&
          WIFEXITED(*each.wait_status) && *each.ended > now() - 6min)
        busy.insert(each.app);
      // A pod's executor outlasts its tasks by a second.
      if (each.app.starts_with('/') && each.ended > now() - 2s)
        busy.insert(each.app);
    }
    const json::Value apps = Call("GET /v2/apps").value_or(json::Value());
    for (const json::Value& app : apps["apps"].items()) {
      if (app["labels"]["QUORATE_ONE_OFF"].is_null()) continue;
      // A group that it leaves empty expires with it.
      const absl::string_view id = app["id"].AsString();
      const absl::string_view group = marathon::ParentId(id);
      busy.emplace(group == "/" ? id : group);
    }
    const json::Value transfers =
        Call("GET /v2/quorate/transfers").value_or(json::Value());
    for (const json::Value& each : transfers["transfers"].items()) {
      const absl::string_view state = each["state"].AsString();
      if (state == "queued" || state == "running")
        busy.emplace(marathon::ParentId(each["volume"].AsString()));
    }
    const json::Value all = Call("GET /v2/deployments").value_or(json::Value());
    for (const json::Value& deployment : all.items()) {
      busy.emplace(deployment["id"].AsString());
      for (const char* key : {"affectedApps", "affectedPods"}) {
        for (const json::Value& id : deployment[key].items())
          busy.emplace(id.AsString());
      }
    }
    return busy;
  }

  void DisregardJobsThatRan(ShownState& shown, io::Instant since) {
    std::set<std::string> jobs;
    for (const Instance& each : stack_.instances.history()) {
      if (!each.app.empty() && !each.app.starts_with('/') &&
          each.ended.value_or(now()) >= since - 2s)
        jobs.insert(each.app);
    }
    // The missed runs of a job without room displace its older history.
    const json::Value summary =
        Call("GET /v1/scheduler/jobs/summary").value_or(json::Value());
    for (const json::Value& job : summary["jobs"].items()) {
      if (job["state"].AsString() == "queued")
        jobs.emplace(job["name"].AsString());
    }
    for (const std::string& job : jobs) shown.Disregard(job);
  }

  std::optional<ApiClient> client_;
};

void Failovers::FailOver(ApiClient& client, io::Random& random) {
  const io::Instant began = now();
  if (!stack_.outages.IsClear(path(), began - Outages::kReplacement)) return;
  const std::set<std::string> busy = InProgress();
  const json::Value certificates =
      Call("GET /v2/quorate/certificates").value_or(json::Value());
  ShownState shown(stack_, client, random);
  Node* const server = DrawServer(random);
  if (!stack_.outages.IsClear(path(), began) || server == nullptr) return;
  if (!shown.unanswered().empty())
    return Fail("there is no answer from ", shown.unanswered());
  server->process()->Terminate();
  server->Restart();
  const io::Instant restarted = stack_.faults.latest();
  // Orders and renewals go on by their timers.
  for (const json::Value& each : certificates["certificates"].items())
    shown.Disregard(std::string(each["name"].AsString()));
  for (const std::string& name : busy) shown.Disregard(name);
  if (!busy.empty()) shown.DisregardNumbers();
  const auto is_alone = [&] { return stack_.faults.latest() == restarted; };
  stack_.world.RunFor(10s);
  for (int i = 0; i < 16 && !shown.Lost().empty() && is_alone(); ++i) {
    stack_.world.RunFor(5s);
    DisregardJobsThatRan(shown, began);
    shown.ReadAgain();
  }
  std::vector<std::string> lost = shown.Lost();
  if (!Breaks("a restart changes nothing that was shown",
              Path().Unless(!is_alone(), "another fault followed"), now(),
              !lost.empty()))
    return;
  lost.resize(std::min<size_t>(lost.size(), 10));
  Fail("the restart of ", server->name(), " has changed what is shown:\n",
       absl::StrJoin(lost, "\n"));
}

}  // namespace

void CompareAfterRestart(Stack& stack, ApiClient& client, io::Random& random) {
  Failovers(stack).FailOver(client, random);
}

std::unique_ptr<Feature> NewFailovers(Stack& stack) {
  return std::make_unique<Failovers>(stack);
}

}  // namespace quorate::sim::stack

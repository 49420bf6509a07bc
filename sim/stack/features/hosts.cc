// The operator drains hosts, loses them, and reads `mesos status`.
//
// * A drain of a calm cluster succeeds. After exit status 0, the host is empty.
//   That also holds if its command is interrupted, and another one follows it.
// * A cancelled drain leaves its agent active.
// * A rebalancing of a calm cluster ends, and not before its moves.
// * The instances of a dead host are replaced in time, unless they have
// volumes.
// * The status is not "healthy" while a server has long been down, and it is
//   "healthy" at the end.

#include <algorithm>

#include "absl/strings/match.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

// Five missed pings, the wait for the first of them, and a launch.
constexpr io::Duration kDetectionTime = 110s;
constexpr io::Duration kQuickReplacementTime = 30s;

class Hosts final : public Feature {
 public:
  using Feature::Feature;

  std::vector<Operation> Operations() override {
    return {{"drain", [this](io::Random& random) { Drain(random); }},
            {"rebalance", [this](io::Random&) { Rebalance(); }},
            {"lose-agent", [this](io::Random& random) { LoseAgent(random); }},
            {"lose-server", [this](io::Random& random) { LoseServer(random); }},
            {"status", [this](io::Random&) { CheckStatus(); }}};
  }

  void Repair() override {
    if (stack_.drained != nullptr) Reactivate();
    if (stack_.drained != nullptr) Fail("a drain cannot be ended");
  }

  void CheckEnd() override {
    const Exit exit = AsAdmin("status");
    if (!LooksHealthy(exit))
      Fail("the status is not healthy at the end:\n", exit.output);
  }

 private:
  Exit AsAdmin(const std::string& line) {
    return stack_.mesos.Run(line, {.user = "admin"});
  }

  // With "https", some names never get a certificate. problems.cc checks those.
  bool LooksHealthy(const Exit& exit) const {
    return exit.status.ok() ||
           (stack_.plan.at("https") != 0 && exit.code == 3 &&
            absl::StrContains(exit.output, "the certificate for") &&
            !absl::StrContains(exit.output, " degraded "));
  }

  Node& AnyAgent(io::Random& random) {
    const auto& agents = stack_.product.cluster.agents();
    return *agents[random.Below(agents.size())];
  }

  // One agent is drained at a time, so the others have room.
  void Drain(io::Random& random) {
    if (stack_.drained != nullptr) return Reactivate();
    const bool was_sound = stack_.IsSound();
    stack_.drained = &AnyAgent(random);
    const bool at_once = random.Below(4) == 0 && stack_.plan.at("force") != 0;
    stack_.shop.Allow(kDb, 0);
    if (at_once) AllowOutage();
    RunOptions options{.user = "admin"};
    const bool interrupts = stack_.plan.at("interrupt-drain") != 0;
    if (interrupts) options.interrupt_after = random.Between(1ms, 3s);
    // The masters of joined hosts always require Marathon.
    Exit exit =
        stack_.mesos.Run("drain " + stack_.drained->ip() +
                             (at_once ? " --now" : " --require_marathon"),
                         options);
    const io::Instant began = exit.began;
    if (interrupts && absl::IsDeadlineExceeded(exit.status)) {
      const std::string id = RunningDrain();
      if (id.empty()) return;
      if (random.Below(2) == 0) return Cancel(id);
      exit = AsAdmin("operations follow " + id);
    }
    for (const Instance& each : stack_.instances.history()) {
      if (exit.status.ok() && !each.ended && each.host == stack_.drained) {
        Fail("a drain exits with 0, but ", each.ToString(), " still runs");
      }
    }
    if (!exit.status.ok() && was_sound && stack_.outages.CalmSince(began)) {
      Fail("a drain fails without a cause: ", exit.message);
    }
    if (random.Below(3) != 0) Reactivate();
  }

  void AllowOutage() {
    for (const auto& [id, app] : stack_.shop.file) stack_.shop.Allow(id, 0);
  }

  // Null if the masters do not answer.
  json::Value DrainReport() {
    const auto body = stack_.mesos.Master(
        {.target = "/maintenance/drains?agent_id=" + stack_.drained->ip()});
    return json::Parse(body.value_or("")).value_or(json::Value());
  }

  std::string RunningDrain() {
    const json::Value report = DrainReport();
    for (const json::Value& each : report["operations"].items()) {
      if (each["state"].AsString() == "running")
        return std::string(each["id"].AsString());
    }
    return "";
  }

  void Cancel(const std::string& id) {
    if (AsAdmin("operations cancel " + id).status.ok() &&
        DrainReport()["agents"][0]["state"].AsString("ACTIVE") != "ACTIVE") {
      Fail("the agent is not active after the cancellation of ", id);
    }
    Reactivate();
  }

  void Rebalance() {
    if (stack_.drained != nullptr || !stack_.IsSound()) return;
    const Exit exit = AsAdmin("rebalance /shop");
    const Exit again = AsAdmin("rebalance /shop --dry-run");
    if (!stack_.outages.CalmSince(exit.began)) return;
    if (absl::IsDeadlineExceeded(exit.status))
      Fail("a rebalancing does not end: ", exit.message);
    if (absl::StrContains(exit.output, "spread evenly") &&
        absl::StrContains(again.output, "under way"))
      Fail("a rebalancing has succeeded, but ", again.output);
  }

  void Reactivate() {
    const Exit exit = AsAdmin("drain --reactivate " + stack_.drained->ip());
    // The drain may not have begun, or an earlier answer may have been lost.
    if (!exit.status.ok() &&
        !absl::StrContains(exit.message, "is not deactivated"))
      return;
    stack_.world.RunFor(30s);  // The database returns to its volume.
    stack_.drained = nullptr;
  }

  void LoseAgent(io::Random& random) {
    const Apps apps = stack_.SettledApps().value_or(Apps());
    const io::Instant began = now();
    const bool was_able = stack_.AbleSince(began);
    const bool quick = stack_.plan.at("init-settings") != 0;
    std::vector<Node*> lost = {&AnyAgent(random)};
    // Without the setting, a new master waits ten minutes for the agent.
    const bool with_leaders = random.Below(2) == 0 && quick &&
                              stack_.plan.at("one-by-one") == 0 &&
                              !stack_.outages.has_role_cut();
    if (with_leaders) {
      lost.push_back(stack_.product.cluster.Leader());
      lost.push_back(stack_.product.marathon.Leader());
    }
    for (Node* node : lost) {
      if (node != nullptr) stack_.outages.PowerOff(*node, kDetectionTime + 30s);
    }
    stack_.world.RunFor(kQuickReplacementTime);
    if (quick && stack_.plan.at("one-by-one") == 0) CheckReplaced(apps, began);
    if (quick && was_able) CheckServicesReplaced(began);
    stack_.world.RunFor(kDetectionTime - kQuickReplacementTime);
    if (was_able) CheckServicesReplaced(began);
    CheckReplaced(apps, began);
    CheckStatus();
  }

  void CheckReplaced(const Apps& apps, io::Instant lost_at) {
    if (!stack_.outages.NoRandomFaultSince(lost_at)) return;
    for (const auto& [id, app] : apps) {
      if (stack_.shop.file.at(id).has_volume ||
          app.defect != App::Defect::kNone ||
          std::ssize(stack_.instances.Healthy(id)) >= app.instances) {
        continue;
      }
      FailUnreplaced(id, lost_at);
    }
  }

  void CheckServicesReplaced(io::Instant lost_at) {
    if (!stack_.outages.NoRandomFaultSince(lost_at)) return;
    for (const auto& [id, replicas] : stack_.stateless_services) {
      if (std::ssize(stack_.instances.Running(id)) < replicas)
        FailUnreplaced(id, lost_at);
    }
  }

  void FailUnreplaced(const std::string& id, io::Instant lost_at) {
    Fail("an instance of ", id, " is not replaced ", (now() - lost_at) / 1s,
         " s after the loss of its host");
  }

  void LoseServer(io::Random& random) {
    const std::vector<Node*>& nodes = stack_.product.nodes;
    stack_.outages.PowerOff(*nodes[random.Below(nodes.size())],
                            kDetectionTime + 30s);
    stack_.world.RunFor(kDetectionTime);
    CheckStatus();
  }

  void CheckStatus() {
    const io::Instant began = now();
    const Exit exit = AsAdmin("status");
    if (!LooksHealthy(exit)) return;
    for (const Node* node : stack_.product.nodes) {
      // The status does not cover name servers.
      if (node == &stack_.product.dns ||
          stack_.outages.Downtime(*node) < kDetectionTime + (now() - began)) {
        continue;
      }
      Fail("the status is healthy, although ", node->name(), " is down:\n",
           exit.output);
    }
  }
};

}  // namespace

std::unique_ptr<Feature> NewHosts(Stack& stack) {
  return std::make_unique<Hosts>(stack);
}

}  // namespace quorate::sim::stack

// The operator drains hosts, loses servers, and reads `mesos status`.
//
// * A drain succeeds. After exit status 0, the host is empty. That also holds
//   if its command is interrupted, and another one follows it.
// * A cancelled drain leaves its agent active.
// * A rebalancing ends, and not before its moves.
// * The status is not "healthy" while a program or an app is down, and it is
//   "healthy" at the end.

#include <algorithm>

#include "absl/strings/match.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

// The manual's times until the status shows a silent server, agent without
// suspicion, load balancer or name server, and app, with some seconds for the
// news.
constexpr io::Duration kServerMissed = 15s;
constexpr io::Duration kAgentMissed = 45s;
constexpr io::Duration kBridgeMissed = 90s;
constexpr io::Duration kAppMissed = 20s;

class Hosts final : public Feature {
 public:
  using Feature::Feature;

  std::vector<Operation> Operations() override {
    return {{"drain", [this](io::Random& random) { Drain(random); }},
            {"rebalance", [this](io::Random&) { Rebalance(); }},
            {"lose-server", [this](io::Random& random) { LoseServer(random); }},
            {"status", [this](io::Random&) { CheckStatus(); }}};
  }

  void Repair() override {
    if (stack_.drained != nullptr) Reactivate();
    if (stack_.drained != nullptr) Fail("a drain cannot be ended");
  }

  void CheckEnd() override {
    const Exit exit = AsAdmin("status");
    if (Breaks("the status is healthy at the end", !LooksHealthy(exit)))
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

  static Path PathOfMoves() {
    return Path::Command().Masters().Relays().Agents();
  }

  // One agent is drained at a time, so the others have room.
  void Drain(io::Random& random) {
    if (stack_.drained != nullptr) return Reactivate();
    if (agents().size() < 2) return;
    const bool was_sound = stack_.IsSound();
    stack_.drained = agents()[random.Below(agents().size())];
    const bool at_once = random.Below(4) == 0 && stack_.plan.at("force") != 0;
    stack_.shop.Allow(kDb, 0);
    stack_.shop.is_drained_at_once = at_once;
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
    // The checks of the services judge whether one had to be down.
    if (absl::StrContains(exit.output, "is drained, but a service is down"))
      exit.status = absl::OkStatus();
    if (exit.status.ok()) {
      for (const Instance& each : stack_.instances.history()) {
        if (each.host == stack_.drained &&
            Breaks("a host that was emptied has no process", !each.ended))
          Fail("a drain exits with 0, but ", each.ToString(), " still runs");
      }
    }
    exit.began = began;
    ExpectSuccess(exit,
                  PathOfMoves()
                      .Program(*stack_.drained)
                      .Unless(!was_sound, kUnsound)
                      .Unless(!stack_.instances.Running("/frugal/app").empty(),
                              "a quota left no room for a replacement"));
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
        Breaks("a cancelled drain leaves its host active",
               DrainReport()["agents"][0]["state"].AsString("ACTIVE") !=
                   "ACTIVE")) {
      Fail("the agent is not active after the cancellation of ", id);
    }
    Reactivate();
  }

  void Rebalance() {
    if (!stack_.IsSound()) return;
    const Exit exit = AsAdmin("rebalance /shop");
    const Exit again = AsAdmin("rebalance /shop --dry-run");
    if (Breaks("a rebalancing ends", PathOfMoves(), exit.began,
               absl::IsDeadlineExceeded(exit.status) ||
                   (absl::StrContains(exit.output, "spread evenly") &&
                    absl::StrContains(again.output, "under way"))))
      Fail("a rebalancing does not end: ", exit.message, "; ", again.output);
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

  void LoseServer(io::Random& random) {
    const std::vector<Node*>& nodes = stack_.product.nodes;
    stack_.faults.PowerOff(*nodes[random.Below(nodes.size())], 140s);
    stack_.world.RunFor(random.Between(kServerMissed, 2min));
    CheckStatus();
  }

  io::Duration TimeToMiss(const Node& node) const {
    if (dynamic_cast<const HaproxyNode*>(&node) ||
        dynamic_cast<const DnsNode*>(&node))
      return kBridgeMissed;
    const bool is_slow = dynamic_cast<const AgentNode*>(&node) &&
                         stack_.plan.at("init-settings") == 0;
    return is_slow ? kAgentMissed : kServerMissed;
  }

  void CheckStatus() {
    const io::Instant began = now();
    const Exit exit = AsAdmin("status");
    const auto expect_missed = [&](const std::string& name, const Path& path,
                                   io::Duration time) {
      if (Breaks("the status shows what is down", path, began - time,
                 LooksHealthy(exit)))
        Fail("the status is healthy, although ", name, " is down:\n",
             exit.output);
    };
    for (const Node* node : stack_.product.nodes) {
      const io::Duration time = TimeToMiss(*node);
      if (stack_.faults.Downtime(*node) < time + (now() - began)) continue;
      // A new leader starts its clocks anew.
      expect_missed(node->name(),
                    time == kServerMissed ? Path() : Path().Marathon(), time);
    }
    for (const auto& [id, promise] : stack_.shop.promises) {
      if (promise.steady && promise.instances > 0 && !stack_.plan.at("https") &&
          stack_.instances.LongestGap(id, began - kAppMissed) >=
              now() - began + kAppMissed)
        expect_missed(id, Path().Launches(), kAppMissed);
    }
  }
};

}  // namespace

std::unique_ptr<Feature> NewHosts(Stack& stack) {
  return std::make_unique<Hosts>(stack);
}

}  // namespace quorate::sim::stack

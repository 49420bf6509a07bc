// The administrator retires a host that has only an agent, with its volumes. A
// new host with an empty disk then joins at the same address.
//
// * The retirement succeeds. The host is empty when it is gone. data.cc
//   checks that the database has taken its rows along.
// * The new host becomes an active agent with another id.

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "sim/cluster/agent_disks.h"
#include "sim/stack/features/admin_feature.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

constexpr io::Duration kTimeWithoutHost = 20s;

class Membership final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  std::vector<Operation> Operations() override {
    return {{"replace-host", [this](io::Random& random) { Replace(random); }}};
  }

  // A retirement may end long after its command.
  void Tick() override {
    Cluster& cluster = stack_.product.cluster;
    for (AgentNode* agent : agents()) {
      if (!cluster.checks().IsGone(*agent) ||
          !retired_ids_.insert(agent->id()).second)
        continue;
      Judge("a drained host is empty");
      for (const Instance& each : stack_.instances.history()) {
        if (!each.ended && each.host == agent)
          Fail("a host has left, but ", each.ToString(), " still runs");
      }
      stack_.transcript.Add(agent->name(), " is exchanged for a new host");
      stack_.faults.PowerOff(*agent, kTimeWithoutHost);
      // The new host has only the packages' files.
      const FileSystem::NodePtr disk = FileSystem::Copy(*agent->files().root());
      std::erase_if(disk->children,
                    [](const auto& each) { return each.first != "usr"; });
      RestoreDisk(cluster, *agent, disk);
    }
  }

 private:
  Path path() const override { return Path::Command().Masters().Relays(); }

  void Replace(io::Random& random) {
    const size_t masters = stack_.plan.at("master-hosts");
    // A new host would lack the GPUs of placement.cc.
    if (agents().size() < std::max<size_t>(2, masters + 1) ||
        stack_.drained != nullptr || stack_.plan.at("placement") != 0)
      return;
    AgentNode& host =
        *agents()[masters + random.Below(agents().size() - masters)];
    const std::string id = host.id();
    const bool has_left = Retire(host);
    const auto is_replaced = [&] { return retired_ids_.contains(id); };
    for (int i = 0; i < 100 && !is_replaced(); ++i) {
      if (!has_left && Reactivate(host)) break;
      stack_.world.RunFor(5s);
    }
    stack_.world.RunFor(kTimeWithoutHost + 2 * Outages::kRecovery);
    if (has_left && !is_replaced()) Fail(host.name(), " runs on as ", id);
    if (is_replaced()) CheckJoin(host, id);
    stack_.drained = nullptr;
  }

  bool Retire(const AgentNode& host) {
    const bool was_sound = stack_.IsSound();
    const char* const earlier =
        stack_.outages.ExemptionFor(path().Agents().Links().Drains(), now());
    stack_.drained = &host;
    stack_.shop.is_drained_at_once = false;
    stack_.shop.Allow(kDb, 0);
    const Exit exit = Mesos("drain " + host.ip() +
                            " --mark_gone --move_volumes --require_marathon");
    if (!exit.status.ok()) {
      ExpectSuccess(exit, path()
                              .Program(host)
                              .Agents()
                              .Links()
                              .Unless(earlier != nullptr, earlier)
                              .Unless(!was_sound, kUnsound)
                              .Unless(stack_.plan.at("replicas") != 0,
                                      "a replica may need a host of its own"));
      return false;
    }
    return true;
  }

  // The drain may not have begun, or an earlier answer may have been lost.
  bool Reactivate(const AgentNode& host) {
    const Exit exit = Mesos("drain --reactivate " + host.ip());
    return exit.status.ok() ||
           absl::StrContains(exit.message, "is not deactivated");
  }

  void CheckJoin(const AgentNode& host, const std::string& former_id) {
    const io::Instant began = now();
    const json::Value agent =
        Call("GET /maintenance/drains?agent_id=" + host.ip())
            .value_or(json::Value())["agents"][0];
    if (!Judge("a new host joins", path().Program(host), began)) return;
    if (agent["agent_id"].AsString() == former_id ||
        agent["state"].AsString() != "ACTIVE" || !agent["connected"].AsBool())
      Fail("the new ", host.name(), " has not joined");
  }

  std::set<std::string> retired_ids_;
};

}  // namespace

std::unique_ptr<Feature> NewMembership(Stack& stack) {
  return std::make_unique<Membership>(stack);
}

}  // namespace quorate::sim::stack

// `mesos migrate jobs` between two instances of Chronos. Both use the same
// agents, which report every command that starts.

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "core/chronos/chronos.h"
#include "core/cli/migration/jobs/job_switch.h"
#include "core/protocol/client/framework_client.h"
#include "scenarios/scenario.h"
#include "sim/checkers/chronos/run_accounting.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"

namespace quorate::scenarios {
namespace {

using migration::JobSwitch;
using SwitchResult = std::optional<absl::StatusOr<JobSwitch::Outcome>>;

constexpr io::Duration kSlot = std::chrono::minutes(3);

class SwitchCommand final : public sim::Program {
 public:
  SwitchCommand(io::Environment& environment, const io::Endpoint& from,
                const io::Endpoint& to, SwitchResult& result)
      : source_(environment.clock(), environment.network(), {from}, 30s, "",
                client::kChronos),
        target_(environment.clock(), environment.network(), {to}, 30s, "",
                client::kChronos),
        switch_(environment.clock(), {source_}, {target_}, {},
                {[](const std::string&) {},
                 [&result](const auto& outcome) { result = outcome; }}) {}

 private:
  client::FrameworkClient source_;
  client::FrameworkClient target_;
  JobSwitch switch_;
};

// The old Chronos has the graphs tick -> tock -> off, of which the last job is
// disabled, and solo.
struct TwoChronoses {
  TwoChronoses(sim::World& world, int slots)
      : world(world),
        random(world.NewRandom(kScenarioStream)),
        cluster(world, {.masters = 1, .quorum = 1, .frameworks = 0}),
        old(world, cluster, GroupNamed("Old"), chronos::NewFactory({})),
        current(world, cluster, GroupNamed("New"), chronos::NewFactory({})),
        client(world, cluster.network()),
        laptop(world, cluster.network(), "laptop", "192.168.0.9"),
        runs(world),
        slots(slots) {
    for (sim::AgentNode* agent : cluster.agents()) runs.Watch(*agent);
    cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
    old.AwaitLeader();
    current.AwaitLeader();
    first = std::chrono::floor<std::chrono::seconds>(world.wall_now()) + 30s;
    const std::string schedule = absl::StrCat(
        "'schedule':'R", slots, "/",
        absl::FormatTime(absl::FromUnixSeconds(first.time_since_epoch() / 1s),
                         absl::UTCTimeZone()),
        "/PT3M'");
    Post("/iso8601", "'name':'tick'," + schedule);
    Post("/iso8601", "'name':'solo'," + schedule);
    Post("/dependency", "'name':'tock','parents':['tick']");
    Post("/dependency", "'name':'off','parents':['tock'],'disabled':true");
  }

  static sim::FrameworkHostGroupOptions GroupNamed(const char* name) {
    return {.name = name, .instances = 1, .port = 4400};
  }

  sim::FrameworkHostNode& Side(bool is_new) {
    return *(is_new ? current : old).instances().front();
  }

  void Post(const std::string& path, const std::string& fields) {
    const std::string job = absl::StrReplaceAll(
        absl::StrCat("{'command':'sleep 5',", fields, "}"), {{"'", "\""}});
    EXPECT_NOW(
        client.Call(Side(false).address(), "POST", "/v1/scheduler" + path, job)
            .status == 204);
  }

  sim::Process& StartSwitch(bool to_new) {
    result.reset();
    laptop.Boot();  // An extra fault may have cut its power.
    return laptop.Start("mesos", [this, to_new](io::Environment& environment) {
      return std::make_unique<SwitchCommand>(
          environment, Side(!to_new).address(), Side(to_new).address(), result);
    });
  }

  // Repeats the command until it succeeds.
  void Switch(bool to_new) {
    for (int attempt = 0; attempt < 30 && !world.failure(); ++attempt) {
      sim::Process& command = StartSwitch(to_new);
      world.RunUntil([&] { return result.has_value(); }, 15min);
      command.Terminate();
      if (result && result->ok() && (*result)->remaining.empty()) return;
      world.RunFor(2s);
    }
    world.FailStuck("the jobs do not switch");
  }

  // Runs the world until the next slot has been due for `time`.
  void GoToNextSlot(io::Duration time) {
    const auto next = (world.wall_now() - first + kSlot) / kSlot;
    world.RunFor(first + next * kSlot + time - world.wall_now());
  }

  void ExpectOneRunInEachSlot() {
    world.RunFor(first + (slots + 2) * kSlot - world.wall_now());
    for (const char* job : {"tick", "tock", "solo"}) {
      EXPECT_NOW(std::ssize(runs.starts(job)) == slots);
      int slot = 0;
      for (const sim::RunAccounting::Start& start : runs.starts(job)) {
        EXPECT_NOW(start.at >= first && (start.at - first) / kSlot == slot++);
      }
    }
    EXPECT_NOW(runs.starts("off").empty());
  }

  sim::World& world;
  const std::unique_ptr<io::Random> random;
  sim::Cluster cluster;
  sim::FrameworkHostGroup old;
  sim::FrameworkHostGroup current;
  sim::ApiClient client;
  SwitchResult result;
  sim::Host laptop;
  sim::RunAccounting runs;
  const int slots;
  io::WallTime first;
};

// Jobs that are due every three minutes switch back and forth at any moment.
// Each runs once in each slot, although the side that it has left is down.
SCENARIO(TwoClusters, AJobRunsOnceInEachSlotAcrossSwitches) {
  TwoChronoses s(world, 12);
  for (const bool to_new : {true, false, true, false}) {
    s.GoToNextSlot(s.random->Between(0s, kSlot));
    s.Switch(to_new);
    s.Side(!to_new).Kill();
    s.GoToNextSlot(20s);
    s.Side(!to_new).Restart();
  }
  s.ExpectOneRunInEachSlot();
}

// The command, or a Chronos, dies among the writes of a switch. The operator
// then undoes the switch, or completes it at once or after the next due time.
SCENARIO(TwoClusters, AnInterruptedSwitchOfJobsCanBeRepeated) {
  TwoChronoses s(world, 20);
  bool in_new = false;
  for (int round = 0; round < 8; ++round) {
    s.GoToNextSlot(30s);
    sim::Process& command = s.StartSwitch(!in_new);
    // A complete switch takes about as many turns.
    const uint64_t turns = 1 + s.random->Below(40);
    world.RunUntil([&] { return command.turns() >= turns || s.result; }, 1min);
    if (s.random->Below(2) == 0) {
      sim::FrameworkHostNode& victim = s.Side(s.random->Below(2) == 0);
      s.random->Below(2) == 0 ? victim.Kill() : victim.LosePower();
      victim.Restart();
      world.RunFor(s.random->Between(0s, 20s));
    }
    command.Kill();
    const uint64_t choice = s.random->Below(3);
    choice == 0 ? s.GoToNextSlot(15s) : world.RunFor(1s);
    if (choice != 1) in_new = !in_new;
    s.Switch(in_new);
  }
  s.ExpectOneRunInEachSlot();
}

}  // namespace
}  // namespace quorate::scenarios

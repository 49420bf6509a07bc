// Agents of a Mesos cluster join with their resident instances.
// sim::ResidentVolumes checks that no adopted volume is ever destroyed, and
// that each task gets the volume of its instance.

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/cli/migration/agent/agent_move.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"
#include "scenarios/marathon/faults/setup.h"
#include "sim/models/migration/mesos_work_dir.h"

namespace quorate::scenarios {
namespace {

// A host whose agent belongs to the old cluster, with one resident instance.
struct OldHost {
  sim::AgentNode* agent = nullptr;
  migration::Resident resident;
  std::string volume_id;
};

struct AdoptionSetup : MarathonSetup {
  using Step = std::function<absl::Status(io::Disk&, migration::Report&)>;

  AdoptionSetup(sim::World& world, const std::string& id)
      : MarathonSetup(world) {
    app.id = id;
    bed.EnableProvisioning();
    Deploy(app);
  }

  OldHost MakeOld(int index, const std::string& volume = "data") {
    const char* separators[] = {".instance-", ".marathon-", ".", "_"};
    const char* separator = separators[random->Below(4)];
    const std::string uuid = random->Uuid();
    const std::string name =
        absl::StrReplaceAll(app.id.substr(1), {{"/", "_"}});
    const sim::OldInstance instance{
        .label = absl::StrCat(name, separator, uuid),
        .volume_id = absl::StrCat(name, "#", volume, "#", random->Uuid())};
    OldHost host{cluster.agents()[index],
                 migration::ResidentsOf(instance.Reserved()).at(0),
                 instance.volume_id};
    host.agent->Kill();
    sim::WriteMesosWorkDir(host.agent->files(), instance.Reserved(),
                           random->Below(2) == 0 ? Resources::Form::kClassic
                                                 : Resources::Form::kRefined);
    marathon.volumes().Adopt(
        host.resident.id, *host.agent,
        absl::StrCat(sim::kMesosWorkDir, "/volumes/roles/db/", host.volume_id));
    return host;
  }

  // While `failovers` last, the leader may die during a request.
  absl::StatusOr<json::Value> Ask(const http::Request& request) {
    sim::FrameworkHostNode& leader = group.AwaitLeader();
    const bool dies = failovers > 0 && random->Below(6) == 0;
    std::optional<http::Response> response;
    client.Send(leader.address(), request.method, request.target, request.body,
                [&](const http::Response& answer) { response = answer; });
    if (dies) {
      --failovers;
      world.RunFor(random->Between(0ms, 20ms));
      leader.Kill();
      leader.Restart();
    }
    world.RunUntil([&] { return response.has_value(); }, 1min);
    if (!response || response->status == 0 || response->status > 500) {
      return absl::UnavailableError("no answer");
    }
    if (response->status != 200)
      return absl::InvalidArgumentError(response->body);
    return json::Parse(response->body);
  }

  migration::Ask NewMarathon() {
    return std::bind_front(&AdoptionSetup::Ask, this);
  }

  // Repeats a command that crashes or gets no answer, as an operator would.
  absl::Status Repeat(const OldHost& host, const Step& step) {
    absl::Status status = absl::UnavailableError("not run");
    for (int attempt = 0; attempt < 30 && absl::IsUnavailable(status);
         ++attempt) {
      if (world.failure()) break;
      sim::ProcessDisk disk = sim::CommandDisk(
          host.agent->files(),
          attempt < 3 ? static_cast<int64_t>(random->Below(80)) : INT64_MAX);
      report.clear();
      status = step(disk, report);
      if (status.ok()) break;
      if (attempt < 3) status = absl::UnavailableError(status.message());
      if (!host.agent->running() && random->Below(2) == 0) {
        host.agent->LosePower();
        host.agent->Boot();
      }
      world.RunFor(1s);
    }
    return status;
  }

  // What an import does.
  absl::Status Announce(const OldHost& host, bool spare = false) {
    return Repeat(host, [&](io::Disk&, migration::Report&) {
      return Ask(migration::AdoptionRequest(
                     host.resident, {.host = host.agent->ip(), .spare = spare}))
          .status();
    });
  }

  absl::Status AdoptAgent(const OldHost& host, bool allow_unused = false) {
    return Repeat(host, [&](io::Disk& disk, migration::Report& lines) {
      return migration::AdoptAgent(
          disk,
          {.work_dir = sim::kMesosWorkDir,
           .hostname = host.agent->ip(),
           .resources = Resources::ParseText(
                            "cpus:4;mem:4096;disk:4096;ports:[31000-32000]")
                            .value(),
           .marathon = NewMarathon(),
           .allow_unused_volumes = allow_unused},
          lines);
    });
  }

  void Start(const OldHost& host) {
    const std::string former_id = host.agent->id();
    host.agent->Restart();
    REQUIRE_SOON(host.agent->id() != former_id, 3min);
  }

  absl::Status AdoptInstances(const OldHost& host) {
    return Repeat(host, [&](io::Disk&, migration::Report& lines) {
      return migration::AdoptInstances(
          NewMarathon(), host.agent->role()->total(),
          {.host = host.agent->ip(), .agent_id = host.agent->id()}, lines);
    });
  }

  // The old Marathon knows the volume.
  absl::Status ReturnAgent(const OldHost& host,
                           const migration::Ask& new_marathon) {
    const std::string answer = absl::StrCat(
        R"({"frameworkId":")", sim::kOldFrameworkId,
        R"(","reservations":[{"instanceId":")", host.resident.id,
        R"(","appId":")", app.id,
        R"(","goal":"keep","host":"old","inUse":false,)",
        R"("localVolumes":[{"persistenceId":")", host.volume_id, "\"}]}]}");
    return Repeat(host, [&](io::Disk& disk, migration::Report& lines) {
      return migration::ReturnAgent(
          disk,
          {.work_dir = sim::kMesosWorkDir,
           .old_marathon =
               [&](const http::Request&) { return json::Parse(answer); },
           .marathon = new_marathon},
          lines);
    });
  }

  void Scale(int instances) {
    app.instances = instances;
    const auto has_count = [&] {
      const CheckedMarathon::Outcome outcome =
          marathon.Put(group.AwaitLeader(), app, /*force=*/true);
      world.RunUntil([&] { return outcome->has_value(); }, 1min);
      return *outcome == 200 || *outcome == 201;
    };
    for (int attempt = 0; attempt < 30 && !has_count(); ++attempt)
      world.RunFor(1s);
  }

  void DeleteApp() {
    marathon.Delete(group.AwaitLeader(), app.id, /*force=*/true);
    REQUIRE_SOON(marathon.state() && !marathon.state()->FindWorkload(app.id),
                 2min);
  }

  std::set<std::string> Running() {
    std::set<std::string> ids;
    for (const auto& task : tasks.Running(app.id)) {
      ids.insert(task->instance_id());
    }
    return ids;
  }

  TestApp app{.instances = 0, .minimum_health = 0.5};
  int failovers = 0;
  migration::Report report;
};

std::string AppOrPod(const sim::World& world) {
  return world.seed() % 2 == 0 ? "/db/store" : "/db/pod";
}

// Three agents move in any order, with crashes and failovers, and counts are
// raised on time or too early. No instance starts with an empty volume or on
// the stale one, and old sandboxes are not collected.
SCENARIO(MarathonAdoption, InstancesReturnToTheirDataInAnyOrder) {
  AdoptionSetup s(world, AppOrPod(world));
  std::vector<OldHost> hosts = {s.MakeOld(0), s.MakeOld(1), s.MakeOld(2)};
  const std::string spare = hosts[s.random->Below(3)].resident.id;
  s.failovers = 3;
  for (const OldHost& host : hosts) {
    REQUIRE_NOW(s.Announce(host, host.resident.id == spare).ok());
  }
  std::swap(hosts[0], hosts[s.random->Below(3)]);
  std::swap(hosts[1], hosts[1 + s.random->Below(2)]);
  std::set<std::string> moved;
  for (const OldHost& host : hosts) {
    if (s.random->Below(3) == 0) s.Scale(std::min(2, s.app.instances + 1));
    REQUIRE_NOW(s.AdoptAgent(host).ok());
    s.Start(host);
    if (s.random->Below(2) == 0) REQUIRE_NOW(s.AdoptInstances(host).ok());
    if (host.resident.id != spare) moved.insert(host.resident.id);
    s.Scale(std::max<int>(s.app.instances, std::ssize(moved)));
    world.RunFor(30s);
    EXPECT_SOON(s.Running() == moved, 3min);
  }
  s.group.AwaitLeader().Kill();
  for (const OldHost& host : hosts) host.agent->LosePower();
  s.cluster.EndDisturbances();
  world.RunFor(3min);
  s.marathon.AwaitSettled(5min);
  EXPECT_NOW(s.Running() == moved && s.marathon.volumes().used() == 3);
  for (const OldHost& host : hosts) {
    EXPECT_NOW(host.agent->files()
                   .Find(absl::StrCat(sim::kMesosWorkDir, "/slaves.mesos",
                                      sim::kOldSandbox, "/stdout"),
                         true)
                   .ok());
  }
}

// An app that is scaled up before its agent has moved waits, and says why.
SCENARIO(MarathonAdoption, AnAppThatIsScaledUpTooEarlyWaitsForItsAgent) {
  AdoptionSetup s(world, AppOrPod(world));
  const OldHost host = s.MakeOld(0);
  REQUIRE_NOW(s.Announce(host).ok());
  s.Scale(1);
  world.RunFor(10min);
  const marathon::Engine& engine =
      marathon::EngineOf(*s.group.AwaitLeader().leader());
  EXPECT_NOW(absl::StrContains(
      engine.WaitReason(*engine.state().FindWorkload(s.app.id)),
      host.agent->ip() + " has not moved"));
  EXPECT_NOW(s.marathon.started() == 0);
}

// Before and after the move, a deployment is rolled back and the agent comes
// back with a new id at its address. The instance still returns to its data.
SCENARIO(MarathonAdoption, RollbacksAndNewAgentIdsKeepTheVolume) {
  AdoptionSetup s(world, AppOrPod(world));
  const OldHost host = s.MakeOld(0);
  const auto fail_a_deployment = [&] {
    TestApp bad = s.app;
    bad.instances = 1;
    bad.crashes = true;
    s.Put(bad);
    world.RunFor(1min);
    s.marathon.AwaitSettled(3min);
    REQUIRE_NOW(s.Running().empty());
  };
  REQUIRE_NOW(s.Announce(host).ok());
  fail_a_deployment();
  REQUIRE_NOW(s.AdoptAgent(host).ok());
  s.Start(host);
  fail_a_deployment();
  host.agent->Kill();
  sim::ProcessDisk disk = sim::CommandDisk(host.agent->files());
  REQUIRE_NOW(
      disk.Remove(absl::StrCat(sim::kMesosWorkDir, "/meta/slaves/latest"))
          .ok());
  s.Start(host);
  REQUIRE_NOW(s.AdoptInstances(host).ok());
  // Otherwise, marking the former id as gone would give up the volume.
  EXPECT_NOW(s.marathon.state()->reservations.at(host.resident.id).agent->id ==
             host.agent->id());
  s.Scale(1);
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Running().contains(host.resident.id));
  EXPECT_NOW(s.marathon.volumes().used() == 1);
}

// A volume that does not fit its app gets no record. It outlives the app, and
// the operator is told of the instance that began with an empty one.
SCENARIO(MarathonAdoption, AVolumeWithoutARecordIsNeverDestroyed) {
  AdoptionSetup s(world, AppOrPod(world));
  const OldHost misfit = s.MakeOld(0, "other");
  const OldHost late = s.MakeOld(1);
  EXPECT_NOW(absl::StrContains(s.AdoptAgent(misfit).message(),
                               "no place for the volume"));
  REQUIRE_NOW(s.AdoptAgent(misfit, /*allow_unused=*/true).ok());
  s.Start(misfit);
  EXPECT_NOW(!s.AdoptInstances(misfit).ok());
  s.Scale(1);
  s.marathon.AwaitSettled(3min);
  s.DeleteApp();
  REQUIRE_NOW(s.AdoptAgent(late, /*allow_unused=*/true).ok());
  s.Start(late);
  s.Scale(1);
  world.RunFor(10min);
  REQUIRE_NOW(s.AdoptInstances(late).ok());
  EXPECT_NOW(absl::StrContains(absl::StrJoin(s.report, "\n"),
                               "began with empty volumes"));
  s.Scale(2);
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Running().contains(late.resident.id));
  EXPECT_NOW(s.master.ReservedInstances().contains(misfit.resident.id));
}

// After the way back, the operator deletes the imported app and starts again.
// The second move must not destroy the volume, start an empty one or reuse a
// task id, even if Marathon missed the return.
SCENARIO(MarathonAdoption, ASecondMoveSurvivesTheDeletionOfTheFirstImport) {
  AdoptionSetup s(world, "/db/store");
  const OldHost host = s.MakeOld(0);
  const bool missed = world.seed() % 2 == 0;
  const migration::Ask unreachable = [](const http::Request&) {
    return absl::UnavailableError("down");
  };
  for (int move = 0; move < 2; ++move) {
    if (world.seed() % 4 < 2) {
      REQUIRE_NOW(s.Announce(host).ok());
      s.Scale(1);
      world.RunFor(1min);
      REQUIRE_NOW(s.Running().empty());
    }
    REQUIRE_NOW(s.AdoptAgent(host).ok());
    s.Start(host);
    s.Scale(1);
    REQUIRE_SOON(s.Running().contains(host.resident.id), 3min);
    s.Scale(0);
    s.marathon.AwaitSettled(3min);
    world.RunFor(5s);
    host.agent->Kill();
    world.RunFor(5s);
    REQUIRE_NOW(
        s.ReturnAgent(host, missed ? unreachable : s.NewMarathon()).ok());
    s.DeleteApp();
    EXPECT_NOW(s.marathon.state()->reservations.size() == (missed ? 1 : 0));
    s.Deploy(s.app);
  }
  EXPECT_NOW(s.marathon.volumes().used() == 1);
}

}  // namespace
}  // namespace quorate::scenarios

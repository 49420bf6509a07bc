// Moves, backups and restores of a database that commits a row four times a
// second. Its volume is a persistent one for even seeds, and a named one for
// odd seeds.

#include <csignal>
#include <map>
#include <string>

#include "absl/strings/match.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/transfers.h"
#include "io/guarded_path.h"
#include "io/status_macros.h"
#include "scenarios/marathon/faults/setup.h"
#include "sim/models/provisioning/steps.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/world/containers.h"
#include "sim/world/script.h"

namespace quorate::scenarios {
namespace {

using MoveRecord = marathon::records::Transfer;

constexpr const char* kMoveSteps[] = {"finding the volume",
                                      "choosing an agent",
                                      "preparing the target",
                                      "opening the source",
                                      "copying",
                                      "stopping its users",
                                      "copying the last changes and verifying",
                                      "waiting for its users"};

constexpr const char* kBackupSteps[] = {
    "opening the repository",
    "copying on its disk",
    "pausing its users for the last changes",
    "backing up",
    "checking the repository",
    "removing old backups"};
constexpr char kBackupRequest[] =
    R"({"kind": "backup", "settings": {"keep": 1, "repository": "s3:b", )"
    R"("passwordFile": "/key"}})";
constexpr char kRestoreRequest[] = R"({"kind": "restore", "backup": "latest"})";

struct MoveSetup {
  struct Writer {
    sim::AgentNode* agent = nullptr;
    std::string directory;
  };

  explicit MoveSetup(sim::World& world,
                     const marathon::MarathonOptions& options = {})
      : world(world),
        cluster(world, {.agents = 2, .frameworks = 0}),
        group(world, cluster,
              {.name = "Marathon", .store = sim::AnyStore(world)},
              marathon::NewFactory(options)),
        client(world, cluster.network()) {
    for (sim::AgentNode* agent : cluster.agents()) Prepare(*agent);
    sim::AddVolumeTasks({cluster.agents().begin(), cluster.agents().end()});
    cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
    const std::string app = absl::StrCat(
        R"({"cmd":"sleep 1000000","cpus":0.1,"mem":32,"role":"db","container":)",
        R"({"type":"MESOS","volumes":[{"containerPath":"data","mode":"RW",)",
        named ? R"("external":{"name":"rows"})" : R"("persistent":{"size":1})",
        "}]}}");
    EXPECT_NOW(Ask("PUT", "/v2/apps/db/store", app) == 201);
    CommitRows();
    AwaitWriter();
  }

  void Prepare(sim::AgentNode& agent) {
    agent.ChangeFlags([&](agent::AgentOptions& flags) {
      sim::AddProvisioningSteps(agent, remote, {}, &flags);
      work_dir = flags.work_dir;
    });
    agent.Kill();
    agent.Restart();
    auto& host = agent.containers();
    host.on_command = [this, &agent,
                       next = host.on_command](const io::ContainerSpec& spec) {
      if (next) next(spec);
      if (!writers.empty())
        world.Fail("acknowledged data is at risk: two databases run");
      writers[spec.id] = {&agent, spec.directory + "/data"};
      for (const io::Mount& mount : spec.isolation->mounts) {
        if (absl::StrContains(mount.source, "/named/"))
          writers[spec.id].directory = io::Unguard(mount.source);
      }
    };
    host.on_command_ended = [this, next = host.on_command_ended](
                                const std::string& id,
                                std::optional<int> status) {
      if (next) next(id, status);
      writers.erase(id);
    };
  }

  absl::Status Commit(const Writer& writer) const {
    sim::FileSystem& files = writer.agent->files();
    if (rows == 0) sim::AppendToFile(files, writer.directory + "/rows", "");
    const auto file = files.Find(writer.directory + "/rows", true);
    RETURN_IF_ERROR(file.status());
    if ((*file)->content.size() < rows)
      return absl::DataLossError("rows are missing");
    RETURN_IF_ERROR(files.Write(**file, rows, "x"));
    RETURN_IF_ERROR(files.Sync(**file));
    return files.SyncDirectory(*files.Find(writer.directory, true).value());
  }

  void CommitRows() {
    for (const auto& [id, writer] : writers) {
      if (idle || writer.agent->containers().IsFrozen(id)) continue;
      const absl::Status status = Commit(writer);
      // A row that a full or failing disk refuses is not acknowledged.
      if (absl::IsResourceExhausted(status) || absl::IsUnavailable(status))
        continue;
      if (!status.ok())
        world.Fail("acknowledged data is lost: " + status.ToString());
      ++rows;
      home = writer.agent;
    }
    world.After(250ms, "the database commits", [this] { CommitRows(); });
  }

  int Ask(const std::string& method, const std::string& target,
          const std::string& body = "") {
    return client.Call(group.AwaitLeader().address(), method, target, body)
        .status;
  }

  // An empty record while Marathon has no leader.
  const MoveRecord& Last() {
    if (group.Leader() == nullptr) return MoveRecord::default_instance();
    const auto& all =
        marathon::VolumePartsOf(*group.Leader()->leader()).transfers.all();
    return all.empty() ? MoveRecord::default_instance() : all.rbegin()->second;
  }

  void MoveUntil(const std::string& step,
                 const char* request = R"({"kind": "move"})") {
    EXPECT_NOW(Ask("POST", path, request) == 200);
    if (!world.RunUntil([&] { return Last().step() == step; }, 2min))
      world.FailStuck(
          absl::StrCat("a move does not reach '", step, "': ", Last().error()));
  }

  // Returns the transfer's error.
  std::string Complete(const char* request) {
    if (Ask("POST", path, request) != 200) return "it is refused";
    return world.RunUntil([&] { return Last().has_finished_at(); }, 15min)
               ? Last().error()
               : "it does not end";
  }

  bool Lists(const char* text) {
    return absl::StrContains(
        client.Call(group.AwaitLeader().address(), "GET", "/v2/quorate/volumes")
            .body,
        text);
  }

  void AwaitWriter() {
    world.RunFor(10s);
    const size_t before = rows;
    EXPECT_SOON(rows > before + 10, 5min);
  }

  // The database runs where the record says, and no other task is left.
  void AwaitEnd() {
    EXPECT_SOON(Last().has_finished_at(), 15min);
    const MoveRecord move = Last();
    cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
    AwaitWriter();
    REQUIRE_NOW(home != nullptr);
    EXPECT_NOW(home->ip() == (move.switched() ? move.to() : move.from()));
    EXPECT_SOON(!HasVolumeTasks(), 11min);
  }

  bool HasVolumeTasks() {
    // The agent's stand-in is a container too.
    size_t count = 0;
    for (sim::AgentNode* agent : cluster.agents()) {
      for (const io::ContainerInfo& each : agent->containers().Running())
        count += !absl::StrContains(each.id, "stand-in");
    }
    return count > writers.size();
  }

  sim::AgentNode& Other() {
    return *cluster.agents()[home == cluster.agents()[0]];
  }

  sim::World& world;
  const bool named = world.seed() % 2 == 1;
  const std::string path =
      absl::StrCat("/v2/quorate/transfers/db/", named ? "rows" : "store");
  std::map<std::string, Writer> writers;  // By container id.
  size_t rows = 0;
  bool idle = false;
  std::string work_dir;
  sim::AgentNode* home = nullptr;
  sim::Remote remote;
  sim::Cluster cluster;
  sim::FrameworkHostGroup group;
  sim::ApiClient client;
};

template <typename Victim>
void CrashAtEveryStep(sim::World& world, const Victim& victim) {
  MoveSetup s(world);
  const auto random = world.NewRandom(kScenarioStream);
  for (const char* step : kMoveSteps) {
    s.MoveUntil(step);
    if (world.failure()) return;
    sim::Node& node = victim(s);
    const bool later = random->Below(2) == 0;
    if (later)
      world.RunFor(random->Between(
          0s, absl::StartsWith(step, "copying") ? 4000ms : 20ms));
    if (random->Below(2) == 0) {
      node.Kill();
    } else {
      node.LosePower();
    }
    world.RunFor(random->Below(4) == 0 ? 100s : 2s);
    node.Restart();
    s.AwaitEnd();
  }
  s.MoveUntil("copying");
  s.AwaitEnd();
  EXPECT_NOW(s.Last().state() == MoveRecord::SUCCEEDED);
}

SCENARIO(VolumeMoves, MarathonCrashesAtEveryStep) {
  CrashAtEveryStep(
      world, [](MoveSetup& s) -> sim::Node& { return s.group.AwaitLeader(); });
}

SCENARIO(VolumeMoves, TheMasterCrashesAtEveryStep) {
  CrashAtEveryStep(world, [](MoveSetup& s) -> sim::Node& {
    return s.cluster.AwaitLeader(60s);
  });
}

SCENARIO(VolumeMoves, TheSourceCrashesAtEveryStep) {
  CrashAtEveryStep(world, [](MoveSetup& s) -> sim::Node& { return *s.home; });
}

SCENARIO(VolumeMoves, TheTargetCrashesAtEveryStep) {
  CrashAtEveryStep(world, [](MoveSetup& s) -> sim::Node& { return s.Other(); });
}

SCENARIO(VolumeMoves, AMoveIsCancelledAtEveryStep) {
  MoveSetup s(world);
  for (const char* step : kMoveSteps) {
    s.MoveUntil(step);
    const int status = s.Ask("DELETE", s.path);
    s.AwaitEnd();
    EXPECT_NOW(status == 200 ? s.Last().state() == MoveRecord::FAILED
                             : s.Last().switched());
  }
  const marathon::State& state =
      marathon::EngineOf(*s.group.AwaitLeader().leader()).state();
  EXPECT_SOON(state.reservations.size() + state.volume_copies.size() == 2,
              10min);
}

SCENARIO(VolumeBackups, SomethingCrashesAtEveryStep) {
  MoveSetup s(world);
  const auto random = world.NewRandom(kScenarioStream);
  for (const char* step : kBackupSteps) {
    const size_t backed_up = s.rows;
    REQUIRE_NOW(s.Complete(kBackupRequest).empty());
    s.MoveUntil(step, kBackupRequest);
    world.RunFor(random->Between(600ms, 2000ms));
    sim::Node* const nodes[] = {&s.group.AwaitLeader(),
                                &s.cluster.AwaitLeader(60s), s.home, nullptr};
    if (sim::Node* node = nodes[world.seed() / 2 % std::size(nodes)]) {
      random->Below(2) == 0 ? node->Kill() : node->LosePower();
      world.RunFor(random->Below(4) == 0 ? 100s : 2s);
      node->Restart();
    } else {
      s.Ask("DELETE", s.path);
    }
    s.AwaitEnd();
    const auto copies =
        s.home->files().Find(s.work_dir + "/volumes/snapshots", true);
    EXPECT_SOON(!copies.ok() || (*copies)->children.empty(), 2min);
    s.idle = true;
    REQUIRE_NOW(s.Complete(kRestoreRequest).empty());
    s.rows = backed_up;
    s.idle = false;
    s.AwaitWriter();
  }
}

SCENARIO(VolumeBackups, ARestoreNeedsToKnowThatASilentHostIsOff) {
  MoveSetup s(world, {.engine = {.volume_retention = 1min}});
  const size_t backed_up = s.rows;
  REQUIRE_NOW(s.Complete(kBackupRequest).empty());
  sim::AgentNode& first = *s.home;
  first.Kill();  // The database goes on.
  EXPECT_NOW(absl::StrContains(s.Complete(kRestoreRequest), "--host_is_off"));
  EXPECT_NOW(s.Lists("hostSilent"));
  first.Restart();
  s.AwaitEnd();
  first.LosePower();
  s.rows = backed_up;
  const io::Instant began = world.now();
  EXPECT_NOW(
      s.Complete(
           R"({"kind": "restore", "backup": "latest", "hostIsOff": true})")
          .empty());
  EXPECT_NOW(s.home != &first && world.now() - began < 30s);
  first.Restart();
  s.AwaitEnd();
  EXPECT_NOW(s.Lists("laterWrites") && !s.Lists("expiresAt"));
  if (!s.named) return;
  s.Ask("DELETE", "/v2/apps/db/store");
  world.RunFor(1min);
  const std::string path = "/v2/quorate/named-volumes/db/rows";
  EXPECT_NOW(s.Ask("DELETE", path + "?keep=true") == 200);
  world.RunFor(5min);
  EXPECT_NOW(s.Ask("DELETE", path + "?dryRun=true") == 200);  // It is kept.
}

// It fails after a restore for half of the seeds, and otherwise after a move.
SCENARIO(VolumeMoves, AnAppThatFailsOnTheNewCopyGoesBack) {
  MoveSetup s(world);
  const bool restores = world.seed() / 2 % 2 == 0;
  const sim::AgentNode* const first = s.home;
  REQUIRE_NOW(s.Complete(kBackupRequest).empty());
  s.idle = restores;
  s.MoveUntil("waiting for its users",
              restores ? kRestoreRequest : R"({"kind": "move"})");
  for (int i = 0; i < 100 && !s.Last().has_undoes(); ++i) {
    if (!s.writers.empty())
      s.writers.begin()->second.agent->containers().KillAny(SIGKILL);
    world.RunUntil([&] { return s.Last().has_undoes(); }, 700ms);
  }
  EXPECT_SOON(s.Last().has_undoes() && s.Last().has_finished_at(), 2min);
  s.idle = false;
  s.AwaitEnd();
  EXPECT_NOW(s.home == first && s.Last().error().empty());
}

SCENARIO(VolumeMoves, AVolumeLeavesADrainedHost) {
  MoveSetup s(world);
  REQUIRE_NOW(s.home != nullptr);
  s.client.Call(
      s.cluster.AwaitLeader(60s).address(), "POST", "/api/v1",
      absl::StrCat(R"({"type": "DRAIN_AGENT", "drain_agent": {"agent_id": )",
                   R"({"value": ")", s.home->id(), "\"}}}"));
  EXPECT_SOON(s.writers.empty(), 1min);
  const auto limit_cpus = [&](int cpus) {
    return s.client
        .Call(s.cluster.AwaitLeader(60s).address(), "POST", "/api/v1",
              absl::StrCat(
                  R"({"type":"UPDATE_QUOTA","update_quota":{"force":true,)",
                  R"("quota_configs":[{"role":"db","limits":{"cpus":{"value":)",
                  cpus, "}}}]}}"))
        .status;
  };
  EXPECT_NOW(limit_cpus(0) == 200);
  EXPECT_NOW(absl::StrContains(s.Complete(kBackupRequest), "quota"));
  EXPECT_NOW(limit_cpus(10) == 200);
  EXPECT_NOW(s.Complete(kBackupRequest).empty() && s.writers.empty());
  EXPECT_NOW(s.Complete(R"({"kind": "move"})").empty());
  s.AwaitEnd();
}

// A named volume belongs to no app, so it goes on protecting its host.
SCENARIO(StoredDrain, TheKeptVolumeOfADeletedAppCausesAWarning) {
  MoveSetup s(world);
  REQUIRE_NOW(s.home != nullptr);
  EXPECT_NOW(s.Ask("DELETE", "/v2/apps/db/store") == 200);
  world.RunFor(30s);
  const io::Endpoint master = s.cluster.AwaitLeader(60s).address();
  s.client.Call(
      master, "POST", "/maintenance/drains",
      absl::StrCat(R"({"mark_gone": true, "agent": ")", s.home->id(), "\"}"));
  world.RunFor(30s);
  const std::string list =
      s.client.Call(master, "GET", "/maintenance/drains").body;
  EXPECT_NOW(absl::StrContains(list, s.named ? "refused" : "succeeded"));
  EXPECT_NOW(absl::StrContains(
      list, s.named ? "named volume /db/rows" : "warning: the kept"));
}

// The move outlasts Marathon's failover, and the drain finds it again.
SCENARIO(StoredDrain, AVolumeIsMovedBeforeItsHostIsRetired) {
  MoveSetup s(world);
  REQUIRE_NOW(s.home != nullptr);
  const sim::AgentNode* const first = s.home;
  const std::string retire =
      absl::StrCat(R"({"mark_gone": true, "agent": ")", s.home->id(), "\"");
  const auto ask = [&](const char* method, const std::string& query,
                       const std::string& body = "") {
    return s.client
        .Call(s.cluster.AwaitLeader(60s).address(), method,
              "/maintenance/drains" + query, body)
        .body;
  };
  const auto ends_with = [&](const std::string& id, const char* text) {
    for (int i = 0; i < 60 && !world.failure(); ++i, world.RunFor(10s)) {
      if (absl::StrContains(ask("GET", "?operation=" + id), text)) return true;
    }
    return false;
  };
  ask("POST", "", retire + "}");
  EXPECT_NOW(ends_with("drain-1", "so nothing was changed"));

  ask("POST", "", retire + R"(, "move_volumes": true})");
  EXPECT_SOON(s.Last().step() == "copying", 2min);
  ask("DELETE", "?operation=drain-2");
  EXPECT_NOW(ends_with("drain-2", R"("state":"cancelled")"));
  s.AwaitEnd();
  EXPECT_NOW(s.home == first);

  ask("POST", "", retire + R"(, "move_volumes": true})");
  const std::string step =
      kMoveSteps[world.NewRandom("step")->Below(std::size(kMoveSteps))];
  EXPECT_SOON(s.Last().number() == 2 && s.Last().step() == step, 2min);
  auto& leader = s.group.AwaitLeader();
  leader.Kill();
  leader.Restart();
  EXPECT_NOW(ends_with("drain-3", R"("state":"succeeded")"));
  s.AwaitWriter();
  EXPECT_NOW(s.home != first);
}

}  // namespace

}  // namespace quorate::scenarios

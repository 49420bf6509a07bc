// Compose services that mount single files, and change them.

#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "glog/logging.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/kiosk_site.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/world/process_disk.h"

namespace quorate::scenarios {
namespace {

using sim::stack::Instance;
using sim::stack::Kiosk;

// The service mounts ./app.db and ./conf, and could run on any of three hosts.
struct UploadSite : KioskSite {
  explicit UploadSite(sim::World& world) : KioskSite(world, /*agents=*/3) {
    stack.mesos.files["/kiosk/app.db"] = "rows:";
    stack.mesos.files["/kiosk/conf"] = "one";
  }

  sim::stack::Exit Deploy(int release, const std::string& keys = "",
                          const std::string& flags = "",
                          const std::string& script = Kiosk::kForever) {
    return kiosk.Deploy(
        Kiosk::Service(
            "web", script,
            absl::StrCat("volumes: ['./conf:/conf', './app.db:/app.db'], "
                         "ports: ['8001:80'], environment: {REVISION: ",
                         release, "}, ", keys)),
        flags);
  }
  void Expect(const sim::stack::Exit& exit, int code, const char* text = "") {
    if (exit.code != code || !absl::StrContains(exit.output, text))
      stack.transcript.FailExpectation("expected ", code, " and '", text,
                                       "' of ", exit.command, ": ",
                                       exit.output);
  }
  sim::AgentNode& Home() const {
    return static_cast<sim::AgentNode&>(Kiosk::AgentOf(latest()));
  }
  sim::stack::Exit GiveUp(const std::string& agent_id) {
    return kiosk.Run("drain --mark_gone --now --leave_volumes " + agent_id);
  }
  void Append(const Instance& each, const std::string& row) {
    auto& files = each.host->files();
    const auto path = files.RealPath(stack.SourceOfMount(each, "/app.db"));
    sim::AppendToFile(files, path.value_or(""), row);
    // A database syncs its row, which a power cut could otherwise take.
    if (const auto file = files.Find(path.value_or(""), true); file.ok())
      CHECK(files.Sync(**file).ok());
  }
  // What the running instances have at `path`, in ascending order.
  void ExpectFiles(const char* expected, const char* path = "/app.db") {
    std::multiset<std::string> all;
    for (const Instance* each : stack.instances.Running("/kiosk/web"))
      all.insert(each->ReadOnHost(stack.SourceOfMount(*each, path)));
    if (absl::StrJoin(all, " ") != expected)
      stack.transcript.FailExpectation(path, " has '", absl::StrJoin(all, " "),
                                       "' instead of '", expected, "'");
  }
};

SCENARIO(Uploads, AnUpgradeContinuesWhatAnInstanceHasJustWritten) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  const Instance& first = s.latest();
  s.Append(first, "a");
  s.stack.mesos.files["/kiosk/conf"] = "two";
  s.Expect(s.Deploy(2), 0, "because it has changed /app.db");
  s.ExpectFiles("rows:a");
  s.ExpectFiles("two", "/conf");
  EXPECT_NOW(first.ended <= s.latest().started);
  s.Expect(s.kiosk.Run("restart kiosk/web"), 0);
  s.ExpectFiles("rows:a");
  s.Expect(s.Deploy(3, "", "", "exit 1"), 3);
  s.ExpectFiles("rows:a");
  // No container of this release can even be created.
  s.Expect(s.Deploy(4, "user: nobody-has-this-name"), 3);
  s.ExpectFiles("rows:a");
  s.Append(s.latest(), "b");
  s.Expect(s.kiosk.Run("rollback kiosk"), 0);
  s.ExpectFiles("rows:ab");
  s.Expect(s.kiosk.Run("stop kiosk"), 0);
  s.stack.product.marathon.Leader()->Kill();
  s.stack.product.marathon.instances().front()->Restart();
  world.RunFor(1min);
  s.stack.mesos.files["/kiosk/app.db"] = "empty";
  s.Expect(s.Deploy(5), 1, "would lose what it has written to /app.db");
  s.stack.mesos.files["/kiosk/app.db"] = "rows:";
  s.Expect(s.Deploy(5), 0);
  s.ExpectFiles("rows:ab");
}

SCENARIO(Uploads, AChangedOneExpiresOnlyAfterItIsReplaced) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  s.Append(s.latest(), "a");
  sim::AgentNode& home = s.Home();
  const std::string copy = s.stack.SourceOfMount(s.latest(), "/app.db");
  // An agent sweeps when it starts.
  const auto sweep_after = [&](io::Duration time) {
    for (sim::Node* node : s.stack.product.nodes) node->SkipTime(time);
    home.Kill();
    home.Restart();
    world.RunFor(1min);
  };
  s.Expect(s.kiosk.Run("stop kiosk"), 0);
  sweep_after(1s);
  sweep_after(std::chrono::days(8));
  s.Expect(s.kiosk.Run("start kiosk"), 0);
  s.ExpectFiles("rows:a");

  s.stack.mesos.files["/kiosk/app.db"] = "empty";
  const std::string pin = absl::StrCat(
      "deploy: {placement: {constraints: ['node.hostname == ", home.ip(),
      "']}}");
  s.Expect(s.Deploy(2, pin, "--replace-volumes"), 0);
  sweep_after(1s);
  sweep_after(std::chrono::days(6));
  EXPECT_NOW(s.latest().ReadOnHost(copy) == "rows:a");
  sweep_after(std::chrono::days(2));
  EXPECT_NOW(s.latest().ReadOnHost(copy) != "rows:a");
  s.ExpectFiles("empty");
}

SCENARIO(Uploads, AnUnchangedOneStartsFirstAndPassesOnALateWrite) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  const Instance& first = s.latest();
  s.stack.instances.on_started = [&](const Instance&) {
    EXPECT_NOW(!first.ended);
    s.Append(first, "late");
  };
  s.Expect(s.Deploy(2), 0);
  s.ExpectFiles("rows:late");
}

SCENARIO(Uploads, TwoDefinitionsNeverShareACopy) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  const Instance& first = s.latest();
  s.stack.instances.on_started = [&](const Instance& second) {
    s.Append(first, "old");
    s.Append(second, "new");
  };
  s.Expect(s.Deploy(2), 0);
  s.ExpectFiles("rows:new");
  s.stack.instances.on_started = [](const Instance&) {};
  REQUIRE_SOON(s.kiosk.Says("status", "has left its change of /app.db"), 5min);
  s.Expect(s.Deploy(3), 0);
  s.ExpectFiles("rows:new");
}

SCENARIO(Uploads, AFullOrOlderHomeIsNamed) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  s.Append(s.latest(), "a");
  // An agent of 3.5 sends no Answer.volumes, so they get an unknown tag.
  auto& on_segment = s.stack.product.cluster.network().loses_segment;
  on_segment = [](sim::Process&, sim::Process& to, absl::string_view bytes) {
    const size_t at = bytes.find("\x1a\x09\x12\x07/app.db");
    if (at != bytes.npos && to.name().starts_with("marathon"))
      const_cast<char&>(bytes[at]) = '\x32';
    return false;
  };
  s.Expect(s.Deploy(2), 1, "was older than 4.0");
  on_segment = nullptr;
  s.stack.mesos.files["/hog.json"] = absl::StrCat(
      R"({"id": "/hog", "cmd": "sleep 9999", "mem": 2000, "cpus": 0.1,)",
      R"("constraints": [["hostname", "IS", ")", s.latest().host->ip(),
      R"("]]})");
  s.Expect(s.kiosk.Run("deploy /hog.json"), 0);
  const char* large = "deploy: {resources: {reservations: {memory: 2500M}}}";
  s.Expect(s.Deploy(2, large, "--detach"), 0);
  world.RunFor(30s);
  EXPECT_NOW(s.kiosk.Says("show kiosk/web", "make room there"));
  s.Expect(s.kiosk.Run("delete /hog"), 0);
  world.RunFor(1min);
  s.ExpectFiles("rows:a");
}

SCENARIO(Uploads, EachReplicaContinuesItsOwnCopy) {
  UploadSite s(world);
  constexpr char kFour[] = "deploy: {replicas: 4}";
  s.Expect(s.Deploy(1, kFour), 0);
  int row = 0;
  for (const Instance* each : s.stack.instances.Running("/kiosk/web")) {
    if (++row > 1) s.Append(*each, absl::StrCat(row));
  }
  for (const int release : {2, 3}) {
    s.Expect(s.Deploy(release, kFour), 0);
    s.ExpectFiles("rows: rows:2 rows:3 rows:4");
  }
}

SCENARIO(Uploads, AChangeOnBothSidesNeedsConsent) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  s.Append(s.latest(), "a");
  const std::string elsewhere =
      absl::StrCat("deploy: {placement: {constraints: ['node.hostname != ",
                   s.latest().host->ip(), "']}}");
  s.Expect(s.Deploy(2, elsewhere), 1, "its constraints exclude");
  s.stack.mesos.files["/kiosk/app.db"] = "new:";
  s.Expect(s.Deploy(2, "", "--dry-run"), 1, "--import=FILE");
  s.Expect(s.Deploy(2), 1, "the uploaded file has changed too");
  s.ExpectFiles("rows:a");
  s.Expect(s.Deploy(2, "", "--replace-volumes", "exit 1"), 3, "It loses");
  s.ExpectFiles("rows:a");
  s.Expect(s.Deploy(2, "", "--replace-volumes"), 0);
  s.ExpectFiles("new:");
  s.Append(s.latest(), "b");
  for (const char* line : {"rollback kiosk", "rollback kiosk/web"})
    s.Expect(s.kiosk.Run(line), 1, "to drop it, add --replace-volumes");
}

SCENARIO(Uploads, AChangedOneStaysOnADrainedHostUntilItIsGivenUp) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  const std::string home = s.latest().host->ip();
  const std::string agent = s.Home().id();
  s.Append(s.latest(), "a");
  s.Expect(s.kiosk.Run("drain --mark_gone " + home), 1,
           "changed file /app.db of /kiosk/web");
  s.Expect(s.kiosk.Run("drain --wait=2mins " + home), 0,
           "has changed the uploaded /app.db");
  world.RunFor(2min);
  s.ExpectFiles("");
  s.Expect(s.kiosk.Run("show kiosk/web"), 0, "--reactivate");
  EXPECT_NOW(!s.kiosk.Says("status", "has left its change"));
  s.Expect(s.kiosk.Run("drain --reactivate " + home), 0);
  world.RunFor(30s);
  s.ExpectFiles("rows:a");
  s.Expect(s.kiosk.Run("drain --wait=2mins " + home), 0);
  s.Expect(s.GiveUp(agent), 0);
  world.RunFor(30s);
  s.ExpectFiles("rows:");
}

SCENARIO(Uploads, AnUnchangedOneLeavesADrainedHost) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  s.Expect(s.kiosk.Run("drain --mark_gone " + s.latest().host->ip()), 0);
  s.ExpectFiles("rows:");
}

// Only the replica with the change waits.
SCENARIO(Uploads, AChangedOneWaitsForItsLostHost) {
  UploadSite s(world);
  s.Expect(s.Deploy(1, "deploy: {replicas: 2}"), 0);
  sim::AgentNode& home = s.Home();
  const std::string agent = home.id();
  s.Append(s.latest(), "a");
  REQUIRE_SOON(s.kiosk.Says("status", "has changed /app.db"), 2min);
  home.PowerOff();
  world.RunFor(2min);
  s.Expect(s.kiosk.Run("scale kiosk/web 3 --detach"), 0);
  world.RunFor(1min);
  s.ExpectFiles("rows: rows:");
  s.Expect(s.kiosk.Run("show kiosk/web"), 0, "start that host");
  home.Restart();
  world.RunFor(2min);
  s.ExpectFiles("rows: rows: rows:a");
  home.PowerOff();
  world.RunFor(2min);
  s.Expect(s.GiveUp(agent), 0);
  world.RunFor(30s);
  s.ExpectFiles("rows: rows: rows:");
}

SCENARIO(Uploads, AVolumeLeavesAChangedOneOnlyByForce) {
  UploadSite s(world);
  const auto& agents = s.stack.product.cluster.agents();
  sim::AddVolumeTasks({agents.begin(), agents.end()});
  s.Expect(s.kiosk.Deploy(
               Kiosk::Service("web", Kiosk::kForever,
                              "volumes: ['data:/data', './app.db:/app.db']") +
               "\nvolumes: {data: {}}"),
           0);
  s.Append(s.latest(), "a");
  REQUIRE_SOON(s.kiosk.Says("status", "has changed /app.db"), 2min);
  EXPECT_NOW(s.kiosk.Says("volume move /kiosk/data", "would lose what"));
  s.ExpectFiles("rows:a");
  s.Expect(s.kiosk.Run("volume move /kiosk/data --force"), 0);
  s.ExpectFiles("rows:");
  EXPECT_SOON(s.kiosk.Says("status", "has left its change of /app.db"), 3min);
}

// Another app waits for the memory that each replica frees in its upgrade.
SCENARIO(Uploads, AChangedOneKeepsItsRoom) {
  UploadSite s(world);
  constexpr char kTwo[] =
      "deploy: {replicas: 2, resources: {reservations: {memory: 2500M}}}";
  s.Expect(s.Deploy(1, kTwo), 0);
  s.Append(s.latest(), "a");
  s.stack.mesos.files["/hog.json"] = absl::StrCat(
      R"({"id": "/hog", "cmd": "sleep 9999", "mem": 2000, "cpus": 0.1,)",
      R"("constraints": [["hostname", "IS", ")", s.latest().host->ip(),
      R"("]]})");
  s.Expect(s.kiosk.Run("deploy /hog.json --detach"), 0);
  s.Expect(s.Deploy(2, kTwo), 0);
  s.ExpectFiles("rows: rows:a");
}

// Release 3.5 has left the copies of two definitions, of which the later
// counts.
SCENARIO(Uploads, ACopyOfAnEarlierReleaseIsContinued) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  const std::string copy = s.stack.SourceOfMount(s.latest(), "/app.db");
  const std::string directory = copy.substr(0, copy.rfind('/'));
  sim::ProcessDisk disk(
      s.latest().host->files(), [](io::Duration) { return absl::OkStatus(); },
      [&] { return io::WallTime() + world.now().time_since_epoch(); });
  const std::string record = disk.ReadFile(copy + ".original").value_or("");
  const std::string task = disk.ReadFile(directory + "/task").value_or("");
  absl::Status status = disk.RemoveTree(directory);
  for (const std::string name : {"b", "a"}) {
    const std::string old =
        directory.substr(0, directory.rfind('.') + 1) + name;
    status.Update(disk.MakeDirectories(old));
    status.Update(disk.WriteFileDurably(old + "/1", "rows:" + name));
    status.Update(disk.WriteFileDurably(old + "/1.original", record));
    status.Update(disk.WriteFileDurably(old + "/task", task));
    world.RunFor(2s);
  }
  REQUIRE_NOW(status.ok());
  s.Expect(s.Deploy(2), 0);
  s.ExpectFiles("rows:a");
}

SCENARIO(Uploads, APrivateKeyBecomesASecret) {
  UploadSite s(world);
  for (sim::AgentNode* agent : s.stack.product.cluster.agents()) {
    sim::stack::AddHeldSecretsDirectory(*agent);
    agent->Kill();
    agent->Restart();
  }
  world.RunFor(30s);
  constexpr char kKey[] = "-----BEGIN PRIVATE KEY-----";
  s.stack.mesos.files["/kiosk/conf"] = kKey;
  s.stack.mesos.files.access["/kiosk/conf"] = {{.mode = 0600, .size = 27}};
  s.Expect(s.Deploy(1), 0, "store secret kiosk/file-conf-");
  s.ExpectFiles(kKey, "/conf");
  s.Expect(s.Deploy(1), 0, "nothing to change");
}

}  // namespace
}  // namespace quorate::scenarios

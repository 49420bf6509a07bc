// The adoption and the return of a work directory: crashes at every disk call,
// and the refusals. The scenarios MarathonAdoption.* have a real Marathon.

#include "core/cli/migration/agent/agent_move.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/agent/checkpoint/checkpoint.h"
#include "core/cli/migration/agent/stored_reservations.h"
#include "core/protocol/work_dir/work_dir.h"
#include "core/resources/operations.h"
#include "io/random.h"
#include "sim/models/migration/mesos_work_dir.h"

namespace quorate::migration {
namespace {

using sim::FileSystem;
using Tree = std::map<std::string, std::string>;

constexpr char kMount[] = R"({"type":"MOUNT","mount":{"root":"/mnt/whole"}})";

std::string Work(absl::string_view path = "") {
  return absl::StrCat(sim::kMesosWorkDir, path);
}

std::string Uuid(int n) {
  return absl::StrCat("00000000-0000-0000-0000-00000000000", n);
}

std::string VolumeIdOf(int n) { return "shop_db#data#" + Uuid(n + 4); }

// Each form of label, and each kind of disk.
std::vector<sim::OldInstance> Instances() {
  return {{"shop_db.instance-" + Uuid(0), VolumeIdOf(0), "", 31000},
          {"shop_db.marathon-" + Uuid(1), VolumeIdOf(1),
           R"({"type":"PATH","path":{"root":"/mnt/path"}})", 31002},
          {"shop_db." + Uuid(2), VolumeIdOf(2),
           R"({"type":"PATH","path":{"root":"relative"}})", 31004},
          {"shop_db_" + Uuid(3), VolumeIdOf(3), kMount, 31006}};
}

Resources OfAnotherFramework() {
  return Resources::ParseText(
             R"([{"name":"cpus","type":"SCALAR","scalar":{"value":1},
      "role":"kafka","reservation":{"principal":"kafka"}}])")
      .value();
}

Resources Sum(const std::vector<sim::OldInstance>& instances) {
  Resources sum = OfAnotherFramework();
  for (const sim::OldInstance& each : instances) sum += each.Reserved();
  return sum;
}

std::vector<sim::OldInstance> AdoptedInstances() {
  std::vector<sim::OldInstance> instances = Instances();
  for (int i = 0; i < 4; ++i) {
    instances[i].label = "shop_db.instance-" + Uuid(i);
    instances[i].framework_id = "new";
  }
  return instances;
}

void AddFiles(const FileSystem::Node& node, const std::string& path,
              Tree& tree) {
  if (node.type != io::FileInfo::Type::kDirectory)
    tree[path] = node.content + node.target;
  for (const auto& [name, child] : node.children)
    AddFiles(*child, absl::StrCat(path, "/", name), tree);
}

class AgentMoveTest : public testing::Test {
 protected:
  AgentMoveTest() {
    sim::WriteMesosWorkDir(*files_, Sum(Instances()),
                           Resources::Form::kClassic);
    for (int i = 0; i < 4; ++i) known_.push_back(VolumeIdOf(i));
    const Ask marathon =
        [this](const http::Request& request) -> absl::StatusOr<json::Value> {
      if (request.method == "PUT" && !refusal_.ok()) return refusal_;
      changes_ += request.method != "GET" &&
                  !absl::EndsWith(request.target, "dryRun=true");
      return json::Parse(R"({"frameworkId":"new"})");
    };
    adopt_ = {.work_dir = Work(),
              .resources = WithoutOperations(Sum(Instances())),
              .marathon = marathon};
    return_ = {.work_dir = Work(),
               .old_marathon = std::bind_front(&AgentMoveTest::AskOld, this),
               .marathon = marathon};
  }

  absl::StatusOr<json::Value> AskOld(const http::Request& request) const {
    EXPECT_EQ(request.method, "GET");
    if (request.target == "/v2/info")
      return json::Parse(R"({"frameworkId":"old-marathon"})");
    if (request.target != "/v2/apps/shop/db/tasks")
      return absl::NotFoundError("no such route");
    return json::Parse(absl::StrCat(
        R"({"tasks":[{"localVolumes":[{"persistenceId":")",
        absl::StrJoin(known_, R"("}]},{"localVolumes":[{"persistenceId":")"),
        R"("}]}]})"));
  }

  absl::Status Move(bool forward, int64_t calls = INT64_MAX) {
    sim::ProcessDisk disk = sim::CommandDisk(*files_, calls);
    report_.clear();
    return forward ? AdoptAgent(disk, adopt_, report_)
                   : ReturnAgent(disk, return_, report_);
  }

  Tree FilesIn(const std::string& directory) const {
    Tree tree;
    if (const auto node = files_->Find(directory, true); node.ok())
      AddFiles(**node, "", tree);
    tree.erase(Work("/migration.lock"));
    return tree;
  }

  std::vector<Tree> Data() const {
    return {FilesIn(Work("/volumes")), FilesIn(Work("/relative")),
            FilesIn("/mnt")};
  }

  absl::Status AgentMayStart() {
    sim::ProcessDisk disk = sim::CommandDisk(*files_);
    return agent::CheckWorkDir(disk, Work());
  }

  // As the agent reads them.
  Resources Recovered() {
    sim::ProcessDisk disk = sim::CommandDisk(*files_);
    const auto machine = agent::Checkpoints(disk, Work()).RecoverMachine(true);
    if (!machine.ok() || !machine->resources) return {};
    return Resources::FromProto(machine->resources->resources()).value();
  }

  void Write(const std::string& path, const std::string& content = "") {
    sim::WriteFile(*files_, path, content);
  }

  void Remove(const std::string& path) {
    ASSERT_TRUE(sim::CommandDisk(*files_).RemoveTree(path).ok());
  }

  void Link(const std::string& path, const std::string& target) {
    ASSERT_TRUE(sim::CommandDisk(*files_).Symlink(target, path).ok());
  }

  void RunQuorate(const Resources& reserved = Sum(AdoptedInstances())) {
    Write(Work("/meta/address"), "10.0.0.1");
    Write(Work("/meta/lock"));
    Write(Work("/meta/resources/reservations"), EncodeReservations(reserved));
    Write(Work("/slaves/new/stdout"), "new");
    Write(Work("/provisioner/store/image"), "new");
  }

  void ExpectRefusal(bool forward, const std::string& text) {
    const Tree before = FilesIn("/");
    const int changes = changes_;
    const absl::Status status = Move(forward);
    EXPECT_TRUE(absl::StrContains(status.message(), text))
        << status << " lacks " << text;
    EXPECT_EQ(FilesIn("/"), before);
    EXPECT_EQ(changes_, changes);
  }

  // Finishes a move, loses power, and checks the result against `old`, the
  // files of the old agent's directories.
  void Finish(bool forward, std::vector<Tree> old) {
    const absl::Status status = Move(forward);
    ASSERT_TRUE(status.ok()) << status;
    // A return has nothing to do if the adoption has not begun.
    const bool is_unmoved =
        !report_.empty() && report_.back().ends_with("was never adopted");
    files_->LosePower(random_);
    const std::string suffix = forward ? ".mesos" : "";
    std::vector<Tree> now = OldFiles(suffix);
    if (!forward && !is_unmoved) {
      EXPECT_FALSE(now[0].contains("/slaves/latest"));
    }
    now[0].erase("/slaves/latest");
    old[0].erase("/slaves/latest");
    EXPECT_EQ(now, old);
    EXPECT_EQ(AgentMayStart().ok(), forward);
    EXPECT_EQ(Recovered(), forward ? Sum(AdoptedInstances()) : Resources());
  }

  std::vector<Tree> OldFiles(const std::string& suffix = "") const {
    return {FilesIn(Work("/meta" + suffix)), FilesIn(Work("/slaves" + suffix)),
            FilesIn(Work("/provisioner" + suffix))};
  }

  // Ends the move at each of its disk calls, with and without a power loss, and
  // goes on in each direction.
  void CrashEverywhere(bool forward, const std::vector<Tree>& old) {
    const std::unique_ptr<FileSystem> start = files_->Copy();
    const std::vector<Tree> data = Data();
    int calls = 0;
    for (bool finished = false; !finished; ++calls) {
      for (int variant = 0; variant < 8; ++variant) {
        SCOPED_TRACE(
            absl::StrCat("after ", calls, " calls, variant ", variant));
        files_ = start->Copy();
        finished = Move(forward, calls).ok();
        if (variant >= 2) files_->LosePower(random_);
        // An agent that could start must have all reservations.
        if (AgentMayStart().ok()) {
          ASSERT_EQ(Recovered(), Sum(AdoptedInstances()));
        }
        Finish(variant % 2 == 0, old);
        ASSERT_EQ(Data(), data);
        if (HasFailure()) return;
      }
    }
    EXPECT_GT(calls, 30);
    files_ = start->Copy();
    Finish(forward, old);
  }

  std::unique_ptr<FileSystem> files_ = std::make_unique<FileSystem>();
  io::SeededRandom random_{1};
  AdoptAgentOptions adopt_;
  ReturnAgentOptions return_;
  Report report_;
  absl::Status refusal_;            // Of the new Marathon.
  int changes_ = 0;                 // In the new Marathon.
  std::vector<std::string> known_;  // To the old Marathon.
};

TEST_F(AgentMoveTest, ACrashAtAnyCallOfAMoveAReturnOrASecondMoveLosesNothing) {
  const std::vector<Tree> old = OldFiles();
  ASSERT_EQ(Data()[2].size(), 2);
  for (int round = 0; round < 2 && !HasFailure(); ++round) {
    CrashEverywhere(/*forward=*/true, old);
    RunQuorate();
    CrashEverywhere(/*forward=*/false, old);
  }
  EXPECT_EQ(FilesIn(Work("/slaves.quorate.2")), (Tree{{"/new/stdout", "new"}}));
}

TEST_F(AgentMoveTest, ReadsTheRefinedFormAndAnAgentWithoutReservations) {
  sim::WriteMesosWorkDir(*files_, Sum(Instances()), Resources::Form::kRefined);
  Finish(/*forward=*/true, OldFiles());
  Finish(/*forward=*/false, OldFiles(".mesos"));
  Remove(Work("/meta/resources"));
  EXPECT_TRUE(absl::StrContains(AgentMayStart().message(), "adopt-agent"));
  adopt_.marathon = nullptr;
  EXPECT_TRUE(Move(true).ok());
  EXPECT_TRUE(AgentMayStart().ok() && Recovered().empty());
}

TEST_F(AgentMoveTest, AnOldAgentThatStartsAfterTheAdoptionIsSetAside) {
  const std::vector<Tree> old = OldFiles();
  ASSERT_TRUE(Move(true).ok());
  Write(Work("/meta/slaves/S1/slave.info"),
        old[0].at("/slaves/old-S0/slave.info"));
  EXPECT_FALSE(AgentMayStart().ok());
  Finish(/*forward=*/true, old);
}

TEST_F(AgentMoveTest, ADryRunChangesNothing) {
  for (const bool forward : {true, false}) {
    adopt_.dry_run = return_.dry_run = true;
    const uint64_t writes = files_->changes();
    const Tree before = FilesIn("/");
    changes_ = 0;
    EXPECT_TRUE(Move(forward).ok());
    EXPECT_TRUE(changes_ == 0 && files_->changes() == writes &&
                FilesIn("/") == before);
    adopt_.dry_run = return_.dry_run = false;
    EXPECT_TRUE(Move(forward).ok());
    EXPECT_NE(FilesIn("/"), before);
  }
}

TEST_F(AgentMoveTest, RefusesWhileTheDirectoryIsInUse) {
  const std::string sandbox = absl::StrCat(Work("/slaves"), sim::kOldSandbox);
  Write("/proc/7/comm", "mesos-slave\n");
  Write("/proc/6/comm", "mesos-slave\n");  // A zombie.
  Write("/proc/7/cmdline", "mesos-slave");
  ExpectRefusal(true, "an agent still runs as process 7");
  Write("/proc/7/cmdline",
        std::string("mesos-slave") + '\0' + "--work_dir=" + Work("/"));
  ExpectRefusal(true, "an agent still runs as process 7");
  Write("/proc/7/cmdline",
        std::string("mesos-slave") + '\0' + "--work_dir=/mnt");
  for (const std::string& directory :
       {sandbox, std::string("/mnt/whole/tables")}) {
    Link("/proc/7/cwd", directory);
    ExpectRefusal(true, "process 7 (mesos-slave) still uses");
  }
  Link("/proc/7/cwd", "/mnt/wholesale");
  Write("/proc/8/ns/other");
  Link("/proc/8/ns/mnt", "mnt:[2]");
  Write("/proc/8/mountinfo", "2 1 8:1 " + sandbox + " /mnt/mesos/sandbox rw");
  ExpectRefusal(true, "process 8");
  Remove("/proc/8");
  Write("/proc/self/mountinfo", "2 1 8:1 /v " + sandbox + "/my\\040data rw");
  ExpectRefusal(true, "/my data is still mounted");
  Write("/proc/self/mountinfo");
  ASSERT_TRUE(Move(true).ok());
  RunQuorate();
  const auto lock = sim::CommandDisk(*files_).Lock(Work("/meta/lock"));
  ExpectRefusal(false, "an agent still runs in");
}

TEST_F(AgentMoveTest, AnAgentThatWasNeverAdoptedReturnsUnchanged) {
  const std::vector<Tree> before = OldFiles();
  EXPECT_TRUE(Move(false).ok());
  EXPECT_EQ(OldFiles(), before);
  Write(Work("/meta/address"));  // Only Quorate's agent has this file.
  ExpectRefusal(false, "was not adopted");
}

TEST_F(AgentMoveTest, RefusesWhatItCannotCarryOver) {
  const std::string info = Work("/meta/resources/resources.info");
  Write(Work("/meta/resources/resources.target"));
  ExpectRefusal(true, "resources.target is an unfinished change");
  Remove(Work("/meta/resources/resources.target"));
  const std::string records = FilesIn(info).at("");
  for (const std::string& damaged :
       {records.substr(0, records.size() - 1), records + "x",
        records + std::string(8, '\0'), records + std::string(8, '\xff')}) {
    Write(info, damaged);
    ExpectRefusal(true, "resources.info: it is damaged or truncated");
  }
  Write(info, records);
  refusal_ = absl::NotFoundError("no such app");
  ExpectRefusal(true, "--allow_unused_volumes");
  adopt_.resources =
      Resources::ParseText("cpus:8;mem:999;disk:999;ports:[31000-32000]")
          .value();
  ExpectRefusal(true, "with its PATH and MOUNT disks");
  Remove("/mnt/path");
  ExpectRefusal(true, VolumeIdOf(1) + " is missing");
}

TEST_F(AgentMoveTest, MovesTheInstancesOfOneMarathonOnly) {
  std::vector<sim::OldInstance> before = Instances();
  std::vector<sim::OldInstance> after = AdoptedInstances();
  before[1].framework_id = "other";
  after[1] = before[1];
  sim::WriteMesosWorkDir(*files_, Sum(before), Resources::Form::kClassic);
  ExpectRefusal(true, "--from_framework_id");
  adopt_.from_framework_id = "mistyped";
  ExpectRefusal(true, "belong to old-marathon, other, not to mistyped");
  adopt_.from_framework_id = sim::kOldFrameworkId;
  ASSERT_TRUE(Move(true).ok());
  EXPECT_EQ(Recovered(), Sum(after));
}

TEST_F(AgentMoveTest, AReturnNeverHandsDataToAClusterThatWouldDestroyIt) {
  ASSERT_TRUE(Move(true).ok());
  return_.accept_changes = true;
  known_.erase(known_.begin());
  ExpectRefusal(false, "would destroy them: " + VolumeIdOf(0) + ".");

  // Quorate's agent has lost its reservations, but not the data.
  RunQuorate(Resources());
  ExpectRefusal(false, "would destroy them: " + VolumeIdOf(0) + ".");

  // The forgotten one is wiped, and another volume takes the MOUNT disk.
  Remove(Work("/volumes/roles/db/" + VolumeIdOf(0)));
  std::vector<sim::OldInstance> now = AdoptedInstances();
  now.erase(now.begin());
  now.back().volume_id = "other#data#" + Uuid(9);
  RunQuorate(Sum(now));
  ExpectRefusal(false, "would take for " + VolumeIdOf(3));

  now.back().source = "";
  RunQuorate(Sum(now));
  return_.accept_changes = false;
  ExpectRefusal(false, "--accept_changes");
  const std::string report = absl::StrJoin(report_, "\n");
  EXPECT_TRUE(absl::StrContains(report, Uuid(9) + " was created"));
  EXPECT_TRUE(absl::StrContains(report, VolumeIdOf(0) + " was destroyed"));
  return_.accept_changes = true;
  return_.marathon = [](const http::Request&) {
    return absl::UnavailableError("down");
  };
  EXPECT_TRUE(Move(false).ok());
  EXPECT_TRUE(absl::StrContains(report_.back(), "has not been told: down"));
  EXPECT_TRUE(
      files_->Find(Work("/volumes/roles/db/" + VolumeIdOf(0)), true).ok());
}

TEST_F(AgentMoveTest, InstalledAgentsOfOtherDirectoriesAreNoObstacle) {
  Write("/proc/6/comm", "mesos-agent\n");
  Write("/proc/6/cmdline",
        std::string("mesos-agent") + '\0' + "--config_dir=-/etc/mesos-agent");
  Write("/proc/7/comm", "mesos-slave\n");
  Write("/proc/7/cmdline", "mesos-slave");
  Write("/proc/7/environ", "MESOS_WORK_DIR=" + Work("/"));
  ExpectRefusal(true, "an agent still runs as process 7");
  Write("/proc/7/environ", "MESOS_WORK_DIR=/mnt");
  EXPECT_TRUE(Move(true).ok());
}

TEST_F(AgentMoveTest, APrecheckFindsRefusalsWhileTheAgentRuns) {
  Write("/proc/7/comm", "mesos-slave\n");
  Write("/proc/7/cmdline", "mesos-slave");
  adopt_.dry_run = adopt_.precheck = true;
  EXPECT_TRUE(Move(true).ok());
  Write(Work("/slaves.mesos/stale"));
  ExpectRefusal(true, "left from an earlier move");
  Remove(Work("/slaves.mesos"));
  Remove("/proc/7");
  adopt_.dry_run = adopt_.precheck = false;
  ASSERT_TRUE(Move(true).ok());
  RunQuorate();
  const auto lock = sim::CommandDisk(*files_).Lock(Work("/meta/lock"));
  return_.dry_run = return_.precheck = true;
  EXPECT_TRUE(Move(false).ok());
  known_.pop_back();
  ExpectRefusal(false, "would destroy them");
}

}  // namespace
}  // namespace quorate::migration

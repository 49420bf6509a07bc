// What an agent finds of its checkpoints when some of them are damaged.

#include "core/agent/checkpoint/checkpoint.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/checkpoint/journal.h"
#include "core/agent/checkpoint/store.h"
#include "core/protocol/work_dir/ids.h"
#include "core/protocol/work_dir/records.h"
#include "io/status_macros.h"
#include "sim/world/file_system.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/process_disk.h"
#include "sim/world/world.h"

namespace quorate::agent {
namespace {

constexpr char kRuns[] = "/work/meta/slaves/S0/runs";
constexpr char kLog[] = "/work/meta/slaves/S0/runs/journal";
constexpr char kFrameworks[] = "/work/meta/slaves/S0/frameworks";

class Idle final : public sim::Program {};

class CheckpointTest : public testing::Test {
 protected:
  CheckpointTest()
      : world_(1),
        network_(world_, sim::NetworkOptions{}),
        host_(world_, network_, "agent", "10.0.0.1"),
        process_(host_.Start(
            "agent",
            [](io::Environment&) { return std::make_unique<Idle>(); })),
        disk_(process_.disk()) {}

  // An agent with one task and three records of it. The first error.
  absl::Status WriteTo(io::Disk& disk) {
    Checkpoints checkpoints(disk, "/work");
    AgentRecord agent;
    agent.mutable_info()->set_hostname("host");
    agent.mutable_info()->mutable_id()->set_value("S0");
    agent.set_cluster_id("cluster");
    wire::LeaderTerm term;
    term.set_epoch(7);
    absl::Status status = checkpoints.Lock();
    if (status.ok()) status = checkpoints.WriteBootId("boot");
    if (status.ok()) status = checkpoints.WriteTerm("S0", term);
    if (status.ok()) status = checkpoints.WriteAgent(agent);
    if (status.ok()) status = Begin(checkpoints, run_);
    for (const char* uuid : {"first", "second", "third"}) {
      if (!status.ok()) break;
      status = checkpoints.Append(run_, EncodeRecord(Acknowledged(uuid)));
    }
    return status;
  }
  static absl::Status Begin(Checkpoints& checkpoints, const agent::Run& run) {
    mesos::v1::FrameworkInfo framework;
    framework.set_user("root");
    framework.set_name("framework");
    framework.mutable_id()->set_value(run.framework_id);
    RETURN_IF_ERROR(checkpoints.WriteFramework(run, EncodeRecord(framework)));
    RunRecord record = WithTask("t");
    mesos::v1::ExecutorInfo& info = *record.mutable_executor()->mutable_info();
    info.mutable_executor_id()->set_value(run.executor_id);
    info.mutable_framework_id()->set_value(run.framework_id);
    record.mutable_executor()->set_generated(true);
    return checkpoints.BeginRun(run, EncodeRecord(record));
  }
  static RunRecord WithTask(const std::string& id) {
    RunRecord record;
    record.mutable_task()->set_name(id);
    record.mutable_task()->mutable_task_id()->set_value(id);
    record.mutable_task()->mutable_agent_id()->set_value("S0");
    return record;
  }
  // Enough to look for what its log need not keep.
  static RunRecord LargeTask() {
    RunRecord record = WithTask("large");
    record.mutable_task()->set_data(std::string(2 << 20, 'x'));
    return record;
  }
  // An update of task "t", with the uuid "<state>".
  static RunRecord Updated(mesos::v1::TaskState state) {
    RunRecord record;
    record.set_task_id("t");
    wire::StatusUpdate& update = *record.mutable_update()->mutable_update();
    update.mutable_framework_id()->set_value("f");
    update.mutable_status()->mutable_task_id()->set_value("t");
    update.mutable_status()->set_state(state);
    update.mutable_status()->set_uuid(TaskState_Name(state));
    return record;
  }
  static RunRecord Acknowledged(const std::string& uuid) {
    RunRecord record;
    record.set_task_id("t");
    record.mutable_update()->set_acknowledged_uuid(uuid);
    return record;
  }
  // The bytes that appending the record adds to the journal.
  static std::string InJournal(const RunRecord& record, uint32_t version = 1) {
    JournalRecord outer;
    outer.set_version(version);
    outer.add_changes()->set_container_id("c");
    outer.mutable_changes(0)->set_payload(record.SerializeAsString());
    return FrameRecord(outer.SerializeAsString());
  }
  void WriteAll() { ASSERT_TRUE(WriteTo(disk_).ok()); }
  void Append(const RunRecord& record) {
    ASSERT_TRUE(
        Checkpoints(disk_, "/work").Append(run_, EncodeRecord(record)).ok());
  }
  void Append(const std::string& uuid) { Append(Acknowledged(uuid)); }

  absl::StatusOr<std::optional<RecoveredAgent>> Recover(bool strict) {
    return Checkpoints(disk_, "/work").Recover(strict);
  }
  // UUIDs of the task's records.
  std::vector<std::string> Updates(const RecoveredAgent& agent) {
    std::vector<std::string> uuids;
    for (const RecoveredUpdate& update :
         agent.frameworks.at(0).executors.at(0).tasks.at("t").updates) {
      uuids.push_back(update.acknowledged_uuid);
    }
    return uuids;
  }
  // The disk as the next process sees it.
  io::Disk& LosePower() {
    host_.LosePower();
    host_.Boot();
    return host_
        .Start("agent",
               [](io::Environment&) { return std::make_unique<Idle>(); })
        .disk();
  }
  void Overwrite(const std::string& path, const std::string& content) {
    auto file = disk_.Open(path, io::Disk::Mode::kCreateEmpty);
    ASSERT_TRUE(file.ok());
    ASSERT_TRUE((*file)->Append(content).ok());
  }

  const agent::Run run_ = {"S0", "f", "e", "c"};
  sim::World world_;
  sim::Network network_;
  sim::Host host_;
  sim::Process& process_;
  io::Disk& disk_;
};

using Uuids = std::vector<std::string>;

TEST_F(CheckpointTest, ANewDirectoryHoldsNothing) {
  const auto recovered = Recover(true);
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  EXPECT_FALSE(recovered->has_value());
}

TEST_F(CheckpointTest, FindsWhatWasWritten) {
  WriteAll();
  const auto recovered = Recover(true);
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  ASSERT_TRUE(recovered->has_value());
  const RecoveredAgent& agent = **recovered;
  EXPECT_EQ(agent.boot_id, "boot");
  EXPECT_EQ(agent.record.cluster_id(), "cluster");
  EXPECT_EQ(agent.term->epoch(), 7u);
  EXPECT_EQ(agent.frameworks.at(0).executors.at(0).container_id, "c");
  EXPECT_EQ(Updates(agent), (Uuids{"first", "second", "third"}));
}

// A sync fails, and the agent ends. The next one sees what the page cache
// shows, and relies on it: from then on no loss of power takes it away.
TEST_F(CheckpointTest, WhatIsFoundIsDurable) {
  WriteAll();
  Checkpoints checkpoints(disk_, "/work");
  ASSERT_TRUE(
      checkpoints.Append(run_, EncodeRecord(Acknowledged("fourth"))).ok());
  host_.files().failing_syncs = 1;
  ASSERT_FALSE(
      checkpoints.Append(run_, EncodeRecord(Acknowledged("fifth"))).ok());
  const auto recovered = Recover(true);
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  const Uuids found = Updates(**recovered);
  EXPECT_EQ(found, (Uuids{"first", "second", "third", "fourth", "fifth"}));
  const auto again = Checkpoints(LosePower(), "/work").Recover(true);
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(Updates(**again), found);
}

TEST_F(CheckpointTest, ARunThatIsOverIsNotFound) {
  WriteAll();
  ASSERT_TRUE(Checkpoints(disk_, "/work").EndRun(run_).ok());
  io::Disk& after = LosePower();
  EXPECT_TRUE(Checkpoints(after, "/work").EndRun(run_).ok());
  const auto recovered = Checkpoints(after, "/work").Recover(true);
  ASSERT_TRUE(recovered.ok());
  EXPECT_TRUE((*recovered)->frameworks.empty());
  EXPECT_EQ(*after.List(kRuns), std::vector<std::string>{"journal"});
  EXPECT_TRUE(after.List(kFrameworks)->empty());
}

TEST_F(CheckpointTest, TasksOfAnEarlierVersionAreNotForgotten) {
  WriteAll();
  const std::string path = absl::StrCat(kFrameworks, "/f/executors");
  ASSERT_TRUE(disk_.MakeDirectories(path + "/e/runs/c").ok());
  for (const bool strict : {true, false}) {
    const absl::Status refused = Recover(strict).status();
    EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
    EXPECT_TRUE(absl::StrContains(refused.message(), path)) << refused;
  }
  ASSERT_TRUE(Checkpoints(disk_, "/work").Forget().ok());
  EXPECT_TRUE(Recover(true).ok());
}

// A process died while it began a run.
TEST_F(CheckpointTest, ARunThatHasHardlyBegunIsNotFound) {
  WriteAll();
  Overwrite(absl::StrCat(kRuns, "/d.tmp"), "half a rec");
  const auto recovered = Recover(true);
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  EXPECT_EQ((*recovered)->frameworks.at(0).executors.size(), 1u);
  EXPECT_EQ(*disk_.List(kRuns), std::vector<std::string>{"journal"});
}

TEST_F(CheckpointTest, ATaskMayHaveTheIdOfOneThatIsOver) {
  WriteAll();
  Append(WithTask("t"));
  EXPECT_TRUE(Updates(**Recover(true)).empty());
  Append("new");
  EXPECT_EQ(Updates(**Recover(true)), Uuids{"new"});
}

// An executor runs one task after the other, without an end.
TEST_F(CheckpointTest, ALogKeepsWhatIsNotOver) {
  WriteAll();
  Checkpoints checkpoints(disk_, "/work");
  RunRecord live = WithTask("live");
  live.mutable_task()->set_data(std::string(100 << 10, 'x'));
  ASSERT_TRUE(checkpoints.Append(run_, EncodeRecord(live)).ok());
  uint64_t longest = 0;
  for (int i = 0; i < 50; ++i) {
    RunRecord next = WithTask("t");
    next.mutable_task()->set_data(std::string(100 << 10, 'x'));
    for (const RunRecord& record :
         {next, Updated(mesos::v1::TASK_RUNNING),
          Updated(mesos::v1::TASK_FINISHED), Acknowledged("TASK_RUNNING")}) {
      ASSERT_TRUE(checkpoints.Append(run_, EncodeRecord(record)).ok());
    }
    longest = std::max(longest, disk_.Stat(kLog)->size);
    if (i == 49) break;
    const RunRecord end = Acknowledged("TASK_FINISHED");
    ASSERT_TRUE(checkpoints.Append(run_, EncodeRecord(end)).ok());
  }
  EXPECT_LT(longest, uint64_t{2} << 20);
  const auto recovered = Recover(true);
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  const RecoveredExecutor& run = (*recovered)->frameworks[0].executors[0];
  EXPECT_EQ(run.record.info().executor_id().value(), "e");
  EXPECT_EQ(run.tasks.size(), 2u);
  EXPECT_EQ(run.tasks.at("live").info.data().size(), size_t{100 << 10});
  EXPECT_EQ(run.tasks.at("t").updates.size(), 3u);
}

// A task runs for years, and says how it is every minute.
TEST_F(CheckpointTest, ALogKeepsTheLatestUpdatesOfATask) {
  constexpr int kUpdates = 600;
  WriteAll();
  Append(WithTask("t"));
  Checkpoints checkpoints(disk_, "/work");
  uint64_t longest = 0;
  for (int i = 0; i < kUpdates; ++i) {
    RunRecord update = Updated(mesos::v1::TASK_RUNNING);
    mesos::v1::TaskStatus& status =
        *update.mutable_update()->mutable_update()->mutable_status();
    status.set_uuid(absl::StrCat(i));
    status.set_data(std::string(10 << 10, 'x'));
    ASSERT_TRUE(checkpoints.Append(run_, EncodeRecord(update)).ok());
    longest = std::max(longest, disk_.Stat(kLog)->size);
    if (i + 1 == kUpdates) break;
    ASSERT_TRUE(
        checkpoints.Append(run_, EncodeRecord(Acknowledged(absl::StrCat(i))))
            .ok());
  }
  EXPECT_LT(longest, uint64_t{3} << 20);
  const auto recovered = Recover(true);
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  const std::vector<RecoveredUpdate>& updates =
      (*recovered)->frameworks[0].executors[0].tasks.at("t").updates;
  ASSERT_GT(updates.size(), 200u);
  EXPECT_EQ(updates.back().status->uuid(), absl::StrCat(kUpdates - 1));
  // Each acknowledgement still follows its update.
  for (size_t i = 0; i + 1 < updates.size(); i += 2) {
    EXPECT_EQ(updates[i].status->uuid(), updates[i + 1].acknowledged_uuid);
  }
}

TEST_F(CheckpointTest, ForgetsItsIdentity) {
  WriteAll();
  ASSERT_TRUE(Checkpoints(disk_, "/work").Forget().ok());
  const auto recovered = Recover(true);
  ASSERT_TRUE(recovered.ok());
  EXPECT_FALSE(recovered->has_value());
}

// However much of the last record is there, and whatever the sectors behind
// hold, the ones before it are found and new ones follow them.
TEST_F(CheckpointTest, ATornLastRecordIsCutOff) {
  WriteAll();
  const std::string whole = *disk_.ReadFile(kLog);
  const size_t third = whole.size() - InJournal(Acknowledged("third")).size();
  for (size_t size = third; size < whole.size(); ++size) {
    for (const size_t zeros : {0, 1, 8, 100}) {
      SCOPED_TRACE(testing::Message() << size << " bytes, " << zeros);
      Overwrite(kLog, whole.substr(0, size) + std::string(zeros, '\0'));
      const auto recovered = Recover(true);
      ASSERT_TRUE(recovered.ok()) << recovered.status();
      EXPECT_EQ(Updates(**recovered), (Uuids{"first", "second"}));
      Append("next");
      EXPECT_EQ(Updates(**Recover(true)), (Uuids{"first", "second", "next"}));
    }
  }
}

// Also where it hides how long a record is, or where the next one begins.
TEST_F(CheckpointTest, DamageBeforeAnIntactRecordIsNoTornRecord) {
  constexpr size_t kSector = 512;
  WriteAll();
  for (int i = 0; i < 10; ++i) Append(std::string(100, 'x'));
  Append("last");
  const std::string whole = *disk_.ReadFile(kLog);
  const size_t last = whole.size() - InJournal(Acknowledged("last")).size();
  const auto expect_refused = [this](const std::string& damaged) {
    Overwrite(kLog, damaged);
    EXPECT_TRUE(absl::IsDataLoss(Recover(true).status()));
    EXPECT_EQ(*disk_.ReadFile(kLog), damaged);
  };
  for (size_t at = 0; at + kSector <= last; ++at) {
    SCOPED_TRACE(testing::Message() << "zeros from " << at);
    std::string damaged = whole;
    expect_refused(damaged.replace(at, kSector, kSector, '\0'));
  }
  const size_t second = whole.find(InJournal(Acknowledged("second")));
  for (size_t bit = 0; bit < 32; ++bit) {
    SCOPED_TRACE(testing::Message() << "length, bit " << bit);
    std::string damaged = whole;
    damaged[second + bit / 8] ^= static_cast<char>(1 << (bit % 8));
    expect_refused(damaged);
  }
}

TEST_F(CheckpointTest, OtherDamageIsRefusedOrGivenUp) {
  // In the first record, without which there is no run, and in an update.
  for (const bool whole : {true, false}) {
    WriteAll();
    std::string damaged = *disk_.ReadFile(kLog);
    const size_t at = whole ? 10 : damaged.find("first");
    damaged[at] ^= 1;
    Overwrite(kLog, damaged);
    auto recovered = Recover(true);
    EXPECT_TRUE(absl::IsDataLoss(recovered.status()));
    EXPECT_TRUE(absl::StrContains(recovered.status().message(), kLog));
    EXPECT_TRUE(absl::StrContains(recovered.status().message(), "--no-strict"));

    recovered = Recover(false);
    ASSERT_TRUE(recovered.ok());
    EXPECT_EQ((*recovered)->errors.size(), 1u);
    EXPECT_TRUE(Recover(true).ok()) << "the damage is still there";
    if (whole) {
      EXPECT_TRUE((*recovered)->frameworks.empty());
    } else {
      EXPECT_EQ(Updates(**recovered), (Uuids{"second", "third"}));
    }
  }
}

TEST_F(CheckpointTest, RecordsAfterDamageThatWasGivenUpAreFound) {
  WriteAll();
  wire::LeaderTerm term;
  term.set_cluster_id("x");
  Overwrite(kLog, *disk_.ReadFile(kLog) + EncodeRecord(term));
  EXPECT_TRUE(absl::IsDataLoss(Recover(true).status()));
  ASSERT_TRUE(Recover(false).ok());
  Append("next");
  const auto recovered = Recover(true);
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  EXPECT_EQ(Updates(**recovered), (Uuids{"first", "second", "third", "next"}));
}

TEST_F(CheckpointTest, ARunHasAtLeastItsFirstRecord) {
  WriteAll();
  Overwrite(kLog, "");
  EXPECT_TRUE(absl::IsDataLoss(Recover(true).status()));
}

TEST_F(CheckpointTest, ARunHasAFramework) {
  WriteAll();
  ASSERT_TRUE(
      disk_.Remove(absl::StrCat(kFrameworks, "/f/framework.info")).ok());
  EXPECT_TRUE(absl::IsDataLoss(Recover(true).status()));
  const auto recovered = Recover(false);
  ASSERT_TRUE(recovered.ok());
  EXPECT_EQ((*recovered)->errors.size(), 1u);
  EXPECT_TRUE((*recovered)->frameworks.empty());
  EXPECT_TRUE(Recover(true).ok()) << "the damage is still there";
}

// Both were durable before the link to them was made. Without the first one it
// would begin as a new agent, and end the tasks; without the second one it
// would accept a master that was deposed.
TEST_F(CheckpointTest, AnAgentNeedsItsRecordAndItsTerm) {
  for (const std::string name : {"slave.info", "reign"}) {
    WriteAll();
    const std::string path = absl::StrCat("/work/meta/slaves/S0/", name);
    ASSERT_TRUE(disk_.Remove(path).ok());
    const absl::Status refused = Recover(true).status();
    EXPECT_TRUE(absl::IsDataLoss(refused)) << path << ": " << refused;
    EXPECT_TRUE(absl::StrContains(refused.message(), path)) << refused;
    const auto given_up = Recover(false);
    ASSERT_TRUE(given_up.ok()) << given_up.status();
    EXPECT_EQ(given_up->has_value(), name == "reign");
  }
}

// One call fails, and all before it succeed.
struct FailingDisk {
  FailingDisk(
      sim::FileSystem& files, uint64_t call,
      const absl::Status& error = absl::UnavailableError("input/output error"))
      : fails(call),
        disk(
            files,
            [this, error](io::Duration) {
              return ++calls == fails ? error : absl::OkStatus();
            },
            [] { return io::WallTime(); }) {}

  uint64_t calls = 0;
  const uint64_t fails;
  sim::ProcessDisk disk;
};

// A recovery that went on would mistake unreadable data for absent data.
TEST_F(CheckpointTest, NoCallOfARecoveryMayFail) {
  WriteAll();
  const agent::Run over = {"S0", "over", "e", "over"};
  uint64_t call = 0;
  for (bool failed = true; failed;) {
    ASSERT_TRUE(Recover(true).ok());
    // The recovery has to remove these, and to cut off the last record.
    Checkpoints checkpoints(disk_, "/work");
    ASSERT_TRUE(Begin(checkpoints, over).ok());
    ASSERT_TRUE(checkpoints.EndRun(over).ok());
    Overwrite(absl::StrCat(kRuns, "/d.tmp"), "half a rec");
    Append("torn");
    const std::string whole = *disk_.ReadFile(kLog);
    Overwrite(kLog, whole.substr(0, whole.size() - 1));
    FailingDisk failing(host_.files(), ++call);
    const auto recovered = Checkpoints(failing.disk, "/work").Recover(true);
    failed = failing.calls >= call;
    EXPECT_EQ(recovered.ok(), !failed) << "call " << call;
  }
  EXPECT_GT(call, 20u);
}

// A power loss at any call leaves the released layout or the journal.
TEST_F(CheckpointTest, LogsInFilesOfTheirOwnMoveIntoTheJournal) {
  WriteAll();
  const std::string log = DecodeJournal(*disk_.ReadFile(kLog))->logs.at("c");
  io::Disk* disk = &disk_;
  uint64_t call = 0;
  for (bool failed = true; failed;) {
    ASSERT_TRUE(disk->Remove(kLog).ok());
    ASSERT_TRUE(
        disk->WriteFileDurably(Paths("/work").MetaRuns(run_.agent_id) + "/c",
                               log + "torn")
            .ok());
    {
      FailingDisk failing(host_.files(), ++call);
      failed = !Checkpoints(failing.disk, "/work").Recover(true).ok();
      EXPECT_EQ(failed, failing.calls >= call) << "call " << call;
    }
    disk = &LosePower();
    const auto recovered = Checkpoints(*disk, "/work").Recover(true);
    ASSERT_TRUE(recovered.ok()) << recovered.status();
    EXPECT_EQ(Updates(**recovered), (Uuids{"first", "second", "third"}));
    EXPECT_EQ(*disk->List(kRuns), std::vector<std::string>{"journal"});
  }
  EXPECT_GT(call, 20u);
}

TEST_F(CheckpointTest, AJournalOfALaterVersionIsLeftAlone) {
  WriteAll();
  const std::string later = InJournal(Acknowledged("x"), /*version=*/2);
  Overwrite(kLog, later);
  EXPECT_TRUE(absl::IsFailedPrecondition(Recover(false).status()));
  EXPECT_EQ(*disk_.ReadFile(kLog), later);
}

// Each record of the journal is one sync.
TEST_F(CheckpointTest, ConcurrentLaunchesShareASyncAndFinishInOrder) {
  WriteAll();
  const size_t before = IntactPayloads(*disk_.ReadFile(kLog)).size();
  Store store(process_, "/work");
  size_t done = 0;
  for (size_t i = 0; i < 100; ++i) {
    const agent::Run run = {"S0", "f", absl::StrCat(i), absl::StrCat(i)};
    store.Write([run](Checkpoints& files) { return Begin(files, run); },
                [&done, i] { EXPECT_EQ(done++, i); });
  }
  ASSERT_TRUE(
      world_.RunUntil([&] { return done == 100; }, std::chrono::hours(1)));
  EXPECT_EQ(IntactPayloads(*disk_.ReadFile(kLog)).size(), before + 2);
}

// Recovery would take a run without its framework for damage.
TEST_F(CheckpointTest, ABatchEndsARunBeforeItForgetsTheFramework) {
  WriteAll();
  Checkpoints checkpoints(disk_, "/work");
  checkpoints.BeginBatch();
  ASSERT_TRUE(checkpoints.EndRun(run_).ok());
  ASSERT_TRUE(checkpoints.ForgetFramework("S0", "f").ok());
  const auto recovered = Recover(true);
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  EXPECT_TRUE((*recovered)->frameworks.empty());
}

// The caller of ForgetFramework tolerates its failure.
TEST_F(CheckpointTest, AFailedSyncInsideABatchFailsTheBatch) {
  WriteAll();
  Checkpoints checkpoints(disk_, "/work");
  checkpoints.BeginBatch();
  ASSERT_TRUE(checkpoints.EndRun(run_).ok());
  host_.files().failing_syncs = 1;
  EXPECT_FALSE(checkpoints.ForgetFramework("S0", "f").ok());
  EXPECT_FALSE(checkpoints.EndBatch().ok());
}

TEST_F(CheckpointTest, TheJournalDropsRunsThatHaveEnded) {
  WriteAll();
  Checkpoints checkpoints(disk_, "/work");
  for (int i = 0; i < 10; ++i) {
    const agent::Run run = {"S0", "f", "other", absl::StrCat(i)};
    ASSERT_TRUE(Begin(checkpoints, run).ok());
    ASSERT_TRUE(checkpoints.Append(run, EncodeRecord(LargeTask())).ok());
    ASSERT_TRUE(checkpoints.EndRun(run).ok());
  }
  EXPECT_LT(disk_.Stat(kLog)->size, uint64_t{5} << 20);
  EXPECT_EQ(Updates(**Recover(true)), (Uuids{"first", "second", "third"}));
}

// Runs that are given up must not return at the next start.
TEST_F(CheckpointTest, NoCallMayFailThatGivesARunUp) {
  uint64_t call = 0;
  for (bool failed = true; failed;) {
    WriteAll();
    ASSERT_TRUE(
        disk_.Remove(absl::StrCat(kFrameworks, "/f/framework.info")).ok());
    FailingDisk failing(host_.files(), ++call);
    const auto recovered = Checkpoints(failing.disk, "/work").Recover(false);
    failed = failing.calls >= call;
    EXPECT_EQ(recovered.ok(), !failed) << "call " << call;
  }
  EXPECT_GT(call, 15u);
  EXPECT_TRUE(Recover(true).ok());
}

// A write that reports success is on the disk.
TEST_F(CheckpointTest, NoCallOfAWriteMayFail) {
  uint64_t call = 0;
  for (bool failed = true; failed;) {
    sim::FileSystem files;
    FailingDisk failing(files, ++call);
    const absl::Status written = WriteTo(failing.disk);
    failed = failing.calls >= call;
    EXPECT_EQ(written.ok(), !failed) << "call " << call;
  }
  EXPECT_GT(call, 40u);
  for (const uint64_t either : {1, 2}) {
    WriteAll();
    FailingDisk forgets(host_.files(), either);
    EXPECT_FALSE(Checkpoints(forgets.disk, "/work").Forget().ok());
    FailingDisk ends(host_.files(), either);
    EXPECT_FALSE(Checkpoints(ends.disk, "/work").EndRun(run_).ok());
  }
  // Nothing to forget is no failure.
  EXPECT_TRUE(Checkpoints(disk_, "/work").Forget().ok());
}

TEST_F(CheckpointTest, NoCallMayFailThatShortensALog) {
  // There is no space for the short one, or there is.
  for (const bool full : {true, false}) {
    uint64_t call = 0;
    for (bool failed = true; failed;) {
      host_.files().capacity = 0;
      WriteAll();
      if (full) host_.files().capacity = host_.files().used() + (3 << 20);
      FailingDisk failing(host_.files(), ++call);
      const absl::Status written = Checkpoints(failing.disk, "/work")
                                       .Append(run_, EncodeRecord(LargeTask()));
      failed = failing.calls >= call;
      EXPECT_EQ(written.ok(), !failed) << "call " << call;
    }
    EXPECT_GT(call, 9u);
  }
}

// Its last record was synced, and is not what it was when it is read again.
TEST_F(CheckpointTest, ADamagedLogIsNotShortened) {
  WriteAll();
  sim::ProcessDisk disk(
      host_.files(),
      [&](io::Duration) {
        if (disk_.Stat(kLog)->size > (2 << 20)) {
          auto log = disk_.Open(kLog, io::Disk::Mode::kReadWrite);
          EXPECT_TRUE((*log)->WriteAt(*(*log)->Size() - 1, "!").ok());
        }
        return absl::OkStatus();
      },
      [] { return io::WallTime(); });
  EXPECT_TRUE(absl::IsDataLoss(
      Checkpoints(disk, "/work").Append(run_, EncodeRecord(LargeTask()))));
}

TEST_F(CheckpointTest, AFullDiskLeavesALogLong) {
  WriteAll();
  host_.files().capacity = host_.files().used() + (3 << 20);
  Checkpoints checkpoints(disk_, "/work");
  ASSERT_TRUE(checkpoints.Append(run_, EncodeRecord(LargeTask())).ok());
  EXPECT_EQ(*disk_.List(kRuns), std::vector<std::string>{"journal"});
  ASSERT_TRUE(checkpoints.Append(run_, EncodeRecord(WithTask("next"))).ok());
  const auto recovered = Checkpoints(LosePower(), "/work").Recover(true);
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  EXPECT_EQ((*recovered)->frameworks[0].executors[0].tasks.size(), 3u);
}

// There may be no space for the name of the short one either.
TEST_F(CheckpointTest, AcknowledgedWritesAreDurableOnAFullDisk) {
  int long_ones = 0;
  uint64_t call = 0;
  for (bool failed = true; failed;) {
    WriteAll();
    FailingDisk full(host_.files(), ++call,
                     absl::ResourceExhaustedError("no space"));
    const absl::Status written =
        Checkpoints(full.disk, "/work").Append(run_, EncodeRecord(LargeTask()));
    failed = full.calls >= call;
    EXPECT_TRUE(written.ok() || absl::IsResourceExhausted(written)) << written;
    if (!failed || !written.ok()) continue;
    ++long_ones;
    const auto recovered = Recover(true);
    ASSERT_TRUE(recovered.ok()) << recovered.status();
    EXPECT_EQ((*recovered)->frameworks[0].executors[0].tasks.size(), 2u);
  }
  EXPECT_GT(long_ones, 2);
}

TEST_F(CheckpointTest, EveryFlippedBitOfARecordIsNoticed) {
  WriteAll();
  const std::string path = "/work/meta/slaves/S0/slave.info";
  const std::string intact = *disk_.ReadFile(path);
  for (size_t bit = 0; bit < 8 * intact.size(); ++bit) {
    std::string damaged = intact;
    damaged[bit / 8] ^= static_cast<char>(1 << (bit % 8));
    Overwrite(path, damaged);
    EXPECT_TRUE(absl::IsDataLoss(Recover(true).status())) << bit;
  }
}

// A backup was restored into the wrong place, say: the bytes are whole.
TEST_F(CheckpointTest, ARecordOfAnotherKindIsDamage) {
  for (const char* path : {"/work/meta/slaves/S0/slave.info", kLog}) {
    WriteAll();
    wire::LeaderTerm term;
    term.set_cluster_id("x");
    Overwrite(path, EncodeRecord(term));
    const absl::Status refused = Recover(true).status();
    EXPECT_TRUE(absl::IsDataLoss(refused)) << path << ": " << refused;
    EXPECT_TRUE(absl::StrContains(refused.message(), " is not ")) << refused;
  }
}

// More directories than it remembers to have made durable.
TEST_F(CheckpointTest, ManyFrameworksAreAllDurable) {
  constexpr size_t kMany = 2100;
  WriteAll();
  Checkpoints checkpoints(disk_, "/work");
  for (size_t i = 0; i < kMany; ++i) {
    const std::string id = absl::StrCat("another", i);
    ASSERT_TRUE(Begin(checkpoints, {"S0", id, "e", id}).ok());
  }
  const auto recovered = Checkpoints(LosePower(), "/work").Recover(true);
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  EXPECT_EQ((*recovered)->frameworks.size(), kMany + 1);
}

TEST_F(CheckpointTest, RemembersSomeLargeFrameworks) {
  FailingDisk disk(host_.files(), 0);  // None fails.
  Checkpoints checkpoints(disk.disk, "/work");
  mesos::v1::FrameworkInfo framework;
  framework.set_user("root");
  framework.set_name(std::string(1 << 20, 'x'));
  const auto writes = [&](int id) {
    const uint64_t before = disk.calls;
    const agent::Run run = {"S0", absl::StrCat(id), "e", "c"};
    EXPECT_TRUE(checkpoints.WriteFramework(run, EncodeRecord(framework)).ok());
    return disk.calls > before;
  };
  EXPECT_TRUE(writes(0));
  EXPECT_FALSE(writes(0));
  for (int id = 1; id < 20; ++id) EXPECT_TRUE(writes(id));
  EXPECT_TRUE(writes(0)) << "all of them are still in memory";
}

// Directories whose entries only another user may make durable.
class GuardedDisk final : public sim::ProcessDisk {
 public:
  GuardedDisk(sim::FileSystem& files, std::string guarded)
      : ProcessDisk(
            files, [](io::Duration) { return absl::OkStatus(); },
            [] { return io::WallTime(); }),
        guarded_(std::move(guarded)) {}

  absl::Status SyncDirectory(const std::string& path) override {
    if (path == guarded_) return absl::PermissionDeniedError("not yours");
    return ProcessDisk::SyncDirectory(path);
  }

 private:
  const std::string guarded_;
};

TEST(CheckpointsTest, NeedNoRightsAboveTheWorkingDirectory) {
  for (const std::string guarded : {"/", "/srv", "/srv/agent"}) {
    sim::FileSystem files;
    GuardedDisk disk(files, guarded);
    const absl::Status written =
        Checkpoints(disk, "/srv/agent").WriteBootId("boot");
    EXPECT_EQ(written.ok(), guarded != "/srv/agent") << guarded << written;
  }
}

TEST(ValidateIdTest, IdsAreFileNames) {
  for (const char* id : {"a", "a.b", "..a", "93e49cb6-S0", "a b", "ü"}) {
    EXPECT_TRUE(ValidateId(id).ok()) << id;
  }
  for (const std::string& id :
       {std::string(), std::string("."), std::string(".."), std::string("a/b"),
        std::string("a\\b"), std::string("a\n"), std::string("a\0b", 3),
        std::string(256, 'a')}) {
    EXPECT_FALSE(ValidateId(id).ok()) << id;
  }
}

}  // namespace
}  // namespace quorate::agent

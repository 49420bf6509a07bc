// The records half of a replica's disk when something stands in its way: a disk
// that fails for good, a rewrite that was cut short, no space, records that are
// not its own.

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/tests/log/log_workload.h"

namespace quorate::log {
namespace {

using sim::FileSystem;

constexpr char kRecords[] = "/var/lib/log/records";

Storage::Options LargeSegments() {
  Storage::Options options = SmallOptions();
  options.segment_bytes = 4 << 20;
  return options;
}

// So many that a truncation to kBase rewrites the rest.
constexpr uint64_t kEntries = 14;
constexpr uint64_t kBase = 10;

void Fill(Replica& replica) {
  ASSERT_TRUE(replica.Open().ok() && replica.Join().ok());
  ASSERT_TRUE(replica.Promise({1, kMe}).ok());
  for (uint64_t p = 0; p < kEntries; ++p) {
    ASSERT_TRUE(replica.MakeRoom().ok());
    const std::string payload(500 << 10, 'x');
    ASSERT_TRUE(replica.VoteFor(p, {1, kMe}, payload).ok());
    ASSERT_TRUE(replica.Learn(p, p + 1).ok());
  }
  ASSERT_TRUE(replica.Checkpoint().ok());
  // Into tables, whose sizes LevelDB knows.
  ASSERT_TRUE(replica.Open().ok());
  replica.Close();
}

Base BaseAt(uint64_t position) {
  Base base;
  base.set_position(position);
  base.set_config_position(0);
  base.mutable_config()->add_members()->set_id(kMe);
  return base;
}

// It is quarantined, and goes on as a copy of what others have: what it cannot
// read is damaged, and what it cannot store is dropped.
TEST(Records, OfADiskThatFailsAreServedAsFarAsItGoes) {
  FileSystem files;
  Memory memory;
  WatchedDisk disk(files);
  ASSERT_TRUE(RunWorkload(disk.disk(), SmallOptions(), &memory).ok());
  for (auto& [name, file] : (*files.Find(kRecords, true))->children) {
    for (uint64_t sector = 0;
         sector * FileSystem::kSectorBytes < file->content.size(); ++sector) {
      file->unreadable.insert(sector);
    }
  }
  EXPECT_TRUE(
      absl::IsUnavailable(Storage::Open(disk.disk(), SmallOptions()).status()));
  auto storage = Storage::Open(disk.disk(), SmallOptions());
  ASSERT_TRUE(storage.ok()) << storage.status();
  EXPECT_EQ((*storage)->identity().status(), QUARANTINED);
  const ReplicaState state = (*storage)->TakeState();
  EXPECT_EQ(state.holes.size(), 1u);
  const Entry entry = EntryOf("fetched");
  EXPECT_TRUE((*storage)->Absorb({{state.base, {}, entry}}).ok());
  EXPECT_TRUE((*storage)->Checkpoint({}).ok());
  const auto read = (*storage)->Read(state.base, state.settled, 1 << 20);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_TRUE(read->damaged);
  const auto scrubbed = (*storage)->Scrub(state.base, state.settled, 1 << 20);
  EXPECT_TRUE(scrubbed.ok()) << scrubbed.status();
  EXPECT_TRUE((*storage)->SetBase(BaseAt(state.settled)).ok());
  const absl::Status deleted = (*storage)->DeleteBelow(state.settled);
  EXPECT_TRUE(deleted.ok()) << deleted;
  EXPECT_TRUE((*storage)->CutOff(state.settled).ok());
  EXPECT_TRUE(absl::IsUnavailable(
      (*storage)->SetIdentity(ActiveIdentity((*storage)->identity()))));
  // Nor does it end its process, start after start, when nothing can be written
  // at all.
  files.failing_writes = FileSystem::kEver;
  files.failing_syncs = FileSystem::kEver;
  DurableWrite write;
  write.number = 1;
  write.accepted[state.settled] = VoteOf({9, kOther}, entry);
  EXPECT_TRUE((*storage)->Apply(write).ok());
  EXPECT_GT((*storage)->room().free_bytes, uint64_t{1} << 30);
  EXPECT_TRUE((*storage)->Absorb({{state.settled, {}, entry}}).ok());
  EXPECT_TRUE((*storage)->Checkpoint(write.accepted).ok());
  EXPECT_TRUE((*storage)->Recycle(state.settled, write.accepted).ok());
  EXPECT_TRUE((*storage)->SetBase(BaseAt(state.settled + 1)).ok());
  EXPECT_TRUE((*storage)->ReleaseReserve().ok());
  EXPECT_TRUE((*storage)->TakeReserve().ok());
  EXPECT_TRUE((*storage)->Reopen().ok());
}

// One call of a start fails, and of the next starts all from there on: they
// cannot even note that they failed. The disk has space, or has none. Nothing
// is decided by that: later the replica votes as before.
TEST(Records, OfADiskThatCannotBeWrittenAreOpenedLater) {
  FileSystem lived;
  Memory memory;
  {
    WatchedDisk disk(lived);
    ASSERT_TRUE(RunWorkload(disk.disk(), SmallOptions(), &memory).ok());
  }
  for (const bool full : {false, true}) {
    bool reached = true;
    for (uint64_t call = 1; reached; ++call) {
      std::unique_ptr<FileSystem> files = lived.Copy();
      files->SetFull(full);
      for (int start = 0; start < 3; ++start) {
        WatchedDisk disk(*files);
        disk.on_call = [&]() -> absl::Status {
          return disk.calls() == call || (start > 0 && disk.calls() > call)
                     ? absl::UnavailableError("input/output error")
                     : absl::OkStatus();
        };
        const absl::Status opened =
            Storage::Open(disk.disk(), SmallOptions()).status();
        reached = disk.calls() >= call;
        EXPECT_TRUE(opened.ok() || absl::IsUnavailable(opened) ||
                    (full && absl::IsResourceExhausted(opened)))
            << opened;
      }
      files->SetFull(false);
      WatchedDisk well(*files);
      auto storage = Storage::Open(well.disk(), SmallOptions());
      ASSERT_TRUE(storage.ok()) << storage.status() << " call " << call;
      EXPECT_EQ((*storage)->identity().status(), ACTIVE) << "call " << call;
      EXPECT_EQ(memory.Missing(**storage, false), "") << "call " << call;
    }
  }
}

// The records are damaged, and there is no space to copy the readable ones.
TEST(Records, AreSalvagedOnceThereIsSpace) {
  FileSystem files;
  Memory memory;
  WatchedDisk disk(files);
  ASSERT_TRUE(RunWorkload(disk.disk(), SmallOptions(), &memory).ok());
  auto storage = Storage::Open(disk.disk(), SmallOptions());
  ASSERT_TRUE(storage.ok()) << storage.status();
  ASSERT_TRUE(disk.disk().Remove(absl::StrCat(kRecords, "/CURRENT")).ok());
  files.SetFull(true);
  for (int time = 0; time < 2; ++time) {
    const absl::Status reopened = (*storage)->Reopen();
    EXPECT_TRUE(absl::IsResourceExhausted(reopened)) << reopened;
  }
  files.SetFull(false);
  const absl::Status reopened = (*storage)->Reopen();
  EXPECT_TRUE(reopened.ok()) << reopened;
  EXPECT_EQ(memory.Missing(**storage, false), "");
}

// While records are rewritten there is no space from one call on. Whatever is
// asked meanwhile waits for space, and nothing is lost.
TEST(Records, ATruncationWithoutSpaceIsMadeUpFor) {
  FileSystem filled;
  Memory before;
  {
    WatchedDisk disk(filled);
    Replica replica(disk.disk(), LargeSegments(), &before);
    ASSERT_NO_FATAL_FAILURE(Fill(replica));
  }
  int exhausted = 0;
  uint64_t calls = 0;
  for (uint64_t call = 0; call <= calls; call += 11) {
    std::unique_ptr<FileSystem> files = filled.Copy();
    Memory memory = before;
    WatchedDisk disk(*files);
    Replica replica(disk.disk(), LargeSegments(), &memory);
    ASSERT_TRUE(replica.Open().ok());
    Storage& storage = replica.storage();
    const uint64_t begin = disk.calls();
    disk.on_call = [&]() -> absl::Status {
      return call > 0 && disk.calls() >= begin + call
                 ? absl::ResourceExhaustedError("no space")
                 : absl::OkStatus();
    };
    const absl::Status truncated = replica.Truncate(kBase);
    if (call == 0) {
      ASSERT_TRUE(truncated.ok()) << truncated;
      calls = disk.calls() - begin;
      ASSERT_GT(calls, 20u);
    }
    if (!truncated.ok() && memory.base == kBase) {
      EXPECT_TRUE(absl::IsResourceExhausted(truncated)) << truncated;
      ++exhausted;
      EXPECT_FALSE(storage.DeleteBelow(kBase).ok());
      EXPECT_FALSE(storage.Checkpoint({}).ok());
      const auto read = storage.Read(kBase, kEntries, 1 << 20);
      EXPECT_TRUE(read.ok()) << read.status() << ", call " << call;
      const auto scrubbed = storage.Scrub(kBase, kEntries, 1 << 20);
      EXPECT_TRUE(scrubbed.ok()) << scrubbed.status() << ", call " << call;
    }
    disk.on_call = nullptr;
    const absl::Status reopened = storage.Reopen();
    ASSERT_TRUE(reopened.ok()) << reopened << ", call " << call;
    ASSERT_TRUE(storage.DeleteBelow(memory.base).ok());
    ASSERT_TRUE(replica.Open().ok());
    ASSERT_EQ(memory.Missing(replica.storage(), false), "") << "call " << call;
  }
  EXPECT_GT(exhausted, 2);
}

// The disk fails at a call of a rewrite, once or from then on. Until the
// process has ended nothing is taken for damaged that is only out of reach.
TEST(Records, ATruncationThatFailsLosesNothing) {
  FileSystem filled;
  Memory before;
  {
    WatchedDisk disk(filled);
    Replica replica(disk.disk(), LargeSegments(), &before);
    ASSERT_NO_FATAL_FAILURE(Fill(replica));
  }
  int unreadable = 0;
  for (const bool once : {true, false}) {
    uint64_t calls = 0;
    // Some of those that copy records, and all that put the copy in its place.
    for (uint64_t call = 0; call <= calls; call += call + 12 < calls ? 40 : 1) {
      std::unique_ptr<FileSystem> files = filled.Copy();
      Memory memory = before;
      WatchedDisk disk(*files);
      Replica replica(disk.disk(), LargeSegments(), &memory);
      ASSERT_TRUE(replica.Open().ok());
      const uint64_t fails = disk.calls() + call;
      disk.on_call = [&]() -> absl::Status {
        return call > 0 && (disk.calls() == fails ||
                            (!once && disk.calls() > fails))
                   ? absl::UnavailableError("input/output error")
                   : absl::OkStatus();
      };
      const absl::Status truncated = replica.Truncate(kBase);
      // None fails at first.
      if (call == 0) calls = disk.calls() - fails;
      EXPECT_TRUE(truncated.ok() || absl::IsUnavailable(truncated))
          << truncated;
      const auto read = replica.storage().Read(kBase, kEntries, 1 << 20);
      const auto scrubbed = replica.storage().Scrub(kBase, kEntries, 1 << 20);
      for (const absl::Status& status : {read.status(), scrubbed.status()}) {
        EXPECT_TRUE(status.ok() || absl::IsUnavailable(status)) << status;
        unreadable += status.ok() ? 0 : 1;
      }
      EXPECT_FALSE(read.ok() && read->damaged) << "call " << call;
      EXPECT_TRUE(!scrubbed.ok() || scrubbed->damaged.empty())
          << "call " << call;
      disk.on_call = nullptr;
      ASSERT_TRUE(replica.Open().ok()) << "call " << call;
      ASSERT_EQ(memory.Missing(replica.storage(), false), "")
          << "call " << call;
    }
  }
  EXPECT_GT(unreadable, 10);
}

// Makes the tables in that directory, if it exists, unreadable: entirely, or
// only at their beginning.
void MakeUnreadable(FileSystem& files, const std::string& directory, bool all) {
  const auto found = files.Find(directory, true);
  if (!found.ok()) return;
  for (auto& [name, file] : (*found)->children) {
    if (!absl::EndsWith(name, ".ldb")) continue;
    const uint64_t sectors =
        all ? file->content.size() / FileSystem::kSectorBytes + 1 : 1;
    for (uint64_t i = 0; i < sectors; ++i) file->unreadable.insert(i);
  }
}

// The records of a running replica with kEntries entries.
class FilledRecords : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(Fill(replica_));
    ASSERT_TRUE(replica_.Open().ok());
  }

  // The faults are aimed at one table with all of these entries, and at later
  // entries in the order of LevelDB's log.
  static Storage::Options WithoutEarlyTables() {
    Storage::Options options = LargeSegments();
    options.burst_bytes = 0;
    return options;
  }

  FileSystem files_;
  Memory memory_;
  WatchedDisk disk_{files_};
  Replica replica_{disk_.disk(), WithoutEarlyTables(), &memory_};
};

// It would be gone when the copy takes the place of what it was made from.
TEST_F(FilledRecords, WhatCannotBeReadIsNotLeftOutOfACopy) {
  MakeUnreadable(files_, kRecords, true);
  const absl::Status truncated = replica_.Truncate(kBase);
  EXPECT_TRUE(absl::IsUnavailable(truncated)) << truncated;
  for (auto& [name, file] : (*files_.Find(kRecords, true))->children) {
    file->unreadable.clear();
  }
  ASSERT_TRUE(replica_.Open().ok());
  EXPECT_EQ(memory_.Missing(replica_.storage(), false), "");
}

TEST_F(FilledRecords, OnlyWhatIsDamagedIsLeftOutOfACopy) {
  for (auto& [name, file] : (*files_.Find(kRecords, true))->children) {
    if (!absl::EndsWith(name, ".ldb")) continue;
    // In the last but one.
    file->content[file->content.size() - (750 << 10)] ^= 1;
    file->durable = file->content;
  }
  ASSERT_TRUE(replica_.Truncate(kBase).ok());
  ASSERT_TRUE(replica_.Open().ok());
  const Storage::ScrubResult scrubbed =
      *replica_.storage().Scrub(kBase, kEntries, 4 << 20);
  EXPECT_EQ(scrubbed.damaged, std::vector<uint64_t>{kEntries - 2});
  EXPECT_EQ(memory_.Missing(replica_.storage(), true), "");
}

// What is damaged is found by reading it; then the disk fails.
TEST_F(FilledRecords, WhatCannotBeSalvagedIsSalvagedAtTheNextStart) {
  replica_.Close();
  for (auto& [name, file] : (*files_.Find(kRecords, true))->children) {
    if (!absl::EndsWith(name, ".ldb")) continue;
    file->content[file->content.size() - (750 << 10)] ^= 1;
    file->durable = file->content;
  }
  const std::string damaged = absl::StrCat(kRecords, ".damaged");
  disk_.on_call = [&]() -> absl::Status {
    return files_.Find(damaged, true).ok()
               ? absl::UnavailableError("input/output error")
               : absl::OkStatus();
  };
  const absl::Status opened = replica_.Open();
  EXPECT_TRUE(absl::IsUnavailable(opened)) << opened;
  EXPECT_TRUE(files_.Find(damaged, true).ok());
  disk_.on_call = nullptr;
  ASSERT_TRUE(replica_.Open().ok());
  EXPECT_EQ(memory_.Missing(replica_.storage(), true), "");
}

// Two records were damaged, and are there twice since they were fetched. A
// salvage looks for the better one in what it has written, and cannot read it.
TEST_F(FilledRecords, WhatCannotBeComparedIsNotSalvagedByChance) {
  for (uint64_t p = kEntries; p < kEntries + 6; ++p) {
    ASSERT_TRUE(replica_.MakeRoom().ok());
    ASSERT_TRUE(
        replica_.VoteFor(p, {1, kMe}, std::string(500 << 10, 'x')).ok());
    ASSERT_TRUE(replica_.Learn(p, p + 1).ok());
  }
  ASSERT_TRUE(replica_.Learn(0, 2).ok());
  ASSERT_TRUE(replica_.Checkpoint().ok());
  replica_.Close();
  ASSERT_TRUE(disk_.disk().Remove(absl::StrCat(kRecords, "/CURRENT")).ok());
  disk_.on_call = [this] {
    MakeUnreadable(files_, absl::StrCat(kRecords, ".new"), false);
    return absl::OkStatus();
  };
  const absl::Status opened = replica_.Open();
  EXPECT_TRUE(absl::IsUnavailable(opened)) << opened;
  disk_.on_call = nullptr;
  ASSERT_TRUE(replica_.Open().ok());
  EXPECT_EQ(memory_.Missing(replica_.storage(), false), "");
}

// The power was lost between the two renames of a rewrite.
TEST(Records, ARewriteThatWasCutShortIsFinished) {
  FileSystem lived;
  Memory memory;
  WatchedDisk disk(lived);
  ASSERT_TRUE(RunWorkload(disk.disk(), SmallOptions(), &memory).ok());
  ASSERT_TRUE(
      disk.disk().Rename(kRecords, absl::StrCat(kRecords, ".old")).ok());
  uint64_t calls = 0;
  for (uint64_t call = 0; call <= calls; ++call) {
    std::unique_ptr<FileSystem> files = lived.Copy();
    WatchedDisk failing(*files);
    failing.on_call = [&]() -> absl::Status {
      return failing.calls() == call
                 ? absl::UnavailableError("input/output error")
                 : absl::OkStatus();
    };
    const absl::Status opened =
        Storage::Open(failing.disk(), SmallOptions()).status();
    if (call == 0) {
      ASSERT_TRUE(opened.ok()) << opened;
      calls = failing.calls();
    }
    failing.on_call = nullptr;
    auto storage = Storage::Open(failing.disk(), SmallOptions());
    ASSERT_TRUE(storage.ok()) << storage.status() << ", call " << call;
    ASSERT_EQ(memory.Missing(**storage, false), "") << "call " << call;
  }
}

// The directory contains the records of another log.
TEST(Records, OfAnotherClusterDoNotCount) {
  for (const bool salvaged : {false, true}) {
    FileSystem files;
    WatchedDisk disk(files);
    Memory memory;
    Replica replica(disk.disk(), LargeSegments(), &memory);
    ASSERT_NO_FATAL_FAILURE(Fill(replica));
    ASSERT_TRUE(replica.Open().ok());
    SuperblockProto another = replica.storage().identity();
    another.set_cluster_id(std::string(16, 'd'));
    ASSERT_TRUE(replica.storage().SetIdentity(another).ok());
    replica.Close();
    if (salvaged) {
      const std::string current = absl::StrCat(kRecords, "/CURRENT");
      ASSERT_TRUE(disk.disk().Remove(current).ok());
    }
    ASSERT_TRUE(replica.Open().ok());
    const std::map<uint64_t, uint64_t> all = {{0, kEntries}};
    EXPECT_EQ(replica.storage().TakeState().holes, all);
    EXPECT_TRUE(replica.storage().Read(0, kEntries, 1 << 20)->damaged);
    EXPECT_TRUE(replica.Truncate(kBase).ok());
    EXPECT_TRUE(replica.storage().Read(kBase, kEntries, 1 << 20)->damaged);
  }
}

// The entry of a vote is damaged. The storage keeps reporting that there was a
// vote, even after the journal has started over.
TEST(Records, AFaultyVoteOutlivesTheJournal) {
  FileSystem files;
  WatchedDisk disk(files);
  Memory memory;
  Replica replica(disk.disk(), SmallOptions(), &memory);
  const Ballot ballot{1, kMe};
  ASSERT_TRUE(replica.Open().ok() && replica.Join().ok());
  ASSERT_TRUE(replica.Promise(ballot).ok());
  ASSERT_TRUE(replica.VoteFor(0, ballot, std::string(20000, 'v')).ok());
  replica.Close();
  auto journal = disk.disk().Open(absl::StrCat(kLogDirectory, "/journal.0"),
                                  io::Disk::Mode::kReadWrite);
  ASSERT_TRUE((*journal)->WriteAt(10000, "damage").ok());
  ASSERT_TRUE(replica.Open().ok());
  const Slot faulty = replica.storage().TakeState().slots.at(0);
  ASSERT_EQ(faulty.state, Slot::State::kFaulty);
  for (uint64_t p = 1; p < 60; ++p) {
    ASSERT_TRUE(replica.VoteFor(p, ballot, std::string(5000, 'v')).ok());
    ASSERT_TRUE(replica.Learn(p, p + 1).ok());
    if (!replica.storage().room().wants_checkpoint) continue;
    std::map<uint64_t, Slot> unsettled = memory.Unsettled(0);
    unsettled[0] = faulty;
    ASSERT_TRUE(replica.storage().Checkpoint(unsettled).ok());
    ASSERT_TRUE(replica.storage().Recycle(0, unsettled).ok());
  }
  ASSERT_TRUE(replica.Open().ok());
  const Slot later = replica.storage().TakeState().slots.at(0);
  EXPECT_EQ(later.state, Slot::State::kFaulty);
  EXPECT_EQ(later.ballot, ballot);
  EXPECT_EQ(later.hash, faulty.hash);
}

// It was stored sooner than the vote for it, and the power was lost between.
TEST(Records, WhatWasLearnedIsNoVote) {
  FileSystem files;
  WatchedDisk disk(files);
  Memory memory;
  Replica replica(disk.disk(), SmallOptions(), &memory);
  ASSERT_TRUE(replica.Open().ok() && replica.Join().ok());
  const Ballot ballot{5, kOther};
  ASSERT_TRUE(replica.storage().Absorb({{3, ballot, EntryOf("learned")}}).ok());
  ASSERT_TRUE(replica.storage().Checkpoint({}).ok());
  ASSERT_TRUE(replica.Open().ok());
  const ReplicaState state = replica.storage().TakeState();
  EXPECT_EQ(state.promised, Ballot());
  EXPECT_EQ(state.slots.at(3).state, Slot::State::kLearned);
  EXPECT_EQ(state.slots.at(3).ballot, Ballot());
}

// The superblock has room for so many others.
// The slots of a checkpoint are taken when it begins, which may be before an
// entry is learned.
TEST(Records, ACheckpointTakesNothingBackThatWasLearned) {
  FileSystem files;
  WatchedDisk disk(files);
  Memory memory;
  Replica replica(disk.disk(), SmallOptions(), &memory);
  ASSERT_TRUE(replica.Open().ok() && replica.Join().ok());
  ASSERT_TRUE(replica.Promise({1, kMe}).ok());
  ASSERT_TRUE(replica.VoteFor(0, {1, kMe}, "entry").ok());
  const std::map<uint64_t, Slot> before = memory.Unsettled(0);
  ASSERT_EQ(before.size(), 1u);
  ASSERT_TRUE(replica.Learn(0, 1).ok());
  ASSERT_TRUE(replica.storage().Checkpoint(before).ok());
  const auto read = replica.storage().Read(0, 1, 1);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_FALSE(read->damaged);
  EXPECT_EQ(read->entries.size(), 1u);
}

TEST(Records, TheLastVoterIsRemembered) {
  FileSystem files;
  WatchedDisk disk(files);
  Memory memory;
  Replica replica(disk.disk(), SmallOptions(), &memory);
  ASSERT_TRUE(replica.Open().ok() && replica.Join().ok());
  DurableWrite write;
  write.number = 1;
  for (char id = 'A'; id < 'A' + 50; ++id) {
    write.seen[MemberId(16, id)].end = static_cast<uint64_t>(id);
  }
  ASSERT_TRUE(replica.storage().Apply(write).ok());
  ASSERT_TRUE(replica.storage().Recycle(0, {}).ok());
  const auto& seen = replica.storage().identity().seen();
  EXPECT_EQ(seen.size(), 40);
  EXPECT_EQ(seen[0].id(), write.seen.rbegin()->first);
}

}  // namespace
}  // namespace quorate::log

// A replica that is alone, on a disk of which any call may fail: it ends its
// process, and the next one has all that it acknowledged.

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/log/log_node.h"
#include "core/log/storage/persistence.h"
#include "sim/tests/log/log_workload.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::log {
namespace {

using sim::FileSystem;
using std::chrono::seconds;

// The environment of a process, with another disk.
class OnDisk final : public io::Environment {
 public:
  OnDisk(io::Environment& process, io::Disk& disk)
      : process_(process), disk_(disk) {}

  io::Clock& clock() override { return process_.clock(); }
  io::Network& network() override { return process_.network(); }
  io::Disk& disk() override { return disk_; }
  io::Random& random() override { return process_.random(); }
  io::Coordination& coordination() override { return process_.coordination(); }
  io::Containers& containers() override { return process_.containers(); }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view name) override {
    return process_.NewWorkQueue(name);
  }
  void Exit(int code, absl::string_view message) override {
    process_.Exit(code, message);
  }

 private:
  io::Environment& process_;
  io::Disk& disk_;
};

// What all incarnations on one disk have acknowledged.
struct Acknowledged {
  std::map<uint64_t, std::string> entries;
  uint64_t truncated = 0;
};

LogOptions Alone() {
  LogOptions options;
  options.directory = kLogDirectory;
  options.address = {"10.0.0.1", 5050};
  options.builtin_election = true;
  options.scrub_interval = seconds(1);
  options.segment_bytes = 256 << 10;
  options.reserve_bytes = 16 << 10;
  return options;
}

// Appends one entry after the other, through several turns of the journal and
// a truncation.
class Appender final : public sim::Program, public LogNode::Listener {
 public:
  static constexpr int kEntries = 24;

  Appender(io::Environment& process, io::Disk& disk, const LogOptions& options,
           Acknowledged* acknowledged)
      : environment_(process, disk),
        acknowledged_(*acknowledged),
        node_(environment_, options, this) {
    node_.Start();
  }

  void OnCommitted(uint64_t position, absl::string_view payload) override {
    committed[position] = std::string(payload);
  }
  void OnLostLeadership(const absl::Status&) override {}
  void OnLeading(uint64_t) override {
    timer_ = environment_.clock().RunAfter({}, [this] { Next(); });
  }

  void Truncate(uint64_t to) {
    acknowledged_.truncated = std::max(acknowledged_.truncated, to);
    node_.Truncate(to, [](const absl::StatusOr<uint64_t>&) {});
  }

  LogNode& node() { return node_; }
  std::map<uint64_t, std::string> committed;
  int appended = 0;

 private:
  void Next() {
    if (appended == kEntries) return;
    if (appended == kEntries / 2) Truncate(node_.status().learned_upto - 5);
    const std::string payload = absl::StrCat(
        "entry ", appended, std::string(appended % 3 == 0 ? 40000 : 100, '.'));
    node_.Append(payload, [this, payload](absl::StatusOr<uint64_t> position) {
      if (!position.ok()) return;
      acknowledged_.entries[*position] = payload;
      ++appended;
      Next();
    });
  }

  OnDisk environment_;
  Acknowledged& acknowledged_;
  io::Timer timer_;
  LogNode node_;
};

// One incarnation of a replica on that disk.
class Incarnation {
 public:
  Incarnation(FileSystem& files, Acknowledged* acknowledged,
              LogOptions options = Alone())
      : disk(files),
        acknowledged_(*acknowledged),
        options_(std::move(options)),
        host_(world_, network_, "replica", "10.0.0.1") {}

  void Begin() {
    process_ = &host_.Start("replica", [this](io::Environment& environment) {
      return std::make_unique<Appender>(environment, disk.disk(), options_,
                                        &acknowledged_);
    });
  }
  bool alive() const { return process_->alive(); }
  const std::optional<sim::Process::Ended>& ended() const {
    return process_->ended();
  }
  Appender& appender() { return static_cast<Appender&>(*process_->program()); }
  bool RunUntil(const std::function<bool()>& condition, io::Duration time) {
    return world_.RunUntil([&] { return !alive() || condition(); }, time) &&
           alive();
  }
  // All is appended, and was read again by a scrub.
  bool Finish() {
    const bool done =
        RunUntil([this] { return appender().appended == Appender::kEntries; },
                 seconds(30));
    world_.RunFor(seconds(2));
    return done && alive();
  }

  // All but the last entries, if it is still alive.
  void Truncate() {
    if (!alive()) return;
    process_->Run([this] {
      appender().Truncate(appender().node().status().learned_upto - 5);
    });
    world_.RunFor(seconds(1));
  }
  bool DiskFull() {
    return appender().node().status().metrics.at("log/disk_full") == 1;
  }

  // What it has not delivered though it was acknowledged; empty: nothing.
  std::string Missing() {
    const LogStatus status = appender().node().status();
    if (status.base > acknowledged_.truncated) return "too much was truncated";
    for (const auto& [position, payload] : acknowledged_.entries) {
      if (position < acknowledged_.truncated) continue;
      auto found = appender().committed.find(position);
      if (found == appender().committed.end() || found->second != payload) {
        return absl::StrCat("the entry at ", position);
      }
    }
    return "";
  }

  // Before the host: its process writes up to its end.
  WatchedDisk disk;

 private:
  Acknowledged& acknowledged_;
  const LogOptions options_;
  sim::World world_{1};
  sim::Network network_{world_, sim::NetworkOptions{}};
  sim::Host host_;
  sim::Process* process_ = nullptr;
};

TEST(LogNodeDisk, AnyFailedCallEndsTheProcessAndTakesNothingAway) {
  uint64_t calls = 0;
  int ended = 0;
  for (uint64_t call = 0; call <= calls; ++call) {
    FileSystem files;
    Acknowledged acknowledged;
    {
      Incarnation replica(files, &acknowledged);
      replica.disk.on_call = [&]() -> absl::Status {
        return replica.disk.calls() == call
                   ? absl::UnavailableError("input/output error")
                   : absl::OkStatus();
      };
      replica.Begin();
      const bool finished = replica.Finish();
      // None fails at first.
      if (call == 0) {
        ASSERT_TRUE(finished);
        calls = replica.disk.calls();
      }
      if (!replica.alive()) {
        EXPECT_EQ(replica.ended()->code, io::kExitDiskFailure)
            << replica.ended()->message << ", call " << call;
        ++ended;
      }
    }
    Incarnation next(files, &acknowledged);
    next.Begin();
    ASSERT_TRUE(next.Finish()) << "call " << call;
    ASSERT_EQ(next.Missing(), "") << "call " << call;
  }
  printf("%d of %d failed calls ended the process\n", ended,
         static_cast<int>(calls));
  EXPECT_GT(ended, 100);
}

// The log is truncated while the disk is full, and later there is space. Any
// call fails meanwhile.
TEST(LogNodeDisk, AFailedCallOnAFullDiskTakesNothingAway) {
  uint64_t calls = 0;
  int ended = 0;
  for (uint64_t call = 0; call <= calls; ++call) {
    FileSystem files;
    Acknowledged acknowledged;
    {
      Incarnation replica(files, &acknowledged);
      replica.Begin();
      ASSERT_TRUE(replica.Finish());
      const uint64_t begin = replica.disk.calls();
      replica.disk.on_call = [&replica,
                              fails = begin + call]() -> absl::Status {
        return replica.disk.calls() == fails
                   ? absl::UnavailableError("input/output error")
                   : absl::OkStatus();
      };
      files.capacity = files.used();
      // The first one finds that there is no space.
      replica.Truncate();
      EXPECT_TRUE(!replica.alive() || replica.DiskFull()) << "call " << call;
      replica.Truncate();
      files.capacity = 0;
      const bool goes_on =
          replica.RunUntil([&] { return !replica.DiskFull(); }, seconds(10));
      // None fails at first.
      if (call == 0) {
        ASSERT_TRUE(goes_on);
        calls = replica.disk.calls() - begin;
      }
      if (!replica.alive()) {
        EXPECT_EQ(replica.ended()->code, io::kExitDiskFailure)
            << replica.ended()->message << ", call " << call;
        ++ended;
      }
    }
    files.capacity = 0;
    Incarnation next(files, &acknowledged);
    next.Begin();
    ASSERT_TRUE(next.Finish()) << "call " << call;
    ASSERT_EQ(next.Missing(), "") << "call " << call;
  }
  printf("%d of %d failed calls ended the process\n", ended,
         static_cast<int>(calls));
  EXPECT_GT(ended, 20);
}

// Accepts an entry of a new leader while an earlier promise is being written:
// the vote waits for its turn. Meanwhile a checkpoint begins.
class Hasty final : public sim::Program, public Persistence::Listener {
 public:
  static constexpr uint64_t kPosition = 3;

  Hasty(io::Environment& process, io::Disk& disk)
      : environment_(process, disk),
        persistence_(environment_, SmallOptions(), this) {
    persistence_.Open([this](const absl::StatusOr<ReplicaState>& state) {
      if (!state.ok()) return;
      persistence_.SetIdentity(ActiveIdentity(persistence_.identity()), [this] {
        DurableWrite write;
        write.promised = Ballot{5, kMe};
        persistence_.Write(std::move(write));
        persistence_.Checkpoint();
      });
    });
  }

  void OnDurable(const DurableWrite&) override {}
  void OnDiskFailed(const absl::Status&) override {}
  void OnDiskFull(bool) override {}
  std::map<uint64_t, Slot> Unsettled() override {
    return {{kPosition, VoteOf({6, kOther}, EntryOf("waits"))}};
  }
  uint64_t SettledUpto() override { return 0; }
  bool done() const { return persistence_.checkpoints() > 0; }

 private:
  OnDisk environment_;
  Persistence persistence_;
};

// Otherwise the next incarnation would mistake its directory for a restored
// backup.
TEST(LogNodeDisk, NoVoteIsStoredBeforeItsPromise) {
  uint64_t calls = 0;
  for (uint64_t call = 0; call <= calls; ++call) {
    FileSystem files;
    {
      WatchedDisk disk(files);
      disk.on_call = [&]() -> absl::Status {
        return call == 0 || disk.calls() < call
                   ? absl::OkStatus()
                   : absl::UnavailableError("killed");
      };
      sim::World world(1);
      sim::Network network(world, sim::NetworkOptions{});
      sim::Host host(world, network, "replica", "10.0.0.1");
      sim::Process& process =
          host.Start("replica", [&](io::Environment& environment) {
            return std::make_unique<Hasty>(environment, disk.disk());
          });
      world.RunFor(seconds(1));
      if (call == 0) {
        ASSERT_TRUE(static_cast<Hasty*>(process.program())->done());
        calls = disk.calls();
      }
    }
    WatchedDisk disk(files);
    auto storage = Storage::Open(disk.disk(), SmallOptions());
    ASSERT_TRUE(storage.ok()) << storage.status() << ", call " << call;
    EXPECT_NE((*storage)->identity().status(), QUARANTINED) << "call " << call;
    const ReplicaState state = (*storage)->TakeState();
    EXPECT_TRUE(call != 0 || state.slots.count(Hasty::kPosition) == 1);
  }
  EXPECT_GT(calls, 50u);
}

// Learns one more entry and truncates while its first checkpoint runs.
class Truncating final : public sim::Program, public Persistence::Listener {
 public:
  explicit Truncating(io::Environment& environment)
      : persistence_(environment, SmallOptions(), this) {
    persistence_.Open([this](const absl::StatusOr<ReplicaState>& state) {
      ASSERT_TRUE(state.ok()) << state.status();
      persistence_.SetIdentity(ActiveIdentity(persistence_.identity()), [this] {
        Learn();
        persistence_.Checkpoint();
        Learn();
        Base base;
        base.set_position(1);
        base.set_config_position(0);
        *base.mutable_config() = persistence_.identity().members();
        persistence_.Truncate(base);
      });
    });
  }

  void OnDurable(const DurableWrite&) override {}
  void OnDiskFailed(const absl::Status& status) override { FAIL() << status; }
  void OnDiskFull(bool) override {}
  std::map<uint64_t, Slot> Unsettled() override { return {}; }
  uint64_t SettledUpto() override { return settled_; }
  uint64_t stored_upto() const { return persistence_.stored_upto(); }

 private:
  void Learn() {
    persistence_.Absorb({{settled_++, {1, kOther}, EntryOf("v")}});
  }

  uint64_t settled_ = 0;
  Persistence persistence_;
};

// Otherwise a power cut leaves the end of a snapshot as mere votes.
TEST(LogNodeDisk, ATruncationDuringACheckpointGetsItsOwn) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    sim::World world(seed);
    sim::Network network(world, sim::NetworkOptions{});
    sim::Host host(world, network, "replica", "10.0.0.1");
    sim::Process& process =
        host.Start("replica", [](io::Environment& environment) {
          return std::make_unique<Truncating>(environment);
        });
    world.RunFor(seconds(5));
    EXPECT_EQ(static_cast<Truncating*>(process.program())->stored_upto(), 2u)
        << "seed " << seed;
  }
}

// Holds more votes than its journal can carry over, as a replica does that has
// lost with the power what it had learned of them.
class Overloaded final : public sim::Program, public Persistence::Listener {
 public:
  explicit Overloaded(io::Environment& environment)
      : persistence_(environment, SmallOptions(), this) {
    persistence_.Open([this](const absl::StatusOr<ReplicaState>& state) {
      ASSERT_TRUE(state.ok()) << state.status();
      persistence_.SetIdentity(ActiveIdentity(persistence_.identity()), [] {});
    });
  }

  // False: there is no room.
  bool Vote() {
    DurableWrite write;
    for (uint64_t i = 0; i < kVotesInAWrite; ++i) {
      write.accepted[settled_ + votes_.size() + i] =
          VoteOf({1, kOther}, EntryOf("v"));
    }
    if (!persistence_.CanWrite(write, kVotesInAWrite * 128)) return false;
    votes_.insert(write.accepted.begin(), write.accepted.end());
    persistence_.Write(std::move(write));
    return true;
  }
  void Learn(size_t count) {
    std::vector<LearnedEntry> entries;
    for (size_t i = 0; i < count; ++i) {
      const Slot vote = votes_.extract(settled_).mapped();
      entries.push_back({settled_++, vote.ballot, vote.entry});
    }
    persistence_.Absorb(std::move(entries));
  }
  size_t votes() const { return votes_.size(); }
  uint64_t checkpoints() const { return persistence_.checkpoints(); }

  void OnDurable(const DurableWrite&) override {}
  void OnDiskFailed(const absl::Status& status) override { FAIL() << status; }
  void OnDiskFull(bool) override {}
  std::map<uint64_t, Slot> Unsettled() override { return votes_; }
  uint64_t SettledUpto() override { return settled_; }

 private:
  static constexpr uint64_t kVotesInAWrite = 20;

  std::map<uint64_t, Slot> votes_;
  uint64_t settled_ = 0;
  Persistence persistence_;
};

// No write can ask for the checkpoint that makes room for it. The last votes
// are learned with the first ones, or in the midst of the checkpoint that those
// begin, or after it.
TEST(LogNodeDisk, AFullJournalHasRoomAgainWhenItsVotesAreLearned) {
  using std::chrono::microseconds;
  for (microseconds pause(0); pause < seconds(1);
       pause = pause * 2 + microseconds(50)) {
    sim::World world(1);
    sim::Network network(world, sim::NetworkOptions{});
    sim::Host host(world, network, "replica", "10.0.0.1");
    sim::Process& process = host.Start("replica", [](io::Environment& its) {
      return std::make_unique<Overloaded>(its);
    });
    world.RunFor(seconds(1));
    auto& replica = *static_cast<Overloaded*>(process.program());
    while (replica.Vote()) {
      world.RunFor(seconds(1));
      ASSERT_LT(replica.votes(), 100'000u) << "the journal never fills";
    }
    host.SetDiskStall(std::chrono::milliseconds(20));
    replica.Learn(1);
    world.RunFor(pause);
    replica.Learn(replica.votes());
    world.RunFor(seconds(10));
    const uint64_t checkpoints = replica.checkpoints();
    world.RunFor(seconds(10));
    EXPECT_EQ(replica.checkpoints(), checkpoints) << "it does not rest";
    EXPECT_TRUE(replica.Vote()) << "a pause of " << pause.count() << " us";
  }
}

// There is space for everything but the reserve.
TEST(LogNodeDisk, WithoutItsReserveItWaitsForSpace) {
  LogOptions options = Alone();
  options.reserve_bytes = 8 << 20;
  FileSystem files;
  Acknowledged acknowledged;
  {
    Incarnation replica(files, &acknowledged, options);
    replica.Begin();
    ASSERT_TRUE(replica.Finish());
  }
  WatchedDisk disk(files);
  ASSERT_TRUE(disk.disk().Remove(absl::StrCat(kLogDirectory, "/reserve")).ok());
  files.capacity = files.used() + (4 << 20);
  Incarnation replica(files, &acknowledged, options);
  replica.Begin();
  EXPECT_TRUE(replica.RunUntil([&] { return replica.DiskFull(); }, seconds(5)));
  EXPECT_FALSE(
      replica.RunUntil([&] { return !replica.DiskFull(); }, seconds(20)));
  EXPECT_TRUE(replica.alive());
  files.capacity = 0;
  EXPECT_TRUE(
      replica.RunUntil([&] { return !replica.DiskFull(); }, seconds(20)));
  ASSERT_TRUE(replica.Finish());
  EXPECT_EQ(replica.Missing(), "");
}

}  // namespace
}  // namespace quorate::log

// An operator keeps a busy log in order, while single replicas fail between the
// steps. Besides C1 and C2, this swarm checks that:
//
// * every valid request succeeds, and every invalid one is refused;
// * an entry is readable as soon as it is acknowledged;
// * a leader hands over to the replica that it prefers, without a timeout;
// * a leader whose process dies is replaced without a timeout too;
// * a stall of all members at once ends no term;
// * a replica finds no damage on a sound disk, and repairs a rotten one before
//   a read needs it;
// * a replica catches up with megabytes that it has missed;
// * a truncation reaches every replica, and frees its disk;
// * a backup restores what its replica had learned, or is found to be damaged.

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/log/tool/offline.h"
#include "sim/cluster/log/log_recovery.h"
#include "sim/log_cluster.h"
#include "sim/swarms/components/component_swarm.h"
#include "sim/swarms/components/swarms.h"
#include "sim/world/process_disk.h"

namespace quorate::sim {
namespace {

constexpr char kReplicaDirectory[] = "/var/lib/log";
constexpr uint64_t kUpkeepSegmentBytes = 1 << 20;
constexpr uint64_t kUpkeepReserveBytes = 16 << 10;
// The two segments, LevelDB's own journal, and the truncated records that are
// not worth a rewrite.
constexpr uint64_t kTruncatedDiskBytes = 2 * kUpkeepSegmentBytes + (13 << 20);

uint64_t BytesBelow(const FileSystem::Node& node) {
  uint64_t bytes = node.content.size();
  for (const auto& [name, child] : node.children) bytes += BytesBelow(*child);
  return bytes;
}

LogClusterOptions UpkeepOptions(const Plan& plan) {
  return {.replicas = 2 * static_cast<int>(plan.at("quorum")) - 1,
          .builtin_election = true,
          .log = {.segment_bytes = kUpkeepSegmentBytes,
                  .reserve_bytes = kUpkeepReserveBytes}};
}

class LogUpkeepSwarm {
 public:
  LogUpkeepSwarm(World& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        random_(world.NewRandom("upkeep")),
        log_(world, UpkeepOptions(plan)) {}

  void Run() {
    for (uint64_t i = 0; i < plan_.at("rounds") && Heal(); ++i) {
      const int victim = AnyReplica();
      if (log_.size() > 1 && random_->Below(2) == 0) Stop(victim);
      if (!AwaitLeader()) return;
      Load(i == 0 ? plan_.at("bulk-kib") << 10 : 0);
      if (random_->Below(2) == 0) Truncate();
      if (log_.size() > 1 && Heal()) HandOver();
      if (Heal() && random_->Below(2) == 0) BackUp(AnyReplica());
    }
    for (int i = 0; i < log_.size() && Heal(); ++i)
      Await(HasReadAll(world_, log_, i), "the log is read");
    if (Heal()) StallAll();
    if (log_.size() > 1 && Heal()) KillLeader();
    if (log_.size() > 1 && plan_.at("bulk-kib") == 0 && Heal())
      Rot(AnyReplica());
  }

 private:
  using Request = std::function<void(log::LogNode&, log::LogNode::OnAppended)>;

  int AnyReplica() { return static_cast<int>(random_->Below(log_.size())); }

  void Stop(int i) {
    random_->Below(2) == 0 ? log_.Kill(i) : log_.LosePower(i);
  }

  bool Await(const std::function<bool()>& condition, const char* what) {
    if (!world_.RunUntil(condition, 20s))
      world_.FailStuck(absl::StrCat("not within 20 s: ", what));
    return !world_.failure();
  }

  bool AwaitLeader() {
    return Await([this] { return log_.Leaders().size() == 1; },
                 "a replica leads");
  }

  bool Heal() {
    log_.HealAll();
    world_.RunFor(3s);
    for (int i = 0; i < log_.size(); ++i) {
      if (log_.status(i).metrics["log/damaged_found"] != 0)
        world_.Fail("a replica finds damage on a sound disk");
    }
    return AwaitLeader() &&
           Await([this] { return log_.Converged(); }, "the replicas catch up");
  }

  bool Expect(const absl::Status& outcome, absl::StatusCode code,
              absl::string_view what) {
    if (outcome.code() != code)
      world_.Fail(absl::StrCat(what, " ends with ", outcome.ToString()));
    return !world_.failure();
  }

  bool ExpectOk(const absl::Status& outcome, absl::string_view what) {
    return Expect(outcome, absl::StatusCode::kOk, what);
  }

  // Makes a request of the leader, and waits for the answer.
  absl::StatusOr<uint64_t> Ask(const Request& request) {
    if (!AwaitLeader()) return absl::UnavailableError("no replica leads");
    return AskAt(log_.Leaders().front(), request);
  }

  absl::StatusOr<uint64_t> AskAt(int i, const Request& request) {
    auto answer = std::make_shared<std::optional<absl::StatusOr<uint64_t>>>();
    log_.process(i).Run(
        [&] { request(*log_.node(i), [answer](auto at) { *answer = at; }); });
    Await([&] { return answer->has_value(); }, "a replica answers");
    return answer->value_or(absl::UnavailableError("there is no answer"));
  }

  absl::StatusOr<uint64_t> Append(const std::string& payload) {
    return Ask([&](auto& node, auto done) { node.Append(payload, done); });
  }

  absl::Status Read(uint64_t from, uint64_t to) {
    return Ask([=, this](auto& node, auto done) {
             node.Read(from, to, [=, this](const auto& range) {
               if (!range.ok()) return done(range.status());
               log_.durability().Read("the leader", from, to, range->entries);
               done(range->next);
             });
           })
        .status();
  }

  static void Barrier(log::LogNode& node,
                      const log::LogNode::OnAppended& done) {
    node.Barrier([done](const absl::Status& status) {
      status.ok() ? done(uint64_t{0}) : done(status);
    });
  }

  // Appends that wait share positions, which must fit into the journal, and are
  // answered in order. The truncations between them remove nothing.
  void AppendBurst() {
    const uint64_t count = 1 + random_->Below(12);
    const uint64_t size = random_->Below(8) == 0 ? 100 << 10 : 10;
    const auto answered = std::make_shared<uint64_t>(0);
    const auto burst = [&](log::LogNode& node, const auto& done) {
      for (uint64_t n = 0; n < count; ++n) {
        if (random_->Below(4) == 0) node.Truncate(0, [](const auto&) {});
        const std::string payload = random_->Uuid() + std::string(size, 'x');
        node.Append(payload, [=, this](const absl::StatusOr<uint64_t>& at) {
          if ((*answered)++ != n)
            world_.Fail("appends are answered out of order");
          if (at.ok()) log_.durability().Acknowledged(*at, payload);
          if (!at.ok() || *answered == count) done(at);
        });
      }
    };
    ExpectOk(Ask(burst).status(), "a burst of appends");
  }

  void HandOver() {
    const int old = log_.Leaders().front();
    const int next =
        (old + 1 + static_cast<int>(random_->Below(log_.size() - 1))) %
        log_.size();
    log_.process(old).Run([&] {
      log_.node(old)->TransferLeadershipTo(log_.address(next).ToString());
    });
    log_.TransferLeadership(old);  // This only ends the term in the trace.
    world_.RunFor(300ms);
    if (log_.Leaders() != std::vector{next})
      return world_.Fail("the preferred successor does not lead");
    const Request requests[] = {
        Barrier, [](auto& node, auto done) { node.Append("refused", done); },
        [](auto& node, auto done) { node.Truncate(0, done); }};
    for (const Request& request : requests) {
      Expect(AskAt(old, request).status(),
             absl::StatusCode::kFailedPrecondition, "a request to a follower");
    }
  }

  // As when the machine below all hosts swaps. They continue in any order.
  void StallAll() {
    const int leader = log_.Leaders().front();
    const uint64_t epoch = log_.status(leader).epoch;
    for (int i = 0; i < log_.size(); ++i) log_.process(i).Pause();
    world_.RunFor(random_->Between(0s, 9s));
    for (int n = 0, first = AnyReplica(); n < log_.size(); ++n) {
      log_.process((first + n) % log_.size()).Resume();
      world_.RunFor(random_->Between(0ms, 50ms));
    }
    world_.RunFor(3s);
    if (log_.Leaders() != std::vector{leader} ||
        log_.status(leader).epoch != epoch)
      world_.Fail("a stall of all members has ended the term");
  }

  // The others see their links break, and no timeout can have passed yet.
  void KillLeader() {
    log_.Kill(log_.Leaders().front());
    if (!world_.RunUntil([this] { return !log_.Leaders().empty(); }, 350ms))
      world_.Fail("a dead leader is replaced only after a timeout");
  }

  // A restart moves the records into tables, of which each then loses a block.
  void Rot(int i) {
    log_.ChangeOptions(i, [](auto& options) { options.scrub_interval = 5s; });
    log_.Kill(i);
    if (!Heal()) return;
    for (const auto& [path, file] : log_.Files(i)) {
      if (!path.ends_with(".ldb")) continue;
      file->content[random_->Below(file->content.size())] ^= 1;
      file->durable = file->content;
    }
    log_.SetDiskState(i, DiskState::kDamaged);
    // Repairs fetch five positions a second.
    world_.RunFor(10s + static_cast<int>(log_.agreement().learned()) * 200ms);
    // A compaction that meets the damage ends the process.
    if (!log_.up(i)) return world_.Tolerate("LevelDB met a rotten table");
    const auto outcome = std::make_shared<std::optional<absl::Status>>();
    log_.ReadBack(i, [outcome](const absl::Status& read) { *outcome = read; });
    if (Await([&] { return outcome->has_value(); }, "a read is answered"))
      ExpectOk(**outcome, "a read after a scrub");
  }

  // Appends a few small entries, or `bulk` bytes in large ones.
  void Load(uint64_t bulk) {
    const uint64_t size = bulk == 0 ? random_->Below(20 << 10) : 200 << 10;
    for (uint64_t n = 1 + random_->Below(20) + bulk / (size + 1); n > 0; --n) {
      const std::string payload = random_->Uuid() + std::string(size, 'x');
      const absl::StatusOr<uint64_t> position = Append(payload);
      if (!ExpectOk(position.status(), "an append")) return;
      log_.durability().Acknowledged(*position, payload);
      if (random_->Below(4) == 0)
        ExpectOk(Read(*position, *position + 1), "a read of a new entry");
    }
    AppendBurst();
    const uint64_t end = log_.agreement().learned();
    Expect(Read(end, end + 1), absl::StatusCode::kOutOfRange,
           "a read beyond the end");
    Expect(Read(end, end - 1), absl::StatusCode::kOutOfRange,
           "a read of a reversed range");
    ExpectOk(Read(end, end), "a read of nothing");
    ExpectOk(Ask(Barrier).status(), "a barrier");
    Expect(Append(std::string(kUpkeepSegmentBytes, 'x')).status(),
           absl::StatusCode::kInvalidArgument, "an append of a whole segment");
  }

  void Truncate() {
    if (!AwaitLeader()) return;
    const uint64_t end = log_.progress(log_.Leaders().front()).learned_upto;
    const auto truncate = [this](uint64_t to) {
      return Ask([to](auto& node, auto done) { node.Truncate(to, done); })
          .status();
    };
    Expect(truncate(end + 1), absl::StatusCode::kOutOfRange,
           "a truncation beyond the end");
    const uint64_t to = end - random_->Below(2);
    log_.durability().MayTruncate(to);
    if (!ExpectOk(truncate(to), "a truncation") || !Heal()) return;
    for (int i = 0; i < log_.size(); ++i) {
      Await([&] { return log_.status(i).base == to; },
            "a truncation reaches every replica");
      // A salvage keeps the damaged directory for the operator.
      FileSystem& files = log_.host(i).files();
      const auto kept =
          files.Find(absl::StrCat(kReplicaDirectory, "/records.damaged"), true);
      const uint64_t most =
          kTruncatedDiskBytes + (kept.ok() ? BytesBelow(**kept) : 0);
      Await([&] { return files.used() < most; },
            "a truncation frees every disk");
    }
  }

  void BackUp(int i) {
    ProcessDisk disk(
        log_.host(i).files(), [](io::Duration) { return absl::OkStatus(); },
        [] { return io::WallTime(); });
    Expect(log_tool::Backup(disk, kReplicaDirectory, "/backup").status(),
           absl::StatusCode::kFailedPrecondition,
           "a backup of a running replica");
    // A replica stores what it has learned within this time.
    world_.RunFor(2s);
    const log::LogStatus before = log_.status(i);
    log_.Kill(i);
    const auto summary = log_tool::Summarize(disk, kReplicaDirectory);
    const auto backup = log_tool::Backup(disk, kReplicaDirectory, "/backup");
    if (!ExpectOk(summary.status(), "a summary") ||
        !ExpectOk(backup.status(), "a backup")) {
      return;
    }
    if (summary->base != before.base || summary->lost_votes ||
        summary->damaged + summary->faulty > 0 ||
        summary->learned != before.learned_upto ||
        backup->header.end() != before.learned_upto) {
      return world_.Fail("the tools misreport a healthy replica");
    }
    Restore(disk, before);
    std::string& content =
        (*log_.host(i).files().Find("/backup", true))->content;
    content[random_->Below(content.size())] ^= 1;
    if (log_tool::VerifyBackup(disk, "/backup").ok())
      world_.Fail("a damaged backup passes its verification");
    ExpectOk(disk.Remove("/backup"), "removing the backup");
    ExpectOk(disk.SyncDirectory("/"), "syncing the removals");
  }

  // The restored log is a later generation with the same entries.
  void Restore(io::Disk& disk, const log::LogStatus& before) {
    const auto restored =
        log_tool::Restore(disk, "/backup", "/restored", *random_,
                          {.segment_bytes = kUpkeepSegmentBytes,
                           .reserve_bytes = kUpkeepReserveBytes});
    if (!ExpectOk(restored.status(), "a restore")) return;
    if (restored->cluster_id != before.cluster_id ||
        restored->generation <= before.generation) {
      return world_.Fail("the restored log does not succeed the original");
    }
    std::vector<log::LogNode::Committed> entries;
    const auto visit = [&entries](const log_tool::SlotView& slot) {
      if (slot.entry.type() != log::APPEND) return;
      for (const std::string& payload : slot.entry.payload())
        entries.push_back({slot.position, payload});
    };
    ExpectOk(log_tool::ForEachSlot(disk, "/restored", before.base,
                                   before.learned_upto, visit),
             "reading the restored log");
    log_.durability().Read("the restored log", before.base, before.learned_upto,
                           entries);
    ExpectOk(disk.RemoveTree("/restored"), "removing the restored log");
  }

  World& world_;
  const Plan& plan_;
  const std::unique_ptr<io::Random> random_;
  LogCluster log_;
};

}  // namespace

Plan DrawLogUpkeepPlan(uint64_t seed) {
  const auto random = io::SeededRandom(seed).Split("upkeep plan");
  Plan plan;
  plan.Add({"quorum", Plan::Kind::kSize, 1 + random->Below(2), 1, 4});
  plan.Add({"rounds", Plan::Kind::kSize, 1 + random->Below(5), 1, 1000});
  DrawOptionalKnob(*random, plan, "bulk-kib", Plan::Kind::kSize, 40 << 10, 10);
  return plan;
}

void RunLogUpkeepSwarm(World& world, const Plan& plan) {
  LogUpkeepSwarm(world, plan).Run();
}

}  // namespace quorate::sim

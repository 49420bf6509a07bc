// An operator keeps a busy log in order, while single replicas fail between the
// steps. Besides C1 and C2, this swarm checks that:
//
// * every valid request succeeds, and every invalid one is refused;
// * a replica catches up with megabytes that it has missed;
// * a truncation reaches every replica, and frees its disk;
// * a backup restores what its replica had learned, or is found to be damaged.

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/log/tool/offline.h"
#include "sim/cluster/log_recovery.h"
#include "sim/disk/process_disk.h"
#include "sim/log_cluster.h"
#include "sim/swarm/components/component_swarm.h"
#include "sim/swarm/components/swarms.h"

namespace quorate::sim {
namespace {

constexpr char kReplicaDirectory[] = "/var/lib/log";
constexpr uint64_t kUpkeepSegmentBytes = 1 << 20;
constexpr uint64_t kUpkeepReserveBytes = 16 << 10;
// The two segments, LevelDB's own journal, and the truncated records that are
// not worth a rewrite.
constexpr uint64_t kTruncatedDiskBytes = 2 * kUpkeepSegmentBytes + (13 << 20);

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
      if (Heal() && random_->Below(2) == 0) BackUp(AnyReplica());
    }
    for (int i = 0; i < log_.size() && Heal(); ++i)
      Await(HasReadAll(world_, log_, i), "the log is read");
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
    const int leader = log_.Leaders().front();
    auto answer = std::make_shared<std::optional<absl::StatusOr<uint64_t>>>();
    log_.process(leader).Run([&] {
      request(*log_.node(leader), [answer](auto at) { *answer = at; });
    });
    Await([&] { return answer->has_value(); }, "the leader answers");
    return answer->value_or(absl::UnavailableError("there is no answer"));
  }

  absl::StatusOr<uint64_t> Append(const std::string& payload) {
    return Ask([&](auto& node, auto done) { node.Append(payload, done); });
  }

  // Appends a few small entries, or `bulk` bytes in large ones.
  void Load(uint64_t bulk) {
    const uint64_t size = bulk == 0 ? random_->Below(20 << 10) : 200 << 10;
    for (uint64_t n = 1 + random_->Below(20) + bulk / (size + 1); n > 0; --n) {
      const std::string payload = random_->Uuid() + std::string(size, 'x');
      const absl::StatusOr<uint64_t> position = Append(payload);
      if (!ExpectOk(position.status(), "an append")) return;
      log_.durability().Acknowledged(*position, payload);
    }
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
      Await([&] { return log_.host(i).files().used() < kTruncatedDiskBytes; },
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
    if (summary->base != before.base || summary->blind ||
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

// Besides the invariants of replica_model.h and offline_tools.h, this swarm
// checks that:
//
// * a call fails only because of a fault;
// * a write that room() admits fits, and a checkpoint makes room again;
// * a read error at a start loses nothing, and a start needs no reserve;
// * each start has a higher incarnation, and the identity that was stored;
// * a replica that cannot trust its disk is refused or quarantined, and no
//   other one is.

#include "sim/swarms/log/disk_swarm.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "sim/swarms/log/offline_tools.h"
#include "sim/swarms/log/replica_disk.h"
#include "sim/swarms/log/replica_model.h"

namespace quorate::sim {
namespace {

// A replica votes only this far beyond what it has learned.
constexpr uint64_t kVotingWindow = 24;

class ReplicaDiskSwarm {
 public:
  ReplicaDiskSwarm(World& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        random_(world.NewRandom("replica disk")),
        options_{.directory = ReplicaDisk::kDirectory,
                 .fresh_id = random_->UuidBytes(),
                 .boot_nonce = random_->Next(),
                 .segment_bytes = plan.at("segment-kib") << 10,
                 .reserve_bytes = 4 << 10},
        disk_(world) {}

  void Run() {
    Restart(Harm::kNone);
    if (world_.failure()) return;
    identity_ = storage_->identity();
    identity_.set_status(log::ACTIVE);
    identity_.set_cluster_id(random_->UuidBytes());
    identity_.mutable_members()->add_members()->set_id(options_.fresh_id);
    Expect(storage_->SetIdentity(identity_));
    Expect(Promise());
    for (uint64_t i = 0; i < plan_.at("steps") && !world_.failure(); ++i)
      Step();
    if (!world_.failure()) Restart(Harm::kNone);
    if (!world_.failure() && HappensIfOn("no-reserve")) StartWithoutReserve();
    if (world_.failure()) return;
    if (OneIn(4)) return LoseTrust();
    storage_.reset();
    CheckOfflineTools(world_, disk_, options_, model_, *random_);
  }

 private:
  using Trouble = ReplicaDisk::Trouble;

  bool OneIn(uint64_t n) { return random_->Below(n) == 0; }
  bool Happens(const char* knob) {
    return random_->Below(1000) < plan_.at(knob);
  }
  // Draws nothing while the knob is off.
  bool HappensIfOn(const char* knob) {
    return plan_.at(knob) != 0 && Happens(knob);
  }
  void Expect(const absl::Status& status) {
    if (!status.ok()) world_.Fail("without a fault: " + status.ToString());
  }

  void Step() {
    if (Happens("damage")) return Damage();
    const auto trouble = static_cast<Trouble>(random_->Below(4));
    if (Happens("trouble")) disk_.Arm(trouble, OneIn(2) ? 4 : 20);
    const absl::Status status = Operate();
    if (disk_.troubled()) return Restart(Harm::kNone);
    disk_.Disarm();
    Expect(status);
    if (OneIn(8)) CheckRecords();
  }

  absl::Status Operate() {
    const uint64_t kind = random_->Below(32);
    world_.Note("replica", "operates", kind);
    if (kind < 14) return Vote(/*may_checkpoint=*/true);
    if (kind < 22) return Learn();
    if (kind < 26) return Promise();
    if (kind < 29) return Checkpoint();
    if (kind == 29) return Truncate();
    if (kind == 30) return storage_->Reopen();
    identity_.set_generation(++generation_.attempted);
    identity_.set_lost_votes_below(storage_->identity().lost_votes_below());
    RETURN_IF_ERROR(storage_->SetIdentity(identity_));
    generation_.Acknowledge();
    return absl::OkStatus();
  }

  log::Entry NewEntry(uint64_t max_bytes, log::EntryType type = log::APPEND) {
    auto entry = std::make_shared<log::EntryProto>();
    entry->set_type(type);
    const uint64_t bytes = random_->Below(max_bytes);
    entry->add_payload(random_->Uuid() + std::string(bytes, 'x'));
    if (OneIn(4)) entry->add_payload(std::string(random_->Below(3), 'y'));
    return entry;
  }

  // Returns a vote under the latest promise, unless the replica has cast it.
  std::optional<log::Slot> NewVote(uint64_t at, const log::Entry& entry,
                                   bool may_repair) {
    const log::Ballot ballot = model_.promise.attempted;
    const auto held = model_.held.find(at);
    if (model_.learned.contains(at) ||
        (held != model_.held.end() && held->second.ballot == ballot &&
         (held->second.entry != nullptr || !may_repair))) {
      return std::nullopt;
    }
    const log::Entry& proposed =
        model_.proposed.try_emplace({at, ballot}, entry).first->second;
    end_ = std::max(end_, at + 1);
    return log::Slot{log::Slot::State::kAccepted, ballot, proposed,
                     log::EntryHash(*proposed)};
  }

  absl::Status Promise() {
    log::DurableWrite write;
    write.promised = {model_.promise.attempted.round + 1, random_->UuidBytes()};
    model_.promise.attempted = *write.promised;
    RETURN_IF_ERROR(storage_->Apply(write));
    model_.promise.Acknowledge();
    return absl::OkStatus();
  }

  absl::Status Vote(bool may_checkpoint) {
    const uint64_t segment = options_.segment_bytes;
    const bool many = OneIn(8);
    const bool truncates = !many && OneIn(8);
    const uint64_t size = many || truncates || !OneIn(4) ? 200 : segment / 12;
    log::DurableWrite write;
    uint64_t bytes = 0;
    for (uint64_t n = many ? 16 : 1 + random_->Below(2); n > 0; --n) {
      const uint64_t at =
          model_.Frontier() + random_->Below(OneIn(2) ? 3 : kVotingWindow);
      const log::Entry entry =
          NewEntry(size, truncates ? log::TRUNCATE : log::APPEND);
      const auto vote = NewVote(at, entry, may_checkpoint);
      if (vote && write.accepted.emplace(at, *vote).second)
        bytes += vote->entry->ByteSizeLong();
    }
    const log::Storage::JournalRoom room = storage_->room();
    const bool may_use_reserve =
        std::ranges::any_of(write.accepted, [](const auto& vote) {
          return vote.second.entry->type() == log::TRUNCATE;
        });
    if (bytes < (may_use_reserve ? room.truncation_bytes : room.free_bytes))
      return Write(std::move(write), bytes);
    return may_checkpoint ? MakeRoom() : absl::OkStatus();
  }

  absl::Status Write(log::DurableWrite write, uint64_t bytes) {
    const log::MemberId peer(16, static_cast<char>('a' + random_->Below(3)));
    Growing<uint64_t>& history = model_.histories[peer];
    if (OneIn(2)) write.seen[peer] = NumberedHistory(peer, ++history.attempted);
    // A vote's identifier and a record of history take less than this each.
    constexpr uint64_t kOverhead = 128;
    bytes += kOverhead * (write.accepted.size() + 1);
    for (const auto& [at, vote] : write.accepted) {
      if (bytes > options_.segment_bytes / 16)
        model_.large.insert({at, vote.ballot});
    }
    RETURN_IF_ERROR(storage_->Apply(write));
    if (!write.seen.empty()) history.Acknowledge();
    for (const auto& [at, vote] : write.accepted) {
      model_.held[at] = vote;
      model_.acknowledged[at] = vote.ballot;
    }
    return absl::OkStatus();
  }

  // The entry that is chosen is usually the one that the replica voted for.
  absl::Status Learn(uint64_t begin, uint64_t end) {
    std::vector<log::LearnedEntry> entries;
    for (uint64_t at = begin; at < end; ++at) {
      if (model_.learned.contains(at)) continue;
      const auto held = model_.held.find(at);
      const log::Slot vote =
          held == model_.held.end() ? log::Slot() : held->second;
      const log::Entry entry =
          vote.entry != nullptr && !OneIn(8) ? vote.entry : NewEntry(200);
      entries.push_back(
          {at, vote.ballot, model_.chosen.emplace(at, entry).first->second});
    }
    RETURN_IF_ERROR(storage_->Absorb(entries));
    for (const auto& entry : entries) model_.learned.insert(entry.position);
    return absl::OkStatus();
  }

  absl::Status Learn() {
    const uint64_t frontier = model_.Frontier();
    if (OneIn(8)) return Learn(model_.base.acknowledged, frontier);
    const uint64_t begin = frontier + (OneIn(3) ? random_->Below(8) : 0);
    return Learn(begin, begin + 1 + random_->Below(3));
  }

  // The journal and the records have a work queue each, so a checkpoint's steps
  // interleave with other work.
  absl::Status Interleave() {
    while (OneIn(2))
      RETURN_IF_ERROR(OneIn(3) ? Learn() : Vote(/*may_checkpoint=*/false));
    return OneIn(8) ? Promise() : absl::OkStatus();
  }

  absl::Status Checkpoint(bool interleaves = true) {
    const uint64_t settled = model_.Frontier();
    std::map<uint64_t, log::Slot> unsettled = model_.Unsettled();
    // A vote may reach the records before it reaches the journal.
    const auto early = interleaves && OneIn(4)
                           ? NewVote(settled, NewEntry(200), false)
                           : std::nullopt;
    if (early) unsettled[settled] = *early;
    if (interleaves) RETURN_IF_ERROR(Interleave());
    RETURN_IF_ERROR(storage_->Checkpoint(unsettled));
    model_.stored = model_.learned;
    if (early && model_.held[settled].ballot < early->ballot)
      model_.held[settled] = *early;
    if (interleaves) RETURN_IF_ERROR(Interleave());
    RETURN_IF_ERROR(storage_->Recycle(settled, unsettled));
    model_.settled = std::max(model_.settled, settled);
    return absl::OkStatus();
  }

  absl::Status MakeRoom() {
    if (!storage_->room().wants_checkpoint)
      world_.Fail("the journal has no room, and wants no checkpoint");
    if (!OneIn(4)) return Checkpoint();
    RETURN_IF_ERROR(Learn(model_.Frontier(), end_));
    RETURN_IF_ERROR(Checkpoint(/*interleaves=*/false));
    if (storage_->room().free_bytes < options_.segment_bytes / 2)
      world_.Fail("the journal has no room, although everything is learned");
    return absl::OkStatus();
  }

  // A replica that has fallen behind adopts a base beyond its own end.
  absl::Status Truncate() {
    const uint64_t old = model_.base.acknowledged;
    const uint64_t beyond = OneIn(8) ? random_->Below(40000) : 0;
    log::Base base;
    base.set_position(old + random_->Below(model_.Frontier() - old + 1) +
                      beyond);
    *base.mutable_config() = identity_.members();
    base.set_config_position(0);
    model_.base.attempted = base.position();
    RETURN_IF_ERROR(storage_->SetBase(base));
    model_.base.Acknowledge();
    return storage_->DeleteBelow(base.position());
  }

  void CheckRecords() {
    const uint64_t base = model_.base.acknowledged;
    const uint64_t count = model_.Frontier() - base;
    const uint64_t skipped = OneIn(2) ? 0 : random_->Below(count + 1);
    const uint64_t cut = OneIn(2) ? 0 : random_->Below(count - skipped + 1);
    const size_t max_bytes = OneIn(2) ? 1 << 20 : 1 + random_->Below(20000);
    const std::string wrong = model_.JudgeRecords(
        *storage_, base + skipped, base + count - cut, max_bytes);
    if (!wrong.empty()) world_.Fail(wrong);
  }

  void Close() {
    storage_.reset();
    disk_.Disarm();
    if (OneIn(2)) disk_.LosePower();
  }

  absl::Status Open() {
    ASSIGN_OR_RETURN(storage_, log::Storage::Open(disk_.io(), options_));
    return absl::OkStatus();
  }

  // Starts the replica until a start is not interrupted.
  void Restart(Harm harm) {
    do {
      Close();
      if (Happens("trouble"))
        disk_.Arm(OneIn(4) ? Trouble::kFull : Trouble::kDeath, 100);
      const absl::Status status = Open();
      if (status.ok()) CheckStart(std::exchange(harm, Harm::kNone));
      if (!disk_.troubled()) Expect(status);
    } while (disk_.troubled() && !world_.failure());
    disk_.Disarm();
    if (!world_.failure()) CheckRecords();
  }

  void CheckStart(Harm harm) {
    const log::ReplicaState state = storage_->TakeState();
    world_.Note("replica", "starts at", state.settled + state.slots.size());
    if (const std::string wrong = model_.Judge(state, harm); !wrong.empty())
      return world_.Fail(wrong);
    model_.Adopt(state);
    const log::SuperblockProto& found = storage_->identity();
    if (found.incarnation() <= std::exchange(incarnation_, found.incarnation()))
      return world_.Fail("a start reuses an incarnation");
    if (found.member_id() != options_.fresh_id ||
        found.status() != identity_.status() ||
        found.cluster_id() != identity_.cluster_id() ||
        log::MembersOf(found.members()) !=
            log::MembersOf(identity_.members()) ||
        !generation_.Admits(found.generation())) {
      return world_.Fail("a start finds another identity: " + found.reason());
    }
    generation_.acknowledged = found.generation();
  }

  std::string PathOf(absl::string_view name) const {
    return absl::StrCat(options_.directory, "/", name);
  }

  void ExpectRefusal(absl::StatusCode code, absl::string_view what) {
    const absl::Status status = Open();
    if (status.code() != code)
      world_.Fail(absl::StrCat(what, " starts with ", status.ToString()));
  }

  // A start that meets a read error may fail, but must not take it for damage.
  void StartDamaged(Harm harm) {
    if (HappensIfOn("bad-sector")) {
      disk_.BreakSector();
      const absl::Status status = Open();
      if (status.ok()) CheckStart(std::exchange(harm, Harm::kNone));
      if (!absl::IsUnavailable(status)) Expect(status);
    }
    Restart(harm);
  }

  // The disk has room for the records to open, but not for a new reserve.
  void StartWithoutReserve() {
    storage_.reset();
    Expect(disk_.io().Remove(PathOf("reserve")));
    log::Storage::Options options = options_;
    options.reserve_bytes = 1 << 20;
    disk_.LeaveSpace(options.reserve_bytes / 2);
    auto storage = log::Storage::Open(disk_.io(), options);
    disk_.LeaveSpace(0);
    if (!storage.ok()) return Expect(storage.status());
    storage_ = *std::move(storage);
    if (!storage_->TakeState().disk_full)
      world_.Fail("a start without a reserve does not report the full disk");
    Restart(Harm::kNone);
  }

  void Damage() {
    storage_.reset();
    disk_.LosePower();
    if (!OneIn(8)) return StartDamaged(disk_.Damage());
    // A single read error is forgiven, however often that happens.
    disk_.File(PathOf("journal.0")).unreadable = {0};
    ExpectRefusal(absl::StatusCode::kUnavailable, "an unreadable journal");
    disk_.File(PathOf("journal.0")).unreadable.clear();
    Restart(Harm::kNone);
  }

  // The quarantine lasts, and later starts keep the incarnation of its start.
  void ExpectQuarantine(absl::string_view cause) {
    for (int start = 0; start < 2 && !world_.failure(); ++start) {
      storage_.reset();
      Expect(Open());
      if (world_.failure()) return;
      const log::SuperblockProto& found = storage_->identity();
      const auto& life = found.last_life();
      if (found.status() != log::QUARANTINED || found.reason().empty() ||
          life.incarnation() + start != found.incarnation() ||
          life.boot_nonce() != options_.boot_nonce ||
          storage_->TakeState().promised != model_.promise.acknowledged) {
        world_.Fail(absl::StrCat(cause, " is not quarantined"));
      }
    }
  }

  void LoseTrust() {
    using Code = absl::StatusCode;
    if (log::Storage::Open(disk_.io(), options_).ok())
      return world_.Fail("two replicas run in one directory");
    const std::string superblock = disk_.File(PathOf("superblock")).content;
    Expect(Learn(model_.Frontier(), end_));
    Expect(Checkpoint(/*interleaves=*/false));
    Expect(Promise());
    const uint64_t at = model_.Frontier() + 2 * kVotingWindow;
    Expect(Write({.accepted = {{at, *NewVote(at, NewEntry(200), false)}}}, 0));
    storage_.reset();
    switch (random_->Below(4)) {
      case 0:
        disk_.DamageSuperblock(/*spared=*/-1);
        return ExpectRefusal(Code::kDataLoss, "a damaged superblock");
      case 1:
        Expect(disk_.io().Remove(PathOf("superblock")));
        if (OneIn(2))
          Expect(disk_.io().RemoveTree(
              PathOf(OneIn(2) ? "records" : "journal.0")));
        return ExpectRefusal(Code::kFailedPrecondition, "a lost superblock");
      case 2:
        disk_.Overwrite(PathOf("superblock"), superblock);
        return ExpectQuarantine("a superblock from a backup");
      default:
        disk_.File(PathOf("journal.0")).unreadable = {0};
        ExpectRefusal(Code::kUnavailable, "an unreadable journal");
        ExpectQuarantine("a disk that fails twice");
    }
  }

  World& world_;
  const Plan& plan_;
  const std::unique_ptr<io::Random> random_;
  const log::Storage::Options options_;
  ReplicaModel model_;
  log::SuperblockProto identity_;
  Growing<uint32_t> generation_;
  uint64_t incarnation_ = 0;
  uint64_t end_ = 0;  // No vote was attempted at or above this position.
  ReplicaDisk disk_;
  std::unique_ptr<log::Storage> storage_;
};

}  // namespace

Plan DrawReplicaDiskPlan(uint64_t seed) {
  using Kind = Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("replica disk plan");
  Plan plan;
  plan.Add({"steps", Kind::kSize, 1 + random->Below(150), 1, 100000});
  plan.Add({"segment-kib", Kind::kOption, 64 + 4 * random->Below(33), 64, 512});
  // These two are the shares of the steps, in thousandths.
  plan.Add({"trouble", Kind::kStrength, random->Below(250), 0, 500});
  const uint64_t damage = random->Below(120);
  plan.Add(
      {"damage", Kind::kStrength, random->Below(4) == 0 ? 0 : damage, 0, 1000});
  // These are the shares of the starts after damage, and of the runs.
  plan.Add({"bad-sector", Kind::kStrength, random->Below(1000), 0, 1000});
  plan.Add({"no-reserve", Kind::kStrength, 250, 0, 1000});
  return plan;
}

void RunReplicaDiskSwarm(World& world, const Plan& plan) {
  ReplicaDiskSwarm(world, plan).Run();
}

}  // namespace quorate::sim

#include "sim/swarms/log/reverts.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/witness/changes.h"
#include "sim/swarms/log/operated_log.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

// Each acceptance may uncover another witness's loss.
constexpr int kMaxAcceptances = 3;

class RevertingOperator {
 public:
  RevertingOperator(World& world, int members, bool truncates)
      : world_(world),
        random_(world.NewRandom("reverts")),
        members_(members),
        snapshots_(members),
        log_(world) {
    if (truncates) log_.BeginTruncations();
    log_.on_change = [this](witness::Change change) {
      change.set_witness("the witness");
      if (is_present_) witness::Add(change, witness_.seen);
    };
    log_.may_write = [this](log::LogNode& node) {
      return !is_present_ || node.CheckWitness(witness_.seen);
    };
    log_.on_write = [this](const OperatedLog::Write& write) { OnWrite(write); };
  }

  void Run(uint64_t steps) {
    StartAll();
    log_.Check();
    TakeSnapshots();
    for (; steps > 0 && !world_.failure(); --steps) {
      world_.RunFor(OneIn(3) ? 0ms : random_->Between(0ms, 5s));
      Step();
      if (OneIn(6)) Settle();
    }
    Settle();
  }

 private:
  struct Witness {
    witness::Changes seen;
    std::set<uint64_t> writes;
  };

  bool OneIn(uint64_t n) { return random_->Below(n) == 0; }
  void Start(int i) { log_.Start(i, OperatedLog::Among(members_)); }
  void StartAll() {
    for (int i = 0; i < members_; ++i) {
      if (!log_.up(i)) Start(i);
    }
  }

  bool HoldsAll(int i) const {
    return std::ranges::all_of(witness_.writes, [&](uint64_t payload) {
      return log_.Holds(i, payload);
    });
  }
  bool Reports(int i) const {
    return log_.status(i).need == log::LogStatus::Need::kMissingChanges;
  }

  void OnWrite(const OperatedLog::Write& write) {
    if (!is_present_ || write.payload < first_seen_) return;
    // A deposed leader may answer after its successor.
    const auto later = witness_.writes.lower_bound(write.payload);
    if (!std::all_of(witness_.writes.begin(), later, [&](uint64_t payload) {
          return log_.Holds(write.host, payload);
        }))
      log_.Fail("a history that lacks a witnessed write takes another");
    witness_.writes.insert(write.payload);
  }

  void SetPresent(bool is_present) {
    world_.Span("user", is_present ? "the witness returns" : "the witness goes",
                true);
    is_present_ = is_present;
    first_seen_ = log_.next_payload();
  }

  void TakeSnapshots() {
    for (int i = 0; i < members_; ++i) {
      if (snapshots_[i].empty() || !OneIn(4))
        snapshots_[i].push_back(log_.Snapshot(i));
    }
    former_witness_ = witness_;
  }

  // Members that are not reverted may be down while the others start.
  void Revert() {
    has_reverted_ = true;
    const bool takes_all = OneIn(2);
    const bool takes_latest = OneIn(2);
    for (int i = 0; i < members_; ++i) {
      const auto& own = snapshots_[i];
      if (takes_all || !OneIn(3)) {
        log_.Revert(
            i, own[takes_latest ? own.size() - 1 : random_->Below(own.size())]);
        Start(i);
      } else if (OneIn(2)) {
        log_.Stop(i);
      }
    }
  }

  void Step() {
    const int i = static_cast<int>(random_->Below(members_));
    switch (random_->Below(9)) {
      case 0:
        return TakeSnapshots();
      case 1:
        return log_.up(i) ? log_.Stop(i) : Start(i);
      case 2:
        for (int each = 0; each < members_; ++each) log_.LosePower(each);
        return StartAll();
      case 3:
        return log_.Isolate(i);
      case 4:
        return SetPresent(!is_present_);
      case 5:
        world_.Span("user", "the witness is reverted", true);
        witness_ = former_witness_;
        return;
      default:
        return Revert();
    }
  }

  void Settle() {
    if (!is_present_) SetPresent(true);
    StartAll();
    for (int n = 0; n <= kMaxAcceptances && !world_.failure(); ++n) {
      log_.Settle();
      int i = 0;
      while (i < members_ && !Reports(i)) ++i;
      if (i == members_) return Repair();
      if (!has_reverted_)
        return log_.Fail("a loss is reported without a cause");
      if (!absl::StrContains(log_.status(i).remedy, "accept-loss"))
        return log_.Fail("the report of a loss has no remedy");
      // The witness forgets nothing, but the checker does.
      witness_.writes.clear();
      former_witness_.writes.clear();
      log_.AcceptLoss(i);
    }
    log_.Fail("accepting a loss does not end its report");
  }

  // Without a leader, the operator forces a member that has all writes, if
  // there is one. The other members begin anew.
  void Repair() {
    const std::set<int> writers = log_.Writers();
    if (writers.empty() && !has_reverted_)
      return log_.Fail("no member leads although no disk was reverted");
    int kept = writers.empty() ? 0 : *writers.begin();
    for (int i = 0; i < members_ && writers.empty(); ++i) {
      if (HoldsAll(i)) kept = i;
    }
    std::vector<int> wiped;
    for (int i = 0; i < members_; ++i) {
      if (i != kept &&
          (writers.empty() || !log_.Follows(i, kept) || !log_.status(i).voting))
        wiped.push_back(i);
    }
    if (writers.empty()) {
      witness_.writes.clear();
      former_witness_.writes.clear();
      if (!log_.Force(kept)) return log_.Fail("a member cannot be forced");
    }
    for (const int i : wiped) log_.Wipe(i);
    StartAll();
    log_.Check();
    if (log_.Writers().size() != 1)
      return log_.Fail("the log does not work after its remedy");
    // A disk from before a force or a replacement is another mistake.
    if (wiped.empty() && !writers.empty()) return;
    for (auto& own : snapshots_) own.clear();
    TakeSnapshots();
  }

  World& world_;
  const std::unique_ptr<io::Random> random_;
  const int members_;
  std::vector<std::vector<FileSystem::NodePtr>> snapshots_;  // By host.
  Witness witness_;
  Witness former_witness_;
  bool is_present_ = true;
  uint64_t first_seen_ =
      0;  // The witness has missed the start of earlier writes.
  bool has_reverted_ = false;
  OperatedLog log_;
};

}  // namespace

void RevertDisks(World& world, int members, uint64_t steps, bool truncates) {
  RevertingOperator(world, members, truncates).Run(steps);
}

}  // namespace quorate::sim

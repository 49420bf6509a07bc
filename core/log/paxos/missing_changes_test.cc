// Searches all short lives of a log whose disk is reverted, and compares the
// rule with the entries themselves, which only this test can tell apart.

#include "core/log/paxos/missing_changes.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/log/paxos/usage.h"
#include "gtest/gtest.h"

namespace quorate::log {
namespace {

constexpr int kSearchDepth = 7;

struct Disk {
  Usage usage;
  std::vector<int> entries;  // Each has a number of its own.
  std::set<int> accepted;
};

struct Seen {
  witness::Change change;
  int entry;
};

class Life {
 public:
  Life() { Restart(); }

  void Append() { Add(APPEND, {}); }
  void Restart() {
    ++process_;
    BallotProto ballot;
    ballot.set_round(process_);
    ballot.set_member("");
    Add(LEADER, {"", ballot.SerializeAsString()});
  }
  void Mark(const std::vector<witness::Change>& accepted = {}) {
    Truncation truncation;
    Usage& usage = *truncation.mutable_usage();
    Usage::Mark& mark = *usage.add_marks();
    mark.set_position(disk_.entries.size());
    mark.set_changed_at(mark.position());
    mark.set_process(process_);
    for (const auto& change : accepted)
      *usage.mutable_accepted()->add_changes() = change;
    Record(truncation);
  }
  // A replica that catches up afterwards has only the truncation's record.
  void Truncate() {
    Truncation truncation;
    truncation.mutable_usage()->Swap(&disk_.usage);
    Record(truncation);
  }
  void TakeSnapshot() { snapshot_ = disk_; }
  bool Revert() {
    if (!snapshot_) return false;
    disk_ = *snapshot_;
    Restart();
    return true;
  }
  bool Accept() {
    std::vector<witness::Change> lost;
    for (const Seen& each : seen_) {
      if (!IsLost(each)) continue;
      lost.push_back(each.change);
      disk_.accepted.insert(each.entry);
    }
    if (!lost.empty()) Mark(lost);
    return !lost.empty();
  }

  // A witness may have stopped listening at any time. Returns the losses.
  int Check() const {
    for (const Seen& each : seen_)
      EXPECT_EQ(Lacks(disk_.usage, 0, each.change), IsLost(each)) << steps;
    return static_cast<int>(std::ranges::count_if(
        seen_, [&](const Seen& each) { return IsLost(each); }));
  }

  std::string steps;

 private:
  bool IsLost(const Seen& seen) const {
    return std::ranges::count(disk_.entries, seen.entry) == 0 &&
           !disk_.accepted.contains(seen.entry);
  }

  void Record(Truncation& truncation) {
    truncation.set_to(0);
    Add(TRUNCATE, {truncation.SerializeAsString()});
  }

  void Add(EntryType type, const std::vector<std::string>& payloads) {
    EntryProto entry;
    entry.set_type(type);
    for (const std::string& payload : payloads) entry.add_payload(payload);
    RecordUsage(disk_.entries.size(), entry, disk_.usage);
    disk_.entries.push_back(++entries_);
    if (const auto latest = LatestChange(disk_.usage, 0, disk_.entries.size()))
      seen_.push_back(
          {*latest, disk_.entries[latest->mark() + latest->is_complete()]});
  }

  Disk disk_;
  std::optional<Disk> snapshot_;
  std::vector<Seen> seen_;
  uint64_t process_ = 0;
  int entries_ = 0;
};

int Search(const Life& life, int depth) {
  int losses = life.Check();
  if (depth == 0 || testing::Test::HasFailure()) return losses;
  const auto then = [&](const char* step, const auto& take) {
    Life next = life;
    absl::StrAppend(&next.steps, " ", step, ";");
    if (take(next)) losses += Search(next, depth - 1);
  };
  then("mark", [](Life& next) { return next.Mark(), true; });
  then("append", [](Life& next) { return next.Append(), true; });
  then("restart", [](Life& next) { return next.Restart(), true; });
  then("truncate", [](Life& next) { return next.Truncate(), true; });
  then("snapshot", [](Life& next) { return next.TakeSnapshot(), true; });
  then("revert", [](Life& next) { return next.Revert(); });
  then("accept", [](Life& next) { return next.Accept(); });
  return losses;
}

TEST(MissingChangesTest, TheRuleFindsEachLossAndNoOther) {
  EXPECT_GT(Search(Life(), kSearchDepth), 1000);
}

TEST(MissingChangesTest, ANewGenerationHasAcceptedTheLossesOfEarlierOnes) {
  witness::Change change;
  change.set_generation(2);
  change.set_process(1);
  EXPECT_TRUE(Lacks({}, 1, change));
  EXPECT_TRUE(Lacks({}, 2, change));
  EXPECT_FALSE(Lacks({}, 3, change));
}

TEST(MissingChangesTest, AnAcceptanceCoversTheWitnessesThatReportLater) {
  Usage usage;
  usage.set_accepted_before(100);
  witness::Change change;
  change.set_process(1);
  change.set_time(99);
  EXPECT_FALSE(Lacks(usage, 0, change));
  change.set_time(100);
  EXPECT_TRUE(Lacks(usage, 0, change));
}

TEST(MissingChangesTest, AWitnessThatWasAwayForVeryLongRaisesNoAlarm) {
  Life life;
  for (int i = 0; i < 2 * kMaxMarks; ++i) {
    life.Mark();
    life.Append();
    life.Restart();
  }
  EXPECT_EQ(life.Check(), 0);
}

}  // namespace
}  // namespace quorate::log
